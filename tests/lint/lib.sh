# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Words that the gates share. Sourced, never run: it moves to the top of the tree.
#
# A gate is a script tests/lint/NAME.sh that prints "path:line: what is wrong; what to do" for
# each fault, nothing when there is none, and exits with 1 or 0.

cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." || exit 2
# shellcheck source-path=SCRIPTDIR source=../lib/cache.sh
source tests/lib/cache.sh

# Where the compile commands are, and what passed before (see once).
BUILD=${DECANT_BUILD:-build/debug}
STAMPS=$CACHE/lint

# sources PATTERN...: our files, tracked or not yet, of these names.
sources()
{
    local names=() pattern
    for pattern in "$@"; do
        names+=(-o -name "$pattern")
    done
    find driver populator proto include deploy tests perf -type f \( "${names[@]:1}" \) 2>/dev/null |
        sort
}

# scripts_of SUFFIX INTERPRETER: the scripts among our files: by name, or by their first line.
scripts_of()
{
    find tests deploy perf .ci -type f -name "*.$1" 2>/dev/null
    # shellcheck disable=SC2016 # awk's
    find tests deploy perf .ci -type f ! -name '*.*' -print0 2>/dev/null |
        xargs -0r awk -v first="^#!.*[/ ]$2( |$)" '$0 ~ first { print FILENAME } { nextfile }'
}
scripts() { scripts_of sh '(ba)?sh'; }
python_scripts() { scripts_of py 'python3?'; }

# compile_flags: "FILE<tab>FLAGS" for each of our .c files that the build directory compiles.
# Machine-written files of the build directory are left out.
compile_flags()
{
    jq -r --arg top "$PWD/" '.[] | select(.file | startswith($top))
        | (.file | ltrimstr($top)) as $f
        | (.command | sub("^\\S+ "; "") | gsub(" -o \\S+| -c \\S+"; "")) as $flags
        | select($f | test("^(driver|populator|proto|include|tests|perf)/"))
        | "\($f)\t\($flags)"' "$BUILD/compile_commands.json" | sort -u -k1,1
}

# once [--together] NAME COMMAND...: COMMAND for the files of standard input, unless they have passed as they are. NAME
# has all else that the verdict depends on: see judge.
once() { STAMPS=$STAMPS python3 tests/lint/once.py "$@"; }

# judge TOOL [FILE...]: a NAME for once, of the tool's version, this gate and these files.
judge() { "$1" --version | grep -i version && cat "tests/lint/${0##*/}" "${@:2}"; }

# faults: of what a compiler says, the lines that name one; fails if there are any.
faults()
{
    awk -v top="$PWD/" '{ sub(top, "") } / (error|warning): / { print; bad = 1 } END { exit bad }'
}
export -f faults
export BUILD

# need_tool NAME PACKAGE
need_tool()
{
    command -v "$1" >/dev/null && return 0
    echo "$1 is missing; apt-get install $2"
    exit 1
}

need_build()
{
    need_tool jq jq
    need_tool python3 python3
    [[ -f $BUILD/compile_commands.json ]] && return 0
    echo "$BUILD/compile_commands.json: is missing; configure first: cmake --preset debug"
    exit 1
}

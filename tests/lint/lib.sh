# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Functions that the lint checks share. Sourcing this file changes to the root of the repository.
#
# A check is a script tests/lint/NAME.sh. It prints "path:line: problem; remedy" for each error and exits with 1, or
# prints nothing and exits with 0.

cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." || exit 2
# shellcheck source-path=SCRIPTDIR source=../lib/cache.sh
source tests/lib/cache.sh

# The directory with compile_commands.json, and the cache of files that have passed (see `once`).
BUILD=${DECANT_BUILD:-build/debug}
STAMPS=$CACHE/lint

# sources PATTERN...: prints the project's files whose names match, including untracked ones.
sources()
{
    local names=() pattern
    for pattern in "$@"; do
        names+=(-o -name "$pattern")
    done
    find driver populator proto include deploy tests perf -type f \( "${names[@]:1}" \) 2>/dev/null |
        sort
}

# scripts_of SUFFIX INTERPRETER: prints the scripts that have this suffix, or this interpreter in their first line.
scripts_of()
{
    find tests deploy perf .ci -type f -name "*.$1" 2>/dev/null
    # shellcheck disable=SC2016 # The variables belong to awk.
    find tests deploy perf .ci -type f ! -name '*.*' -print0 2>/dev/null |
        xargs -0r awk -v first="^#!.*[/ ]$2( |$)" '$0 ~ first { print FILENAME } { nextfile }'
}
scripts() { scripts_of sh '(ba)?sh'; }
python_scripts() { scripts_of py 'python3?'; }

# compile_flags: prints "FILE<tab>FLAGS" for each .c file that the build compiles, except for generated files.
compile_flags()
{
    jq -r --arg top "$PWD/" '.[] | select(.file | startswith($top))
        | (.file | ltrimstr($top)) as $f
        | (.command | sub("^\\S+ "; "") | gsub(" -o \\S+| -c \\S+"; "")) as $flags
        | select($f | test("^(driver|populator|proto|include|tests|perf)/"))
        | "\($f)\t\($flags)"' "$BUILD/compile_commands.json" | sort -u -k1,1
}

# once [--together] KEY COMMAND...: runs COMMAND on the files listed on standard input, except for those that have
# passed and are unchanged. KEY must contain everything else that the result depends on; see make_cache_key.
once() { STAMPS=$STAMPS python3 tests/lint/once.py "$@"; }

# make_cache_key TOOL [FILE...]: prints a KEY for `once`, from the tool's version, the running check and these
# files.
make_cache_key() { "$1" --version | grep -i version && cat "tests/lint/${0##*/}" "${@:2}"; }

# filter_diagnostics: prints the errors and warnings in a compiler's output, and fails if there are any.
filter_diagnostics()
{
    awk -v top="$PWD/" '{ sub(top, "") } / (error|warning): / { print; bad = 1 } END { exit bad }'
}
export -f filter_diagnostics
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

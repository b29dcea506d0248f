#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Checks that every header compiles on its own, with gcc and clang. A header that a .c file includes first is
# already covered by the build and by clang-tidy, so only the others are compiled here.
. "${BASH_SOURCE[0]%/*}/lib.sh"
need_build
for tool in gcc clang; do
    need_tool $tool $tool
done

# A header belongs to no target, so use the include directories of all targets.
includes=$(compile_flags | grep -oE '(-I|-isystem )\S+' | sort -u | tr '\n' ' ')
flags="-std=gnu2x -D_GNU_SOURCE -Wall -Wextra -Wstrict-prototypes -Werror $includes"

# Prints the headers that no .c file includes first.
list_uncovered_headers()
{
    # shellcheck disable=SC2016 # The variables belong to awk.
    compile_flags | cut -f1 | xargs -rd '\n' awk '
        /^#include/ { if ($2 ~ /^"/) print substr($2, 2, length($2) - 2); nextfile }' |
        awk 'NR == FNR { first[$0]; next }
            { name = $0; if (!sub(/^tests\//, "", name) && match(name, /[^\/]+\/[^\/]+$/)) name = substr(name, RSTART) }
            !(name in first) && !($0 in first)' - <(sources '*.h')
}

# compile_alone HEADER...
compile_alone()
{
    local header compiler bad=0
    for header in "$@"; do
        for compiler in gcc clang; do
            # Include the header instead of compiling it, because "#pragma once" in a main file causes a warning.
            # shellcheck disable=SC2086 # flags are words
            printf '#include "%s"\n' "$PWD/$header" | $compiler $flags -fsyntax-only -x c - 2>&1 |
                awk -v h="$header" -v top="$PWD/" -v compiler=$compiler '/: (fatal )?error:/ {
                    sub(top, ""); print (n++ ? "" : h ":1: does not compile alone with " compiler ":\n") "    " $0 }
                    END { exit n > 0 }' || bad=1
        done
    done
    return $bad
}
export -f compile_alone
export flags
# shellcheck disable=SC2016 # for the inner shell
list_uncovered_headers | awk -v flags="$flags" '{ print $0 "\t" flags }' | once "$(make_cache_key clang)" bash -c 'compile_alone "$@"' compile_alone

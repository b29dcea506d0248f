#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Gate: every header compiles alone, with gcc and with clang. What a .c file includes first does so whenever that is
# compiled, and for clang-tidy: the others are compiled here.
. "${BASH_SOURCE[0]%/*}/lib.sh"
need_build
for tool in gcc clang; do
    need_tool $tool $tool
done

# Every folder that any of our files is compiled with: a header knows no target.
includes=$(compile_flags | grep -oE '(-I|-isystem )\S+' | sort -u | tr '\n' ' ')
flags="-std=gnu17 -D_GNU_SOURCE -Wall -Wextra -Wstrict-prototypes -Werror $includes"

# never_first: of the headers, those that no .c file begins with.
never_first()
{
    # shellcheck disable=SC2016 # awk's
    compile_flags | cut -f1 | xargs -rd '\n' awk '
        /^#include/ { if ($2 ~ /^"/) print substr($2, 2, length($2) - 2); nextfile }' |
        awk 'NR == FNR { first[$0]; next }
            { name = $0; if (!sub(/^tests\//, "", name) && match(name, /[^\/]+\/[^\/]+$/)) name = substr(name, RSTART) }
            !(name in first) && !($0 in first)' - <(sources '*.h')
}

# alone HEADER...
alone()
{
    local header compiler bad=0
    for header in "$@"; do
        for compiler in gcc clang; do
            # Included, not compiled: "#pragma once" is then where it belongs.
            # shellcheck disable=SC2086 # flags are words
            printf '#include "%s"\n' "$PWD/$header" | $compiler $flags -fsyntax-only -x c - 2>&1 |
                awk -v h="$header" -v top="$PWD/" -v compiler=$compiler '/: (fatal )?error:/ {
                    sub(top, ""); print (n++ ? "" : h ":1: does not compile alone with " compiler ":\n") "    " $0 }
                    END { exit n > 0 }' || bad=1
        done
    done
    return $bad
}
export -f alone
export flags
# shellcheck disable=SC2016 # for the inner shell
never_first | awk -v flags="$flags" '{ print $0 "\t" flags }' | once "$(judge clang)" bash -c 'alone "$@"' alone

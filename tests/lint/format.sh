#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Checks the code against .clang-format, and the width of comments. With --fix, it formats the code instead.
. "${BASH_SOURCE[0]%/*}/lib.sh"
tool=clang-format-14
command -v $tool >/dev/null || tool=clang-format
need_tool $tool clang-format
[[ ${1:-} == --fix ]] && { sources '*.[ch]' | xargs -rd '\n' $tool -i; exit; }

# Other versions of clang-format lay out some lines differently.
$tool --version | grep -q 'version 14\.' || {
    echo "$tool: is not version 14; apt-get install clang-format-14"
    exit 1
}

# clang-format does not reflow comments, so that tables in them survive.
limit=$(sed -n 's/^ColumnLimit: //p' .clang-format)
mapfile -t files < <(sources '*.[ch]' | grep -E '^(include|driver|populator)/')
LC_ALL=C awk -v limit="$limit" '
    { gsub(/[\200-\277]/, "") } # Count UTF-8 characters, not bytes.
    length > limit {
        if (!/^ *\* /) gsub(/"([^"\\]|\\.)*"/, "")
        if (!/\/[*\/]|\*\/|^ *\* /) next
        print FILENAME ":" FNR ": comment exceeds " limit " columns; wrap it, or move it above the code"
        bad = 1
    }
    END { exit bad }' "${files[@]}" /dev/null
too_wide=$?

unformatted() # TOOL FILE...
{
    "$1" --dry-run -Werror "${@:2}" 2>&1 | awk -F: '/code should be clang-formatted/ && !seen[$1]++ {
        print $1 ":" $2 ": is not formatted; run: clang-format -i " $1; bad = 1 }
        END { exit bad }'
}
export -f unformatted
# shellcheck disable=SC2016 # for the inner shell
sources '*.[ch]' | once "$(make_cache_key $tool .clang-format)" bash -c 'unformatted "$@"' unformatted $tool || exit
((too_wide == 0))

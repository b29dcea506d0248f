#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# exports.sh HEADERS LIBRARY...: the libraries export exactly the symbols that the headers in HEADERS declare.
set -euo pipefail
headers=$(realpath "$1")
shift
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Each line of gcc's list says which file and line it is from; those of other headers are dropped.
for header in "$headers"/decant/*.h; do
    printf '#include <decant/%s>\n' "${header##*/}"
done >"$work/all.c"
gcc -std=c17 -I"$headers" -aux-info "$work/list" -fsyntax-only "$work/all.c"
grep -F "/* $headers/decant/" "$work/list" | grep -v '\*/ static ' |
    sed -E 's/^[^(]*[ *]([a-z_0-9]+) \(.*/\1/' | sort -u >"$work/declared"
grep -qx dc_fill_start_sized "$work/declared" || {
    echo "the declarations cannot be read: $(head -n 3 "$work/list")" >&2
    exit 1
}

bad=0
for library in "$@"; do
    dynamic=()
    [[ $library == *.a ]] || dynamic=(-D)
    # Sanitizers add their own symbols.
    nm "${dynamic[@]}" --defined-only --extern-only --no-demangle "$library" |
        awk 'NF == 3 && $3 !~ /^(__asan|__odr_asan|__ubsan|__tsan|__sancov|__start_|__stop_)/ {
            print $3 }' | sort -u >"$work/exported"
    while read -r name; do
        echo "${library##*/}: $name is declared in a public header, but not exported: is it marked DC_API, and written?"
        bad=1
    done < <(comm -23 "$work/declared" "$work/exported")
    while read -r name; do
        echo "${library##*/}: $name is exported, but declared in no public header"
        bad=1
    done < <(comm -13 "$work/declared" "$work/exported")
done >&2
exit $bad

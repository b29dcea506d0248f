#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs shellcheck on the scripts. Most of its time would go into reading the same sourced files repeatedly, so it
# checks a copy of each script that sources only their summaries from declared.awk. Sourced files are checked too.
. "${BASH_SOURCE[0]%/*}/lib.sh"
need_tool shellcheck shellcheck
declared=$(mktemp -d)
trap 'rm -rf "$declared"' EXIT

declare_scripts()
{
    local script
    while read -r script; do
        mkdir -p "$declared/${script%/*}"
        awk -f tests/lint/declared.awk "$script" >"$declared/$script"
    done
}

# SC2317 is off, because functions that are called through a variable or by a trap appear unreachable.
check_scripts()
{
    local script copy bad=0
    for script in "$@"; do
        copy=$declared/${script%/*}/checked.${script##*/}
        cp "$script" "$copy"
        shellcheck -x -P SCRIPTDIR -S info -e SC2317 -f gcc "$copy" | sed "s|^$declared/||; s|/checked\.|/|" || bad=1
        rm "$copy"
    done
    return $bad
}

# The summaries affect the result, so a script is checked again when they change.
export declared
export -f check_scripts
scripts | declare_scripts
# shellcheck disable=SC2016 # for the inner shell
scripts | once --together "$(make_cache_key shellcheck tests/lint/declared.awk)" bash -o pipefail -c 'check_scripts "$@"' check_scripts

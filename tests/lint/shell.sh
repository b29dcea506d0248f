#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Gate: shellcheck over our scripts. It reads a script with all that it sources, which is most of what it would read:
# here a copy sources only what tests/lint/declared.awk leaves of the others, as each of these is checked itself.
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

# SC2317: functions that are called by a name in a variable or by trap seem never to run.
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

# The variables of others are part of the judgement, so that all scripts are read again when one is another.
export declared
export -f check_scripts
scripts | declare_scripts
# shellcheck disable=SC2016 # for the inner shell
scripts | once --together "$(judge shellcheck tests/lint/declared.awk)" bash -o pipefail -c 'check_scripts "$@"' check_scripts

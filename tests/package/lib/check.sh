# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Shared by the package tests: a temporary directory, and functions that report each expectation.
set -euo pipefail

REPO=$(dirname "$(dirname "$(dirname "$(dirname "$(realpath "${BASH_SOURCE[0]}")")")")")
# shellcheck source-path=SCRIPTDIR source=../../lib/cache.sh
source "$REPO/tests/lib/cache.sh"
BUILD=${DECANT_BUILD:-$REPO/build}
WORK=$(mktemp -d)
FAILED=0
export REPO BUILD WORK

trap 'rm -rf --one-file-system "$WORK"' EXIT

# expect TEXT COMMAND...: runs a check, and shows its output only if it fails.
expect()
{
    local text=$1 said
    shift
    if said=$("$@" 2>&1); then
        echo "ok: $text"
    else
        echo "FAILED: $text"
        printf '%s\n' "$said" | sed -n '1,40s/^/    /p'
        FAILED=1
    fi
}

# skip REASON: exits with 77, which tells ctest that the test cannot run on this machine.
skip()
{
    echo "skip: $*"
    exit 77
}

need() { command -v "$1" >/dev/null || skip "$1 is missing: apt-get install $2"; }

done_checking() { exit "$FAILED"; }

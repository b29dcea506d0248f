# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# What the tests of this layer share: a folder that goes away, and expectations that are told.
set -euo pipefail

REPO=$(dirname "$(dirname "$(dirname "$(dirname "$(realpath "${BASH_SOURCE[0]}")")")")")
# shellcheck source-path=SCRIPTDIR source=../../lib/cache.sh
source "$REPO/tests/lib/cache.sh"
BUILD=${DECANT_BUILD:-$REPO/build}
WORK=$(mktemp -d)
FAILED=0
export REPO BUILD WORK

trap 'rm -rf --one-file-system "$WORK"' EXIT

# expect TEXT COMMAND...: what it printed is told only if it failed.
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

# skip REASON: ctest's word for a test that this machine cannot run.
skip()
{
    echo "skip: $*"
    exit 77
}

need() { command -v "$1" >/dev/null || skip "$1 is missing: apt-get install $2"; }

done_checking() { exit "$FAILED"; }

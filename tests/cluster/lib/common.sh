# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Helper functions for all scripts of the test cluster. Source this file.

CLUSTER_SRC=$(cd "${BASH_SOURCE[0]%/*}/.." && pwd)
REPO=$(cd "$CLUSTER_SRC/../.." && pwd)
# shellcheck source-path=SCRIPTDIR source=../../lib/cache.sh
source "$REPO/tests/lib/cache.sh"
# shellcheck disable=SC2034 # read by the scripts that source this file
readonly CLUSTER_SRC REPO

say() { printf '%s\n' "${0##*/}: $*" >&2; }

die()
{
    say "$*"
    exit 1
}

# need TOOL PACKAGE...: exits unless TOOL is installed, and prints the Debian package that contains it.
need()
{
    while (($# >= 2)); do
        command -v "$1" >/dev/null || die "$1 is missing: apt-get install $2"
        shift 2
    done
}

# Milliseconds since some fixed moment.
now_ms() { echo $((${EPOCHREALTIME/[.,]/} / 1000)); }

# since MS: prints the time since now_ms returned MS, in seconds with one decimal.
since()
{
    local ms=$(($(now_ms) - $1))
    printf '%d.%d s' $((ms / 1000)) $((ms % 1000 / 100))
}

# within SECONDS COMMAND...: run COMMAND until it succeeds, less often the longer it takes; fail after SECONDS.
within()
{
    local end=$((${EPOCHREALTIME/[.,]/} + $1 * 1000000)) pause=20
    shift
    until "$@"; do
        ((${EPOCHREALTIME/[.,]/} < end)) || return 1
        sleep "${pause}e-3"
        ((pause >= 400)) || pause=$((pause * 3 / 2))
    done
}

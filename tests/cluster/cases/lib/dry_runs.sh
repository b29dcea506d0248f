# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Dry runs of kubectl commands with the controller's permissions.

controller_may() { kubectl --as=system:serviceaccount:decant-system:decant-controller -n "$NS" "$@" --dry-run=server; }

policy_refuses() # MESSAGE ARGUMENT...
{
    local said
    said=$(controller_may "${@:2}" 2>&1) || true
    [[ $said == *ValidatingAdmissionPolicy*"$1"* ]] || die "not refused with '$1': ${*:2}: $said"
}

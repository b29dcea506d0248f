# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Helpers to snapshot and restore the StatefulSet db, and to check its volumes.

write() { printf %s "$2" | dd of="$(backing_file "$1")" conv=notrunc status=none; } # PVC TEXT
holds() { [[ $(head -c ${#2} "$(backing_file "$1")") == "$2" ]]; }                 # CLAIM TEXT

says() # KIND/NAME PHASE REASON [TEXT]
{
    kubectl get "$1" -n "$NS" -o json | jq -e --arg phase "$2" --arg reason "$3" --arg text "${4:-}" '.status |
        .phase == $phase and (.conditions[0] | .reason == $reason and (.message | contains($text)))' >/dev/null
}

take_snapshot() # creates the WorkloadSnapshot monday of db
{
    printf '{apiVersion: protection.decant.dev/v1alpha1, kind: WorkloadSnapshot, metadata: {name: monday, namespace: %s}, spec: {source: {kind: StatefulSet, name: db}}}' "$NS" | apply
    kubectl wait -n "$NS" wsnap/monday --for=condition=Ready --timeout=100s >/dev/null
}

restore() # NAME TARGET [SPEC]: restores the snapshot monday
{
    printf '{apiVersion: protection.decant.dev/v1alpha1, kind: WorkloadRestore, metadata: {name: %s, namespace: %s}, spec: {snapshotName: monday, target: {%s}%s}}' \
        "$1" "$NS" "$2" "${3:+, $3}" | apply
}

complete() { kubectl wait -n "$NS" "wrest/$1" --for=condition=Complete --timeout=200s >/dev/null; }

allow_restores() # runs as the user $AS, if that is set
{
    kubectl create rolebinding decant-restores -n "$NS" --clusterrole=decant-restores \
        --serviceaccount=decant-system:decant-controller ${AS:+"--as=$AS"} >/dev/null
}

deletion_is_denied() # ARGUMENT...: for kubectl delete
{
    local said
    said=$(kubectl delete -n "$NS" --dry-run=server "$@" 2>&1) && return 1
    [[ $said == *'has been moved or restored'* ]]
}

unprotect_claims() { kubectl annotate pvc --all -n "$NS" protection.decant.dev/moved- >/dev/null; }

# is_same_pod POD UID: it has not been evicted or deleted.
is_same_pod() { field_is "$1" '.metadata.uid}{.metadata.deletionTimestamp' "$2"; }

# hold OBJECT: keeps it from disappearing when it is deleted, until `release OBJECT`.
hold() { kubectl patch "$1" -n "$NS" -p '{"metadata": {"finalizers": ["tests.decant.dev/hold"]}}'; }
# shellcheck disable=SC2016 # A directive of strategic merge patches.
release() { kubectl patch "$1" -n "$NS" -p '{"metadata": {"$deleteFromPrimitiveList/finalizers": ["tests.decant.dev/hold"]}}'; }

# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Helpers for the PVs that restores and moves keep.

is_refused() # TEXT COMMAND...
{
    local said
    ! said=$("${@:2}" 2>&1) || die "this has succeeded: ${*:2}" || return
    [[ $said == *"$1"* ]] || die "$said"
}

disk_yaml() # NAME SIZE
{
    echo "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: $1, namespace: $NS}, spec: {
        storageClassName: decant, volumeMode: Block, accessModes: [ReadWriteOnce], resources: {requests: {storage: $2}}}}"
}

create_disk() # NAME: an empty Block PVC of 16Mi
{
    disk_yaml "$1" 16Mi | apply
    bound "$1"
}

try_disk() { disk_yaml another "$1" | kubectl create --dry-run=server -f -; } # SIZE
undo_snapshot_of() { field "wrest/$1" .status.undo.snapshotName; }

limit_storage() # HARD USED: sets the quota named storage, and waits until it is in force
{
    apply <<<"{apiVersion: v1, kind: ResourceQuota, metadata: {name: storage, namespace: $NS}, spec: {hard: {requests.storage: $1}}}"
    eventually 100 field_is quota/storage '.status.hard.requests\.storage} {.status.used.requests\.storage' "$1 $2"
}

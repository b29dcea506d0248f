# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Helpers for VolumeGroupSnapshots. A group belongs to no single node, so it needs a csi-snapshotter without
# --node-deployment.

GROUPS_PID=''

groups_begin()
{
    local pid word command=()
    read -r pid _ <"$CLUSTER_DIR/run/csi-snapshotter.node-1.pid"
    while read -r -d '' word; do
        [[ $word == --node-deployment ]] || command+=("$word")
    done <"/proc/$pid/cmdline"
    cluster stop csi-snapshotter.node-1 >/dev/null
    "${command[@]}" >>"$CLUSTER_DIR/log/csi-snapshotter.groups.log" 2>&1 &
    GROUPS_PID=$!
}

# Delete the groups of a failed case first, because nothing could delete them afterwards.
groups_end()
{
    kill -CONT "$GROUPS_PID"
    kubectl delete volumegroupsnapshots --all -n "$NS" --wait=false >/dev/null
    eventually no_group || true
    kubectl delete volumegroupsnapshotclasses --all >/dev/null
    kill "$GROUPS_PID"
    wait "$GROUPS_PID" || true
    cluster start csi-snapshotter.node-1 >/dev/null
}

# Also checks that the groups' VolumeSnapshots are gone, which only that csi-snapshotter can delete.
no_group()
{
    [[ -z $(kubectl get volumegroupsnapshots -n "$NS" -o name) ]] &&
        kubectl get volumegroupsnapshotcontents,volumesnapshotcontents -o json | jq -e '[.items[] | select(.kind == "VolumeGroupSnapshotContent" or
            .metadata.annotations["groupsnapshot.storage.k8s.io/volumeGroupSnapshotHandle"])] == []' >/dev/null
}

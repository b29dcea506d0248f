# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# StorageClasses that give the reference driver the limits of other drivers, and csi-resizer.

# strict_class NAME EXPANDS [PARAMETERS]: sizes are whole GiB, restores have the snapshot's size and stay in its
# pool, and a volume cannot be mounted read-only at first.
strict_class()
{
    apply <<YAML
{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: $1, labels: {case: $NS}},
    provisioner: csi.decant.dev, allowVolumeExpansion: $2,
    parameters: {sizeStep: 1Gi, pool: strict, restoreSize: exact, readOnlyMount: second-try${3:+, $3}}}
YAML
}
drop_strict_classes() { kubectl delete storageclass -l "case=$NS" >/dev/null; }

# If the resizer sees a bound PVC before the PV's new claimRef, it retries only at its next resync, by default
# after 10 minutes.
start_resizer()
{
    csi-resizer --kubeconfig="$KUBECONFIG" --resync-period=10s \
        --csi-address="$CLUSTER_DIR/node-1/kubelet/plugins/csi.decant.dev/csi.sock" \
        >"$CLUSTER_DIR/log/csi-resizer.log" 2>&1 &
    resizer=$!
}
stop_resizer() { kill "$resizer"; }

volume_has() { [[ $(kubectl get pv "$(volume_of "$1")" -o jsonpath='{.spec.capacity.storage}') == "$2" ]]; } # PVC SIZE

# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# decant-csi as a driver of cloud disks, with node-1 in zone a and node-2 in zone b.
# shellcheck source-path=SCRIPTDIR source=second.sh
source "${BASH_SOURCE[0]%/*}/second.sh"

readonly CLOUD=cloud.decant.dev CLOUD_SLOTS=4
readonly ZONE_KEY=topology.$CLOUD/zone

cloud_socket() { echo "$CLUSTER_DIR/$1/kubelet/plugins/$CLOUD/csi.sock"; }

# cloud_register NODE [ZONE]: does kubelet's part. Without a zone, it unregisters the driver.
cloud_register()
{
    local entry='' label=$ZONE_KEY-
    if [[ ${2:-} ]]; then
        entry="{name: \"$CLOUD\", nodeID: \"$1\", topologyKeys: [\"$ZONE_KEY\"], allocatable: {count: $CLOUD_SLOTS}}"
        label=$ZONE_KEY=$2
    fi
    kubectl label node "$1" --overwrite "$label" >/dev/null
    kubectl get csinode "$1" -o json | jq ".spec.drivers |= map(select(.name != \"$CLOUD\")) + [$entry]" |
        kubectl replace -f - >/dev/null
}

cloud_begin()
{
    local sidecar=(--csi-address="unix://$(cloud_socket node-1)" --kubeconfig="$KUBECONFIG")
    second_begin
    trap cloud_end EXIT
    mkdir -p "$CLUSTER_DIR"/node-{1,2}/kubelet/plugins/$CLOUD "$CLUSTER_DIR/cloud"
    "$REPO/build/bin/decant-csi" --driver-name $CLOUD --endpoint "$(cloud_socket node-1)" \
        --data-dir "$CLUSTER_DIR/cloud/csi-data" --attach-required --max-volumes $CLOUD_SLOTS \
        --node-id node-1 --zone a --zone-node "node-2,b,$(cloud_socket node-2)" \
        >"$CLUSTER_DIR/log/decant-csi.cloud.log" 2>&1 &
    SECOND_PIDS+=($!)
    apply <<YAML
{apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: $CLOUD, labels: {case: $NS},
    annotations: {$GROUP/safe-duplicate-pvs: 'true'}}, spec: {attachRequired: true}}
---
{apiVersion: snapshot.storage.k8s.io/v1, kind: VolumeSnapshotClass, metadata: {name: cloud, labels: {case: $NS}},
    driver: $CLOUD, deletionPolicy: Delete}
YAML
    cloud_register node-1 a
    cloud_register node-2 b
    # Kubernetes attaches volumes for pods only on this node. On node-1, that would outlast the case.
    kubectl annotate node node-2 volumes.kubernetes.io/controller-managed-attach-detach=true >/dev/null
    eventually test -S "$(cloud_socket node-2)"
    second_process csi-provisioner cloud-provisioner "${sidecar[@]}" --node-deployment=false
    second_process csi-snapshotter cloud-snapshotter "${sidecar[@]}" --node-deployment=false
    csi-attacher "${sidecar[@]}" --kube-api-qps=500 --kube-api-burst=1000 --retry-interval-start=100ms \
        --retry-interval-max=2s >"$CLUSTER_DIR/log/cloud-attacher.log" 2>&1 &
    CLOUD_ATTACHER=$!
    SECOND_PIDS+=("$CLOUD_ATTACHER")
}

cloud_end()
{
    second_end
    cloud_register node-1
    kubectl delete storageclass,volumesnapshotclass,csidriver -l "case=$NS" >/dev/null
}

# cloud_class NAME ZONE PARAMETERS [ANNOTATIONS]: with the zone "any", the class waits for a pod.
# It declares what Decant knows of the drivers of real clouds.
cloud_class()
{
    local placement="allowedTopologies: [{matchLabelExpressions: [{key: $ZONE_KEY, values: [$2]}]}]"
    [[ $2 != any ]] || placement='volumeBindingMode: WaitForFirstConsumer'
    apply <<YAML
{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: $CLOUD, $placement,
    parameters: {accessModes: single-node, $3},
    metadata: {name: $1, labels: {case: $NS}, annotations: {$GROUP/fill-mode: direct,
        $GROUP/snapshots-cross-zones: "true", ${4:-}}}}
YAML
}

# cloud_count MESSAGE [PVC]: how often the driver has logged an operation, for example "volume attached".
cloud_count()
{
    local image=
    [[ -z ${2:-} ]] || image=$(backing_file "$2")
    image=${image%/image}
    grep -c "$1.*${image##*/}" "$CLUSTER_DIR/log/decant-csi.cloud.log" || true
}

# cloud_pod PVC: a pod of the same name, which the scheduler puts on node-2.
cloud_pod()
{
    apply <<YAML
{apiVersion: v1, kind: Pod, metadata: {name: $1, namespace: $NS}, spec: {nodeSelector: {$ZONE_KEY: b},
    terminationGracePeriodSeconds: 0, volumes: [{name: d, persistentVolumeClaim: {claimName: $1}}],
    containers: [{name: c, image: none, volumeDevices: [{name: d, devicePath: /dev/d}]}]}}
YAML
}

# is_attached_for_pod PVC: kubelet would start the pod.
is_attached_for_pod()
{
    local image
    image=$(backing_file "$1") || return
    image=${image%/image}
    field_is node/node-2 .status.volumesAttached "*${image##*/}*"
}

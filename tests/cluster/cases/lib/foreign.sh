# shellcheck shell=bash
# A second CSI driver on node-1 that imitates a third-party driver: decant-csi with another name and other
# capabilities. Its processes are copies of the cluster's, with other arguments.

FOREIGN=attach.decant.dev
FOREIGN_PIDS=()

# copy_process NAME LOG ARGUMENT...: starts a copy of the cluster's process NAME with additional arguments,
# which override its own.
copy_process()
{
    local name=$1 log=$2 pid command
    shift 2
    read -r pid _ <"$CLUSTER_DIR/run/$name.pid"
    mapfile -d '' -t command <"/proc/$pid/cmdline"
    NODE_NAME=node-1 "${command[@]}" "$@" >"$CLUSTER_DIR/log/$log.log" 2>&1 &
    FOREIGN_PIDS+=($!)
}

# foreign_begin OPTION...: starts the driver with these options of decant-csi, its sidecars, and a controller
# with direct mode enabled for it. Creates the StorageClass "foreign".
foreign_begin()
{
    local data=$CLUSTER_DIR/foreign/csi-data pid
    local socket=$CLUSTER_DIR/node-1/kubelet/plugins/$FOREIGN/csi.sock
    mkdir -p "$(dirname "$socket")" "$data"
    read -r pid _ <"$CLUSTER_DIR/run/decant-controller.pid"
    mapfile -d '' -t FOREIGN_CONTROLLER <"/proc/$pid/cmdline"
    trap foreign_end EXIT
    copy_process decant-csi.node-1 foreign-csi --driver-name "$FOREIGN" \
        --endpoint "unix://$socket" --data-dir "$data" "$@"
    eventually test -S "$socket"
    foreign_objects | apply
    copy_process csi-provisioner.node-1 foreign-provisioner --csi-address="unix://$socket"
    copy_process csi-attacher foreign-attacher --csi-address="unix://$socket"
    cluster stop decant-controller >/dev/null
    foreign_controller
}

# Starts a controller with direct mode enabled for the driver, and sets FOREIGN_CONTROLLER_PID.
foreign_controller()
{
    "${FOREIGN_CONTROLLER[@]}" --direct-driver "$FOREIGN" \
        >>"$CLUSTER_DIR/log/foreign-controller.log" 2>&1 &
    # shellcheck disable=SC2034 # for the case
    FOREIGN_CONTROLLER_PID=$!
    FOREIGN_PIDS+=($!)
}

foreign_objects()
{
    cat <<EOF
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: $FOREIGN, annotations: {$GROUP/safe-duplicate-pvs: 'true'}}
spec: {attachRequired: true, podInfoOnMount: true}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: foreign}
provisioner: $FOREIGN
volumeBindingMode: Immediate
---
EOF
    # Register the driver and its topology in the CSINode, as kubelet would.
    kubectl get csinode node-1 -o json | jq --arg name "$FOREIGN" '
        .spec.drivers |= (map(select(.name != $name)) + [{name: $name, nodeID: "node-1",
            topologyKeys: ["topology.\($name)/node"]}]) | del(.metadata.managedFields)'
    echo ---
    kubectl get node node-1 -o json | jq --arg key "topology.$FOREIGN/node" '
        {apiVersion, kind, metadata: {name: .metadata.name,
            labels: (.metadata.labels + {($key): "node-1"})}}'
}

foreign_end()
{
    local pid
    for pid in "${FOREIGN_PIDS[@]}"; do
        kill "$pid" 2>/dev/null || true
    done
    wait "${FOREIGN_PIDS[@]}" 2>/dev/null || true
    FOREIGN_PIDS=()
    kubectl delete csidriver,storageclass "$FOREIGN" foreign --ignore-not-found >/dev/null 2>&1 || true
    cluster start decant-controller >/dev/null 2>&1 || true
    trap - EXIT
}

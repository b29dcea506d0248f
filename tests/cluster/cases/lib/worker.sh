# shellcheck shell=bash
# A second CSI driver on node-1 that is not enabled for direct mode: decant-csi with another name and other
# capabilities. Worker pods populate its volumes, and kubelet.py runs them. The cluster's controller is
# unchanged.
# shellcheck source-path=SCRIPTDIR source=foreign.sh
source "$REPO/tests/cluster/cases/lib/foreign.sh"

WORKER_HOME=$CLUSTER_DIR/worker
WORKER_DRIVER=${WORKER_DRIVER:-worker.decant.dev}
# The driver's socket, and whether its volumes need VolumeAttachments.
WORKER_SOCKET=${WORKER_SOCKET:-$CLUSTER_DIR/node-1/kubelet/plugins/$WORKER_DRIVER/csi.sock}
WORKER_ATTACH=${WORKER_ATTACH:-true}
# The annotations of its CSIDriver. Set this to the empty string for a driver that declares nothing.
WORKER_TRAITS=${WORKER_TRAITS-"$GROUP/safe-duplicate-pvs: 'true'"}

# shellcheck disable=SC2119 # use the template unchanged
# worker_begin OPTION...: starts the driver with these options of decant-csi, and creates the StorageClass
# "unlisted".
worker_begin()
{
    local socket=$WORKER_SOCKET
    mkdir -p "$(dirname "$socket")" "$WORKER_HOME/csi-data"
    chmod 711 "$CLUSTER_DIR" "$WORKER_HOME" # workers are not root
    trap worker_end EXIT
    copy_process decant-csi.node-1 worker-csi --driver-name "$WORKER_DRIVER" \
        --endpoint "unix://$socket" --data-dir "$WORKER_HOME/csi-data" "$@"
    eventually test -S "$socket"
    worker_objects | apply
    copy_process csi-provisioner.node-1 worker-provisioner --csi-address="unix://$socket"
    WORKER_PROVISIONER=${FOREIGN_PIDS[-1]}
    worker_template | apply
    worker_kubelet
}

worker_kubelet()
{
    python3 "$REPO/tests/cluster/cases/lib/kubelet.py" --data "$WORKER_HOME/csi-data" \
        "$CLUSTER_DIR/node-1/csi-data" \
        --work "$WORKER_HOME/pods" --program "${WORKER_PROGRAM:-$REPO/build/bin/decant-node}" \
        --hold "$WORKER_HOME/hold" --skip "${WORKER_SKIP:-0}" >"$CLUSTER_DIR/log/worker-kubelet.log" 2>&1 &
    FOREIGN_PIDS+=($!)
}

# worker_template [SED-SCRIPT]: applies the PodTemplate of deploy/worker, with access to the local image server.
# shellcheck disable=SC2120 # cases pass an argument
worker_template()
{
    sed 's|^\( *\)- --state-dir=.*|&\n\1- --allow-address=127.0.0.0/8|'"${1:+;$1}" \
        "$REPO/deploy/worker/podtemplate.yaml"
}

worker_objects()
{
    cat <<EOT
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: $WORKER_DRIVER, annotations: {$WORKER_TRAITS}}
spec: {attachRequired: $WORKER_ATTACH, podInfoOnMount: true}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: unlisted}
provisioner: $WORKER_DRIVER
volumeBindingMode: Immediate
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: unlisted-wffc}
provisioner: $WORKER_DRIVER
volumeBindingMode: WaitForFirstConsumer
---
EOT
    kubectl get csinode node-1 -o json | jq --arg name "$WORKER_DRIVER" '
        .spec.drivers |= (map(select(.name != $name)) + [{name: $name, nodeID: "node-1",
            topologyKeys: ["topology.\($name)/node"]}]) | del(.metadata.managedFields)'
    echo ---
    kubectl get node node-1 -o json | jq --arg key "topology.$WORKER_DRIVER/node" '
        {apiVersion, kind, metadata: {name: .metadata.name,
            labels: (.metadata.labels + {($key): "node-1"})}}'
}

worker_end()
{
    local pid
    kubectl delete podtemplate decant-worker -n decant-system --ignore-not-found >/dev/null 2>&1 || true
    rm -f "$WORKER_HOME/hold"
    [[ -z ${WORKER_PROVISIONER:-} ]] || kill -CONT "$WORKER_PROVISIONER" 2>/dev/null || true
    for pid in "${FOREIGN_PIDS[@]}"; do
        kill "$pid" 2>/dev/null || true
    done
    wait "${FOREIGN_PIDS[@]}" 2>/dev/null || true
    FOREIGN_PIDS=()
    kubectl delete csidriver,storageclass "$WORKER_DRIVER" unlisted unlisted-wffc \
        --ignore-not-found >/dev/null 2>&1 || true
    trap - EXIT
}

worker_pod() # PVC: prints the name of its worker pod
{
    echo "prime-$(field "pvc/$1" .metadata.uid)"
}
worker_field() # PVC PATH
{
    kubectl get pod "$(worker_pod "$1")" -n decant-volumes -o "jsonpath={$2}"
}
no_worker() { [[ -z $(kubectl get pods -n decant-volumes -l 'app.kubernetes.io/name!=decant-guard' -o name) ]]; }
worker_runs() { [[ $(worker_field "$1" .status.phase) == Running ]]; }
worker_pid() # PVC: prints the PID of its worker's decant-node
{
    pgrep -f -- "--fill=$(kubectl get pvc "$(worker_pod "$1")" -n decant-volumes -o 'jsonpath={.metadata.uid}')"
}

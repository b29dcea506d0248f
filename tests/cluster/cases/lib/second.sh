# shellcheck shell=bash
# A second node beside node-1, with a driver and an agent of its own: their processes are copies of the
# cluster's, with other arguments.

SECOND=node-2
SECOND_PIDS=()
SECOND_AGENT=''

# second_process NAME LOG ARGUMENT...: starts a copy of the process NAME.node-1 with these arguments, and sets
# SECOND_PID.
second_process()
{
    local name=$1 log=$2 pid command
    shift 2
    read -r pid _ <"$CLUSTER_DIR/run/$name.node-1.pid"
    mapfile -d '' -t command <"/proc/$pid/cmdline"
    NODE_NAME=$SECOND "${command[@]}" "$@" >>"$CLUSTER_DIR/log/$log.log" 2>&1 &
    SECOND_PID=$!
    SECOND_PIDS+=("$SECOND_PID")
}

# second_agent: starts or restarts the second node's agent, and sets SECOND_AGENT to its PID.
second_agent()
{
    second_process decant-node "decant-node.$SECOND" --node-name "$SECOND" \
        --listen "127.0.0.1:$SECOND_PORT" --kubelet-dir "$SECOND_HOME/kubelet" \
        --state-dir "$SECOND_HOME/state"
    # shellcheck disable=SC2034 # for the case
    SECOND_AGENT=$SECOND_PID
}

second_begin()
{
    SECOND_HOME=$CLUSTER_DIR/$SECOND
    SECOND_PORT=$(free_port)
    local socket=$SECOND_HOME/kubelet/plugins/csi.decant.dev/csi.sock
    mkdir -p "$(dirname "$socket")" "$SECOND_HOME"/{csi-data,state,kubelet/plugins_registry}
    trap second_end EXIT
    second_process decant-csi "decant-csi.$SECOND" --endpoint "unix://$socket" \
        --node-id "$SECOND" --data-dir "$SECOND_HOME/csi-data"
    second_agent
    eventually 60 test -S "$socket"
    second_process csi-provisioner "csi-provisioner.$SECOND" --csi-address="unix://$socket"
    second_process csi-snapshotter "csi-snapshotter.$SECOND" --csi-address="unix://$socket"
    second_objects | kubectl create -f - >/dev/null
    local status
    status=$(kubectl get node node-1 -o json | jq -c '{status: {capacity: .status.capacity,
        allocatable: .status.allocatable, addresses: .status.addresses, conditions: .status.conditions}}')
    kubectl patch node "$SECOND" --subresource=status -p "$status" >/dev/null
    kubectl patch node "$SECOND" --type=json \
        -p '[{"op": "replace", "path": "/spec/taints", "value": []}]' >/dev/null
    status=$(kubectl get pod decant-node-node-1 -n decant-system -o json | jq -c '{status: .status}')
    kubectl patch pod "decant-node-$SECOND" -n decant-system --subresource=status -p "$status" >/dev/null
}

# The objects that kubelet would create.
second_objects()
{
    kubectl get node/node-1 csinode/node-1 -o json | jq --arg node "$SECOND" '.items[] |
        {apiVersion, kind, metadata: {name: $node, labels: (.metadata.labels // {} |
            map_values(if . == "node-1" then $node else . end))},
            spec: (if .kind == "CSINode" then .spec | .drivers |= map(
                select(.name == "csi.decant.dev") | .nodeID = $node) else {} end)}'
    kubectl get pod decant-node-node-1 -n decant-system -o json | jq --arg node "$SECOND" \
        --argjson port "$SECOND_PORT" '{apiVersion, kind, metadata: {name: "decant-node-\($node)",
            namespace: .metadata.namespace, labels: .metadata.labels}, spec: {nodeName: $node,
            hostNetwork: true, serviceAccountName: .spec.serviceAccountName,
            automountServiceAccountToken: false, containers: [.spec.containers[0] |
                {name, image, ports: [.ports[0] | {name, containerPort: $port}]}]}}'
}

second_end()
{
    local pid
    trap - EXIT
    kubectl delete pod "decant-node-$SECOND" -n decant-system --force --grace-period=0 --ignore-not-found \
        >/dev/null 2>&1 || true
    for pid in "${SECOND_PIDS[@]}"; do
        kill -CONT "$pid" 2>/dev/null || true
        kill "$pid" 2>/dev/null || true
    done
    wait "${SECOND_PIDS[@]}" 2>/dev/null || true
    SECOND_PIDS=()
    kubectl delete node,csinode "$SECOND" --ignore-not-found >/dev/null 2>&1 || true
}

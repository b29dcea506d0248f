# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Runs another case on the installation of deploy/overlays/worker, which has no agents and no direct mode.
# kubelet.py runs the worker pods. The cluster is reset afterwards.
# shellcheck source-path=SCRIPTDIR source=case.sh
source "$(dirname "${BASH_SOURCE[0]}")/case.sh"
# shellcheck source-path=SCRIPTDIR source=worker.sh
source "$REPO/tests/cluster/cases/lib/worker.sh"
readonly SAVED=$CLUSTER_DIR/with-agents AGENT=(-n decant-system pod/decant-node-node-1)

restart_controller_and_gateway()
{
    local name
    for name in decant-controller decant-gateway; do
        cluster stop "$name" >/dev/null
        cluster start "$name" >/dev/null
    done
}

# The gateway finds workers by name, so it gets kubelet.py's hosts file in a mount namespace of its own.
let_gateway_find_workers()
{
    echo 'hosts: files' >"$SAVED/nsswitch.conf"
    : >"$WORKER_HOME/pods/hosts"
    sed '$s/$/ --workers decant-workers:9443/' "$SAVED/decant-gateway.sh" >"$SAVED/gateway"
    cat >"$CLUSTER_DIR/run/decant-gateway.sh" <<END
exec unshare --mount sh -ec 'mount --bind $WORKER_HOME/pods/hosts /etc/hosts
    mount --bind $SAVED/nsswitch.conf /etc/nsswitch.conf
    exec sh $SAVED/gateway'
END
}

remove_agents()
{
    mkdir -p "$SAVED" "$WORKER_HOME/pods"
    chmod 711 "$CLUSTER_DIR" "$WORKER_HOME" # workers are not root
    cp "$CLUSTER_DIR"/run/decant-{controller,gateway}.sh "$SAVED/"
    kubectl get "${AGENT[@]}" -o json >"$SAVED/agent.json"
    trap restore_agents EXIT
    kubectl delete "${AGENT[@]}" --force >/dev/null 2>&1
    cluster stop decant-node.node-1 >/dev/null
    sed -i '/--direct-driver/,+1d' "$CLUSTER_DIR/run/decant-controller.sh"
    let_gateway_find_workers
    restart_controller_and_gateway
    worker_template '' | apply
    worker_kubelet
}

restore_agents()
{
    kubectl delete pods --all -n decant-volumes --force >/dev/null 2>&1 || true
    worker_end
    mv "$SAVED"/decant-{controller,gateway}.sh "$CLUSTER_DIR/run/"
    cluster start decant-node.node-1 >/dev/null
    kubectl create -f "$SAVED/agent.json" >/dev/null
    kubectl patch "${AGENT[@]}" --subresource=status -p "$(jq -c '{status}' "$SAVED/agent.json")" >/dev/null
    restart_controller_and_gateway
}

no_worker_secret() { [[ $(kubectl get secrets -n decant-volumes -o 'jsonpath={.items}') == '[]' ]]; }

run_without_agents() # CASE
{
    remove_agents
    "$REPO/tests/cluster/cases/$1"
    eventually no_worker
    eventually no_worker_secret
}

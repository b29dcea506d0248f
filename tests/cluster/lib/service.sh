# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Services on nodes that run pods: their addresses by kube-proxy on each, their names by CoreDNS,
# which is one for all nodes and listens beside the API server. And who may connect to whom.

readonly CLUSTER_DOMAIN=cluster.local

dns_config()
{
    cat <<EOF
$CLUSTER_DOMAIN in-addr.arpa {
    bind $(api_address)
    errors
    kubernetes $CLUSTER_DOMAIN in-addr.arpa {
        kubeconfig $DIR/kubeconfig test
        ttl 1
    }
}
EOF
}

# conntrack: those settings are the whole machine's, which the node shares with others here.
proxy_config() # NODE
{
    cat <<EOF
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: iptables
clientConnection: {kubeconfig: $DIR/kube-proxy.kubeconfig}
hostnameOverride: $1
bindAddress: $(node_address "$1")
clusterCIDR: $(subnet).0/24
healthzBindAddress: ""
metricsBindAddress: ""
conntrack: {maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
iptables: {minSyncPeriod: 100ms, localhostNodePorts: false}
EOF
}

# proxies NODE: the first Service has its rule there.
proxies() { [[ $(on_machine "$1" iptables -w -t nat -S KUBE-SERVICES 2>/dev/null) == *default/kubernetes* ]]; }

start_proxy() # NODE
{
    local words
    mapfile -t words < <(enter_words "$1")
    proxy_config "$1" >"$DIR/$1/kube-proxy.yaml"
    define "kube-proxy.$1" "${words[@]}" "$PROGRAMS/kube-proxy" --config="$DIR/$1/kube-proxy.yaml"
    launch "kube-proxy.$1"
}

# start_services NODE...: the machines, and what makes Services work there.
start_services()
{
    local node
    make_machines "$@"
    certify kube-proxy ca "CN=system:kube-proxy" extendedKeyUsage=clientAuth
    certificate_kubeconfig "$DIR/kube-proxy.kubeconfig" kube-proxy
    dns_config >"$DIR/Corefile"
    define coredns "$COREDNS/coredns" -conf "$DIR/Corefile" -quiet
    launch coredns
    for node in "$@"; do
        start_proxy "$node"
    done
}

enforces() { on_machine "$1" iptables -w -S KUBE-NWPLCY-DEFAULT; }

# enforce_policies NODE...: NetworkPolicies, on nodes that the API server knows by now. After kube-proxy,
# which waits half a minute when its first rules and those of others come at the same moment.
enforce_policies()
{
    local node words=()
    for node in "$@"; do
        await "kube-proxy.$node"
        mapfile -t words < <(enter_words "$node")
        define "network-policies.$node" "${words[@]}" "$POLICIES/network-policies" \
            --kubeconfig="$DIR/kubeconfig" --hostname-override="$node" --service-cluster-ip-range="$SERVICE_RANGE"
        launch "network-policies.$node"
    done
}

# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Networking for nodes that run pods: kube-proxy and NetworkPolicy enforcement on each node, and a single
# CoreDNS at the API server's address.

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

# Leave the conntrack settings alone, because they apply to the whole host.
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

# proxies NODE: whether kube-proxy has installed the rule for the `kubernetes` Service.
proxies() { [[ $(on_machine "$1" iptables -w -t nat -S KUBE-SERVICES 2>/dev/null) == *default/kubernetes* ]]; }

start_proxy() # NODE
{
    local words
    mapfile -t words < <(print_nsenter_command "$1")
    proxy_config "$1" >"$DIR/$1/kube-proxy.yaml"
    define "kube-proxy.$1" "${words[@]}" "$PROGRAMS/kube-proxy" --config="$DIR/$1/kube-proxy.yaml"
    launch "kube-proxy.$1"
}

# start_services NODE...: starts the nodes' namespaces, CoreDNS and kube-proxy.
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

# enforce_policies NODE...: starts NetworkPolicy enforcement on registered nodes. It waits for kube-proxy, which
# stalls for half a minute if another program writes rules at the same moment as its first ones.
enforce_policies()
{
    local node words=()
    for node in "$@"; do
        await "kube-proxy.$node"
        mapfile -t words < <(print_nsenter_command "$node")
        define "network-policies.$node" "${words[@]}" "$POLICIES/network-policies" \
            --kubeconfig="$DIR/kubeconfig" --hostname-override="$node" --service-cluster-ip-range="$SERVICE_RANGE"
        launch "network-policies.$node"
    done
}

# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Runs containerd and kubelet in the namespaces of a node, and loads its images.

readonly PAUSE=registry.decant.dev/test-tools:1 # the pods of the cases run this image too

# restrict_oom_score_adj: without it, no sandbox can be created where lowering the score is forbidden, as in
# most containers. stats_collect_period: by default each shim is polled once a second, for statistics that no
# test reads.
containerd_config() # NODE
{
    cat <<EOF
version = 3
[plugins.'io.containerd.metadata.v1.bolt']
  no_sync = true
[plugins.'io.containerd.cri.v1.images']
  stats_collect_period = 600
[plugins.'io.containerd.cri.v1.images'.pinned_images]
  sandbox = '$PAUSE'
[plugins.'io.containerd.cri.v1.images'.registry]
  config_path = '$DIR/$1/certs.d'
[plugins.'io.containerd.cri.v1.runtime']
  restrict_oom_score_adj = true
  enable_criu = false
  stats_collect_period = '10m'
  stats_retention_period = '1h'
[plugins.'io.containerd.cri.v1.runtime'.containerd.runtimes.runc]
  runtime_type = 'io.containerd.runc.v2'
[plugins.'io.containerd.cri.v1.runtime'.containerd.runtimes.runc.options]
  SystemdCgroup = false
[plugins.'io.containerd.cri.v1.runtime'.cni]
  bin_dirs = ['/usr/lib/cni']
  conf_dir = '$DIR/$1/cni'
[plugins.'io.containerd.nri.v1.nri']
  disable = true
EOF
}

# All traffic of pods is routed. A node has only 62 addresses, so they are soon reused. On a bridge, the ARP entry
# of the previous pod would then make the new one unreachable for about 10 seconds.
network_config() # NODE
{
    jq -n --arg range "$(pod_range "$1")" --arg gateway "$(pod_gateway "$1")" '{
        cniVersion: "1.0.0", name: "pods", plugins: [
            {type: "ptp", ipam: {
                type: "host-local", ranges: [[{subnet: $range, gateway: $gateway}]],
                routes: [{dst: "0.0.0.0/0"}]}},
            {type: "portmap", capabilities: {portMappings: true}}]}'
}

# cgroupsPerQOS is off, because the node shares this machine's resources with others. The allowlist keeps
# preloaded images usable after a case has pulled the same image under another name.
kubelet_config() # NODE
{
    cat <<EOF
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
address: $(node_address "$1")
healthzPort: 0
readOnlyPort: 0
tlsCertFile: $DIR/pki/kubelet.$1.crt
tlsPrivateKeyFile: $DIR/pki/kubelet.$1.key
authentication:
  anonymous: {enabled: false}
  webhook: {enabled: true}
  x509: {clientCAFile: $DIR/pki/ca.crt}
authorization: {mode: Webhook}
failCgroupV1: false
cgroupDriver: cgroupfs
cgroupsPerQOS: false
enforceNodeAllocatable: []
failSwapOn: false
oomScoreAdj: 0
resolvConf: $DIR/$1/etc/resolv.conf
clusterDNS: [$(api_address)]
clusterDomain: $CLUSTER_DOMAIN
volumePluginDir: /var/lib/kubelet/volumeplugins
evictionHard: {memory.available: 50Mi, nodefs.available: 1%, imagefs.available: 1%, nodefs.inodesFree: 1%}
imageGCHighThresholdPercent: 100
kubeAPIQPS: 200
kubeAPIBurst: 400
serializeImagePulls: false
imagePullCredentialsVerificationPolicy: NeverVerifyAllowlistedImages
preloadedImagesVerificationAllowlist: [registry.decant.dev/*, registry.k8s.io/*, localhost/*]
EOF
}

# define_kubelet NODE
define_kubelet()
{
    local node=$1 home=$DIR/$1 words=()
    mapfile -t words < <(print_nsenter_command "$node")
    certify "kubelet.$node" ca "CN=$node" extendedKeyUsage=serverAuth \
        "subjectAltName=DNS:$node,IP:$(node_address "$node")"
    certify "node.$node" ca "O=system:nodes,CN=system:node:$node" extendedKeyUsage=clientAuth
    certificate_kubeconfig "$home/kubeconfig" "node.$node"
    containerd_config "$node" >"$home/containerd.toml"
    network_config "$node" >"$home/cni/10-pods.conflist"
    kubelet_config "$node" >"$home/kubelet.yaml"
    # containerd looks for its shim and for runc on PATH.
    define "containerd.$node" PATH="$CONTAINERD:$PATH" "${words[@]}" \
        "$CONTAINERD/containerd" --config "$home/containerd.toml"
    define "kubelet.$node" "${words[@]}" "$PROGRAMS/kubelet" \
        --config="$home/kubelet.yaml" --kubeconfig="$home/kubeconfig" \
        --root-dir=/var/lib/kubelet --hostname-override="$node" \
        --node-ip="$(node_address "$node")" --housekeeping-interval=5m --v=2
}

node_is_ready() { [[ $(ask "/api/v1/nodes/$1") == *'"type":"Ready","status":"True"'* ]]; }

containerd_answers() { on_machine "$1" "$CONTAINERD/ctr" version; }

# load NODE ARCHIVE...: imports OCI archives into the containerd namespace that kubelet uses.
load()
{
    local node=$1 archive
    shift
    for archive in "$@"; do
        on_machine "$node" "$CONTAINERD/ctr" -n k8s.io images import "$archive" \
            >>"$DIR/log/images.log" 2>&1 || { tail -n 5 "$DIR/log/images.log" >&2 && die "$node does not take $archive"; }
    done
}

# make_images BIN: builds the images that the manifests of deploy/ reference, into DIR/images.
make_images()
{
    local bin=$1 image sidecar
    mkdir -p "$DIR/images"
    if [[ ${DECANT_IMAGES:-} ]]; then
        cp "$DECANT_IMAGES"/*.tar "$DIR/images"
    elif ! "$REPO/deploy/image/build" --bin "$bin" "$DIR/images" >>"$DIR/log/images.log" 2>&1; then
        tail -n 5 "$DIR/log/images.log" >&2
        die "cannot make the images of $bin; see $DIR/log/images.log"
    fi
    for sidecar in csi-provisioner csi-snapshotter; do
        image=$(sed -nE "s/^ *image: (.*$sidecar:.*)/\1/p" "$REPO/deploy/csi/daemonset.yaml")
        "$CLUSTER_SRC/lib/image" "$image" "$DIR/images/$sidecar.tar" $sidecar "$PROGRAMS/$sidecar"
    done
}

# start_kubelets NODE...
start_kubelets()
{
    local node
    "$CLUSTER_SRC/lib/image" "$PAUSE" "$DIR/tools.tar" "sleep infinity" \
        sh cat cmp curl date dd find head ls mkdir mv rm sha256sum sleep stat sync touch
    for node in "$@"; do
        define_kubelet "$node"
        launch "containerd.$node"
    done
    for node in "$@"; do
        await "containerd.$node"
        load "$node" "$DIR/tools.tar"
        launch "kubelet.$node"
    done
    for node in "$@"; do
        await "kubelet.$node"
    done
}

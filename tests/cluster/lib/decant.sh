# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Decant's own programs and the CSI sidecars beside its reference driver.

readonly DECANT_PROGRAMS=(decant-csi decant-node decant-controller decant-gateway)

# check_programs BIN: exits if a program is missing. Called before anything is started.
check_programs()
{
    local program
    for program in "${DECANT_PROGRAMS[@]}"; do
        [[ -x $1/$program ]] ||
            die "$1/$program is missing: build it, name another --bin, or use --no-decant"
    done
}

# Each node runs a provisioner, as with any driver of local volumes. Its delays before it takes a PVC are meant
# for hundreds of nodes, so they are shortened. It tries only once to remove its finalizer from a restored
# snapshot, and leaves the rest to a sweep that runs every 5 minutes by default.
define_provisioner()
{
    define "csi-provisioner.$1" NODE_NAME="$1" "$PROGRAMS/csi-provisioner" \
        --kubeconfig="$DIR/decant-csi.kubeconfig" --csi-address="unix://$(csi_socket "$1")" \
        --feature-gates=Topology=true --strict-topology --immediate-topology=false \
        --node-deployment --node-deployment-immediate-binding=true \
        --node-deployment-base-delay=10ms --node-deployment-max-delay=1s \
        --kube-api-qps=500 --kube-api-burst=1000 --worker-threads=100 \
        --retry-interval-start=100ms --retry-interval-max=2s --default-fstype=ext4 \
        --extra-create-metadata --snapshot-orphan-sweep-interval=5s
}

define_attacher()
{
    define csi-attacher "$PROGRAMS/csi-attacher" \
        --kubeconfig="$DIR/decant-csi.kubeconfig" --csi-address="unix://$(csi_socket "$1")" \
        --kube-api-qps=500 --kube-api-burst=1000 --worker-threads=100 \
        --retry-interval-start=100ms --retry-interval-max=2s --default-fstype=ext4
}

# Each node's snapshotter handles the snapshots that are labelled as managed by that node.
define_snapshotter()
{
    define "csi-snapshotter.$1" NODE_NAME="$1" "$PROGRAMS/csi-snapshotter" \
        --kubeconfig="$DIR/decant-csi.kubeconfig" --csi-address="unix://$(csi_socket "$1")" \
        --node-deployment --extra-create-metadata --worker-threads=10 \
        --kube-api-qps=500 --kube-api-burst=1000 \
        --retry-interval-start=100ms --retry-interval-max=2s
}

# The snapshot controller is not part of Decant, so it runs with the administrator's permissions.
define_snapshot_controller()
{
    define snapshot-controller "$PROGRAMS/snapshot-controller" \
        --kubeconfig="$DIR/kubeconfig" --enable-distributed-snapshotting --worker-threads=10 \
        --kube-api-qps=500 --kube-api-burst=1000 --http-endpoint= \
        --retry-interval-start=100ms --retry-interval-max=2s
}

# define_node_programs BIN NODE
define_node_programs()
{
    local bin=$1 node=$2 home=$DIR/$2
    mkdir -p "$home/csi-data" "$home/state" "$home/kubelet/plugins/$DRIVER" \
        "$home/kubelet/plugins_registry"
    define "decant-csi.$node" "$bin/decant-csi" --endpoint "unix://$(csi_socket "$node")" \
        --node-id "$node" --data-dir "$home/csi-data"
    define_provisioner "$node"
    define "decant-node.$node" "$bin/decant-node" --node-name "$node" \
        --listen "127.0.0.1:$(port "decant-node.$node")" --tls-dir "$DIR/tls/node" \
        --kubelet-dir "$home/kubelet" --state-dir "$home/state" \
        --allow-address 127.0.0.0/8 # the images of the cases are served on this machine
}

# Copies the controller's certificate Secret into a directory, as kubelet does for a pod.
copy_certificates() # node|gateway|upload
{
    local secret name
    alive decant-controller || await decant-controller
    # shellcheck disable=SC2016 # the template's variables
    secret=$(kube -n decant-system get secret "decant-$1-tls" 2>/dev/null \
        -o 'go-template={{range $name, $data := .data}}{{$name}} {{$data}}{{"\n"}}{{end}}') || return 1
    mkdir -p "$DIR/tls/$1"
    for name in ca.crt tls.crt tls.key; do
        [[ $secret =~ (^|$'\n')$name\ ([^$'\n']+) ]] || return 1
        (umask 077 && base64 -d <<<"${BASH_REMATCH[2]}" >"$DIR/tls/$name") || return 1
        mv "$DIR/tls/$name" "$DIR/tls/$1/$name"
    done
}

define_controller()
{
    define decant-controller "$1/decant-controller" \
        --kubeconfig "$DIR/decant-controller.kubeconfig" --namespace decant-system \
        --volumes-namespace decant-volumes --direct-driver "$DRIVER" \
        --upload-url "https://127.0.0.1:$(port decant-gateway)"
}

# Creates the gateway's self-signed public certificate. Clients have to trust DIR/gateway/tls.crt.
make_gateway_cert()
{
    mkdir -p "$DIR/gateway"
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 365 \
        -subj /CN=decant-gateway -addext "subjectAltName=IP:127.0.0.1,DNS:localhost" \
        -keyout "$DIR/gateway/tls.key" -out "$DIR/gateway/tls.crt" 2>/dev/null
}

# define_gateway BIN NODE...
define_gateway()
{
    local bin=$1 node agents=()
    shift
    for node in "$@"; do
        agents+=(--agent "127.0.0.1:$(port "decant-node.$node")")
    done
    define decant-gateway "$bin/decant-gateway" --listen "127.0.0.1:$(port decant-gateway)" \
        --cert-dir "$DIR/gateway" --cert-dir "$DIR/tls/upload" --api-listen "127.0.0.1:$(port upload-api)" \
        --tls-dir "$DIR/tls/gateway" "${agents[@]}" \
        --kubeconfig "$DIR/decant-gateway.kubeconfig"
}

# start_attach_and_snapshot_sidecars NODE...: starts the programs for attachments and snapshots.
start_attach_and_snapshot_sidecars()
{
    local node
    for node in "$@"; do
        define_snapshotter "$node"
        launch "csi-snapshotter.$node"
    done
    define_attacher "$1"
    launch csi-attacher
    define_snapshot_controller
    launch snapshot-controller
}

# start_decant BIN NODE...
start_decant()
{
    local bin=$1 node name
    shift
    token_kubeconfig "$DIR/decant-csi.kubeconfig" decant-csi
    token_kubeconfig "$DIR/decant-controller.kubeconfig" decant-controller
    token_kubeconfig "$DIR/decant-gateway.kubeconfig" decant-gateway
    make_gateway_cert

    define_controller "$bin"
    launch decant-controller
    for node in "$@"; do
        define_node_programs "$bin" "$node"
        launch "decant-csi.$node"
        launch "decant-node.$node"
    done
    make_agent_pods "$@"
    for name in node gateway upload; do
        within "$START_SECONDS" copy_certificates "$name" || die "the controller has made no certificates for $name"
    done
    for node in "$@"; do
        await "decant-csi.$node"
        await "decant-node.$node"
        launch "csi-provisioner.$node"
    done
    define_gateway "$bin" "$@"
    launch decant-gateway
    [[ $BASIC ]] || start_attach_and_snapshot_sidecars "$@"
    for name in $(process_names); do
        await "$name"
    done
}

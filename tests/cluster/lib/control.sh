# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# The control plane: etcd, kube-apiserver, kube-controller-manager, kube-scheduler.

readonly SERVICE_RANGE=10.96.0.0/16 ETCD_SOCKET=etcd.sock:0

# control_program NAME: prints the path of a control plane program. DECANT_CONTROL_PLANE selects a directory
# with another version of Kubernetes.
control_program() { echo "${DECANT_CONTROL_PLANE:-$PROGRAMS}/$1"; }

# filter_known_names PROGRAM NAME...: prints the names that occur in the program's --help. Kubernetes exits on an unknown
# feature gate or controller, and these differ between versions.
filter_known_names()
{
    local help name
    if [[ -z ${DECANT_CONTROL_PLANE:-} ]]; then
        printf '%s\n' "${@:2}"
        return
    fi
    help=$("$(control_program "$1")" --help)
    for name in "${@:2}"; do
        [[ $help != *[\ :]"$name"[,=[:space:]]* ]] || echo "$name"
    done
}

# Runs kubectl as the administrator, with its cache in the cluster's directory.
kube()
{
    PATH=$PROGRAMS:$PATH KUBECONFIG=$DIR/kubeconfig KUBECACHEDIR=$DIR/kubectl-cache "$RESIDENT/kubectl-client" "$@"
}

# ask PATH: prints the API server's response as compact JSON. Use it for polling, because kubectl takes ten
# times as long.
ask()
{
    curl -sSf -A tests --max-time 10 --cacert "$DIR/pki/ca.crt" --cert "$DIR/pki/admin.crt" --key "$DIR/pki/admin.key" \
        "https://$(api_address):$(port kube-apiserver)$1"
}

# etcd runs without fsync, because tests kill processes but never the machine. The API server connects through a
# private unix socket, which costs etcd half as much as TLS. The socket's name has to look like HOST:PORT.
define_etcd()
{
    local client peer pki=$DIR/pki
    client=https://127.0.0.1:$(port etcd)
    peer=https://127.0.0.1:$(port etcd-peer)
    # shellcheck disable=SC2016 # expanded by the inner shell, which removes the socket of a killed etcd
    define etcd ETCD_UNSUPPORTED_ARCH="$(uname -m | sed s/aarch64/arm64/)" \
        sh -c 'rm -f "$0" && exec "$@"' "$ETCD_SOCKET" etcd \
        --name=test --data-dir="$DIR/etcd" --unsafe-no-fsync --logger=zap --log-level=warn \
        --listen-client-urls="$client,unix://$ETCD_SOCKET" --advertise-client-urls="$client" \
        --listen-peer-urls="$peer" --initial-advertise-peer-urls="$peer" \
        --initial-cluster="test=$peer" --heartbeat-interval=500 --election-timeout=2500 \
        --client-cert-auth --trusted-ca-file="$pki/etcd-ca.crt" \
        --cert-file="$pki/etcd.crt" --key-file="$pki/etcd.key" \
        --peer-client-cert-auth --peer-trusted-ca-file="$pki/etcd-ca.crt" \
        --peer-cert-file="$pki/etcd.crt" --peer-key-file="$pki/etcd.key"
}

# The endpoint reconciler is off on loopback, because EndpointSlices reject such addresses and nothing uses the
# `kubernetes` Service there. The feature gates and the poll period disable statistics that keep etcd busy.
# Priority and fairness is off, because there are no tenants to isolate.
define_apiserver()
{
    local pki=$DIR/pki address gate more=(--endpoint-reconciler-type=none)
    address=$(api_address)
    if has_machines; then
        more=(--kubelet-certificate-authority="$pki/ca.crt" --kubelet-client-certificate="$pki/admin.crt"
            --kubelet-client-key="$pki/admin.key" --kubelet-preferred-address-types=InternalIP
            --enable-aggregator-routing=true) # the API server has no kube-proxy, so it connects to pods directly
    fi
    for gate in $(filter_known_names kube-apiserver SizeBasedListCostEstimate DetectCacheInconsistency); do
        more+=("--feature-gates=$gate=false")
    done
    define kube-apiserver "$(control_program kube-apiserver)" \
        --etcd-servers="unix://$ETCD_SOCKET" --etcd-count-metric-poll-period=0 \
        --enable-priority-and-fairness=false --max-requests-inflight=0 --max-mutating-requests-inflight=0 \
        --bind-address="$address" --advertise-address="$address" \
        --secure-port="$(port kube-apiserver)" "${more[@]}" \
        --tls-cert-file="$pki/kube-apiserver.crt" \
        --tls-private-key-file="$pki/kube-apiserver.key" --client-ca-file="$pki/ca.crt" \
        --service-account-issuer=https://kubernetes.default.svc \
        --service-account-key-file="$pki/sa.pub" \
        --service-account-signing-key-file="$pki/sa.key" \
        --requestheader-client-ca-file="$pki/front-proxy-ca.crt" \
        --requestheader-allowed-names=front-proxy-client --requestheader-username-headers=X-Remote-User \
        --requestheader-group-headers=X-Remote-Group --requestheader-extra-headers-prefix=X-Remote-Extra- \
        --proxy-client-cert-file="$pki/front-proxy.crt" --proxy-client-key-file="$pki/front-proxy.key" \
        --service-cluster-ip-range="$SERVICE_RANGE" --allow-privileged=true \
        --authorization-mode=Node,RBAC --enable-admission-plugins=NodeRestriction \
        --audit-policy-file="$CLUSTER_SRC/audit-policy.yaml" \
        --audit-log-path="$DIR/log/audit.log" --profiling=false
}

# Controllers that neither Decant nor a test depends on. The first makes the API server regenerate all its
# schemas after each change of a CRD.
readonly UNUSED_CONTROLLERS=(validatingadmissionpolicy-status certificatesigningrequest-{signing,approving,cleaner}
    endpointslice-mirroring legacy-serviceaccount-token-cleaner resourceclaim device-taint-eviction ttl)

# Without kubelets there are no heartbeats, so the node lifecycle controller is off. The default of 20 requests
# a second would be the bottleneck of every test with many PVCs.
define_controller_manager()
{
    local pki=$DIR/pki name controllers='*,-node-lifecycle-controller'
    ! has_machines || controllers='*'
    for name in $(filter_known_names kube-controller-manager "${UNUSED_CONTROLLERS[@]/%/-controller}"); do
        controllers+=,-$name
    done
    define kube-controller-manager "$(control_program kube-controller-manager)" \
        --kubeconfig="$DIR/kube-controller-manager.kubeconfig" --leader-elect=false \
        --secure-port=0 --bind-address=127.0.0.1 \
        --controllers="$controllers" \
        --use-service-account-credentials --service-account-private-key-file="$pki/sa.key" \
        --root-ca-file="$pki/ca.crt" --flex-volume-plugin-dir="$DIR/flexvolume" \
        --kube-api-qps=500 --kube-api-burst=1000 --profiling=false
}

define_scheduler()
{
    cat >"$DIR/kube-scheduler.yaml" <<EOF
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
leaderElection: {leaderElect: false}
clientConnection: {kubeconfig: $DIR/kube-scheduler.kubeconfig, qps: 500, burst: 1000}
EOF
    define kube-scheduler "$(control_program kube-scheduler)" --config="$DIR/kube-scheduler.yaml" \
        --secure-port=0 --bind-address=127.0.0.1
}

start_control_plane()
{
    make_pki
    certificate_kubeconfig "$DIR/kubeconfig" admin
    certificate_kubeconfig "$DIR/kube-controller-manager.kubeconfig" kube-controller-manager
    certificate_kubeconfig "$DIR/kube-scheduler.kubeconfig" kube-scheduler

    define_etcd
    define_apiserver
    define_controller_manager
    launch etcd
    await etcd
    launch kube-apiserver
    await kube-apiserver
    launch kube-controller-manager
    define_scheduler
    launch kube-scheduler
}

# apply FILE...: applies manifests of deploy/, as an installer would.
apply()
{
    local file files=()
    for file in "$@"; do
        # Skip kustomizations. The files that they list are among the arguments.
        [[ ! -f $file || $file == */kustomization.yaml ]] || files+=(-f "$file")
    done
    ((${#files[@]})) || return 0
    kube apply --server-side "${files[@]}" >>"$DIR/log/apply.log" 2>&1 || {
        tail -n 12 "$DIR/log/apply.log" >&2
        die "cannot apply the manifests of deploy/: the whole log is $DIR/log/apply.log"
    }
}

# Skips the workloads of deploy/csi: there is no kubelet, so `up` starts those programs itself.
apply_manifests()
{
    local namespace
    # Clones from other namespaces need the ReferenceGrant CRD.
    apply "$REPO"/deploy/crds/*.yaml "$PROGRAMS"/crd/*.yaml "$REPO"/deploy/optional/referencegrant-crd.yaml
    within 30 kube wait --for=condition=Established crd --all --timeout="${START_SECONDS}s" >>"$DIR/log/apply.log" 2>&1 ||
        [[ ! -d $REPO/deploy/crds ]] || die "a CRD of deploy/crds is not established; see $DIR/log/apply.log"
    apply "$REPO"/deploy/rbac/*.yaml
    for namespace in decant-system decant-volumes; do
        kube get namespace "$namespace" >/dev/null 2>&1 && continue
        say "deploy/rbac has no namespace $namespace: making a plain one"
        kube create namespace "$namespace" >>"$DIR/log/apply.log"
    done
    apply "$REPO"/deploy/csi/{rbac,csidriver,storageclass}.yaml "$REPO"/deploy/optional/snapshotclass.yaml
}

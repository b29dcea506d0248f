# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Helpers for cases on nodes that run pods. Decant is installed from deploy/, as shipped, and pods read the
# volumes. ../run starts the cluster and loads the images.
# shellcheck source-path=SCRIPTDIR source=case.sh
source "$(dirname "${BASH_SOURCE[0]}")/case.sh"
readonly OVERLAY=$REPO/deploy/overlays/demo TOOLS=registry.decant.dev/test-tools:1

# Overrides the function in case.sh, because here the logs are those of pods.
print_decant_logs()
{
    local name
    kubectl get nodes 2>&1 || true
    kubectl get pods -A -o wide 2>&1 || true
    kubectl get events -n decant-system --field-selector type=Warning 2>&1 | tail -n 12 || true
    for name in decant-controller decant-node decant-csi decant-gateway; do
        kubectl logs -n decant-system -l "app.kubernetes.io/name=$name" --prefix --tail=12 \
            -c "$name" 2>&1 || true
    done
}

# Whether all of Decant's pods are up to date and ready.
rolled_out()
{
    local what
    for what in daemonset/decant-csi daemonset/decant-node deployment/decant-controller \
        deployment/decant-gateway; do
        kubectl -n decant-system rollout status "$what" --timeout=300s >/dev/null
    done
}

install_decant()
{
    kubectl apply -k "$OVERLAY" >/dev/null
    rolled_out
}

# load_earlier_images TREE [DIRECTORY]: builds the images of another version's tree into the directory, unless it
# exists. A release's images never change, so by default they are cached with it.
load_earlier_images()
{
    local archives=${2:-$1/build/archives}
    if [[ ! -d $archives ]]; then
        # Up to 0.6.0, the script took the libstdc++ of a compiler outside /usr.
        LD_LIBRARY_PATH=/usr/lib/$(uname -m)-linux-gnu "$1/deploy/image/build" --bin "$1/build/bin" "$archives.$$" decant-{controller,node,csi,gateway} >/dev/null
        mv -T "$archives.$$" "$archives" || rm -r "$archives.$$" # A case on another cluster was quicker.
    fi
    cluster load "$archives"/decant-{controller,node,csi,gateway}.tar
}

is_installed() { kubectl get -n decant-system daemonset/decant-node >/dev/null 2>&1; }
has_no_reference_volumes() { kubectl get pv -o json | jq -e 'all(.items[]; .spec.csi.driver != "csi.decant.dev")'; }

# node_begin_empty: removes any earlier installation, for a case that installs Decant itself.
node_begin_empty()
{
    local node
    trap case_failed ERR
    if is_installed || kubectl get -n decant-system deployment/decant-controller >/dev/null 2>&1; then
        eventually 200 has_no_reference_volumes # the volumes of a failed case may still be there
        (cd "$CLUSTER_DIR" && "$REPO/deploy/uninstall" --with-csi --yes) >"$CLUSTER_DIR/log/uninstall.log" 2>&1 ||
            die "uninstall failed: $(<"$CLUSTER_DIR/log/uninstall.log")"
    fi
    kubectl delete namespace decant-system decant-volumes --ignore-not-found --timeout=200s >/dev/null
    kubectl delete crd,clusterrole,clusterrolebinding,priorityclass -l app.kubernetes.io/part-of=decant --timeout=100s >/dev/null
    while read -r node; do
        rm -rf "${CLUSTER_DIR:?}/$node/lib/decant"
    done <"$CLUSTER_DIR/nodes"
}

# node_begin: begins a case with Decant installed and a new namespace.
node_begin()
{
    trap case_failed ERR
    if ! is_installed; then
        node_begin_empty
        install_decant
    fi
    kubectl create namespace "$NS" >/dev/null
    eventually kubectl -n "$NS" get serviceaccount default
}

fails_with() # TEXT COMMAND...
{
    local output
    if output=$("${@:2}" 2>&1); then die "this has succeeded: ${*:2}"; fi
    echo "$output"
    grep -q -e "$1" <<<"$output"
}

# Kills the running controllers with SIGKILL. Kubernetes starts new ones.
kill_controller_pods()
{
    local node container ctr
    ctr=$("$REPO/tests/cluster/build" containerd)/ctr
    while read -r node container; do
        cluster on "$node" "$ctr" -n k8s.io task kill --signal KILL "${container#*//}"
    done < <(kubectl get pods -n decant-system -l app.kubernetes.io/name=decant-controller -o json |
        jq -r '.items[] | select(.status.containerStatuses[0].state.running) |
            "\(.spec.nodeName) \(.status.containerStatuses[0].containerID)"')
    # A new pod starts without a backoff, and leaves no restarts for later cases to find.
    kubectl delete pods -n decant-system -l app.kubernetes.io/name=decant-controller --force --grace-period=0
}

# reader NAME PVC COMMAND [NODE]: creates an ordinary pod. It has a Block PVC at /dev/volume, or a Filesystem
# PVC at /volume. $DISK is the path of the image.
reader()
{
    local name=$1 claim=$2 how disk=/volume/disk.img
    how="volumeMounts: [{name: data, mountPath: /volume}]"
    [[ $(field "pvc/$claim" .spec.volumeMode) != Block ]] ||
        { disk=/dev/volume && how="volumeDevices: [{name: data, devicePath: $disk}]"; }
    apply <<EOF
apiVersion: v1
kind: Pod
metadata: {name: $name, namespace: $NS}
spec:
  restartPolicy: Never
  nodeSelector: {kubernetes.io/os: linux${4:+, kubernetes.io/hostname: $4}}
  terminationGracePeriodSeconds: 0
  securityContext: {seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: reader
      image: $TOOLS
      command: [sh, -ec, '$3']
      env: [{name: DISK, value: $disk}]
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL], add: [DAC_OVERRIDE]}
      $how
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: $claim}}
EOF
}

# pod_output NAME: waits for the pod to succeed, and prints its log.
pod_output()
{
    kubectl wait -n "$NS" "pod/$1" --for=jsonpath='{.status.phase}'=Succeeded --timeout=100s >/dev/null
    kubectl logs -n "$NS" "$1"
    kubectl delete pod -n "$NS" "$1" --wait=false >/dev/null
}

# Checks in a pod that the PVC's volume, or disk.img in it, starts with the file's bytes.
pod_reads_image() { ON_NODE=${3:-} pods_read_image "$2" "$1"; } # PVC FILE [NODE]

# pods_read_image FILE PVC...: like pod_reads_image for several PVCs, with pods that run in parallel.
pods_read_image()
{
    local name expected said
    for name in "${@:2}"; do
        # shellcheck disable=SC2016 # the pod's variable
        reader "read-$name" "$name" "head -c $(stat -c %s "$1")"' "$DISK" | sha256sum' "${ON_NODE:-}"
    done
    expected=$(sha256 "$1")
    for name in "${@:2}"; do
        said=$(pod_output "read-$name")
        [[ sha256:${said%% *} == "$expected" ]] || die "a pod reads from $name: $said, not $expected"
    done
}

# Prints, for each running import, the bytes that its journal on the node records as durable.
durable()
{
    python3 - "$CLUSTER_DIR"/*/lib/decant/*.progress <<'END'
import json, os, sys
for journal in filter(os.path.exists, sys.argv[1:]):
    ranges = json.loads(open(journal).readlines()[1])["durable"].split()
    print(sum(int(each.split("+")[1], 16) for each in ranges))
END
}

durable_at_least() # COUNT BYTES
{
    [[ $(durable | awk -v bytes="$2" '$1 >= bytes' | wc -l) == "$1" ]]
}

# These override the checks of the nodes' disks and mounts in case.sh.
backing_file() { die "on real nodes volumes are read by pods"; }
none_attached() { [[ -z $(find "$CLUSTER_DIR"/*/lib/kubelet/plugins/kubernetes.io -mindepth 2 -name 'prime-*' 2>/dev/null) ]]; }
no_journal() { [[ -z $(find "$CLUSTER_DIR"/*/lib/decant -type f ! -name lock ! -name fills.log ! -name handovers.log 2>/dev/null) ]]; }
nothing_mounted()
{
    local node
    while read -r node; do
        ! cluster on "$node" grep /var/lib/kubelet/plugins/kubernetes.io /proc/mounts || return 1
    done <"$CLUSTER_DIR/nodes"
}

node_end()
{
    kubectl delete pods --all -n "$NS" --wait=true --timeout=100s >/dev/null
    case_end
}

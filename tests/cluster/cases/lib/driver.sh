# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# CSI drivers that are not enabled for direct mode, on nodes that run pods. Each is a DaemonSet of decant-csi
# with another name and other capabilities.

# foreign_driver NAME ATTACH OPTION...: prints the driver's manifests. If ATTACH is true, volumes need
# VolumeAttachments. The driver then runs only on node-1, because its volumes are local and there can be only
# one csi-attacher. Its StorageClasses are named after the first part of NAME.
foreign_driver()
{
    local name=$1 attach=$2 words='' class=${1%%.*} edit option
    shift 2
    for option in --driver-name="$name" "$@"; do
        words+="\n\1- $option"
    done
    edit="s|csi\.decant\.dev|$name|; s|name: decant-csi\$|name: $class-csi|; s|name: decant-csi}|name: $class-csi}|
        s|/var/lib/decant-csi|/var/lib/$class-csi|; s|^\( *\)- --node-id=.*|&$words|
        /- name: csi-snapshotter/,/mountPath/d"
    [[ $attach == false ]] || edit+="
        s|nodeSelector: .*|nodeSelector: {kubernetes.io/hostname: node-1}|"
    sed "$edit" "$REPO/deploy/csi/daemonset.yaml" | if [[ $attach == true ]]; then with_attacher; else cat; fi
    cat <<END
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: $name, annotations: {$GROUP/safe-duplicate-pvs: 'true'}}
spec: {attachRequired: $attach, podInfoOnMount: true}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: $class}
provisioner: $name
volumeBindingMode: Immediate
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: $class-wffc}
provisioner: $name
volumeBindingMode: WaitForFirstConsumer
END
}

readonly ATTACHER=registry.k8s.io/sig-storage/csi-attacher:v4.13.0

with_attacher()
{
    sed "s|^      volumes:\$|        - {name: csi-attacher, image: '$ATTACHER', args: [--csi-address=unix:///csi/csi.sock, --retry-interval-start=100ms],\n           volumeMounts: [{name: socket, mountPath: /csi}]}\n&|"
}

# attacher_image NODE...: builds an image of csi-attacher and loads it, because the tests cannot pull one.
attacher_image()
{
    "$REPO/tests/cluster/lib/image" "$ATTACHER" "$CLUSTER_DIR/images/csi-attacher.tar" csi-attacher \
        "$(command -v csi-attacher)"
    cluster load "$CLUSTER_DIR/images/csi-attacher.tar"
}

# driver_is_registered N NAME: the driver is registered with N kubelets.
driver_is_registered()
{
    [[ $(kubectl get csinodes -o 'jsonpath={range .items[*].spec.drivers[*]}{.name}{"\n"}{end}' | grep -cxF "$2") == "$1" ]]
}

# The arguments for two drivers, with the StorageClasses "foreign" and "attached".
readonly PLAIN=(foreign.decant.dev false --no-stage --delay=100) ATTACHED=(attached.decant.dev true --attach-required --no-block)

start_foreign_drivers()
{
    local name
    attacher_image
    foreign_driver "${PLAIN[@]}" | apply
    foreign_driver "${ATTACHED[@]}" | apply
    for name in foreign attached; do
        kubectl -n decant-system rollout status daemonset/$name-csi --timeout=100s >/dev/null
    done
    eventually 100 driver_is_registered 2 "${PLAIN[0]}"
    eventually 100 driver_is_registered 1 "${ATTACHED[0]}"
}

remove_foreign_drivers()
{
    { foreign_driver "${PLAIN[@]}" && echo --- && foreign_driver "${ATTACHED[@]}"; } | kubectl delete -f - >/dev/null
}

# immediate: annotates the PVCs on standard input, so that they are populated without waiting for a pod.
immediate() { sed "s|^metadata: {|&annotations: {$GROUP/immediate: 'true'}, |"; }

no_worker() { [[ -z $(kubectl get pods -n decant-volumes -l 'app.kubernetes.io/name!=decant-guard' -o name) ]]; }
worker_pod() { echo "prime-$(field "pvc/$1" .metadata.uid)"; }
worker_field() { kubectl get pod "$(worker_pod "$1")" -n decant-volumes -o "jsonpath={$2}"; }

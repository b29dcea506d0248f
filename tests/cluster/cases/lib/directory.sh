# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Storage that needs no privileges: static PVs that are directories. Worker pods populate them, and
# kubelet.py runs those pods as processes of the calling user.

# start_directory_storage CLUSTER-DIR: PVCs can then use the StorageClass "directory-decant".
# DIRECTORY_KUBELET is set to the ID of the process, which also stops with the cluster.
start_directory_storage()
{
    kubectl apply -f - >/dev/null <<<'---
{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: directory}, provisioner: kubernetes.io/no-provisioner}'
    sed 's|^\( *\)- --state-dir=.*|&\n\1- --allow-address=127.0.0.0/8|' "$REPO/deploy/worker/podtemplate.yaml" |
        kubectl apply -f - >/dev/null
    DECANT_CLUSTER_PROCESS=$1 python3 "$REPO/tests/cluster/cases/lib/kubelet.py" --same-user --data "$1/directories" \
        --work "$1/directory-pods" --program "$REPO/build/bin/decant-node" >"$1/log/directory-kubelet.log" 2>&1 &
    # shellcheck disable=SC2034 # for the caller
    DIRECTORY_KUBELET=$!
    disown
    kubectl wait --for=create storageclass/directory-decant --timeout=60s >/dev/null
}

# add_directory_volume CLUSTER-DIR NAME SIZE: a PV in CLUSTER-DIR/directories/NAME that Decant may populate.
add_directory_volume()
{
    mkdir -p "$1/directories/$2"
    kubectl apply -f - >/dev/null <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: $2, labels: {populator.cdi.kubevirt.io/fillable: "true"}}
spec:
  storageClassName: directory
  capacity: {storage: $3}
  accessModes: [ReadWriteOnce]
  local: {path: $1/directories/$2}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node-1]}]}]}}
END
}

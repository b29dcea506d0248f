# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# The real local-path-provisioner as the default StorageClass, as in kind and k3s. Sourced after node.sh.
readonly PROVISIONER=registry.decant.dev/local-path:1

local_path_yaml() # STORAGECLASS DIRECTORY
{
    cat <<END
apiVersion: v1
kind: List
items:
  - {apiVersion: v1, kind: Namespace, metadata: {name: local-path-storage}}
  - {apiVersion: v1, kind: ServiceAccount, metadata: {name: provisioner, namespace: local-path-storage}}
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRoleBinding
    metadata: {name: local-path}
    roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
    subjects: [{kind: ServiceAccount, name: provisioner, namespace: local-path-storage}]
  - apiVersion: v1
    kind: ConfigMap
    metadata: {name: local-path-config, namespace: local-path-storage}
    data:
      config.json: '{"nodePathMap": [{"node": "DEFAULT_PATH_FOR_NON_LISTED_NODES", "paths": ["$2"]}]}'
      setup: mkdir -p -m 777 "\$VOL_DIR"
      teardown: rm -rf "\$VOL_DIR"
      helperPod.yaml: '{apiVersion: v1, kind: Pod, metadata: {name: helper}, spec: {containers: [{name: helper, image: "$TOOLS"}]}}'
  - apiVersion: v1
    kind: Pod
    metadata: {name: provisioner, namespace: local-path-storage}
    spec:
      serviceAccountName: provisioner
      terminationGracePeriodSeconds: 0
      containers: [{name: provisioner, image: "$PROVISIONER", args: [start, --service-account-name=provisioner, --helper-image=$TOOLS]}]
  - apiVersion: storage.k8s.io/v1
    kind: StorageClass
    metadata: {name: $1, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
    provisioner: rancher.io/local-path
    volumeBindingMode: WaitForFirstConsumer
END
}

install_local_path() # STORAGECLASS DIRECTORY
{
    "$REPO/tests/cluster/lib/image" $PROVISIONER "$CLUSTER_DIR/local-path.tar" local-path-provisioner \
        "$("$REPO/tests/cluster/build" local_path)/local-path-provisioner"
    cluster load "$CLUSTER_DIR/local-path.tar"
    # The previous case may have left it terminating.
    kubectl delete namespace local-path-storage --ignore-not-found --timeout=100s
    local_path_yaml "$@" | apply
}

remove_local_path() { local_path_yaml "$1" / | kubectl delete --wait=false -f - >/dev/null; } # STORAGECLASS

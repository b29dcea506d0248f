# SPDX-License-Identifier: Apache-2.0
# local-path-provisioner with the StorageClass name and the directory of k3s. local_path.sh loads its image.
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
      config.json: '{"nodePathMap": [{"node": "DEFAULT_PATH_FOR_NON_LISTED_NODES", "paths": ["/var/lib/rancher/k3s/storage"]}]}'
      setup: mkdir -p -m 777 "$VOL_DIR"
      teardown: rm -rf "$VOL_DIR"
      helperPod.yaml: '{apiVersion: v1, kind: Pod, metadata: {name: helper}, spec: {containers: [{name: helper, image: "registry.decant.dev/test-tools:1"}]}}'
  - apiVersion: v1
    kind: Pod
    metadata: {name: provisioner, namespace: local-path-storage}
    spec:
      serviceAccountName: provisioner
      terminationGracePeriodSeconds: 0
      containers: [{name: provisioner, image: "registry.decant.dev/local-path:1", args: [start, --service-account-name=provisioner, "--helper-image=registry.decant.dev/test-tools:1"]}]
  - apiVersion: storage.k8s.io/v1
    kind: StorageClass
    metadata: {name: local-path, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
    provisioner: rancher.io/local-path
    volumeBindingMode: WaitForFirstConsumer

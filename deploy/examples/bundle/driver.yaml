# SPDX-License-Identifier: Apache-2.0
# A placeholder for your driver without Decant. It runs the reference driver under another name, so
# that you can try the example.
apiVersion: v1
kind: Namespace
metadata:
  name: vendor-system
  labels: {pod-security.kubernetes.io/enforce: privileged}
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: csi.vendor.example
  annotations:
    # Declare this only if your driver passes the duplicate-pv check of `decant doctor --storage-class`.
    populator.cdi.kubevirt.io/safe-duplicate-pvs: "true"
    # Remove this if two of your volumes can share a directory. It lets Decant delete the volume of
    # a failed attempt in a StorageClass with reclaimPolicy: Retain.
    populator.cdi.kubevirt.io/private-storage: "true"
spec: {attachRequired: false, podInfoOnMount: true}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: vendor}
provisioner: csi.vendor.example
# Kubelet applies fsGroup only to a PV that specifies its file system.
parameters: {csi.storage.k8s.io/fstype: ext4}
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: vendor-node, namespace: vendor-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: vendor-provisioner}
rules:
  - apiGroups: [""]
    resources: [persistentvolumes, persistentvolumeclaims, events]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: ["", storage.k8s.io]
    resources: [nodes, csinodes, storageclasses, volumeattachments]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: vendor-provisioner}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: vendor-provisioner}
subjects:
  - {kind: ServiceAccount, name: vendor-node, namespace: vendor-system}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: vendor-node, namespace: vendor-system}
spec:
  selector:
    matchLabels: {app: vendor-node}
  template:
    metadata:
      labels: {app: vendor-node}
    spec:
      serviceAccountName: vendor-node
      nodeSelector: {kubernetes.io/os: linux}
      # Virtual nodes do not run DaemonSets. A pod for one would stay Pending and block every rolling update.
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - {key: eks.amazonaws.com/compute-type, operator: NotIn, values: [fargate]}
                  - {key: type, operator: NotIn, values: [virtual-kubelet]}
      initContainers:
        # A native sidecar, which the kubelet stops last. The agent needs it to unmount its volumes.
        - name: plugin
          restartPolicy: Always
          image: registry.decant.dev/decant-csi:0.7.0
          command: [decant-csi]
          args:
            - --driver-name=csi.vendor.example
            - --endpoint=unix:///var/lib/kubelet/plugins/csi.vendor.example/csi.sock
            - --node-id=$(NODE_NAME)
            - --data-dir=/data/volumes
            - --kubelet-registration=/var/lib/kubelet/plugins_registry
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          securityContext: {privileged: true}
          volumeMounts:
            - {name: kubelet, mountPath: /var/lib/kubelet, mountPropagation: Bidirectional}
            - {name: data, mountPath: /data}
            - {name: dev, mountPath: /dev}
      containers:
        - name: csi-provisioner
          image: registry.k8s.io/sig-storage/csi-provisioner:v6.3.0
          args: [--csi-address=/csi/csi.sock, --node-deployment, --strict-topology]
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          volumeMounts:
            - {name: socket, mountPath: /csi}
      volumes:
        - name: kubelet
          hostPath: {path: /var/lib/kubelet, type: Directory}
        - name: socket
          hostPath: {path: /var/lib/kubelet/plugins/csi.vendor.example, type: DirectoryOrCreate}
        - name: data
          hostPath: {path: /var/lib/vendor-csi, type: DirectoryOrCreate}
        - name: dev
          hostPath: {path: /dev, type: Directory}

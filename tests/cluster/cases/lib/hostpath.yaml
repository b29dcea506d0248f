# SPDX-License-Identifier: Apache-2.0
# A Helm template for csi-driver-host-path, without Decant. The pod has the layout of that project's
# deploy/kubernetes-distributed: a registrar, a socket outside plugins/DRIVER, and only two of kubelet's directories.
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: hostpath.csi.k8s.io}
spec: {attachRequired: false, podInfoOnMount: true, fsGroupPolicy: File, volumeLifecycleModes: [Persistent, Ephemeral]}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: hostpath}
provisioner: hostpath.csi.k8s.io
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: hostpath-node}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: hostpath-provisioner}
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
metadata: {name: hostpath-provisioner}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: hostpath-provisioner}
subjects:
  - {kind: ServiceAccount, name: hostpath-node, namespace: "{{ .Release.Namespace }}"}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: hostpath-node}
spec:
  selector:
    matchLabels: {app: hostpath-node}
  template:
    metadata:
      labels: {app: hostpath-node, version: "{{ .Chart.Version }}"}
    spec:
      serviceAccountName: hostpath-node
      nodeSelector: {kubernetes.io/hostname: node-1}
      containers:
        - name: csi-provisioner
          image: registry.k8s.io/sig-storage/csi-provisioner:v6.3.0
          args: [--csi-address=/csi/csi.sock, --node-deployment, --strict-topology, --immediate-topology=false]
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          volumeMounts:
            - {name: socket, mountPath: /csi}
        - name: registrar
          image: localhost/hostpath:1
          command: [csi-node-driver-registrar]
          args: [--csi-address=/csi/csi.sock, --kubelet-registration-path=/var/lib/kubelet/plugins/csi-hostpath/csi.sock]
          volumeMounts:
            - {name: socket, mountPath: /csi}
            - {name: registration, mountPath: /registration}
        - name: hostpath
          image: localhost/hostpath:1
          args: [--endpoint=unix:///csi/csi.sock, --nodeid=$(NODE_NAME), --check-volume-lifecycle]
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          securityContext: {privileged: true}
          volumeMounts:
            - {name: socket, mountPath: /csi}
            - {name: pods, mountPath: /var/lib/kubelet/pods, mountPropagation: Bidirectional}
            - {name: plugins, mountPath: /var/lib/kubelet/plugins, mountPropagation: Bidirectional}
            - {name: data, mountPath: /csi-data-dir}
            - {name: dev, mountPath: /dev}
      volumes:
        - {name: socket, hostPath: {path: /var/lib/kubelet/plugins/csi-hostpath, type: DirectoryOrCreate}}
        - {name: pods, hostPath: {path: /var/lib/kubelet/pods, type: DirectoryOrCreate}}
        - {name: plugins, hostPath: {path: /var/lib/kubelet/plugins, type: Directory}}
        - {name: registration, hostPath: {path: /var/lib/kubelet/plugins_registry, type: Directory}}
        - {name: data, hostPath: {path: /var/lib/hostpath-csi, type: DirectoryOrCreate}}
        - {name: dev, hostPath: {path: /dev, type: Directory}}

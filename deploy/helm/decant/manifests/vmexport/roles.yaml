# SPDX-License-Identifier: Apache-2.0
# What decant-controller needs for VirtualMachineExports, each with its reason, and what users may do.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-vmexports
  labels: {app.kubernetes.io/part-of: decant}
rules:
  # Where each can be downloaded. They are deleted when they expire.
  - apiGroups: [export.kubevirt.io]
    resources: [virtualmachineexports]
    verbs: [list, watch, patch, delete]
  - apiGroups: [export.kubevirt.io]
    resources: [virtualmachineexports/status]
    verbs: [patch]
  # The VolumeExport that does the work.
  - apiGroups: [protection.decant.dev]
    resources: [volumeexports]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-vmexports
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-vmexports
subjects:
  - kind: ServiceAccount
    name: decant-controller
    namespace: decant-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-vmexports-view
  labels:
    app.kubernetes.io/part-of: decant
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [export.kubevirt.io]
    resources: [virtualmachineexports]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-vmexports-edit
  labels:
    app.kubernetes.io/part-of: decant
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  - apiGroups: [export.kubevirt.io]
    resources: [virtualmachineexports]
    verbs: [create, update, patch, delete, deletecollection]

# SPDX-License-Identifier: Apache-2.0
# Permissions of the reference driver's sidecars: csi-provisioner and csi-snapshotter, which run beside it on
# each node (--node-deployment), and csi-attacher. decant-csi itself does not use the API.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: decant-csi
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-csi
  labels: {app.kubernetes.io/part-of: decant}
rules:
  # Provisioner: create a volume for a claim, find and delete those that are released.
  # Attacher: set its finalizer on an attached volume (patch).
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get, list, watch, create, patch, delete]
  # Provisioner: find its claims, record which node serves one (annotation selected-node), and keep the
  # source of a clone until it is created (finalizer).
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, list, watch, update]
  # Provisioner: whether a claim's class belongs to this driver, and its parameters.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list, watch]
  # Both: report on a claim why it waits. Repeated events are counted (patch).
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # Provisioner: a claim created from a snapshot; a finalizer keeps the snapshot meanwhile.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots]
    verbs: [get, list, watch, update]
  # Provisioner: the handle that the driver gave the snapshot.
  # Snapshotter: snapshots to take or delete, with its finalizer and annotations.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshotcontents]
    verbs: [get, list, watch, update, patch]
  # Snapshotter: the handle of a snapshot, and whether it is ready.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshotcontents/status]
    verbs: [update, patch]
  # Snapshotter: the parameters for the driver.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshotclasses]
    verbs: [get, list, watch]
  # Snapshotter: the same of groups, where the cluster has VolumeGroupSnapshots.
  - apiGroups: [groupsnapshot.storage.k8s.io]
    resources: [volumegroupsnapshotcontents]
    verbs: [get, list, watch, update, patch]
  - apiGroups: [groupsnapshot.storage.k8s.io]
    resources: [volumegroupsnapshotcontents/status]
    verbs: [update, patch]
  - apiGroups: [groupsnapshot.storage.k8s.io]
    resources: [volumegroupsnapshotclasses]
    verbs: [get, list, watch]
  # Attacher: what to attach, with its finalizer.
  - apiGroups: [storage.k8s.io]
    resources: [volumeattachments]
    verbs: [get, list, watch, patch]
  # Attacher: whether a volume is attached, or why not.
  - apiGroups: [storage.k8s.io]
    resources: [volumeattachments/status]
    verbs: [patch]
  # Attacher: the name that the driver gives a node.
  - apiGroups: [storage.k8s.io]
    resources: [csinodes]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-csi
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-csi
subjects:
  - kind: ServiceAccount
    name: decant-csi
    namespace: decant-system

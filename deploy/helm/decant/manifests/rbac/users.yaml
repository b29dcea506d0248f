# SPDX-License-Identifier: Apache-2.0
# What users may do, through the cluster's own roles: view may read; edit and admin may also write sources.
# Nobody needs to write a Population, because it only displays progress.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-view
  labels:
    app.kubernetes.io/part-of: decant
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [imports, clones, uploads, populations]
    verbs: [get, list, watch]
  # Who may clone from this namespace; see decant-grant.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [referencegrants]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-edit
  labels:
    app.kubernetes.io/part-of: decant
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [imports, clones, uploads]
    verbs: [create, update, patch, delete, deletecollection]
---
# Lets users allow other namespaces to clone from their own, with a ReferenceGrant. Kubernetes and the
# Gateway API reserve that permission for cluster administrators, because a ReferenceGrant also lets Gateways and
# routes refer to Secrets and Services. If administrators should decide in your cluster, delete this role or
# its label. Users with edit can read all Secrets of their namespace and run pods with its claims anyway.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-grant
  labels:
    app.kubernetes.io/part-of: decant
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  - apiGroups: [gateway.networking.k8s.io]
    resources: [referencegrants]
    verbs: [create, update, patch, delete, deletecollection]
---
# What `kubectl decant` reads outside the user's namespace. A RoleBinding cannot grant this, so it is not part of view.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-discovery
  labels: {app.kubernetes.io/part-of: decant}
rules:
  # To choose the StorageClass and volume mode of a new PVC, and to check that the storage supports snapshots.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses, csidrivers]
    verbs: [get, list]
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshotclasses]
    verbs: [get, list]
  # To find Decant's namespace, and to check that a controller is running.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [decant-controller]
    verbs: [get, list]
---
# If the parameters of your StorageClasses are confidential, replace the subject with the groups that use Decant.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-discovery
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-discovery
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:authenticated

# SPDX-License-Identifier: Apache-2.0
# What decant-controller needs to write DataSources, and what users may do. Every installation may read DataSources.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-catalogue
  labels: {app.kubernetes.io/part-of: decant}
rules:
  # Point a DataSource to the latest snapshot of its schedule, and copy its target's labels, such as the instance type.
  - apiGroups: [cdi.kubevirt.io]
    resources: [datasources]
    verbs: [patch]
  # Report whether the target is ready, and which version is being prepared.
  - apiGroups: [cdi.kubevirt.io]
    resources: [datasources/status]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-catalogue
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-catalogue
subjects:
  - kind: ServiceAccount
    name: decant-controller
    namespace: decant-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-catalogue-view
  labels:
    app.kubernetes.io/part-of: decant
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [cdi.kubevirt.io]
    resources: [datasources]
    verbs: [get, list, watch]
  # kubectl decant publish checks a VolumeSnapshot first, also for a rollback. The built-in roles do not allow that.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots]
    verbs: [get]
---
# To share a DataSource with other namespaces, its publisher also needs decant-grant; see deploy/rbac/users.yaml.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-catalogue-edit
  labels:
    app.kubernetes.io/part-of: decant
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  - apiGroups: [cdi.kubevirt.io]
    resources: [datasources]
    verbs: [create, update, patch, delete, deletecollection]

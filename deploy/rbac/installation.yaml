# SPDX-License-Identifier: Apache-2.0
# Only one installation serves a cluster: the one that holds the Lease kube-system/decant-installation. This is a
# ClusterRole, because the "namespace" of a kustomization would move a Role out of kube-system.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-installation
  labels: {app.kubernetes.io/part-of: decant}
rules:
  # The controller creates the Lease with PUT, so the name limits that verb too.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [decant-installation]
    verbs: [get, create, update]
  # While that Lease is missing, the oldest installation has priority.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [decant-controller]
    verbs: [list]
  # Whether the other installation still exists.
  - apiGroups: [""]
    resources: [serviceaccounts]
    resourceNames: [decant-controller]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-installation
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-installation
subjects:
  - kind: ServiceAccount
    name: decant-controller
    namespace: decant-system

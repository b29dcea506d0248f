# SPDX-License-Identifier: Apache-2.0
# What decant-controller needs to remove its finalizer from DataVolumes. It is not in deploy/cdi, whose roles are deleted
# together with the kind, when the finalizer has its work to do.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-kept-claims
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: cdi}
rules:
  - apiGroups: [cdi.kubevirt.io]
    resources: [datavolumes]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-kept-claims
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: cdi}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-kept-claims
subjects:
  - kind: ServiceAccount
    name: decant-controller
    namespace: decant-system

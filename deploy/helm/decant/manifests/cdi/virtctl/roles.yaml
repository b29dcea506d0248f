# SPDX-License-Identifier: Apache-2.0
# What decant-gateway needs for virtctl image-upload, each with its reason, and what users may do.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-upload-api
  labels: {app.kubernetes.io/part-of: decant}
rules:
  # A token of virtctl is for a claim: which Upload does it name?
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get]
  # Class, modes and size of claims with the label cdi.kubevirt.io/applyStorageProfile.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list]
  # The access modes that a driver declares for those PVCs.
  - apiGroups: [storage.k8s.io]
    resources: [csidrivers]
    verbs: [list]
  - apiGroups: [cdi.kubevirt.io]
    resources: [storageprofiles]
    verbs: [get]
  # Whether a new DataVolume has to wait for a deleted one of its name.
  - apiGroups: [cdi.kubevirt.io]
    resources: [datavolumes]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-upload-api
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-upload-api
subjects:
  - kind: ServiceAccount
    name: decant-gateway
    namespace: decant-system
---
# How to recognise requests that come from the API server. The role is Kubernetes' own.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: decant-upload-api
  namespace: kube-system
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: extension-apiserver-authentication-reader
subjects:
  - kind: ServiceAccount
    name: decant-gateway
    namespace: decant-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-upload-api-edit
  labels:
    app.kubernetes.io/part-of: decant
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  - apiGroups: [upload.cdi.kubevirt.io]
    resources: [uploadtokenrequests]
    verbs: [create]

# SPDX-License-Identifier: Apache-2.0
# Imports an image from Amazon S3 with the identity of a ServiceAccount instead of stored keys.
# decant-controller needs the option --s3-token-service, and the IAM role must trust the
# ServiceAccount. See deploy/docs/tasks/access-without-keys.md.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: image-reader
  annotations:
    eks.amazonaws.com/role-arn: arn:aws:iam::123456789012:role/image-reader
---
# Lets Decant ask for tokens of this namespace's ServiceAccounts.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: decant-logins
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-logins
subjects:
  - kind: ServiceAccount
    name: decant-controller
    namespace: decant-system
---
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: keyless-import
spec:
  s3:
    url: "s3://images/fedora.qcow2"
    serviceAccountName: image-reader

# SPDX-License-Identifier: Apache-2.0
# Stores an encrypted backup of the StatefulSet db every night.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: decant-exports
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: decant-exports}
subjects:
  - {kind: ServiceAccount, namespace: decant-system, name: decant-controller}
---
apiVersion: protection.decant.dev/v1alpha1
kind: WorkloadSnapshot
metadata:
  name: db
spec:
  source: {apiGroup: apps, kind: StatefulSet, name: db}
  schedule: "0 2 * * *"
  snapshotsToKeep: 3
---
apiVersion: protection.decant.dev/v1alpha1
kind: VolumeExport
metadata:
  name: db
spec:
  source: {kind: WorkloadSnapshot, name: db}
  destination:
    s3:
      url: https://minio.example.org/backups/db
      secretRef: bucket-login
    encryption:
      secretRef: backup-key
  snapshotsToKeep: 30

# SPDX-License-Identifier: Apache-2.0
# Takes a snapshot of the StatefulSet db every night and stores it in a bucket, from which you can
# recover it on any cluster. See deploy/docs/tasks/disaster-recovery.md.
apiVersion: protection.decant.dev/v1alpha1
kind: WorkloadSnapshot
metadata:
  name: db
spec:
  source:
    apiGroup: apps
    kind: StatefulSet
    name: db
  schedule: "0 2 * * *"
  snapshotsToKeep: 3 # on this cluster
---
apiVersion: protection.decant.dev/v1alpha1
kind: VolumeExport
metadata:
  name: db
spec:
  source:
    kind: WorkloadSnapshot
    name: db
  destination:
    s3:
      url: https://minio.example.org/backups/db
      secretRef: bucket-login
  snapshotsToKeep: 30 # in the bucket
  include: [Services, ServiceAccounts, ConfigMaps, Schedule] # add Secrets if you encrypt the backups
  drill:
    schedule: "0 6 * * SUN" # restores the latest backup, and an older one

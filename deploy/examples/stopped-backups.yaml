# SPDX-License-Identifier: Apache-2.0
# Nightly backups on storage without snapshots, such as local-path. Decant stops the StatefulSet, copies its
# volumes, starts it again, and uploads the copies. The namespace needs the roles decant-exports and decant-restores.
apiVersion: protection.decant.dev/v1alpha1
kind: WorkloadSnapshot
metadata: {name: wiki}
spec:
  source: {apiGroup: apps, kind: StatefulSet, name: wiki}
  schedule: "0 2 * * *"
  snapshotsToKeep: 1
  copy:
    consistency: Stop
    timeoutSeconds: 600 # the longest acceptable downtime
---
apiVersion: protection.decant.dev/v1alpha1
kind: VolumeExport
metadata: {name: wiki}
spec:
  source: {kind: WorkloadSnapshot, name: wiki}
  destination:
    s3: {url: "https://minio.example.org/backups/wiki", secretRef: bucket-login}
  snapshotsToKeep: 30

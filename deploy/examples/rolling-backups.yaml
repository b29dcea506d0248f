# SPDX-License-Identifier: Apache-2.0
# Nightly backups of a replicated database that keeps serving. Decant stops one replica, copies its volumes, and waits
# until it is Ready again before it stops the next. The replicas' volumes are therefore captured at different times.
# The namespace needs the roles decant-exports and decant-restores.
apiVersion: protection.decant.dev/v1alpha1
kind: WorkloadSnapshot
metadata: {name: db}
spec:
  source: {apiGroup: apps, kind: StatefulSet, name: db}
  schedule: "0 2 * * *"
  snapshotsToKeep: 1
  copy:
    consistency: Stop
    rolling: true
    timeoutSeconds: 600 # the longest acceptable downtime of each replica
---
apiVersion: protection.decant.dev/v1alpha1
kind: VolumeExport
metadata: {name: db}
spec:
  source: {kind: WorkloadSnapshot, name: db}
  destination:
    s3: {url: "https://minio.example.org/backups/db", secretRef: bucket-login}
  snapshotsToKeep: 30

# SPDX-License-Identifier: Apache-2.0
# Nightly backups on storage without snapshots, such as local-path. Decant stops all pods of the StatefulSet together,
# copies their volumes, lets them start again, and uploads the copies. The namespace needs the roles decant-exports and
# decant-restores. To keep a replicated workload available, see rolling-backups.yaml.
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

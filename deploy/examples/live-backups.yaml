# SPDX-License-Identifier: Apache-2.0
# Nightly backups of files on storage without snapshots, such as local-path or NFS, while the pods keep running. Each file
# is stored as one version, but different files may be from different moments, so do not use this for a database without
# hooks. The namespace needs the role decant-exports, and must admit reader pods.
apiVersion: protection.decant.dev/v1alpha1
kind: WorkloadSnapshot
metadata: {name: photos}
spec:
  source: {apiGroup: apps, kind: Deployment, name: photos}
  schedule: "0 2 * * *"
  snapshotsToKeep: 1
  copy: {consistency: Live}
---
apiVersion: protection.decant.dev/v1alpha1
kind: VolumeExport
metadata: {name: photos}
spec:
  source: {kind: WorkloadSnapshot, name: photos}
  destination:
    s3: {url: "https://minio.example.org/backups/photos", secretRef: bucket-login}
  snapshotsToKeep: 30

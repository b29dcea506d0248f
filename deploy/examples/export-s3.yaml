# SPDX-License-Identifier: Apache-2.0
# Stores the disk in the PVC debian-disk in a bucket. The Secret has the same keys as in s3.yaml.
# See deploy/docs/tasks/exports.md.
apiVersion: protection.decant.dev/v1alpha1
kind: VolumeExport
metadata:
  name: debian-disk-to-s3
spec:
  source:
    kind: PersistentVolumeClaim
    name: debian-disk
  destination:
    s3:
      url: https://minio.example.org/backups/debian-disk.zst
      secretRef: bucket-login
    format: zstd

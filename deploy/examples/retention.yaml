# SPDX-License-Identifier: Apache-2.0
# Backs up the StatefulSet shop at 02:30 Berlin time, and keeps daily, weekly and monthly backups.
# See deploy/docs/tasks/disaster-recovery.md#choose-which-backups-to-keep.
apiVersion: protection.decant.dev/v1alpha1
kind: WorkloadSnapshot
metadata:
  name: shop
spec:
  source:
    apiGroup: apps
    kind: StatefulSet
    name: shop
  schedule: "30 2 * * *"
  timeZone: Europe/Berlin
  retention: # on this cluster
    daily: 3
---
apiVersion: protection.decant.dev/v1alpha1
kind: VolumeExport
metadata:
  name: shop
spec:
  source:
    kind: WorkloadSnapshot
    name: shop
  destination:
    s3:
      url: https://minio.example.org/backups/shop
      secretRef: bucket-login
  retention: # in the bucket
    daily: 7
    weekly: 4
    monthly: 12

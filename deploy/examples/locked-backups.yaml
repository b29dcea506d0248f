# SPDX-License-Identifier: Apache-2.0
# Backs up each snapshot of the schedule in disaster-recovery.yaml, and locks the backup so that it
# cannot be deleted with the bucket's credentials for 30 days. See
# deploy/docs/tasks/disaster-recovery.md#encrypt-and-lock-backups.
apiVersion: protection.decant.dev/v1alpha1
kind: VolumeExport
metadata:
  name: db-locked
spec:
  source:
    kind: WorkloadSnapshot
    name: db
  destination:
    s3:
      url: https://minio.example.org/vault/db # a bucket with Object Lock
      secretRef: bucket-login
      objectLock:
        mode: Governance
        duration: 30d
  snapshotsToKeep: 30

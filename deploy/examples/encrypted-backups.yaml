# SPDX-License-Identifier: Apache-2.0
# Stores each snapshot of the schedule db in a bucket, encrypted: see deploy/docs/tasks/disaster-recovery.md#encrypt-and-lock-backups. Create the key first:
#   age-keygen -o backup.key && kubectl create secret generic backup-key --from-file=key=backup.key
apiVersion: protection.decant.dev/v1alpha1
kind: VolumeExport
metadata:
  name: db-encrypted
spec:
  source:
    kind: WorkloadSnapshot
    name: db
  destination:
    s3:
      url: https://minio.example.org/backups/db-encrypted
      secretRef: bucket-login
    encryption:
      secretRef: backup-key
  snapshotsToKeep: 30

# SPDX-License-Identifier: Apache-2.0
# A StatefulSet whose PVCs start empty on the first deployment. If you lose a PVC or the cluster,
# they are restored from their latest backup. See deploy/docs/tasks/recovery.md#restore-pvcs-automatically.
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: db
spec:
  backup:
    url: https://minio.example.org/backups/db
    secretRef: bucket-login
    schedule: db
    ifNone: Empty
  decryption:
    secretRef: backup-key
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
spec:
  replicas: 2
  podManagementPolicy: Parallel
  serviceName: db
  selector:
    matchLabels: {app: db}
  template:
    metadata:
      labels: {app: db}
    spec:
      containers:
        - name: redis
          image: docker.io/library/redis:7
          args: [--appendonly, "yes"]
          volumeMounts:
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        dataSourceRef: {apiGroup: populator.cdi.kubevirt.io, kind: Import, name: db}
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}

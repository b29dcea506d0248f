# SPDX-License-Identifier: Apache-2.0
# A cache of dependencies for CI jobs. Every night, a job updates the PVC warm and publishes a snapshot of it.
# First apply ci-cache-rbac.yaml, and create the DataSource, without a version:
#   kubectl decant publish deps --spares 2
#
# CI jobs reference this Clone in the dataSourceRef of an ephemeral volume.
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Clone
metadata:
  name: deps
spec:
  source: {kind: DataSource, name: deps}
  ifNone: Empty
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: warm
spec:
  storageClassName: decant
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 10Gi}}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: refresh
spec:
  schedule: "0 3 * * *"
  # A second job could write to the PVC while the first takes its snapshot.
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        spec:
          serviceAccountName: refresh
          restartPolicy: Never
          initContainers:
            - name: update
              image: registry.example.com/ci/builder:latest
              command: [make, download-dependencies, DIR=/deps]
              volumeMounts: [{name: deps, mountPath: /deps}]
          containers:
            - name: publish
              image: registry.example.com/decant/kubectl-decant:0.7.0
              args: [publish, deps, pvc/warm, --snapshot]
          volumes:
            - {name: deps, persistentVolumeClaim: {claimName: warm}}

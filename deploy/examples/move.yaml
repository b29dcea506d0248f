# SPDX-License-Identifier: Apache-2.0
# Move the PVCs of the StatefulSet db to the StorageClass fast, and resize them. One replica stops at a time.
# If the move fails halfway, delete this object and apply it again: only the remaining PVCs are moved.
apiVersion: protection.decant.dev/v1alpha1
kind: WorkloadRestore
metadata:
  name: db-move
spec:
  target:
    kind: StatefulSet
    name: db
  targetReadinessPolicy: StopTarget
  storageClassName: fast
  # Needed if a pod has to copy the files, since it cannot see trusted.* extended attributes:
  # acceptedLosses: [MetadataNotPreserved]
  move:
    size: 20Gi

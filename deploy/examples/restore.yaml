# SPDX-License-Identifier: Apache-2.0
# Rolls a StatefulSet and its volumes back to a snapshot. Decant stops the StatefulSet while it
# replaces the PVCs.
apiVersion: protection.decant.dev/v1alpha1
kind: WorkloadRestore
metadata:
  name: db-back
spec:
  target:
    apiGroup: apps
    kind: StatefulSet
    name: db
  snapshotName: db-monday
  targetReadinessPolicy: StopTarget
---
# A copy under another name, which does not run until you scale it up.
apiVersion: protection.decant.dev/v1alpha1
kind: WorkloadRestore
metadata:
  name: db-copy
spec:
  target:
    apiGroup: apps
    kind: StatefulSet
    name: db-copy
  snapshotName: db-monday

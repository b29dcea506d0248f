# SPDX-License-Identifier: Apache-2.0
# A snapshot of all volumes of a StatefulSet, with its definition.
apiVersion: protection.decant.dev/v1alpha1
kind: WorkloadSnapshot
metadata:
  name: db-monday
spec:
  source:
    apiGroup: apps
    kind: StatefulSet
    name: db
---
# A snapshot of all PVCs that match a label.
apiVersion: protection.decant.dev/v1alpha1
kind: WorkloadSnapshot
metadata:
  name: shop-monday
spec:
  source:
    kind: PersistentVolumeClaim
    selector:
      matchLabels:
        app: shop

# SPDX-License-Identifier: Apache-2.0
# Volumes of the reference driver: bound at once, or on the node of the first pod.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: decant
  labels: {app.kubernetes.io/part-of: decant}
provisioner: csi.decant.dev
reclaimPolicy: Delete
volumeBindingMode: Immediate
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: decant-wffc
  labels: {app.kubernetes.io/part-of: decant}
provisioner: csi.decant.dev
reclaimPolicy: Delete
volumeBindingMode: WaitForFirstConsumer

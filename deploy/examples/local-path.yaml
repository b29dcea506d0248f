# SPDX-License-Identifier: Apache-2.0
# An empty disk.img on the default storage of k3s. On kind, use the StorageClass standard-decant.
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: scratch
spec:
  blank: {}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: scratch
  annotations:
    populator.cdi.kubevirt.io/immediate: "true" # do not wait for a pod
spec:
  storageClassName: local-path-decant
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 64Mi
  dataSourceRef:
    apiGroup: populator.cdi.kubevirt.io
    kind: Import
    name: scratch

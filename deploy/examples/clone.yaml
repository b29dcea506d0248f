# SPDX-License-Identifier: Apache-2.0
# A copy of another PVC. The CSI driver clones the volume if it can, and Decant copies the data
# otherwise. To force one method, set spec.strategy to csi or copy. To clone a snapshot, set kind:
# VolumeSnapshot. To clone from another namespace, set source.namespace and apply clone-grant.yaml
# in that namespace.
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Clone
metadata:
  name: rhel9-clone
spec:
  source:
    kind: PersistentVolumeClaim
    name: rhel9
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: vm1-boot
spec:
  dataSourceRef:
    apiGroup: populator.cdi.kubevirt.io
    kind: Clone
    name: rhel9-clone
  storageClassName: decant
  volumeMode: Block
  accessModes:
    - ReadWriteOnce
  resources:
    requests:
      storage: 10Gi

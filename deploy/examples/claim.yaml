# SPDX-License-Identifier: Apache-2.0
# A PVC that is populated from the Import in import.yaml before it is bound.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: populated-pvc
spec:
  dataSourceRef:
    apiGroup: populator.cdi.kubevirt.io
    kind: Import
    name: fedora-import
  storageClassName: rook-ceph-block
  volumeMode: Block
  accessModes:
    - ReadWriteMany
  resources:
    requests:
      storage: 10Gi

# SPDX-License-Identifier: Apache-2.0
# A PVC whose StorageClass uses WaitForFirstConsumer. It is populated on the node that the scheduler
# chooses for its first pod, and the pod starts afterwards.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: fedora-local
spec:
  dataSourceRef:
    apiGroup: populator.cdi.kubevirt.io
    kind: Import
    name: fedora-import
  storageClassName: decant-wffc
  volumeMode: Block
  accessModes:
    - ReadWriteOnce
  resources:
    requests:
      storage: 10Gi
---
apiVersion: v1
kind: Pod
metadata:
  name: fedora-reader
spec:
  containers:
    - name: reader
      image: debian:12
      command: [sha256sum, /dev/disk]
      volumeDevices:
        - {name: disk, devicePath: /dev/disk}
  restartPolicy: Never
  volumes:
    - name: disk
      persistentVolumeClaim: {claimName: fedora-local}

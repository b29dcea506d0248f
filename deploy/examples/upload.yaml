# SPDX-License-Identifier: Apache-2.0
# A PVC that waits for an upload. The status of the Upload shows the URL and where to find the
# token. See deploy/docs/tasks/upload.md.
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Upload
metadata:
  name: fedora
spec:
  contentType: kubevirt # a disk image; use "archive" to extract files
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: uploaded-pvc
spec:
  dataSourceRef:
    apiGroup: populator.cdi.kubevirt.io
    kind: Upload
    name: fedora
  storageClassName: decant
  volumeMode: Block
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 10Gi

# SPDX-License-Identifier: Apache-2.0
# Writes an image to the file disk.img on a Filesystem volume. The checksum applies to the file as
# the server sends it, and the PVC is never bound if it does not match. The file system needs some
# space for itself, so request at least the size in the Import's status.requiredSize.
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: debian-import
spec:
  checksum: sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855
  http:
    url: "http://images.example.com/debian-12.raw"
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: debian-disk
spec:
  dataSourceRef:
    apiGroup: populator.cdi.kubevirt.io
    kind: Import
    name: debian-import
  storageClassName: decant
  volumeMode: Filesystem
  accessModes:
    - ReadWriteOnce
  resources:
    requests:
      storage: 5Gi

# Not in this backup: Schedule db: not in spec.include
# Checksum of what follows: sha256:079c1ed2dfec4f956338cb40089f4af79e791d9f03067760ef8c089163d33b57
---
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: disk
spec:
  s3:
    certConfigMap: bucket-ca
    secretRef: bucket-login
    url: https://localhost:14966/images/plain/db-20261230-203222/disk.zst
  checksum: sha256:85e39df58ed4adce9799082210520c03dc744ada62f801b8455e70a5786f8cf0
  contentType: kubevirt
  exact:
    compression: zstd
    size: 3145728
---
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: files
spec:
  s3:
    certConfigMap: bucket-ca
    secretRef: bucket-login
    url: https://localhost:14966/images/plain/db-20261230-203222/files.zst
  checksum: sha256:acb3adabd0054f8b90af1afd660b25068ab74bc594a4c17bb13e170acc3d9366
  contentType: archive
  deviceNodes: create
  exact:
    compression: zstd
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  annotations:
    populator.cdi.kubevirt.io/immediate: "true"
  name: disk
spec:
  accessModes:
  - ReadWriteOnce
  dataSourceRef:
    apiGroup: populator.cdi.kubevirt.io
    kind: Import
    name: disk
  resources:
    requests:
      storage: "3Mi"
  volumeMode: Block
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  annotations:
    populator.cdi.kubevirt.io/immediate: "true"
  name: files
spec:
  accessModes:
  - ReadWriteOnce
  dataSourceRef:
    apiGroup: populator.cdi.kubevirt.io
    kind: Import
    name: files
  resources:
    requests:
      storage: "16Mi"
  volumeMode: Filesystem

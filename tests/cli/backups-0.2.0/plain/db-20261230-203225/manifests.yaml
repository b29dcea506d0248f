# Not in this backup: Schedule db: not in spec.include
# Checksum of what follows: sha256:1dfa46c4185fe303e4777f465f51ff7a3a8d116f2766059abd32c67581d85777
---
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: disk
spec:
  s3:
    certConfigMap: bucket-ca
    secretRef: bucket-login
    url: https://localhost:14966/images/plain/db-20261230-203225/disk.decant-chain
  checksum: sha256:774485afd7450c6876669ad48e9a24f9eac2a902daf08826d05650c4e697b7dd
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
    url: https://localhost:14966/images/plain/db-20261230-203225/files.decant-chain
  checksum: sha256:e77d74d8dcc6e3c9b50a6477cc6095a33916bc86616281a73491336d51925a34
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

---
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: disk
spec:
  s3:
    certConfigMap: bucket-ca
    secretRef: bucket-login
    url: https://127.0.0.1:55543/backups/tuesday/disk.decant-chain
  checksum: sha256:5cd351da289fa378ae9eeb2417656094a17f6c45c1d4cd050b83e9572a4bbb35
  contentType: kubevirt
---
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: files
spec:
  s3:
    certConfigMap: bucket-ca
    secretRef: bucket-login
    url: https://127.0.0.1:55543/backups/tuesday/files.decant-chain
  checksum: sha256:f7256ffd243637b14e65c9771770f928321dfc961eb202b3c53b359de4dd8e4c
  contentType: archive
---
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: looks
spec:
  s3:
    certConfigMap: bucket-ca
    secretRef: bucket-login
    url: https://127.0.0.1:55543/backups/tuesday/looks.decant-chain
  checksum: sha256:cbad6914c85f844cbd8cf1b1928eaaebbae5e93d08a592a8168fa625e6175748
  contentType: kubevirt
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  annotations:
    populator.cdi.kubevirt.io/immediate: "true"
  labels:
    app: db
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
  labels:
    app: db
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
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  annotations:
    populator.cdi.kubevirt.io/immediate: "true"
  labels:
    app: db
  name: looks
spec:
  accessModes:
  - ReadWriteOnce
  dataSourceRef:
    apiGroup: populator.cdi.kubevirt.io
    kind: Import
    name: looks
  resources:
    requests:
      storage: "3Mi"
  volumeMode: Block

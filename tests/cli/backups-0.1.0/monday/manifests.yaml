---
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: disk
spec:
  s3:
    certConfigMap: bucket-ca
    secretRef: bucket-login
    url: https://127.0.0.1:55543/backups/monday/disk.zst
  checksum: sha256:1ec9e9df5c9cd535b13c7a8fbb017e3ff6de08e1a826b7f986d9787bddc2c127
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
    url: https://127.0.0.1:55543/backups/monday/files.zst
  checksum: sha256:cdf01a93b4e9ebaf6d1d9b8e33d0e6ca482994eb323a3f52cdb982830ad78fd5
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
    url: https://127.0.0.1:55543/backups/monday/looks.zst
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

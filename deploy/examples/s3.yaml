# SPDX-License-Identifier: Apache-2.0
# An image in an S3-compatible object store. For Amazon S3, use s3://BUCKET/KEY. Public objects need
# no secretRef. For temporary credentials, add a sessionToken to the Secret.
apiVersion: v1
kind: Secret
metadata:
  name: s3-keys
stringData:
  accessKeyId: reader
  secretKey: change-me
---
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: s3-import
spec:
  s3:
    url: "https://minio.example.com/images/fedora.qcow2"
    secretRef: s3-keys

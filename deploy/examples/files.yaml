# SPDX-License-Identifier: Apache-2.0
# Imports the files of a model, and the files under a prefix in a bucket. Public sources need no
# secretRef.
apiVersion: v1
kind: Secret
metadata:
  name: hub-token
stringData:
  token: change-me
---
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: model
spec:
  contentType: files
  huggingFace:
    url: "hf://example/model@v1"
    endpoint: "https://hub.example.com" # leave it out for huggingface.co
    secretRef: hub-token
  files:
    include: ["*.json", "*.safetensors"]
    owner: {uid: 1000, gid: 1000}
---
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: data-set
spec:
  contentType: files
  s3:
    url: "https://minio.example.com/data/train/"
    secretRef: s3-keys # as in s3.yaml
  cache: {}
---
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: model-and-code
spec:
  contentType: files
  folders:
    - name: model
      huggingFace: {url: "hf://example/model@v1", endpoint: "https://hub.example.com", secretRef: hub-token}
    - name: code
      registry: {url: "docker://registry.example.com/serving:1"}
      files: {include: [app/]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: model
spec:
  accessModes: [ReadWriteOnce]
  volumeMode: Filesystem
  resources: {requests: {storage: 20Gi}}
  dataSourceRef: {apiGroup: populator.cdi.kubevirt.io, kind: Import, name: model}

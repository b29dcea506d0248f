# SPDX-License-Identifier: Apache-2.0
# A disk that an NBD server exports, with TLS. If the server uses a private CA, create a ConfigMap:
#
#     kubectl create configmap storage-ca --from-file=ca.crt
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: exported-disk
spec:
  nbd:
    url: "nbds://storage.example.com/disk-1"
    certConfigMap: storage-ca

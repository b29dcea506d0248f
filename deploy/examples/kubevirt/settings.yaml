# SPDX-License-Identifier: Apache-2.0
# Which volumes DataVolumes and KubeVirt get from a storage class, and how much space its file systems need.
apiVersion: cdi.kubevirt.io/v1beta1
kind: StorageProfile
metadata:
  name: rook-ceph-block # the StorageClass
spec:
  claimPropertySets:
    - accessModes: [ReadWriteMany]
      volumeMode: Block
---
apiVersion: cdi.kubevirt.io/v1beta1
kind: CDI
metadata:
  name: cdi
spec:
  config:
    filesystemOverhead:
      storageClass:
        rook-ceph-block: "0.2"

# SPDX-License-Identifier: Apache-2.0
# Sets the default access mode, volume mode and file system overhead that DataVolumes and KubeVirt
# use for one StorageClass.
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

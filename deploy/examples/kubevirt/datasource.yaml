# SPDX-License-Identifier: Apache-2.0
# Gives the current image a stable name, and clones a disk from it. When you point the DataSource at
# a newer image, new disks are cloned from that image.
apiVersion: cdi.kubevirt.io/v1beta1
kind: DataSource
metadata:
  name: fedora
spec:
  source:
    pvc:
      name: fedora-42
---
apiVersion: cdi.kubevirt.io/v1beta1
kind: DataVolume
metadata:
  name: vm2-boot
spec:
  sourceRef:
    kind: DataSource
    name: fedora
  storage: {} # as large as the image

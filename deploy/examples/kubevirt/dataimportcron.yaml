# SPDX-License-Identifier: Apache-2.0
# Checks for a new version of an image every night, and clones a disk from it. The DataSource
# "debian" always points to the latest version.
apiVersion: cdi.kubevirt.io/v1beta1
kind: DataImportCron
metadata:
  name: debian
spec:
  schedule: "0 2 * * *"
  managedDataSource: debian
  importsToKeep: 2
  template:
    spec:
      source:
        registry:
          url: docker://quay.io/containerdisks/debian:12
      storage: {} # as large as the image
---
apiVersion: cdi.kubevirt.io/v1beta1
kind: DataVolume
metadata:
  name: vm3-boot
spec:
  sourceRef:
    kind: DataSource
    name: debian
  storage: {}

# SPDX-License-Identifier: Apache-2.0
# Imports one of several disks in a virtual appliance. You can omit `disk` if the archive contains
# only one.
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: appliance
spec:
  http:
    url: "https://images.example.com/appliance.ova"
    disk: appliance-disk1.vmdk

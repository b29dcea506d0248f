# SPDX-License-Identifier: Apache-2.0
# A snapshot of a KubeVirt VM's definition and all of its disks.
apiVersion: protection.decant.dev/v1alpha1
kind: WorkloadSnapshot
metadata:
  name: vm1-snapshot
spec:
  source:
    apiGroup: kubevirt.io
    kind: VirtualMachine
    name: vm1

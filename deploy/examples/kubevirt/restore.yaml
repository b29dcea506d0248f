# SPDX-License-Identifier: Apache-2.0
# Rolls a VM back to a snapshot. Decant copies the data first, and then stops the VM, replaces its
# disks and starts it again.
apiVersion: protection.decant.dev/v1alpha1
kind: WorkloadRestore
metadata:
  name: vm1-restore
spec:
  target:
    apiGroup: kubevirt.io
    kind: VirtualMachine
    name: vm1
  snapshotName: vm1-snapshot
  targetReadinessPolicy: StopTarget

# SPDX-License-Identifier: Apache-2.0
# A StorageClass for tests, in which the reference driver simulates the limitations of other
# drivers.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: decant-strict
provisioner: csi.decant.dev
parameters:
  sizeStep: 1Gi
  pool: strict
  restoreSize: exact
  readOnlyMount: second-try

# SPDX-License-Identifier: Apache-2.0
# Registers Decant's kinds with the volume-data-source-validator, which otherwise records a warning on each PVC
# that uses them. Requires the CRD in volumepopulator-crd.yaml.
apiVersion: populator.storage.k8s.io/v1beta1
kind: VolumePopulator
metadata:
  name: imports.populator.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant}
sourceKind:
  group: populator.cdi.kubevirt.io
  kind: Import
---
apiVersion: populator.storage.k8s.io/v1beta1
kind: VolumePopulator
metadata:
  name: clones.populator.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant}
sourceKind:
  group: populator.cdi.kubevirt.io
  kind: Clone
---
apiVersion: populator.storage.k8s.io/v1beta1
kind: VolumePopulator
metadata:
  name: uploads.populator.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant}
sourceKind:
  group: populator.cdi.kubevirt.io
  kind: Upload

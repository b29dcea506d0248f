# SPDX-License-Identifier: Apache-2.0
# A patch for a Kustomization of Flux that applies Uploads, VolumeExports or DataSources: see
# deploy/docs/tasks/gitops.md. Flux waits while the condition Ready is false, which it also is
# for a filled Upload, a schedule before its first backup, and a DataSource before its first version.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: apps
spec:
  healthCheckExprs:
    - apiVersion: populator.cdi.kubevirt.io/v1alpha1
      kind: Upload
      failed: &failed >-
        has(status.conditions) && status.conditions.exists(c, c.type == "Stalled")
      current: &current >-
        !has(metadata.deletionTimestamp) &&
        !(has(status.conditions) && status.conditions.exists(c, c.type == "Reconciling"))
    - apiVersion: protection.decant.dev/v1alpha1
      kind: VolumeExport
      failed: *failed
      current: *current
    - apiVersion: cdi.kubevirt.io/v1beta1
      kind: DataSource
      failed: *failed
      current: >-
        !has(metadata.deletionTimestamp) && has(status.conditions) &&
        status.conditions.exists(c, c.type == "Ready" && (c.status == "True" || c.reason == "NoSource"))

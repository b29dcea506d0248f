# SPDX-License-Identifier: Apache-2.0
# A patch for the settings of Argo CD, with one health check for all kinds that can wait or
# fail: see deploy/docs/tasks/gitops.md.
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
data:
  resource.customizations.health.populator.cdi.kubevirt.io_Import: &check |
    local status = obj.status or {}
    if (status.observedGeneration or obj.metadata.generation) ~= obj.metadata.generation then
      return {status = "Progressing", message = "waiting for decant-controller"}
    end
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    if conditions.Stalled then
      return {status = "Degraded", message = conditions.Stalled.message}
    end
    if conditions.Reconciling then
      return {status = "Progressing", message = conditions.Reconciling.message}
    end
    -- These two kinds have no condition Reconciling.
    local ready = conditions.Ready or {}
    -- An empty DataSource waits for a job to publish its first version, which may come in a later sync wave.
    if obj.kind == "DataSource" and ready.reason == "NoSource" then
      return {status = "Healthy", message = ready.message}
    end
    if (obj.kind == "DataVolume" or obj.kind == "DataSource") and ready.status ~= "True" then
      return {status = "Progressing", message = status.phase or ready.message}
    end
    return {status = "Healthy"}
  resource.customizations.health.populator.cdi.kubevirt.io_Upload: *check
  resource.customizations.health.populator.cdi.kubevirt.io_Population: *check
  resource.customizations.health.protection.decant.dev_WorkloadSnapshot: *check
  resource.customizations.health.protection.decant.dev_WorkloadRestore: *check
  resource.customizations.health.protection.decant.dev_VolumeExport: *check
  # Leave out the rest if this Argo CD has a cluster where CDI or KubeVirt serves these kinds.
  resource.customizations.health.cdi.kubevirt.io_DataVolume: *check
  resource.customizations.health.cdi.kubevirt.io_DataSource: *check
  resource.customizations.health.cdi.kubevirt.io_DataImportCron: *check
  resource.customizations.health.cdi.kubevirt.io_CDI: *check
  resource.customizations.health.export.kubevirt.io_VirtualMachineExport: *check

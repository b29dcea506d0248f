# SPDX-License-Identifier: Apache-2.0
# What decant-controller needs for snapshots and restores of workloads and for exports, each with its reason, and what users
# may do. Without this file, their controllers are off.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-protection
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
rules:
  # Whether the kinds are installed, and by whom.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [workloadsnapshots.protection.decant.dev, workloadrestores.protection.decant.dev,
      volumeexports.protection.decant.dev, virtualmachineexports.export.kubevirt.io]
    verbs: [get]
  # WorkloadSnapshots, and how far they are. patch: a finalizer, while hooks hold the pods of a workload.
  - apiGroups: [protection.decant.dev]
    resources: [workloadsnapshots]
    verbs: [list, watch, patch]
  - apiGroups: [protection.decant.dev]
    resources: [workloadsnapshots/status]
    verbs: [patch]
  # VolumeExports, and where each can be downloaded. They are deleted some time after they have expired.
  # patch: the annotation that identifies a copy restored from a backup.
  - apiGroups: [protection.decant.dev]
    resources: [volumeexports]
    verbs: [list, watch, patch, delete]
  - apiGroups: [protection.decant.dev]
    resources: [volumeexports/status]
    verbs: [patch]
  # The workload that a snapshot names: its definition and its volumes.
  - apiGroups: [apps]
    resources: [statefulsets, deployments]
    verbs: [get]
  # Of a virtual machine also how it runs, to have its guest agent freeze the file systems while the volumes are taken.
  - apiGroups: [kubevirt.io]
    resources: [virtualmachines, virtualmachineinstances]
    verbs: [get]
  # The templates that a workload's pods run, and KubeVirt's copies of a VM's instance type and preference.
  - apiGroups: [apps]
    resources: [controllerrevisions, replicasets]
    verbs: [get]
  - apiGroups: [subresources.kubevirt.io]
    resources: [virtualmachineinstances/freeze, virtualmachineinstances/unfreeze]
    verbs: [update]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list]
  # Which driver has the volume of a claim, and the class of its snapshots.
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get]
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshotclasses]
    verbs: [list]
  # A VolumeSnapshot of each claim. delete: those of a snapshot that has failed. patch: those of a held snapshot have no owner,
  # and the StorageClass test gets the changed blocks in an annotation.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots]
    verbs: [list, watch, create, patch, delete]
  # Or one VolumeGroupSnapshot of all claims, where the driver has a class for that.
  - apiGroups: [groupsnapshot.storage.k8s.io]
    resources: [volumegroupsnapshotclasses]
    verbs: [list]
  - apiGroups: [groupsnapshot.storage.k8s.io]
    resources: [volumegroupsnapshots]
    verbs: [list, watch, create, patch, delete]
  # It finds the claims by a label, which they have until they are taken.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [patch]
  # Restores: the snapshot that one names, and how far it is; patch: a finalizer, while it is at work.
  - apiGroups: [protection.decant.dev]
    resources: [workloadsnapshots]
    verbs: [get]
  # Snapshots on schedule and before a restore; those whose time is over are deleted.
  - apiGroups: [protection.decant.dev]
    resources: [workloadsnapshots]
    verbs: [create, delete]
  - apiGroups: [protection.decant.dev]
    resources: [workloadrestores]
    verbs: [list, watch, patch]
  - apiGroups: [protection.decant.dev]
    resources: [workloadrestores/status]
    verbs: [patch]
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [populations]
    verbs: [list, watch]
  # A move begins only if the policy that keeps pods away from its PVCs is in force.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicybindings]
    resourceNames: [decant-move-fence]
    verbs: [get]
  # A restore in a namespace that is being deleted ends, and leaves no volume behind. patch: an annotation lists the kept PVs
  # for users, who may not list PVs, and a label turns the fence of a stop on. The policy decant-namespaces denies any other change.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, patch]
  # Whether there is what the workload needs besides its volumes. Of these, only the metadata is read.
  - apiGroups: [""]
    resources: [secrets, configmaps, serviceaccounts]
    verbs: [get]
  # The restored copy of a workload must stay out of the original's Services, and be isolated like the original.
  # Backups include the Services that select the pods of the workload.
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [list]
  # Changed block tracking: where a driver's service is, and whether the API server would accept the token that is meant for it.
  - apiGroups: [cbt.storage.k8s.io]
    resources: [snapshotmetadataservices]
    verbs: [get]
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-protection
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-protection
subjects:
  - kind: ServiceAccount
    name: decant-controller
    namespace: decant-system
---
# The identity under which the controller asks CSI drivers for changed blocks. No pod runs as it. See
# deploy/docs/reference/changed-block-tracking.md.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: decant-snapshot-metadata
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-snapshot-metadata
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
rules:
  # The sidecar external-snapshot-metadata requires this of its callers.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-snapshot-metadata
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-snapshot-metadata
subjects:
  - kind: ServiceAccount
    name: decant-snapshot-metadata
    namespace: decant-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: decant-snapshot-metadata-tokens
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
rules:
  # The policy decant-logins limits these tokens to one audience and ten minutes.
  - apiGroups: [""]
    resources: [serviceaccounts/token]
    resourceNames: [decant-snapshot-metadata]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: decant-snapshot-metadata-tokens
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: decant-snapshot-metadata-tokens
subjects:
  - kind: ServiceAccount
    name: decant-controller
    namespace: decant-system
---
# To run the hooks of pods. Nobody has it by default, because it is the permission to run anything in them: give it to
# decant-controller in the namespaces that need hooks. See "Hooks" in deploy/docs/tasks/snapshots.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-hooks
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
rules:
  # get: for a WebSocket, the API server checks both.
  - apiGroups: [""]
    resources: [pods/exec]
    verbs: [get, create]
---
# For exports of snapshots: a claim with the data of each volume, and the Clone that fills it. Both are deleted with the
# export. And for an export of a schedule, a VolumeExport of each snapshot that is to be stored.
# Nobody has it by default: give it to decant-controller in the namespaces that need it. See deploy/docs/tasks/exports.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-exports
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
rules:
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [create]
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [clones]
    verbs: [create]
  - apiGroups: [protection.decant.dev]
    resources: [volumeexports]
    verbs: [create]
  # Drills: an Import of each volume of a backup. It owns the claim that it fills, which is deleted with it.
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [imports]
    verbs: [create, delete]
---
# For restores. Nobody has it by default, because it is the permission to delete data and to run anything: give it to
# decant-controller in the namespaces that need it. See deploy/docs/tasks/restores.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-restores
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
rules:
  # Each volume is copied into a new claim with a Clone. When all are complete, new claims take the place of the old ones.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [create, delete]
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [clones]
    verbs: [create]
  # An Import reads each volume of a backup. delete: the one that has listed the volumes.
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [imports]
    verbs: [create, delete]
  # The pods that use the PVCs are evicted, within their budgets. The policy decant-reader-identity lets the controller
  # delete pods only where it may evict them.
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list]
  # The templates of the pods are tested before a stop. patch: an annotation makes a ReplicaSet create its pods at once.
  - apiGroups: [apps]
    resources: [replicasets]
    verbs: [list, patch]
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [list]
  # A workload is scaled to zero while it gets back the definition that it had.
  - apiGroups: [apps]
    resources: [statefulsets, deployments]
    verbs: [create, patch]
  - apiGroups: [apps]
    resources: [statefulsets/scale, deployments/scale]
    verbs: [patch]
  # A snapshot with spec.copy, or a restore of PVCs, finds the workloads that use its PVCs.
  - apiGroups: [apps]
    resources: [statefulsets, deployments]
    verbs: [list]
  - apiGroups: [kubevirt.io]
    resources: [virtualmachines]
    verbs: [create, patch]
  # A virtual machine gets the instance type and the preference that it had. delete: where the admission plugin
  # OwnerReferencesPermissionEnforcement is on, it takes that permission to make the machine their owner.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [create, patch, delete]
  # A DataVolume takes over the restored claim, and does not create one of its own. create: for each dataVolumeTemplate.
  - apiGroups: [cdi.kubevirt.io]
    resources: [datavolumes]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-protection-view
  labels:
    app.kubernetes.io/part-of: decant
    populator.cdi.kubevirt.io/feature: protection
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [protection.decant.dev]
    resources: [workloadsnapshots, workloadrestores, volumeexports]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-protection-edit
  labels:
    app.kubernetes.io/part-of: decant
    populator.cdi.kubevirt.io/feature: protection
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  - apiGroups: [protection.decant.dev]
    # Whoever may create a VolumeExport can read every claim of the namespace, as with pods.
    resources: [workloadsnapshots, workloadrestores, volumeexports]
    verbs: [create, update, patch, delete, deletecollection]
---
# Kubernetes lets people bind only roles whose permissions they have, and administrators of namespaces lack some of
# decant-restores: those for ControllerRevisions, and for kinds of KubeVirt on a cluster without it. The policy
# decant-restores-grant of admission-protection.yaml lets them bind it to decant-controller alone.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-protection-grant
  labels:
    app.kubernetes.io/part-of: decant
    populator.cdi.kubevirt.io/feature: protection
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [decant-restores]
    verbs: [bind]

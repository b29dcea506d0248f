# SPDX-License-Identifier: Apache-2.0
# WorkloadRestore: replaces a workload's volumes with those of a snapshot or a backup, or moves them.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: workloadrestores.protection.decant.dev
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: protection.decant.dev
  names:
    kind: WorkloadRestore
    listKind: WorkloadRestoreList
    plural: workloadrestores
    singular: workloadrestore
    shortNames: [wrest]
    categories: [decant]
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Kind, type: string, jsonPath: .spec.target.kind}
        - {name: Target, type: string, jsonPath: .spec.target.name}
        - {name: Snapshot, type: string, jsonPath: .spec.snapshotName}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Reason, type: string, jsonPath: ".status.conditions[?(@.type=='Complete')].reason"}
        - {name: Message, type: string, jsonPath: ".status.conditions[?(@.type=='Complete')].message", priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A WorkloadRestore restores a workload and its volumes from a WorkloadSnapshot in the same namespace
            or from a backup, or moves the volumes to other storage.
            Deleting a completed WorkloadRestore does not delete any data.
          required: [spec]
          properties:
            spec:
              type: object
              description: What to restore, and how. The spec is immutable.
              required: [target]
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: spec cannot be changed; create another WorkloadRestore
                - rule: "has(self.snapshotName) ? !has(self.backup) && !has(self.move) : has(self.backup) != has(self.move)"
                  message: expected exactly one of snapshotName, backup and move
                - rule: "!has(self.move) || has(self.target.name) || has(self.claimNames)"
                  message: "missing PVCs: expected target.name or claimNames"
                - rule: "!has(self.move) || self.undo.policy != 'Never'"
                  message: a move always keeps the old volumes; remove undo.policy
                - rule: "!has(self.stopWorkloads) || !self.stopWorkloads || self.targetReadinessPolicy == 'StopTarget'"
                  message: "stopWorkloads requires targetReadinessPolicy: StopTarget"
              properties:
                target:
                  type: object
                  description: >-
                    The workload to restore. If it has the name of the snapshot's source, that workload is replaced.
                    With any other name, a copy with its own labels is created, which stays stopped until you start it.
                  required: [kind]
                  x-kubernetes-validations:
                    - rule: has(self.name) || self.kind == 'PersistentVolumeClaim'
                      message: "missing name: expected the name of the workload"
                    - rule: >-
                        !has(self.apiGroup) || self.apiGroup ==
                        (self.kind == 'PersistentVolumeClaim' ? '' :
                        self.kind == 'VirtualMachine' ? 'kubevirt.io' : 'apps')
                      messageExpression: >-
                        'apiGroup "' + self.apiGroup + '" does not have the kind ' + self.kind + '; expected "' +
                        (self.kind == 'PersistentVolumeClaim' ? '' :
                        self.kind == 'VirtualMachine' ? 'kubevirt.io' : 'apps') + '", without a version'
                      message: the apiGroup does not have this kind
                  properties:
                    apiGroup:
                      type: string
                      maxLength: 253
                      description: >-
                        API group of the target, without a version. Default: the group that the kind belongs to.
                    kind:
                      type: string
                      enum: [VirtualMachine, StatefulSet, Deployment, PersistentVolumeClaim]
                      description: >-
                        Kind of the target. Use the kind of the snapshot's source, or PersistentVolumeClaim to
                        restore only the PVCs.
                    name:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: "Name of the target. Default for PersistentVolumeClaim: all PVCs of the snapshot or backup."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                          messageExpression: >-
                            'name "' + self + '" is not a valid name; expected lower-case letters, digits, dashes and dots'
                          message: not a valid name; expected lower-case letters, digits, dashes and dots
                snapshotName:
                  type: string
                  minLength: 1
                  maxLength: 253
                  description: Name of the WorkloadSnapshot.
                  x-kubernetes-validations:
                    - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                      messageExpression: >-
                        'snapshotName "' + self + '" is not a valid name; expected lower-case letters, digits, dashes and dots'
                      message: not a valid name; expected lower-case letters, digits, dashes and dots
                backup:
                  type: object
                  description: >-
                    Restores the PVCs in one backup from a bucket, each into the PVC that has its volume's name in the target.
                    A target that exists keeps its definition, except for its container images or its firmware UUID.
                  required: [name]
                  x-kubernetes-validations:
                    - rule: has(self.exportName) != has(self.importName)
                      message: expected either exportName or importName
                  properties:
                    name: {type: string, maxLength: 253, pattern: '^[a-z0-9][-.a-z0-9]*$', description: Name of the backup.}
                    exportName: {type: string, minLength: 1, maxLength: 253, description: The VolumeExport that stores the backups of the schedule.}
                    importName: {type: string, minLength: 1, maxLength: 253, description: "An Import with spec.backup, from which only the location, schedule and credentials are used."}
                move:
                  type: object
                  description: >-
                    Moves the target's PVCs to new volumes while the target is stopped. To change only
                    storageClassName, set it to {}.
                  properties:
                    size:
                      type: string
                      maxLength: 32
                      pattern: '^[0-9]+([.][0-9]+)?([KMGTP]i|[kMGTP])?$'
                      description: "Size of each new PVC. Only Filesystem volumes can shrink. Default: the present size."
                    nodeName:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: "Node for which the volumes are provisioned. Default: the node of each pod, if possible."
                    accessModes:
                      type: array
                      minItems: 1
                      maxItems: 3
                      items: {type: string, enum: [ReadWriteOnce, ReadWriteOncePod, ReadWriteMany]}
                      description: "Access modes of the new PVCs. Default: the present ones."
                claimNames:
                  type: array
                  minItems: 1
                  maxItems: 256
                  x-kubernetes-list-type: set
                  items: {type: string, minLength: 1, maxLength: 253}
                  description: "The PVCs to restore or move. With this field, a snapshot of PVCs can target the workload that uses them, which is then only stopped and started. If the target is a PVC with a new name, list the PVC to copy. Default: all PVCs of the snapshot or backup, or of the target of a move."
                skipExcluded:
                  type: boolean
                  description: >-
                    Leave excluded, ephemeral and shared PVCs unchanged although claimNames lists them. `kubectl decant
                    restore` sets this when it lists all PVCs of a snapshot.
                replaceClaimUIDs:
                  type: array
                  maxItems: 2000
                  x-kubernetes-list-type: set
                  items: {type: string, minLength: 1, maxLength: 64}
                  description: >-
                    UIDs of PVCs to replace although the same snapshot or backup has already been restored to them.
                    A restore gives each PVC a new UID, so the same manifest never runs twice.
                allowMixed:
                  type: boolean
                  description: >-
                    Restore even if the snapshot or backup lacks some PVCs of the workload, which keep their newer data.
                    Default: true if claimNames is set. A restore of a single PVC is always allowed.
                acceptedLosses:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: set
                  items: {type: string, minLength: 1, maxLength: 64}
                  description: >-
                    With MetadataNotPreserved, continue although the files would lose metadata. Other names have no effect.
                targetReadinessPolicy:
                  type: string
                  enum: [FailImmediate, StopTarget]
                  default: FailImmediate
                  description: >-
                    What to do if the target is running. FailImmediate: reject the restore. StopTarget: stop the
                    target as late as possible, and start it again afterwards.
                stopWorkloads:
                  type: boolean
                  description: >-
                    If the target is PVCs, stop the StatefulSets and Deployments that use them. Requires StopTarget,
                    and the permission to patch both kinds in the namespace.
                storageClassName:
                  type: string
                  minLength: 1
                  maxLength: 253
                  description: "StorageClass of the new PVCs. Default: an existing PVC keeps its own, except in an undo. Otherwise, the one recorded in the snapshot or backup."
                undo:
                  type: object
                  default: {}
                  description: >-
                    Configures the undo snapshot, a WorkloadSnapshot that keeps the replaced PVs.
                    Restore that snapshot to undo this restore.
                  properties:
                    policy:
                      type: string
                      enum: [IfPossible, Required, Never]
                      default: IfPossible
                      description: >-
                        Whether to take the snapshot. IfPossible: continue with a warning if it cannot be taken.
                        Required: fail in that case, and leave the workload unchanged. Never: do not keep the old PVs.
                    timeoutSeconds:
                      type: integer
                      format: int64
                      minimum: 1
                      maximum: 86400
                      default: 120
                      description: Has no effect, because the undo snapshot does not wait for the storage.
                    ttlSeconds:
                      type: integer
                      format: int64
                      minimum: 1
                      default: 86400
                      description: The snapshot is deleted after this time, but not before the restore has ended. Does not apply to moves.
            status:
              type: object
              default: {observedGeneration: 0} # so that a new object does not look healthy
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the object that this status describes.
                phase:
                  type: string
                  enum: [InProgress, Succeeded, Failed]
                  description: Current phase of the restore.
                startTime: {type: string, format: date-time, description: When the restore started.}
                dataTime: {type: string, format: date-time, description: When the restored data was captured. Not set for a move.}
                stopTime: {type: string, format: date-time, description: When the restore last stopped pods.}
                restoreTime: {type: string, format: date-time, description: When the restore completed.}
                operation:
                  type: string
                  enum: [Move, RestoreVolumes]
                  description: Set if only volumes are replaced, and not the target's definition. An undo inherits it.
                fenced: {type: boolean, description: True while an admission policy denies new pods that use the PVCs of the current group.}
                group: {type: integer, format: int64, minimum: 0, description: "The group of PVCs that a move is working on. Those before it are moved. Default: 0."}
                deletesPods: {type: boolean, description: True if a move deletes the pods because a PodDisruptionBudget can never allow their eviction.}
                sourceNodes:
                  type: array
                  items: {type: string, maxLength: 253}
                  description: The nodes on which pods used the PVCs during a move.
                import:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  description: Spec of the Imports that read the backup.
                notPreserved: {type: string, maxLength: 512, description: "File metadata that the new volumes lack, or that the storage's snapshots may lose. If set, the undo snapshot does not expire."}
                alreadyMoved:
                  type: array
                  maxItems: 256
                  items: {type: string, maxLength: 253}
                  description: >-
                    The PVCs that a move leaves alone because an earlier one has moved them to the same destination.
                    The undo snapshot of that move keeps their old volumes.
                sourceLiveFiles: {type: boolean, description: True if the files of the snapshot or backup were read while they were in use.}
                sourceRolling: {type: boolean, description: True if the snapshot or backup captured the restored volumes one replica at a time.}
                sourceLosses:
                  type: array
                  maxItems: 16
                  items: {type: string, maxLength: 64}
                  description: The losses of the snapshot or backup, if it is Degraded. They do not prevent the restore.
                replacing:
                  type: boolean
                  description: True once the data is copied and Decant has started to replace the old PVCs of the current group.
                undo:
                  type: object
                  description: The snapshot of the old PVCs. Not set if there is no data to replace.
                  required: [phase, snapshotName]
                  properties:
                    phase:
                      type: string
                      enum: [Taking, Ready, Skipped]
                      description: >-
                        State of the snapshot. Ready: it contains the replaced data, and is kept until its
                        ttlSeconds have elapsed. Skipped: no snapshot was taken.
                    snapshotName: {type: string, maxLength: 253, description: Name of the WorkloadSnapshot.}
                    startTime: {type: string, format: date-time, description: When the restore started.}
                    message: {type: string, maxLength: 32768, description: Why the snapshot was skipped.}
                targetUID: {type: string, maxLength: 64, description: UID of the target that existed when the restore began. Decant modifies only the object with this UID.}
                stopped:
                  type: boolean
                  description: Set while the restore has stopped the target and has not started it again yet.
                whenScaled:
                  type: string
                  enum: [Delete]
                  description: >-
                    Set if the StatefulSet had persistentVolumeClaimRetentionPolicy.whenScaled: Delete. Decant
                    changes the policy to Retain while the StatefulSet is stopped.
                pause:
                  type: string
                  enum: [Lift, Reinstate]
                  description: >-
                    Set if the target is a paused Deployment, which is resumed until it has a ReplicaSet for the restored
                    template. The value is the latest step.
                canaryTemplate:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  description: The template that an undo gives to the pods from the StatefulSet's partition on.
                runningTemplate:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  description: The template that the pods ran before the stop, if the target had another. An undo restores it.
                replicas: {type: integer, format: int64, minimum: 0, description: Number of replicas to start if the restore has scaled or halted the target.}
                runStrategy: {type: string, maxLength: 64, description: Run strategy of the VM before it was stopped.}
                readyReplicas: {type: integer, format: int64, minimum: 0, description: Number of Ready pods before the target was stopped.}
                startWarning: {type: string, maxLength: 1024, description: Why the stopped pods may fail to start again.}
                workloads:
                  type: array
                  maxItems: 2000
                  description: If the target is PVCs, the workloads that use them, as they were before they were stopped.
                  items:
                    type: object
                    required: [kind, name, uid, replicas]
                    properties:
                      kind: {type: string, maxLength: 320}
                      name: {type: string, maxLength: 253}
                      uid: {type: string, maxLength: 64}
                      generation: {type: integer, format: int64}
                      replicas: {type: integer, format: int64}
                      readyReplicas: {type: integer, format: int64}
                      whenScaled: {type: string, maxLength: 64}
                volumes:
                  type: array
                  maxItems: 256
                  description: The restored volumes.
                  items:
                    type: object
                    required: [claimName, copyName]
                    properties:
                      claimName: {type: string, maxLength: 253, description: Name of the PVC.}
                      group: {type: integer, format: int64, minimum: 0, description: "PVCs whose pods stop together have the same number. Default: 0."}
                      podRevision: {type: string, maxLength: 253, description: The revision at which the PVC's pod has to come back.}
                      originalName: {type: string, maxLength: 253, description: "Name of the PVC in the snapshot or backup, if it differs."}
                      copyName: {type: string, maxLength: 253, description: Name of the temporary PVC into which the data is copied first.}
                      volumeSnapshotName: {type: string, maxLength: 253, description: Name of the VolumeSnapshot that provides the data.}
                      sourceClaimName: {type: string, maxLength: 253, description: Name of the PVC that provides the data.}
                      contentSum: {type: string, maxLength: 128, description: Checksum that the data of that PVC must have.}
                      restoredFrom: {type: string, maxLength: 1024, description: "The snapshots, backups and moves that the PVC will have received, latest first."}
                      reused: {type: boolean, description: True if an undo binds the old PersistentVolume again.}
                      nodeName: {type: string, maxLength: 253, description: Node for which a move provisions the volume.}
                      volumeName: {type: string, maxLength: 253, description: The new PersistentVolume.}
                      reclaimPolicy: {type: string, maxLength: 64, description: Reclaim policy of the new PersistentVolume.}
                      replacedUID: {type: string, maxLength: 64, description: UID of the PVC that is replaced. Decant deletes only the PVC with this UID.}
                      nearClaim: {type: string, maxLength: 253, description: The new volume is provisioned in the same location as the volume of this PVC.}
                      replica: {type: integer, format: int64, minimum: 0, description: Volumes with the same number are created on the same node.}
                      restoreSize: {type: string, maxLength: 64, description: Minimum size of the volume.}
                      claim:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        description: Metadata and spec of the new PVC, and the field managers of the PVC that it replaces.
                warning: {type: string, maxLength: 512, description: "Describes state that the copy of a VM does not receive, or what the restore reverts of a move."}
                refusesLosses: {type: boolean, description: "The move fails if a loss is not in spec.acceptedLosses. Not set if 0.6.0 or earlier has begun it."}
                unchanged:
                  type: array
                  maxItems: 2048
                  description: >-
                    PVCs that are left alone on purpose, because they are excluded, ephemeral, or bound to a static PV that
                    others may share. To replace one, list it in spec.claimNames.
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: {type: string, maxLength: 253, description: Name of the PVC.}
                      reason: {type: string, maxLength: 64, description: "ExcludedByLabel, EphemeralVolume, SharedVolume or TemporaryClaim."}
                      message: {type: string, maxLength: 1024, description: The reason in words.}
                withoutData:
                  type: array
                  maxItems: 256
                  description: PVCs that had no volume in the snapshot or backup, and had none when the restore began.
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: {type: string, maxLength: 253, description: Name of the PVC.}
                      claim: {type: object, x-kubernetes-preserve-unknown-fields: true, description: "Labels, annotations and spec, if the restore creates the PVC."}
                claimsNotRestored:
                  type: array
                  maxItems: 256
                  description: PVCs of the workload that are not in the snapshot or backup, and are left unchanged.
                  items: {type: string, maxLength: 1024}
                missing:
                  type: array
                  maxItems: 256
                  description: >-
                    Secrets, ConfigMaps and ServiceAccounts that the workload needs, but that did not exist when the
                    restore started.
                  items:
                    type: object
                    required: [kind, name]
                    properties:
                      kind: {type: string, maxLength: 64}
                      name: {type: string, maxLength: 253}
                revisions:
                  type: array
                  maxItems: 2
                  description: The ControllerRevisions to create for the instance type and preference of a VM.
                  items:
                    type: object
                    required: [of, name, data]
                    properties:
                      of: {type: string, enum: [instancetype, preference]}
                      name: {type: string, maxLength: 253}
                      labels: {type: object, additionalProperties: {type: string}}
                      data: {type: object, x-kubernetes-preserve-unknown-fields: true}
                workload:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  description: Manifest of the restored workload.
                conditions:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  description: >-
                    The Complete condition reports whether the restore has finished, or what it is waiting for.
                    Reconciling is present while work is in progress, and Stalled after a failure.
                    WorkloadReady reports whether the pods that were Ready before a stop are Ready again. Queued is
                    True while other volumes on the same node are copied first.
                  items:
                    type: object
                    required: [type, status, lastTransitionTime, reason, message]
                    properties:
                      type: {type: string, maxLength: 316}
                      status: {type: string, enum: ["True", "False", Unknown]}
                      lastTransitionTime: {type: string, format: date-time}
                      reason: {type: string, maxLength: 1024}
                      message: {type: string, maxLength: 32768}

# SPDX-License-Identifier: Apache-2.0
# WorkloadSnapshot: all volumes of a workload, taken together, with what is needed to restore it.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: workloadsnapshots.protection.decant.dev
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: protection.decant.dev
  names:
    kind: WorkloadSnapshot
    listKind: WorkloadSnapshotList
    plural: workloadsnapshots
    singular: workloadsnapshot
    shortNames: [wsnap]
    categories: [decant]
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Kind, type: string, jsonPath: .spec.source.kind}
        - {name: Source, type: string, jsonPath: .spec.source.name}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Ready, type: boolean, jsonPath: .status.readyToUse}
        - {name: Taken, type: date, jsonPath: .status.creationTime}
        - {name: Losses, type: string, jsonPath: .status.losses}
        - {name: Frozen, type: number, jsonPath: .status.frozenSeconds, priority: 1}
        - {name: Message, type: string, jsonPath: ".status.conditions[?(@.type=='Ready')].message", priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Last-Success, type: date, jsonPath: .status.lastSuccessfulTime}
        - {name: Scheduled, type: string, jsonPath: ".status.conditions[?(@.type=='Scheduled')].reason"}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A WorkloadSnapshot captures all volumes of a workload in the same namespace, together with the manifests
            that are needed to restore it.
          required: [spec]
          properties:
            spec:
              type: object
              required: [source]
              x-kubernetes-validations:
                - rule: has(self.schedule) == has(oldSelf.schedule)
                  message: schedule cannot be added or removed; create another WorkloadSnapshot
                - rule: has(self.schedule) || has(self.copy) == has(oldSelf.copy)
                  message: copy can be added or removed only on a schedule; create another WorkloadSnapshot
                - rule: has(self.schedule) || !has(self.copy) || !has(oldSelf.copy) || self.copy.consistency == oldSelf.copy.consistency
                  message: copy.consistency can be changed only on a schedule; create another WorkloadSnapshot
                - rule: "!has(self.copy) || self.copy.consistency != 'Live' || self.source.kind != 'VirtualMachine'"
                  message: a live backup cannot read the disks of a VM; use copy.consistency Stop
                - rule: "has(self.undo) ? has(oldSelf.undo) && self.undo == oldSelf.undo : !has(oldSelf.undo)"
                  message: undo cannot be changed
                - rule: has(self.schedule) || !has(self.snapshotsToKeep)
                  message: snapshotsToKeep applies only to scheduled snapshots; set schedule as well
                - rule: has(self.schedule) || !(has(self.retention) || has(self.timeZone) || has(self.backupRequest))
                  message: retention, timeZone and backupRequest apply only to scheduled snapshots; set schedule as well
                - rule: "!has(self.retention) || !has(self.ttlSeconds)"
                  message: ttlSeconds would delete what retention keeps; set only one of them
                - rule: "!has(self.schedule) || !has(self.hold)"
                  message: hold applies to a single snapshot; set it on a snapshot that the schedule has taken
              properties:
                source:
                  type: object
                  description: The workload to snapshot. This field is immutable.
                  required: [kind]
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: source cannot be changed; create another WorkloadSnapshot
                    - rule: "has(self.names) && self.kind == 'PersistentVolumeClaim' ? !has(self.name) && !has(self.selector) : has(self.name) != has(self.selector)"
                      message: "missing source: expected either name or selector, or names"
                    - rule: "!has(self.names) || has(self.name) || self.kind == 'PersistentVolumeClaim'"
                      message: names lists PVCs; expected kind PersistentVolumeClaim
                    - rule: "!has(self.selector) || self.kind == 'PersistentVolumeClaim'"
                      message: selector selects PVCs; expected kind PersistentVolumeClaim
                    - rule: >-
                        !has(self.apiGroup) || self.apiGroup ==
                        (self.kind in ['Deployment', 'StatefulSet'] ? 'apps' :
                        self.kind == 'VirtualMachine' ? 'kubevirt.io' : '')
                      messageExpression: >-
                        'apiGroup "' + self.apiGroup + '" does not have the kind ' + self.kind + '; expected "' +
                        (self.kind in ['Deployment', 'StatefulSet'] ? 'apps' :
                        self.kind == 'VirtualMachine' ? 'kubevirt.io' : '') + '", without a version'
                      message: the apiGroup does not have this kind
                  properties:
                    apiGroup:
                      type: string
                      maxLength: 253
                      description: >-
                        API group of the workload, without a version. Default: the group that the kind belongs to.
                    kind:
                      type: string
                      enum: [VirtualMachine, StatefulSet, Deployment, Pod, PersistentVolumeClaim]
                      description: Kind of the workload.
                    name:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: Name of the workload.
                      x-kubernetes-validations:
                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                          messageExpression: >-
                            'name "' + self + '" is not a valid name; expected lower-case letters, digits, dashes and dots'
                          message: not a valid name; expected lower-case letters, digits, dashes and dots
                    names:
                      type: array
                      minItems: 1
                      maxItems: 256
                      items: {type: string, minLength: 1, maxLength: 253}
                      description: >-
                        Names of PVCs to snapshot, either instead of name or in addition to the PVCs of a workload.
                    selector:
                      type: object
                      description: >-
                        Selects PVCs by label instead of by name. An empty selector matches all PVCs in the
                        namespace.
                      properties:
                        matchLabels:
                          type: object
                          maxProperties: 32
                          description: Labels that a PVC must have.
                          additionalProperties: {type: string, maxLength: 63}
                        matchExpressions:
                          type: array
                          maxItems: 16
                          description: Label selector requirements that a PVC must meet.
                          items:
                            type: object
                            required: [key, operator]
                            x-kubernetes-validations:
                              - rule: "(self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)"
                                message: In and NotIn need values, Exists and DoesNotExist have none
                            properties:
                              key: {type: string, minLength: 1, maxLength: 317}
                              operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist]}
                              values:
                                type: array
                                maxItems: 32
                                items: {type: string, maxLength: 63}
                copy:
                  type: object
                  description: >-
                    How to capture volumes that have no exact CSI snapshots. With Stop, Decant stops the workload and
                    copies each such volume into a new PVC. Only the pods that use the PVCs are stopped.
                  required: [consistency]
                  x-kubernetes-validations:
                    - rule: self.consistency != 'Live' || !(has(self.storageClassName) || has(self.rolling) || has(self.keep))
                      message: storageClassName, rolling and keep apply only to consistency Stop; remove them
                  properties:
                    consistency:
                      type: string
                      enum: [Stop, Live]
                      description: >-
                        Stop captures the volumes as the stopped pods left them. Live stops and copies nothing: the
                        VolumeExports read the files while the pods run, so the backup is not crash-consistent.
                    storageClassName:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: "StorageClass of the copies. Default: that of each PVC."
                    timeoutSeconds:
                      type: integer
                      format: int64
                      minimum: 1
                      maximum: 86400
                      default: 1800
                      description: With Stop, the maximum downtime of each pod. When it elapses, the workload is started and the snapshot fails.
                    rolling:
                      type: boolean
                      description: >-
                        Stop one replica at a time, within its PodDisruptionBudget. Each volume is then captured at a
                        different time. Default: all replicas stop together.
                    keep:
                      type: boolean
                      description: Keep the copies of a scheduled snapshot after it has been stored in a bucket.
                acceptedLosses:
                  type: array
                  maxItems: 16
                  items:
                    type: string
                    enum: [HooksNotAllowed, PreHookFailed, QuiesceTimeout, SeparateSnapshots, LiveFiles, MetadataNotPreserved, UntestedStorage, ObjectsMissing, FilesOmitted, VolumesOmitted]
                  description: >-
                    Losses that neither fail nor degrade this snapshot and its backups. On a schedule, a change
                    applies to its later snapshots. Default: none.
                deadlineSeconds:
                  type: integer
                  format: int64
                  minimum: 1
                  maximum: 86400
                  default: 300
                  description: >-
                    The snapshot fails if the volume snapshots are not taken within this time. Some storage systems
                    then need longer to upload the data; readyTimeoutSeconds limits that. With copy, this is the
                    time within which the pods must terminate.
                readyTimeoutSeconds:
                  type: integer
                  format: int64
                  minimum: 1
                  description: >-
                    The snapshot fails if its volume snapshots were taken, but are still not ready to use this long
                    after it started. Default: 86400 (one day).
                undo:
                  type: object
                  description: >-
                    Set by Decant on an undo snapshot, which keeps the PVs that a WorkloadRestore has replaced.
                    Deleting the snapshot frees them.
                  properties:
                    restoreName: {type: string, maxLength: 253, description: Name of the WorkloadRestore.}
                    operation: {type: string, maxLength: 64, description: As in the status of the WorkloadRestore.}
                ttlSeconds:
                  type: integer
                  format: int64
                  minimum: 1
                  description: >-
                    Delete the snapshot and its VolumeSnapshots this long after its creation. A snapshot is kept
                    while it is being restored or exported, or while it is a schedule's last copy of a PVC. Default:
                    keep it until you delete it.
                lastCopyTTLSeconds:
                  type: integer
                  format: int64
                  minimum: 1
                  description: >-
                    Let retention delete the last snapshot of a PVC that was removed or recreated, once a complete
                    snapshot is this much newer. Default: keep it until a VolumeExport has stored it. Applies only
                    to scheduled snapshots.
                schedule:
                  type: string
                  minLength: 1
                  maxLength: 256
                  description: >-
                    Take snapshots on this schedule instead of once. The syntax is that of a CronJob: five fields,
                    or a macro such as @daily or @every 12h. Each run creates a WorkloadSnapshot whose name is this
                    object's name followed by the time in UTC. @manual takes snapshots only for a backupRequest.
                timeZone:
                  type: string
                  minLength: 1
                  maxLength: 64
                  description: "Time zone for schedule and retention, such as Europe/Berlin. Default: UTC."
                backupRequest:
                  type: string
                  minLength: 1
                  maxLength: 253
                  description: >-
                    Set this field to any new value to take a snapshot immediately, even if the schedule is
                    suspended. The schedule's VolumeExports then store it. Requires schedule.
                hold: {type: boolean, description: Protects this snapshot from deletion. Its data also survives the removal of Decant and its CRDs.}
                suspend: {type: boolean, description: Pauses the schedule.}
                snapshotsToKeep:
                  type: integer
                  format: int32
                  minimum: 1
                  description: >-
                    Number of complete snapshots to keep. The oldest are deleted first, but never the last copy of a
                    PVC. Requires schedule. Default: all, or 1 if retention is set.
                retention:
                  type: object
                  description: >-
                    Also keep the first complete snapshot of each recent day, week, month and year. Periods without
                    a snapshot do not count. Periods follow timeZone, and weeks start on Monday. Requires schedule.
                  x-kubernetes-validations:
                    - rule: has(self.daily) || has(self.weekly) || has(self.monthly) || has(self.yearly)
                      message: expected at least one of daily, weekly, monthly and yearly
                  properties:
                    daily: {type: integer, minimum: 1, maximum: 100, description: Number of days to cover.}
                    weekly: {type: integer, minimum: 1, maximum: 110, description: Number of weeks to cover.}
                    monthly: {type: integer, minimum: 1, maximum: 120, description: Number of months to cover.}
                    yearly: {type: integer, minimum: 1, maximum: 50, description: Number of years to cover.}
                freezeTimeoutSeconds:
                  type: integer
                  format: int64
                  minimum: 1
                  maximum: 3600
                  default: 60
                  description: >-
                    Maximum time between the pre-snapshot and post-snapshot hooks. When it elapses, the
                    post-snapshot hooks run even if some volume snapshots have not been taken. It also limits how
                    long a VM is frozen.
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
                  enum: [InProgress, Succeeded, Failed, Scheduled]
                  description: Current phase of the snapshot.
                readyToUse: {type: boolean, description: Whether the snapshot is complete and can be restored.}
                startTime: {type: string, format: date-time, description: When the snapshot started.}
                creationTime: {type: string, format: date-time, description: When the last volume snapshot was taken.}
                lastScheduleTime: {type: string, format: date-time, description: When the last snapshot was due.}
                lastSuccessfulTime:
                  type: string
                  format: date-time
                  description: When the schedule last took a restorable snapshot that includes all PVCs and has no losses.
                overdueTime:
                  type: string
                  format: date-time
                  description: When the schedule's next complete snapshot becomes overdue.
                lastEviction:
                  type: object
                  description: The last time that a schedule made room on a volume that had reached its snapshot limit.
                  properties:
                    neededBy: {type: string, maxLength: 253, description: The new snapshot that needed the room.}
                    snapshotName:
                      type: string
                      maxLength: 253
                      description: The snapshot that was selected for deletion. Not set if another deletion was already in progress.
                lastRequest:
                  type: object
                  description: The latest spec.backupRequest that the schedule has handled.
                  required: [name]
                  properties:
                    name: {type: string, maxLength: 253, description: Value of the request.}
                    snapshotName:
                      type: string
                      maxLength: 253
                      description: >-
                        Name of the snapshot taken for the request. Not set if the schedule was created in a
                        suspended state with this request already in its spec.
                manual: {type: boolean, description: The schedule takes snapshots only on request.}
                timing:
                  type: object
                  description: The fields of the spec from which the next run was calculated.
                  properties:
                    schedule: {type: string, description: The cron expression.}
                    timeZone: {type: string, description: The time zone.}
                    suspend: {type: boolean, description: Whether the schedule was suspended.}
                skippedUntil: {type: string, format: date-time, description: Runs up to this time were skipped because the schedule was edited.}
                emptyUntil: {type: string, format: date-time, description: Runs up to this time were skipped because the namespace had no data to back up.}
                hadVolumes: {type: boolean, description: "The schedule of a whole namespace has captured a PVC, so it fails if none is left."}
                checkingSource: {type: boolean, description: The new schedule has yet to check that its source can be snapshotted.}
                startingSnapshot: {type: string, maxLength: 253, description: The snapshot that the schedule is currently creating.}
                adoptedUntil:
                  type: string
                  format: date-time
                  description: >-
                    The schedule adopts snapshots without status.schedule that were created up to this time, if they
                    have its source, its label and a timestamp in their name.
                schedule:
                  type: object
                  description: The schedule that has taken this snapshot.
                  required: [uid, number]
                  properties:
                    uid: {type: string, maxLength: 64, description: UID of the schedule.}
                    number: {type: integer, format: int64, minimum: 1, description: Sequence number. Later snapshots have higher numbers.}
                    request: {type: string, maxLength: 253, description: The backupRequest for which the snapshot was taken.}
                keptForExport:
                  type: string
                  maxLength: 253
                  description: >-
                    Set if the schedule would have deleted this snapshot, but the VolumeExport with this name needs it
                    to find the changed blocks for its next backup.
                stopped: {type: boolean, description: The snapshot has stopped workloads and has yet to start them.}
                startWarning: {type: string, maxLength: 1024, description: Why the stopped pods may fail to start again.}
                live:
                  type: object
                  description: Progress of a live snapshot.
                  required: [phase]
                  properties:
                    phase:
                      type: string
                      enum: [Preparing, Reading, Read]
                      description: The pre-hooks run at the end of Preparing, and the post-hooks before Read.
                copy:
                  type: object
                  description: Progress of a snapshot with spec.copy. A live one has only the phase Stored.
                  required: [phase]
                  properties:
                    phase:
                      type: string
                      enum: [Waiting, Checking, Provisioning, Stopping, Copying, Starting, Finished, Stored]
                      description: Stored means that the snapshot is in a bucket, and that its copies are deleted.
                    failure: {type: string, maxLength: 64, description: The reason for which the snapshot was given up.}
                    message: {type: string, maxLength: 1024, description: The current step or the cause of the failure.}
                    group: {type: integer, format: int64, minimum: 0, description: "The group of PVCs that a rolling snapshot is working on. Default: 0."}
                    deletesPods: {type: boolean, description: True if the pods are deleted because a PodDisruptionBudget can never allow their eviction.}
                    stopTime: {type: string, format: date-time, description: When pods were last stopped.}
                    startTime: {type: string, format: date-time, description: When the copying began.}
                    endTime: {type: string, format: date-time, description: When the workloads were started again.}
                    workloads:
                      type: array
                      maxItems: 2000
                      description: The workloads as they were before they were stopped.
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
                          runStrategy: {type: string, maxLength: 64}
                          whenScaled: {type: string, maxLength: 64}
                    nodes:
                      type: array
                      maxItems: 2000
                      description: The nodes that ran the pods. They must stay Ready until the pods have terminated.
                      items:
                        type: object
                        properties:
                          name: {type: string, maxLength: 253}
                pendingThaws:
                  type: array
                  maxItems: 2000
                  description: Pods or VMs that may still be frozen. Decant keeps retrying their post-snapshot hooks.
                  items:
                    type: object
                    required: [name, message]
                    properties:
                      name: {type: string, maxLength: 253, description: Name of the pod or VM.}
                      preHookDeadline:
                        type: string
                        format: date-time
                        description: When the pre-snapshot hook times out. Set while that hook may still be running.
                      message: {type: string, maxLength: 1024, description: Why the pod or VM may still be frozen.}
                frozenSince: {type: string, format: date-time, description: When hooks or the guest agent froze the workload.}
                frozenSeconds: {type: number, description: How long hooks or the guest agent kept the workload frozen.}
                sourceUID: {type: string, maxLength: 64, description: UID of the workload.}
                losses:
                  type: array
                  maxItems: 16
                  items: {type: string, maxLength: 64}
                  description: >-
                    What the snapshot lacks, except for spec.acceptedLosses. If there are any, it was refused, or it
                    is Degraded: it can be restored, but never replaces a good snapshot. On a schedule, the losses
                    for which its first snapshot would be refused.
                refusesLosses:
                  type: boolean
                  description: >-
                    The schedule's snapshots fail if a loss is known in advance. Schedules that were recovered, or
                    created with 0.6.0 or earlier, take Degraded snapshots instead.
                upgradeExceptions:
                  type: object
                  description: >-
                    What a schedule may go on doing because it has succeeded under 0.6.0 or earlier. An exception
                    ends for good once the schedule has worked without it.
                  properties:
                    uid: {type: string, maxLength: 64, description: UID of the object to which the exceptions apply.}
                    since: {type: string, format: date-time, description: When the storage was recorded.}
                    storage:
                      type: array
                      maxItems: 100
                      items: {type: string, maxLength: 280}
                      description: The StorageClasses and static PVs that may be read as before if no reader pod can run.
                    keptRoute: {type: string, maxLength: 1024, description: Why the last run needed the exception for its storage.}
                sourceIndications:
                  type: array
                  maxItems: 16
                  description: Describes how consistent and complete the snapshot is. Check it before you restore.
                  items:
                    type: object
                    required: [indication, message]
                    properties:
                      indication:
                        type: string
                        maxLength: 64
                        description: >-
                          Online: pods without hooks were using the volumes. Hooks: hooks ran in the pods.
                          HooksNotAllowed, PreHookFailed, PostHookFailed, QuiesceTimeout: the hooks did not run as
                          configured. GuestAgent, NoGuestAgent, Paused: the state of the VM. Stopped: the workload was stopped.
                          Rolling: its replicas were stopped one at a time, so the volumes are from different times.
                          MetadataNotPreserved, UntestedStorage: a restore loses file metadata, or may lose it.
                          LiveFiles: files were read while they were in use. NotRestorable: the storage cannot
                          restore its snapshots. VolumesOmitted: the workload writes to a volume that is not a PVC.
                          PartialSnapshot: volumes are missing; see excludedVolumes. ReferencesNotIncluded: Secrets,
                          ConfigMaps and ServiceAccounts are recorded only by name; see references.
                          InstanceTypeNotIncluded: the VM's instance type or preference is recorded only by name;
                          see revisions. MixedRevisions: the pods ran different revisions, and the oldest is recorded.
                      message: {type: string, maxLength: 32768, description: Human-readable explanation of the indication.}
                volumeGroupSnapshot:
                  type: object
                  description: >-
                    Reports whether a VolumeGroupSnapshot captured all volumes at the same moment, and if not, why.
                  required: [used]
                  properties:
                    used:
                      type: boolean
                      description: >-
                        True if a VolumeGroupSnapshot is used. Otherwise, the VolumeSnapshots are taken one after
                        the other.
                    name: {type: string, maxLength: 253, description: Name of the VolumeGroupSnapshot.}
                    volumeGroupSnapshotClassName: {type: string, maxLength: 253, description: Name of the VolumeGroupSnapshotClass.}
                    reason:
                      type: string
                      maxLength: 64
                      description: >-
                        Why no VolumeGroupSnapshot is used: OneVolume, Stopped, NoVolumeGroupSnapshots, SeveralDrivers,
                        NoGroupSnapshotClass, SeveralGroupSnapshotClasses, SnapshotLimitReached, GroupSnapshotFailed.
                    message: {type: string, maxLength: 32768, description: "Explains the reason, and what to do about it."}
                volumes:
                  type: array
                  maxItems: 256
                  description: The volumes of this snapshot.
                  items:
                    type: object
                    required: [claimName]
                    properties:
                      claimName: {type: string, maxLength: 253, description: Name of the PVC.}
                      volumeName: {type: string, maxLength: 253, description: "In an undo snapshot, the PV that contains the data."}
                      sourceID: {type: string, maxLength: 129, description: "The UIDs of the PVC and its PV. A backup skips unchanged data only if its base has the same ones."}
                      volumeSnapshotName: {type: string, maxLength: 253, description: Name of the PVC's VolumeSnapshot.}
                      copyName: {type: string, maxLength: 253, description: The PVC that contains a copy of the volume. Set instead of volumeSnapshotName.}
                      copyUID: {type: string, maxLength: 64, description: UID of the complete copy.}
                      group: {type: integer, format: int64, minimum: 0, description: "PVCs whose pods stop together have the same number. Default: 0."}
                      keepsReaders: {type: string, enum: [Always, IfUnwritten], description: "Pods that mount the PVC read-only are not stopped. With IfUnwritten, that holds only because no pod writes to it."}
                      podRevision: {type: string, maxLength: 253, description: The revision at which the PVC's pod has to come back.}
                      claimUID: {type: string, maxLength: 64, description: "UID of the PVC that is copied, read live or replaced."}
                      seLinuxLevel: {type: string, description: "In a live snapshot, the SELinux level of the pods that use the PVC."}
                      emptied: {type: boolean, description: The volume has no files although an earlier copy had some.}
                      keptRoute: {type: string, maxLength: 1024, description: "Why no reader pod could run, if the PVC was read under an exception in the schedule's upgradeExceptions."}
                      contentSum: {type: string, maxLength: 128, description: Checksum of the copy. A restore verifies it.}
                      volumeSnapshotClassName:
                        type: string
                        maxLength: 253
                        description: Name of the VolumeSnapshotClass. Not set for members of a VolumeGroupSnapshot.
                      creationTime: {type: string, format: date-time, description: When the VolumeSnapshot was taken.}
                      readyToUse: {type: boolean, description: Whether the VolumeSnapshot is ready to use.}
                      deletedWithVolume: {type: boolean, description: The storage has deleted the snapshot together with the PVC's volume.}
                      restoreSize: {type: string, maxLength: 64, description: Minimum size of a restored volume.}
                      error: {type: string, maxLength: 32768, description: Latest error of the VolumeSnapshot.}
                      claim:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        description: Labels, annotations and spec of the PVC.
                excludedVolumes:
                  type: array
                  maxItems: 1024
                  description: >-
                    Volumes that are not in this snapshot. Only a missing PVC makes it partial. A PVC with the reason
                    ClaimNeverBound or ClaimNeverCreated has no data, and one with ExcludedByLabel, EphemeralVolume or
                    ClaimDeleted is excluded.
                  items:
                    type: object
                    required: [name, reason, message]
                    properties:
                      name: {type: string, maxLength: 253, description: Name of the PVC or of the volume in the pods.}
                      reason: {type: string, maxLength: 64, description: Why the volume was excluded.}
                      message: {type: string, maxLength: 32768, description: "Explains the reason, and what to do about it."}
                      claim:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        description: Labels, annotations and spec of a PVC that was never bound.
                preHooks:
                  type: array
                  maxItems: 2000
                  description: >-
                    Actions to run before the snapshot: commands in pods, or a freeze by the guest agent of a VM.
                  items:
                    type: object
                    properties:
                      virtualMachineName: {type: string, maxLength: 253}
                      podName: {type: string, maxLength: 253}
                      containerName: {type: string, maxLength: 253}
                      command:
                        type: array
                        maxItems: 1024
                        items: {type: string, maxLength: 65536}
                      onError: {type: string, enum: [Fail, Continue]}
                      timeoutSeconds: {type: integer, format: int64, minimum: 1}
                postHooks:
                  type: array
                  maxItems: 2000
                  description: >-
                    Actions to run after the snapshot: commands in pods, or a thaw by the guest agent of a VM.
                  items:
                    type: object
                    properties:
                      virtualMachineName: {type: string, maxLength: 253}
                      podName: {type: string, maxLength: 253}
                      containerName: {type: string, maxLength: 253}
                      command:
                        type: array
                        maxItems: 1024
                        items: {type: string, maxLength: 65536}
                      onError: {type: string, enum: [Fail, Continue]}
                      timeoutSeconds: {type: integer, format: int64, minimum: 1}
                references:
                  type: array
                  maxItems: 256
                  description: >-
                    Secrets, ConfigMaps and ServiceAccounts that the workload needs. Only their names are recorded.
                  items:
                    type: object
                    required: [kind, name]
                    properties:
                      kind: {type: string, maxLength: 64}
                      name: {type: string, maxLength: 253}
                revisions:
                  type: array
                  maxItems: 2
                  description: The ControllerRevisions that contain the instance type and preference of a VM.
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
                  description: Manifest of the workload at the time of the snapshot, with the pod template that its pods ran.
                canaryTemplate:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  description: In an undo snapshot, the newer pod template of a StatefulSet with a partitioned rollout.
                conditions:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  description: >-
                    The Ready condition reports whether the snapshot can be restored. Scheduled reports whether a
                    schedule has a recent, complete snapshot. Reconciling is present while work is in progress, and
                    Stalled after a failure.
                    WorkloadReady reports whether the pods that were Ready before a stop are Ready again, and is
                    False while a failed post-snapshot hook may have left them frozen. Queued is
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

# SPDX-License-Identifier: Apache-2.0
# WorkloadSnapshot: all volumes of a workload, taken together, with what is needed to restore it.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: workloadsnapshots.protection.decant.dev
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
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
        - {name: Frozen, type: number, jsonPath: .status.frozenSeconds, priority: 1}
        - {name: Message, type: string, jsonPath: ".status.conditions[?(@.type=='Ready')].message", priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Last-Success, type: date, jsonPath: .status.lastSuccessfulTime}
        - {name: Scheduled, type: string, jsonPath: ".status.conditions[?(@.type=='Scheduled')].reason"}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A snapshot of all volumes of a workload in the same namespace, with the definitions that are needed to
            restore it.
          required: [spec]
          properties:
            spec:
              type: object
              required: [source]
              x-kubernetes-validations:
                - rule: has(self.schedule) == has(oldSelf.schedule)
                  message: schedule cannot be added or removed; create another WorkloadSnapshot
                - rule: has(self.schedule) || !has(self.snapshotsToKeep)
                  message: snapshotsToKeep is for snapshots on schedule; expected schedule as well
                - rule: has(self.schedule) || !(has(self.retention) || has(self.timeZone) || has(self.backupRequest))
                  message: retention, timeZone and backupRequest are for snapshots on schedule; expected schedule as well
                - rule: "!has(self.retention) || !has(self.ttlSeconds)"
                  message: ttlSeconds would delete what retention keeps; expected one of them
                - rule: "!has(self.schedule) || !has(self.hold)"
                  message: hold is for one snapshot; set it on a snapshot that the schedule has taken
              properties:
                source:
                  type: object
                  description: The workload. It cannot be changed.
                  required: [kind]
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: source cannot be changed; create another WorkloadSnapshot
                    - rule: "has(self.names) && self.kind == 'PersistentVolumeClaim' ? !has(self.name) && !has(self.selector) : has(self.name) != has(self.selector)"
                      message: "missing source: expected either name or selector, or names"
                    - rule: "!has(self.names) || has(self.name) || self.kind == 'PersistentVolumeClaim'"
                      message: names are those of claims; expected kind PersistentVolumeClaim
                    - rule: "!has(self.selector) || self.kind == 'PersistentVolumeClaim'"
                      message: selector selects claims; expected kind PersistentVolumeClaim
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
                      description: "API group of the workload, without a version. Default: that of the kind."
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
                      description: "Instead of a name: these claims. With a workload: further claims."
                    selector:
                      type: object
                      description: >-
                        Instead of a name: all claims with these labels. An empty selector takes all claims of the
                        namespace.
                      properties:
                        matchLabels:
                          type: object
                          maxProperties: 32
                          description: Labels and their values.
                          additionalProperties: {type: string, maxLength: 63}
                        matchExpressions:
                          type: array
                          maxItems: 16
                          description: Conditions on labels.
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
                deadlineSeconds:
                  type: integer
                  format: int64
                  minimum: 1
                  maximum: 86400
                  default: 300
                  description: >-
                    The snapshot fails if the volumes are not taken within this time. Copying the data elsewhere, which
                    some storage does afterwards, may take longer: see readyTimeoutSeconds.
                readyTimeoutSeconds:
                  type: integer
                  format: int64
                  minimum: 1
                  description: >-
                    The snapshot fails if its volumes are taken, and cannot be read this long after it began. Default:
                    86400, one day.
                ttlSeconds:
                  type: integer
                  format: int64
                  minimum: 1
                  description: >-
                    The snapshot is deleted when so much time has passed since it was created, with its VolumeSnapshots.
                    It stays while it is being restored or exported, and if it is a schedule's last copy of a claim.
                    Default: it stays until you delete it.
                schedule:
                  type: string
                  minLength: 1
                  maxLength: 256
                  description: >-
                    Take snapshots at these times instead of one now, as in a CronJob: five fields, or a word such as
                    @daily or @every 12h. Each is a WorkloadSnapshot with this name and the time in UTC.
                timeZone:
                  type: string
                  minLength: 1
                  maxLength: 64
                  description: "Of schedule and retention, such as Europe/Berlin. Default: UTC."
                backupRequest:
                  type: string
                  minLength: 1
                  maxLength: 253
                  description: >-
                    With schedule: any text. Each time it changes, one snapshot is taken at once, even with suspend, and the
                    schedule's VolumeExports store it.
                hold: {type: boolean, description: "Neither retention nor ttlSeconds deletes this snapshot."}
                suspend: {type: boolean, description: "With schedule: take none for now."}
                snapshotsToKeep:
                  type: integer
                  format: int32
                  minimum: 1
                  description: >-
                    With schedule: how many complete snapshots to keep. The oldest are deleted first, but never the
                    last copy of a claim. Default: all, or with retention 1.
                retention:
                  type: object
                  description: >-
                    With schedule: also keep the first complete snapshot of each of the latest days, weeks, months and years.
                    Only periods
                    that have one count. They begin in the schedule's timeZone, and weeks on Monday.
                  x-kubernetes-validations:
                    - rule: has(self.daily) || has(self.weekly) || has(self.monthly) || has(self.yearly)
                      message: expected at least one of daily, weekly, monthly and yearly
                  properties:
                    daily: {type: integer, minimum: 1, maximum: 100, description: Of how many days.}
                    weekly: {type: integer, minimum: 1, maximum: 110, description: Of how many weeks.}
                    monthly: {type: integer, minimum: 1, maximum: 120, description: Of how many months.}
                    yearly: {type: integer, minimum: 1, maximum: 50, description: Of how many years.}
                freezeTimeoutSeconds:
                  type: integer
                  format: int64
                  minimum: 1
                  maximum: 3600
                  default: 60
                  description: >-
                    The longest time between the hooks before the snapshot and those after it. When it is over, the hooks
                    after it run, even if not all volumes are taken. A virtual machine is frozen no longer than this.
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
                  description: How far the snapshot is.
                readyToUse: {type: boolean, description: Whether the snapshot is complete and can be restored.}
                startTime: {type: string, format: date-time, description: When it began.}
                creationTime: {type: string, format: date-time, description: When the last volume was taken.}
                lastScheduleTime: {type: string, format: date-time, description: When the last snapshot was due.}
                lastSuccessfulTime:
                  type: string
                  format: date-time
                  description: Of a schedule, when its latest snapshot was taken that has all claims and can be restored.
                overdueTime:
                  type: string
                  format: date-time
                  description: Of a schedule, from when on the next complete snapshot is overdue.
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
                  description: Of a schedule, the latest spec.backupRequest that it has taken up.
                  required: [name]
                  properties:
                    name: {type: string, maxLength: 253, description: Its text.}
                    snapshotName:
                      type: string
                      maxLength: 253
                      description: The snapshot for it. Not set if the schedule was created suspended, and with this request.
                startingSnapshot: {type: string, maxLength: 253, description: "Of a schedule, the snapshot that it is creating."}
                adoptedUntil:
                  type: string
                  format: date-time
                  description: >-
                    Of a schedule. Snapshots without status.schedule count as its own if they were created until then, and
                    have its source, its label and a name with a time.
                schedule:
                  type: object
                  description: The schedule that has taken this snapshot.
                  required: [uid, number]
                  properties:
                    uid: {type: string, maxLength: 64, description: Its UID.}
                    number: {type: integer, format: int64, minimum: 1, description: Later snapshots have higher numbers.}
                    request: {type: string, maxLength: 253, description: The backupRequest for which it was taken.}
                pendingThaws:
                  type: array
                  maxItems: 2000
                  description: Pods or virtual machines that may still be frozen, and whose hook after the snapshot is repeated.
                  items:
                    type: object
                    required: [name, message]
                    properties:
                      name: {type: string, maxLength: 253, description: The pod or the virtual machine.}
                      preHookDeadline:
                        type: string
                        format: date-time
                        description: Set while the hook before the snapshot may still be running. The end of its time-out.
                      message: {type: string, maxLength: 1024, description: Why it is listed.}
                frozenSince: {type: string, format: date-time, description: Since when hooks or the guest agent hold the workload.}
                frozenSeconds: {type: number, description: For how long hooks or the guest agent held the workload.}
                sourceUID: {type: string, maxLength: 64, description: UID of the workload.}
                sourceIndications:
                  type: array
                  maxItems: 16
                  description: What to know about the data before you restore it.
                  items:
                    type: object
                    required: [indication, message]
                    properties:
                      indication:
                        type: string
                        maxLength: 64
                        description: >-
                          Online: pods were using the volumes, and had no hook. Hooks: commands ran in the pods.
                          HooksNotAllowed, PreHookFailed, PostHookFailed, QuiesceTimeout: something was wrong with them.
                          GuestAgent, NoGuestAgent, Paused, Stopped: how a virtual machine was. PartialSnapshot: volumes
                          are missing, see excludedVolumes. ReferencesNotIncluded: of Secrets, ConfigMaps and
                          ServiceAccounts there are only the names, see references. InstanceTypeNotIncluded: see revisions.
                      message: {type: string, maxLength: 32768, description: What it means here.}
                volumeGroupSnapshot:
                  type: object
                  description: >-
                    Whether all volumes are taken in the same moment, by one VolumeGroupSnapshot, and why not.
                  required: [used]
                  properties:
                    used:
                      type: boolean
                      description: >-
                        True: there is one. False: there is a VolumeSnapshot of each volume, and they are taken one after
                        the other.
                    name: {type: string, maxLength: 253, description: The VolumeGroupSnapshot.}
                    volumeGroupSnapshotClassName: {type: string, maxLength: 253, description: Its class.}
                    reason:
                      type: string
                      maxLength: 64
                      description: >-
                        Why there is none: OneVolume, NoVolumeGroupSnapshots, SeveralDrivers, NoGroupSnapshotClass,
                        SeveralGroupSnapshotClasses, GroupSnapshotFailed.
                    message: {type: string, maxLength: 32768, description: Why not and what to do about it.}
                volumes:
                  type: array
                  maxItems: 256
                  description: The volumes of this snapshot.
                  items:
                    type: object
                    required: [claimName, volumeSnapshotName]
                    properties:
                      claimName: {type: string, maxLength: 253, description: The claim.}
                      volumeSnapshotName: {type: string, maxLength: 253, description: The VolumeSnapshot of it.}
                      volumeSnapshotClassName:
                        type: string
                        maxLength: 253
                        description: Class of the VolumeSnapshot. One of a VolumeGroupSnapshot has none.
                      creationTime: {type: string, format: date-time, description: When the volume was taken.}
                      readyToUse: {type: boolean, description: Whether the VolumeSnapshot can be read.}
                      restoreSize: {type: string, maxLength: 64, description: The least size of a restored volume.}
                      error: {type: string, maxLength: 32768, description: Latest error of the VolumeSnapshot.}
                      claim:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        description: Labels, annotations and spec of the claim.
                excludedVolumes:
                  type: array
                  maxItems: 1024
                  description: Volumes that are not in this snapshot.
                  items:
                    type: object
                    required: [name, reason, message]
                    properties:
                      name: {type: string, maxLength: 253, description: Name of the claim or of the volume in the pods.}
                      reason: {type: string, maxLength: 64, description: Why not.}
                      message: {type: string, maxLength: 32768, description: Why not and what to do about it.}
                preHooks:
                  type: array
                  maxItems: 2000
                  description: >-
                    What runs before the volumes are taken: commands in pods, or the guest agent of a virtual machine.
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
                    What runs after the volumes are taken: commands in pods, or the guest agent of a virtual machine.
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
                  description: Of a virtual machine, the ControllerRevisions with its instance type and its preference.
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
                  description: The workload as it was.
                conditions:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  description: >-
                    Ready: whether the snapshot can be restored, and why not. Scheduled: whether a schedule has a recent,
                    complete snapshot, and why not.
                    Reconciling or Stalled is present while the object is in progress or has failed.
                  items:
                    type: object
                    required: [type, status, lastTransitionTime, reason, message]
                    properties:
                      type: {type: string, maxLength: 316}
                      status: {type: string, enum: ["True", "False", Unknown]}
                      lastTransitionTime: {type: string, format: date-time}
                      reason: {type: string, maxLength: 1024}
                      message: {type: string, maxLength: 32768}

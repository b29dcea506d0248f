# SPDX-License-Identifier: Apache-2.0
# WorkloadRestore: a workload and its volumes become what they were in a WorkloadSnapshot.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: workloadrestores.protection.decant.dev
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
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
            Restores a workload and its volumes from a WorkloadSnapshot of the same namespace. Deleting it afterwards
            deletes no data.
          required: [spec]
          properties:
            spec:
              type: object
              description: It cannot be changed.
              required: [target, snapshotName]
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: spec cannot be changed; create another WorkloadRestore
              properties:
                target:
                  type: object
                  description: >-
                    What to restore. With the name of the snapshot's source, that is replaced. With another name, a new
                    workload is created, which does not run until you start it.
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
                      description: "API group of the target, without a version. Default: that of the kind."
                    kind:
                      type: string
                      enum: [VirtualMachine, StatefulSet, Deployment, PersistentVolumeClaim]
                      description: >-
                        Kind of the target: that of the snapshot's source, or PersistentVolumeClaim to restore claims
                        alone.
                    name:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: "Name of the target. Default for PersistentVolumeClaim: all claims of the snapshot."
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
                targetReadinessPolicy:
                  type: string
                  enum: [FailImmediate, StopTarget]
                  default: FailImmediate
                  description: >-
                    If the target runs. FailImmediate: the restore is refused. StopTarget: the target is stopped when all
                    data is copied, and started again afterwards.
                storageClassName:
                  type: string
                  minLength: 1
                  maxLength: 253
                  description: "Storage class of the restored volumes. Default: as in the snapshot."
                undo:
                  type: object
                  default: {}
                  description: >-
                    The WorkloadSnapshot that is taken of the old claims when the target has stopped. Restoring it undoes
                    this restore.
                  properties:
                    policy:
                      type: string
                      enum: [IfPossible, Required, Never]
                      default: IfPossible
                      description: >-
                        IfPossible: where it cannot be taken, the restore goes on with a warning. Required: it fails then,
                        and all is as before. Never: none is taken.
                    timeoutSeconds:
                      type: integer
                      format: int64
                      minimum: 1
                      maximum: 86400
                      default: 120
                      description: How long the stopped target waits for the snapshot to be ready.
                    ttlSeconds:
                      type: integer
                      format: int64
                      minimum: 1
                      default: 86400
                      description: The snapshot is deleted after this time, but not before the restore has ended.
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
                  description: How far the restore is.
                startTime: {type: string, format: date-time, description: When it began.}
                restoreTime: {type: string, format: date-time, description: When it was complete.}
                replacing:
                  type: boolean
                  description: All data is copied, and the old claims are being replaced.
                undo:
                  type: object
                  description: The snapshot of the old claims. Not set if there is no data to replace.
                  required: [phase, snapshotName]
                  properties:
                    phase:
                      type: string
                      enum: [Taking, Ready, Skipped]
                      description: "Ready: it has what was replaced, until its ttlSeconds are over. Skipped: there is none."
                    snapshotName: {type: string, maxLength: 253, description: Name of the WorkloadSnapshot.}
                    startTime: {type: string, format: date-time, description: When it began.}
                    message: {type: string, maxLength: 32768, description: Why it was skipped.}
                targetUID: {type: string, maxLength: 64, description: UID of the target that existed when the restore began. No other one is changed.}
                stopped:
                  type: boolean
                  description: The restore has stopped the target, and has not started it again yet.
                whenScaled:
                  type: string
                  enum: [Delete]
                  description: >-
                    The StatefulSet had persistentVolumeClaimRetentionPolicy.whenScaled: Delete. It has Retain while it is stopped.
                replicas: {type: integer, format: int64, minimum: 0, description: How many pods the target had.}
                runStrategy: {type: string, maxLength: 64, description: Run strategy that a virtual machine had.}
                volumes:
                  type: array
                  maxItems: 256
                  description: The restored volumes.
                  items:
                    type: object
                    required: [claimName, copyName, volumeSnapshotName]
                    properties:
                      claimName: {type: string, maxLength: 253, description: The claim.}
                      copyName: {type: string, maxLength: 253, description: The claim that is filled first.}
                      volumeSnapshotName: {type: string, maxLength: 253, description: Where the data comes from.}
                      volumeName: {type: string, maxLength: 253, description: The new PersistentVolume.}
                      reclaimPolicy: {type: string, maxLength: 64, description: Reclaim policy of that.}
                      replacedUID: {type: string, maxLength: 64, description: UID of the claim that is replaced. No other one is deleted.}
                      nearClaim: {type: string, maxLength: 253, description: The new volume is created where the volume of this claim is.}
                      replica: {type: integer, format: int64, minimum: 0, description: Volumes with the same number are created on the same node.}
                      restoreSize: {type: string, maxLength: 64, description: The least size of the volume.}
                      claim:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        description: Labels, annotations and spec of the claim.
                warning: {type: string, maxLength: 512, description: What a copy of a virtual machine cannot have of the original.}
                claimsNotRestored:
                  type: array
                  maxItems: 256
                  description: Claims of the workload that are not in the snapshot, and stay as they are.
                  items: {type: string, maxLength: 1024}
                missing:
                  type: array
                  maxItems: 256
                  description: Secrets, ConfigMaps and ServiceAccounts that the workload needs, and that did not exist.
                  items:
                    type: object
                    required: [kind, name]
                    properties:
                      kind: {type: string, maxLength: 64}
                      name: {type: string, maxLength: 253}
                revisions:
                  type: array
                  maxItems: 2
                  description: Of a virtual machine, the ControllerRevisions that are created for its instance type and its preference.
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
                  description: The workload as it will be.
                conditions:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  description: >-
                    Complete: whether all is restored, and what is missing.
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

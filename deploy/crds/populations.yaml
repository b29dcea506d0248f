# SPDX-License-Identifier: Apache-2.0
# Population: the progress of one claim. Decant creates it with the name of the claim, which owns it.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: populations.populator.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: populator.cdi.kubevirt.io
  names:
    kind: Population
    listKind: PopulationList
    plural: populations
    singular: population
    shortNames: [popn]
    categories: [decant]
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Progress, type: string, jsonPath: .status.progress}
        - {name: Rate, type: string, jsonPath: .status.rate}
        - {name: Node, type: string, jsonPath: .status.node}
        - {name: Reason, type: string, jsonPath: ".status.conditions[?(@.type=='Populated')].reason"}
        - {name: Attempt, type: integer, jsonPath: .status.attempt, priority: 1}
        - {name: Strategy, type: string, jsonPath: .status.strategy, priority: 1}
        - {name: Digest, type: string, jsonPath: .status.digest, priority: 1}
        - {name: Message, type: string, jsonPath: ".status.conditions[?(@.type=='Populated')].message", priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A Population reports the progress of populating the PVC with the same name. Decant creates it, and
            it is deleted with the PVC. Editing it has no effect.
          properties:
            status:
              type: object
              properties:
                phase:
                  type: string
                  enum: [Pending, Resolving, Provisioning, Filling, Rebinding, Succeeded, Failed]
                  description: Current step.
                progress:
                  type: string
                  maxLength: 16
                  description: Percentage of the data that is written and flushed.
                bytesDone:
                  type: integer
                  format: int64
                  minimum: 0
                  description: Bytes that are written and flushed.
                bytesTotal: {type: integer, format: int64, minimum: 0, description: Bytes to write.}
                filesDone: {type: integer, format: int64, minimum: 0, description: Number of files written. Set only with contentType files.}
                filesTotal: {type: integer, format: int64, minimum: 0, description: Number of files to write. Set only with contentType files.}
                filesNotVerified: {type: integer, format: int64, minimum: 0, description: Number of written files for which the source provided no checksum.}
                leftOut: {type: string, maxLength: 1024, description: "What the volume lacks or stores differently from the source, such as owners or ACLs that its storage does not support."}
                rate: {type: string, maxLength: 32, description: Current transfer rate.}
                node: {type: string, maxLength: 253, description: Node on which the volume is populated.}
                failedWith:
                  type: object
                  description: >-
                    In the phase Failed, the inputs of the attempt that failed. If they have changed since, a new
                    attempt is about to start.
                  properties:
                    retry: {type: string, description: Value of the PVC's retry annotation.}
                    sourceGeneration: {type: integer, format: int64, description: Generation of the data source.}
                    secretVersions:
                      type: string
                      description: Hash of the resource versions of the Import's Secrets and ConfigMaps.
                attempt:
                  type: integer
                  format: int64
                  minimum: 0
                  description: Number of the attempt, starting with 1.
                lastProgressTime:
                  type: string
                  format: date-time
                  description: >-
                    When data was last read, written or verified. An attempt that keeps starting over without getting
                    further stops counting as progress.
                failingSince:
                  type: string
                  format: date-time
                  description: >-
                    Time since which Decant has been retrying without progress. Absent while the PVC progresses or
                    waits for a user.
                lastError:
                  type: string
                  maxLength: 32768
                  description: >-
                    Latest error and what to do about it. It remains after a successful retry.
                strategy:
                  type: string
                  enum: [csi, copy]
                  description: How the data is cloned. Set only for a Clone.
                strategyReason:
                  type: string
                  maxLength: 1024
                  description: Why this clone strategy was chosen.
                digest:
                  type: string
                  maxLength: 160
                  description: Checksum of the source file as ALGORITHM:HEX.
                digestInherited:
                  type: boolean
                  description: >-
                    True if the digest was computed when the cached volume was populated, rather than from this
                    PVC's data.
                error:
                  type: object
                  description: >-
                    Machine-readable details of the error in the Populated condition, if there is one.
                  properties:
                    reason: {type: string, maxLength: 1024, description: "Type of the error, such as SourceNotFound."}
                    message: {type: string, maxLength: 32768, description: Cause of the error.}
                    remedy:
                      type: string
                      maxLength: 64
                      description: >-
                        The action required: Retry (Decant retries), CorrectSource, CorrectAccess, CorrectSpec,
                        CorrectContent, CorrectStorage or UseLargerVolume. Later versions may add values.
                    httpStatus: {type: integer, description: HTTP status code of the response that caused the error.}
                    problem:
                      type: string
                      maxLength: 64
                      description: Code of a common mistake, such as WrongURL, WrongCredentials or UntrustedCA.
                    checksumDiffers: {type: boolean, description: True if the source does not match the expected checksum.}
                    refusedBy:
                      type: string
                      maxLength: 253
                      description: >-
                        The CSI driver that failed to provide the volume to the node agent. The reason
                        Unavailable means that its node plugin is not responding.
                conditions:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  description: >-
                    The Populated condition reports whether the PVC is populated, or what it is waiting for.
                    Reconciling is present while work is in progress, and Stalled after a failure. Prepared is True while an
                    exact Clone waits only for its source. It is False while the CSI driver is still creating the
                    volume (DriverWorking), or if a worker or reader pod cannot run (DryRunRejected).
                  items:
                    type: object
                    required: [type, status, lastTransitionTime, reason, message]
                    properties:
                      type: {type: string, maxLength: 316}
                      status: {type: string, enum: ["True", "False", Unknown]}
                      observedGeneration: {type: integer, format: int64, minimum: 0}
                      lastTransitionTime: {type: string, format: date-time}
                      reason: {type: string, maxLength: 1024}
                      message: {type: string, maxLength: 32768}

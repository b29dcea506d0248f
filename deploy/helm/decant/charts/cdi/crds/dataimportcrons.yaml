# SPDX-License-Identifier: Apache-2.0
# DataImportCron: an image that is imported again when its source has a new version, as CDI (cdi.kubevirt.io) defines it.
# The status is a subresource, which it is not in CDI: whoever may write a DataImportCron cannot say what was imported.
#
# The spec has no defaults, and fields that are not known here stay: KubeVirt's operator for templates compares the spec
# with its own, and deletes and creates the object as long as they differ.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: dataimportcrons.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/served-by: decant}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: cdi.kubevirt.io
  names:
    kind: DataImportCron
    listKind: DataImportCronList
    plural: dataimportcrons
    singular: dataimportcron
    shortNames: [dic, dics]
    categories: [all]
  scope: Namespaced
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Schedule, type: string, jsonPath: .spec.schedule}
        - {name: DataSource, type: string, jsonPath: .spec.managedDataSource}
        - {name: UpToDate, type: string, jsonPath: ".status.conditions[?(@.type=='UpToDate')].status"}
        - {name: Reason, type: string, jsonPath: ".status.conditions[?(@.type=='UpToDate')].reason"}
        - {name: Image, type: string, jsonPath: .status.lastImportedPVC.name}
        - {name: Imported, type: date, jsonPath: .status.lastImportTimestamp}
        - {name: Message, type: string, jsonPath: ".status.conditions[?(@.type=='UpToDate')].message", priority: 1}
        - {name: Polled, type: date, jsonPath: .status.lastExecutionTimestamp, priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A DataImportCron imports an image, and imports it again whenever its source changes. A DataSource points
            to the latest complete import.
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 63
              message: the name is too long; expected at most 63 characters
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              required: [template, schedule, managedDataSource]
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: spec cannot be changed; delete the DataImportCron and create it again
              properties:
                schedule:
                  type: string
                  maxLength: 256
                  description: >-
                    When to poll the source, in UTC. The syntax is that of a CronJob: five fields, or a macro such
                    as @daily or @every 12h. If empty, the source is polled once, and then only when the annotation
                    cdi.kubevirt.io/storage.import.nextCronTime requests it.
                managedDataSource:
                  type: string
                  minLength: 1
                  maxLength: 63
                  description: >-
                    Name of the DataSource that points to the latest image. It is created if it does not exist. Its
                    name is also the prefix of the images' names.
                importsToKeep:
                  type: integer
                  format: int32
                  minimum: 0
                  description: >-
                    Number of images to keep, including the current one. The images that were superseded first are
                    deleted first. Default: 3.
                garbageCollect:
                  type: string
                  enum: [Outdated, Never]
                  description: >-
                    Whether to delete outdated images. Set it to Never to keep all images. Default: Outdated.
                retentionPolicy:
                  type: string
                  enum: [All, None]
                  description: >-
                    What to keep when the DataImportCron is deleted. All: the images and the DataSource. None:
                    nothing. Default: All.
                serviceAccountName:
                  type: string
                  maxLength: 253
                  description: >-
                    The ServiceAccount whose permissions are checked if the source is a PVC in another namespace.
                    Default: default.
                template:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  description: >-
                    Template for the DataVolume of each image. Labels and annotations in its metadata are copied.
                  required: [spec]
                  properties:
                    spec:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      description: The spec of the DataVolume.
                      x-kubernetes-validations:
                        - rule: has(self.source)
                          message: "missing source: expected spec.template.spec.source"
                        - rule: "!has(self.sourceRef)"
                          message: sourceRef is not supported in a DataImportCron; use source
                        - rule: "!has(self.checkpoints) && (!has(self.finalCheckpoint) || !self.finalCheckpoint)"
                          message: checkpoints are not supported in a DataImportCron
                      properties:
                        checkpoints: {type: array, maxItems: 64, items: {type: object, x-kubernetes-preserve-unknown-fields: true}, description: Not supported.}
                        finalCheckpoint: {type: boolean, description: Not supported.}
                        sourceRef:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          description: Not supported.
                        source:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          description: "What to import: exactly one of registry, http, s3, gcs and pvc."
                          x-kubernetes-validations:
                            - rule: >-
                                [has(self.registry), has(self.http), has(self.s3), has(self.gcs),
                                has(self.pvc)].filter(x, x).size() == 1
                              message: "missing source: expected exactly one of registry, http, s3, gcs, pvc"
                          properties:
                            registry:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              description: A disk in a container image. Each version is imported by its digest.
                              x-kubernetes-validations:
                                - rule: has(self.url) != has(self.imageStream)
                                  message: "expected spec.template.spec.source.registry.url: docker://HOST/NAME:TAG"
                              properties:
                                imageStream:
                                  type: string
                                  maxLength: 512
                                  description: >-
                                    An OpenShift ImageStream. The field is accepted so that existing manifests can
                                    be applied, but nothing is imported, as the UpToDate condition reports.
                                url:
                                  type: string
                                  maxLength: 2048
                                  description: docker://HOST/NAME:TAG.
                                  x-kubernetes-validations:
                                    - rule: self.startsWith('docker://')
                                      message: "url cannot be used; expected docker://HOST/NAME:TAG"
                            http:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              description: >-
                                A file on a web server. Decant detects new versions by the ETag, or by the
                                modification date if there is no ETag.
                            s3: {type: object, x-kubernetes-preserve-unknown-fields: true, description: An object in S3.}
                            gcs:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              description: An object in Google Cloud Storage.
                            pvc:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              description: >-
                                A PVC to clone. It is cloned again whenever it is deleted and recreated, regardless
                                of the schedule.
                              required: [name]
                              properties:
                                namespace:
                                  type: string
                                  maxLength: 63
                                  description: >-
                                    Namespace of the PVC. To clone from another namespace, serviceAccountName needs
                                    permission to create datavolumes/source there.
                                name: {type: string, minLength: 1, maxLength: 253, description: Name of the object.}
            status:
              type: object
              default: {observedGeneration: 0} # so that a new object does not look healthy
              description: State of the imports, as reported by Decant.
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the object that this status describes.
                sourceFormat: {type: string, maxLength: 16, description: "How images are stored: as PVCs (pvc) or as VolumeSnapshots (snapshot)."}
                currentImports:
                  type: array
                  maxItems: 16
                  description: The image of the latest version, complete or not.
                  items:
                    type: object
                    required: [DataVolumeName, Digest]
                    properties:
                      DataVolumeName: {type: string, maxLength: 253}
                      Digest: {type: string, maxLength: 160}
                lastImportedPVC:
                  type: object
                  description: The PVC of the last complete image.
                  properties:
                    namespace: {type: string, maxLength: 63, description: Namespace of the object.}
                    name: {type: string, maxLength: 253, description: Name of the object.}
                lastImportTimestamp: {type: string, format: date-time, description: When the last import completed.}
                lastExecutionTimestamp:
                  type: string
                  format: date-time
                  description: When the source was last polled successfully.
                conditions:
                  type: array
                  maxItems: 16
                  description: >-
                    The UpToDate condition reports whether the latest version is imported, and Progressing whether
                    an import is running. SettingsIgnored lists any fields that have no effect. Reconciling is
                    present while work is in progress, and Stalled after a failure.
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: {type: string, maxLength: 316}
                      status: {type: string, maxLength: 16}
                      reason: {type: string, maxLength: 1024}
                      message: {type: string, maxLength: 32768}
                      lastTransitionTime: {type: string, format: date-time}
                      lastHeartbeatTime: {type: string, format: date-time}

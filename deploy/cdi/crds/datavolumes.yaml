# SPDX-License-Identifier: Apache-2.0
# DataVolume: a claim and its source in one object, as CDI (cdi.kubevirt.io) defines it. Fields that Decant does not
# support yet are in the schema, so that they are refused by name and not dropped without a word.
#
# Texts such as "Missing Data volume PVC" are those that clients of CDI look for.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: datavolumes.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/served-by: decant}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: cdi.kubevirt.io
  names:
    kind: DataVolume
    listKind: DataVolumeList
    plural: datavolumes
    singular: datavolume
    shortNames: [dv, dvs]
    categories: [all]
  scope: Namespaced
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Progress, type: string, jsonPath: .status.progress}
        - {name: Restarts, type: integer, jsonPath: .status.restartCount}
        - {name: Message, type: string, jsonPath: ".status.conditions[?(@.type=='Running')].message", priority: 1}
        - {name: Claim, type: string, jsonPath: ".status.conditions[?(@.type=='Bound')].message", priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A DataVolume describes a PVC and the source of its data. Decant creates a PVC with the same name and
            populates it. Deleting the DataVolume deletes the PVC.
          required: [spec]
          properties:
            spec:
              type: object
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: spec cannot be changed; delete the DataVolume and create it again
                - rule: has(self.pvc) || has(self.storage)
                  message: "Missing Data volume PVC: expected spec.storage or spec.pvc"
                - rule: "!(has(self.pvc) && has(self.storage))"
                  message: "Duplicate storage definition: spec has both storage and pvc; keep one"
                - rule: >-
                    [has(self.source), has(self.sourceRef), has(self.pvc) && (has(self.pvc.dataSourceRef) || has(self.pvc.dataSource)),
                    has(self.storage) && (has(self.storage.dataSourceRef) || has(self.storage.dataSource))].filter(x, x).size() == 1
                  message: >-
                    Data volume should have either Source or SourceRef: expected one of spec.source, spec.sourceRef and
                    dataSourceRef in spec.storage or spec.pvc
                - rule: "!(has(self.source) && has(self.source.blank) && has(self.contentType) && self.contentType == 'archive')"
                  message: SourceType cannot be blank and the contentType be archive
                - rule: "!(has(self.source) && has(self.source.registry) && has(self.contentType) && self.contentType == 'archive')"
                  message: contentType archive cannot be combined with registry, which holds disk images
                - rule: "!(has(self.contentType) && self.contentType == 'archive' && (has(self.pvc) && has(self.pvc.volumeMode) && self.pvc.volumeMode == 'Block' || has(self.storage) && has(self.storage.volumeMode) && self.storage.volumeMode == 'Block'))"
                  message: contentType archive needs volumeMode Filesystem
                - rule: "!has(self.checkpoints) || self.checkpoints.size() == 0"
                  message: checkpoints are not supported; they are for imports from vSphere and oVirt
                - rule: "!has(self.finalCheckpoint) || !self.finalCheckpoint"
                  message: finalCheckpoint is not supported; it is for imports from vSphere and oVirt
                - rule: "!has(self.serviceAccountName) || self.serviceAccountName == ''"
                  message: >-
                    serviceAccountName is not supported; for a registry that requires credentials, use
                    source.registry.secretRef
                - rule: "!has(self.preallocation) || !self.preallocation || has(self.source) || has(self.sourceRef)"
                  message: preallocation is not supported with dataSourceRef; set it in the Import, Clone or Upload
                - rule: >-
                    !has(self.pvc) || has(self.pvc.resources) && has(self.pvc.resources.requests) &&
                    has(self.pvc.resources.requests.storage)
                  message: "PVC size is missing: expected spec.pvc.resources.requests.storage"
                - rule: >-
                    !has(self.storage) || has(self.sourceRef) || has(self.source) && !has(self.source.upload) && !has(self.source.blank) &&
                    !(has(self.contentType) && self.contentType == 'archive') || has(self.storage.resources) && has(self.storage.resources.requests) &&
                    has(self.storage.resources.requests.storage)
                  message: >-
                    PVC size is missing: expected spec.storage.resources.requests.storage; only disk images and clones
                    have a size of their own
              properties:
                contentType:
                  type: string
                  enum: [kubevirt, archive]
                  description: >-
                    What the source contains. kubevirt: a disk image. archive: a tar archive, unpacked into
                    a Filesystem volume. Default: kubevirt.
                preallocation:
                  type: boolean
                  description: "Allocate all the space of the disk. Default: spec.config.preallocation of the CDI object."
                priorityClassName:
                  type: string
                  maxLength: 253
                  description: >-
                    The priority class of the worker pod, if the volume needs one. Classes that begin with
                    system- are not used.
                serviceAccountName: {type: string, maxLength: 253, description: Not supported.}
                finalCheckpoint: {type: boolean, description: Not supported.}
                checkpoints:
                  type: array
                  maxItems: 64
                  description: Not supported.
                  items:
                    type: object
                    properties:
                      previous: {type: string, maxLength: 253}
                      current: {type: string, maxLength: 253}
                sourceRef:
                  type: object
                  description: >-
                    A DataSource that points to the PVC or snapshot to clone. It is resolved when the PVC is
                    created, so later changes to it do not affect this DataVolume. Cannot be combined with source.
                  required: [kind, name]
                  x-kubernetes-validations:
                    - rule: self.kind == 'DataSource'
                      messageExpression: >-
                        'sourceRef kind "' + self.kind + '" is not supported; expected DataSource'
                      message: sourceRef kind is not supported; expected DataSource
                  properties:
                    kind: {type: string, maxLength: 63, description: Must be DataSource.}
                    namespace:
                      type: string
                      maxLength: 63
                      description: >-
                        Namespace of the DataSource. You need permission to clone from another namespace. Default:
                        the namespace of the DataVolume.
                    name: {type: string, minLength: 1, maxLength: 253, description: Name of the object.}
                source:
                  type: object
                  description: The data with which to populate the PVC. Specify exactly one source.
                  x-kubernetes-validations:
                    - rule: "!has(self.vddk)"
                      message: source vddk (vSphere) is not supported; export the disk and use source.http or source.upload
                    - rule: "!has(self.imageio)"
                      message: source imageio (oVirt) is not supported; export the disk and use source.http or source.upload
                    - rule: >-
                        [has(self.http), has(self.s3), has(self.gcs), has(self.registry), has(self.pvc),
                        has(self.snapshot), has(self.upload), has(self.blank), has(self.vddk),
                        has(self.imageio)].filter(x, x).size() > 0
                      message: >-
                        Data volume should have either Source or SourceRef: spec.source is empty; expected exactly
                        one of http, s3, gcs, registry, pvc, snapshot, upload, blank
                    - rule: >-
                        [has(self.http), has(self.s3), has(self.gcs), has(self.registry), has(self.pvc),
                        has(self.snapshot), has(self.upload), has(self.blank), has(self.vddk),
                        has(self.imageio)].filter(x, x).size() <= 1
                      message: "Multiple Data volume sources: keep one in spec.source"
                  properties:
                    http:
                      type: object
                      description: A file on a web server.
                      required: [url]
                      properties:
                        url:
                          type: string
                          maxLength: 2048
                          description: URL of the file, http:// or https://, without user name and password.
                          x-kubernetes-validations:
                            - rule: >-
                                isURL(self.trim()) && url(self.trim()).getScheme() in ['http', 'https'] && url(self.trim()).getHostname() != ''
                              messageExpression: >-
                                'spec.source Invalid source URL: "' + self + '"; expected http://HOST/PATH or https://HOST/PATH'
                              message: spec.source Invalid source URL; expected http://HOST/PATH or https://HOST/PATH
                            - rule: "!self.matches('^[^/?#]*://[^/?#]*@')"
                              message: >-
                                spec.source Invalid source URL: it contains a user name or password, which everyone
                                who can read this object could see; put them into a Secret and reference it in
                                secretRef
                        secretRef:
                          type: string
                          maxLength: 253
                          description: >-
                            Name of a Secret in this namespace with the keys accessKeyId (user name) and
                            secretKey (password).
                        certConfigMap:
                          type: string
                          maxLength: 253
                          description: >-
                            Name of a ConfigMap in this namespace with PEM-encoded CA certificates to trust instead
                            of the system's CAs.
                        extraHeaders:
                          type: array
                          maxItems: 16
                          description: 'HTTP headers to send, as "Name: value".'
                          items: {type: string, maxLength: 4096}
                        secretExtraHeaders:
                          type: array
                          maxItems: 16
                          description: >-
                            Names of Secrets in this namespace. Each value in them is an HTTP header.
                          items: {type: string, maxLength: 253}
                        checksum:
                          type: string
                          maxLength: 512
                          description: >-
                            Expected checksum of the file, as ALGORITHM:HEX with md5, sha1, sha256 or sha512.
                          x-kubernetes-validations:
                            - rule: >-
                                self.matches('^(md5:[0-9a-fA-F]{32}|sha1:[0-9a-fA-F]{40}|sha256:[0-9a-fA-F]{64}|sha512:[0-9a-fA-F]{128})$')
                              messageExpression: >-
                                'checksum "' + self + '" cannot be used; expected ALGORITHM:HEX with md5 (32 hex digits), sha1 (40), sha256 (64) or sha512 (128)'
                              message: checksum cannot be used; expected ALGORITHM:HEX with md5, sha1, sha256 or sha512
                        insecureSkipVerify: {type: boolean, description: "Do not verify the server's certificate, as in an Import."}
                    s3:
                      type: object
                      description: An object in an S3 store, as in an Import.
                      required: [url]
                      properties:
                        url:
                          type: string
                          maxLength: 2048
                          description: URL of the object.
                          x-kubernetes-validations:
                            - rule: >-
                                isURL(self) && url(self).getScheme() in ['s3', 'http', 'https'] && url(self).getHostname() != ''
                              messageExpression: >-
                                'spec.source Invalid source URL: url "' + self + '" cannot be used; expected s3://BUCKET/KEY or https://ENDPOINT/BUCKET/KEY'
                              message: spec.source Invalid source URL; url cannot be used; expected s3://BUCKET/KEY or https://ENDPOINT/BUCKET/KEY
                            - rule: "!self.matches('^[^/?#]*://[^/?#]*@')"
                              message: >-
                                url contains a user name or password, which everyone who can read this object could
                                see; put the keys into a Secret (accessKeyId and secretKey) and reference it in
                                secretRef
                        secretRef:
                          type: string
                          maxLength: 253
                          description: >-
                            Name of a Secret in this namespace with the keys accessKeyId (user name) and
                            secretKey (password).
                        certConfigMap:
                          type: string
                          maxLength: 253
                          description: >-
                            Name of a ConfigMap in this namespace with PEM-encoded CA certificates to trust instead
                            of the system's CAs.
                    gcs:
                      type: object
                      description: An object in Google Cloud Storage, as in an Import.
                      required: [url]
                      properties:
                        url:
                          type: string
                          maxLength: 2048
                          description: URL of the object.
                          x-kubernetes-validations:
                            - rule: >-
                                isURL(self) && url(self).getScheme() in ['gs', 'http', 'https'] && url(self).getHostname() != ''
                              messageExpression: >-
                                'spec.source Invalid source URL: url "' + self + '" cannot be used; expected gs://BUCKET/OBJECT or https://HOST/BUCKET/OBJECT'
                              message: spec.source Invalid source URL; url cannot be used; expected gs://BUCKET/OBJECT or https://HOST/BUCKET/OBJECT
                            - rule: "!self.matches('^[^/?#]*://[^/?#]*@')"
                              message: >-
                                url contains a user name or password, which everyone who can read this object could
                                see; put the service account's key into a Secret (credentials.json) and reference it
                                in secretRef
                        secretRef:
                          type: string
                          maxLength: 253
                          description: >-
                            Name of a Secret in this namespace with the keys accessKeyId (user name) and
                            secretKey (password).
                    registry:
                      type: object
                      description: A disk in a container image (containerDisk).
                      x-kubernetes-validations:
                        - rule: "!has(self.imageStream)"
                          message: source.registry.imageStream is not supported; name the image in source.registry.url
                        - rule: has(self.url) || has(self.imageStream)
                          message: source.registry has no url; expected docker://HOST/NAME:TAG
                      properties:
                        url:
                          type: string
                          maxLength: 2048
                          description: docker://HOST/NAME:TAG or docker://HOST/NAME@DIGEST.
                          x-kubernetes-validations:
                            - rule: self.matches(r'^docker://[^/\s]+|^oci-archive:[^\s]')
                              message: >-
                                spec.source Invalid source URL: expected docker://HOST/NAME:TAG, docker://HOST/NAME@DIGEST
                                or oci-archive:PATH
                        imageStream: {type: string, maxLength: 253, description: Not supported.}
                        pullMethod:
                          type: string
                          enum: [pod, node]
                          description: >-
                            Who pulls the image. pod: Decant. node: the container runtime of the node.
                        secretRef:
                          type: string
                          maxLength: 253
                          description: >-
                            Name of a Secret in this namespace with the keys accessKeyId (user name) and
                            secretKey (password).
                        certConfigMap:
                          type: string
                          maxLength: 253
                          description: >-
                            Name of a ConfigMap in this namespace with PEM-encoded CA certificates to trust instead
                            of the system's CAs.
                        platform:
                          type: object
                          description: The image to use if url refers to images for several platforms.
                          properties:
                            architecture:
                              type: string
                              maxLength: 63
                              description: CPU architecture, such as amd64 or arm64.
                    pvc:
                      type: object
                      description: >-
                        The PVC or VolumeSnapshot to clone. If it is in another namespace, you need permission to
                        clone from there.
                      required: [name]
                      properties:
                        namespace: {type: string, maxLength: 63, description: "Namespace of the source. Default: the namespace of the DataVolume."}
                        name: {type: string, minLength: 1, maxLength: 253, description: Name of the object.}
                    snapshot:
                      type: object
                      description: >-
                        The PVC or VolumeSnapshot to clone. If it is in another namespace, you need permission to
                        clone from there.
                      required: [name]
                      properties:
                        namespace: {type: string, maxLength: 63, description: "Namespace of the source. Default: the namespace of the DataVolume."}
                        name: {type: string, minLength: 1, maxLength: 253, description: Name of the object.}
                    upload: {type: object, description: "Waits for data to be uploaded. Set it to {}."}
                    blank: {type: object, description: "Creates an empty disk. Set it to {}."}
                    vddk: {type: object, x-kubernetes-preserve-unknown-fields: true, description: Not supported.}
                    imageio: {type: object, x-kubernetes-preserve-unknown-fields: true, description: Not supported.}
                pvc:
                  type: object
                  description: The spec of the PVC to create. Cannot be combined with storage.
                  x-kubernetes-validations:
                    - rule: has(self.accessModes) && self.accessModes.size() > 0
                      message: "PVC access mode is missing: expected one in spec.pvc.accessModes, or use spec.storage"
                    - rule: "!has(self.accessModes) || self.accessModes.size() <= 1"
                      message: "PVC multiple accessModes: keep one in spec.pvc.accessModes"
                    - rule: "!has(self.selector)"
                      message: selector is not supported; the volume is always a new one
                    - rule: "!has(self.volumeName) || self.volumeName == ''"
                      message: volumeName is not supported; the volume is always a new one
                    - rule: "!has(self.dataSource) || !has(self.dataSourceRef)"
                      message: "dataSource and dataSourceRef are both given: keep dataSourceRef"
                  properties:
                    accessModes:
                      type: array
                      maxItems: 4
                      description: Access modes of the PVC.
                      items: {type: string, enum: [ReadWriteOnce, ReadOnlyMany, ReadWriteMany, ReadWriteOncePod]}
                    volumeMode:
                      type: string
                      enum: [Block, Filesystem]
                      description: Block for a raw device, or Filesystem for a file system that contains disk.img.
                    storageClassName: {type: string, maxLength: 253, description: "Name of the StorageClass. Default: the cluster's default StorageClass."}
                    volumeAttributesClassName: {type: string, maxLength: 253, description: As in a PersistentVolumeClaim.}
                    resources:
                      type: object
                      properties:
                        requests:
                          type: object
                          properties:
                            storage:
                              x-kubernetes-int-or-string: true
                              maxLength: 64
                              description: "Size of the volume."
                              x-kubernetes-validations:
                                - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                                  message: "PVC size can't be equal or less than zero: expected a quantity such as 10Gi"
                                - rule: "!isQuantity(string(self)) || quantity(string(self)).compareTo(quantity('1Mi')) >= 0"
                                  message: PVC size must be at least 1Mi
                        limits: {type: object, x-kubernetes-preserve-unknown-fields: true, description: Ignored for storage by Kubernetes.}
                    selector: {type: object, x-kubernetes-preserve-unknown-fields: true, description: Not supported.}
                    volumeName: {type: string, maxLength: 253, description: Not supported.}
                    dataSource:
                      type: object
                      description: The same as dataSourceRef.
                      required: [kind, name]
                      x-kubernetes-validations:
                        - rule: self.kind == 'PersistentVolumeClaim' || has(self.apiGroup) && self.apiGroup != ''
                          message: "apiGroup is missing: expected that of the kind, such as populator.cdi.kubevirt.io"
                        - rule: "!has(self.__namespace__) || self.__namespace__ == ''"
                          message: namespace is not supported; expected a source in the namespace of the DataVolume
                      properties:
                        apiGroup: {type: string, maxLength: 253, description: "API group of the source, such as populator.cdi.kubevirt.io."}
                        kind: {type: string, minLength: 1, maxLength: 63, description: "Kind of the source, such as Import, Clone or Upload."}
                        name: {type: string, minLength: 1, maxLength: 253, description: Name of the object.}
                        namespace: {type: string, maxLength: 63, description: Not supported.}
                    dataSourceRef:
                      type: object
                      description: >-
                        Populates the PVC from an Import, Clone or Upload in this namespace, or from any other data
                        source that a PVC can reference. Use it instead of spec.source. The object is kept after the
                        PVC is populated.
                      required: [kind, name]
                      x-kubernetes-validations:
                        - rule: self.kind == 'PersistentVolumeClaim' || has(self.apiGroup) && self.apiGroup != ''
                          message: "apiGroup is missing: expected that of the kind, such as populator.cdi.kubevirt.io"
                        - rule: "!has(self.__namespace__) || self.__namespace__ == ''"
                          message: namespace is not supported; expected a source in the namespace of the DataVolume
                      properties:
                        apiGroup: {type: string, maxLength: 253, description: "API group of the source, such as populator.cdi.kubevirt.io."}
                        kind: {type: string, minLength: 1, maxLength: 63, description: "Kind of the source, such as Import, Clone or Upload."}
                        name: {type: string, minLength: 1, maxLength: 253, description: Name of the object.}
                        namespace: {type: string, maxLength: 63, description: Not supported.}
                storage:
                  type: object
                  description: >-
                    The spec of the PVC to create, with defaults for omitted fields. Cannot be combined with pvc.
                  x-kubernetes-validations:
                    - rule: "!has(self.selector)"
                      message: selector is not supported; the volume is always a new one
                    - rule: "!has(self.volumeName) || self.volumeName == ''"
                      message: volumeName is not supported; the volume is always a new one
                    - rule: "!has(self.dataSource) || !has(self.dataSourceRef)"
                      message: "dataSource and dataSourceRef are both given: keep dataSourceRef"
                  properties:
                    accessModes:
                      type: array
                      maxItems: 4
                      description: "Access modes of the PVC. Default: the modes that the StorageProfile prefers."
                      items: {type: string, enum: [ReadWriteOnce, ReadOnlyMany, ReadWriteMany, ReadWriteOncePod]}
                    volumeMode:
                      type: string
                      enum: [Block, Filesystem, FromStorageProfile]
                      description: >-
                        Block for a raw device, or Filesystem for a file system that contains disk.img. Default: the
                        mode that the StorageProfile prefers.
                    storageClassName: {type: string, maxLength: 253, description: "Name of the StorageClass. Default: the default StorageClass for VMs, otherwise the cluster's default."}
                    volumeAttributesClassName: {type: string, maxLength: 253, description: As in a PersistentVolumeClaim.}
                    resources:
                      type: object
                      properties:
                        requests:
                          type: object
                          properties:
                            storage:
                              x-kubernetes-int-or-string: true
                              maxLength: 64
                              description: "Size of the disk. In a Filesystem volume, space for the file system is added."
                              x-kubernetes-validations:
                                - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                                  message: "PVC size can't be equal or less than zero: expected a quantity such as 10Gi"
                                - rule: "!isQuantity(string(self)) || quantity(string(self)).compareTo(quantity('1Mi')) >= 0"
                                  message: PVC size must be at least 1Mi
                        limits: {type: object, x-kubernetes-preserve-unknown-fields: true, description: Ignored for storage by Kubernetes.}
                    selector: {type: object, x-kubernetes-preserve-unknown-fields: true, description: Not supported.}
                    volumeName: {type: string, maxLength: 253, description: Not supported.}
                    dataSource:
                      type: object
                      description: The same as dataSourceRef.
                      required: [kind, name]
                      x-kubernetes-validations:
                        - rule: self.kind == 'PersistentVolumeClaim' || has(self.apiGroup) && self.apiGroup != ''
                          message: "apiGroup is missing: expected that of the kind, such as populator.cdi.kubevirt.io"
                        - rule: "!has(self.__namespace__) || self.__namespace__ == ''"
                          message: namespace is not supported; expected a source in the namespace of the DataVolume
                      properties:
                        apiGroup: {type: string, maxLength: 253, description: "API group of the source, such as populator.cdi.kubevirt.io."}
                        kind: {type: string, minLength: 1, maxLength: 63, description: "Kind of the source, such as Import, Clone or Upload."}
                        name: {type: string, minLength: 1, maxLength: 253, description: Name of the object.}
                        namespace: {type: string, maxLength: 63, description: Not supported.}
                    dataSourceRef:
                      type: object
                      description: >-
                        Populates the PVC from an Import, Clone or Upload in this namespace, or from any other data
                        source that a PVC can reference. Use it instead of spec.source. The object is kept after the
                        PVC is populated.
                      required: [kind, name]
                      x-kubernetes-validations:
                        - rule: self.kind == 'PersistentVolumeClaim' || has(self.apiGroup) && self.apiGroup != ''
                          message: "apiGroup is missing: expected that of the kind, such as populator.cdi.kubevirt.io"
                        - rule: "!has(self.__namespace__) || self.__namespace__ == ''"
                          message: namespace is not supported; expected a source in the namespace of the DataVolume
                      properties:
                        apiGroup: {type: string, maxLength: 253, description: "API group of the source, such as populator.cdi.kubevirt.io."}
                        kind: {type: string, minLength: 1, maxLength: 63, description: "Kind of the source, such as Import, Clone or Upload."}
                        name: {type: string, minLength: 1, maxLength: 253, description: Name of the object.}
                        namespace: {type: string, maxLength: 63, description: Not supported.}
            status:
              type: object
              # So that a new object does not look healthy.
              default: {conditions: [{type: Reconciling, status: "True", reason: Pending}]}
              description: Progress of the DataVolume, as reported by Decant.
              properties:
                claimName: {type: string, maxLength: 253, description: Name of the PVC.}
                phase: {type: string, maxLength: 64, description: Current step.}
                progress: {type: string, maxLength: 16, description: "Percentage of the data that is written, or N/A."}
                restartCount: {type: integer, format: int32, minimum: 0, description: Number of times that populating the PVC was restarted.}
                conditions:
                  type: array
                  maxItems: 16
                  description: >-
                    The Bound condition reports whether the PVC is bound, Running whether data is being written, and
                    Ready whether the data is complete. Stalled is present after a failure.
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

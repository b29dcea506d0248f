# SPDX-License-Identifier: Apache-2.0
# Clone: a copy of another PVC, of a VolumeSnapshot, or of the current version of a DataSource.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clones.populator.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: populator.cdi.kubevirt.io
  names:
    kind: Clone
    listKind: CloneList
    plural: clones
    singular: clone
    shortNames: [cln]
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
        - {name: Namespace, type: string, jsonPath: .spec.source.namespace}
        - {name: Source, type: string, jsonPath: .spec.source.name}
        - {name: Version, type: string, jsonPath: .status.version}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A Clone populates a PVC with a copy of another PVC, of a VolumeSnapshot, or of the version that a
            DataSource publishes. The new PVC references it in dataSourceRef.
          required: [spec]
          properties:
            spec:
              type: object
              required: [source]
              x-kubernetes-validations:
                - rule: "!has(self.exact) || !self.exact || self.source.kind == 'PersistentVolumeClaim'"
                  message: exact requires a PersistentVolumeClaim as the source
                - rule: "!has(self.exact) || !self.exact || (!has(self.cache) && (!has(self.strategy) || self.strategy == 'copy'))"
                  message: exact cannot be combined with cache or with the strategy csi
                - rule: "!has(self.cache) || self.source.kind != 'DataSource'"
                  message: >-
                    cache cannot be set for a DataSource, whose own annotations enable one cache for all its
                    Clones; remove it
                - rule: "!has(self.ifNone) || self.source.kind == 'DataSource'"
                  message: ifNone requires a DataSource as the source
              properties:
                source:
                  type: object
                  description: The PVC, VolumeSnapshot or DataSource to copy.
                  required: [kind, name]
                  properties:
                    kind:
                      type: string
                      enum: [PersistentVolumeClaim, VolumeSnapshot, DataSource]
                      description: Kind of the source.
                    namespace:
                      type: string
                      minLength: 1
                      maxLength: 63
                      description: >-
                        Namespace of the source. Cloning across namespaces requires a ReferenceGrant in the
                        source's namespace. Default: the namespace of the Clone.
                      x-kubernetes-validations:
                        - rule: "self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')"
                          messageExpression: >-
                            'namespace "' + self + '" is not a valid name of a namespace; expected lower-case letters, digits and dashes'
                          message: not a valid name of a namespace; expected lower-case letters, digits and dashes
                    name:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: Name of the source.
                      x-kubernetes-validations:
                        - rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')"
                          messageExpression: >-
                            'name "' + self + '" is not a valid name of a PVC or snapshot; expected lower-case letters, digits, dashes and dots'
                          message: >-
                            not a valid name of a PVC or snapshot; expected lower-case letters, digits, dashes and
                            dots
                cache:
                  type: object
                  description: >-
                    Keeps a copy in a volume that Decant manages, and clones later PVCs from it. The copy is discarded
                    when a pod can write to the source, so this suits a snapshot or a golden image. Set it to {} to
                    enable the cache.
                  properties:
                    spares:
                      type: integer
                      minimum: 0
                      maximum: 100
                      description: >-
                        Number of populated volumes to keep ready for each cached volume. A new PVC with the
                        same StorageClass and size binds to one immediately. Default: 0.
                ifNone:
                  type: string
                  enum: [Wait, Empty]
                  description: >-
                    What to do if the DataSource exists but has no version yet. With Empty, the PVC gets an empty
                    file system or a zeroed block device. Default: Wait.
                acceptedLosses:
                  type: array
                  maxItems: 3
                  items: {type: string, enum: [LiveFiles, MetadataNotPreserved, UntestedStorage]}
                  description: >-
                    The losses that the clone may have. LiveFiles: the driver copies a PVC while pods write to it.
                    MetadataNotPreserved: file metadata is lost. UntestedStorage: it may be lost. Default: Decant
                    avoids these losses by waiting or by copying the source, and otherwise refuses the clone.
                exact:
                  type: boolean
                  description: >-
                    Wait until no pod uses the source PVC, copy it without a snapshot, and verify the copy. A
                    Filesystem PVC may then be smaller than its source, if the files fit.
                preallocation:
                  type: boolean
                  description: >-
                    Allocate all space for disk.img, or write zeros to all unused space of a Block volume.
                    Decant then copies the data instead of using a CSI clone.
                strategy:
                  type: string
                  enum: [csi, copy]
                  description: >-
                    How to clone. csi: the CSI driver clones the volume, which requires snapshot support, and
                    the same driver and volumeMode for both volumes. copy: Decant copies the data, from a
                    snapshot if the source is in use. The PVC's Population reports which strategy was used and
                    why. Default: csi if possible, otherwise copy.
            status:
              type: object
              description: The state of a Clone of a DataSource, as reported by Decant.
              properties:
                version:
                  type: string
                  maxLength: 300
                  description: >-
                    The PVC or VolumeSnapshot that a new PVC gets a copy of. Absent while the DataSource has no
                    version, or is not granted to this namespace.
                catalogue:
                  type: object
                  description: >-
                    The DataSources that this namespace may clone. Set once, and only on the temporary Clone with
                    which kubectl decant asks for them.
                  properties:
                    omitted: {type: integer, description: Number of DataSources that did not fit into the list.}
                    items:
                      type: array
                      description: One entry for each DataSource.
                      items:
                        type: object
                        properties:
                          namespace: {type: string, description: Namespace of the DataSource.}
                          name: {type: string, description: Name of the DataSource.}
                          version: {type: string, description: The PVC or VolumeSnapshot that it publishes.}
                          size: {type: string, description: Size of that version.}
                          volumeMode: {type: string, description: Volume mode of that version.}
                          storageClassName: {type: string, description: StorageClass of that version.}
                          state: {type: string, description: "Ready, Empty, NotReady, InUse or Invalid."}
                          message: {type: string, description: Why the DataSource is not ready.}
                caches:
                  type: object
                  description: >-
                    The caches of this namespace's DataSources. Set once, and only on the temporary Clone with which
                    kubectl decant asks for them.
                  properties:
                    omitted: {type: integer, description: Number of DataSources that did not fit into the list.}
                    items:
                      type: array
                      description: One entry for each DataSource that has a cache.
                      items:
                        type: object
                        properties:
                          name: {type: string, description: Name of the DataSource.}
                          state: {type: string, description: "As in an Import's status.cache."}
                          message: {type: string, description: Human-readable description of the state.}
                          volumes: {type: integer, description: Number of populated cached volumes.}
                          spares: {type: integer, description: Number of populated volumes that are ready for new PVCs.}
                          bytes: {type: integer, format: int64, description: Storage that counts towards the cache limits.}
                          lastUsed: {type: string, format: date-time, description: When a volume was last created from the cache.}

# SPDX-License-Identifier: Apache-2.0
# CDI's kinds for the dataSourceRef of a claim. Each such claim gets an Import, Upload or Clone with the same spec, whose
# CRD checks the values.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: volumeimportsources.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/served-by: decant}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: cdi.kubevirt.io
  names: {kind: VolumeImportSource, listKind: VolumeImportSourceList, plural: volumeimportsources, singular: volumeimportsource}
  scope: Namespaced
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          description: A VolumeImportSource describes an image to import. A PVC references it in dataSourceRef.
          required: [spec]
          properties:
            spec:
              type: object
              required: [source]
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: spec cannot be changed; delete the VolumeImportSource and create it again
                - rule: "(!has(self.checkpoints) || self.checkpoints.size() == 0) && (!has(self.finalCheckpoint) || !self.finalCheckpoint)"
                  message: checkpoints are not supported; they are for imports from vSphere and oVirt
              properties:
                contentType:
                  type: string
                  enum: [kubevirt, archive]
                  description: "kubevirt: a disk image. archive: a tar archive, unpacked into a Filesystem volume. Default: kubevirt."
                preallocation: {type: boolean, description: Allocate all the space of the disk.}
                targetClaim: {type: string, maxLength: 253, description: "Ignored. It applies only to imports with checkpoints, which are not supported."}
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
                source:
                  type: object
                  description: Specify exactly one source. The fields are the same as in a DataVolume.
                  x-kubernetes-validations:
                    - rule: "!has(self.vddk) && !has(self.imageio)"
                      message: the sources vddk and imageio are not supported; export the disk and use source.http
                    - rule: >-
                        [has(self.http), has(self.s3), has(self.gcs), has(self.registry), has(self.blank), has(self.vddk),
                        has(self.imageio)].filter(x, x).size() == 1
                      message: expected exactly one of http, s3, gcs, registry and blank in spec.source
                    - rule: "!has(self.registry) || !has(self.registry.imageStream)"
                      message: imageStream is specific to OpenShift and not supported; use registry.url
                  properties:
                    http:
                      type: object
                      required: [url]
                      properties:
                        url: {type: string, maxLength: 2048}
                        secretRef: {type: string, maxLength: 253}
                        certConfigMap: {type: string, maxLength: 253}
                        extraHeaders: {type: array, maxItems: 16, items: {type: string, maxLength: 4096}}
                        secretExtraHeaders: {type: array, maxItems: 16, items: {type: string, maxLength: 253}}
                        checksum: {type: string, maxLength: 512}
                        insecureSkipVerify: {type: boolean}
                    s3:
                      type: object
                      required: [url]
                      properties:
                        url: {type: string, maxLength: 2048}
                        secretRef: {type: string, maxLength: 253}
                        certConfigMap: {type: string, maxLength: 253}
                    gcs:
                      type: object
                      required: [url]
                      properties:
                        url: {type: string, maxLength: 2048}
                        secretRef: {type: string, maxLength: 253}
                    registry:
                      type: object
                      properties:
                        url: {type: string, maxLength: 2048}
                        imageStream: {type: string, maxLength: 253, description: Not supported.}
                        pullMethod: {type: string, maxLength: 63}
                        secretRef: {type: string, maxLength: 253}
                        certConfigMap: {type: string, maxLength: 253}
                        platform:
                          type: object
                          properties:
                            architecture: {type: string, maxLength: 63}
                    blank: {type: object, description: "Creates an empty disk. Set it to {}."}
                    vddk: {type: object, x-kubernetes-preserve-unknown-fields: true, description: Not supported.}
                    imageio: {type: object, x-kubernetes-preserve-unknown-fields: true, description: Not supported.}
            status: {type: object, description: Always empty. Progress is reported in events on the PVC.}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: volumeuploadsources.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/served-by: decant}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: cdi.kubevirt.io
  names: {kind: VolumeUploadSource, listKind: VolumeUploadSourceList, plural: volumeuploadsources, singular: volumeuploadsource}
  scope: Namespaced
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A VolumeUploadSource populates PVCs with uploaded data. Each PVC that references it in dataSourceRef
            waits for its own upload.
          properties:
            spec:
              type: object
              default: {}
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: spec cannot be changed; delete the VolumeUploadSource and create it again
              properties:
                contentType:
                  type: string
                  enum: [kubevirt, archive]
                  description: "kubevirt: a disk image. archive: a tar archive, unpacked into a Filesystem volume. Default: kubevirt."
                preallocation: {type: boolean, description: Allocate all the space of the disk.}
            status: {type: object, description: Always empty. Progress is reported in events on the PVC.}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: volumeclonesources.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/served-by: decant}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: cdi.kubevirt.io
  names: {kind: VolumeCloneSource, listKind: VolumeCloneSourceList, plural: volumeclonesources, singular: volumeclonesource}
  scope: Namespaced
  versions:
    - name: v1beta1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A VolumeCloneSource specifies a PVC or VolumeSnapshot to clone. The new PVC references it in
            dataSourceRef.
          required: [spec]
          properties:
            spec:
              type: object
              required: [source]
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: spec cannot be changed; delete the VolumeCloneSource and create it again
              properties:
                preallocation: {type: boolean, description: Allocate all the space of the disk.}
                priorityClassName: {type: string, maxLength: 253, description: "The priority class of the worker pod, if there is one."}
                source:
                  type: object
                  description: The object to clone. It must be in the same namespace.
                  required: [kind, name]
                  properties:
                    apiGroup: {type: string, nullable: true, maxLength: 253}
                    kind: {type: string, enum: [PersistentVolumeClaim, VolumeSnapshot]}
                    name: {type: string, minLength: 1, maxLength: 253}

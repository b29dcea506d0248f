# SPDX-License-Identifier: Apache-2.0
# VirtualMachineExport, as far as a cluster without KubeVirt has use for it: for claims. Each release of virtctl asks for
# one of the three versions.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: virtualmachineexports.export.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/served-by: decant}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: export.kubevirt.io
  names:
    kind: VirtualMachineExport
    listKind: VirtualMachineExportList
    plural: virtualmachineexports
    singular: virtualmachineexport
    shortNames: [vmexport, vmexports]
  scope: Namespaced
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources: &subresources
        status: {}
      additionalPrinterColumns: &columns
        - {name: Source, type: string, jsonPath: .spec.source.name}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema: &schema
        openAPIV3Schema:
          type: object
          description: A VirtualMachineExport makes the disk or files of a PVC available for download with a token.
          required: [spec]
          properties:
            spec:
              type: object
              required: [source]
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: spec cannot be changed; create another VirtualMachineExport
              properties:
                source:
                  type: object
                  required: [kind, name]
                  description: The PVC to export. It must be in the same namespace.
                  x-kubernetes-validations:
                    - rule: self.kind == 'PersistentVolumeClaim' && (!has(self.apiGroup) || self.apiGroup == '')
                      message: this cluster has no KubeVirt, so only PVCs can be exported; with virtctl, use --pvc
                  properties:
                    apiGroup: {type: string, maxLength: 253, description: Must be empty.}
                    kind: {type: string, maxLength: 63, description: Must be PersistentVolumeClaim.}
                    name: {type: string, minLength: 1, maxLength: 253, description: Name of the PVC.}
                tokenSecretRef:
                  type: string
                  minLength: 1
                  maxLength: 253
                  description: >-
                    Name of a Secret in this namespace with the key token, which clients have to send.
                    Default: a Secret with a random token, named in the status.
                ttlDuration:
                  type: string
                  maxLength: 32
                  pattern: ^([0-9]{1,7}[hms])+$
                  description: "How long the export exists, such as 45m or 36h. Default: 2h."
            status:
              type: object
              default: {observedGeneration: 0} # so that a new object does not look healthy
              description: >-
                Contains phase, conditions, links, tokenSecretRef and ttlExpirationTime, with the same meaning as in
                a VolumeExport.
              x-kubernetes-preserve-unknown-fields: true
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the object that this status describes.
    - {name: v1, served: true, storage: false, subresources: *subresources, additionalPrinterColumns: *columns, schema: *schema}
    - {name: v1alpha1, served: true, storage: false, subresources: *subresources, additionalPrinterColumns: *columns, schema: *schema}

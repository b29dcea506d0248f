# SPDX-License-Identifier: Apache-2.0
# DataSource: a name for the claim or snapshot that DataVolumes are cloned from, as CDI (cdi.kubevirt.io) defines it.
# The status is a subresource, which it is not in CDI: whoever may write a DataSource cannot say that it is ready.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: datasources.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/served-by: decant}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: cdi.kubevirt.io
  names:
    kind: DataSource
    listKind: DataSourceList
    plural: datasources
    singular: datasource
    shortNames: [das]
    categories: [all]
  scope: Namespaced
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Ready, type: string, jsonPath: ".status.conditions[?(@.type=='Ready')].status"}
        - {name: Reason, type: string, jsonPath: ".status.conditions[?(@.type=='Ready')].reason"}
        - {name: Message, type: string, jsonPath: ".status.conditions[?(@.type=='Ready')].message", priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A DataSource is a stable name for the PVC or VolumeSnapshot that DataVolumes and Clones copy. You can
            change its source at any time without affecting volumes that are already being populated.
          required: [spec]
          properties:
            spec:
              type: object
              required: [source]
              properties:
                source:
                  type: object
                  description: The object to clone. Specify at most one.
                  x-kubernetes-validations:
                    - rule: >-
                        [has(self.pvc), has(self.snapshot), has(self.dataSource)].filter(x, x).size() <= 1
                      message: "Multiple DataSource sources: keep one in spec.source"
                  properties:
                    pvc:
                      type: object
                      description: A PVC.
                      required: [name]
                      properties:
                        namespace: {type: string, maxLength: 63, description: "Namespace of the source. Default: the namespace of the DataSource."}
                        name: {type: string, minLength: 1, maxLength: 253, description: Name of the object.}
                    snapshot:
                      type: object
                      description: A VolumeSnapshot.
                      required: [name]
                      properties:
                        namespace: {type: string, maxLength: 63, description: "Namespace of the source. Default: the namespace of the DataSource."}
                        name: {type: string, minLength: 1, maxLength: 253, description: Name of the object.}
                    dataSource:
                      type: object
                      description: Another DataSource, which must point directly to a PVC or snapshot.
                      required: [name]
                      properties:
                        namespace: {type: string, maxLength: 63, description: "Must be the namespace of this DataSource, which is the default."}
                        name: {type: string, minLength: 1, maxLength: 253, description: Name of the object.}
            status:
              type: object
              default: {observedGeneration: 0} # so that a new object does not look healthy
              description: The resolved source, as reported by Decant.
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the object that this status describes.
                source:
                  type: object
                  description: The PVC or snapshot, after following any reference to another DataSource.
                  properties:
                    pvc:
                      type: object
                      description: Name of the PVC.
                      properties:
                        namespace: {type: string, maxLength: 63, description: Namespace of the object.}
                        name: {type: string, maxLength: 253, description: Name of the object.}
                    snapshot:
                      type: object
                      description: The VolumeSnapshot.
                      properties:
                        namespace: {type: string, maxLength: 63, description: Namespace of the object.}
                        name: {type: string, maxLength: 253, description: Name of the object.}
                next:
                  type: object
                  description: >-
                    The snapshot of the followed schedule that replaces spec.source once it has been cached.
                  properties:
                    workloadSnapshot: {type: string, maxLength: 253, description: Name of the WorkloadSnapshot.}
                    since: {type: string, format: date-time, description: When the preparation began.}
                    source:
                      type: object
                      description: Its VolumeSnapshot, or its copy of the PVC.
                      properties:
                        pvc:
                          type: object
                          description: The copy.
                          properties:
                            namespace: {type: string, maxLength: 63, description: Namespace of the object.}
                            name: {type: string, maxLength: 253, description: Name of the object.}
                        snapshot:
                          type: object
                          description: The VolumeSnapshot.
                          properties:
                            namespace: {type: string, maxLength: 63, description: Namespace of the object.}
                            name: {type: string, maxLength: 253, description: Name of the object.}
                conditions:
                  type: array
                  maxItems: 16
                  description: >-
                    The Ready condition reports whether the source can be cloned, and UpToDate whether the latest
                    requested snapshot of a followed schedule is published. Stalled is present after a failure.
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

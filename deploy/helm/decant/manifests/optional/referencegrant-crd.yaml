# SPDX-License-Identifier: Apache-2.0
# ReferenceGrant, with which the owner of a namespace allows others to clone from it. Install it in clusters
# without the Gateway API, which brings it. Without it, Clones from other namespaces are refused. Fields as
# in sigs.k8s.io/gateway-api v1.5.1, standard channel.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: referencegrants.gateway.networking.k8s.io
  annotations:
    api-approved.kubernetes.io: https://github.com/kubernetes-sigs/gateway-api/pull/4530
    gateway.networking.k8s.io/bundle-version: v1.5.1
    gateway.networking.k8s.io/channel: standard
spec:
  group: gateway.networking.k8s.io
  names:
    kind: ReferenceGrant
    listKind: ReferenceGrantList
    plural: referencegrants
    singular: referencegrant
    shortNames: [refgrant]
    categories: [gateway-api]
  scope: Namespaced
  versions:
    - &version
      name: v1beta1
      served: true
      storage: true
      subresources: {}
      additionalPrinterColumns:
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [from, to]
              properties:
                from:
                  type: array
                  minItems: 1
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [group, kind, namespace]
                    properties:
                      group: &group
                        type: string
                        maxLength: 253
                        pattern: ^$|^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      kind: &kind
                        type: string
                        minLength: 1
                        maxLength: 63
                        pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                      namespace:
                        type: string
                        minLength: 1
                        maxLength: 63
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                to:
                  type: array
                  minItems: 1
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [group, kind]
                    properties:
                      group: *group
                      kind: *kind
                      name: {type: string, minLength: 1, maxLength: 253}
    - <<: *version
      name: v1
      storage: false

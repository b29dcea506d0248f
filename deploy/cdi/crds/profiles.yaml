# SPDX-License-Identifier: Apache-2.0
# StorageProfile, CDIConfig and CDI: which volumes a storage class makes, and settings, as CDI (cdi.kubevirt.io) defines
# them. KubeVirt, virtctl, Forklift and Harvester read and write them. Decant creates the objects.
#
# Operators always write some settings of CDI's own pods. So what has no effect is accepted, and named in the condition
# SettingsIgnored.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: storageprofiles.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/served-by: decant}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: cdi.kubevirt.io
  names: {kind: StorageProfile, listKind: StorageProfileList, plural: storageprofiles, singular: storageprofile}
  scope: Cluster
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Provisioner, type: string, jsonPath: .status.provisioner}
        - {name: Access, type: string, jsonPath: ".status.claimPropertySets[0].accessModes[0]"}
        - {name: Volume, type: string, jsonPath: ".status.claimPropertySets[0].volumeMode"}
        - {name: Recognized, type: string, jsonPath: ".status.conditions[?(@.type=='Recognized')].status"}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A StorageProfile describes the capabilities of the StorageClass with the same name. Decant creates one
            for each StorageClass, and it is deleted with that class.
          properties:
            spec:
              type: object
              description: Overrides Decant's built-in defaults for the driver.
              properties:
                claimPropertySets: &sets
                  type: array
                  maxItems: 8
                  description: >-
                    Supported combinations of access modes and volume mode, in order of preference. They provide the
                    defaults for spec.storage of a DataVolume.
                  items:
                    type: object
                    x-kubernetes-validations:
                      - rule: has(self.accessModes) && self.accessModes.size() > 0 && has(self.volumeMode)
                        message: each ClaimPropertySet must provide both volume mode and access modes
                    properties:
                      accessModes:
                        type: array
                        maxItems: 4
                        items: {type: string, enum: [ReadWriteOnce, ReadOnlyMany, ReadWriteMany, ReadWriteOncePod]}
                      volumeMode: {type: string, enum: [Block, Filesystem]}
                cloneStrategy: &strategy
                  type: string
                  enum: [copy, snapshot, csi-clone]
                  description: >-
                    How DataVolumes clone. copy: Decant copies the data. snapshot, csi-clone: the driver clones
                    the volume if it can, otherwise Decant copies the data.
                dataImportCronSourceFormat: &format
                  type: string
                  enum: [pvc, snapshot]
                  description: How a DataImportCron keeps its images.
                snapshotClass: &snapshotClass
                  type: string
                  maxLength: 253
                  description: The VolumeSnapshotClass for golden images, clones, and KubeVirt's snapshots of VMs.
            status:
              type: object
              description: The effective settings, as reported by Decant.
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the object that this status describes.
                storageClass: {type: string, maxLength: 253}
                provisioner: {type: string, maxLength: 253}
                claimPropertySets: *sets
                cloneStrategy: *strategy
                dataImportCronSourceFormat: *format
                snapshotClass: *snapshotClass
                conditions:
                  type: array
                  maxItems: 16
                  description: >-
                    The Recognized condition reports whether Decant has defaults for the driver. SettingsIgnored
                    lists any fields that have no effect.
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: cdiconfigs.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/served-by: decant}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: cdi.kubevirt.io
  names: {kind: CDIConfig, listKind: CDIConfigList, plural: cdiconfigs, singular: cdiconfig}
  scope: Cluster
  versions:
    - name: v1beta1
      served: true
      storage: true
      # Without a subresource for the status: so the object never exists without it, which KubeVirt could not read.
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            The CDIConfig publishes the current settings to clients. Decant overwrites it, so make changes in
            spec.config of the CDI object instead.
          x-kubernetes-validations:
            - rule: self.metadata.name == 'config'
              message: "there is one CDIConfig, which is named config"
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              description: A copy of spec.config of the CDI object.
            status:
              type: object
              description: The effective settings.
              properties:
                uploadProxyURL: {type: string, maxLength: 2048, description: Address of decant-gateway for virtctl.}
                preallocation: {type: boolean, description: A copy of the same field in the spec.}
                importProxy: {type: object, x-kubernetes-preserve-unknown-fields: true, description: A copy of the same field in the spec.}
                imagePullSecrets: {x-kubernetes-preserve-unknown-fields: true, description: A copy of the same field in the spec.}
                defaultPodResourceRequirements: {x-kubernetes-preserve-unknown-fields: true, description: A copy of spec.podResourceRequirements.}
                workload: {x-kubernetes-preserve-unknown-fields: true, description: A copy of spec.workload of the CDI object.}
                cloneStrategyOverride: {type: string, maxLength: 16, description: As in the CDI object.}
                filesystemOverhead:
                  type: object
                  description: Fraction of a Filesystem volume that is reserved for file system overhead.
                  properties:
                    global: {type: string, maxLength: 8}
                    storageClass: {type: object, additionalProperties: {type: string, maxLength: 8}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: cdis.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/served-by: decant}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: cdi.kubevirt.io
  names: {kind: CDI, listKind: CDIList, plural: cdis, singular: cdi}
  scope: Cluster
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Phase, type: string, jsonPath: .status.phase}
      schema:
        openAPIV3Schema:
          type: object
          description: Settings for DataVolumes and their clients. Only one such object has an effect.
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              description: >-
                Fields that are not listed here are accepted, but have no effect. The SettingsIgnored condition
                lists them.
              properties:
                cloneStrategyOverride:
                  type: string
                  enum: [copy, snapshot, csi-clone]
                  description: Overrides cloneStrategy in all StorageProfiles.
                workload:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  description: >-
                    Restricts the nodes on which volumes are populated. The fields are the same as in a pod spec.
                  properties:
                    nodeSelector: {type: object, additionalProperties: {type: string}}
                    affinity: {type: object, x-kubernetes-preserve-unknown-fields: true}
                    tolerations: {type: array, items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                config:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  description: >-
                    Cluster-wide settings. Unsupported fields are accepted, and listed in the SettingsIgnored
                    condition.
                  properties:
                    uploadProxyURLOverride:
                      type: string
                      maxLength: 2048
                      description: "Address for virtctl's uploads. Default: the address of decant-gateway."
                    podResourceRequirements:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      description: Requests and limits of worker pods.
                    imagePullSecrets:
                      type: array
                      description: Image pull Secrets for worker pods. They must be in the namespace of those pods.
                      items: {type: object, properties: {name: {type: string}}}
                    filesystemOverhead:
                      type: object
                      description: >-
                        Fraction of a Filesystem volume that is reserved for file system overhead, from 0 to 1.
                        Default: 0.06.
                      properties:
                        global: &share
                          type: string
                          maxLength: 8
                          x-kubernetes-validations:
                            - rule: self.matches('^(0([.][0-9]{1,3})?|1)$')
                              message: filesystemOverhead must be a number from 0 to 1 as a string, such as "0.06"
                        storageClass:
                          type: object
                          maxProperties: 1000
                          description: Overrides the overhead for individual StorageClasses.
                          additionalProperties: *share
                    importProxy:
                      type: object
                      description: >-
                        Proxies for all Imports. They override the environment variables of agents and worker pods.
                        The URLs cannot contain credentials, because every user can read them in the CDIConfig.
                      properties:
                        HTTPProxy: {type: string, maxLength: 2048, description: URL of the proxy for http:// sources.}
                        HTTPSProxy: {type: string, maxLength: 2048, description: URL of the proxy for https:// sources.}
                        noProxy: {type: string, maxLength: 16384, description: Comma-separated list of hosts and networks to reach without a proxy.}
                        trustedCAProxy:
                          type: string
                          maxLength: 253
                          description: >-
                            Name of a ConfigMap in the namespace of decant-controller with PEM certificates, which
                            are trusted in addition to the system's or the source's CAs.
                    insecureRegistries:
                      type: array
                      maxItems: 1000
                      description: >-
                        Container registries that are read without verifying their certificate or, if they have
                        none, without TLS, as HOST or HOST:PORT. Others on the network can then read passwords and
                        change images. For a registry with a private CA, use source.registry.certConfigMap of the
                        DataVolume instead.
                      items: {type: string, maxLength: 2048}
                    preallocation: {type: boolean, description: The default of spec.preallocation in DataVolumes.}
                    webhookPvcRendering:
                      type: string
                      maxLength: 16
                      description: >-
                        Set it to Disabled to ignore the label cdi.kubevirt.io/applyStorageProfile on PVCs. Default:
                        Enabled.
                    tlsSecurityProfile:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      description: "Versions of TLS and ciphers that decant-gateway accepts. Default: TLS 1.2 and 1.3."
                      x-kubernetes-validations:
                        - rule: "!has(self.type) || self.type != 'Custom' || has(self.custom)"
                          message: tlsSecurityProfile of the type Custom needs the field custom, with ciphers and minTLSVersion
                      properties:
                        type: {type: string, enum: [Old, Intermediate, Modern, Custom], description: Name of the profile. Modern allows only TLS 1.3.}
                        custom:
                          type: object
                          nullable: true
                          description: Settings for the type Custom.
                          properties:
                            minTLSVersion:
                              type: string
                              enum: [VersionTLS10, VersionTLS11, VersionTLS12, VersionTLS13]
                              description: Minimum TLS version. Versions before TLS 1.2 are never served.
                            ciphers:
                              type: array
                              nullable: true
                              maxItems: 1000
                              description: Allowed ciphers, by their OpenSSL or IANA names.
                              items: {type: string, maxLength: 256}
            status:
              type: object
              default: {observedGeneration: 0} # so that a new object does not look healthy
              description: State of the installation, as reported by Decant.
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the object that this status describes.
                phase: {type: string, maxLength: 64, description: "Deployed, or Error if another CDI object is in effect."}
                operatorVersion: {type: string, maxLength: 64}
                targetVersion: {type: string, maxLength: 64}
                observedVersion: {type: string, maxLength: 64, description: The release of CDI whose API Decant serves.}
                conditions:
                  type: array
                  maxItems: 16
                  description: >-
                    The Available, Progressing and Degraded conditions are provided for operators that wait for CDI.
                    SettingsIgnored lists any fields that have no effect.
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

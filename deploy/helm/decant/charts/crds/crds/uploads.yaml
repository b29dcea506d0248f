# SPDX-License-Identifier: Apache-2.0
# Upload: data that is sent to a claim. The status has the URL and the token.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: uploads.populator.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: populator.cdi.kubevirt.io
  names:
    kind: Upload
    listKind: UploadList
    plural: uploads
    singular: upload
    shortNames: [upl]
    categories: [decant]
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Content, type: string, jsonPath: .spec.contentType}
        - {name: URL, type: string, jsonPath: .status.url}
        - {name: Token, type: string, jsonPath: .status.tokenSecret}
        - {name: Checksum, type: string, jsonPath: .spec.checksum, priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            An Upload populates a PVC with data that you send, for example with kubectl decant upload. The PVC
            references it in dataSourceRef.
          properties:
            spec:
              type: object
              default: {}
              x-kubernetes-validations:
                - rule: "!has(self.files) || self.contentType == 'archive'"
                  message: files applies only to archives; set contentType archive
                - rule: "!has(self.deviceNodes) || self.contentType == 'archive'"
                  message: >-
                    deviceNodes applies only to contentType archive; remove deviceNodes, or set contentType archive
              properties:
                contentType:
                  type: string
                  enum: [kubevirt, archive]
                  default: kubevirt
                  description: >-
                    What you upload. kubevirt: a disk image (raw, qcow2, VMDK, VDI, VHD or VHDX, optionally
                    compressed or inside a tar, OVA or zip), which is written to a Block volume, or to disk.img
                    on a Filesystem volume. archive: a tar or zip archive, which is extracted onto a Filesystem
                    volume.
                files:
                  type: object
                  description: >-
                    Selects files, and sets their owner and permissions. Does not apply to disk images.
                  properties:
                    include:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      description: >-
                        Copy only files whose path matches one of these patterns, such as "*.json" or "onnx/".
                        The wildcard * also matches slashes. A pattern that matches no file is an error.
                        Default: all files.
                      items: {type: string, minLength: 1, maxLength: 1024}
                    exclude:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      description: >-
                        Skip files whose path matches one of these patterns, even if they are included.
                      items: {type: string, minLength: 1, maxLength: 1024}
                    owner:
                      type: object
                      description: >-
                        Owner of all files and directories, including the volume's root directory. Default: the
                        owners in a tar archive, otherwise root.
                      required: [uid, gid]
                      properties:
                        uid: {type: integer, format: int64, minimum: 0, maximum: 4294967294, description: Numeric user ID.}
                        gid: {type: integer, format: int64, minimum: 0, maximum: 4294967294, description: Numeric group ID.}
                    fileMode:
                      type: integer
                      minimum: 1
                      maximum: 511
                      description: >-
                        File permissions, such as 0440 in YAML or 288 in JSON. Default: as in the archive,
                        otherwise 0644.
                      x-kubernetes-validations:
                        - rule: "!(self in [400, 440, 444])"
                          message: this number is decimal, and would make the files writable; write 0400, 0440 or 0444, with the zero
                    directoryMode:
                      type: integer
                      minimum: 448
                      maximum: 2047
                      description: >-
                        Permissions of all directories, including the volume's root directory, such as 0750 in
                        YAML or 488 in JSON. Default: as in the archive, otherwise 0755.
                      x-kubernetes-validations:
                        - rule: self % 512 >= 448
                          message: the owner needs all permissions for directories, as in 0750
                preallocation:
                  type: boolean
                  description: >-
                    Allocate all space for disk.img, or write zeros to all unused space of a Block volume.
                    Applies only to disk images.
                deviceNodes:
                  type: string
                  enum: [refuse, create]
                  description: >-
                    How to handle device nodes in an archive, such as those in /dev of a root file
                    system. refuse: fail without populating the PVC. create: create them on the volume. Default:
                    refuse.
                checksum:
                  type: string
                  maxLength: 512
                  description: >-
                    Expected checksum of the uploaded file, before decompression: ALGORITHM:HEX with md5, sha1,
                    sha256 or sha512, or a line as printed by sha256sum and similar tools. The PVC is bound only
                    if it matches.
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^(md5|sha1|sha256|sha512):') ||
                        self.matches(r'(?i)^\s*(([0-9a-f]{32}|[0-9a-f]{40}|[0-9a-f]{64}|[0-9a-f]{128})|(md5|sha1|sha256|sha512)( \(.*\) = |[:=] ?)[0-9a-f]+)([ \t].*)?\s*$')
                      messageExpression: >-
                        'checksum "' + self + '" names no known algorithm; expected ALGORITHM:HEX with md5, sha1, sha256 or sha512'
                      message: checksum names no known algorithm; expected ALGORITHM:HEX with md5, sha1, sha256 or sha512
                    - rule: >-
                        !self.startsWith('md5:') || self.matches(r'^md5:[0-9a-fA-F]{32}\s*$')
                      messageExpression: >-
                        'checksum "' + self + '" is wrong; expected exactly 32 hex digits after "md5:"'
                      message: checksum is wrong; expected exactly 32 hex digits after the colon of md5
                    - rule: >-
                        !self.startsWith('sha1:') || self.matches(r'^sha1:[0-9a-fA-F]{40}\s*$')
                      messageExpression: >-
                        'checksum "' + self + '" is wrong; expected exactly 40 hex digits after "sha1:"'
                      message: checksum is wrong; expected exactly 40 hex digits after the colon of sha1
                    - rule: >-
                        !self.startsWith('sha256:') || self.matches(r'^sha256:[0-9a-fA-F]{64}\s*$')
                      messageExpression: >-
                        'checksum "' + self + '" is wrong; expected exactly 64 hex digits after "sha256:"'
                      message: checksum is wrong; expected exactly 64 hex digits after the colon of sha256
                    - rule: >-
                        !self.startsWith('sha512:') || self.matches(r'^sha512:[0-9a-fA-F]{128}\s*$')
                      messageExpression: >-
                        'checksum "' + self + '" is wrong; expected exactly 128 hex digits after "sha512:"'
                      message: checksum is wrong; expected exactly 128 hex digits after the colon of sha512
            status:
              type: object
              default: {} # an expression of Flux cannot ask whether there is a status
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the object that this status describes.
                url: {type: string, maxLength: 2048, description: URL to which to send the data.}
                tokenSecret:
                  type: string
                  maxLength: 253
                  description: >-
                    Name of a Secret in this namespace with the token for the upload. The token is
                    valid for a short time and renewed automatically.
                node:
                  type: string
                  maxLength: 253
                  description: Node that receives the data.
                capacity:
                  type: integer
                  format: int64
                  minimum: 0
                  description: Size of the volume in bytes.
                agent:
                  type: string
                  maxLength: 128
                  description: >-
                    Address of the agent, used by decant-gateway. Empty if a worker pod receives the
                    data.
                agentName:
                  type: string
                  maxLength: 159
                  description: Name in the certificate of that agent.
                conditions:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  description: >-
                    The Ready condition reports whether the volume can receive data, or what it is waiting for.
                    Reconciling is present while work is in progress, and Stalled after a failure.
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

# SPDX-License-Identifier: Apache-2.0
# Upload: data that is sent to a claim. The status has the URL and the token.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: uploads.populator.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant}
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
            Fills a claim with data that you send. The claim refers to it in dataSourceRef.
          properties:
            spec:
              type: object
              default: {}
              x-kubernetes-validations:
                - rule: "!has(self.files) || self.contentType == 'archive'"
                  message: files applies only to archives; set contentType archive
                - rule: "!has(self.deviceNodes) || self.contentType == 'archive'"
                  message: >-
                    deviceNodes goes only with contentType archive; remove deviceNodes, or set contentType
                    archive
              properties:
                contentType:
                  type: string
                  enum: [kubevirt, archive]
                  default: kubevirt
                  description: >-
                    What you upload. kubevirt: a disk image (raw, qcow2, VMDK, VDI, VHD or VHDX,
                    optionally compressed, or the only one in a tar, OVA or zip), written to the block
                    device, or to the file disk.img in a Filesystem volume. archive: a tar archive,
                    unpacked into a Filesystem volume.
                files:
                  type: object
                  description: With contentType files, which files are taken, and whose they are.
                  properties:
                    include:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      description: >-
                        Take only the files whose path matches one of these patterns, such as "*.json" or "onnx/". The
                        wildcard * matches slashes too. A pattern that matches no file is an error. Default: all files.
                      items: {type: string, minLength: 1, maxLength: 1024}
                    exclude:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      description: Leave out the files whose path matches one of these patterns, also if they are included.
                      items: {type: string, minLength: 1, maxLength: 1024}
                    owner:
                      type: object
                      description: "Owner of the files, the folders and the top directory of the volume. Default: root."
                      required: [uid, gid]
                      properties:
                        uid: {type: integer, format: int64, minimum: 0, maximum: 4294967294, description: Number of the user.}
                        gid: {type: integer, format: int64, minimum: 0, maximum: 4294967294, description: Number of the group.}
                    fileMode:
                      type: integer
                      minimum: 1
                      maximum: 511
                      description: "Permissions of the files as a number: 288 is 0440. Default: 0644."
                      x-kubernetes-validations:
                        - rule: "!(self in [400, 440, 444])"
                          message: this number is decimal, and would make the files writable; write 0400, 0440 or 0444, with the zero
                    directoryMode:
                      type: integer
                      minimum: 448
                      maximum: 2047
                      description: "Permissions of the folders and the top directory as a number: 488 is 0750. Default: 0755 for the folders."
                      x-kubernetes-validations:
                        - rule: self % 512 >= 448
                          message: the owner needs all permissions for directories, as in 0750
                preallocation:
                  type: boolean
                  description: >-
                    Allocate all the space of the disk: that of disk.img, or all of a Block volume, whose zeros are
                    written. Not for archives.
                deviceNodes:
                  type: string
                  enum: [refuse, create]
                  description: >-
                    With contentType archive: what to do if the archive contains device nodes or
                    FIFOs, such as the /dev of a root file system. refuse: do not fill the claim.
                    create: create them in the volume. Default: refuse.
                checksum:
                  type: string
                  maxLength: 512
                  description: >-
                    Expected checksum of the uploaded file, before decompression: ALGORITHM:HEX with
                    md5, sha1, sha256 or sha512, or a line as printed by sha256sum and similar
                    tools. The claim is bound only if it matches.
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
                conditions:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  description: >-
                    Whether the volume is ready to receive data, or what it is waiting for.
                    Reconciling or Stalled is present while the object is in progress or has failed.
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

# SPDX-License-Identifier: Apache-2.0
# Import: a source on a server. Validation rules reject what can be rejected without contacting it.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: imports.populator.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant}
spec:
  group: populator.cdi.kubevirt.io
  names:
    kind: Import
    listKind: ImportList
    plural: imports
    singular: import
    shortNames: [imp]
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
        - {name: Format, type: string, jsonPath: .status.format}
        - {name: Size, type: string, jsonPath: .status.size}
        - {name: Source, type: string, jsonPath: .spec.*.url}
        - {name: Reason, type: string, jsonPath: ".status.conditions[?(@.type=='Probed')].reason"}
        - {name: Files, type: integer, jsonPath: .status.files, priority: 1}
        - {name: Cache, type: string, jsonPath: .status.cache.state, priority: 1}
        - {name: Spares, type: integer, jsonPath: .status.cache.spares, priority: 1}
        - {name: Checksum, type: string, jsonPath: .spec.checksum, priority: 1}
        - {name: Message, type: string, jsonPath: ".status.conditions[?(@.type=='Probed')].message", priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A source from which claims are filled. A claim refers to it in dataSourceRef; several claims
            may use the same Import. Changing the spec starts unfinished fills over.
          required: [spec]
          properties:
            spec:
              type: object
              description: >-
                Name exactly one source: http, s3, gcs, registry, huggingFace, nbd, backup or blank; or several in folders.
              x-kubernetes-validations:
                - rule: >-
                    has(self.http) || has(self.s3) || has(self.gcs) || has(self.registry) ||
                    has(self.nbd) || has(self.blank) || has(self.huggingFace) || has(self.folders) || has(self.backup)
                  message: spec names no source; expected exactly one of http, s3, gcs, registry, nbd, blank, huggingFace, backup
                - rule: >-
                    !has(self.backup) || self.contentType == 'kubevirt' && !has(self.checksum) && !has(self.cache)
                  message: a backup has its own contentType and checksum, and is not cached; remove these fields
                - rule: >-
                    [has(self.http), has(self.s3), has(self.gcs), has(self.registry), has(self.nbd),
                    has(self.blank), has(self.huggingFace), has(self.backup)].filter(x, x).size() <= 1
                  messageExpression: >-
                    'spec names more than one source:' + (has(self.http) ? ' http' : '') +
                    (has(self.s3) ? ' s3' : '') + (has(self.gcs) ? ' gcs' : '') +
                    (has(self.registry) ? ' registry' : '') + (has(self.nbd) ? ' nbd' : '') +
                    (has(self.blank) ? ' blank' : '') + (has(self.huggingFace) ? ' huggingFace' : '') +
                    (has(self.backup) ? ' backup' : '') + '; keep the one to import from'
                  message: spec names more than one source; keep the one to import from
                - rule: "!(has(self.registry) && self.contentType == 'archive')"
                  message: >-
                    contentType archive cannot be combined with registry, which holds disk images; use contentType
                    kubevirt, or http, s3 or gcs for a tar
                - rule: "!(has(self.blank) && self.contentType == 'archive')"
                  message: >-
                    contentType archive cannot be combined with blank, there is nothing to unpack; use contentType
                    kubevirt
                - rule: "!(has(self.blank) && has(self.checksum))"
                  message: checksum cannot be combined with blank, there are no bytes to check; remove checksum
                - rule: "!has(self.checksumFile) || !has(self.checksum) && (has(self.http) || has(self.s3) || has(self.gcs))"
                  message: checksumFile goes with http, s3 or gcs, and in place of checksum; remove one of them
                - rule: >-
                    self.contentType != 'archive' || !(has(self.http) && has(self.http.disk) ||
                    has(self.s3) && has(self.s3.disk) || has(self.gcs) && has(self.gcs.disk))
                  message: >-
                    disk cannot be combined with contentType archive, which unpacks all files; remove disk, or use
                    contentType kubevirt
                - rule: "!has(self.decryption) || !has(self.checksumFile) && (has(self.backup) || has(self.http) || has(self.s3) || has(self.gcs))"
                  message: decryption goes with http, s3 or gcs, and without checksumFile; or with backup
                - rule: >-
                    !has(self.http) || !has(self.http.singleRequest) || !self.http.singleRequest ||
                    !(has(self.cache) || has(self.checksumFile) || has(self.decryption))
                  message: >-
                    http.singleRequest cannot be combined with cache, checksumFile or decryption, which need
                    additional requests; remove these fields
                - rule: "!has(self.deviceNodes) || self.contentType == 'archive'"
                  message: >-
                    deviceNodes goes only with contentType archive; remove deviceNodes, or set contentType
                    archive
                - rule: >-
                    !has(self.exact) || has(self.registry) || has(self.http) && !has(self.http.disk) ||
                    has(self.s3) && !has(self.s3.disk) || has(self.gcs) && !has(self.gcs.disk)
                  message: exact goes with registry, or with http, s3 or gcs without disk; remove exact
                - rule: >-
                    !has(self.exact) || self.contentType != 'archive' ||
                    !(has(self.exact.format) || has(self.exact.size) || has(self.exact.file))
                  message: with contentType archive, exact has only compression and verify; remove the other fields
                - rule: "self.contentType == 'files' || !has(self.huggingFace) && (!has(self.files) || self.contentType == 'archive' && !has(self.exact))"
                  message: huggingFace and files go only with contentType files; set it. files also applies to contentType archive without exact
                - rule: >-
                    self.contentType != 'files' || has(self.folders) || has(self.huggingFace) || has(self.s3) && !has(self.s3.disk) ||
                    has(self.http) && !has(self.http.disk) && !(has(self.http.singleRequest) && self.http.singleRequest) ||
                    has(self.gcs) && !has(self.gcs.disk) || has(self.registry) && !has(self.registry.disk) &&
                    (!has(self.registry.pullMethod) || self.registry.pullMethod == 'pod')
                  message: contentType files goes with http, s3, gcs, huggingFace or registry, without disk, singleRequest or pullMethod node
                - rule: >-
                    self.contentType != 'files' ||
                    !(has(self.checksum) || has(self.checksumFile) || has(self.decryption) || has(self.exact))
                  message: checksum, checksumFile, decryption and exact are for a single file; remove them, or use another contentType
                - rule: >-
                    !has(self.folders) || self.contentType == 'files' && !(has(self.http) || has(self.s3) || has(self.gcs) ||
                    has(self.registry) || has(self.nbd) || has(self.blank) || has(self.huggingFace))
                  message: folders goes with contentType files, and in place of a source; move the source into a folder
                - rule: "!has(self.folders) || !has(self.files) || !has(self.files.include) && !has(self.files.exclude)"
                  message: with folders, each has its own patterns; move include and exclude there
              properties:
                contentType:
                  type: string
                  enum: [kubevirt, archive, files]
                  default: kubevirt
                  description: >-
                    What the source contains. kubevirt: a disk image (raw, qcow2, VMDK, VDI, VHD or
                    VHDX, optionally compressed, or in a tar, OVA or zip), written to the block device,
                    or to the file disk.img in a Filesystem volume. archive: a tar archive, unpacked
                    into a Filesystem volume. files: the files of a folder in a bucket, of a model or data set, or of
                    an OCI artifact or image, copied into a Filesystem volume.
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
                folders:
                  type: array
                  minItems: 1
                  maxItems: 8
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  description: With contentType files, several sources, each of which fills one folder of the volume.
                  items:
                    type: object
                    required: [name]
                    x-kubernetes-validations:
                      - rule: "[has(self.s3), has(self.gcs), has(self.registry), has(self.huggingFace)].filter(x, x).size() == 1"
                        message: a folder needs exactly one of s3, gcs, registry, huggingFace
                    properties:
                      name:
                        type: string
                        maxLength: 255
                        pattern: ^[A-Za-z0-9_-][A-Za-z0-9._-]*$
                        description: Name of the folder in the top directory of the volume.
                      files:
                        type: object
                        description: Which files of this source are taken. Owner and modes are those of spec.files.
                        properties:
                          include:
                            type: array
                            maxItems: 32
                            x-kubernetes-list-type: atomic
                            description: As in spec.files.
                            items: {type: string, minLength: 1, maxLength: 1024}
                          exclude:
                            type: array
                            maxItems: 32
                            x-kubernetes-list-type: atomic
                            description: As in spec.files.
                            items: {type: string, minLength: 1, maxLength: 1024}
                      s3:
                        type: object
                        description: A folder in Amazon S3 or a compatible store.
                        required: [url]
                        x-kubernetes-validations:
                          - rule: "!has(self.secretRef) || !has(self.serviceAccountName)"
                            message: secretRef and serviceAccountName are two logins; leave one out
                        properties:
                          url:
                            type: string
                            minLength: 1
                            maxLength: 2048
                            description: As in spec.s3.
                            x-kubernetes-validations: &no_login
                              - rule: "!self.matches('^[^/?#]*://[^/?#]*@')"
                                message: >-
                                  this holds a user name or password, which everyone who can read this object could see;
                                  put them into a Secret and name it in secretRef
                          secretRef: {type: string, minLength: 1, maxLength: 253, description: As in spec.s3.}
                          serviceAccountName: {type: string, minLength: 1, maxLength: 253, description: As in spec.s3.}
                          certConfigMap: {type: string, minLength: 1, maxLength: 253, description: As in spec.s3.}
                      gcs:
                        type: object
                        description: A folder in Google Cloud Storage.
                        required: [url]
                        x-kubernetes-validations:
                          - rule: "!has(self.secretRef) || !has(self.serviceAccountName)"
                            message: secretRef and serviceAccountName are two logins; leave one out
                        properties:
                          url: {type: string, minLength: 1, maxLength: 2048, description: As in spec.gcs., x-kubernetes-validations: *no_login}
                          secretRef: {type: string, minLength: 1, maxLength: 253, description: As in spec.gcs.}
                          serviceAccountName: {type: string, minLength: 1, maxLength: 253, description: As in spec.gcs.}
                      registry:
                        type: object
                        description: An OCI artifact, or an image whose files are taken.
                        required: [url]
                        properties:
                          url: {type: string, minLength: 1, maxLength: 2048, description: As in spec.registry.}
                          secretRef: {type: string, minLength: 1, maxLength: 253, description: As in spec.registry.}
                          certConfigMap: {type: string, minLength: 1, maxLength: 253, description: As in spec.registry.}
                          platform:
                            type: object
                            description: As in spec.registry.
                            required: [architecture]
                            properties:
                              architecture: {type: string, minLength: 1, maxLength: 63, description: 'CPU architecture, such as amd64 or arm64.'}
                      huggingFace:
                        type: object
                        description: A model or data set on a Hugging Face hub.
                        required: [url]
                        properties:
                          url: {type: string, minLength: 1, maxLength: 2048, description: As in spec.huggingFace.}
                          secretRef: {type: string, minLength: 1, maxLength: 253, description: As in spec.huggingFace.}
                          certConfigMap: {type: string, minLength: 1, maxLength: 253, description: As in spec.huggingFace.}
                          endpoint: {type: string, minLength: 1, maxLength: 512, description: As in spec.huggingFace., x-kubernetes-validations: *no_login}
                          layout: {type: string, enum: [plain, hubCache], description: As in spec.huggingFace.}
                deviceNodes:
                  type: string
                  enum: [refuse, create]
                  description: >-
                    With contentType archive: what to do if the archive contains device nodes or
                    FIFOs, such as the /dev of a root file system. refuse: do not fill the claim.
                    create: create them in the volume. Default: refuse.
                exact:
                  type: object
                  description: >-
                    The source is the export of a volume, and is imported as described here: nothing is
                    concluded from its content. A VolumeExport has the values in status.contents, and
                    writes them into its manifests.
                  x-kubernetes-validations:
                    - rule: "!has(self.format) || self.format == 'raw' || !has(self.compression) || self.compression == 'none'"
                      message: a qcow2 file of an export is not compressed; remove compression
                    - rule: has(self.file) == has(self.directory) && (!has(self.file) || has(self.size))
                      message: file needs directory and size, and directory needs file
                  properties:
                    compression:
                      type: string
                      enum: [none, gzip, zstd]
                      description: "How the file is compressed. Default: none."
                    format:
                      type: string
                      enum: [raw, qcow2]
                      description: >-
                        Format of the disk. raw: its bytes, even if they look like an image or an
                        archive. Default: raw.
                    size:
                      type: integer
                      format: int64
                      minimum: 1
                      description: >-
                        Size of the disk in bytes; a source of another size is refused. In a Filesystem
                        volume, disk.img gets this size and does not grow to that of the claim.
                    file:
                      type: object
                      description: "Owner, permissions and time of disk.img. Default: 107:107 and 0660, for KubeVirt."
                      required: [uid, gid, mode, mtime]
                      properties: &stat
                        uid: {type: integer, format: int64, minimum: 0, maximum: 4294967294, description: Number of the user.}
                        gid: {type: integer, format: int64, minimum: 0, maximum: 4294967294, description: Number of the group.}
                        mode: {type: integer, minimum: 0, maximum: 4095, description: "Permissions as a number: 420 is 0644."}
                        mtime: {type: integer, format: int64, description: Time of the last change in seconds since 1970.}
                        mtimeNanoseconds: {type: integer, minimum: 0, maximum: 999999999, description: Its fraction.}
                    directory:
                      type: object
                      description: The same of the top directory of the volume.
                      required: [uid, gid, mode, mtime]
                      properties: *stat
                    verify:
                      type: boolean
                      description: >-
                        Read the disk, or the content of each file, back from the volume. The claim is bound only if that
                        is what was written.
                checksum:
                  type: string
                  maxLength: 512
                  description: >-
                    Expected checksum of the served file, before decompression: ALGORITHM:HEX with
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
                decryption:
                  type: object
                  required: [secretRef]
                  description: >-
                    The source is a backup that Decant has encrypted; anything else is refused. A checksum is that of
                    the encrypted file or index.
                  properties:
                    secretRef:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a Secret in this namespace whose entry key has age identities, one of which has
                        encrypted the backup.
                checksumFile:
                  type: string
                  maxLength: 255
                  description: >-
                    Instead of checksum, the name of a file with it in the folder of the image, such as
                    SHA256SUMS. It is read with the credentials of the image.
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9_-][A-Za-z0-9._-]*$')
                      message: >-
                        checksumFile cannot be used; expected only the name of a file in the folder of the image, such as
                        SHA256SUMS, with letters, digits, ".", "_" and "-"
                cache:
                  type: object
                  description: >-
                    Keep the image in a hidden volume, and clone further claims from that as long as the source
                    says that it is unchanged. {} is enough.
                  properties:
                    spares:
                      type: integer
                      minimum: 0
                      maximum: 100
                      description: >-
                        Filled volumes to keep ready beside each cached one. A claim of the same class and size
                        is bound to one at once. Default: 0.
                preallocation:
                  type: boolean
                  description: >-
                    Allocate all the space of the disk: that of disk.img, or all of a Block volume, whose zeros are
                    written. Not for archives.
                http:
                  type: object
                  description: A file on a web server.
                  required: [url]
                  properties:
                    url:
                      type: string
                      minLength: 1
                      maxLength: 2048
                      description: >-
                        URL of the file, http:// or https://, without user name and password.
                      x-kubernetes-validations:
                        - rule: >-
                            isURL(self.trim()) && url(self.trim()).getScheme() in ['http', 'https'] && url(self.trim()).getHostname() != ''
                          messageExpression: >-
                            'url "' + self + '" cannot be used; expected http://HOST/PATH or https://HOST/PATH'
                          message: url cannot be used; expected http://HOST/PATH or https://HOST/PATH
                        - rule: "!self.matches('^[^/?#]*://[^/?#]*@')"
                          message: >-
                            url holds a user name or password, which everyone who can read this object could see;
                            put them into a Secret (keys accessKeyId and secretKey) and name it in secretRef
                    disk:
                      type: string
                      minLength: 1
                      maxLength: 255
                      description: >-
                        Path of the disk in the archive, if url is a tar, OVA or zip with several
                        disks.
                    secretRef:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a Secret in this namespace with the keys accessKeyId (user name) and
                        secretKey (password).
                    certConfigMap:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a ConfigMap in this namespace with the PEM certificates of the
                        authorities to trust, instead of the system's.
                    insecureSkipVerify:
                      type: boolean
                      description: >-
                        Do not verify the server's certificate. Others on the network can then read the
                        credentials and change the image; prefer certConfigMap, or give a checksum.
                    singleRequest:
                      type: boolean
                      description: >-
                        Download the file with one plain GET request, and do not probe it first. For links
                        that can be used only once. The format and size are not known in advance. Cannot be
                        combined with cache, checksumFile or decryption.
                    extraHeaders:
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      description: >-
                        HTTP headers to send to the host of url, as "Name: value". Everyone who can
                        read this object can read them; use secretExtraHeaders for secrets.
                      items:
                        type: string
                        maxLength: 4096
                        x-kubernetes-validations:
                          - rule: 'self.matches(r"^[^:\s]+:[^\r\n]*$")'
                            message: 'not a header line; expected "Name: value", in one line'
                          - rule: '!self.matches(r"(?i)^(host|range|if-[a-z-]+|content-length|transfer-encoding|trailer|te|expect|connection|proxy-[a-z-]+|keep-alive|upgrade|http2-settings):")'
                            messageExpression: '"the header " + self.split(":")[0] + " cannot be set: Decant sets it, as url and the server ask for it; leave it out"'
                    secretExtraHeaders:
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      description: >-
                        Names of Secrets in this namespace. Each value in them is an HTTP header as
                        "Name: value".
                      items: {type: string, minLength: 1, maxLength: 253}
                s3:
                  type: object
                  description: An object in Amazon S3 or a compatible store; with contentType files, a folder there.
                  required: [url]
                  x-kubernetes-validations:
                    - rule: "!has(self.secretRef) || !has(self.serviceAccountName)"
                      message: secretRef and serviceAccountName are two logins; leave one out
                  properties:
                    url:
                      type: string
                      minLength: 1
                      maxLength: 2048
                      description: >-
                        s3://BUCKET/KEY for Amazon S3, or https://ENDPOINT/BUCKET/KEY for another
                        store. Escape characters that a URL cannot contain, such as %20 for a space.
                      x-kubernetes-validations:
                        - rule: >-
                            isURL(self.trim()) && url(self.trim()).getScheme() in ['s3', 'http', 'https'] && url(self.trim()).getHostname() != ''
                          messageExpression: >-
                            'url "' + self + '" cannot be used; expected s3://BUCKET/KEY or https://ENDPOINT/BUCKET/KEY'
                          message: url cannot be used; expected s3://BUCKET/KEY or https://ENDPOINT/BUCKET/KEY
                        - rule: "!self.matches('^[^/?#]*://[^/?#]*@')"
                          message: >-
                            url holds a user name or password, which everyone who can read this object could see;
                            put the keys into a Secret (accessKeyId and secretKey) and name it in secretRef
                    disk:
                      type: string
                      minLength: 1
                      maxLength: 255
                      description: >-
                        Path of the disk in the archive, if url is a tar, OVA or zip with several
                        disks.
                    secretRef:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a Secret in this namespace with the keys accessKeyId and secretKey,
                        and sessionToken for temporary keys. Public objects need none.
                    serviceAccountName:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a ServiceAccount in this namespace to log in as, in place of secretRef. Its
                        annotation eks.amazonaws.com/role-arn names the role. The namespace has to bind
                        the role decant-logins.
                    certConfigMap:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a ConfigMap in this namespace with the PEM certificates of the
                        authorities to trust, instead of the system's.
                gcs:
                  type: object
                  description: An object in Google Cloud Storage; with contentType files, a folder there.
                  required: [url]
                  x-kubernetes-validations:
                    - rule: "!has(self.secretRef) || !has(self.serviceAccountName)"
                      message: secretRef and serviceAccountName are two logins; leave one out
                  properties:
                    url:
                      type: string
                      minLength: 1
                      maxLength: 2048
                      description: gs://BUCKET/OBJECT, or the https:// URL of the object.
                      x-kubernetes-validations:
                        - rule: >-
                            isURL(self.trim()) && url(self.trim()).getScheme() in ['gs', 'http', 'https'] && url(self.trim()).getHostname() != ''
                          messageExpression: >-
                            'url "' + self + '" cannot be used; expected gs://BUCKET/OBJECT or https://HOST/BUCKET/OBJECT'
                          message: url cannot be used; expected gs://BUCKET/OBJECT or https://HOST/BUCKET/OBJECT
                        - rule: "!self.matches('^[^/?#]*://[^/?#]*@')"
                          message: >-
                            url holds a user name or password, which everyone who can read this object could see;
                            put the service account's key into a Secret (credentials.json) and name it in secretRef
                    disk:
                      type: string
                      minLength: 1
                      maxLength: 255
                      description: >-
                        Path of the disk in the archive, if url is a tar, OVA or zip with several
                        disks.
                    secretRef:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a Secret in this namespace with the key of a service account, in
                        credentials.json. Public objects need none.
                    serviceAccountName:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a ServiceAccount in this namespace to log in as, in place of secretRef. Its
                        annotation iam.gke.io/gcp-service-account may name a service account of Google. The
                        namespace has to bind the role decant-logins.
                registry:
                  type: object
                  description: >-
                    A disk in a container image (containerDisk): the one file below /disk/. With contentType files, an OCI
                    artifact, or an image whose files are taken.
                  required: [url]
                  properties:
                    url:
                      type: string
                      minLength: 1
                      maxLength: 2048
                      description: >-
                        docker://HOST/NAME:TAG or docker://HOST/NAME@DIGEST. oci-archive:PATH is
                        not supported.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches(r'^docker://[^/\s]+|^oci-archive:[^\s]')
                          messageExpression: >-
                            'url "' + self + '" cannot be used; expected docker://HOST/NAME:TAG, docker://HOST/NAME@DIGEST or oci-archive:PATH'
                          message: url cannot be used; expected docker://HOST/NAME:TAG, docker://HOST/NAME@DIGEST or oci-archive:PATH
                    pullMethod:
                      type: string
                      enum: [pod, node]
                      description: >-
                        Who pulls the image. pod: Decant, with the credentials in secretRef. node:
                        the container runtime of the node, with its own credentials and cache.
                        Default: pod.
                    secretRef:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a Secret in this namespace: one of type
                        kubernetes.io/dockerconfigjson, as in imagePullSecrets, or one with the
                        keys accessKeyId (user name) and secretKey (password).
                    certConfigMap:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a ConfigMap in this namespace with the PEM certificates of the
                        authorities to trust, instead of the system's.
                    platform:
                      type: object
                      description: >-
                        The image to use if url refers to images for several platforms. Default:
                        the platform of the node.
                      required: [architecture]
                      properties:
                        architecture:
                          type: string
                          minLength: 1
                          maxLength: 63
                          description: CPU architecture, such as amd64 or arm64.
                    disk:
                      type: string
                      minLength: 1
                      maxLength: 127
                      description: >-
                        The disk to use if the image has several: the name of a file below /disk/,
                        or of a layer of an OCI artifact.
                huggingFace:
                  type: object
                  description: A model or data set on a Hugging Face hub. It needs contentType files.
                  required: [url]
                  properties:
                    url:
                      type: string
                      minLength: 1
                      maxLength: 512
                      description: >-
                        hf://OWNER/NAME or hf://datasets/OWNER/NAME, optionally with @REVISION: a branch, a tag or a
                        commit. Without it, the branch main is taken.
                      x-kubernetes-validations:
                        - rule: self.matches(r'^hf://(datasets/|models/)?[\w.-]+/[\w.-]+(@\S+)?$')
                          message: url cannot be used; expected hf://OWNER/NAME or hf://datasets/OWNER/NAME, optionally with @REVISION
                    endpoint:
                      type: string
                      minLength: 1
                      maxLength: 512
                      description: "The hub, or a mirror of it. Default: https://huggingface.co."
                      x-kubernetes-validations:
                        - rule: self.matches(r'^https?://[^/?#@\s]+(/[^?#\s]*)?$')
                          message: endpoint cannot be used; expected https://HOST or https://HOST/PATH, without a user name
                    layout:
                      type: string
                      enum: [plain, hubCache]
                      description: >-
                        plain: the files are at the top of the volume. hubCache: they are where programs look for them
                        if HF_HUB_CACHE is the volume. Default: plain.
                    secretRef:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: Name of a Secret in this namespace with the key token. Public repositories need none.
                    certConfigMap:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a ConfigMap in this namespace with the PEM certificates of the
                        authorities to trust, instead of the system's.
                nbd:
                  type: object
                  description: An export of an NBD server. Nobody may write to it during the import.
                  required: [url]
                  properties:
                    url:
                      type: string
                      minLength: 1
                      maxLength: 2048
                      description: nbd://HOST[:PORT]/EXPORT, or nbds://HOST[:PORT]/EXPORT for TLS.
                      x-kubernetes-validations:
                        - rule: >-
                            isURL(self.trim()) && url(self.trim()).getScheme() in ['nbd', 'nbds'] && url(self.trim()).getHostname() != ''
                          messageExpression: >-
                            'url "' + self + '" cannot be used; expected nbd://HOST/EXPORT or nbds://HOST/EXPORT'
                          message: url cannot be used; expected nbd://HOST/EXPORT or nbds://HOST/EXPORT
                    certConfigMap:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a ConfigMap in this namespace with the PEM certificates of the
                        authorities to trust, instead of the system's.
                backup:
                  type: object
                  description: >-
                    The latest backup that a scheduled VolumeExport has stored. Each claim chooses it when it is
                    filled. The key of encrypted backups is in decryption.
                  required: [url, schedule]
                  x-kubernetes-validations:
                    - rule: "!has(self.secretRef) || !has(self.serviceAccountName)"
                      message: secretRef and serviceAccountName are two logins; leave one out
                  properties:
                    url:
                      type: string
                      minLength: 1
                      maxLength: 2048
                      description: The url of the VolumeExport's destination.
                      x-kubernetes-validations:
                        - rule: self.matches('^[[:space:]]*(s3|https?)://[^/?#@]+([/#][^?]*)?$')
                          message: >-
                            url cannot be used; expected s3://BUCKET/FOLDER or https://ENDPOINT/BUCKET/FOLDER,
                            without a login or a query
                    secretRef: {type: string, minLength: 1, maxLength: 253, description: As in s3.}
                    serviceAccountName: {type: string, minLength: 1, maxLength: 253, description: As in s3.}
                    certConfigMap: {type: string, minLength: 1, maxLength: 253, description: As in s3.}
                    schedule:
                      type: string
                      maxLength: 253
                      pattern: '^[a-z0-9][-.a-z0-9]*$'
                      description: Name of the WorkloadSnapshot with the schedule.
                    volume:
                      type: string
                      maxLength: 253
                      pattern: '^[a-z0-9][-.a-z0-9]*$'
                      description: "Name of the claim in the backup. Default: that of the claim that is filled."
                    asOf:
                      type: string
                      format: date-time
                      description: Take the latest backup whose snapshot is not later than this.
                    name:
                      type: string
                      maxLength: 253
                      pattern: '^[a-z0-9][-.a-z0-9]*$'
                      description: >-
                        Restore this backup instead of the latest one. Takes precedence over asOf. Remove it once
                        the PVCs are Bound.
                    allowMixed:
                      type: boolean
                      description: >-
                        Populate a PVC even if other PVCs of the schedule were restored from a different backup, or
                        started empty. Set it only if the volumes are independent of each other.
                    ifNone:
                      type: string
                      enum: [Wait, Empty]
                      default: Wait
                      description: >-
                        What a claim does if the bucket proves that no backup has its volume. Empty: it gets an empty
                        file system, or a device of zeros.
                blank:
                  type: object
                  description: >-
                    No image: the volume contains only zeros, or an empty file system. Written as
                    blank: {}
            status:
              type: object
              default: {observedGeneration: 0} # so that a new object does not look healthy
              description: >-
                What Decant found out about the source. Written for each new spec, whether or not a claim
                refers to the Import.
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the object that this status describes.
                format:
                  type: string
                  maxLength: 32
                  description: Format of the file, such as raw, qcow2 or gzip.
                digest:
                  type: string
                  maxLength: 160
                  description: >-
                    For registry, the digest of the container image that was found. This image is
                    imported even if its tag moves. For s3, the SHA-256 checksum of the object, if
                    the store knows it. With checksumFile, the SHA-256 or SHA-512 checksum in that file.
                validator:
                  type: string
                  maxLength: 1024
                  description: >-
                    What tells this version of the source from another one: its ETag, its date, the digest
                    of a container image, the commit of a model, or the checksum of the list of a folder.
                cacheable:
                  type: boolean
                  description: With spec.cache, true if the source tells its versions apart well enough to be cached.
                cache:
                  type: object
                  description: What the cache holds. Imports with the same spec share it within their namespace, or as an administrator allows.
                  properties:
                    state:
                      type: string
                      maxLength: 64
                      description: Empty, Filling, Ready, Full, Failed or NotCached. Later versions may add values.
                    message: {type: string, maxLength: 32768, description: The same for people.}
                    volumes: {type: integer, minimum: 0, description: Cached volumes that are filled.}
                    spares: {type: integer, minimum: 0, description: Spares that are filled.}
                    bytes: {type: integer, format: int64, minimum: 0, description: What they count for against the limits.}
                    lastUsed: {type: string, format: date-time, description: When a volume was last made from the cache.}
                virtualSize:
                  type: integer
                  format: int64
                  minimum: 0
                  description: Size of the disk in the image, or of all files together, in bytes.
                files: {type: integer, format: int64, minimum: 0, description: 'With contentType files, the number of files that are taken.'}
                size: {type: string, maxLength: 32, description: The same in a readable form.}
                requiredSize:
                  type: object
                  description: Minimum size of a claim for this image.
                  properties:
                    block:
                      type: integer
                      format: int64
                      minimum: 0
                      description: Bytes for a claim with volumeMode Block.
                    filesystem:
                      type: integer
                      format: int64
                      minimum: 0
                      description: Bytes for a claim with volumeMode Filesystem.
                error:
                  type: object
                  description: >-
                    The error that the condition Probed reports, as fields for programs. Absent if it reports none.
                  properties:
                    reason: {type: string, maxLength: 1024, description: 'Kind of the error, such as SourceNotFound.'}
                    message: {type: string, maxLength: 32768, description: 'What went wrong, without advice.'}
                    remedy:
                      type: string
                      maxLength: 64
                      description: >-
                        What has to happen: Retry (Decant retries), CorrectSource, CorrectAccess, CorrectSpec,
                        CorrectContent or UseLargerVolume. Later versions may add values.
                    httpStatus: {type: integer, description: Status of the HTTP response that caused the error.}
                    checksumDiffers: {type: boolean, description: The source does not have the expected checksum.}
                conditions:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  description: >-
                    Probed: whether the source can be used. The message has the required claim size,
                    or the problem.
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

# SPDX-License-Identifier: Apache-2.0
# Import: a source on a server. Validation rules reject what can be rejected without contacting it.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: imports.populator.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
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
            An Import describes remote data with which to populate PVCs. A PVC references it in dataSourceRef,
            and many PVCs can use the same Import. Changing the spec, except for the signature of a URL, restarts
            unfinished imports.
          required: [spec]
          properties:
            spec:
              type: object
              description: >-
                Specify exactly one source (http, s3, gcs, registry, huggingFace, nbd, backup or blank), or list
                several in folders.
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
                  message: >-
                    checksumFile requires http, s3 or gcs, and cannot be combined with checksum; remove checksumFile
                - rule: >-
                    self.contentType != 'archive' || !(has(self.http) && has(self.http.disk) ||
                    has(self.s3) && has(self.s3.disk) || has(self.gcs) && has(self.gcs.disk))
                  message: >-
                    disk cannot be combined with contentType archive, which unpacks all files; remove disk, or use
                    contentType kubevirt
                - rule: "!has(self.decryption) || !has(self.checksumFile) && (has(self.backup) || has(self.http) || has(self.s3) || has(self.gcs))"
                  message: decryption requires http, s3, gcs or backup, and cannot be combined with checksumFile
                - rule: >-
                    !has(self.http) || !has(self.http.singleRequest) || !self.http.singleRequest ||
                    !(has(self.cache) || has(self.checksumFile) || has(self.decryption))
                  message: >-
                    http.singleRequest cannot be combined with cache, checksumFile or decryption, which need
                    additional requests; remove these fields
                - rule: "!has(self.trustSystemCAs) || !self.trustSystemCAs || !has(self.nbd) && !has(self.backup)"
                  message: trustSystemCAs does not apply to nbd or backup; remove it
                - rule: "!has(self.deviceNodes) || self.contentType == 'archive'"
                  message: >-
                    deviceNodes applies only to contentType archive; remove deviceNodes, or set contentType archive
                - rule: >-
                    !has(self.exact) || has(self.registry) || has(self.http) && !has(self.http.disk) ||
                    has(self.s3) && !has(self.s3.disk) || has(self.gcs) && !has(self.gcs.disk)
                  message: exact requires registry, or http, s3 or gcs without disk; remove exact
                - rule: >-
                    !has(self.exact) || self.contentType != 'archive' ||
                    !(has(self.exact.format) || has(self.exact.size) || has(self.exact.file))
                  message: with contentType archive, exact has only compression and verify; remove the other fields
                - rule: "self.contentType == 'files' || !has(self.huggingFace) && (!has(self.files) || self.contentType == 'archive' && !has(self.exact))"
                  message: >-
                    huggingFace and files require contentType files; set it. files also applies to contentType
                    archive without exact
                - rule: >-
                    self.contentType != 'files' || has(self.folders) || has(self.huggingFace) || has(self.s3) && !has(self.s3.disk) ||
                    has(self.http) && !has(self.http.disk) ||
                    has(self.gcs) && !has(self.gcs.disk) || has(self.registry) && !has(self.registry.disk) &&
                    (!has(self.registry.pullMethod) || self.registry.pullMethod == 'pod')
                  message: >-
                    contentType files requires http, s3, gcs, huggingFace or registry, without disk or
                    pullMethod node
                - rule: >-
                    self.contentType != 'files' ||
                    !((has(self.checksum) || has(self.checksumFile)) && !has(self.http) || has(self.decryption) || has(self.exact))
                  message: >-
                    with contentType files, checksum and checksumFile are for a single file from http, and
                    decryption and exact do not apply; remove them
                - rule: >-
                    !has(self.folders) || self.contentType == 'files' && !(has(self.http) || has(self.s3) || has(self.gcs) ||
                    has(self.registry) || has(self.nbd) || has(self.blank) || has(self.huggingFace))
                  message: >-
                    folders requires contentType files, and replaces the top-level source; move the source into an
                    entry of folders
                - rule: "!has(self.folders) || !has(self.files) || !has(self.files.include) && !has(self.files.exclude)"
                  message: with folders, each has its own patterns; move include and exclude there
              properties:
                contentType:
                  type: string
                  enum: [kubevirt, archive, files]
                  default: kubevirt
                  description: >-
                    What the source contains. kubevirt: a disk image (raw, qcow2, VMDK, VDI, VHD or VHDX,
                    optionally compressed or inside a tar, OVA or zip), which is written to a Block volume, or
                    to disk.img on a Filesystem volume. archive: a tar or zip archive, which is extracted onto a
                    Filesystem volume. files: a bucket prefix, a model, a data set, an OCI artifact or image, or
                    one file on a web server, which is copied to a Filesystem volume.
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
                        otherwise 0644. Private files in OCI layers stay private.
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
                folders:
                  type: array
                  minItems: 1
                  maxItems: 8
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  description: >-
                    Combines several sources, each in its own directory on the volume. Requires contentType
                    files.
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
                        description: Name of the directory to create in the root of the volume.
                      files:
                        type: object
                        description: >-
                          Selects the files to copy from this source. Owner and permissions are set in
                          spec.files.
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
                        description: A prefix in Amazon S3 or a compatible object store.
                        required: [url]
                        x-kubernetes-validations:
                          - rule: "!has(self.secretRef) || !has(self.serviceAccountName)"
                            message: secretRef and serviceAccountName cannot be combined; remove one of them
                        properties:
                          url:
                            type: string
                            minLength: 1
                            maxLength: 2048
                            description: As in spec.s3.
                            x-kubernetes-validations: &no_login
                              - rule: "!self.matches('^[^/?#]*://[^/?#]*@')"
                                message: >-
                                  this contains a user name or password, which everyone who can read this object
                                  could see; put them into a Secret and reference it in secretRef
                          secretRef: {type: string, minLength: 1, maxLength: 253, description: As in spec.s3.}
                          serviceAccountName: {type: string, minLength: 1, maxLength: 253, description: As in spec.s3.}
                          certConfigMap: {type: string, minLength: 1, maxLength: 253, description: As in spec.s3.}
                      gcs:
                        type: object
                        description: A prefix in Google Cloud Storage.
                        required: [url]
                        x-kubernetes-validations:
                          - rule: "!has(self.secretRef) || !has(self.serviceAccountName)"
                            message: secretRef and serviceAccountName cannot be combined; remove one of them
                        properties:
                          url: {type: string, minLength: 1, maxLength: 2048, description: As in spec.gcs., x-kubernetes-validations: *no_login}
                          secretRef: {type: string, minLength: 1, maxLength: 253, description: As in spec.gcs.}
                          serviceAccountName: {type: string, minLength: 1, maxLength: 253, description: As in spec.gcs.}
                      registry:
                        type: object
                        description: An OCI artifact or a container image from which to copy files.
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
                    How to handle device nodes in an archive, such as those in /dev of a root file
                    system. refuse: fail without populating the PVC. create: create them on the volume. Default:
                    refuse.
                exact:
                  type: object
                  description: >-
                    Imports an exported volume exactly as described here, without detecting its format. A
                    VolumeExport reports these values in status.contents, and includes them in its manifests.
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
                        Format of the disk. raw: copy the bytes unchanged, even if they look like an image or an
                        archive. Default: raw.
                    size:
                      type: integer
                      format: int64
                      minimum: 1
                      description: >-
                        Size of the disk in bytes. A source of any other size is rejected. On a Filesystem
                        volume, disk.img keeps this size instead of growing to the size of the PVC.
                    file:
                      type: object
                      description: >-
                        Owner, permissions and modification time of disk.img. Default: 107:107 and 0660, for
                        KubeVirt, or 0666 if everybody can write to the volume's directory.
                      required: [uid, gid, mode, mtime]
                      properties: &stat
                        uid: {type: integer, format: int64, minimum: 0, maximum: 4294967294, description: Numeric user ID.}
                        gid: {type: integer, format: int64, minimum: 0, maximum: 4294967294, description: Numeric group ID.}
                        mode: {type: integer, minimum: 0, maximum: 4095, description: "Permissions as a number: 420 is 0644."}
                        mtime: {type: integer, format: int64, description: Modification time in seconds since 1970.}
                        mtimeNanoseconds: {type: integer, minimum: 0, maximum: 999999999, description: Fractional part of mtime in nanoseconds.}
                    directory:
                      type: object
                      description: Owner, permissions and modification time of the volume's root directory.
                      required: [uid, gid, mode, mtime]
                      properties: *stat
                    verify:
                      type: boolean
                      description: >-
                        Read the disk or the files back from the volume, and bind the PVC only if they match
                        what was written. The files of a backup are compared with its table of files.
                checksum:
                  type: string
                  maxLength: 512
                  description: >-
                    Expected checksum of the served file, before decompression: ALGORITHM:HEX with md5, sha1,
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
                decryption:
                  type: object
                  required: [secretRef]
                  description: >-
                    Decrypts a backup that Decant has encrypted. Any other source is rejected. If you set
                    checksum, it applies to the encrypted file or index.
                  properties:
                    secretRef:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a Secret in this namespace. Its entry "key" must contain the age identity that
                        encrypted the backup, and may contain others.
                trustSystemCAs:
                  type: boolean
                  description: >-
                    Trust the system's CAs in addition to those in certConfigMap, for example if a private server
                    redirects to a public one. Decant sets this for DataVolumes. Default: false.
                checksumFile:
                  type: string
                  maxLength: 2048
                  description: >-
                    A checksum file on the image's server, as a URL or relative to the image, such as SHA256SUMS
                    or ../SHA256SUMS. It is read with the same credentials. Cannot be combined with checksum.
                  x-kubernetes-validations:
                    - rule: "self.matches('^[!$-~]+$') && !self.matches('^[^/?]*//[^/?]*@')"
                      message: >-
                        checksumFile cannot be used; expected a path such as SHA256SUMS or ../SHA256SUMS, or a
                        URL, without spaces or credentials
                cache:
                  type: object
                  description: >-
                    Keeps a copy in a volume that Decant manages, and clones later PVCs from it while the source
                    is unchanged. Set it to {} to enable the cache.
                  properties:
                    spares:
                      type: integer
                      minimum: 0
                      maximum: 100
                      description: >-
                        Number of populated volumes to keep ready for each cached volume. A new PVC with the
                        same StorageClass and size binds to one immediately. Default: 0.
                preallocation:
                  type: boolean
                  description: >-
                    Allocate all space for disk.img, or write zeros to all unused space of a Block volume.
                    Applies only to disk images.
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
                            'url "' + self + '" cannot be used; expected http://HOST/PATH or https://HOST/PATH, with %25 for a percent sign'
                          message: url cannot be used; expected http://HOST/PATH or https://HOST/PATH
                        - rule: "!self.matches('^[^/?#]*://[^/?#]*@')"
                          message: >-
                            url contains a user name or password, which everyone who can read this object could see;
                            put them into a Secret (keys accessKeyId and secretKey) and reference it in secretRef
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
                        Name of a Secret in this namespace for basic authentication, with the keys username and
                        password, or accessKeyId and secretKey.
                    certConfigMap:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a ConfigMap in this namespace with PEM-encoded CA certificates to trust instead
                        of the system's CAs.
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
                  description: >-
                    An object in Amazon S3 or a compatible store. With contentType files, all objects under a
                    prefix, or one object.
                  required: [url]
                  x-kubernetes-validations:
                    - rule: "!has(self.secretRef) || !has(self.serviceAccountName)"
                      message: secretRef and serviceAccountName cannot be combined; remove one of them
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
                            'url "' + self + '" cannot be used; expected s3://BUCKET/KEY or https://ENDPOINT/BUCKET/KEY, with %25 for a percent sign'
                          message: url cannot be used; expected s3://BUCKET/KEY or https://ENDPOINT/BUCKET/KEY
                        - rule: "!self.matches('^[^/?#]*://[^/?#]*@')"
                          message: >-
                            url contains a user name or password, which everyone who can read this object could see;
                            put the keys into a Secret (accessKeyId and secretKey) and reference it in secretRef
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
                        Name of a Secret in this namespace with the keys accessKeyId, secretKey and optionally
                        sessionToken, or AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and optionally
                        AWS_SESSION_TOKEN. Not required for public objects.
                    serviceAccountName:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a ServiceAccount in this namespace to authenticate as, instead of secretRef. Its
                        annotation eks.amazonaws.com/role-arn specifies the IAM role. Requires a RoleBinding for
                        the ClusterRole decant-logins.
                    certConfigMap:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a ConfigMap in this namespace with PEM-encoded CA certificates to trust instead
                        of the system's CAs.
                gcs:
                  type: object
                  description: >-
                    An object in Google Cloud Storage. With contentType files, all objects under a prefix,
                    or one object.
                  required: [url]
                  x-kubernetes-validations:
                    - rule: "!has(self.secretRef) || !has(self.serviceAccountName)"
                      message: secretRef and serviceAccountName cannot be combined; remove one of them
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
                            'url "' + self + '" cannot be used; expected gs://BUCKET/OBJECT or https://HOST/BUCKET/OBJECT, with %25 for a percent sign'
                          message: url cannot be used; expected gs://BUCKET/OBJECT or https://HOST/BUCKET/OBJECT
                        - rule: "!self.matches('^[^/?#]*://[^/?#]*@')"
                          message: >-
                            url contains a user name or password, which everyone who can read this object could see;
                            put the service account's key into a Secret (credentials.json) and reference it in
                            secretRef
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
                        Name of a Secret in this namespace with a service account key in credentials.json. Not
                        required for public objects.
                    serviceAccountName:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a ServiceAccount in this namespace to authenticate as, instead of secretRef. Its
                        annotation iam.gke.io/gcp-service-account can specify a Google service account. Requires
                        a RoleBinding for the ClusterRole decant-logins.
                registry:
                  type: object
                  description: >-
                    A container image with a disk in /disk/ (a containerDisk). With contentType files, an OCI
                    artifact or a container image from which to copy files.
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
                            'url "' + self + '" cannot be used; expected docker://HOST/NAME:TAG or docker://HOST/NAME@DIGEST'
                          message: url cannot be used; expected docker://HOST/NAME:TAG or docker://HOST/NAME@DIGEST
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
                        Name of an image pull Secret in this namespace, or of a Secret with the keys username
                        and password, or accessKeyId and secretKey.
                    certConfigMap:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a ConfigMap in this namespace with PEM-encoded CA certificates to trust instead
                        of the system's CAs.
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
                  description: A model or data set on a Hugging Face hub. Requires contentType files.
                  required: [url]
                  properties:
                    url:
                      type: string
                      minLength: 1
                      maxLength: 512
                      description: >-
                        hf://OWNER/NAME or hf://datasets/OWNER/NAME. Append @REVISION to select a branch, tag or
                        commit other than main.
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
                        Directory layout on the volume. plain: the files are in the root directory. hubCache:
                        the layout that Hugging Face libraries expect in HF_HUB_CACHE. Default: plain.
                    secretRef:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a Secret in this namespace with the key token. Not required for public
                        repositories.
                    certConfigMap:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a ConfigMap in this namespace with PEM-encoded CA certificates to trust instead
                        of the system's CAs.
                nbd:
                  type: object
                  description: An export on an NBD server. It must not be modified during the import.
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
                        Name of a ConfigMap in this namespace with PEM-encoded CA certificates to trust instead
                        of the system's CAs.
                backup:
                  type: object
                  description: >-
                    Restores the latest backup stored by a scheduled VolumeExport. The backup is selected when
                    each PVC is populated. For encrypted backups, also set decryption.
                  required: [url, schedule]
                  x-kubernetes-validations:
                    - rule: "!has(self.secretRef) || !has(self.serviceAccountName)"
                      message: secretRef and serviceAccountName cannot be combined; remove one of them
                  properties:
                    url:
                      type: string
                      minLength: 1
                      maxLength: 2048
                      description: The url of the VolumeExport's destination.
                      x-kubernetes-validations:
                        - rule: self.matches('^[[:space:]]*(s3|https?)://[^/?#@]+([/#][^?]*)?$')
                          message: >-
                            url cannot be used; expected s3://BUCKET/PREFIX or https://ENDPOINT/BUCKET/PREFIX,
                            without credentials or a query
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
                      description: >-
                        Name of the PVC in the backup. Default: the name of the PVC being populated.
                    asOf:
                      type: string
                      format: date-time
                      description: Restore the latest backup whose snapshot was taken at or before this time.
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
                        Populate a PVC even if its backup is older or newer than the data in the schedule's other
                        PVCs. Set it only if the volumes are independent of each other.
                    ifNone:
                      type: string
                      enum: [Wait, Empty]
                      default: Wait
                      description: >-
                        What to do if Decant confirms that no backup in the bucket contains the volume. With Empty,
                        the PVC gets an empty file system or a zeroed block device.
                blank:
                  type: object
                  description: >-
                    Creates a volume that contains only zeros, or an empty file system. Set it to {}.
            status:
              type: object
              default: {observedGeneration: 0} # so that a new object does not look healthy
              description: >-
                The result of inspecting the source. Updated whenever the spec changes, even if no PVC
                references the Import.
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the object that this status describes.
                backup:
                  type: object
                  description: For internal use. The contents of a backup, in an Import that a WorkloadRestore has created.
                  properties:
                    volumes:
                      type: array
                      maxItems: 256
                      description: The PVCs in the backup.
                      items:
                        type: object
                        required: [claimName, claim]
                        properties:
                          claimName: {type: string, maxLength: 253, description: Name of the PVC.}
                          claim: {type: object, x-kubernetes-preserve-unknown-fields: true, description: "Labels, annotations and spec of the PVC."}
                    unboundVolumes:
                      type: array
                      maxItems: 256
                      description: The PVCs that had no volume when the backup was taken.
                      items:
                        type: object
                        required: [claimName, claim]
                        properties:
                          claimName: {type: string, maxLength: 253, description: Name of the PVC.}
                          claim: {type: object, x-kubernetes-preserve-unknown-fields: true, description: "Labels, annotations and spec of the PVC."}
                    missingVolumes: {type: string, description: The PVCs that a partial backup lacks.}
                    liveFiles: {type: boolean, description: True if the files were read while they were in use.}
                    rolling: {type: boolean, description: True if the volumes were captured one replica at a time.}
                    workload: {type: object, x-kubernetes-preserve-unknown-fields: true, description: Manifest of the workload.}
                    revisions:
                      type: array
                      maxItems: 2
                      description: The ControllerRevisions for the instance type and preference of a VM.
                      items: {type: object, x-kubernetes-preserve-unknown-fields: true}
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
                    Identifies this version of the source. It is an ETag, a modification date, an image digest,
                    a commit or the checksum of a file listing.
                cacheable:
                  type: boolean
                  description: >-
                    True if Decant can reliably detect changes to the source, which caching requires. Set only
                    with spec.cache.
                cache:
                  type: object
                  description: >-
                    State of the cache. Imports with the same spec share a cache within a namespace, or across
                    namespaces if an administrator allows it.
                  properties:
                    state:
                      type: string
                      maxLength: 64
                      description: Empty, Filling, Ready, Full, Failed or NotCached. Later versions may add values.
                    message: {type: string, maxLength: 32768, description: Human-readable description of the state.}
                    volumes: {type: integer, minimum: 0, description: Number of populated cached volumes.}
                    spares: {type: integer, minimum: 0, description: Number of populated volumes that are ready for new PVCs.}
                    bytes: {type: integer, format: int64, minimum: 0, description: Storage that counts towards the cache limits.}
                    lastUsed: {type: string, format: date-time, description: When a volume was last created from the cache.}
                virtualSize:
                  type: integer
                  format: int64
                  minimum: 0
                  description: Size of the disk in the image, or of all files together, in bytes.
                files: {type: integer, format: int64, minimum: 0, description: Number of selected files. Set only with contentType files.}
                size: {type: string, maxLength: 32, description: Human-readable form of virtualSize.}
                requiredSize:
                  type: object
                  description: Minimum storage that a PVC must request for this source.
                  properties:
                    block:
                      type: integer
                      format: int64
                      minimum: 0
                      description: Bytes for a PVC with volumeMode Block.
                    filesystem:
                      type: integer
                      format: int64
                      minimum: 0
                      description: Bytes for a PVC with volumeMode Filesystem.
                error:
                  type: object
                  description: Machine-readable details of the error in the Probed condition, if there is one.
                  properties:
                    reason: {type: string, maxLength: 1024, description: "Type of the error, such as SourceNotFound."}
                    message: {type: string, maxLength: 32768, description: Cause of the error.}
                    remedy:
                      type: string
                      maxLength: 64
                      description: >-
                        The action required: Retry (Decant retries), CorrectSource, CorrectAccess, CorrectSpec,
                        CorrectContent or UseLargerVolume. Later versions may add values.
                    httpStatus: {type: integer, description: HTTP status code of the response that caused the error.}
                    problem:
                      type: string
                      maxLength: 64
                      description: Code of a common mistake, such as WrongURL, WrongCredentials or UntrustedCA.
                    checksumDiffers: {type: boolean, description: True if the source does not match the expected checksum.}
                conditions:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  description: >-
                    The Probed condition reports whether the source is usable, with the required PVC size or the
                    error. Reconciling is present while work is in progress, and Stalled after a failure.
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

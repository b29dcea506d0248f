# SPDX-License-Identifier: Apache-2.0
# VolumeExport: the data of claims, for somebody outside of the cluster. The status has the URLs.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: volumeexports.protection.decant.dev
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
  annotations:
    populator.cdi.kubevirt.io/version: 0.7.0
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: protection.decant.dev
  names:
    kind: VolumeExport
    listKind: VolumeExportList
    plural: volumeexports
    singular: volumeexport
    shortNames: [vex]
    categories: [decant]
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Source, type: string, jsonPath: .spec.source.name}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
        - {name: Progress, type: string, jsonPath: .status.push.progress}
        - {name: Token, type: string, jsonPath: .status.tokenSecretRef}
        - {name: Expires, type: string, jsonPath: .status.ttlExpirationTime}
        - {name: Last Backup, type: date, jsonPath: .status.lastBackupTime}
        - {name: Last Restore, type: date, jsonPath: .status.lastRestoreTime}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A VolumeExport makes the disk or files of a PVC or snapshot available for download with a token, or
            stores them in a bucket or a container registry.
          required: [spec]
          properties:
            spec:
              type: object
              required: [source]
              x-kubernetes-validations:
                - rule: >-
                    self.source == oldSelf.source && has(self.destination) == has(oldSelf.destination) &&
                    (!has(self.destination) || self.destination == oldSelf.destination) &&
                    has(self.tokenSecretRef) == has(oldSelf.tokenSecretRef) &&
                    (!has(self.tokenSecretRef) || self.tokenSecretRef == oldSelf.tokenSecretRef) &&
                    (!has(self.destination) || self.ttlDuration == oldSelf.ttlDuration)
                  message: spec cannot be changed, except snapshotsToKeep, retention, holds, fullEvery, adoptFrom, volumesToForget, lastCopyTTLSeconds, include, acceptedLosses, drill and the ttlDuration of a download; create another VolumeExport
                - rule: "!has(self.destination) || self.source.kind != 'WorkloadSnapshot' || has(self.destination.s3)"
                  message: a WorkloadSnapshot has several volumes, which are stored in a bucket; use destination.s3
                - rule: >-
                    !has(self.destination) || self.source.kind != 'WorkloadSnapshot' || !has(self.destination.format) ||
                    self.destination.format in ['gzip', 'zstd']
                  message: the volumes of a WorkloadSnapshot are stored with the format gzip or zstd
                - rule: "!has(self.snapshotsToKeep) || has(self.destination) && self.source.kind == 'WorkloadSnapshot'"
                  message: snapshotsToKeep requires a WorkloadSnapshot with a schedule, and a destination
                - rule: "!(has(self.retention) || has(self.holds)) || has(self.destination) && self.source.kind == 'WorkloadSnapshot'"
                  message: retention and holds require a WorkloadSnapshot with a schedule, and a destination
                - rule: "!has(self.adoptFrom) || has(self.destination) && self.source.kind == 'WorkloadSnapshot'"
                  message: adoptFrom requires a WorkloadSnapshot with a schedule, and a destination
                - rule: "!has(self.fullEvery) || has(self.destination) && self.source.kind == 'WorkloadSnapshot'"
                  message: fullEvery requires a WorkloadSnapshot with a schedule, and a destination
                - rule: "!has(self.include) || has(self.destination) && self.source.kind == 'WorkloadSnapshot'"
                  message: include requires a WorkloadSnapshot and a destination
                - rule: "!has(self.drill) || has(self.destination) && self.source.kind == 'WorkloadSnapshot'"
                  message: drill requires a WorkloadSnapshot with a schedule, and a destination
                - rule: "!has(self.destination) || !has(self.destination.changesSince) || self.source.kind == 'WorkloadSnapshot'"
                  message: changesSince requires a WorkloadSnapshot
              properties:
                source:
                  type: object
                  required: [kind, name]
                  description: The object to export. It must be in the same namespace.
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.apiGroup) || self.apiGroup ==
                        (self.kind == 'VolumeSnapshot' ? 'snapshot.storage.k8s.io' :
                        self.kind == 'WorkloadSnapshot' ? 'protection.decant.dev' : '')
                      message: the apiGroup does not have this kind
                  properties:
                    apiGroup:
                      type: string
                      maxLength: 253
                      description: "API group of the source. Default: the group that the kind belongs to."
                    kind:
                      type: string
                      enum: [PersistentVolumeClaim, VolumeSnapshot, WorkloadSnapshot]
                      description: >-
                        Kind of the source. A WorkloadSnapshot is exported with all its volumes. If it has a
                        schedule, destination is required, and each of its snapshots is stored there.
                    name:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: Name of the source.
                destination:
                  type: object
                  description: >-
                    Store the data here instead of serving it for download. Once all data is stored, the phase
                    becomes Succeeded, and the VolumeExport is deleted after ttlDuration.
                  x-kubernetes-validations:
                    - rule: has(self.s3) != has(self.registry)
                      message: exactly one of s3 and registry is needed
                    - rule: "!has(self.registry) || !has(self.format) || self.format in ['raw', 'qcow2']"
                      message: a container image has a raw or qcow2 disk
                    - rule: "!has(self.encryption) || has(self.s3) && (!has(self.format) || self.format in ['gzip', 'zstd'])"
                      message: encryption requires s3, and the format gzip or zstd
                  properties:
                    s3:
                      type: object
                      required: [url]
                      description: >-
                        Stores the volume as an object in a bucket. The object appears only when it is complete. A
                        WorkloadSnapshot is stored under a prefix, with an object for each volume and a
                        manifests.yaml that imports them into another cluster.
                      x-kubernetes-validations:
                        - rule: "!has(self.secretRef) || !has(self.serviceAccountName)"
                          message: secretRef and serviceAccountName cannot be combined; remove one of them
                      properties:
                        url:
                          type: string
                          minLength: 1
                          maxLength: 2048
                          description: >-
                            s3://BUCKET/KEY for Amazon S3, or https://ENDPOINT/BUCKET/KEY for another store. For a
                            WorkloadSnapshot, KEY is a prefix.
                        secretRef: &secret
                          type: string
                          maxLength: 253
                          description: >-
                            Name of a Secret in this namespace with the keys accessKeyId and secretKey, as for an Import.
                        serviceAccountName:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            Name of a ServiceAccount in this namespace to authenticate as, instead of secretRef, as
                            for an Import.
                        certConfigMap: &ca
                          type: string
                          maxLength: 253
                          description: >-
                            Name of a ConfigMap in this namespace with the CA of the server, as for an Import.
                        objectLock:
                          type: object
                          required: [mode, duration]
                          description: >-
                            Protects the stored objects with S3 Object Lock, which must be enabled on the bucket.
                            Decant extends the locks of earlier objects that a backup depends on, and of the backups
                            that a schedule keeps.
                          properties:
                            mode:
                              type: string
                              enum: [Governance, Compliance]
                              description: >-
                                Retention mode. A user with the permission s3:BypassGovernanceRetention can remove a
                                Governance lock. Nobody can remove a Compliance lock.
                            duration:
                              type: string
                              maxLength: 5
                              pattern: ^[1-9][0-9]{0,3}[hd]$
                              description: >-
                                Lock duration in hours or days, such as 36h or 30d. It starts when the export is
                                created or, with a schedule, when each backup starts.
                    registry:
                      type: object
                      required: [url]
                      description: Pushes the disk as a container image, which KubeVirt can boot as a containerDisk.
                      properties:
                        url:
                          type: string
                          minLength: 1
                          maxLength: 1024
                          description: docker://HOST/NAME:TAG.
                        secretRef: *secret
                        certConfigMap: *ca
                        platform:
                          type: object
                          description: The platform to record in the image.
                          properties:
                            architecture:
                              type: string
                              maxLength: 60
                              description: "CPU architecture, such as arm64. Default: the architecture of the node."
                    encryption:
                      type: object
                      required: [secretRef]
                      description: Encrypts volumes and manifests on the node, in the age format.
                      properties:
                        secretRef:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            Name of a Secret in this namespace whose entry "key" contains age identities, as written
                            by age-keygen. The first identity is used to encrypt. Keep a copy outside the cluster.
                    format:
                      type: string
                      enum: [raw, qcow2, gzip, zstd]
                      description: >-
                        Format of the stored file. A volume that contains files instead of a disk is stored as a tar
                        archive, optionally compressed with gzip or zstd. Default: zstd, or qcow2 for a container
                        image.
                    changesSince:
                      type: string
                      maxLength: 253
                      pattern: ^[A-Za-z0-9_-][A-Za-z0-9._-]*$
                      description: >-
                        Take an incremental backup based on the earlier backup with this name, which must be stored
                        next to url. Only changed blocks are stored, so you must keep that backup and those that it
                        depends on. Applies only to a WorkloadSnapshot without a schedule.
                adoptFrom:
                  type: array
                  maxItems: 16
                  items: {type: string, maxLength: 36, pattern: '^(unmarked|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})$'}
                  description: >-
                    UIDs of earlier VolumeExports, as shown by decant backups list. This export takes over their
                    backups of the same schedule at the same url: it lists them, bases incremental backups on them
                    and applies retention to them. The value unmarked adopts backups written by version 0.1.0.
                    Applies only to scheduled snapshots. Default: none.
                fullEvery:
                  type: integer
                  minimum: 1
                  maximum: 100
                  description: >-
                    Interval between full backups, as a number of backups. For example, 7 takes one full backup
                    followed by six incremental ones. Applies only to scheduled snapshots. Default: the larger of
                    snapshotsToKeep and retention.daily, up to 30.
                snapshotsToKeep:
                  type: integer
                  minimum: 1
                  maximum: 1000
                  description: >-
                    Number of backups to keep in the bucket, not counting partial ones. After a new backup is stored
                    and verified, older ones are deleted, unless a retained backup depends on them or they contain
                    the last copy of a volume. Applies only to scheduled snapshots. Default: all, or 1 if retention
                    is set.
                retention:
                  type: object
                  description: >-
                    Also keep the first complete backup of each recent day, week, month and year. Weekly, monthly
                    and yearly backups are full backups. Periods without a backup do not count. Periods follow the
                    schedule's timeZone, and weeks start on Monday. Applies only to scheduled snapshots.
                  x-kubernetes-validations:
                    - rule: has(self.daily) || has(self.weekly) || has(self.monthly) || has(self.yearly)
                      message: expected at least one of daily, weekly, monthly and yearly
                  properties:
                    daily: {type: integer, minimum: 1, maximum: 100, description: Number of days to cover.}
                    weekly: {type: integer, minimum: 1, maximum: 110, description: Number of weeks to cover.}
                    monthly: {type: integer, minimum: 1, maximum: 120, description: Number of months to cover.}
                    yearly: {type: integer, minimum: 1, maximum: 50, description: Number of years to cover.}
                holds:
                  type: array
                  maxItems: 64
                  items: {type: string, minLength: 1, maxLength: 253}
                  description: >-
                    Names of backups in status.snapshots to protect from deletion, along with the backups that they
                    depend on. Decant writes a .decant-hold marker under the prefix of each, and reports the result
                    in the Held condition. Applies only to scheduled snapshots.
                lastCopyTTLSeconds:
                  type: integer
                  format: int64
                  minimum: 1
                  description: >-
                    Let retention delete the last backup of a PVC that was removed or recreated, once a complete
                    backup is this much newer. Default: keep it. Used with snapshotsToKeep or retention.
                volumesToForget:
                  type: array
                  maxItems: 1024
                  items: {type: string, maxLength: 253}
                  description: >-
                    Names of PVCs that were removed from the workload. Retention may then delete the last backup
                    that contains them. Used with snapshotsToKeep.
                include:
                  type: array
                  maxItems: 5
                  items: {type: string, enum: [Services, ServiceAccounts, ConfigMaps, Secrets, Schedule]}
                  description: >-
                    Related objects to back up with the workload: the Services that select its pods; the
                    ServiceAccounts, ConfigMaps and Secrets that it references; and the schedule (suspended) with
                    its VolumeExport. You can change this field, but need permission to read the objects that you
                    add. Applies only to a WorkloadSnapshot with a destination. Default for a new VolumeExport:
                    Services, ServiceAccounts and ConfigMaps, and Secrets if the backup is encrypted. An empty list
                    includes nothing.
                acceptedLosses:
                  type: array
                  maxItems: 16
                  items:
                    type: string
                    enum: [HooksNotAllowed, PreHookFailed, QuiesceTimeout, SeparateSnapshots, LiveFiles, MetadataNotPreserved, UntestedStorage, NotRestorable, ObjectsMissing, FilesOmitted, VolumesOmitted, AmbiguousDisk]
                  description: >-
                    Losses that neither fail this export nor degrade its backups, in addition to those that its
                    WorkloadSnapshot accepts. You can change this field. Stored backups are not affected.
                drill:
                  type: object
                  x-kubernetes-validations:
                    - rule: has(self.schedule) || has(self.acknowledgedDamage)
                      message: drill needs a schedule
                    - rule: has(self.schedule) || !has(self.request)
                      message: drill.request needs a schedule, which may be @manual
                  description: >-
                    Configures drills, which are periodic restore tests. A drill restores backups from the bucket
                    into temporary PVCs, one volume at a time, and verifies them. You can change this field. Applies
                    only to scheduled snapshots.
                  properties:
                    schedule:
                      type: string
                      minLength: 1
                      maxLength: 256
                      description: >-
                        Cron schedule on which to test the latest backup, in the timeZone of the source
                        WorkloadSnapshot. The first drill starts as soon as a backup exists. With @manual, drills
                        run only on request.
                    request:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: Set this field to any new value to start a drill immediately.
                    olderBackups:
                      type: integer
                      minimum: 0
                      maximum: 100
                      default: 1
                      description: Number of older backups that each drill also restores, in rotation.
                    storageClassName:
                      type: string
                      maxLength: 253
                      description: >-
                        StorageClass of the temporary PVCs. Default: the StorageClass of the workload's PVC,
                        otherwise the cluster's default.
                    timeoutSeconds:
                      type: integer
                      format: int64
                      minimum: 60
                      maximum: 604800
                      description: >-
                        The drill fails if one backup is not restored within this time, even if it makes progress.
                        Default: no limit, but the drill fails after six hours without progress.
                    acknowledgedDamage:
                      type: array
                      maxItems: 1100
                      items: {type: string, maxLength: 253}
                      description: >-
                        Names of damaged or lost backups, and of missing keys, that you are aware of. They stop
                        triggering alerts, but still do not count as good backups. Does not require drill.schedule.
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
                  default: 2h
                  description: >-
                    Lifetime of the export, such as 45m or 36h. For downloads, it starts when the export is created,
                    and running downloads are interrupted when it ends, unless you raise it. With a destination, it
                    starts when all data is stored, and is immutable.
            status:
              type: object
              default: {observedGeneration: 0} # so that a new object does not look healthy
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the object that this status describes.
                phase:
                  type: string
                  enum: [Pending, Ready, Terminated, Running, Succeeded, Scheduled]
                  description: >-
                    Current phase. Pending: the export is waiting; see the Ready condition. Ready: the data can be
                    downloaded. Terminated: the export has expired, and is deleted an hour later. Running: the data
                    is being stored at the destination. Succeeded: all data is stored. Scheduled: the export stores
                    each snapshot of a schedule.
                tokenSecretRef:
                  type: string
                  maxLength: 253
                  description: Name of the Secret with the token.
                listedFiles:
                  type: integer
                  format: int64
                  minimum: 0
                  description: Number of files and directories listed so far, while a download is being prepared.
                ttlExpirationTime:
                  type: string
                  format: date-time
                  description: When the export expires.
                push:
                  type: object
                  description: Progress of the transfer to the destination.
                  properties:
                    progress: {type: string, maxLength: 8, description: "Percentage of the volume that is stored, such as 47%."}
                    listedFiles: &listed
                      type: integer
                      format: int64
                      minimum: 0
                      description: Number of files and directories listed so far. A volume's files are listed before any of them is stored.
                    storedBytes: {type: integer, format: int64, minimum: 0, description: Number of bytes stored at the destination.}
                    resumedBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      description: Part of storedBytes that an earlier attempt had sent.
                    verifiedBytes: &verified
                      type: integer
                      format: int64
                      minimum: 0
                      description: Number of bytes read back from the destination for verification.
                    digest:
                      type: string
                      maxLength: 160
                      description: >-
                        Digest of the container image, or checksum of the object as sha256:HEX. You can use the
                        checksum in an Import.
                    completionTime: {type: string, format: date-time, description: When the transfer completed.}
                    version: &version
                      type: string
                      maxLength: 256
                      description: >-
                        The versionId of the object, if the bucket has versioning. For a WorkloadSnapshot, this is
                        the versionId of the volume's index.
                    lockedUntil: &locked
                      type: string
                      format: date-time
                      description: >-
                        Time until which all objects needed for a recovery are locked. Set only with objectLock.
                    manifests:
                      type: string
                      maxLength: 4096
                      description: >-
                        The stored manifests, which you can apply to restore the workload in another cluster. Set
                        only for a WorkloadSnapshot.
                    objectsLeftOut: &objects
                      type: array
                      maxItems: 64
                      items: {type: string, maxLength: 512}
                      description: >-
                        Kubernetes objects of the application that are missing from the backup, each with the
                        reason. For a schedule, this describes the latest backup.
                    storingManifests:
                      type: boolean
                      description: Unused. Releases up to 0.6.0 set it while an agent of version 0.1.0 stored the manifests.
                    missingVolumes: &missing
                      type: array
                      maxItems: 1024
                      items: {type: string, maxLength: 253}
                      description: >-
                        PVCs that could not be read, or that the WorkloadSnapshot has left out. If there are any, the
                        backup is partial.
                    losses: &losses
                      type: array
                      maxItems: 16
                      items: {type: string, maxLength: 64}
                      description: >-
                        Losses that were not accepted, such as HooksNotAllowed. If there are any, the backup is
                        degraded: you can restore it, but it does not count as protection or replace a good backup.
                    reads:
                      type: object
                      description: How much of the stored volumes of a WorkloadSnapshot had to be read.
                      properties:
                        readBytes: &readBytes {type: integer, format: int64, minimum: 0, description: Size of the data that was not known to be unchanged.}
                        skippedBytes: &skippedBytes {type: integer, format: int64, minimum: 0, description: Size of the data that was known to be unchanged.}
                        readFiles: &readFiles {type: integer, format: int64, minimum: 0, description: Number of regular files that were read.}
                        changedFiles: &changedFiles {type: integer, format: int64, minimum: 0, description: 'How many of `readFiles` are new or changed.'}
                        recentFiles: &recentFiles {type: integer, format: int64, minimum: 0, description: 'How many of `readFiles` had changed too shortly before the previous backup for their timestamps to be trusted.'}
                        skippedFiles: &skippedFiles {type: integer, format: int64, minimum: 0, description: Number of regular files that were not opened.}
                        fullReadReason: &fullRead {type: string, maxLength: 768, description: Why an incremental backup has read all of a volume.}
                        trackingError: &tracking {type: string, maxLength: 768, description: Why changed block tracking was not used although the storage supports it.}
                    volumes:
                      type: array
                      maxItems: 256
                      description: Progress of each volume of a WorkloadSnapshot.
                      items:
                        type: object
                        required: [name]
                        properties:
                          name: {type: string, maxLength: 253, description: Name of the PVC.}
                          url: {type: string, maxLength: 4096, description: "URL of the object, once it is stored."}
                          progress: {type: string, maxLength: 8, description: Percentage of the volume that is stored.}
                          storedBytes: {type: integer, format: int64, minimum: 0, description: Number of bytes stored at the destination.}
                          resumedBytes:
                            type: integer
                            format: int64
                            minimum: 0
                            description: Part of storedBytes that an earlier attempt had sent.
                          listedFiles: *listed
                          verifiedBytes: *verified
                          reads:
                            type: object
                            description: How much of the volume had to be read. Set once it is stored.
                            properties:
                              readBytes: *readBytes
                              skippedBytes: *skippedBytes
                              readFiles: *readFiles
                              changedFiles: *changedFiles
                              recentFiles: *recentFiles
                              skippedFiles: *skippedFiles
                              fullReadReason: *fullRead
                              trackingError: *tracking
                              foundHiddenChange: {type: boolean, description: True if data that seemed unchanged had changed.}
                              driver: &driver {type: string, maxLength: 63, description: The CSI driver that did not report the change. Not set for files.}
                          size: {type: integer, format: int64, minimum: 0, description: Size of the disk or tar in bytes.}
                          neededBytes: {type: integer, format: int64, minimum: 0, description: Space that the restored files take in blocks of 4 KiB.}
                          neededInodes: {type: integer, format: int64, minimum: 0, description: Number of inodes that the restored files take.}
                          content:
                            type: string
                            enum: [kubevirt, archive]
                            description: The contentType to use when you import the object.
                          digest: {type: string, maxLength: 160, description: The checksum to use when you import the object.}
                          version: *version
                          completionTime:
                            type: string
                            format: date-time
                            description: When the volume was completely stored and verified.
                          error:
                            type: string
                            maxLength: 640
                            description: Why the volume could not be read. If this is set, the backup does not contain the volume.
                lastReads:
                  type: object
                  description: How much the schedule's last backup had to read.
                  properties:
                    backup: {type: string, maxLength: 253, description: Name of the backup.}
                    readBytes: *readBytes
                    skippedBytes: *skippedBytes
                    readFiles: *readFiles
                    changedFiles: *changedFiles
                    recentFiles: *recentFiles
                    skippedFiles: *skippedFiles
                    fullReadReason: *fullRead
                    trackingError: *tracking
                hiddenChanges:
                  type: array
                  maxItems: 64
                  description: >-
                    Changes that a backup has found in data that seemed unchanged. Earlier backups of its chain may
                    lack changes. No backup in this namespace uses the changed block tracking of a listed driver.
                    To clear the list, set the annotation protection.decant.dev/acknowledge-hidden-change to the last
                    backup in it.
                  items:
                    type: object
                    required: [backup, volume]
                    properties:
                      backup: {type: string, maxLength: 253, description: The backup that has found the change. It is correct.}
                      volume: {type: string, maxLength: 253, description: Name of the PVC.}
                      driver: *driver
                lastBackupTime:
                  type: string
                  format: date-time
                  description: When the schedule's last complete backup was stored. Not set before the first one.
                backupDeadline:
                  type: string
                  format: date-time
                  description: When the schedule's next complete backup becomes overdue.
                objectsLeftOut: *objects
                lastRestoreTime:
                  type: string
                  format: date-time
                  description: When a drill last restored the latest backup. Not set if none ever did.
                drill:
                  type: object
                  description: State of the drills (restore tests). The Proven condition summarizes it.
                  properties:
                    enabledTime: {type: string, format: date-time, description: When spec.drill was first seen.}
                    startTime: {type: string, format: date-time, description: When the last drill began.}
                    request: {type: string, maxLength: 253, description: The latest spec.drill.request for which a drill began.}
                    completionTime:
                      type: string
                      format: date-time
                      description: When a drill last ended with a result for each of its backups.
                    deadline: {type: string, format: date-time, description: When the next complete drill becomes overdue.}
                    differences:
                      type: string
                      maxLength: 1200
                      description: >-
                        How the first volume that the last drill could not restore exactly differs from its backup. The
                        cause is the drill's storage or permissions, and the backup is intact.
                    id: {type: integer, format: int64, description: For internal use. Part of the names of temporary PVCs.}
                    running:
                      type: object
                      description: The backup that is currently being restored.
                      properties:
                        backup: {type: string, maxLength: 253, description: Name of the backup.}
                        startTime: {type: string, format: date-time, description: When the restore of this backup started.}
                        progressTime: {type: string, format: date-time, description: "When the restore last made progress, to within ten minutes. Not updated if timeoutSeconds is set."}
                        volume: {type: integer, minimum: 0, description: Number of volumes restored so far.}
                        older: {type: integer, minimum: 0, description: "Position of this backup among the older backups that the drill tests, or 0 for the latest backup."}
                    failure:
                      type: object
                      description: Set if the last drill could not finish for a reason unrelated to the backup.
                      properties:
                        message: {type: string, maxLength: 1200, description: Cause of the failure.}
                        count: {type: integer, minimum: 0, description: Number of consecutive failed drills.}
                        retryTime: {type: string, format: date-time, description: Latest time at which the drill is retried.}
                storing:
                  type: object
                  required: [name]
                  description: The scheduled snapshot that is currently being stored.
                  properties:
                    name: {type: string, maxLength: 253, description: Name of the WorkloadSnapshot.}
                    captureTime: {type: string, format: date-time, description: When the snapshot began.}
                    schedule: &taken
                      type: object
                      description: For internal use. The schedule that took the snapshot.
                      properties: &position
                        uid: {type: string, maxLength: 64, description: UID of the schedule.}
                        number: {type: integer, format: int64, description: Sequence number. Later snapshots have higher numbers.}
                givenUp:
                  type: object
                  description: For internal use. The latest snapshot whose backup was abandoned, which is not tried again.
                  properties: *position
                upgradeExceptions:
                  type: object
                  description: >-
                    What a schedule may go on doing because it has succeeded under 0.6.0 or earlier. An exception
                    ends for good once the schedule has worked without it.
                  properties:
                    uid: {type: string, maxLength: 64, description: UID of the object to which the exceptions apply.}
                    since: {type: string, format: date-time, description: When the storage was recorded.}
                    storage:
                      type: array
                      maxItems: 100
                      items: {type: string, maxLength: 280}
                      description: The StorageClasses and static PVs that may be read as before if no reader pod can run.
                    keptRoute: {type: string, maxLength: 1024, description: Why the last run needed the exception for its storage.}
                    route: {type: string, maxLength: 32, description: "How the volume was last read: Agent, DuplicatePV, Snapshot or ReaderPod."}
                    destination: {type: string, maxLength: 320, description: "The peer that the bucket's host may resolve to although NetworkPolicies deny it, or Untested."}
                    denial: {type: string, maxLength: 512, description: The error of the last attempt to reach the bucket without the exception.}
                readError: {type: string, maxLength: 64, description: "The reason why the backups could not be read at the last check, such as DestinationNotFound or SecretNotFound."}
                writeError:
                  type: object
                  description: "Set while no backup can be stored. Meanwhile, the schedule does not stop its workload."
                  properties:
                    message: {type: string, maxLength: 512, description: "The error of the last attempt."}
                    snapshotName: {type: string, maxLength: 253, description: "The latest snapshot at that time."}
                timeZone: {type: string, maxLength: 64, description: "Time zone of the schedule, which also applies to drills and retention periods."}
                unfinished:
                  type: array
                  maxItems: 100
                  items: {type: string, maxLength: 253}
                  description: >-
                    Scheduled backups that were abandoned, and whose data has not been deleted yet.
                lost:
                  type: array
                  maxItems: 100
                  items: {type: string, maxLength: 253}
                  description: >-
                    Scheduled backups that have disappeared from the bucket. Each is listed for as long as retention
                    would have kept it.
                adoptedFrom:
                  type: array
                  maxItems: 16
                  items: {type: string, maxLength: 36}
                  description: The value of spec.adoptFrom, once those backups have been adopted.
                appliedRetention:
                  type: object
                  description: For internal use. The rules by which backups are deleted, until stricter ones take effect.
                  properties:
                    generation: {type: integer, format: int64, description: The generation in which these rules were first seen.}
                    spec:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      description: The fields of the spec that determine which backups expire.
                pendingDeletion:
                  type: object
                  description: >-
                    Set for a day after the retention rules were tightened or backups were adopted, if that makes
                    backups expire. Meanwhile, no backup is deleted.
                  properties:
                    time: {type: string, format: date-time, description: When deletion resumes.}
                    backups:
                      type: array
                      maxItems: 1100
                      items: {type: string, maxLength: 253}
                      description: The backups that no rule keeps. Each is deleted once no other backup depends on it.
                    confirmation:
                      type: string
                      maxLength: 64
                      description: To resume deletion at once, set the annotation protection.decant.dev/confirm-deletion to this value.
                urlOwner:
                  type: string
                  maxLength: 64
                  description: For internal use. This export's UID, once it has owned the url. It then never takes the url from another export.
                replacedOwner:
                  type: string
                  maxLength: 64
                  description: UID of the VolumeExport from which this scheduled export took over the url.
                snapshots:
                  type: array
                  maxItems: 1100
                  description: >-
                    The schedule's backups in the bucket. If all backups are kept, only the most recent are listed.
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: {type: string, maxLength: 253, description: Name of the WorkloadSnapshot that was stored.}
                      changesSince:
                        type: string
                        maxLength: 253
                        description: The backup on which this incremental backup is based. Not set for a full backup.
                      manifests: {type: string, maxLength: 4096, description: "The stored manifests, which you can apply to restore the backup in another cluster."}
                      storedBytes: {type: integer, format: int64, minimum: 0, description: Size of the backup's volumes in the bucket.}
                      missingVolumes: *missing
                      losses: *losses
                      leftOut:
                        type: string
                        maxLength: 1300
                        description: >-
                          Files that could not be backed up, such as sockets. Only the first affected volume is
                          reported.
                      lastCopyOf:
                        type: array
                        maxItems: 256
                        items: {type: string, maxLength: 253}
                        description: >-
                          Volumes that no later backup contains. The backup is kept while this list is not empty.
                      restoreTime: {type: string, format: date-time, description: When a drill last restored this backup.}
                      drillTime: {type: string, format: date-time, description: When a drill last attempted to restore this backup.}
                      damage: {type: string, maxLength: 300, description: Why the backup cannot be restored. Retention does not count a damaged backup as a good one.}
                      key: {type: string, maxLength: 12, description: First characters of the public key with which the backup is encrypted.}
                      access:
                        type: string
                        enum: [KeyMissing, Archived, Refused, Newer]
                        description: >-
                          Set if the backup cannot be read. KeyMissing: its key is not in the Secret. Archived: its
                          objects must first be restored from archive storage. Refused: the store denies access to
                          them. Newer: a later version of Decant wrote it, so it and all earlier backups are kept.
                      liveFiles: {type: boolean, description: True if the files were read while they were in use.}
                      volumeError: {type: string, maxLength: 640, description: Why the first PVC in missingVolumes could not be read.}
                      lastVerified:
                        type: boolean
                        description: True if the backup is kept only until a drill has restored a later one.
                      outdated: {type: string, maxLength: 300, description: "Why the backup has not been deleted yet, although no retention rule keeps it."}
                      suspect:
                        type: boolean
                        description: >-
                          True if another backup in the same chain is damaged. This backup does not count as a good
                          one until a drill has restored it.
                      lockedUntil: *locked
                      keptAs:
                        type: array
                        maxItems: 4
                        items: {type: string, enum: [daily, weekly, monthly, yearly]}
                        description: The periods of spec.retention for which this backup is kept.
                      hold:
                        type: string
                        enum: [Pending, Marked, Incomplete, Foreign]
                        description: >-
                          State of the hold on this backup. Pending: the .decant-hold marker is not in the bucket
                          yet. Marked: the marker is stored. Incomplete: part of the backup had already been
                          deleted. Foreign: someone else created the marker.
                      schedule: *taken
                      captureTime: {type: string, format: date-time, description: When the snapshot began.}
                      startTime: {type: string, format: date-time, description: When the backup started.}
                      completionTime: {type: string, format: date-time, description: When the transfer completed.}
                links:
                  type: object
                  description: Download URLs. Set while the phase is Ready.
                  properties:
                    internal: &link
                      type: object
                      description: Use the internal links from inside the cluster, and the external links from outside.
                      properties:
                        cert:
                          type: string
                          maxLength: 1048576
                          description: >-
                            PEM-encoded CA certificate of the gateway. Empty if clients are expected to trust it
                            already.
                        volumes:
                          type: array
                          maxItems: 256
                          description: The volumes of the export.
                          items:
                            type: object
                            required: [name]
                            properties:
                              name: {type: string, maxLength: 253, description: Name of the PVC or VolumeSnapshot.}
                              formats:
                                type: array
                                maxItems: 16
                                description: The formats in which the volume can be downloaded.
                                items:
                                  type: object
                                  required: [format, url]
                                  properties:
                                    format: {type: string, maxLength: 32, description: "Format of the download: raw, gzip, zstd or qcow2 for a disk, and tar, tar.gz or tar.zst for files."}
                                    url: {type: string, maxLength: 2048, description: URL of the file.}
                                    size:
                                      type: integer
                                      format: int64
                                      minimum: 0
                                      description: Size of the file in bytes, where it is known.
                                    digest:
                                      type: string
                                      maxLength: 160
                                      description: >-
                                        Checksum of the file, as sha256:HEX, once it is known. You can use it as the
                                        checksum of an Import.
                        manifests:
                          type: array
                          maxItems: 16
                          description: Manifests that import all volumes into another cluster.
                          items:
                            type: object
                            required: [type, url]
                            properties:
                              type:
                                type: string
                                maxLength: 64
                                description: >-
                                  all: every object to apply in the other cluster. auth-header-secret: only the
                                  Secret with the token.
                              url: {type: string, maxLength: 2048, description: URL of the document.}
                    external: *link
                contents:
                  type: array
                  maxItems: 256
                  description: >-
                    Describes the content of each volume, and anything that could not be exported. Set once the
                    volume is ready for download or stored.
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: {type: string, maxLength: 253, description: Name of the PVC or VolumeSnapshot.}
                      contentType: {type: string, enum: [kubevirt, archive], description: The contentType to use when you import the volume.}
                      exact:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        description: The value for spec.exact of an Import that restores the volume exactly.
                      leftOut:
                        type: string
                        maxLength: 1024
                        description: >-
                          Files that could not be exported, such as sockets. Not set if the export is complete.
                sourceUID: {type: string, maxLength: 64, description: UID of the WorkloadSnapshot.}
                definitions:
                  type: array
                  maxItems: 512
                  description: >-
                    Manifests of the PVCs, and of the workload of a WorkloadSnapshot, prepared for use in another
                    cluster.
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                servers:
                  type: array
                  maxItems: 256
                  description: For internal use. The agent or worker pod that serves each volume.
                  items:
                    type: object
                    required: [volume]
                    properties:
                      volume: {type: string, maxLength: 253, description: Name of the volume.}
                      copyName: {type: string, maxLength: 253, description: The PVC into which the WorkloadSnapshot has copied the volume.}
                      copyUID: {type: string, maxLength: 64, description: UID of that PVC.}
                      liveUID: {type: string, maxLength: 64, description: UID of the PVC that a live backup reads.}
                      prepared: {type: boolean, description: True while a live backup waits only for its pre-hooks.}
                      id: {type: string, maxLength: 128, description: ID of the export on the agent.}
                      node: {type: string, maxLength: 253, description: Node that serves the volume.}
                      agent: {type: string, maxLength: 128, description: Address of the agent or worker pod.}
                      agentName: {type: string, maxLength: 159, description: Name in the certificate of the agent.}
                      bundle: {type: string, maxLength: 127, description: Name of the bundle (a CSI driver's pods with an embedded agent) that serves the volume. Not set for Decant's own agents.}
                      keptRoute: {type: string, maxLength: 1024, description: "Why no reader pod could run, if the volume is read under an exception in the schedule's upgradeExceptions."}
                      route: {type: string, maxLength: 32, description: "How the volume was last read: Agent, DuplicatePV, Snapshot or ReaderPod."}
                      worker: {type: string, maxLength: 63, description: Name in the certificate of the worker pod.}
                      generation:
                        type: integer
                        format: int64
                        minimum: 0
                        description: Incremented whenever the volume may have been modified.
                conditions:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  description: >-
                    The Ready condition reports whether the export is available, or what it is waiting for. Intact
                    reports whether the bucket still contains all backups, and Proven reports the result of drills.
                    Unambiguous reports whether a lost PVC would get the latest backup.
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

# SPDX-License-Identifier: Apache-2.0
# VolumeExport: the data of claims, for somebody outside of the cluster. The status has the URLs.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: volumeexports.protection.decant.dev
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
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
            Lets everybody who has its token download the disks or files in a claim or a snapshot, or stores them in a
            bucket or a container registry.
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
                    self.ttlDuration == oldSelf.ttlDuration
                  message: spec cannot be changed, except snapshotsToKeep, retention, holds, fullEvery, adoptFrom, volumesToForget, include and drill; create another VolumeExport
                - rule: "!has(self.destination) || self.source.kind != 'WorkloadSnapshot' || has(self.destination.s3)"
                  message: a WorkloadSnapshot has several volumes, which are stored in a bucket; use destination.s3
                - rule: >-
                    !has(self.destination) || self.source.kind != 'WorkloadSnapshot' || !has(self.destination.format) ||
                    self.destination.format in ['gzip', 'zstd']
                  message: the volumes of a WorkloadSnapshot are stored with the format gzip or zstd
                - rule: "!has(self.snapshotsToKeep) || has(self.destination) && self.source.kind == 'WorkloadSnapshot'"
                  message: snapshotsToKeep is for a WorkloadSnapshot with a schedule, and a destination
                - rule: "!(has(self.retention) || has(self.holds)) || has(self.destination) && self.source.kind == 'WorkloadSnapshot'"
                  message: retention and holds are for a WorkloadSnapshot with a schedule, and a destination
                - rule: "!has(self.adoptFrom) || has(self.destination) && self.source.kind == 'WorkloadSnapshot'"
                  message: adoptFrom is for a WorkloadSnapshot with a schedule, and a destination
                - rule: "!has(self.fullEvery) || has(self.destination) && self.source.kind == 'WorkloadSnapshot'"
                  message: fullEvery is for a WorkloadSnapshot with a schedule, and a destination
                - rule: "!has(self.include) || has(self.destination) && self.source.kind == 'WorkloadSnapshot'"
                  message: include is for a WorkloadSnapshot and a destination
                - rule: "!has(self.drill) || has(self.destination) && self.source.kind == 'WorkloadSnapshot'"
                  message: drill is for a WorkloadSnapshot with a schedule, and a destination
                - rule: "!has(self.destination) || !has(self.destination.changesSince) || self.source.kind == 'WorkloadSnapshot'"
                  message: changesSince is for a WorkloadSnapshot
              properties:
                source:
                  type: object
                  required: [kind, name]
                  description: What is exported, in the same namespace.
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
                      description: "API group of the source. Default: that of the kind."
                    kind:
                      type: string
                      enum: [PersistentVolumeClaim, VolumeSnapshot, WorkloadSnapshot]
                      description: >-
                        Kind of the source. A WorkloadSnapshot is exported with all its volumes. One with a schedule needs
                        a destination, where each snapshot that it takes is stored.
                    name:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: Name of the source.
                destination:
                  type: object
                  description: >-
                    Where to store the data, instead of offering them for download. When all of them are there, the
                    export has Succeeded, and is deleted after ttlDuration.
                  x-kubernetes-validations:
                    - rule: has(self.s3) != has(self.registry)
                      message: exactly one of s3 and registry is needed
                    - rule: "!has(self.registry) || !has(self.format) || self.format in ['raw', 'qcow2']"
                      message: a container image has a raw or qcow2 disk
                    - rule: "!has(self.encryption) || has(self.s3) && (!has(self.format) || self.format in ['gzip', 'zstd'])"
                      message: encryption goes with s3, and the format gzip or zstd
                  properties:
                    s3:
                      type: object
                      required: [url]
                      description: >-
                        An object in a bucket, which appears once all of it is there. Of a WorkloadSnapshot, a folder with
                        an object for each volume, and manifests.yaml, with which another cluster imports them.
                      x-kubernetes-validations:
                        - rule: "!has(self.secretRef) || !has(self.serviceAccountName)"
                          message: secretRef and serviceAccountName are two logins; leave one out
                      properties:
                        url:
                          type: string
                          minLength: 1
                          maxLength: 2048
                          description: >-
                            s3://BUCKET/KEY at Amazon, or https://ENDPOINT/BUCKET/KEY. Of a WorkloadSnapshot, the
                            folder.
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
                            Name of a ServiceAccount in this namespace to log in as, in place of secretRef, as for an Import.
                        certConfigMap: &ca
                          type: string
                          maxLength: 253
                          description: >-
                            Name of a ConfigMap in this namespace with the CA of the server, as for an Import.
                        objectLock:
                          type: object
                          required: [mode, duration]
                          description: >-
                            Locks what is stored with S3 Object Lock, which the bucket has to have. The locks of earlier
                            objects that a backup needs are extended, and so are those of the backups that a schedule keeps.
                          properties:
                            mode:
                              type: string
                              enum: [Governance, Compliance]
                              description: >-
                                A Governance lock can be lifted with the permission s3:BypassGovernanceRetention, a
                                Compliance lock by nobody.
                            duration:
                              type: string
                              maxLength: 5
                              pattern: ^[1-9][0-9]{0,3}[hd]$
                              description: >-
                                For how long, in hours or days, such as 36h or 30d. It counts from the creation of the
                                export; with a schedule, from when storing a snapshot begins.
                    registry:
                      type: object
                      required: [url]
                      description: >-
                        A container image with the disk, which KubeVirt boots as a containerDisk.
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
                          description: Machines that the disk is for.
                          properties:
                            architecture:
                              type: string
                              maxLength: 60
                              description: "Such as arm64. Default: that of the node."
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
                            Name of a Secret in this namespace whose entry key has age identities, as age-keygen writes
                            them. The first one encrypts. Keep a copy outside of the cluster.
                    format:
                      type: string
                      enum: [raw, qcow2, gzip, zstd]
                      description: >-
                        Format of the file. Volumes with files instead of a disk are stored as a tar, compressed
                        with gzip or zstd or not at all. Default: zstd, in a container image qcow2.
                    changesSince:
                      type: string
                      maxLength: 253
                      pattern: ^[A-Za-z0-9_-][A-Za-z0-9._-]*$
                      description: >-
                        Of a WorkloadSnapshot without a schedule: the name of a folder beside that of the url, where an
                        earlier snapshot is stored. Only blocks that differ from it are stored, so that folder, and
                        those that it needs, have to stay.
                adoptFrom:
                  type: array
                  maxItems: 16
                  items: {type: string, maxLength: 36, pattern: '^(unmarked|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})$'}
                  description: >-
                    Of a WorkloadSnapshot with a schedule: UIDs of earlier VolumeExports, as decant backups list shows them,
                    whose backups of this schedule at this url become its own: it lists, continues and deletes them. The
                    word unmarked stands for backups of version 0.1.0. Default: none are adopted.
                fullEvery:
                  type: integer
                  minimum: 1
                  maximum: 100
                  description: >-
                    Of a WorkloadSnapshot with a schedule: one in so many snapshots is stored as a whole, and of the
                    others only the blocks that have changed. Default: snapshotsToKeep or retention.daily, whichever is
                    more, but no more than 30.
                snapshotsToKeep:
                  type: integer
                  minimum: 1
                  maximum: 1000
                  description: >-
                    Of a WorkloadSnapshot with a schedule: how many snapshots stay in the bucket. When another one is
                    stored and verified, older ones are deleted there, unless one that stays needs their blocks,
                    or they have the last copy of a volume. Partial backups do not count. Default: all, or with retention 1.
                retention:
                  type: object
                  description: >-
                    Of a WorkloadSnapshot with a schedule: also keep the first complete backup of each of the latest days,
                    weeks, months and years. That of a week, month or year is stored as a whole. Only periods
                    that have one count. They begin in the schedule's timeZone, and weeks on Monday.
                  x-kubernetes-validations:
                    - rule: has(self.daily) || has(self.weekly) || has(self.monthly) || has(self.yearly)
                      message: expected at least one of daily, weekly, monthly and yearly
                  properties:
                    daily: {type: integer, minimum: 1, maximum: 100, description: Of how many days.}
                    weekly: {type: integer, minimum: 1, maximum: 110, description: Of how many weeks.}
                    monthly: {type: integer, minimum: 1, maximum: 120, description: Of how many months.}
                    yearly: {type: integer, minimum: 1, maximum: 50, description: Of how many years.}
                holds:
                  type: array
                  maxItems: 64
                  items: {type: string, minLength: 1, maxLength: 253}
                  description: >-
                    Of a WorkloadSnapshot with a schedule: names in status.snapshots that are not deleted, nor is what they
                    need. Each gets the object .decant-hold in its folder. The condition Held says how far that is.
                volumesToForget:
                  type: array
                  maxItems: 1024
                  items: {type: string, maxLength: 253}
                  description: >-
                    With snapshotsToKeep: names of claims that the workload does not have any more, and whose last copy
                    may be deleted in the bucket like any other backup.
                include:
                  type: array
                  maxItems: 5
                  items: {type: string, enum: [Services, ServiceAccounts, ConfigMaps, Secrets, Schedule]}
                  description: >-
                    Of a WorkloadSnapshot with a destination: what the manifests have beside the workload. The Services
                    that select its pods; the ServiceAccounts, ConfigMaps and Secrets that it names; the schedule,
                    suspended, and its VolumeExport. To add a value, you need permission to read these. It can be changed.
                drill:
                  type: object
                  x-kubernetes-validations:
                    - rule: has(self.schedule) || has(self.acknowledgedDamage)
                      message: drill needs a schedule
                  description: >-
                    Of a WorkloadSnapshot with a schedule: restore backups from the bucket into temporary claims, one
                    volume at a time, to prove that they can be recovered. It can be changed.
                  properties:
                    schedule:
                      type: string
                      minLength: 1
                      maxLength: 256
                      description: >-
                        When the latest backup is restored, as the schedule of a WorkloadSnapshot, and in the timeZone of the
                        source. The first drill begins as soon as there is a backup.
                    olderBackups:
                      type: integer
                      minimum: 0
                      maximum: 100
                      default: 1
                      description: How many of the other backups each drill restores as well, in turn.
                    storageClassName:
                      type: string
                      maxLength: 253
                      description: >-
                        Class of the temporary claims. Default: that of the workload's claim, or else the cluster's.
                    timeoutSeconds:
                      type: integer
                      format: int64
                      minimum: 60
                      maximum: 604800
                      default: 21600
                      description: The drill fails if one backup is not restored within this time.
                    acknowledgedDamage:
                      type: array
                      maxItems: 1100
                      items: {type: string, maxLength: 253}
                      description: >-
                        Names of damaged or lost backups, and of missing keys, that you know of. They raise no alert,
                        and do not count as good. It can be set without a schedule.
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
                    How long the export exists, such as 45m or 36h: from its creation, and running downloads end
                    then; or from when all is at the destination.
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
                    Pending: the condition Ready says what it waits for. Ready: it can be downloaded.
                    Terminated: it has expired, and is deleted an hour later. Running: it is being stored at its
                    destination. Succeeded: it is there. Scheduled: each snapshot of a schedule is stored.
                tokenSecretRef:
                  type: string
                  maxLength: 253
                  description: Name of the Secret with the token.
                ttlExpirationTime:
                  type: string
                  format: date-time
                  description: When the export expires.
                push:
                  type: object
                  description: How far the data are on their way to the destination.
                  properties:
                    progress: {type: string, maxLength: 8, description: "Part of the volume that is there, such as 47%."}
                    storedBytes: {type: integer, format: int64, minimum: 0, description: Bytes that the server has.}
                    resumedBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      description: Part of storedBytes that an earlier attempt had sent.
                    digest:
                      type: string
                      maxLength: 160
                      description: >-
                        Checksum of the object, as sha256:HEX, which an Import takes as checksum; or digest of the
                        container image.
                    completionTime: {type: string, format: date-time, description: When all of it was there.}
                    version: &version
                      type: string
                      maxLength: 256
                      description: In a bucket with versions, the versionId of the object; of a WorkloadSnapshot, that of the volume's index.
                    lockedUntil: &locked
                      type: string
                      format: date-time
                      description: With objectLock, until when all that a recovery needs is locked.
                    manifests:
                      type: string
                      maxLength: 4096
                      description: >-
                        Of a WorkloadSnapshot: the object with everything that kubectl apply needs on another cluster.
                    objectsLeftOut: &objects
                      type: array
                      maxItems: 64
                      items: {type: string, maxLength: 512}
                      description: Objects of the application that the backup lacks, each with the reason. Of a schedule, the latest backup.
                    storingManifests:
                      type: boolean
                      description: An agent of version 0.1.0 was asked to store the manifests, used by Decant itself.
                    missingVolumes: &missing
                      type: array
                      maxItems: 1024
                      items: {type: string, maxLength: 253}
                      description: Claims that the WorkloadSnapshot has left out. If there are any, the backup is partial.
                    volumes:
                      type: array
                      maxItems: 256
                      description: Of a WorkloadSnapshot, each volume.
                      items:
                        type: object
                        required: [name]
                        properties:
                          name: {type: string, maxLength: 253, description: Name of the claim.}
                          url: {type: string, maxLength: 4096, description: "The object, once it is there."}
                          progress: {type: string, maxLength: 8, description: Part of the volume that is there.}
                          storedBytes: {type: integer, format: int64, minimum: 0, description: Bytes that the server has.}
                          resumedBytes:
                            type: integer
                            format: int64
                            minimum: 0
                            description: Part of storedBytes that an earlier attempt had sent.
                          size: {type: integer, format: int64, minimum: 0, description: Size of the disk or tar in bytes.}
                          content:
                            type: string
                            enum: [kubevirt, archive]
                            description: The contentType of an Import of the object.
                          digest: {type: string, maxLength: 160, description: The checksum of an Import of the object.}
                          version: *version
                          completionTime:
                            type: string
                            format: date-time
                            description: When all of it was there, and had been read back.
                lastBackupTime:
                  type: string
                  format: date-time
                  description: Of a schedule, when the last complete backup was stored. Not set if there never was one.
                backupDeadline:
                  type: string
                  format: date-time
                  description: Of a schedule, when the next complete backup is overdue.
                objectsLeftOut: *objects
                lastRestoreTime:
                  type: string
                  format: date-time
                  description: When a drill last restored the latest backup. Not set if none ever did.
                drill:
                  type: object
                  description: How far drills are. The condition Proven sums it up.
                  properties:
                    enabledTime: {type: string, format: date-time, description: When spec.drill was first seen.}
                    startTime: {type: string, format: date-time, description: When the last drill began.}
                    completionTime:
                      type: string
                      format: date-time
                      description: When a drill last ended with a result for each of its backups.
                    deadline: {type: string, format: date-time, description: When the next such end is overdue.}
                    id: {type: integer, format: int64, description: "Part of the names of temporary claims, used by Decant itself."}
                    running:
                      type: object
                      description: What is being restored.
                      properties:
                        backup: {type: string, maxLength: 253, description: Name of the backup.}
                        startTime: {type: string, format: date-time, description: When restoring it began.}
                        volume: {type: integer, minimum: 0, description: How many of its volumes are restored.}
                        older: {type: integer, minimum: 0, description: "Which of the drill's older backups it is; 0: the latest."}
                    failure:
                      type: object
                      description: Set if the last drill had no result, for a reason that is not in the backup.
                      properties:
                        message: {type: string, maxLength: 1200, description: Why.}
                        count: {type: integer, minimum: 0, description: Drills in a row that have failed.}
                        retryTime: {type: string, format: date-time, description: When it is repeated at the latest.}
                storing:
                  type: object
                  required: [name]
                  description: Of a schedule, the snapshot that is being stored.
                  properties:
                    name: {type: string, maxLength: 253, description: Name of the WorkloadSnapshot.}
                    schedule: &taken
                      type: object
                      description: Which schedule has taken the snapshot, used by Decant itself.
                      properties:
                        uid: {type: string, maxLength: 64, description: UID of the schedule.}
                        number: {type: integer, format: int64, description: Later snapshots have higher numbers.}
                givenUp: *taken
                timeZone: {type: string, maxLength: 64, description: "Of a schedule, the zone of drills and of the periods of retention."}
                unfinished:
                  type: array
                  maxItems: 100
                  items: {type: string, maxLength: 253}
                  description: >-
                    Of a schedule, snapshots that were given up. With snapshotsToKeep, what was stored of them is deleted.
                lost:
                  type: array
                  maxItems: 100
                  items: {type: string, maxLength: 253}
                  description: Of a schedule, backups that have vanished from the bucket, for as long as they would be kept.
                adoptedFrom:
                  type: array
                  maxItems: 16
                  items: {type: string, maxLength: 36}
                  description: Of a schedule, spec.adoptFrom once those backups are adopted.
                replacedOwner:
                  type: string
                  maxLength: 64
                  description: Of a schedule, the UID of the VolumeExport from which it has taken over the url.
                snapshots:
                  type: array
                  maxItems: 1100
                  description: Of a schedule, the snapshots that are in the bucket. Only the latest are listed if all are kept.
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: {type: string, maxLength: 253, description: Name of the WorkloadSnapshot that was stored.}
                      changesSince:
                        type: string
                        maxLength: 253
                        description: The snapshot whose unchanged blocks it uses. Not set if it is stored as a whole.
                      manifests: {type: string, maxLength: 4096, description: What kubectl apply needs on another cluster.}
                      storedBytes: {type: integer, format: int64, minimum: 0, description: Size of its volumes in the bucket.}
                      missingVolumes: *missing
                      leftOut:
                        type: string
                        maxLength: 1300
                        description: What could not be kept, such as sockets, of the first volume that has such files.
                      lastCopyOf:
                        type: array
                        maxItems: 256
                        items: {type: string, maxLength: 253}
                        description: Its volumes that no later backup has. It is not deleted while there are any.
                      restoreTime: {type: string, format: date-time, description: When a drill last restored it.}
                      drillTime: {type: string, format: date-time, description: When a drill last tried to.}
                      damage: {type: string, maxLength: 300, description: Why it cannot be restored. It does not count as good.}
                      key: {type: string, maxLength: 12, description: How the public key begins with which it is encrypted.}
                      access:
                        type: string
                        enum: [KeyMissing, Archived, Refused]
                        description: >-
                          Set if it cannot be read. KeyMissing: the Secret lacks its key. Archived: the store has to
                          restore its objects first. Refused: the store does not hand them out.
                      outdated: {type: string, maxLength: 300, description: "Set if no rule keeps it: why it is not deleted yet."}
                      suspect:
                        type: boolean
                        description: Another backup of its chain is damaged. It does not count as good until a drill has restored it.
                      lockedUntil: *locked
                      keptAs:
                        type: array
                        maxItems: 4
                        items: {type: string, enum: [daily, weekly, monthly, yearly]}
                        description: The periods of spec.retention for which it stands.
                      hold:
                        type: string
                        enum: [Pending, Marked, Incomplete, Foreign]
                        description: >-
                          Set while it is held. Pending: the bucket has no .decant-hold yet. Marked: it has. Incomplete: the
                          backup was partly deleted before. Foreign: somebody else has put one there.
                      schedule: *taken
                      startTime: {type: string, format: date-time, description: When storing it began.}
                      completionTime: {type: string, format: date-time, description: When all of it was there.}
                links:
                  type: object
                  description: Where to download it, while it is Ready.
                  properties:
                    internal: &link
                      type: object
                      description: "internal: for clients in the cluster. external: for clients anywhere."
                      properties:
                        cert:
                          type: string
                          maxLength: 1048576
                          description: >-
                            Certificate authority of the gateway, in PEM. Empty if clients know it anyway.
                        volumes:
                          type: array
                          maxItems: 256
                          description: The volumes of the export.
                          items:
                            type: object
                            required: [name]
                            properties:
                              name: {type: string, maxLength: 253, description: Name of the claim or VolumeSnapshot.}
                              formats:
                                type: array
                                maxItems: 16
                                description: The formats in which it can be downloaded.
                                items:
                                  type: object
                                  required: [format, url]
                                  properties:
                                    format: {type: string, maxLength: 32, description: "Of a disk raw, gzip, zstd or qcow2; of files tar, tar.gz or tar.zst."}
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
                                        Checksum of the file, as sha256:HEX, once it is known. An Import takes
                                        it as checksum.
                        manifests:
                          type: array
                          maxItems: 16
                          description: Documents with which another cluster imports all volumes.
                          items:
                            type: object
                            required: [type, url]
                            properties:
                              type:
                                type: string
                                maxLength: 64
                                description: >-
                                  all: everything that kubectl apply needs there. auth-header-secret: only the
                                  Secret with the token.
                              url: {type: string, maxLength: 2048, description: URL of the document.}
                    external: *link
                contents:
                  type: array
                  maxItems: 256
                  description: What each volume is, and what of it the export lacks; once it is ready, or stored.
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: {type: string, maxLength: 253, description: Name of the claim or VolumeSnapshot.}
                      contentType: {type: string, enum: [kubevirt, archive], description: The contentType of an Import of it.}
                      exact:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        description: The field exact of an Import that brings the volume back as it was.
                      leftOut:
                        type: string
                        maxLength: 1024
                        description: What could not be kept, such as sockets. Not set if the export has all of the volume.
                sourceUID: {type: string, maxLength: 64, description: UID of the WorkloadSnapshot.}
                definitions:
                  type: array
                  maxItems: 512
                  description: The claims, and the workload of a WorkloadSnapshot, as another cluster needs them.
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                servers:
                  type: array
                  maxItems: 256
                  description: Who serves each volume, used by Decant itself.
                  items:
                    type: object
                    required: [volume]
                    properties:
                      volume: {type: string, maxLength: 253, description: Name of the volume.}
                      id: {type: string, maxLength: 128, description: How the agent knows it.}
                      node: {type: string, maxLength: 253, description: Node that serves it.}
                      agent: {type: string, maxLength: 128, description: Address of the agent or worker pod there.}
                      bundle: {type: string, maxLength: 127, description: "Bundle of that agent, unless it is Decant's own."}
                      worker: {type: string, maxLength: 63, description: Name in the certificate of the worker pod.}
                      generation:
                        type: integer
                        format: int64
                        minimum: 0
                        description: Rises whenever somebody may have written the volume.
                conditions:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  description: >-
                    Ready: whether it can be downloaded, or what it is waiting for. Intact: what the
                    bucket shows of the backups. Proven: what drills have found.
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

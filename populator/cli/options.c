// SPDX-License-Identifier: Apache-2.0
/* cli/options.c - the option tables of the commands that use a cluster. */
#include "cli/options.h"

#include <assert.h>
#include <string.h>

#include "base/num.h"
#include "cli/commands.h"
#include "cli/common/confirm.h"
#include "cli/common/object_name.h"

static const struct dc_manual_row environment[] = {
    {"KUBECONFIG",
     "Kubeconfig files for all commands with a cluster, separated by colons and "
     "merged as by kubectl. Default: ~/.kube/config, else the pod's service account."},
    {NULL, NULL},
};

static const struct dc_manual_row examples[] = {
    {"kubectl decant import https://example.org/debian.qcow2 --to disk",
     "Create a PVC that contains a disk image."},
    {"kubectl decant import hf://example/model --to model --exclude '*.bin'",
     "Create a PVC that contains some of a model's files."},
    {"kubectl decant import s3://images/a.img --to disk --secret bucket-login",
     "Import from a private bucket."},
    {"kubectl decant import s3://os/a.xz --to a --size 20Gi --storage-class fast",
     "Choose the size and the StorageClass."},
    {"kubectl decant upload ./site --to web --owner 999",
     "Create a PVC that contains a local directory, for pods that run as user 999."},
    {"kubectl decant upload fedora.qcow2 --to fedora --size 10Gi --checksum sha256",
     "Create a PVC and populate it from a local file, with a checksum. After an interruption, "
     "the same command resumes the upload."},
    {"kubectl decant upload - --to dump --file-name shop.sql",
     "Store standard input as a file in a new PVC."},
    {"kubectl decant clone disk --to disk-2", "Copy a PVC."},
    {"kubectl decant clone disk --to disk-2 --dry-run -o yaml",
     "Print the manifests that copy a PVC."},
    {"kubectl decant clone datasource/prices --source-namespace data --to prices",
     "Copy the current version of a DataSource in the namespace data."},
    {"kubectl decant publish prices pvc/prices-v2 --to team-a --to team-b",
     "Let two namespaces clone a PVC under the name prices. The same command approves a new "
     "version, or rolls back to an earlier one."},
    {"kubectl decant publish prices --withdraw team-b", "End the access of a namespace."},
    {"kubectl decant publish deps pvc/warm --snapshot --spares 2",
     "Publish a new snapshot of a PVC, once two clones of it are ready."},
    {"kubectl decant catalogue", "List the DataSources that your namespace may clone."},
    {"kubectl decant download fedora --to fedora.qcow2",
     "Save the disk in a PVC as a local file, and verify it. After an interruption, the same "
     "command resumes the download."},
    {"kubectl decant status -n shop -w", "Watch the PVCs in a namespace."},
    {"kubectl decant status -n shop -w disk && virtctl start vm",
     "Wait until a PVC is populated. Exits with 9 if that fails."},
    {"kubectl decant status -A -o json | jq '.items[] | select(.phase == \"Failed\")'",
     "List the PVCs that need attention, for use in a script."},
    {"kubectl decant retry disk", "Populate a PVC again after you have fixed its source."},
    {"kubectl decant protection -A", "Find the PVCs that have no recent backup."},
    {"kubectl decant cache -A", "List the cached volumes of all namespaces."},
    {"kubectl decant images -A", "List the golden images of all namespaces."},
    {"kubectl decant snapshot statefulset/db -n shop", "Take a snapshot of a workload."},
    {"kubectl decant snapshot pvc/site --stop",
     "Copy a PVC whose storage has no snapshots, while its pods are stopped."},
    {"kubectl decant snapshots -n shop", "List the snapshots in a namespace."},
    {"kubectl decant restore db-20260131-120000 --stop -n shop",
     "Roll a workload back to a snapshot or backup."},
    {"kubectl decant restore site-20260131-120000 --to pvc/site-old",
     "Restore a copy beside the live PVC."},
    {"kubectl decant move statefulset/db --storage-class fast --stop",
     "Move a workload's volumes to another StorageClass, one replica at a time. After a "
     "failure, the same command moves the remaining ones."},
    {"kubectl decant move pvc/site --size 2Gi --stop",
     "Resize a PVC whose storage cannot expand volumes."},
    {"kubectl decant undo move-db-20260131-120000 --stop",
     "Return to the volumes from before a move."},
    {"kubectl decant schedule sts/db --cron @daily --to s3://backups/db --secret login",
     "Back up a StatefulSet every night."},
    {"kubectl decant schedule db --cron '0 3 * * *' --keep 14",
     "Change the time of a schedule, and how many backups it keeps."},
    {"kubectl decant schedule db --suspend", "Pause a schedule until you pass --resume."},
    {"kubectl decant backup pvc/site --to s3://backups/site --secret bucket-login",
     "Back up a PVC once."},
    {"kubectl decant backup sts/db --to s3://vault/db --secret login --stop",
     "Back up a StatefulSet whose storage has no snapshots."},
    {"kubectl decant schedule db --rolling",
     "Make a schedule with --stop take one replica at a time, while the others keep serving."},
    {"kubectl decant backup db -n shop",
     "Run a schedule, and wait until the bucket has the backup."},
    {"kubectl decant hold backup/db-20260131-120000",
     "Keep a backup until you release it with --release."},
    {"kubectl decant doctor", "Check the installation in this cluster."},
    {"kubectl decant doctor --storage-class fast", "Test Decant with a StorageClass."},
    {NULL, NULL},
};

const struct dc_manual_section *cli_get_manual_sections(void)
{
    static const struct dc_manual_section sections[] = {
        {"TO REACH A CLUSTER", environment}, {"WITH A CLUSTER", examples}, {NULL, NULL}};

    return sections;
}

/* --- Options --- */

#define OPTION(id, ...) \
    static const struct dc_opt id = DC_OPTION(struct cli_settings, __VA_ARGS__)
#define SHARED_OPTION(id, ...) \
    const struct dc_opt id = DC_OPTION(struct cli_settings, __VA_ARGS__)
#define YEAR_S (365ull * 86400)

SHARED_OPTION(
    cli_option_kubeconfig, kubeconfig, STRING, "kubeconfig", "FILE",
    "How to connect to the API server. Default: $KUBECONFIG, else ~/.kube/config, else "
    "the pod's service account.");
SHARED_OPTION(cli_option_context, context, STRING, "context", "NAME",
              "Context in the kubeconfig. Default: the current one.");
OPTION(output, output, CHOICE, "output", "text|json|yaml",
       "Format of standard output. Default: text.", .letter = 'o');
SHARED_OPTION(cli_option_namespace, ns, STRING, "namespace", "NAMESPACE",
              "Namespace to use. Default: the namespace of the context.", .letter = 'n');
OPTION(all_namespaces, all_namespaces, FLAG, "all-namespaces", NULL,
       "Show objects in all namespaces.", .letter = 'A');
OPTION(follow, watch, FLAG, "watch", NULL,
       "Keep showing changes. JSON covers only PVCs, with one object per line. If you "
       "specify an object, exit when it succeeds or fails.",
       .letter = 'w');
OPTION(watch, watch, FLAG, "watch", NULL,
       "Keep waiting even if the operation is blocked. Default: exit with 9 after 30 seconds "
       "if somebody has to intervene, or after 5 minutes of errors that Decant retries.",
       .letter = 'w');

SHARED_OPTION(
    cli_option_timeout, timeout_s, DURATION, "timeout", "DURATION",
    "Stop waiting after this time, such as 90s or 1h30m, and exit with 8. The operation "
    "continues in the cluster. Default: no limit.",
    .max = YEAR_S);
SHARED_OPTION(cli_option_watch_anyway, watch, FLAG, "watch", NULL,
              "Wait for the result, which is the default.", .letter = 'w');
SHARED_OPTION(cli_option_no_wait, no_wait, FLAG, "no-wait", NULL,
              "Exit as soon as the operation has started.");
OPTION(dry_run, dry_run, CHOICE, "dry-run", "none|client|server",
       "Print the manifests instead of creating the objects. With --dry-run=server, the API "
       "server also validates them.",
       .implied = "client");
OPTION(secret, secret, STRING, "secret", "SECRET",
       "Secret with the credentials for the server.");
OPTION(ca_config_map, ca_config_map, STRING, "ca-config-map", "CONFIGMAP",
       "ConfigMap with the CA certificate of the server. Default: the system's CAs.");

/* Options for snapshots and backups. */
OPTION(cron, cron, STRING, "cron", "EXPRESSION",
       "When to take snapshots, such as '0 2 * * *' or @daily. Required for a new schedule.");
OPTION(suspend, suspend, FLAG, "suspend", NULL,
       "Take no scheduled snapshots or backups until --resume.");
OPTION(resume, resume, FLAG, "resume", NULL, "Resume a suspended schedule.");
OPTION(remove_schedule, remove, FLAG, "remove", NULL,
       "Remove the schedule, and cancel a running backup. Its snapshots and backups are kept.");
OPTION(time_zone, time_zone, STRING, "time-zone", "ZONE",
       "Time zone of --cron, such as Europe/Berlin. Default: UTC.");
OPTION(to_bucket, url, STRING, "to", "URL",
       "Where to store backups: s3://BUCKET/PREFIX for Amazon S3, or "
       "https://ENDPOINT/BUCKET/PREFIX. Default: only take snapshots.");
OPTION(key_secret, key_secret, STRING, "key-secret", "SECRET",
       "Encrypt the backups with the age identity in this Secret, under the data key `key`.");
OPTION(keep, keep, U64, "keep", "N",
       "Number of backups to keep, or of snapshots if there is no --to. Default: all "
       "backups. The cluster keeps 1 snapshot with --stop, otherwise 3 with --to, or all.",
       .min = 1, .max = INT32_MAX);
OPTION(name, name, STRING, "name", "NAME",
       "Name of the new object. Default: derived from the argument.");
OPTION(to_workload, target, STRING, "to", "KIND/NAME",
       "Workload or PVC to restore. A new name creates a copy, which is not started. "
       "Default: the source of the snapshot or backup.");
OPTION(stop, stop, FLAG, "stop", NULL,
       "Stop the pods or the VM that use the PVCs, as late as possible and all together. "
       "They start again afterwards. Default: fail if any is running.");
OPTION(stop_to_move, stop, FLAG, "stop", NULL,
       "Evict the pods that use the PVCs, one replica at a time and within their "
       "PodDisruptionBudget. If the budget can never allow that, delete them. Default: fail "
       "if any is running.");
OPTION(undo, undo, CHOICE, "undo", "if-possible|required|never",
       "Whether to keep the replaced volumes for a day, for `decant undo`. Default: "
       "if-possible.");
OPTION(claims, claims, LIST, "pvc", "PVC", "Select only this PVC. Default: all PVCs.");
OPTION(new_class, storage_class, STRING, "storage-class", "CLASS",
       "StorageClass of the new volumes. Default: unchanged.");
OPTION(restored_class, storage_class, STRING, "storage-class", "CLASS",
       "StorageClass of the new PVCs. Default: that of the replaced PVC, or else of the "
       "source volume.");
OPTION(new_size, size, SIZE, "size", "SIZE",
       "Size of each new volume, such as 10Gi. Block volumes cannot shrink. Default: "
       "unchanged.",
       .min = 1);
OPTION(new_node, node, STRING, "node", "NODE",
       "Node for the new volumes. Default: the node of each pod, if possible.");
OPTION(new_access_mode, new_access_mode, CHOICE, "access-mode",
       "unchanged|ReadWriteOnce|ReadWriteMany|ReadWriteOncePod",
       "Access mode of the new volumes. Default: unchanged.");
OPTION(backup_bucket, url, STRING, "to", "URL",
       "Back up to s3://BUCKET/PREFIX or https://ENDPOINT/BUCKET/PREFIX. This creates a "
       "schedule that runs only on request. Default: use an existing schedule.");
OPTION(related, include, LIST, "include", "KINDS",
       "Also back up these objects: a comma-separated list of Services, ServiceAccounts, "
       "ConfigMaps, Secrets (requires --key-secret) and Schedule. Default for a new "
       "schedule: all except Schedule, and Secrets only with --key-secret.");
OPTION(unrelated, exclude, LIST, "exclude", "KINDS", "Do not back up these kinds of objects.");
OPTION(stop_to_copy, stop, FLAG, "stop", NULL,
       "Stop the pods or the VM that write to the PVCs, copy the volumes locally, and let them "
       "start again. For storage without CSI snapshots, such as local-path.");
OPTION(
    live, live, FLAG, "live", NULL,
    "Read the files while the pods run, without a snapshot or a copy. Each file is stored as "
    "one version, but the backup is not crash-consistent. Not for Block volumes, VMs or "
    "ReadWriteOncePod.");
OPTION(
    no_live, no_live, FLAG, "no-live", NULL,
    "End the live backups of a schedule that was set up with --live, and take CSI snapshots.");
OPTION(no_stop, no_stop, FLAG, "no-stop", NULL,
       "End the stops of a schedule that was set up with --stop, and take CSI snapshots while "
       "the workload runs.");
OPTION(rolling, rolling, CHOICE, "rolling", "unchanged|true|false",
       "With --stop: stop one replica at a time, within its PodDisruptionBudget. The volumes "
       "are then captured at different times. A schedule keeps this setting until you "
       "specify --rolling=false. Default: all replicas stop together.",
       .implied = "true");
OPTION(stop_timeout, stop_timeout_s, DURATION, "stop-timeout", "DURATION",
       "With --stop: give up if a pod has been stopped for this long. Default: 30m.", .min = 1,
       .max = 86400);
OPTION(copy_class, storage_class, STRING, "storage-class", "CLASS",
       "With --stop: StorageClass of the copies. Default: that of each PVC.");
OPTION(accept_loss, accepted_losses, LIST, "accept-loss", "NAMES",
       "Accept these losses, such as LiveFiles. The message that reports a loss contains its "
       "name. A schedule keeps accepting them until you specify none.");
SHARED_OPTION(cli_option_yes, yes, FLAG, "yes", NULL,
              "Do not ask before a change that deletes backups or snapshots.", .letter = 'y');
OPTION(again, again, FLAG, "again", NULL,
       "Restore a snapshot or backup that was already restored to these PVCs. This discards "
       "what was written since.");
OPTION(backup_again, again, FLAG, "again", NULL,
       "Take a new backup even if a requested one is unfinished. Default: wait for that one.");
OPTION(allow_mixed, allow_mixed, FLAG, "allow-mixed", NULL,
       "Let the workload start although its PVCs contain data of different ages.");
OPTION(release, release, FLAG, "release", NULL,
       "Remove the hold, so that the retention rules apply again.");

/* Options of decant doctor. */
OPTION(system_ns, ns, STRING, "namespace", "NAMESPACE",
       "Namespace of Decant. Default: detected. Without access to it, your own namespace is "
       "checked instead.",
       .letter = 'n');
OPTION(volumes_ns, volumes_ns, STRING, "volumes-namespace", "NAMESPACE",
       "Namespace of Decant's temporary PVCs. Default: as configured in the controller.");
OPTION(doctor_patience, stall_timeout_s, U64, "patience", "SECONDS",
       "Report PVCs that have been waiting for longer than this. With --storage-class, the "
       "timeout of each step. Default: 300.",
       .max = YEAR_S);
OPTION(tested_class, storage_class, STRING, "storage-class", "CLASS",
       "Test this StorageClass instead: populate, clone, snapshot and export volumes, and "
       "read them back in pods. Takes a few minutes, and requires an administrator's "
       "permissions.");
OPTION(tested_size, size, SIZE, "size", "SIZE",
       "With --storage-class: size of the volumes. Default: 1Gi.", .min = 32 * DC_MIB,
       .max = 1024 * DC_GIB);
OPTION(test_ns, test_ns, STRING, "proof-namespace", "NAMESPACE",
       "With --storage-class: an existing namespace for the PVCs and pods, such as one with "
       "the Secrets that the StorageClass needs. Default: a new one.");
OPTION(record, record, FLAG, "record", NULL,
       "With --storage-class: annotate the StorageClass with what the test measures, so that "
       "Decant can rely on it.");
OPTION(support_bundle, file, STRING, "support-bundle", "FILE",
       "Also write a .tar.gz file for a bug report, with the findings, versions, and "
       "Decant's objects, events and logs. Secrets are left out, and credentials are "
       "redacted. Alias: --bundle.",
       .alias = "bundle");

/* Options for new PVCs. */
OPTION(to_claim, claim, STRING, "to", "PVC",
       "PVC to populate. It is created if it does not exist.", .required = true);
OPTION(size, size, SIZE, "size", "SIZE",
       "Size of the new PVC, such as 10Gi. Default: the size of the source PVC, or what the "
       "data needs, rounded up to whole GiB.",
       .min = 1);
OPTION(storage_class, storage_class, STRING, "storage-class", "CLASS",
       "StorageClass of the new PVCs. Default: that of the source volume, or else the "
       "cluster's default.");
OPTION(volume_mode, volume_mode, CHOICE, "volume-mode", "auto|block|filesystem",
       "volumeMode of the new PVC. auto selects filesystem for files and for storage without "
       "CSI, and otherwise block for disk images, or the source's mode for a clone. "
       "Default: auto.");
OPTION(access_mode, access_mode, CHOICE, "access-mode",
       "ReadWriteOnce|ReadWriteMany|ReadOnlyMany|ReadWriteOncePod",
       "Access mode of the new PVC. Default: ReadWriteOnce.");
OPTION(wait_for_consumer, waits_for_consumer, FLAG, "wait-for-consumer", NULL,
       "With a WaitForFirstConsumer StorageClass, create the volume only when a pod uses the "
       "PVC, on that pod's node. Default: start immediately.");
OPTION(source_ns, source_ns, STRING, "source-namespace", "NAMESPACE",
       "Namespace of the source, which needs a ReferenceGrant. Default: that of the new PVC.");
OPTION(checksum, checksum, STRING, "checksum", "ALG:HEX",
       "Expected checksum of the image or archive, with md5, sha1, sha256 or sha512.");
OPTION(checksum_file, checksum_file, STRING, "checksum-file", "PATH",
       "File on the same server that lists the checksum, such as SHA256SUMS or ../SHA256SUMS.");
OPTION(trust_system_cas, trust_system_cas, FLAG, "trust-system-cas", NULL,
       "Trust the system's CAs in addition to those in --ca-config-map.");
OPTION(disk, disk, STRING, "disk", "NAME",
       "Disk to import from an archive or container image that contains several.");
OPTION(owner, owner, STRING, "owner", "UID[:GID]",
       "Numeric owner of the files and of the volume's root directory. Default: as in the "
       "archive or directory, otherwise root.");
OPTION(include, include, LIST, "include", "PATTERN",
       "Copy only the files whose path matches, such as '*.json' or docs/. May be repeated.");
OPTION(exclude, exclude, LIST, "exclude", "PATTERN",
       "Skip the files whose path matches. May be repeated.");
OPTION(content, content, CHOICE, "content", "auto|image|archive|files",
       "What the source is: a disk image, a tar or zip archive to extract, or files to copy "
       "unchanged. Default: auto.");
OPTION(device_nodes, device_nodes, FLAG, "device-nodes", NULL,
       "With --content archive: also create device nodes. Default: reject an archive that "
       "contains any.");
OPTION(if_none, if_none, CHOICE, "if-none", "wait|empty",
       "What to do if the DataSource has no version yet. empty creates an empty volume, and "
       "requires --size. Default: wait.");

/* Options of decant publish. */
OPTION(granted, granted, LIST, "to", "NAMESPACE",
       "Let this namespace clone the DataSource, with a ReferenceGrant. Earlier grants remain. "
       "May be repeated.");
OPTION(withdrawn, withdrawn, LIST, "withdraw", "NAMESPACE",
       "Delete the ReferenceGrant of this namespace. Its populated PVCs keep their data. May "
       "be repeated.");
OPTION(spares, spares, U64, "spares", "N",
       "Enable the cache, and keep this many clones ready for new PVCs. Default: unchanged, or "
       "0 for a new DataSource.",
       .max = 100);
OPTION(no_cache, no_cache, FLAG, "no-cache", NULL,
       "Clone each PVC directly from the source. Default: unchanged, or one cache for all "
       "namespaces if the DataSource is new.");
OPTION(publish_snapshot, from_snapshot, FLAG, "snapshot", NULL,
       "Take a snapshot of the PVC, which may be in use, and publish that when its cached "
       "volumes are ready.");
OPTION(
    stop_to_publish, stop, FLAG, "stop", NULL,
    "With --snapshot, for storage without CSI snapshots: stop the pods that use the PVC, and "
    "publish a copy. Later runs keep this setting.");
OPTION(
    schedule_name, name, STRING, "name", "SCHEDULE",
    "With --snapshot: the schedule that takes and keeps the snapshots. Default: the one that "
    "the DataSource follows, or publish-DATASOURCE.");

/* Options for transfers through the gateway. */
OPTION(file_name, file_name, STRING, "file-name", "NAME",
       "Store the file or standard input unchanged, as a file with this name.");
OPTION(gateway_url, url, STRING, "url", "URL",
       "URL of decant-gateway, such as https://gateway.example.org. Default: the URL that the "
       "cluster reports, or a port-forward if that cannot be reached.");
OPTION(upload_checksum, checksum, STRING, "checksum", "ALG[:HEX]",
       "Compute the checksum of the file before sending it, with md5, sha1, sha256 or "
       "sha512. The PVC is bound only if the received data matches. With :HEX, send the file "
       "only if it matches. Default: no checksum.");
OPTION(from_snapshot, from_snapshot, FLAG, "snapshot", NULL,
       "Download a temporary clone, so that pods can keep using the PVC. The data is as "
       "after a power failure. Requires CSI snapshots.");
OPTION(forward, forward, FLAG, "forward", NULL,
       "Connect to the gateway through `kubectl port-forward`. Requires permission to "
       "forward ports to it.");
OPTION(gateway_ns, gateway_ns, STRING, "gateway-namespace", "NAMESPACE",
       "Namespace of the gateway. Default: detected.");
OPTION(ca_file, ca_file, STRING, "ca-file", "FILE",
       "PEM file with the CA certificate of the gateway. Default: the CA that the cluster "
       "reports, else the system's CAs.");
OPTION(insecure, insecure, FLAG, "insecure", NULL,
       "Do not verify the gateway's certificate. Others on the network can then read and "
       "change the data and the token.");
OPTION(patience, stall_timeout_s, U64, "patience", "SECONDS",
       "Give up if there is no progress for this time, while waiting for the PVC or after a "
       "broken connection. Default: 300.",
       .min = 1, .max = YEAR_S);
OPTION(progress, progress, CHOICE, "progress", "auto|bar|json|none",
       "Progress on standard error: a bar, one JSON object per second, or nothing. auto "
       "shows a bar on a terminal. Default: auto.");
OPTION(to_file, file, STRING, "to", "FILE",
       "File to create, or - for standard output. Until it is complete and verified, its "
       "name ends in .part.",
       .required = true);
OPTION(format, format, CHOICE, "format",
       "auto|raw|qcow2|gzip|zstd|tar|tar.gz|tar.zst|manifests",
       "Format of the file. qcow2 omits a disk's zeros, gzip and zstd compress it, and tar "
       "is for volumes that contain files. manifests writes YAML that imports the PVC on "
       "another cluster, until the VolumeExport expires. auto selects by the file extension, "
       "or else raw or tar. Default: auto.");

/* --- Commands --- */

#define NAMESPACED &cli_option_namespace, CLUSTER
#define CLUSTER    &cli_option_kubeconfig, &cli_option_context, &output
#define WAITING    &cli_option_no_wait, &watch, &cli_option_timeout
#define NEW_PVC \
    &to_claim, &size, &storage_class, &volume_mode, &access_mode, &wait_for_consumer, &dry_run
#define CONTENT  &content, &owner, &include, &exclude, &device_nodes
#define STARTING &cli_option_no_wait, &cli_option_watch_anyway, &cli_option_timeout
#define GATEWAY                                                                               \
    &gateway_url, &forward, &gateway_ns, &ca_file, &insecure, &patience, &cli_option_timeout, \
        &progress
#define WORD(field, text, ...) \
    .offset = offsetof(struct cli_settings, field), .word = {.name = text, __VA_ARGS__}
#define SNAPSHOT_SOURCE                                                                \
    WORD(object, "KIND/NAME",                                                          \
         .help = "vm/NAME, statefulset/NAME, deployment/NAME, pod/NAME, pvc/NAME, or " \
                 "namespace/NAME for all PVCs.")
#define STOPPING &stop_to_copy, &rolling, &stop_timeout, &copy_class

static const struct command {
    const char *name, *summary;
    enum copy_exit (*run)(const struct cli_settings *s);
    size_t offset; /* Offset of the positional argument in struct cli_settings. */
    struct dc_positional_arg word;
    size_t second_offset; /* The same for a second positional argument, if there is one. */
    struct dc_positional_arg second_word;
    const struct dc_opt *options[CLI_OPTS_MAX - 1];
} commands[] = {
    {"decant import", "Populate a new PVC from a URL.", cli_import,
     WORD(url, "URL",
          .help =
              "Source: an http://, https://, s3://, gs://, docker://, hf://, nbd:// or nbds:// "
              "URL. For an S3 store other than Amazon's, use s3+https://ENDPOINT/BUCKET/KEY."),
     .options = {NEW_PVC, CONTENT, &disk, &checksum, &checksum_file, &secret, &ca_config_map,
                 &trust_system_cas, STARTING, NAMESPACED}},
    {"decant clone", "Copy a PVC, VolumeSnapshot or DataSource to a new PVC.", cli_clone,
     WORD(object, "PVC",
          .help = "PVC to copy, NAMESPACE/PVC, volumesnapshot/NAME or datasource/NAME. To move "
                  "a PVC under its own name, use `decant move`."),
     .options = {NEW_PVC, &source_ns, &if_none, &accept_loss, STARTING, NAMESPACED}},
    {"decant publish", "Offer a PVC or VolumeSnapshot under a stable name.", cli_publish,
     WORD(object, "DATASOURCE", .help = "DataSource to create or change."),
     .second_offset = offsetof(struct cli_settings, version),
     .second_word = {.name = "VERSION",
                     .optional = true,
                     .help = "pvc/NAME or volumesnapshot/NAME, which new PVCs are cloned from. "
                             "Default: unchanged, or none for a new DataSource."},
     .options = {&granted, &withdrawn, &spares, &no_cache, &publish_snapshot, &stop_to_publish,
                 &schedule_name, &dry_run, &watch, &cli_option_timeout, NAMESPACED}},
    {"decant catalogue", "List the DataSources that a namespace may clone.", cli_catalogue,
     .options = {NAMESPACED}},
    {"decant upload", "Populate a PVC from your computer.", cli_upload,
     WORD(file, "FILE",
          .help = "Disk image, block device, archive, directory or ordinary file; or - for "
                  "standard input, which is buffered in $TMPDIR."),
     .options = {NEW_PVC, CONTENT, &file_name, &upload_checksum, GATEWAY, NAMESPACED}},
    {"decant download", "Save the contents of a PVC to a local file.", cli_download,
     WORD(claim, "PVC",
          .help = "PVC to download. Unless a VolumeExport with this name serves it, a "
                  "temporary one is created."),
     .options = {&to_file, &format, &from_snapshot, GATEWAY, NAMESPACED}},
    {"decant status", "Show what is in progress, waiting or failing.", cli_status,
     WORD(
         claim, "PVC", .optional = true,
         .help =
             "Show only this PVC, workloadsnapshot/NAME, workloadrestore/NAME or backup/NAME."),
     .options = {&cli_option_namespace, &all_namespaces, &follow, &cli_option_timeout,
                 CLUSTER}},
    {"decant retry", "Retry a PVC that failed to populate.", cli_retry,
     WORD(claim, "PVC", .help = "PVC to retry."), .options = {STARTING, NAMESPACED}},
    {"decant protection",
     "List every PVC with its last backup and its last restore test (drill).", cli_protection,
     .options = {&cli_option_namespace, &all_namespaces, CLUSTER}},
    {"decant cache", "Show the cached and pre-provisioned volumes of Imports and DataSources.",
     cli_cache, .options = {&cli_option_namespace, &all_namespaces, CLUSTER}},
    {"decant images", "Show golden images, and whether they are up to date.", cli_images,
     .options = {&cli_option_namespace, &all_namespaces, CLUSTER}},
    {"decant snapshot", "Snapshot all volumes of a workload together.", cli_snapshot,
     SNAPSHOT_SOURCE,
     .options = {STOPPING, &accept_loss, &name, &dry_run, WAITING, NAMESPACED}},
    {"decant snapshots", "Show workload snapshots, and whether they can be restored.",
     cli_snapshots, .options = {&cli_option_namespace, &all_namespaces, CLUSTER}},
    {"decant restore", "Restore a workload and its volumes from a snapshot or backup.",
     cli_restore,
     WORD(object, "SNAPSHOT",
          .help = "WorkloadSnapshot or backup to restore from. If both exist, backup/NAME "
                  "selects the backup."),
     .options = {&to_workload, &claims, &stop, &restored_class, &undo, &again, &allow_mixed,
                 &accept_loss, &name, &dry_run, WAITING, NAMESPACED}},
    {"decant move", "Move PVCs to another StorageClass, size or node, keeping their names.",
     cli_move,
     WORD(object, "TYPE/NAME",
          .help = "pvc/NAME, statefulset/NAME, deployment/NAME or vm/NAME."),
     .options = {&new_class, &new_size, &new_node, &new_access_mode, &claims, &stop_to_move,
                 &accept_loss, &name, &dry_run, WAITING, NAMESPACED}},
    {"decant undo", "Bring back the data that a restore or move replaced.", cli_undo,
     WORD(object, "RESTORE", .help = "WorkloadRestore to undo."),
     .options = {&stop, &again, &allow_mixed, &accept_loss, &name, &dry_run, WAITING,
                 NAMESPACED}},
    {"decant schedule", "Set up, change or remove scheduled backups.", cli_schedule,
     WORD(object, "KIND/NAME",
          .help = "For a new schedule: vm/NAME, statefulset/NAME, deployment/NAME, pod/NAME, "
                  "pvc/NAME, or namespace/NAME for all PVCs. To change a schedule, only its "
                  "name."),
     .options = {&cron,        &time_zone, &to_bucket,       &secret,  &ca_config_map,
                 &key_secret,  &keep,      &cli_option_yes,  &related, &unrelated,
                 &accept_loss, STOPPING,   &no_stop,         &live,    &no_live,
                 &suspend,     &resume,    &remove_schedule, &name,    &dry_run,
                 STARTING,     NAMESPACED}},
    {"decant backup", "Back up a workload or PVC now.", cli_backup_now,
     WORD(object, "WHAT",
          .help = "pvc/NAME, statefulset/NAME, deployment/NAME, vm/NAME, pod/NAME, "
                  "namespace/NAME for all PVCs, or the name of a schedule."),
     .options = {&backup_bucket, &secret, &ca_config_map, &key_secret, &keep, &cli_option_yes,
                 &related, &unrelated, &backup_again, &accept_loss, STOPPING, &live, &name,
                 &dry_run, WAITING, NAMESPACED}},
    {"decant hold", "Keep one snapshot or backup beyond its retention.", cli_hold,
     WORD(object, "TYPE/NAME",
          .help = "snapshot/NAME in the cluster, or backup/NAME in each bucket that contains "
                  "it. A plain NAME is the backup if there is one."),
     .options = {&release, STARTING, NAMESPACED}},
    {"decant doctor", "Check the installation, and show how to fix problems.", cli_doctor,
     .options = {&system_ns, &volumes_ns, &doctor_patience, &tested_class, &tested_size,
                 &test_ns, &record, &support_bundle, &forward, &ca_file, CLUSTER}},
};
static_assert(DC_LEN(commands) == CLI_COMMANDS, "CLI_COMMANDS is the length of the table");

void cli_tables_init(struct cli_tables *t, struct cli_settings *s)
{
    *t = (struct cli_tables){0};
    *s = (struct cli_settings){.stall_timeout_s = 300, .spares = CLI_SPARES_UNCHANGED};
    for (size_t i = 0; i < CLI_COMMANDS; i++) {
        const struct command *c = &commands[i];

        for (size_t k = 0; k < DC_LEN(c->options) && c->options[k]; k++)
            t->opts[i][k] = dc_opt_bind(c->options[k], s);
        t->words[i][0] = c->word;
        t->words[i][0].value = (void *)((char *)s + c->offset);
        t->words[i][1] = c->second_word;
        t->words[i][1].value = (void *)((char *)s + c->second_offset);
        t->commands[i] = (struct dc_program){.name = c->name,
                                             .summary = c->summary,
                                             .opts = t->opts[i],
                                             .positional_args = t->words[i]};
    }
}

enum copy_exit cli_run_command(size_t index, struct cli_settings *s)
{
    const struct command *c = &commands[index];
    struct dc_err err = {0};
    enum dc_kube_kind kind;

    s->command = c->name;
    if (cli_check_accepted_losses(s, &err) != 0) {
        fprintf(stderr, "%s: %s\n", c->name, err.msg);
        return COPY_EXIT_USAGE;
    }
    if (s->size > 0 && s->size < 4 * DC_KIB) {
        fprintf(stderr,
                "%s: --size is less than 4 KiB. Use a unit such as Mi or Gi; m means "
                "thousandths of a byte\n",
                c->name);
        return COPY_EXIT_USAGE;
    }
    if ((c->run == cli_snapshot || c->run == cli_schedule || c->run == cli_backup_now) &&
        cli_get_namespace_argument(s->object)) {
        if (s->ns && strcmp(s->ns, cli_get_namespace_argument(s->object)) != 0) {
            fprintf(stderr, "%s: %s contradicts --namespace %s\n", c->name, s->object, s->ns);
            return COPY_EXIT_USAGE;
        }
        s->ns = cli_get_namespace_argument(s->object);
    }
    if (s->claim)
        s->claim = cli_strip_kind(s->claim, DC_KUBE_PVC);
    if (s->object && cli_find_placeholder_kind(c->word.name, &kind))
        s->object = cli_strip_kind(s->object, kind);
    return c->run(s);
}

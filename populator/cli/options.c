// SPDX-License-Identifier: Apache-2.0
/* cli/options.c - the tables of the commands that need a cluster. */
#include "cli/options.h"
#include "base/num.h"

#include <assert.h>

static const struct dc_manual_row environment[] = {
    {"KUBECONFIG",
     "Kubeconfig files for all commands with a cluster, separated by colons and "
     "merged as by kubectl. Default: ~/.kube/config, else the pod's service account."},
    {NULL, NULL},
};

static const struct dc_manual_row examples[] = {
    {"kubectl decant status -n shop -w", "Watch the claims of a namespace."},
    {"kubectl decant status -n shop -w disk && virtctl start vm",
     "Wait until a claim is filled. Exits with 9 if that fails."},
    {"kubectl decant status -A -o json | jq '.items[] | select(.phase == \"Failed\")'",
     "List the claims that need attention, for use in a script."},
    {"kubectl decant upload fedora.qcow2 --to fedora --size 10Gi --checksum sha256",
     "Create a claim and fill it from a local file, with a checksum. After an interruption, "
     "the same command resumes the upload."},
    {"kubectl decant download fedora --to fedora.qcow2 --format qcow2",
     "Save the disk in a claim as a local file, and verify it. After an interruption, the same "
     "command resumes the download."},
    {"kubectl decant snapshot statefulset/db -n shop -w", "Take a snapshot of a workload."},
    {"kubectl decant restore db-20260131-120000 --stop -n shop -w", "Bring it back."},
    {"kubectl decant backup db -n shop -w", "Back up now, and wait until the bucket has it."},
    {"kubectl decant doctor", "Check the installation in this cluster."},
    {"kubectl decant doctor --storage-class fast",
     "Prove that Decant works with a storage class."},
    {NULL, NULL},
};

const struct dc_manual_section *cli_sections(void)
{
    static const struct dc_manual_section sections[] = {
        {"TO REACH A CLUSTER", environment}, {"WITH A CLUSTER", examples}, {NULL, NULL}};

    return sections;
}

static struct dc_opt *opts_reach(struct dc_opt *o, struct cli_settings *s)
{
    *o++ = (struct dc_opt){.name = "kubeconfig",
                           .kind = DC_OPT_STRING,
                           .value = &s->kubeconfig,
                           .arg = "FILE",
                           .help = "How to connect to the API server. Default: $KUBECONFIG, "
                                   "else ~/.kube/config, else the pod's service account."};
    *o++ = (struct dc_opt){.name = "context",
                           .kind = DC_OPT_STRING,
                           .value = &s->context,
                           .arg = "NAME",
                           .help = "Context in the kubeconfig. Default: the current one."};
    *o++ = (struct dc_opt){.name = "output",
                           .letter = 'o',
                           .kind = DC_OPT_CHOICE,
                           .value = &s->output,
                           .arg = "text|json",
                           .help = "Format of standard output. json prints one object, or with "
                                   "--watch one per line for each change. Default: text."};
    return o;
}

static struct dc_opt *opts_status(struct dc_opt *o, struct cli_settings *s)
{
    *o++ = (struct dc_opt){.name = "namespace",
                           .letter = 'n',
                           .kind = DC_OPT_STRING,
                           .value = &s->ns,
                           .arg = "NAME",
                           .help = "Namespace of the claims. Default: that of the context."};
    *o++ = (struct dc_opt){.name = "all-namespaces",
                           .letter = 'A',
                           .kind = DC_OPT_FLAG,
                           .value = &s->everywhere,
                           .help = "Show the claims of all namespaces."};
    *o++ = (struct dc_opt){.name = "watch",
                           .letter = 'w',
                           .kind = DC_OPT_FLAG,
                           .value = &s->watch,
                           .help = "Keep showing changes until CLAIM is filled or has failed, "
                                   "or without CLAIM until Ctrl-C."};
    return o;
}

static struct dc_opt *opts_images(struct dc_opt *o, struct cli_settings *s)
{
    *o++ = (struct dc_opt){.name = "namespace",
                           .letter = 'n',
                           .kind = DC_OPT_STRING,
                           .value = &s->ns,
                           .arg = "NAME",
                           .help = "Namespace of the images. Default: that of the context."};
    *o++ = (struct dc_opt){.name = "all-namespaces",
                           .letter = 'A',
                           .kind = DC_OPT_FLAG,
                           .value = &s->everywhere,
                           .help = "Show the images of all namespaces."};
    return o;
}

static struct dc_opt *opts_snapshots(struct dc_opt *o, struct cli_settings *s)
{
    *o++ = (struct dc_opt){.name = "namespace",
                           .letter = 'n',
                           .kind = DC_OPT_STRING,
                           .value = &s->ns,
                           .arg = "NAME",
                           .help = "Namespace of the snapshots. Default: that of the context."};
    *o++ = (struct dc_opt){.name = "all-namespaces",
                           .letter = 'A',
                           .kind = DC_OPT_FLAG,
                           .value = &s->everywhere,
                           .help = "Show the snapshots of all namespaces."};
    return o;
}

/* Of snapshot and restore. */
static struct dc_opt *opts_protect(struct dc_opt *o, struct cli_settings *s)
{
    *o++ = (struct dc_opt){.name = "namespace",
                           .letter = 'n',
                           .kind = DC_OPT_STRING,
                           .value = &s->ns,
                           .arg = "NAME",
                           .help = "Namespace of the workload. Default: that of the context."};
    *o++ =
        (struct dc_opt){.name = "name",
                        .kind = DC_OPT_STRING,
                        .value = &s->name,
                        .arg = "NAME",
                        .help = "Name of the object that is created. Default: what it is made "
                                "from, and the time."};
    *o++ = (struct dc_opt){.name = "watch",
                           .letter = 'w',
                           .kind = DC_OPT_FLAG,
                           .value = &s->watch,
                           .help = "Wait until it is complete or has failed."};
    return o;
}

static struct dc_opt *opts_restore(struct dc_opt *o, struct cli_settings *s)
{
    *o++ = (struct dc_opt){
        .name = "to",
        .kind = DC_OPT_STRING,
        .value = &s->target,
        .arg = "KIND/NAME",
        .help = "What to restore. With a new name, a copy is created, which does "
                "not run. Default: what the snapshot was taken of."};
    *o++ = (struct dc_opt){
        .name = "stop",
        .kind = DC_OPT_FLAG,
        .value = &s->stop,
        .help = "If the workload runs, stop it when all data is copied, and start "
                "it again afterwards. Default: refuse."};
    *o++ =
        (struct dc_opt){.name = "storage-class",
                        .kind = DC_OPT_STRING,
                        .value = &s->storage_class,
                        .arg = "NAME",
                        .help = "Storage class of the volumes. Default: as in the snapshot."};
    *o++ = (struct dc_opt){.name = "undo",
                           .kind = DC_OPT_CHOICE,
                           .value = &s->undo,
                           .arg = "if-possible|required|never",
                           .help = "Whether to take a snapshot of the data that is replaced, "
                                   "for `decant undo`. Default: if-possible."};
    return o;
}

static struct dc_opt *opts_doctor(struct dc_opt *o, struct cli_settings *s)
{
    *o++ = (struct dc_opt){
        .name = "namespace",
        .letter = 'n',
        .kind = DC_OPT_STRING,
        .value = &s->ns,
        .arg = "NAME",
        .help = "Namespace of the controller and the agents. Default: detected."};
    *o++ = (struct dc_opt){.name = "volumes-namespace",
                           .kind = DC_OPT_STRING,
                           .value = &s->volumes_ns,
                           .arg = "NAME",
                           .help = "Namespace in which volumes are claimed until they are "
                                   "filled. Default: as configured in the controller."};
    *o++ = (struct dc_opt){
        .name = "patience",
        .kind = DC_OPT_U64,
        .value = &s->patience_s,
        .arg = "SECONDS",
        .max = 365ull * 86400,
        .help =
            "Report claims that have been waiting for longer than this. With --storage-class: "
            "how long each step may take. Default: 300."};
    *o++ = (struct dc_opt){
        .name = "storage-class",
        .kind = DC_OPT_STRING,
        .value = &s->storage_class,
        .arg = "NAME",
        .help = "Prove this class instead: fill, clone, snapshot and export volumes of it, and "
                "have pods read them back. It takes a few minutes, and an administrator's "
                "permissions."};
    *o++ = (struct dc_opt){.name = "size",
                           .kind = DC_OPT_SIZE,
                           .value = &s->size,
                           .arg = "SIZE",
                           .min = 32 * DC_MIB,
                           .max = 1024 * DC_GIB,
                           .help = "With --storage-class: size of the volumes. Default: 1Gi."};
    *o++ = (struct dc_opt){
        .name = "proof-namespace",
        .kind = DC_OPT_STRING,
        .value = &s->proof_ns,
        .arg = "NAME",
        .help = "With --storage-class: an existing namespace for the claims and pods, such as "
                "one with the Secrets that the class needs. Default: a new one."};
    *o++ = (struct dc_opt){.name = "forward",
                           .kind = DC_OPT_FLAG,
                           .value = &s->forward,
                           .help = "With --storage-class: as for `decant upload`."};
    *o++ = (struct dc_opt){.name = "ca-file",
                           .kind = DC_OPT_STRING,
                           .value = &s->ca_file,
                           .arg = "FILE",
                           .help = "With --storage-class: as for `decant upload`."};
    return o;
}

static struct dc_opt *opts_upload_claim(struct dc_opt *o, struct cli_settings *s)
{
    *o++ = (struct dc_opt){.name = "to",
                           .kind = DC_OPT_STRING,
                           .value = &s->claim,
                           .arg = "CLAIM",
                           .required = true,
                           .help = "PersistentVolumeClaim to fill. It must refer to an Upload; "
                                   "with --size it is created if it does not exist."};
    *o++ = (struct dc_opt){.name = "namespace",
                           .letter = 'n',
                           .kind = DC_OPT_STRING,
                           .value = &s->ns,
                           .arg = "NAME",
                           .help = "Namespace of the claim. Default: that of the context."};
    *o++ =
        (struct dc_opt){.name = "size",
                        .kind = DC_OPT_SIZE,
                        .value = &s->size,
                        .arg = "SIZE",
                        .min = 1,
                        .help = "Create the claim with this size if it does not exist, and an "
                                "Upload with the same name, which is deleted with the claim."};
    *o++ = (struct dc_opt){
        .name = "storage-class",
        .kind = DC_OPT_STRING,
        .value = &s->storage_class,
        .arg = "NAME",
        .help = "With --size: storage class of the claim. Default: that of the cluster."};
    *o++ = (struct dc_opt){.name = "volume-mode",
                           .kind = DC_OPT_CHOICE,
                           .value = &s->volume_mode,
                           .arg = "auto|block|filesystem",
                           .help = "With --size: volumeMode of the claim. auto means "
                                   "filesystem for archives and in classes without CSI, "
                                   "otherwise block. Default: auto."};
    *o++ = (struct dc_opt){
        .name = "access-mode",
        .kind = DC_OPT_CHOICE,
        .value = &s->access_mode,
        .arg = "ReadWriteOnce|ReadWriteMany|ReadOnlyMany|ReadWriteOncePod",
        .help = "With --size: access mode of the claim. Default: ReadWriteOnce."};
    *o++ = (struct dc_opt){
        .name = "content",
        .kind = DC_OPT_CHOICE,
        .value = &s->content,
        .arg = "image|archive",
        .help = "With --size: a disk image, or a tar archive to unpack. Default: image."};
    *o++ =
        (struct dc_opt){.name = "device-nodes",
                        .kind = DC_OPT_FLAG,
                        .value = &s->device_nodes,
                        .help = "With --content archive: also create device nodes and FIFOs. "
                                "Default: refuse an archive that contains any."};
    *o++ = (struct dc_opt){
        .name = "url",
        .kind = DC_OPT_STRING,
        .value = &s->url,
        .arg = "URL",
        .help = "URL of decant-gateway, such as https://upload.example.org. Default: the URL "
                "in the Upload, or a port-forward if that cannot be reached."};
    *o++ = (struct dc_opt){
        .name = "checksum",
        .kind = DC_OPT_STRING,
        .value = &s->checksum,
        .arg = "ALG[:HEX]",
        .help = "Compute the checksum of the file before sending it, with md5, sha1, sha256 or "
                "sha512. The claim is bound only if the received data matches. With :HEX, send "
                "the file only if it matches. Default: no checksum."};
    return o;
}

/* To the gateway. */
static struct dc_opt *opts_way(struct dc_opt *o, struct cli_settings *s)
{
    *o++ =
        (struct dc_opt){.name = "forward",
                        .kind = DC_OPT_FLAG,
                        .value = &s->forward,
                        .help = "Connect through the API server, as `kubectl port-forward` "
                                "does. Needs the permission to forward ports to the gateway."};
    *o++ = (struct dc_opt){.name = "gateway-namespace",
                           .kind = DC_OPT_STRING,
                           .value = &s->gateway_ns,
                           .arg = "NAME",
                           .help = "Namespace of the gateway. Default: detected."};
    *o++ = (struct dc_opt){
        .name = "ca-file",
        .kind = DC_OPT_STRING,
        .value = &s->ca_file,
        .arg = "FILE",
        .help = "PEM file with the certificate authority of the gateway. Default: the one "
                "that the cluster names, else those of the system."};
    *o++ = (struct dc_opt){.name = "insecure",
                           .kind = DC_OPT_FLAG,
                           .value = &s->insecure,
                           .help = "Do not verify the gateway's certificate. Others on the "
                                   "network can then read and change the data and the token."};
    *o++ =
        (struct dc_opt){.name = "patience",
                        .kind = DC_OPT_U64,
                        .value = &s->patience_s,
                        .arg = "SECONDS",
                        .min = 1,
                        .max = 365ull * 86400,
                        .help = "Give up if there is no progress for this time, while waiting "
                                "for the claim or after a broken connection. Default: 300."};
    *o++ = (struct dc_opt){.name = "progress",
                           .kind = DC_OPT_CHOICE,
                           .value = &s->progress,
                           .arg = "auto|bar|json|none",
                           .help =
                               "Progress on standard error: a bar, one JSON object per second, "
                               "or nothing. auto shows a bar on a terminal. Default: auto."};
    return o;
}

static struct dc_opt *opts_download(struct dc_opt *o, struct cli_settings *s)
{
    *o++ = (struct dc_opt){.name = "to",
                           .kind = DC_OPT_STRING,
                           .value = &s->file,
                           .arg = "FILE",
                           .required = true,
                           .help = "File to create. Until it is complete and verified, its "
                                   "name ends in .part."};
    *o++ =
        (struct dc_opt){.name = "format",
                        .kind = DC_OPT_CHOICE,
                        .value = &s->format,
                        .arg = "raw|qcow2|gzip|zstd|tar|tar.gz|tar.zst|manifests",
                        .help = "Format of the file. qcow2 leaves out what is zero on the "
                                "disk; gzip and zstd are compressed. tar is for volumes with "
                                "files instead of a disk. manifests is a document to apply on "
                                "another cluster, which then imports the claim from the "
                                "VolumeExport; that stays until it expires. Default: raw."};
    *o++ = (struct dc_opt){.name = "namespace",
                           .letter = 'n',
                           .kind = DC_OPT_STRING,
                           .value = &s->ns,
                           .arg = "NAME",
                           .help = "Namespace of the claim. Default: that of the context."};
    return o;
}

/* Of backup and hold. awaited: the help of --watch. */
static struct dc_opt *opts_change(struct dc_opt *o, struct cli_settings *s, const char *awaited)
{
    *o++ = (struct dc_opt){.name = "namespace",
                           .letter = 'n',
                           .kind = DC_OPT_STRING,
                           .value = &s->ns,
                           .arg = "NAME",
                           .help = "Namespace of the workload. Default: that of the context."};
    *o++ = (struct dc_opt){.name = "watch",
                           .letter = 'w',
                           .kind = DC_OPT_FLAG,
                           .value = &s->watch,
                           .help = awaited};
    return opts_reach(o, s);
}

static void init_backups(struct cli_tables *t, struct cli_settings *s)
{
    struct dc_opt *o = opts_reach(opts_protect(t->opts[CLI_UNDO], s), s);

    *o = (struct dc_opt){.name = "stop",
                         .kind = DC_OPT_FLAG,
                         .value = &s->stop,
                         .help = "If the workload runs, stop it when all data is copied, and "
                                 "start it again afterwards. Default: refuse."};
    (void)opts_change(t->opts[CLI_BACKUP], s,
                      "Wait until each VolumeExport of the schedule has stored the snapshot. "
                      "Exits with 9 if that fails.");
    o = opts_change(t->opts[CLI_HOLD], s, "Wait until the bucket shows the change.");
    *o = (struct dc_opt){.name = "release",
                         .kind = DC_OPT_FLAG,
                         .value = &s->release,
                         .help = "End the hold. What is outdated is deleted then."};
    t->undo_words[0] = (struct dc_word){
        .name = "RESTORE", .value = &s->object, .help = "WorkloadRestore to undo."};
    t->backup_words[0] = (struct dc_word){
        .name = "SCHEDULE", .value = &s->object, .help = "WorkloadSnapshot with a schedule."};
    t->hold_words[0] = (struct dc_word){
        .name = "KIND/NAME",
        .value = &s->object,
        .help = "snapshot/NAME in the cluster, or backup/NAME in each bucket that has it."};
    t->commands[CLI_UNDO] =
        (struct dc_program){.name = "decant undo",
                            .summary = "Bring back what a restore has replaced.",
                            .opts = t->opts[CLI_UNDO],
                            .words = t->undo_words};
    t->commands[CLI_BACKUP] = (struct dc_program){
        .name = "decant backup",
        .summary = "Have a schedule take a snapshot now, and store it in its buckets.",
        .opts = t->opts[CLI_BACKUP],
        .words = t->backup_words};
    t->commands[CLI_HOLD] =
        (struct dc_program){.name = "decant hold",
                            .summary = "Keep one snapshot or backup beyond its retention.",
                            .opts = t->opts[CLI_HOLD],
                            .words = t->hold_words};
}

/* What has to do with snapshots of workloads. */
static void init_protection(struct cli_tables *t, struct cli_settings *s)
{
    struct dc_opt *o = opts_reach(opts_snapshots(t->opts[CLI_SNAPSHOTS], s), s);

    assert(o < &t->opts[CLI_SNAPSHOTS][CLI_OPTS_MAX]);
    o = opts_reach(opts_protect(t->opts[CLI_SNAPSHOT], s), s);
    assert(o < &t->opts[CLI_SNAPSHOT][CLI_OPTS_MAX]);
    o = opts_reach(opts_restore(opts_protect(t->opts[CLI_RESTORE], s), s), s);
    assert(o < &t->opts[CLI_RESTORE][CLI_OPTS_MAX]);
    t->snapshot_words[0] = (struct dc_word){
        .name = "KIND/NAME",
        .value = &s->object,
        .help = "Workload: vm/NAME, statefulset/NAME, deployment/NAME, pod/NAME or pvc/NAME."};
    t->restore_words[0] = (struct dc_word){
        .name = "SNAPSHOT", .value = &s->object, .help = "WorkloadSnapshot to restore from."};
    t->commands[CLI_SNAPSHOT] =
        (struct dc_program){.name = "decant snapshot",
                            .summary = "Snapshot all volumes of a workload together.",
                            .opts = t->opts[CLI_SNAPSHOT],
                            .words = t->snapshot_words};
    t->commands[CLI_SNAPSHOTS] = (struct dc_program){
        .name = "decant snapshots",
        .summary = "Show snapshots of workloads, and whether they can be restored.",
        .opts = t->opts[CLI_SNAPSHOTS]};
    t->commands[CLI_RESTORE] =
        (struct dc_program){.name = "decant restore",
                            .summary = "Restore a workload and its volumes from a snapshot.",
                            .opts = t->opts[CLI_RESTORE],
                            .words = t->restore_words};
}

void cli_tables_init(struct cli_tables *t, struct cli_settings *s)
{
    struct dc_opt *o;

    *t = (struct cli_tables){0};
    *s = (struct cli_settings){.patience_s = 300};
    o = opts_reach(opts_status(t->opts[CLI_STATUS], s), s);
    assert(o < &t->opts[CLI_STATUS][CLI_OPTS_MAX]);
    o = opts_reach(opts_images(t->opts[CLI_CACHE], s), s);
    assert(o < &t->opts[CLI_CACHE][CLI_OPTS_MAX]);
    o = opts_reach(opts_images(t->opts[CLI_IMAGES], s), s);
    assert(o < &t->opts[CLI_IMAGES][CLI_OPTS_MAX]);
    init_protection(t, s);
    init_backups(t, s);
    o = opts_reach(opts_doctor(t->opts[CLI_DOCTOR], s), s);
    assert(o < &t->opts[CLI_DOCTOR][CLI_OPTS_MAX]);
    o = opts_reach(opts_way(opts_upload_claim(t->opts[CLI_UPLOAD], s), s), s);
    assert(o < &t->opts[CLI_UPLOAD][CLI_OPTS_MAX]);
    o = opts_reach(opts_way(opts_download(t->opts[CLI_DOWNLOAD], s), s), s);
    assert(o < &t->opts[CLI_DOWNLOAD][CLI_OPTS_MAX]);
    t->download_words[0] = (struct dc_word){
        .name = "CLAIM",
        .value = &s->claim,
        .help = "PersistentVolumeClaim whose disk is saved. No pod may use it. "
                "A VolumeExport of its name is created, and deleted "
                "afterwards, unless there is one."};
    t->commands[CLI_DOWNLOAD] =
        (struct dc_program){.name = "decant download",
                            .summary = "Save the disk in a claim as a local file.",
                            .opts = t->opts[CLI_DOWNLOAD],
                            .words = t->download_words};
    t->upload_words[0] =
        (struct dc_word){.name = "FILE",
                         .value = &s->file,
                         .help = "Image or archive to upload, a file or a block device, in any "
                                 "format that `decant copy` can read."};
    t->commands[CLI_UPLOAD] = (struct dc_program){.name = "decant upload",
                                                  .summary = "Fill a claim from a local file.",
                                                  .opts = t->opts[CLI_UPLOAD],
                                                  .words = t->upload_words};
    t->words[0] = (struct dc_word){
        .name = "CLAIM",
        .value = &s->claim,
        .help = "PersistentVolumeClaim to show. Default: all in the namespace.",
        .optional = true};
    t->commands[CLI_STATUS] = (struct dc_program){
        .name = "decant status",
        .summary = "Show the progress of claims and what they are waiting for.",
        .opts = t->opts[CLI_STATUS],
        .words = t->words};
    t->commands[CLI_CACHE] =
        (struct dc_program){.name = "decant cache",
                            .summary = "Show the cached volumes and spares of Imports.",
                            .opts = t->opts[CLI_CACHE]};
    t->commands[CLI_IMAGES] = (struct dc_program){
        .name = "decant images",
        .summary = "Show golden images, their age, and whether they are up to date.",
        .opts = t->opts[CLI_IMAGES]};
    t->commands[CLI_DOCTOR] = (struct dc_program){
        .name = "decant doctor",
        .summary = "Check the installation in a cluster and show how to fix problems.",
        .opts = t->opts[CLI_DOCTOR]};
}

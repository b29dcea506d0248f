// SPDX-License-Identifier: Apache-2.0
/* backups/options.c - the option tables of decant backups. */
#include "cli/backups/options.h"

#include <assert.h>

const struct dc_manual_section *backups_sections(void)
{
    static const struct dc_manual_row examples[] = {
        {"decant backups list s3://backups/db",
         "Show the backups that a schedule has stored there."},
        {"kubectl decant backups list -n shop", "Show all backups of a namespace."},
        {"kubectl decant backups list s3://backups/db --secret bucket-login",
         "Use the credentials in a Secret."},
        {"decant backups verify s3://backups/db",
         "Read every block of the latest backup. Exits with 4 if it is damaged, with 3 if the "
         "bucket cannot be read, and with 9 if there is no complete backup."},
        {"decant backups files s3://backups/db", "List the files in the latest backup."},
        {"decant backups extract s3://backups/db --file etc/app.conf --to app.conf",
         "Save one file from the latest backup."},
        {"kubectl decant backups drill db -n shop",
         "Test in the cluster that the latest backup of a schedule can be restored."},
        {"kubectl decant backups delete db-20260131-020000 --dry-run",
         "Check whether one backup can be deleted."},
        {"decant backups prune s3://backups/db --keep-last 7 --dry-run",
         "Show which backups would be deleted to keep only the latest seven."},
        {"decant backups recover s3://backups/db -n shop --create-secrets",
         "Recreate the workload in the current cluster."},
        {NULL, NULL}};
    static const struct dc_manual_section sections[] = {{"WITH A BUCKET OF BACKUPS", examples},
                                                        {NULL, NULL}};

    return sections;
}

static struct dc_opt *add_bucket_opts(struct dc_opt *o, struct backups_settings *s)
{
    *o++ = (struct dc_opt){
        .name = "user",
        .kind = DC_OPT_STRING,
        .value = &s->credentials.user,
        .arg = "NAME[:PASSWORD]",
        .help =
            "Access key ID and secret key. Without :PASSWORD, the secret key is read from the "
            "environment variable DECANT_PASSWORD. Default: the keys of the AWS command line."};
    *o++ = (struct dc_opt){.name = "ca-file",
                           .kind = DC_OPT_STRING,
                           .value = &s->credentials.ca_file,
                           .arg = "FILE",
                           .help = "PEM file with the certificate authorities to trust for the "
                                   "bucket, instead of the system's."};
    *o++ =
        (struct dc_opt){.name = "insecure",
                        .kind = DC_OPT_FLAG,
                        .value = &s->credentials.insecure,
                        .help = "Do not verify the certificate of the bucket's server. Others "
                                "on the network can then read and change what it sends."};
    *o++ = (struct dc_opt){
        .name = "key",
        .kind = DC_OPT_STRING,
        .value = &s->credentials.key,
        .arg = "FILE",
        .help = "File with the age identities of encrypted backups. A backup that is not "
                "encrypted is then rejected, because anyone could have written it."};
    return o;
}

static struct dc_opt *add_secret_opts(struct dc_opt *o, struct backups_settings *s)
{
    *o++ = (struct dc_opt){
        .name = "secret",
        .kind = DC_OPT_STRING,
        .value = &s->secret,
        .arg = "SECRET",
        .help = "Read the bucket's credentials from this Secret, instead of --user."};
    *o++ = (struct dc_opt){
        .name = "ca-config-map",
        .kind = DC_OPT_STRING,
        .value = &s->ca_config_map,
        .arg = "CONFIGMAP",
        .help = "Read the CA certificate from this ConfigMap, instead of --ca-file."};
    *o++ =
        (struct dc_opt){.name = "key-secret",
                        .kind = DC_OPT_STRING,
                        .value = &s->key_secret,
                        .arg = "SECRET",
                        .help = "Read the encryption key from this Secret, instead of --key."};
    return o;
}

static struct dc_opt *add_version_opts(struct dc_opt *o, struct backups_settings *s,
                                       bool reads_manifests)
{
    *o++ = (struct dc_opt){
        .name = "oldest-versions",
        .kind = DC_OPT_FLAG,
        .value = &s->oldest_versions,
        .help = "In a versioned bucket, read the backups as they were first stored, "
                "even if they were deleted or overwritten since."};
    if (reads_manifests)
        *o++ = (struct dc_opt){
            .name = "manifests-version",
            .kind = DC_OPT_STRING,
            .value = &s->manifests_version,
            .arg = "ID",
            .help = "With --oldest-versions: the version of the backup's manifests to read, "
                    "if there are several."};
    return o;
}

static struct dc_opt *add_verify_opts(struct dc_opt *o, struct backups_settings *s)
{
    *o++ = (struct dc_opt){
        .name = "all",
        .kind = DC_OPT_FLAG,
        .value = &s->all,
        .help = "Verify all backups, or all of the schedule NAME, except for unfinished ones."};
    return o;
}

static struct dc_opt *add_files_opts(struct dc_opt *o, struct backups_settings *s)
{
    *o++ = (struct dc_opt){.name = "volume",
                           .kind = DC_OPT_STRING,
                           .value = &s->volume,
                           .arg = "NAME",
                           .help = "Name of the PVC. Default: the only volume with files."};
    *o++ = (struct dc_opt){.name = "salvage",
                           .kind = DC_OPT_FLAG,
                           .value = &s->salvage,
                           .help = "Skip damaged blocks, and report what is lost."};
    return o;
}

static struct dc_opt *add_extract_opts(struct dc_opt *o, struct backups_settings *s)
{
    *o++ = (struct dc_opt){
        .name = "file",
        .alias = "path",
        .kind = DC_OPT_STRING,
        .value = &s->file,
        .arg = "NAME",
        .required = true,
        .help =
            "Path of the file or directory in the volume, or / for all files. Alias: --path."};
    *o++ = (struct dc_opt){
        .name = "to",
        .kind = DC_OPT_STRING,
        .value = &s->to,
        .arg = "FILE",
        .required = true,
        .help =
            "File or directory to create, which must not exist, or - for standard output. It "
            "appears once the whole volume is read and verified."};
    return add_files_opts(o, s);
}

static struct dc_opt *add_delete_opts(struct dc_opt *o, struct backups_settings *s)
{
    *o++ = (struct dc_opt){.name = "forget-volume",
                           .kind = DC_OPT_LIST,
                           .value = &s->forgotten,
                           .arg = "NAME",
                           .help = "Allow deleting the last copy of this volume. BACKUP/NAME "
                                   "limits this to one backup. May be repeated."};
    *o++ = (struct dc_opt){.name = "forget-key",
                           .kind = DC_OPT_LIST,
                           .value = &s->forgotten_keys,
                           .arg = "NAME",
                           .help = "Allow deleting backups that need this key, as `decant "
                                   "backups list` shows it. May be repeated."};
    *o++ = (struct dc_opt){.name = "dry-run",
                           .kind = DC_OPT_FLAG,
                           .value = &s->dry_run,
                           .help = "Show what would be deleted, and why the rest is kept."};
    return o;
}

static struct dc_opt *add_drill_opts(struct dc_opt *o, struct backups_settings *s)
{
    *o++ = cli_shared_option(CLI_OPTION_NO_WAIT, &s->cluster);
    *o++ = cli_shared_option(CLI_OPTION_WATCH, &s->cluster);
    *o++ = cli_shared_option(CLI_OPTION_TIMEOUT, &s->cluster);
    return o;
}

static struct dc_opt *add_prune_opts(struct dc_opt *o, struct backups_settings *s)
{
    *o++ = (struct dc_opt){.name = "keep-last",
                           .kind = DC_OPT_U64,
                           .value = &s->keep_last,
                           .arg = "N",
                           .min = 1,
                           .max = 1000,
                           .help = "Keep the last N complete backups."};
    *o++ = (struct dc_opt){
        .name = "keep-daily",
        .kind = DC_OPT_U64,
        .value = &s->keep_daily,
        .arg = "N",
        .min = 1,
        .max = 1000,
        .help = "Keep the first complete backup of each of the last N days that have one."};
    *o++ = (struct dc_opt){.name = "keep-weekly",
                           .kind = DC_OPT_U64,
                           .value = &s->keep_weekly,
                           .arg = "N",
                           .min = 1,
                           .max = 1000,
                           .help = "Like --keep-daily, for weeks. A week begins on Monday."};
    *o++ = (struct dc_opt){.name = "keep-monthly",
                           .kind = DC_OPT_U64,
                           .value = &s->keep_monthly,
                           .arg = "N",
                           .min = 1,
                           .max = 1000,
                           .help = "Like --keep-daily, for months."};
    *o++ = (struct dc_opt){.name = "keep-yearly",
                           .kind = DC_OPT_U64,
                           .value = &s->keep_yearly,
                           .arg = "N",
                           .min = 1,
                           .max = 1000,
                           .help = "Like --keep-daily, for years."};
    *o++ = (struct dc_opt){.name = "time-zone",
                           .kind = DC_OPT_STRING,
                           .value = &s->time_zone,
                           .arg = "NAME",
                           .help =
                               "Time zone in which these periods begin, such as Europe/Berlin. "
                               "Default: that of the latest backup's schedule, or UTC."};
    *o++ = (struct dc_opt){
        .name = "owner",
        .kind = DC_OPT_LIST,
        .value = &s->owners,
        .arg = "UID",
        .help = "Prune the backups with this owner, as `decant backups list` shows it. May be "
                "repeated; their backups are counted together. Default: the only owner."};
    *o++ =
        (struct dc_opt){.name = "last-copy-ttl",
                        .kind = DC_OPT_DURATION,
                        .value = &s->last_copy_ttl_s,
                        .arg = "DURATION",
                        .min = 1,
                        .max = INT32_MAX,
                        .help = "Allow deleting the last copy of a volume once a complete "
                                "backup is this much newer, such as 720h. Default: keep it."};
    *o++ = cli_shared_option(CLI_OPTION_YES, &s->cluster);
    return add_delete_opts(o, s);
}

static struct dc_opt *add_rewrite_opts(struct dc_opt *o, struct backups_settings *s)
{
    *o++ = (struct dc_opt){.name = "namespace",
                           .letter = 'n',
                           .kind = DC_OPT_STRING,
                           .value = &s->cluster.ns,
                           .arg = "NAME",
                           .help = "Namespace to recover into, which is created if it does not "
                                   "exist. Default: that of the context."};
    *o++ =
        (struct dc_opt){.name = "storage-class",
                        .kind = DC_OPT_LIST,
                        .value = &s->classes,
                        .arg = "[OLD=]NAME",
                        .help = "StorageClass for the PVCs that used OLD, or for all others. "
                                "May be repeated. Default: each PVC's original StorageClass if "
                                "the cluster has it, else the cluster's default."};
    *o++ = (struct dc_opt){.name = "bucket-url",
                           .kind = DC_OPT_STRING,
                           .value = &s->bucket_url,
                           .arg = "URL",
                           .help = "The URL at which the cluster's nodes can reach the same "
                                   "backups. Default: the URL that this command reads."};
    *o++ = (struct dc_opt){
        .name = "secret",
        .kind = DC_OPT_STRING,
        .value = &s->secret,
        .arg = "NAME",
        .help = "Secret with the credentials for the bucket. This command uses it too, if the "
                "bucket rejects yours. Default: the name in the backup."};
    *o++ = (struct dc_opt){.name = "ca-config-map",
                           .kind = DC_OPT_STRING,
                           .value = &s->ca_config_map,
                           .arg = "NAME",
                           .help = "ConfigMap with the certificate authority of the bucket, or "
                                   "an empty name for none. Default: the name in the backup."};
    *o++ = (struct dc_opt){
        .name = "key-secret",
        .kind = DC_OPT_STRING,
        .value = &s->key_secret,
        .arg = "NAME",
        .help = "Secret with the key of an encrypted backup. Default: the name in the backup."};
    *o++ = (struct dc_opt){
        .name = "create-secrets",
        .kind = DC_OPT_FLAG,
        .value = &s->create_secrets,
        .help = "Create any missing Secrets and ConfigMap from your own credentials, key and "
                "CA file. Anyone who may read Secrets in the namespace can then read them."};
    return o;
}

static struct dc_opt *add_recover_opts(struct dc_opt *o, struct backups_settings *s)
{
    o = add_rewrite_opts(o, s);
    *o++ = (struct dc_opt){.name = "salvage",
                           .kind = DC_OPT_FLAG,
                           .value = &s->salvage,
                           .help = "Read all volumes first, recover those that are intact, and "
                                   "list the others, whose PVCs stay Pending."};
    *o++ =
        (struct dc_opt){.name = "keep-existing",
                        .kind = DC_OPT_FLAG,
                        .value = &s->keep_existing,
                        .help = "Leave objects that exist with other contents unchanged, and "
                                "continue. An existing PVC or Import is still an error."};
    *o++ = (struct dc_opt){
        .name = "print",
        .kind = DC_OPT_FLAG,
        .value = &s->print,
        .help = "Print the objects instead of creating them. No cluster is needed."};
    *o++ = cli_shared_option(CLI_OPTION_NO_WAIT, &s->cluster);
    *o++ = cli_shared_option(CLI_OPTION_WATCH, &s->cluster);
    *o++ = (struct dc_opt){
        .name = "patience",
        .kind = DC_OPT_U64,
        .value = &s->cluster.stall_timeout_s,
        .arg = "SECONDS",
        .min = 1,
        .max = 365ull * 86400,
        .help = "Give up if no volume or pod makes progress for this time. Default: 600."};
    *o++ = cli_shared_option(CLI_OPTION_TIMEOUT, &s->cluster);
    *o++ = (struct dc_opt){
        .name = "source-namespace",
        .kind = DC_OPT_STRING,
        .value = &s->cluster.source_ns,
        .arg = "NAMESPACE",
        .help = "Namespace of the VolumeExport. Default: the namespace to recover into."};
    return o;
}

#define ONE_BACKUP "Name of a backup, or of a schedule for its latest one. Default: the latest."

static const struct {
    const char *name, *summary;
    const char *word, *help; /* The optional argument after the URL, and its help text. */
    struct dc_opt *(*add_opts)(struct dc_opt *o, struct backups_settings *s);
} commands[BACKUPS_COMMANDS] = {
    [BACKUPS_LIST] = {"decant backups list",
                      "Show the backups in a bucket, or all backups of a namespace.", NULL,
                      NULL, NULL},
    [BACKUPS_VERIFY] = {"decant backups verify",
                        "Read all of a backup, and verify its checksums and files.", "NAME",
                        ONE_BACKUP, add_verify_opts},
    [BACKUPS_FILES] = {"decant backups files", "Show the files in a volume of a backup.",
                       "NAME", ONE_BACKUP, add_files_opts},
    [BACKUPS_EXTRACT] = {"decant backups extract", "Save a file or directory from a backup.",
                         "NAME", ONE_BACKUP, add_extract_opts},
    [BACKUPS_DRILL] = {"decant backups drill",
                       "Test a schedule's latest backup by restoring it to temporary PVCs.",
                       NULL, NULL, add_drill_opts},
    [BACKUPS_DELETE] = {"decant backups delete",
                        "Delete one backup, unless it is held or still needed.", "NAME",
                        "Name of the backup, unless the first argument specifies it.",
                        add_delete_opts},
    [BACKUPS_PRUNE] = {"decant backups prune",
                       "Delete the backups that no rule keeps and no other backup needs.",
                       "SCHEDULE",
                       "Name of the schedule whose backups are pruned. Default: the only one.",
                       add_prune_opts},
    [BACKUPS_RECOVER] = {"decant backups recover",
                         "Recreate a workload and its volumes from a bucket.", "NAME",
                         ONE_BACKUP, add_recover_opts},
};

void backups_tables_init(struct backups_tables *t, struct backups_settings *s)
{
    *t = (struct backups_tables){0};
    *s = (struct backups_settings){
        .cluster = {.command = "decant backups", .stall_timeout_s = 600}};
    for (size_t i = 0; i < BACKUPS_COMMANDS; i++) {
        struct dc_opt *o =
            commands[i].add_opts ? commands[i].add_opts(t->opts[i], s) : t->opts[i];

        if (i != BACKUPS_DRILL && i != BACKUPS_RECOVER)
            o = add_secret_opts(o, s);
        if (i != BACKUPS_DRILL)
            o = add_bucket_opts(o, s);
        if (i != BACKUPS_DRILL && i != BACKUPS_DELETE && i != BACKUPS_PRUNE)
            o = add_version_opts(o, s, i != BACKUPS_LIST);
        if (i != BACKUPS_RECOVER)
            *o++ = cli_shared_option(CLI_OPTION_NAMESPACE, &s->cluster);
        *o++ = cli_shared_option(CLI_OPTION_KUBECONFIG, &s->cluster);
        *o++ = cli_shared_option(CLI_OPTION_CONTEXT, &s->cluster);
        *o++ = (struct dc_opt){.name = "output",
                               .letter = 'o',
                               .kind = DC_OPT_CHOICE,
                               .value = &s->output,
                               .arg = "text|json|yaml",
                               .help = "Format of standard output. Default: text."};
        assert(o < &t->opts[i][BACKUPS_OPTS_MAX]);
        t->words[i][0] = (struct dc_positional_arg){
            .name = "URL",
            .value = &s->url,
            .optional = i == BACKUPS_LIST,
            .help = "Name of a backup, schedule or VolumeExport, or a workload such as "
                    "pvc/NAME, whose bucket and credentials are then used. Or the location of "
                    "the backups: s3://BUCKET/PREFIX, https://ENDPOINT/BUCKET/PREFIX, or a "
                    "directory whose path begins with / or ./"};
        if (i == BACKUPS_DRILL)
            t->words[i][0] = (struct dc_positional_arg){
                .name = "SCHEDULE",
                .value = &s->url,
                .help =
                    "Name of a schedule or its VolumeExport, or a workload such as pvc/NAME."};
        t->words[i][1] = (struct dc_positional_arg){.name = commands[i].word,
                                                    .value = &s->name,
                                                    .help = commands[i].help,
                                                    .optional = true};
        t->commands[i] = (struct dc_program){.name = commands[i].name,
                                             .summary = commands[i].summary,
                                             .opts = t->opts[i],
                                             .positional_args = t->words[i]};
    }
}

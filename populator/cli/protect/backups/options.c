// SPDX-License-Identifier: Apache-2.0
/* cli/protect/backups/options.c - the option tables of decant backups. */
#include "cli/protect/backups/options.h"

#include <assert.h>

#include "base/num.h"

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

/* --- Options --- */

#define OPTION(id, ...) \
    static const struct dc_opt id = DC_OPTION(struct backups_settings, __VA_ARGS__)
static_assert(offsetof(struct backups_settings, cluster) == 0,
              "the cli_option_* options are bound to struct backups_settings");

OPTION(output, output, CHOICE, "output", "text|json|yaml",
       "Format of standard output. Default: text.", .letter = 'o');

/* Options for access to the bucket. */
OPTION(user, credentials.user, STRING, "user", "NAME[:PASSWORD]",
       "Access key ID and secret key. Without :PASSWORD, the secret key is read from the "
       "environment variable DECANT_PASSWORD. Default: the keys of the AWS command line.");
OPTION(ca_file, credentials.ca_file, STRING, "ca-file", "FILE",
       "PEM file with the certificate authorities to trust for the bucket, instead of the "
       "system's.");
OPTION(insecure, credentials.insecure, FLAG, "insecure", NULL,
       "Do not verify the certificate of the bucket's server. Others on the network can then "
       "read and change what it sends.");
OPTION(key, credentials.key, STRING, "key", "FILE",
       "File with the age identities of encrypted backups. A backup that is not encrypted is "
       "then rejected, because anyone could have written it.");
OPTION(secret, secret, STRING, "secret", "SECRET",
       "Read the bucket's credentials from this Secret, instead of --user.");
OPTION(ca_config_map, ca_config_map, STRING, "ca-config-map", "CONFIGMAP",
       "Read the CA certificate from this ConfigMap, instead of --ca-file.");
OPTION(key_secret, key_secret, STRING, "key-secret", "SECRET",
       "Read the encryption key from this Secret, instead of --key.");
OPTION(oldest_versions, oldest_versions, FLAG, "oldest-versions", NULL,
       "In a versioned bucket, read the backups as they were first stored, even if they were "
       "deleted or overwritten since.");
OPTION(manifests_version, manifests_version, STRING, "manifests-version", "ID",
       "With --oldest-versions: the version of the backup's manifests to read, if there are "
       "several.");

/* Options of verify, files and extract. */
OPTION(all, all, FLAG, "all", NULL,
       "Verify all backups, or all of the schedule NAME, except for unfinished ones.");
OPTION(volume, volume, STRING, "volume", "NAME",
       "Name of the PVC. Default: the only volume with files.");
OPTION(salvage, salvage, FLAG, "salvage", NULL,
       "Skip damaged blocks, and report what is lost.");
OPTION(file, file, STRING, "file", "NAME",
       "Path of the file or directory in the volume, or / for all files. Alias: --path.",
       .alias = "path", .required = true);
OPTION(to, to, STRING, "to", "FILE",
       "File or directory to create, which must not exist, or - for standard output. It "
       "appears once it is complete and verified.",
       .required = true);

/* Options of delete and prune. */
OPTION(forget_volume, forgotten, LIST, "forget-volume", "NAME",
       "Allow deleting the last copy of this volume. BACKUP/NAME limits this to one backup. "
       "May be repeated.");
OPTION(forget_key, forgotten_keys, LIST, "forget-key", "NAME",
       "Allow deleting backups that need this key, as `decant backups list` shows it. May be "
       "repeated.");
OPTION(dry_run, dry_run, FLAG, "dry-run", NULL,
       "Show what would be deleted, and why the rest is kept.");
OPTION(keep_last, keep_last, U64, "keep-last", "N", "Keep the last N complete backups.",
       .min = 1, .max = 1000);
OPTION(keep_daily, keep_daily, U64, "keep-daily", "N",
       "Keep the first complete backup of each of the last N days that have one.", .min = 1,
       .max = 1000);
OPTION(keep_weekly, keep_weekly, U64, "keep-weekly", "N",
       "Like --keep-daily, for weeks. A week begins on Monday.", .min = 1, .max = 1000);
OPTION(keep_monthly, keep_monthly, U64, "keep-monthly", "N", "Like --keep-daily, for months.",
       .min = 1, .max = 1000);
OPTION(keep_yearly, keep_yearly, U64, "keep-yearly", "N", "Like --keep-daily, for years.",
       .min = 1, .max = 1000);
OPTION(time_zone, time_zone, STRING, "time-zone", "NAME",
       "Time zone in which these periods begin, such as Europe/Berlin. Default: that of the "
       "latest backup's schedule, or UTC.");
OPTION(owner, owners, LIST, "owner", "UID",
       "Prune the backups with this owner, as `decant backups list` shows it. May be "
       "repeated; their backups are counted together. Default: the only owner.");
OPTION(last_copy_ttl, last_copy_ttl_s, DURATION, "last-copy-ttl", "DURATION",
       "Allow deleting the last copy of a volume once a complete backup is this much newer, "
       "such as 720h. Default: keep it.",
       .min = 1, .max = INT32_MAX);

/* Options of recover. */
OPTION(recovery_ns, cluster.ns, STRING, "namespace", "NAME",
       "Namespace to recover into, which is created if it does not exist. Default: that of "
       "the context.",
       .letter = 'n');
OPTION(storage_class, classes, LIST, "storage-class", "[OLD=]NAME",
       "StorageClass for the PVCs that used OLD, or for all others. May be repeated. "
       "Default: each PVC's original StorageClass if the cluster has it, else the cluster's "
       "default.");
OPTION(bucket_url, bucket_url, STRING, "bucket-url", "URL",
       "The URL at which the cluster's nodes can reach the same backups. Default: the URL "
       "that this command reads.");
OPTION(recovery_secret, secret, STRING, "secret", "NAME",
       "Secret with the credentials for the bucket. This command uses it too, if the bucket "
       "rejects yours. Default: the name in the backup.");
OPTION(recovery_ca_config_map, ca_config_map, STRING, "ca-config-map", "NAME",
       "ConfigMap with the certificate authority of the bucket, or an empty name for none. "
       "Default: the name in the backup.");
OPTION(recovery_key_secret, key_secret, STRING, "key-secret", "NAME",
       "Secret with the key of an encrypted backup. Default: the name in the backup.");
OPTION(create_secrets, create_secrets, FLAG, "create-secrets", NULL,
       "Create any missing Secrets and ConfigMap from your own credentials, key and CA file. "
       "Anyone who may read Secrets in the namespace can then read them.");
OPTION(recovery_salvage, salvage, FLAG, "salvage", NULL,
       "Read all volumes first, recover those that are intact, and list the others, whose "
       "PVCs stay Pending.");
OPTION(keep_existing, keep_existing, FLAG, "keep-existing", NULL,
       "Leave objects that exist with other contents unchanged, and continue. An existing "
       "PVC or Import is still an error.");
OPTION(accept_loss, cluster.accepted_losses, LIST, "accept-loss", "NAMES",
       "With MetadataNotPreserved, succeed even if owners, ACLs or extended attributes cannot "
       "be restored.");
OPTION(print, print, FLAG, "print", NULL,
       "Print the objects instead of creating them. No cluster is needed.");
OPTION(patience, cluster.stall_timeout_s, U64, "patience", "SECONDS",
       "Give up if no volume or pod makes progress for this time. Default: 600.", .min = 1,
       .max = 365ull * 86400);
OPTION(source_namespace, cluster.source_ns, STRING, "source-namespace", "NAMESPACE",
       "Namespace of the VolumeExport. Default: the namespace to recover into.");

/* --- Commands --- */

#define BUCKET     &user, &ca_file, &insecure, &key
#define SECRETS    &secret, &ca_config_map, &key_secret
#define VERSIONS   &oldest_versions, &manifests_version
#define DELETING   &forget_volume, &forget_key, &dry_run
#define CLUSTER    &cli_option_kubeconfig, &cli_option_context, &output
#define NAMESPACED &cli_option_namespace, CLUSTER
#define ONE_BACKUP "Name of a backup, or of a schedule for its latest one. Default: the latest."

static const struct {
    const char *name, *summary;
    const char *word, *help; /* The optional argument after the URL, and its help text. */
    const struct dc_opt *options[BACKUPS_OPTS_MAX - 1];
} commands[BACKUPS_COMMANDS] = {
    [BACKUPS_LIST] = {"decant backups list",
                      "Show the backups in a bucket, or all backups of a namespace.",
                      NULL,
                      NULL,
                      {SECRETS, BUCKET, &oldest_versions, NAMESPACED}},
    [BACKUPS_VERIFY] = {"decant backups verify",
                        "Read all of a backup, and verify its checksums and files.",
                        "NAME",
                        ONE_BACKUP,
                        {&all, SECRETS, BUCKET, VERSIONS, NAMESPACED}},
    [BACKUPS_FILES] = {"decant backups files",
                       "Show the files in a volume of a backup.",
                       "NAME",
                       ONE_BACKUP,
                       {&volume, &salvage, SECRETS, BUCKET, VERSIONS, NAMESPACED}},
    [BACKUPS_EXTRACT] = {"decant backups extract",
                         "Save a file or directory from a backup.",
                         "NAME",
                         ONE_BACKUP,
                         {&file, &to, &volume, &salvage, SECRETS, BUCKET, VERSIONS,
                          NAMESPACED}},
    [BACKUPS_DRILL] = {"decant backups drill",
                       "Test a schedule's latest backup by restoring it to temporary PVCs.",
                       NULL,
                       NULL,
                       {&cli_option_no_wait, &cli_option_watch_anyway, &cli_option_timeout,
                        NAMESPACED}},
    [BACKUPS_DELETE] = {"decant backups delete",
                        "Delete one backup, unless it is held or still needed.",
                        "NAME",
                        "Name of the backup, unless the first argument specifies it.",
                        {DELETING, SECRETS, BUCKET, NAMESPACED}},
    [BACKUPS_PRUNE] = {"decant backups prune",
                       "Delete the backups that no rule keeps and no other backup needs.",
                       "SCHEDULE",
                       "Name of the schedule whose backups are pruned. Default: the only one.",
                       {&keep_last, &keep_daily, &keep_weekly, &keep_monthly, &keep_yearly,
                        &time_zone, &owner, &last_copy_ttl, &cli_option_yes, DELETING, SECRETS,
                        BUCKET, NAMESPACED}},
    [BACKUPS_RECOVER] = {"decant backups recover",
                         "Recreate a workload and its volumes from a bucket.",
                         "NAME",
                         ONE_BACKUP,
                         {&recovery_ns, &storage_class, &bucket_url, &recovery_secret,
                          &recovery_ca_config_map, &recovery_key_secret, &create_secrets,
                          &recovery_salvage, &keep_existing, &accept_loss, &print,
                          &cli_option_no_wait, &cli_option_watch_anyway, &patience,
                          &cli_option_timeout, &source_namespace, BUCKET, VERSIONS, CLUSTER}},
};

void backups_tables_init(struct backups_tables *t, struct backups_settings *s)
{
    *t = (struct backups_tables){0};
    *s = (struct backups_settings){
        .cluster = {.command = "decant backups", .stall_timeout_s = 600}};
    for (size_t i = 0; i < BACKUPS_COMMANDS; i++) {
        for (size_t k = 0; k < DC_LEN(commands[i].options) && commands[i].options[k]; k++)
            t->opts[i][k] = dc_opt_bind(commands[i].options[k], s);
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

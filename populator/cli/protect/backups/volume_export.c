// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/volume_export.c - reads the bucket's URL, credentials, CA and key from a
 * VolumeExport.
 */
#include "cli/protect/backups/volume_export.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/err.h"
#include "catalogue/catalogue.h"
#include "cli/common/backup_names.h"
#include "cli/common/object_name.h"
#include "cli/common/text_output.h"
#include "kube/object.h"

/*
 * Return the option that can replace this Secret or ConfigMap, or NULL if the user has already
 * set it.
 */
static const char *find_unset_option(const struct copy_settings *o,
                                     const struct dc_credential_ref *need)
{
    if (need->kind == DC_NEEDS_CA)
        return o->ca_file || o->insecure ? NULL : "--ca-file";
    if (need->kind == DC_NEEDS_KEY)
        return o->key ? NULL : "--key";
    return o->user ? NULL : "--user";
}

static bool set_reference(json_t *object, const char *key, const char *name)
{
    return !name || !name[0] || dc_json_put(object, key, json_string(name));
}

/*
 * Returns a copy of an export's destination, in which --secret, --ca-config-map and
 * --key-secret replace the references. `export` may be NULL. Returns NULL if an argument is not
 * valid UTF-8.
 */
static json_t *build_destination(const struct backups_settings *s, const json_t *export)
{
    dc_autojson json_t *destination =
        export ? json_deep_copy(dc_json_at(export, "spec.destination"))
               : json_pack("{s{ss}}", "s3", "url", s->url);
    json_t *bucket = json_object_get(destination, "s3");

    if (s->skips_secrets)
        return dc_steal(destination);
    if (!set_reference(bucket, "secretRef", s->secret) ||
        !set_reference(bucket, "certConfigMap", s->ca_config_map) ||
        (s->key_secret && s->key_secret[0] &&
         !set_reference(dc_json_object_at(destination, "encryption"), "secretRef",
                        s->key_secret)))
        return NULL;
    return dc_steal(destination);
}

static int read_credentials(struct cli_session *session, const struct backups_settings *s,
                            struct backups_export *e, struct dc_err *err)
{
    const struct copy_settings *options = &s->credentials;
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];

    e->destination = build_destination(s, e->object);
    if (!e->destination)
        return cli_fail_invalid_text(err, "an argument");
    const size_t n = dc_list_source_credential_refs(e->destination, needs);

    for (const struct dc_credential_ref *need = needs; need < needs + n; need++) {
        const char *option = find_unset_option(options, need);
        dc_autojson json_t *object = NULL;

        if (!option)
            continue;
        if (cli_get(session, dc_ref_is_config_map(need) ? DC_KUBE_CONFIGMAP : DC_KUBE_SECRET,
                    need->name, &object, err) != DC_KUBE_DONE) {
            dc_err_append(err, ". To continue without it, set %s", option);
            return -1;
        }
        if (dc_credentials_read_object(&e->credentials, need, object, err) != 0)
            return -1;
    }
    return 0;
}

static int read_destination(struct cli_session *session, const struct backups_settings *s,
                            struct backups_export *e, struct dc_err *err)
{
    e->url = dc_json_str(e->object, "spec.destination.s3.url");
    if (!e->url || !dc_json_text_is(e->object, "spec.source.kind", "WorkloadSnapshot"))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "VolumeExport %s does not store a WorkloadSnapshot in a bucket",
                       dc_name(e->object));
    if (dc_json_text_is(e->object, "status.phase", "Scheduled") ||
        dc_json_at(e->object, "status.snapshots"))
        e->schedule = dc_json_str(e->object, "spec.source.name");
    return read_credentials(session, s, e, err);
}

/*
 * Adds the exports whose schedule could have stored a backup of this name. Their status omits
 * the backups of earlier exports, which are in the bucket too.
 */
static int match_unlisted_backup(struct cli_session *session, const char *backup,
                                 json_t *matches, struct dc_err *err)
{
    dc_autojson json_t *all = NULL;
    json_t *match;
    size_t i;

    if (dc_backup_schedule_len(backup) == 0)
        return 0;
    if (cli_resolve_backups(session, NULL, &all, err) != 0)
        return -1;
    json_array_foreach (all, i, match) {
        if (!dc_backup_is_of_schedule(backup, dc_json_text_or_empty(match, "schedule")))
            continue;
        if (!dc_json_put(match, "backup", json_string(backup)))
            return cli_fail_invalid_text(err, "the name of the backup");
        (void)json_array_append(matches, match);
    }
    return 0;
}

/* Tries the argument as a name first, which needs no permission to list. */
int backups_find_export(struct cli_session *session, const char *argument,
                        struct backups_export *e, struct dc_err *err)
{
    const char *name = cli_strip_kind(argument, DC_KUBE_VOLUMEEXPORT);
    dc_autojson json_t *matches = NULL;

    if (dc_kube_is_name(name) &&
        cli_get_optional(session, DC_KUBE_VOLUMEEXPORT, name, &e->object, err) != 0)
        return -1;
    if (e->object)
        return 0;
    if (cli_resolve_backups(session, argument, &matches, err) != 0 ||
        (json_array_size(matches) == 0 &&
         match_unlisted_backup(session, cli_strip_backup_prefix(argument), matches, err) != 0))
        return -1;
    e->was_searched = true;
    if (cli_require_one_match(matches, "export.metadata.name", "volumeexport", err) != 0)
        return -1;
    e->object = json_incref(json_object_get(json_array_get(matches, 0), "export"));
    if (!e->object)
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "no backup in namespace %s matches %s. To list them, run: kubectl "
                       "decant backups list %s",
                       session->ns, argument, session->kubectl_options);
    const char *slash = strchr(argument, '/');

    if (json_object_get(json_array_get(matches, 0), "backup"))
        e->backup = slash ? slash + 1 : argument;
    return 0;
}

enum copy_exit backups_export_read(const struct backups_settings *s, struct backups_export *ret,
                                   struct dc_err *err)
{
    const char *ns = cli_get_namespace_argument(s->url);
    struct cli_settings settings = s->cluster;
    struct cli_session session = {0};

    settings.ns = ns ? ns : settings.source_ns ? settings.source_ns : settings.ns;
    if (cli_session_open(&session, &settings, err) == 0 &&
        backups_find_export(&session, s->url, ret, err) == 0)
        (void)read_destination(&session, s, ret, err);
    ret->kubectl_options = dc_steal(session.kubectl_options);
    cli_session_close(&session);
    if (ret->object || strchr(s->url, '/') || err->kind == DC_CANCELLED)
        return cli_exit_code_for_error(err);
    if (!ret->was_searched || access(s->url, F_OK) == 0)
        (void)dc_wrap(err,
                      "%s is not a URL or a path that begins with / or ./, and cannot be read "
                      "as a VolumeExport",
                      s->url);
    return COPY_EXIT_USAGE;
}

bool backups_uses_secrets(const struct backups_settings *s)
{
    return !s->skips_secrets &&
           (s->secret || s->key_secret || (s->ca_config_map && s->ca_config_map[0]));
}

enum copy_exit backups_read_secrets(const struct backups_settings *s,
                                    struct backups_export *ret, struct dc_err *err)
{
    struct cli_session session = {0};

    if (cli_session_open(&session, &s->cluster, err) == 0)
        (void)read_credentials(&session, s, ret, err);
    cli_session_close(&session);
    return cli_exit_code_for_error(err);
}

void backups_export_done(struct backups_export *e)
{
    free(e->kubectl_options);
    json_decref(e->destination);
    json_decref(e->object);
    dc_credentials_done(&e->credentials);
}

// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/recover.c - decant backups recover: choose a backup, rewrite its
 * manifests, and create or print them.
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/base64.h"
#include "base/text/secret_text.h"
#include "base/text/text.h"
#include "bucket/object_url.h"
#include "catalogue/choose_backup.h"
#include "catalogue/lineage.h"
#include "chain/losses.h"
#include "chain/manifests_header.h"
#include "cli/common/confirm.h"
#include "cli/common/text_output.h"
#include "cli/protect/backups/create_objects.h"
#include "cli/protect/backups/recovered_claims.h"
#include "cli/protect/backups/rewrite_manifests.h"
#include "cli/protect/backups/storage_classes.h"
#include "cli/protect/backups/volume_reader.h"
#include "copy/report.h"
#include "kube/object.h"
#include "kube/yaml_write.h"

/* Default names, used if the backup references no Secret or ConfigMap. */
#define DEFAULT_SECRET "bucket-login"
#define DEFAULT_CA     "bucket-ca"

struct recover {
    struct backups_store store;
    struct dc_backup *backup;
    struct backups_manifests manifests;
    struct backups_objects objects;
};

/* --- Choosing the backup --- */

/* Only its own prefix has been listed for a named backup, so list the rest into `schedule`. */
static int find_last_good(struct recover *r, struct dc_catalogue *schedule,
                          const struct dc_backup **ret, struct dc_err *err)
{
    char name[DC_OWNER_TEXT];

    if (!backups_is_selected_by_name(&r->store, r->backup))
        return dc_catalogue_last_good(&r->store.catalogue, r->backup, ret, err);
    (void)snprintf(name, sizeof name, "%.*s", (int)dc_backup_schedule_len(r->backup->name),
                   r->backup->name);
    if (dc_catalogue_list_schedule(&r->store.catalogue.top, name, schedule, err) != 0)
        return -1;
    struct dc_backup *b = dc_catalogue_find(schedule, r->backup->name);

    return b ? dc_catalogue_last_good(schedule, b, ret, err) : 0;
}

/*
 * Fail because the backup is damaged, or lacks volumes, and suggest the last complete one. The
 * user has to choose between them by name.
 */
static int refuse_backup(struct recover *r, const json_t *lacking, struct dc_err *err)
{
    DC_AUTO(dc_catalogue_done) struct dc_catalogue schedule = {0};
    const struct dc_backup *b = r->backup, *earlier = NULL;
    char names[200];

    if (!r->store.single_backup[0] && find_last_good(r, &schedule, &earlier, err) != 0)
        return -1;
    const char *good = earlier ? earlier->name : NULL;
    const char *hint = good ? ". The last complete one is " : "";
    if (dc_backup_describe_damage(b)[0]) {
        copy_print_line(
            stderr,
            "decant backups recover: --salvage recovers the volumes that are intact; in a "
            "bucket with versions, --oldest-versions reads what was deleted or overwritten");
        return dc_fail(err, DC_CORRUPT, 0, "%s is damaged: %s%s%s", b->name,
                       dc_backup_describe_damage(b), hint, good ? good : "");
    }
    return backups_fail(
        &r->store, WRONG, err,
        "the latest backup, %s, lacks %s; specify the backup to recover after the URL%s%s",
        b->name, backups_join_names(lacking, names, sizeof names), hint, good ? good : "");
}

/* Print the comments at the top of the manifests, which list what the backup omits. */
static void print_omissions(const char *text)
{
    for (const char *at = text, *end; strncmp(at, "# ", 2) == 0 && (end = strchr(at, '\n'));
         at = end + 1)
        if (!dc_starts_with(at, DC_MANIFESTS_CHECKSUM) &&
            !dc_starts_with(at, DC_MANIFESTS_LOSSES))
            copy_print_line(stderr, "decant backups recover: %.*s", (int)(end - at - 2),
                            at + 2);
}

/*
 * Fail if the backups of a volume have diverging histories. This happens when a namespace is
 * recreated from git, and its empty volumes are backed up under the old names.
 */
static int check_single_history(struct recover *r, struct dc_err *err)
{
    char candidates[DC_CANDIDATES_SIZE];
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_backup_schedule_len(r->backup->name) > 0 ? r->backup->volumes : NULL,
                        i, volume) {
        const char *name = json_string_value(volume);

        if (!dc_history_has_diverged(&r->store.catalogue, r->backup, name, candidates))
            continue;
        if (!dc_history_is_of_replaced_replica(&r->store.catalogue, r->backup, name))
            return backups_fail(&r->store, USAGE, err,
                                "the backups of volume %s have different histories. Add one of "
                                "these after the URL: %s",
                                name, candidates);
        copy_print_line(stderr,
                        "decant backups recover: volume %s was replaced while other replicas "
                        "kept their data, so the latest of these backups is used: %s",
                        name, candidates);
    }
    return 0;
}

static int reverify_damaged_backup(struct recover *r, struct dc_err *err)
{
    const json_t *volume;
    uint64_t bytes = 0;
    size_t i;

    copy_print_line(
        stderr, "decant backups recover: a drill has found %s damaged, so it is verified first",
        r->backup->name);
    json_array_foreach (r->manifests.volumes, i, volume)
        if (backups_volume_verify(&r->store, r->backup, volume, &bytes, err) != 0)
            break;
    if (err->kind != DC_CORRUPT)
        return err->kind == DC_OK ? 0 : -1;
    dc_err_clear(err);
    return refuse_backup(r, NULL, err);
}

/*
 * Fail if an earlier backup has a volume that this one lacks. That includes an unbound PVC,
 * because a new cluster does not know the backups of a lost one. Also fail if a replica lacks
 * its data, which means that there are `waiting` PVCs.
 */
static int check_lacking_volumes(struct recover *r, const json_t *waiting, struct dc_err *err)
{
    dc_autojson json_t *lacking = json_copy(r->backup->missing);
    const json_t *item;
    size_t i;

    json_array_foreach (r->objects.unbound_claims, i, item)
        (void)json_array_append(lacking, dc_json_at(item, "metadata.name"));
    json_array_foreach (lacking, i, item)
        if (dc_catalogue_has_earlier_copy(&r->store.catalogue, r->backup,
                                          json_string_value(item)))
            return refuse_backup(r, lacking, err);
    return json_array_size(waiting) > 0 ? refuse_backup(r, lacking, err) : 0;
}

/* Without these PVCs, their StatefulSet would create empty ones. */
static void add_waiting_pvcs(struct backups_objects *objects, const json_t *waiting)
{
    json_t *claim;
    size_t i;

    json_array_foreach (waiting, i, claim) {
        copy_print_line(stderr,
                        "decant backups recover: the backup lacks PVC %s, which waits for an "
                        "Import with that name. To start it empty, delete the PVC and its pod",
                        dc_name(claim));
        (void)json_array_append(objects->unbound_claims, claim);
    }
}

/* A pod cannot start without its PVC, even if that had no volume yet. */
static void add_unbound_pvcs(struct backups_objects *objects)
{
    json_t *claim;
    size_t i;

    json_array_foreach (objects->unbound_claims, i, claim)
        (void)json_array_insert(objects->documents, i, claim);
}

static int choose_backup(struct recover *r, struct dc_err *err)
{
    if (backups_choose(&r->store, &r->backup, err) != 0)
        return -1;
    struct dc_backup *b = r->backup;
    const bool is_named = backups_is_selected_by_name(&r->store, b);

    if (b->is_pushed)
        return backups_fail(&r->store, WRONG, err,
                            "%s was stored by decant push, and contains no Kubernetes objects. "
                            "Restore its " DC_CHAIN_ENDING
                            " files with decant copy or an Import",
                            b->name);
    if (!is_named && check_single_history(r, err) != 0)
        return -1;

    if (!r->store.settings->salvage && b->state == DC_BACKUP_DAMAGED)
        return refuse_backup(r, NULL, err);
    if (backups_manifests_read(&r->store, b, &r->manifests, err) != 0 ||
        dc_recovery_read_unbound_pvcs(r->manifests.text, &r->objects.unbound_claims, err) != 0)
        return dc_wrap(err, "%s", b->name);
    dc_autojson json_t *waiting =
        backups_build_waiting_claims(r->manifests.documents, b->missing);

    if (!r->store.settings->salvage && !is_named && check_lacking_volumes(r, waiting, err) != 0)
        return -1;
    if (!r->store.settings->salvage && b->drill.damage[0] &&
        reverify_damaged_backup(r, err) != 0)
        return -1;
    print_omissions(r->manifests.text);
    if (b->losses != 0)
        copy_print_line(stderr,
                        "decant backups recover: warning: backup %s is Degraded (%s). `decant "
                        "backups list` shows whether there is a better one",
                        b->name, dc_losses_format(b->losses, (char[DC_LOSSES_TEXT]){0}));
    r->objects = (struct backups_objects){.backup = b->name,
                                          .documents = r->manifests.documents,
                                          .credential_objects = json_array(),
                                          .lost_volumes = json_array(),
                                          .key = b->key,
                                          .missing_volumes = b->missing,
                                          .unbound_claims = r->objects.unbound_claims,
                                          .losses = b->losses};
    add_waiting_pvcs(&r->objects, waiting);
    add_unbound_pvcs(&r->objects);
    return 0;
}

/*
 * Verify each volume, and remove the Imports of damaged ones. Keep their PVCs, or a StatefulSet
 * would create empty replacements.
 */
static int drop_damaged_imports(struct recover *r, struct dc_err *err)
{
    json_t *documents = r->objects.documents, *volume;
    uint64_t bytes = 0;
    size_t i;

    json_array_foreach (r->manifests.volumes, i, volume) {
        const json_t *import = json_object_get(volume, "import");

        if (backups_volume_verify(&r->store, r->backup, volume, &bytes, err) == 0)
            continue;
        if (err->kind != DC_CORRUPT)
            return -1;
        copy_print_line(
            stderr, "decant backups recover: not recovered: %s. Its PVC waits for an Import %s",
            err->msg, dc_name(import));
        dc_err_clear(err);
        for (size_t k = json_array_size(documents); k-- > 0;)
            if (json_array_get(documents, k) == import)
                (void)json_array_remove(documents, k);
        (void)json_array_append(r->objects.lost_volumes, json_object_get(volume, "name"));
    }
    return 0;
}

/* --- Credentials for the Imports --- */

static void put_base64(json_t *data, const char *key, const char *text)
{
    if (!text)
        return;
    DC_AUTO(dc_secret_free) char *encoded = dc_xcheck(dc_base64_encode(text, strlen(text)));

    (void)dc_json_put(data, key, json_string(encoded));
}

/*
 * Add a Secret or ConfigMap that the Imports need. It replaces one of the same name in the
 * backup, whose credentials may be those of the lost cluster.
 *
 * Takes ownership of `data`. If that is NULL, the data in the backup is used; without either,
 * the object must already exist. Returns false if `name` is not valid UTF-8.
 */
static bool add_credential_object(struct recover *r, const char *kind, const char *name,
                                  json_t *data)
{
    json_t *documents = r->objects.documents;

    for (size_t i = json_array_size(documents); i-- > 0;) {
        json_t *stored = json_array_get(documents, i);

        if (!dc_json_text_is(stored, "kind", kind) ||
            !dc_json_text_is(stored, "metadata.name", name))
            continue;
        if (!data)
            data = json_incref(json_object_get(stored, "data"));
        (void)json_array_remove(documents, i);
    }
    return json_array_append_new(r->objects.credential_objects,
                                 json_pack("{ss ss s{ss} so*}", "apiVersion", "v1", "kind",
                                           kind, "metadata", "name", name, "data", data)) == 0;
}

/* The Secrets and the ConfigMap that the Imports reference. An unused name is NULL. */
struct credentials_names {
    const char *secret, *key_secret, *ca_config_map;
};

static bool add_credential_objects(struct recover *r, const struct credentials_names *to)
{
    const struct copy_source *own = &r->store.credentials;
    const bool creates = r->store.settings->create_secrets;
    /* own->token is a complete HTTP header, so skip its name. */
    const char *token = own->token ? strchr(own->token, ' ') + 1 : NULL;
    dc_autojson json_t *keys = creates && own->user ? json_object() : NULL;

    if (keys) {
        put_base64(keys, "accessKeyId", own->user);
        put_base64(keys, "secretKey", own->password);
        put_base64(keys, "sessionToken", token);
    }
    /* One Secret may hold both the credentials and the encryption key. */
    const bool is_shared =
        to->secret && to->key_secret && strcmp(to->secret, to->key_secret) == 0;
    dc_autojson json_t *key = creates && to->key_secret && !is_shared ? json_object() : NULL;
    if (key || (keys && is_shared))
        put_base64(key ? key : keys, "key", own->key);
    if (to->key_secret && !is_shared &&
        !add_credential_object(r, "Secret", to->key_secret, dc_steal(key)))
        return false;
    if (keys && token)
        copy_print_line(
            stderr,
            "decant backups recover: your credentials are temporary; replace Secret %s "
            "before they expire",
            to->secret);
    return (!to->secret || add_credential_object(r, "Secret", to->secret, dc_steal(keys))) &&
           (!to->ca_config_map ||
            add_credential_object(
                r, "ConfigMap", to->ca_config_map,
                creates && own->ca_pem ? json_pack("{ss}", "ca.crt", own->ca_pem) : NULL));
}

/*
 * Return the first of the three names that is not NULL. Returns NULL if there is none, or if
 * that name is empty.
 */
static const char *choose_name(const char *given, const char *stored, const char *usual)
{
    const char *name = given ? given : stored ? stored : usual;

    return name && name[0] ? name : NULL;
}

/* --- Rewriting and printing the manifests --- */

/*
 * Return the bucket URL for the Imports, which the caller frees. The URL in the manifests is
 * not used: its server may have been lost with the cluster, or hold another copy.
 */
static char *make_bucket_url(const struct backups_store *store)
{
    const char *given = store->settings->bucket_url;
    const char *url = given ? given : store->url + (strncmp(store->url, "s3+", 3) == 0 ? 3 : 0);
    const size_t len = strcspn(url, "#");
    size_t end = len;

    while (end > 0 && url[end - 1] == '/')
        end--;
    /* Remove the last path component, which is an object or a single backup. */
    if (!given || store->single_backup[0])
        end = (size_t)((const char *)memrchr(url, '/', end) - url);
    return dc_xasprintf("%.*s%s", (int)end, url, url + len);
}

static int rewrite_objects(struct recover *r, struct dc_err *err)
{
    const struct backups_settings *s = r->store.settings;
    const struct copy_source *own = &r->store.credentials;
    dc_autojson json_t *stored = json_deep_copy(
        dc_json_at(dc_json_find(r->objects.documents, "kind", "Import"), "spec"));
    dc_autofree char *url = make_bucket_url(&r->store),
                     *text = dc_json_text(r->objects.documents);
    char hex[DC_SHA256_HEX];

    if (!stored)
        return dc_fail(err, DC_CORRUPT, 0, "the manifests of %s contain no Import",
                       r->backup->name);
    if (dc_sha256_hex(text, strlen(text), hex, err) != 0)
        return -1;
    const bool has_account = dc_json_str(stored, "s3.serviceAccountName") != NULL;
    const struct credentials_names names = {
        .secret =
            choose_name(s->secret, dc_json_str(stored, "s3.secretRef"),
                        s->create_secrets && own->user && !has_account ? DEFAULT_SECRET : NULL),
        .key_secret =
            r->backup->encrypted
                ? choose_name(s->key_secret, dc_json_str(stored, "decryption.secretRef"), NULL)
                : NULL,
        .ca_config_map = choose_name(s->ca_config_map, dc_json_str(stored, "s3.certConfigMap"),
                                     s->create_secrets && own->ca_pem ? DEFAULT_CA : NULL)};
    dc_autojson json_t *bucket =
        json_pack("{ss ss* ss* ss*}", "url", url, "secretRef", names.secret, "certConfigMap",
                  names.ca_config_map, "serviceAccountName",
                  names.secret ? NULL : dc_json_str(stored, "s3.serviceAccountName"));
    struct backups_recovery to = {
        .place = {.bucket = bucket, .key_secret = names.key_secret, .backup = r->backup->name},
        .digest = hex,
        .store = &r->store};

    if (dc_catalogue_detect_compression(&r->store.catalogue, r->backup, &to.place.compression,
                                        err) != 0)
        return -1;
    return bucket && backups_rewrite(&to, &r->manifests) && add_credential_objects(r, &names)
               ? 0
               : dc_fail(err, DC_BAD_INPUT, 0,
                         "cannot recover %s: its manifests are incomplete, or an argument is "
                         "not valid UTF-8",
                         r->backup->name);
}

static int print_objects(struct recover *r, struct dc_err *err)
{
    const struct backups_settings *s = r->store.settings;
    dc_autobuf struct dc_buf text = DC_BUF(CLI_OUTPUT_MAX);
    dc_autojson json_t *all = json_array();
    json_t *object;
    size_t i;

    if (backups_choose_classes(&s->classes, NULL, r->objects.documents, err) != 0) {
        r->store.code = err->kind == DC_BAD_INPUT ? COPY_EXIT_USAGE : COPY_EXIT_OK;
        return -1;
    }
    json_array_foreach (r->objects.credential_objects, i, object)
        if (json_object_get(object, "data"))
            (void)json_array_append(all, object);
    (void)json_array_extend(all, r->objects.documents);
    json_array_foreach (all, i, object) {
        if (s->cluster.ns && !dc_json_put(json_object_get(object, "metadata"), "namespace",
                                          json_string(s->cluster.ns)))
            return cli_fail_invalid_text(err, "--namespace");
        if (!dc_yaml_add_document(&text, object))
            return dc_fail(err, DC_EXHAUSTED, 0, "the manifests are too large to print");
    }
    if (s->output == CLI_OUTPUT_JSON && !cli_uses_yaml())
        return cli_print_json(
            json_pack("{ss ss sO}", "apiVersion", "v1", "kind", "List", "items", all), err);
    return cli_print(text.data, err);
}

/* --- The command --- */

static int check_options(const struct backups_settings *s, struct dc_err *err)
{
    dc_autofree char *object = s->bucket_url ? backups_join_url(s->bucket_url, "object") : NULL;
    char url[DC_OBJECT_URL_SIZE];

    if (s->print && s->keep_existing)
        return dc_fail(err, DC_BAD_INPUT, 0, "--print cannot be combined with --keep-existing");
    if (object && dc_object_url_normalize(DC_STORE_S3, object, url, err) != 0)
        return dc_wrap(err, "--bucket-url");
    return cli_check_accepted_losses(&s->cluster, err);
}

/*
 * --secret and its relatives are primarily for the Imports, and need not exist yet. So they are
 * used here only if the backup cannot be read without them.
 */
static int open_backup(const struct backups_settings *s, struct recover *r, struct dc_err *err)
{
    struct backups_settings local = *s;
    struct dc_err denial = {0};

    local.skips_secrets = true;
    if (backups_open(&local, "recover", &r->store, err) == 0 && choose_backup(r, err) == 0)
        return 0;
    if (err->kind != DC_DENIED || r->store.code != COPY_EXIT_OK || s->create_secrets ||
        !backups_uses_secrets(s))
        return -1;
    denial = *err;
    dc_err_clear(err);
    backups_manifests_done(&r->manifests);
    json_decref(r->objects.unbound_claims);
    backups_close(&r->store);
    *r = (struct recover){0};
    if (backups_open(s, "recover", &r->store, err) == 0)
        return choose_backup(r, err);
    if (r->store.code == COPY_EXIT_CLUSTER) {
        copy_print_line(stderr, "decant backups recover: %s", err->msg);
        r->store.code = COPY_EXIT_OK;
        *err = denial;
    }
    return -1;
}

enum copy_exit backups_recover(const struct backups_settings *s)
{
    struct recover r = {0};
    struct dc_err err = {0};

    if (check_options(s, &err) != 0) {
        copy_print_line(stderr, "decant backups recover: %s", err.msg);
        return COPY_EXIT_USAGE;
    }
    if (open_backup(s, &r, &err) == 0 && rewrite_objects(&r, &err) == 0 &&
        (!s->salvage || drop_damaged_imports(&r, &err) == 0)) {
        backups_disconnect(&r.store);
        if (s->print)
            (void)print_objects(&r, &err);
        else
            r.store.code = backups_create(s, &r.objects, &err);
    }
    backups_manifests_done(&r.manifests);
    json_decref(r.objects.lost_volumes);
    json_decref(r.objects.unbound_claims);
    json_decref(r.objects.credential_objects);
    return backups_end(&r.store, &err);
}

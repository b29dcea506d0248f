// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/store.c - shared by all subcommands of decant backups: opens the bucket,
 * lists its backups and selects one.
 */
#include "cli/protect/backups/store.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "backup_manifests/volumes.h"
#include "base/err.h"
#include "base/error_advice.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/secret_text.h"
#include "base/text/text.h"
#include "bucket/object_url.h"
#include "chain/backup_names.h"
#include "chain/names.h"
#include "cli/common/backup_names.h"
#include "cli/common/object_name.h"
#include "copy/report.h"
#include "kube/object.h"
#include "kube/resource.h"
#include "kube/yaml_parse.h"
#include "push/ownership/standalone.h"
#include "push/pending_record.h"
#include "store/directory/directory.h"

/*
 * The user is waiting, so give up after about four seconds if the server refuses connections.
 */
#define MAX_TRIES 4

/* --- Names and URLs --- */

const char *backups_join_names(const json_t *names, char *ret, size_t size)
{
    const json_t *name;
    size_t i, len = 0;

    ret[0] = '\0';
    json_array_foreach (names, i, name)
        if (len < size)
            len += (size_t)snprintf(ret + len, size - len, "%s%s", i > 0 ? ", " : "",
                                    json_string_value(name));
    return ret;
}

char *backups_join_url(const char *url, const char *more)
{
    size_t len = strcspn(url, dc_is_explicit_path(url) ? "" : "#"), end = len;

    while (end > 0 && url[end - 1] == '/')
        end--;
    return dc_xasprintf("%.*s/%s%s", (int)end, url, more, url + len);
}

bool backups_is_import(const json_t *document)
{
    const struct dc_kube_resource *r = dc_kube_resource(DC_KUBE_IMPORT);

    return dc_json_text_is(document, "kind", r->kind) &&
           dc_json_text_is(document, "apiVersion", r->api_version);
}

/* --- Opening the bucket --- */

static void on_stop(void *arg)
{
    struct backups_store *store = arg;

    store->interrupted = true;
}

static bool is_stopped(void *arg)
{
    const struct backups_store *store = arg;

    return store->interrupted;
}

/*
 * Use a local directory as the store. It must exist, so that an unmounted share is not mistaken
 * for one without backups.
 */
static int resolve_local_directory(struct backups_store *store,
                                   const struct copy_settings *as_source, struct dc_err *err)
{
    if (copy_source_parse(as_source, &store->credentials, err) != 0)
        return -1;
    const char *mark = store->credentials.spec.url;
    dc_autofree char *directory = dc_xstrndup(mark, strlen(mark) - strlen(DC_BACKUP_OWNER));
    store->credentials.spec.url = store->url = dc_xstrdup(mark);
    if (access(directory, F_OK) != 0)
        return dc_fail(err, DC_NOT_FOUND, errno, "cannot open the directory %s", directory);
    if (strcmp(store->command, "recover") != 0 || store->settings->bucket_url)
        return 0;
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "the nodes cannot read a directory of this computer; add --bucket-url with "
                   "the address of a web server that serves it, or of a bucket with a copy");
}

/* Takes over what was read from Secrets and ConfigMaps. */
static void use_cluster_credentials(struct backups_store *store)
{
    struct dc_credentials *c = &store->export.credentials;
    struct copy_source *to = &store->credentials;

    if (c->ca_pem)
        to->spec.ca_pem = to->ca_pem = dc_steal(c->ca_pem);
    if (c->key)
        to->spec.key = to->key = dc_steal(c->key);
    if (!c->user)
        return;
    free(to->user);
    dc_secret_free(&to->password);
    to->spec.user = to->user = dc_steal(c->user);
    to->spec.password = to->password = dc_steal(c->password);
    (void)snprintf(to->credentials_hint, sizeof to->credentials_hint,
                   "the credentials are from Secret %s",
                   dc_json_text_or_empty(store->export.destination, "s3.secretRef"));
    if (c->n_headers > 0)
        copy_add_session_token(strchr(c->header[0], ' ') + 1, to);
}

/*
 * Resolve the URL argument. s3:// uses the endpoint from the local AWS settings. A URL with a
 * host means the same as in a VolumeExport.
 */
static int resolve_url(struct backups_store *store, struct dc_err *err)
{
    struct copy_settings as_source = store->settings->credentials;
    dc_autofree char *word = backups_join_url(store->settings->url, DC_BACKUP_OWNER);
    char url[DC_OBJECT_URL_SIZE];

    if (strstr(word, "/" DC_BACKUP_MANIFESTS "/") ||
        strstr(word, "/" DC_BACKUP_MANIFESTS_AGE "/"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "URL points to a backup's manifests; remove the file name from it");
    as_source.source = word;
    if (dc_is_explicit_path(word))
        return resolve_local_directory(store, &as_source, err);
    if (dc_object_url_normalize(DC_STORE_S3, word, url, err) != 0)
        return dc_wrap(err, "URL");
    if (store->export.credentials.user)
        as_source.user = "from:secret"; /* Keeps the local AWS credentials from being loaded. */
    if (copy_source_parse(&as_source, &store->credentials, err) != 0)
        return -1;
    const bool has_server = !dc_is_object_url(store->credentials.spec.url);
    store->credentials.spec.url = store->url =
        dc_xstrdup(has_server ? url : store->credentials.spec.url);
    return has_server ? copy_load_bucket_credentials(&as_source, &store->credentials, err) : 0;
}

static int resolve_url_and_secrets(struct backups_store *store, struct dc_err *err)
{
    if (backups_uses_secrets(store->settings))
        store->code = backups_read_secrets(store->settings, &store->export, err);
    if (store->code != COPY_EXIT_OK || resolve_url(store, err) != 0)
        return -1;
    use_cluster_credentials(store);
    return 0;
}

/*
 * Whether the URL refers to Amazon S3. The scheme is not enough, because s3://HOST:PORT/BUCKET
 * specifies another server.
 */
static bool is_at_amazon(const char *url)
{
    DC_AUTO(dc_object_url_done) struct dc_object_url parsed = {0};

    return dc_starts_with(url, "s3://") &&
           dc_object_url_parse(url, &parsed, &(struct dc_err){0}) == 0 && !parsed.origin;
}

static int use_export_credentials(struct backups_store *store, struct dc_err *err)
{
    const bool has_secret = store->export.credentials.user != NULL;
    struct copy_source *to = &store->credentials;

    if (copy_apply_access_options(&store->settings->credentials, to, err) != 0)
        return -1;
    use_cluster_credentials(store);
    /*
     * Anyone who can edit the VolumeExport chooses its server, so send the local AWS
     * credentials only to Amazon.
     */
    if (!has_secret && is_at_amazon(store->url))
        return copy_load_bucket_credentials(&store->settings->credentials, to, err);
    if (!has_secret && !store->settings->credentials.user)
        (void)snprintf(to->credentials_hint, sizeof to->credentials_hint,
                       "no credentials were sent, because the VolumeExport has no secretRef");
    return 0;
}

/* In a VolumeExport, s3:// always means Amazon S3, whatever the local AWS settings are. */
static int resolve_export(struct backups_store *store, struct dc_err *err)
{
    char url[DC_OBJECT_URL_SIZE];

    store->code = backups_export_read(store->settings, &store->export, err);
    if (store->code != COPY_EXIT_OK)
        return -1;
    if (store->export.backup && strcmp(store->command, "prune") == 0)
        return backups_fail(store, USAGE, err,
                            "%s is a single backup. Specify the schedule to prune, or use "
                            "`decant backups delete`",
                            store->export.backup);
    store->resolved.url = store->export.url;
    if (!store->resolved.name)
        store->resolved.name =
            store->export.backup ? store->export.backup : store->export.schedule;
    dc_autofree char *prefix = dc_xcheck(dc_object_url_resolve(store->export.url));
    dc_autofree char *marker = backups_join_url(prefix, DC_BACKUP_OWNER);
    if (dc_object_url_normalize(DC_STORE_S3, marker, url, err) != 0)
        return -1;
    store->url = dc_xstrdup(url);
    store->credentials.spec =
        (struct dc_source_spec){.kind = DC_SOURCE_HTTP, .url = store->url};
    return use_export_credentials(store, err);
}

static int open_url(struct backups_store *store, struct dc_err *err)
{
    const struct dc_store_access access = {.loop = store->loop,
                                           .spec = &store->credentials.spec,
                                           .max_tries = MAX_TRIES,
                                           .stopped = is_stopped,
                                           .arg = store};

    dc_store_close(&store->objects);
    return dc_store_open(&access, &store->objects, err);
}

static int list_url(struct backups_store *store, const char *scope, struct dc_err *err)
{
    struct dc_store_prefix top = dc_store_get_prefix(store->objects);

    top.reads_oldest_version = store->settings->oldest_versions;
    store->objects->is_read_only |= top.reads_oldest_version;
    dc_catalogue_done(&store->catalogue);
    if (dc_catalogue_list(&top, scope, &store->catalogue, err) != 0)
        return -1;
    store->catalogue.manifests_version = store->settings->manifests_version;
    return 0;
}

/* Any backup at the URL may depend on one that is to be deleted. */
static bool needs_all_backups(const struct backups_store *store)
{
    return strcmp(store->command, "prune") == 0 || strcmp(store->command, "delete") == 0;
}

/*
 * List the backups that may match the name on the command line, which is that of a backup, a
 * link to one, or a schedule. `list` also compares a backup with the rest of its schedule. If
 * nothing matches, the whole URL may show why.
 */
static int list_selection(struct backups_store *store, struct dc_err *err)
{
    const char *name = store->settings->name;

    if (!name || needs_all_backups(store) || !dc_prefix_is_listed_name(name) ||
        strchr(name, '/'))
        return list_url(store, NULL, err);
    const struct dc_store_prefix top = dc_store_get_prefix(store->objects);
    dc_autofree char *real = dc_store_resolve_links(&DC_PREFIX_CALL(&top, STAT, name));
    dc_autofree char *scope = dc_xstrdup(real && !strchr(real, '/') ? real : name);

    if (strcmp(store->command, "list") == 0 && dc_backup_schedule_len(scope) > 0)
        scope[dc_backup_schedule_len(scope)] = '\0';
    if (list_url(store, scope, err) != 0)
        return -1;
    return store->catalogue.n > 0 ? 0 : list_url(store, NULL, err);
}

/*
 * The URL points into a single backup, as that of an unscheduled export does. Continue with
 * the parent prefix, which holds the backups that it depends on.
 */
static int list_parent(struct backups_store *store, struct dc_err *err)
{
    dc_autofree char *key = dc_xstrdup(store->objects->path + store->objects->bucket_len);
    char *end = strrchr(key, '/');

    if (!end)
        return backups_fail(
            store, USAGE, err,
            "the backup is at the top of its bucket; copy its objects under a prefix");
    *end = '\0';
    (void)snprintf(store->single_backup, sizeof store->single_backup, "%s",
                   strrchr(key, '/') ? strrchr(key, '/') + 1 : key);
    char *url = dc_chain_object_url(store->url, "../" DC_BACKUP_OWNER, err);
    if (!url)
        return -1;
    free(store->url);
    store->credentials.spec.url = store->url = url;
    dc_autofree char *scope = dc_xasprintf("%s/", store->single_backup);
    if (open_url(store, err) != 0 ||
        list_url(store, needs_all_backups(store) ? NULL : scope, err) != 0)
        return -1;
    store->catalogue.trusts_denied_bases = true;
    return 0;
}

int backups_open(const struct backups_settings *s, const char *command,
                 struct backups_store *ret, struct dc_err *err)
{
    *ret =
        (struct backups_store){.settings = &ret->resolved, .resolved = *s, .command = command};
    ret->resolved.url = cli_strip_bucket_scheme(s->url);
    if (s->bucket_url)
        ret->resolved.bucket_url = cli_strip_bucket_scheme(s->bucket_url);
    if (s->name)
        ret->resolved.name =
            cli_strip_kind(cli_strip_backup_prefix(s->name), DC_KUBE_WORKLOADSNAPSHOT);
    if (s->manifests_version &&
        (!s->oldest_versions || s->all || !dc_chain_is_version(s->manifests_version)))
        return backups_fail(ret, USAGE, err,
                            "--manifests-version needs a valid version ID and "
                            "--oldest-versions, and cannot be combined with --all");
    if ((cli_is_backup_reference(s->url) ? resolve_export
                                         : resolve_url_and_secrets)(ret, err) != 0) {
        if (ret->code == COPY_EXIT_OK && err->kind == DC_BAD_INPUT)
            ret->code = COPY_EXIT_USAGE;
        return -1;
    }
    if (dc_loop_new(&ret->loop, err) != 0 ||
        copy_start_signal_thread(ret->loop, on_stop, ret, "decant backups: interrupted\n",
                                 &ret->stop, err) != 0 ||
        open_url(ret, err) != 0 || list_selection(ret, err) != 0)
        return -1;
    return ret->catalogue.is_in_backup && ret->catalogue.n == 0 ? list_parent(ret, err) : 0;
}

void backups_disconnect(struct backups_store *store)
{
    dc_store_close(&store->objects);
    copy_end_signal_thread(dc_steal(store->stop));
    dc_loop_free(dc_steal(store->loop));
}

/* Returns the number of characters in the first label of a host name. */
static size_t measure_label(const char *host)
{
    return strcspn(host, ".:/");
}

bool backups_is_bucket_in_cluster(const struct backups_store *store, const struct dc_err *err)
{
    const char *url = store->export.url, *service = url ? strstr(url, "://") : NULL;

    if (!service || dc_starts_with(url, "s3:") || dc_err_http_status(err) != 0 ||
        (err->kind != DC_REMOTE && err->kind != DC_TIMEOUT))
        return false;
    service += strlen("://");
    const char *rest = service + measure_label(service);

    if (*rest != '.')
        return isalpha((unsigned char)*service) && !dc_starts_with(service, "localhost");
    rest += 1 + measure_label(rest + 1);
    return *rest != '.' ||
           (measure_label(rest + 1) == strlen("svc") && dc_starts_with(rest, ".svc"));
}

void backups_close(struct backups_store *store)
{
    backups_disconnect(store);
    dc_catalogue_done(&store->catalogue);
    copy_source_done(&store->credentials);
    backups_export_done(&store->export);
    free(store->url);
}

enum copy_exit backups_end(struct backups_store *store, const struct dc_err *err)
{
    const enum copy_exit code =
        store->code != COPY_EXIT_OK ? store->code : copy_exit_code_for_error(err, "");

    struct dc_err shown = *err;
    dc_err_advise(&shown, DC_FOR_LOCAL_COMMAND);
    if (err->kind != DC_OK)
        copy_print_line(stderr, "decant backups %s: %s", store->command, shown.msg);
    if (code == COPY_EXIT_SOURCE)
        copy_print_credentials_hint(&store->credentials, err);
    if (backups_is_bucket_in_cluster(store, err))
        copy_print_line(
            stderr,
            "decant backups %s: if the bucket's server is a Service in the cluster, "
            "forward a port to it with `kubectl port-forward`. Then specify the "
            "bucket's URL with that port, and --secret",
            store->command);
    backups_close(store);
    return code != COPY_EXIT_OK || copy_flush_stdout() ? code : COPY_EXIT_INTERNAL;
}

/* --- Selecting a backup --- */

/* The user may specify a symbolic link to a backup, such as `latest`. */
static bool has_name(const struct backups_store *store, const struct dc_backup *b,
                     const char *name)
{
    dc_autofree char *real =
        store->objects ? dc_catalogue_resolve_links(&store->catalogue, name) : NULL;

    return strcmp(b->name, real ? real : name) == 0;
}

bool backups_matches_selection(const struct backups_store *store, const struct dc_backup *b)
{
    const char *name = store->settings->name;

    if (store->single_backup[0] && strcmp(b->name, store->single_backup) != 0)
        return false;
    return !name || has_name(store, b, name) ||
           (dc_backup_is_of_schedule(b->name, name) &&
            !dc_listing_has_directory(&store->catalogue.listing, name));
}

bool backups_is_selected_by_name(const struct backups_store *store, const struct dc_backup *b)
{
    return store->single_backup[0] ||
           (store->settings->name && has_name(store, b, store->settings->name));
}

int backups_fail_no_match(struct backups_store *store, struct dc_err *err)
{
    const struct dc_catalogue *c = &store->catalogue;
    const char *name = store->settings->name,
               *below = json_object_iter_key(json_object_iter(c->nested_backups));

    if (name && dc_catalogue_find(c, name))
        return backups_fail(store, WRONG, err, "backup %s is unfinished: it has no %s", name,
                            dc_catalogue_find(c, name)->is_pushed ? "index" : "manifests");
    if (name)
        return backups_fail(store, WRONG, err,
                            "there is no finished backup %s, nor one of a schedule with that "
                            "name; decant backups list shows all",
                            name);
    if (c->n == 0 && json_object_size(c->nested_backups) > 1)
        return backups_fail(store, WRONG, err,
                            "there is no backup at this URL, but %zu prefixes below it have "
                            "some; add one of those that decant backups list shows",
                            json_object_size(c->nested_backups));
    if (c->n == 0 && below)
        return backups_fail(
            store, WRONG, err,
            "there is no backup at this URL, but there are some below it; add /%s to it",
            below);
    return backups_fail(
        store, WRONG, err, "there is no finished backup at this URL%s",
        store->settings->oldest_versions
            ? ""
            : "; if they were deleted in a bucket with versions, add --oldest-versions");
}

int backups_check_one_schedule(struct backups_store *store, struct dc_err *err)
{
    const struct dc_catalogue *c = &store->catalogue;
    const char *first = NULL;

    for (const struct dc_backup *b = c->backups; b < c->backups + c->n; b++) {
        const size_t len = dc_backup_schedule_len(b->name);

        if (!dc_backup_is_finished(b) || !backups_matches_selection(store, b))
            continue;
        if (!first)
            first = b->name;
        if (len != dc_backup_schedule_len(first) || strncmp(first, b->name, len) != 0)
            return backups_fail(store, USAGE, err,
                                "this URL has backups of different schedules, such as %s and "
                                "%s; specify one after the URL",
                                first, b->name);
    }
    return 0;
}

static struct dc_backup *find_latest(const struct backups_store *store)
{
    for (size_t i = store->catalogue.n; i-- > 0;) {
        struct dc_backup *b = &store->catalogue.backups[i];

        if (dc_backup_is_finished(b) && backups_matches_selection(store, b))
            return b;
    }
    return NULL;
}

/*
 * Read enough metadata to sort the matching backups. In a copied bucket, only their marker
 * objects, or else their dependencies, show the order.
 */
static int sort_matching_backups(struct backups_store *store, const struct dc_backup *any,
                                 struct dc_err *err)
{
    char schedule[DC_OWNER_TEXT];

    if (backups_is_selected_by_name(store, any))
        return 0;
    (void)snprintf(schedule, sizeof schedule, "%.*s", (int)dc_backup_schedule_len(any->name),
                   any->name);
    if (strcmp(store->command, "recover") != 0)
        return dc_catalogue_read_latest(&store->catalogue, schedule, err);
    /* A recovery compares the volumes and the histories of all backups. */
    if (!schedule[0] || any->is_pushed)
        return dc_catalogue_read_all(&store->catalogue, err);
    return dc_catalogue_read_markers(&store->catalogue, schedule, store->catalogue.n, err);
}

int backups_choose(struct backups_store *store, struct dc_backup **ret, struct dc_err *err)
{
    struct dc_backup *b = find_latest(store);

    if (!b)
        return backups_fail_no_match(store, err);
    if (backups_check_one_schedule(store, err) != 0 ||
        sort_matching_backups(store, b, err) != 0)
        return -1;
    b = find_latest(store);
    if (store->credentials.key && !b->encrypted)
        return dc_fail(err, DC_CORRUPT, 0,
                       "%s is not encrypted, so anyone with write access to the bucket could "
                       "have put it there. If you trust it, use the bucket's URL without --key",
                       b->name);
    *ret = b;
    return dc_catalogue_read(&store->catalogue, b, err) == 0 ? dc_backup_check_access(b, err)
                                                             : -1;
}

/* --- Reading a backup's manifests --- */

/*
 * The manifests of a locked backup record object versions. A copy of the bucket lacks those
 * versions, so use them only with --oldest-versions.
 */
const char *backups_get_version_query(const struct backups_store *store, const json_t *volume)
{
    const char *named = dc_json_text_or_empty(volume, "version");

    if (!store->settings->oldest_versions)
        return "";
    return named[0] ? named : "?" DC_VERSION_OLDEST;
}

/*
 * Append an entry for a volume stored by `decant push`, which has neither manifests nor a
 * checksum. Assume that it contains files unless its marker object says that it is a disk.
 */
static int add_pushed_volume(const struct backups_store *store, const struct dc_backup *b,
                             const char *name, json_t *volumes, struct dc_err *err)
{
    const struct dc_store_prefix prefix = dc_catalogue_prefix(&store->catalogue, b);
    char marker[DC_OWNER_TEXT], index[DC_OWNER_TEXT];
    dc_autobuf struct dc_buf text = DC_BUF(DC_MIB);

    (void)snprintf(marker, sizeof marker, "%s" DC_BACKUP_PUSH, name);
    (void)snprintf(index, sizeof index, "%s" DC_CHAIN_ENDING, name);
    if (dc_directory_find(b->objects, marker) &&
        (dc_prefetch_load(&store->catalogue.prefetch, &prefix, b->objects, marker, &text,
                          err) != 0 ||
         dc_pending_resolve(&prefix, index, text.data, err) != 0))
        return -1;
    const bool is_disk = text.data && strstr(text.data, DC_MARKER_CONTENT "disk\n");
    json_t *volume =
        json_pack("{ss ss+ s{s{ss}}}", "name", name, "object", name, DC_CHAIN_ENDING, "import",
                  "spec", "contentType", is_disk ? "kubevirt" : "archive");
    (void)json_array_append_new(volumes, volume);
    return 0;
}

int backups_manifests_read(struct backups_store *store, struct dc_backup *b,
                           struct backups_manifests *ret, struct dc_err *err)
{
    struct dc_err why = {0};
    const json_t *document;
    size_t i;

    if (b->is_pushed) {
        ret->volumes = json_array();
        json_array_foreach (b->volumes, i, document)
            if (add_pushed_volume(store, b, json_string_value(document), ret->volumes, err) !=
                0)
                return -1;
        return 0;
    }
    if (dc_catalogue_load_manifests(&store->catalogue, b, &ret->text, err) != 0)
        return -1;
    if (dc_yaml_parse_all(ret->text, strlen(ret->text), &ret->documents, &why) != 0)
        return dc_fail(err, why.kind == DC_NO_MEMORY ? DC_NO_MEMORY : DC_CORRUPT, 0,
                       "its manifests are damaged: %s", why.msg);
    json_array_foreach (ret->documents, i, document)
        if (!dc_json_str(document, "apiVersion") || !dc_json_str(document, "kind") ||
            !dc_kube_is_name(dc_name(document)))
            return dc_fail(err, DC_CORRUPT, 0,
                           "its manifests are damaged: document %zu is incomplete", i + 1);
    return dc_recovery_find_volumes(ret->documents, &ret->volumes, err);
}

void backups_manifests_done(struct backups_manifests *m)
{
    dc_secret_free(&m->text);
    json_decref(m->documents);
    json_decref(m->volumes);
}

// SPDX-License-Identifier: Apache-2.0
/*
 * shared/source_spec/source_spec.c - validates a source's spec, and converts it into a gRPC
 * message. The fields are defined in deploy/crds/imports.yaml.
 */
#include "shared/source_spec/source_spec.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "backup_manifests/volumes.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "net/service_name.h"
#include "net/user_header.h"
#include "rpc/rpc.h"
#include "shared/source_spec/backup_source.h"
#include "shared/source_spec/import_kinds.h"
#include "shared/source_spec/token_services.h"

/* Leave space in the request for the description of the volume. */
#define MESSAGE_MAX (DC_RPC_MAX_MESSAGE - 16u * 1024)

static bool has_files(const json_t *spec)
{
    return dc_json_text_is(spec, "contentType", "files");
}

bool dc_source_is_tree(const json_t *spec)
{
    return has_files(spec) || dc_json_text_is(spec, "contentType", "archive");
}

/* Skips leading whitespace, which agents tolerate in a URL. */
static const char *skip_whitespace(const char *url)
{
    return url + strspn(url, " \t\r\n");
}

/* Detects "http://user:password@host/", which would leak the password into events and logs. */
static bool has_userinfo(const char *url)
{
    const char *host = strstr(url, "://");

    host = host ? host + 3 : url;
    return memchr(host, '@', strcspn(host, "/?#")) != NULL;
}

static int check_scheme(const json_t *spec, const struct dc_import_kind *kind,
                        struct dc_err *err)
{
    const char *url = skip_whitespace(dc_json_text_or_empty(dc_import_source(spec), "url"));
    const char *second = kind->schemes[1];

    if (dc_starts_with(url, kind->schemes[0]) || (second && dc_starts_with(url, second)))
        return 0;
    /* Show only the start of the URL, since a password may follow. */
    return dc_fail(err, DC_BAD_INPUT, 0, "%s.url begins with \"%.*s\": expected %s%s%s",
                   kind->field, (int)DC_MIN(strcspn(url, ":/?#@"), (size_t)8), url,
                   kind->schemes[0], second ? " or " : "", second ? second : "");
}

static int check_http(const json_t *http, struct dc_err *err)
{
    const char *url = skip_whitespace(dc_json_text_or_empty(http, "url"));
    const json_t *line;
    size_t i;

    if (has_userinfo(url))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "spec.http.url contains a user name: put it and the password in a Secret (keys "
            "accessKeyId, secretKey) referenced by spec.http.secretRef");
    size_t n = json_array_size(json_object_get(http, "extraHeaders"));
    if (n > DC_MAX_HEADERS ||
        json_array_size(json_object_get(http, "secretExtraHeaders")) > DC_MAX_HEADERS)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "spec.http has more than %d extraHeaders or secretExtraHeaders",
                       DC_MAX_HEADERS);
    json_array_foreach (json_object_get(http, "extraHeaders"), i, line)
        if (dc_header_check(json_string_value(line), err) != 0)
            return dc_wrap(err, "spec.http.extraHeaders");
    return 0;
}

/*
 * Validates contentType and deviceNodes of an Import or Upload against the PVC's volume mode.
 */
static int check_content(const json_t *spec, bool block, struct dc_err *err)
{
    const char *content = dc_json_text_or_empty(spec, "contentType");
    const char *nodes = dc_json_text_or_empty(spec, "deviceNodes");
    bool archive = strcmp(content, "archive") == 0;

    if (content[0] && !archive && strcmp(content, "kubevirt") != 0)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "spec.contentType is \"%s\": expected kubevirt or archive, or files in an Import",
            content);
    if (archive && block)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "spec.contentType archive is unpacked into a file system: recreate the "
                       "PVC with volumeMode Filesystem");
    if (nodes[0] && strcmp(nodes, "create") != 0 && strcmp(nodes, "refuse") != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "spec.deviceNodes is \"%s\": expected refuse or create", nodes);
    return 0;
}

static struct dc_image_choice get_image_choice(const json_t *registry)
{
    return (struct dc_image_choice){.platform = dc_json_str(registry, "platform.architecture"),
                                    .disk = dc_json_str(registry, "disk")};
}

static int check_registry(const json_t *registry, struct dc_err *err)
{
    const struct dc_image_choice choice = get_image_choice(registry);
    const char *url = dc_json_text_or_empty(registry, "url");
    char image[DC_REGISTRY_URL];

    if (strncmp(url, "oci-archive:", strlen("oci-archive:")) == 0)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "spec.registry.url is an oci-archive, which is not supported yet; push "
                       "the image to a registry, and use docker://HOST/NAME:TAG");
    if (dc_reference_source_url(url, &choice, false, image, err) != 0)
        return dc_wrap(err, "spec.registry");
    return 0;
}

static int make_bucket_url(const json_t *spec, char ret[DC_OBJECT_URL_SIZE], struct dc_err *err)
{
    const char *url = dc_json_text_or_empty(dc_import_source(spec), "url");

    /* The agent expects the URL of an arbitrary object directly under the backups' prefix. */
    if (dc_import_has_trait(spec, DC_IMPORT_SELECTS_BACKUP)) {
        dc_autojson json_t *mark = dc_recovery_join_url(url, "backups");

        if (dc_prefix_url_normalize(DC_STORE_S3, url, ret, err) != 0)
            return -1;
        return mark ? dc_object_url_normalize(DC_STORE_S3, json_string_value(mark), ret, err)
                    : dc_fail(err, DC_BAD_INPUT, 0, "the URL is not valid UTF-8");
    }
    /*
     * The Imports in a backup's manifests repeat the URL that it was stored under. Their
     * checksum rules out another object.
     */
    const bool is_backup = json_object_get(spec, "exact") && json_object_get(spec, "checksum");
    dc_autofree char *stored = is_backup ? dc_xcheck(dc_object_url_resolve(url)) : NULL;
    return (has_files(spec) ? dc_prefix_url_normalize : dc_object_url_normalize)(
        dc_import_kind(spec)->store, stored ? stored : url, ret, err);
}

static int check_bucket(const json_t *spec, const char *field, struct dc_err *err)
{
    const json_t *bucket = dc_import_source(spec);
    char checked[DC_OBJECT_URL_SIZE];

    if (has_userinfo(dc_json_text_or_empty(bucket, "url")))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "%s.url contains a user name: put the keys in a Secret referenced by %s.secretRef",
            field, field);
    if (dc_source_account(spec) && dc_json_text_or_empty(bucket, "secretRef")[0])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s has both secretRef and serviceAccountName: remove one of them",
                       field);
    return make_bucket_url(spec, checked, err) == 0 ? 0 : dc_wrap(err, "%s", field);
}

static int check_server(const json_t *spec, const struct dc_import_kind *kind,
                        struct dc_err *err)
{
    if (kind->traits & DC_IMPORT_BUCKET)
        return check_bucket(spec, kind->field, err);
    if (kind->traits & DC_IMPORT_IMAGE)
        return check_registry(dc_import_source(spec), err);
    if (kind->schemes[0] && check_scheme(spec, kind, err) != 0)
        return -1;
    return kind->traits & DC_IMPORT_HEADERS ? check_http(dc_import_source(spec), err) : 0;
}

static int check_exact(const json_t *spec, const struct dc_import_kind *kind,
                       struct dc_err *err)
{
    if (json_object_get(spec, "exact") && !(kind->traits & (DC_IMPORT_FILE | DC_IMPORT_IMAGE)))
        return dc_fail(err, DC_BAD_INPUT, 0, "spec.exact cannot be combined with %s; remove it",
                       kind->member);
    return 0;
}

static int check_key(const json_t *spec, const struct dc_import_kind *kind, struct dc_err *err)
{
    if (!dc_source_is_encrypted(spec))
        return 0;
    if (!(kind->traits & DC_IMPORT_FILE))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "a key cannot be combined with %s; only backups in buckets are encrypted",
            kind->member);
    if (json_object_get(spec, "checksumFile"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "spec.decryption cannot be combined with checksumFile; use checksum");
    return 0;
}

/*
 * Validates an Import with contentType files. The agent checks hub URLs, pattern syntax and
 * modes when it lists the files.
 */
static int check_files(const json_t *spec, const struct dc_import_kind *kind, bool block,
                       struct dc_err *err)
{
    static const char *const of_one_file[] = {"checksum", "checksumFile", "decryption",
                                              "exact"};

    if (block)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "spec.contentType files needs a file system: recreate the PVC with "
                       "volumeMode Filesystem");
    for (size_t i = 0; i < DC_LEN(of_one_file); i++)
        if (json_object_get(spec, of_one_file[i]) &&
            !(strstr(of_one_file[i], "checksum") && json_object_get(spec, "http")))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "spec.%s cannot be combined with contentType files; remove it",
                           of_one_file[i]);
    if (json_array_size(dc_json_at(spec, "files.include")) > DC_MAX_PATTERNS ||
        json_array_size(dc_json_at(spec, "files.exclude")) > DC_MAX_PATTERNS)
        return dc_fail(err, DC_BAD_INPUT, 0, "spec.files has more than %d patterns in a list",
                       DC_MAX_PATTERNS);
    if ((kind->traits & DC_IMPORT_FILE_TREE) && !dc_source_is_pulled_by_node(spec))
        return check_server(spec, kind, err);
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "spec.%s cannot list files: expected http, s3, gcs, huggingFace with "
                   "hf://OWNER/NAME, or registry with pullMethod pod",
                   kind->member);
}

json_t *dc_directory_spec_new(const json_t *directory)
{
    json_t *spec = json_copy((json_t *)(uintptr_t)directory);

    dc_json_put(spec, "contentType", json_string("files"));
    return spec;
}

static int check_directory(const json_t *directories, size_t i, bool block, struct dc_err *err)
{
    const json_t *directory = json_array_get(directories, i);
    const char *name = dc_json_text_or_empty(directory, "name");
    const struct dc_import_kind *kind = dc_import_kind(directory);

    if (!dc_is_directory_name(name) || dc_json_find(directories, "name", name) != directory ||
        !kind)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "each folder needs a unique name without a slash, and exactly one of s3, "
            "gcs, registry, huggingFace");
    dc_autojson json_t *spec = dc_directory_spec_new(directory);
    return check_files(spec, kind, block, err);
}

static int check_directories(const json_t *spec, bool block, struct dc_err *err)
{
    const json_t *directories = json_object_get(spec, "folders");
    const size_t n = json_array_size(directories);

    if (!has_files(spec) || dc_import_kind(spec) || n == 0 || n > DC_DIRECTORIES_MAX ||
        dc_json_at(spec, "files.include") || dc_json_at(spec, "files.exclude"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "spec.folders: expected 1 to %d, with contentType files, and no source "
                       "or patterns beside them",
                       DC_DIRECTORIES_MAX);
    for (size_t i = 0; i < n; i++)
        if (check_directory(directories, i, block, err) != 0)
            return dc_wrap(err, "spec.folders[%zu]", i);
    return 0;
}

static int check_import(const json_t *spec, bool block, struct dc_err *err)
{
    const struct dc_import_kind *kind = dc_import_kind(spec);

    if (json_object_get(spec, "folders"))
        return check_directories(spec, block, err);
    if (!kind)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "spec must have exactly one of " DC_IMPORT_MEMBERS);
    if (dc_source_is_single_request(spec) &&
        (json_object_get(spec, "cache") || json_object_get(spec, "checksumFile") ||
         dc_source_is_encrypted(spec)))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "spec.http.singleRequest cannot be combined with cache, checksumFile or "
                       "decryption; remove these fields");
    if (has_files(spec))
        return check_files(spec, kind, block, err);
    if (dc_json_at(spec, "backup.asOf") && dc_time_s(spec, "backup.asOf") <= 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "spec.backup.asOf: expected a time such as 2026-01-31T02:00:00Z");
    if (!(kind->traits & DC_IMPORT_DISK))
        return dc_fail(err, DC_BAD_INPUT, 0, "%s needs contentType files", kind->field);
    if (check_content(spec, block, err) != 0 || check_exact(spec, kind, err) != 0 ||
        check_key(spec, kind, err) != 0)
        return -1;
    if (dc_json_text_is(spec, "contentType", "archive") && !(kind->traits & DC_IMPORT_FILE))
        return dc_fail(err, DC_BAD_INPUT, 0, "%s cannot provide an archive: remove contentType",
                       kind->field);
    return check_server(spec, kind, err);
}

static int check_clone(const json_t *spec, struct dc_err *err)
{
    const char *kind = dc_json_text_or_empty(spec, "source.kind");
    const char *strategy = dc_json_text_or_empty(spec, "strategy");

    if (strcmp(kind, "PersistentVolumeClaim") != 0 && strcmp(kind, "VolumeSnapshot") != 0 &&
        strcmp(kind, "DataSource") != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "spec.source.kind is \"%s\": expected PersistentVolumeClaim, "
                       "VolumeSnapshot or DataSource",
                       kind);
    if (!dc_json_text_or_empty(spec, "source.name")[0])
        return dc_fail(err, DC_BAD_INPUT, 0, "spec.source.name is missing");
    if (strategy[0] && strcmp(strategy, "csi") != 0 && strcmp(strategy, "copy") != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "spec.strategy is \"%s\": expected csi or copy, or omit it", strategy);
    return 0;
}

int dc_source_check(const char *kind, const json_t *spec, bool block, struct dc_err *err)
{
    if (strcmp(kind, "Import") == 0)
        return check_import(spec, block, err);
    if (strcmp(kind, "Upload") == 0)
        return check_content(spec, block, err);
    if (strcmp(kind, "Clone") == 0)
        return check_clone(spec, err);
    return dc_fail(err, DC_UNSUPPORTED, 0, "sources of kind %s are not supported yet", kind);
}

bool dc_source_is_pulled_by_node(const json_t *spec)
{
    return dc_json_text_is(spec, "registry.pullMethod", "node");
}

bool dc_source_is_single_request(const json_t *spec)
{
    return dc_json_bool(spec, "http.singleRequest");
}

/*
 * Returns whether a URL has a host name without dots. Outside HTTP and NBD, a name counts as a
 * host only with a port and a path: "docker://fedora:40" is an image, and other schemes start
 * with a bucket or an owner.
 */
static bool has_short_host(const char *text)
{
    const char *url = skip_whitespace(text), *host = strstr(url, "://");

    if (!host)
        return false;
    host += strlen("://");
    const bool has_port = host[strcspn(host, ":/")] == ':' && strchr(host, '/');
    return (has_port || strncasecmp(url, "http", 4) == 0 || strncasecmp(url, "nbd", 3) == 0) &&
           dc_host_is_short(host);
}

static bool source_has_short_host(const json_t *spec)
{
    const json_t *source = dc_import_source(spec);

    return has_short_host(dc_json_text_or_empty(source, "url")) ||
           has_short_host(dc_json_text_or_empty(source, "endpoint"));
}

bool dc_source_references_service(const json_t *spec)
{
    const json_t *directory;
    size_t i;

    json_array_foreach (json_object_get(spec, "folders"), i, directory)
        if (source_has_short_host(directory))
            return true;
    return source_has_short_host(spec);
}

static char *empty_if_null(const char *s)
{
    /* protobuf-c fields are not const, but the message is only serialised. */
    return (char *)(uintptr_t)(s ? s : "");
}

void dc_source_message_copy(const Decant__V1alpha1__Volume *volume, struct dc_source_message *m)
{
    decant__v1alpha1__volume_source__init(&m->volume);
    /* Dropping const is safe, because the message is only serialised. */
    m->volume.volume = (Decant__V1alpha1__Volume *)(uintptr_t)volume;
    m->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_VOLUME;
    m->source.volume = &m->volume;
    m->content = DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT;
}

void dc_source_message_remote(Decant__V1alpha1__RemoteSource *remote,
                              struct dc_source_message *m)
{
    m->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_REMOTE;
    m->source.remote = remote;
    m->content = DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT;
}

static bool is_insecure(const struct dc_server_settings *hosts, const char *url)
{
    struct dc_reference image;
    struct dc_err ignored = {0};
    const json_t *host;
    size_t i;

    if (!hosts || !url || dc_reference_parse(url, &image, &ignored) != 0)
        return false;
    const json_t *insecure = dc_json_at(hosts->config, "spec.insecureRegistries");
    json_array_foreach (insecure, i, host)
        if (json_is_string(host) && dc_reference_has_host(&image, json_string_value(host)))
            return true;
    return false;
}

static bool allows_plain_http(const struct dc_server_settings *hosts, const char *url)
{
    struct dc_reference image;
    struct dc_err ignored = {0};

    if (!hosts || dc_reference_parse(url, &image, &ignored) != 0)
        return false;
    for (size_t i = 0; hosts->plain_registries && i < hosts->plain_registries->n; i++)
        if (dc_reference_has_host(&image, hosts->plain_registries->item[i]))
            return true;
    return is_insecure(hosts, url);
}

static void build_connection_message(const json_t *spec, const struct dc_credentials *c,
                                     const struct dc_server_settings *hosts,
                                     struct dc_source_message *m)
{
    const json_t *proxy = dc_import_proxy(hosts ? hosts->config : NULL, spec);
    const bool skips = dc_json_bool(spec, "http.insecureSkipVerify") ||
                       is_insecure(hosts, dc_json_str(spec, "registry.url"));

    /*
     * Send the namespace only if the host name needs it, so that other downloads can be shared
     * between namespaces.
     */
    const char *ns = hosts && source_has_short_host(spec) ? hosts->ns : NULL;

    if (!proxy && !skips && !ns && !c->proxy_ca_pem)
        return;
    decant__v1alpha1__connection__init(&m->connection);
    m->source.connection = &m->connection;
    m->connection.insecure_skip_verify = skips;
    m->connection.service_namespace = empty_if_null(ns);
    m->connection.http_proxy = empty_if_null(dc_json_str(proxy, "HTTPProxy"));
    m->connection.https_proxy = empty_if_null(dc_json_str(proxy, "HTTPSProxy"));
    m->connection.no_proxy = empty_if_null(dc_json_str(proxy, "noProxy"));
    m->connection.proxy_ca_bundle = empty_if_null(c->proxy_ca_pem);
}

static void build_registry_message(const json_t *registry, const struct dc_credentials *c,
                                   const struct dc_server_settings *plain,
                                   struct dc_source_message *m)
{
    const char *url = dc_json_text_or_empty(registry, "url");
    const struct dc_image_choice choice = get_image_choice(registry);
    /* Ignored: dc_source_check() has validated the URL, and the agent does so again. */
    struct dc_err checked = {0};

    decant__v1alpha1__registry_source__init(&m->registry);
    m->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_REGISTRY;
    m->source.registry = &m->registry;
    (void)dc_reference_source_url(url, &choice, allows_plain_http(plain, url), m->image,
                                  &checked);
    m->registry.image = m->image;
    m->registry.policy_namespace = empty_if_null(plain ? plain->ns : NULL);
    m->registry.user = empty_if_null(c->user);
    m->registry.password = empty_if_null(c->password);
    m->registry.ca_bundle = empty_if_null(c->ca_pem);
}

static Decant__V1alpha1__FileStat *build_stat_message(const json_t *from,
                                                      Decant__V1alpha1__FileStat *to)
{
    if (!from)
        return NULL;
    decant__v1alpha1__file_stat__init(to);
    to->uid = (uint32_t)dc_json_int(from, "uid");
    to->gid = (uint32_t)dc_json_int(from, "gid");
    to->mode = (uint32_t)dc_json_int(from, "mode");
    to->mtime = dc_json_int(from, "mtime");
    to->mtime_nanoseconds = (uint32_t)dc_json_int(from, "mtimeNanoseconds");
    return to;
}

/*
 * Converts spec.exact. It has separate content types, so that an older agent rejects the
 * request instead of guessing the format. The agent also rejects invalid combinations.
 */
static void build_exact_message(const json_t *exact, struct dc_source_message *m)
{
    const char *compression = dc_json_str(exact, "compression"),
               *format = dc_json_str(exact, "format");

    m->content = m->content == DECANT__V1ALPHA1__CONTENT_TYPE__ARCHIVE
                     ? DECANT__V1ALPHA1__CONTENT_TYPE__EXACT_ARCHIVE
                     : DECANT__V1ALPHA1__CONTENT_TYPE__EXACT_DISK;
    decant__v1alpha1__exact__init(&m->exact);
    m->source.exact = &m->exact;
    m->exact.compression = empty_if_null(compression ? compression : "none");
    m->exact.format = empty_if_null(format ? format : "raw");
    m->exact.size = (uint64_t)dc_json_int(exact, "size");
    m->exact.verify = dc_json_bool(exact, "verify");
    decant__v1alpha1__disk_file__init(&m->disk_file);
    m->disk_file.file = build_stat_message(json_object_get(exact, "file"), &m->file);
    m->disk_file.directory =
        build_stat_message(json_object_get(exact, "directory"), &m->directory);
    m->exact.disk_file = m->disk_file.file ? &m->disk_file : NULL;
}

static size_t list_patterns(const json_t *patterns, char *ret[DC_MAX_PATTERNS])
{
    const size_t n = DC_MIN(json_array_size(patterns), (size_t)DC_MAX_PATTERNS);

    for (size_t i = 0; i < n; i++)
        ret[i] = empty_if_null(json_string_value(json_array_get(patterns, i)));
    return n;
}

/*
 * Converts spec.files. File trees have a separate content type, so that an older agent rejects
 * the request instead of writing a disk.
 */
static void build_files_message(const json_t *spec, struct dc_source_message *m)
{
    const json_t *files = json_object_get(spec, "files");

    if (has_files(spec))
        m->content = DECANT__V1ALPHA1__CONTENT_TYPE__FILES;
    decant__v1alpha1__files__init(&m->files);
    m->source.files = &m->files;
    m->files.include = m->include;
    m->files.n_include = list_patterns(json_object_get(files, "include"), m->include);
    m->files.exclude = m->exclude;
    m->files.n_exclude = list_patterns(json_object_get(files, "exclude"), m->exclude);
    m->files.endpoint = empty_if_null(dc_json_str(spec, "huggingFace.endpoint"));
    if (dc_json_text_is(spec, "huggingFace.layout", "hubCache"))
        m->files.layout = empty_if_null("hub-cache");
    m->files.file_mode = (uint32_t)dc_json_int(files, "fileMode");
    m->files.directory_mode = (uint32_t)dc_json_int(files, "directoryMode");
    if (!json_object_get(files, "owner"))
        return;
    (void)snprintf(m->owner, sizeof m->owner, "%lld:%lld",
                   (long long)dc_json_int(files, "owner.uid"),
                   (long long)dc_json_int(files, "owner.gid"));
    m->files.owner = m->owner;
}

/*
 * Returns a borrowed copy of `c` with spec.trustSystemCAs applied. Agents of every version add
 * the proxy's CAs to those of the system, so the source's CAs are sent along with them.
 */
static struct dc_credentials choose_trusted_cas(const json_t *spec,
                                                const struct dc_credentials *c)
{
    struct dc_credentials chosen = *c;

    if (c->ca_pem && dc_json_bool(spec, "trustSystemCAs")) {
        chosen.proxy_ca_pem = c->both_cas_pem ? c->both_cas_pem : c->ca_pem;
        chosen.ca_pem = NULL;
    }
    return chosen;
}

void dc_source_message(const json_t *spec, const struct dc_credentials *c,
                       const struct dc_server_settings *plain, struct dc_source_message *m)
{
    const json_t *source = dc_import_source(spec);
    /* Ignored: dc_source_check() has validated the URL, and the agent does so again. */
    struct dc_err checked = {0};
    const json_t *item;
    size_t i;

    decant__v1alpha1__source__init(&m->source);
    m->source.tenant = empty_if_null(plain ? plain->ns : NULL);
    m->content = dc_json_text_is(spec, "contentType", "archive")
                     ? DECANT__V1ALPHA1__CONTENT_TYPE__ARCHIVE
                     : DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT;
    m->device_nodes = dc_json_text_is(spec, "deviceNodes", "create");
    if (json_is_object(json_object_get(spec, "exact")))
        build_exact_message(json_object_get(spec, "exact"), m);
    if (has_files(spec) || (dc_source_is_tree(spec) && json_object_get(spec, "files")))
        build_files_message(spec, m);
    /* The caller adds spec.folders or another source. Agents reject a message that has none. */
    if (!source)
        return;
    const struct dc_credentials chosen = choose_trusted_cas(spec, c);
    c = &chosen;
    build_connection_message(spec, c, plain, m);
    if (dc_import_has_trait(spec, DC_IMPORT_IMAGE)) {
        build_registry_message(source, c, plain, m);
        return;
    }
    if (dc_import_has_trait(spec, DC_IMPORT_ZEROS)) {
        decant__v1alpha1__blank_source__init(&m->blank);
        m->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_BLANK;
        m->blank.without_disk = json_object_get(spec, DC_FROM_BACKUP) != NULL;
        m->source.blank = &m->blank;
        return;
    }
    decant__v1alpha1__http_source__init(&m->http);
    m->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
    m->source.http = &m->http;
    m->http.url = empty_if_null(dc_json_str(source, "url"));
    /* Agents detect the type of source from the URL's first characters. */
    if (!dc_import_has_trait(spec, DC_IMPORT_FILE))
        m->http.url = empty_if_null(skip_whitespace(m->http.url));
    if (dc_import_has_trait(spec, DC_IMPORT_BUCKET)) {
        (void)make_bucket_url(spec, m->object, &checked);
        m->http.url = m->object;
    }
    if (dc_source_is_encrypted(spec)) {
        m->http.encrypted_url = m->http.url;
        m->http.url = empty_if_null(NULL);
        m->http.private_key = empty_if_null(c->key);
    } else if (dc_source_is_single_request(spec)) {
        m->http.single_request_url = m->http.url;
        m->http.url = empty_if_null(NULL);
    }
    m->http.policy_namespace = empty_if_null(plain ? plain->ns : NULL);
    m->http.user = empty_if_null(c->user);
    m->http.password = empty_if_null(c->password);
    m->http.login_expires = c->expires_s;
    m->http.ca_bundle = empty_if_null(c->ca_pem);
    m->http.disk = empty_if_null(dc_json_str(dc_import_source(spec), "disk"));
    m->http.headers = m->header;
    json_array_foreach (json_object_get(source, "extraHeaders"), i, item)
        if (json_string_value(item) && m->http.n_headers < DC_MAX_HEADERS)
            m->header[m->http.n_headers++] = empty_if_null(json_string_value(item));
    for (i = 0; i < c->n_headers; i++)
        m->header[m->http.n_headers++] = c->header[i];
}

int dc_source_message_check(const struct dc_source_message *m, struct dc_err *err)
{
    const size_t bytes = protobuf_c_message_get_packed_size(&m->source.base);

    if (bytes <= MESSAGE_MAX)
        return 0;
    return dc_fail(
        err, DC_BAD_INPUT, 0,
        "the certificates and credentials of the source total %zu KiB, counting those of the "
        "proxy once for each entry in spec.folders; limit: %u KiB; keep only the certificates "
        "that are needed in certConfigMap and trustedCAProxy",
        bytes >> 10, MESSAGE_MAX >> 10);
}

void dc_source_message_directories(const json_t *spec, const struct dc_credentials *c,
                                   const struct dc_server_settings *plain,
                                   struct dc_directory_messages *storage,
                                   struct dc_source_message *m)
{
    const json_t *directories = json_object_get(spec, "folders");

    for (size_t i = 0; i < DC_MIN(json_array_size(directories), (size_t)DC_DIRECTORIES_MAX);
         i++) {
        dc_autojson json_t *own = dc_directory_spec_new(json_array_get(directories, i));
        struct dc_credentials credentials =
            c->directories ? c->directories[i] : (struct dc_credentials){0};
        Decant__V1alpha1__Folder *directory = &storage->directory[i];

        credentials.proxy_ca_pem = c->proxy_ca_pem;
        credentials = choose_trusted_cas(spec, &credentials);
        storage->source[i] = (struct dc_source_message){0};
        dc_source_message(own, &credentials, plain, &storage->source[i]);
        decant__v1alpha1__folder__init(directory);
        directory->name = empty_if_null(dc_json_str(own, "name"));
        directory->source = &storage->source[i].source;
        storage->list[i] = directory;
        m->files.folders = storage->list;
        m->files.n_folders = i + 1;
    }
}

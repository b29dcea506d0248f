// SPDX-License-Identifier: Apache-2.0
/* node/request_source.c - validates a request's source or destination, and converts it. */
#include "node/request_source.h"

#include <stdlib.h>
#include <string.h>

#include "age/keys.h"
#include "base/volume/directory_name.h"
#include "chain/names.h"
#include "decant/cleanup.h"
#include "location/source_kinds.h"
#include "net/user_header.h"
#include "node/upload/upload_priv.h"
#include "registry/reference.h"

static const char *null_if_empty(const char *s)
{
    return s && s[0] ? s : NULL;
}

const char *dc_request_http_url(const Decant__V1alpha1__HttpSource *http)
{
    if (http->single_request_url[0])
        return http->single_request_url;
    return http->encrypted_url[0] ? http->encrypted_url : http->url;
}

static bool has_key(const Decant__V1alpha1__HttpSource *http)
{
    return http->encrypted_url[0] || http->private_key[0];
}

/* --- Sources --- */

static int convert_blank_source(bool archive, struct dc_source_spec *ret, struct dc_err *err)
{
    if (archive)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a blank source has nothing to unpack; use contentType kubevirt for an "
                       "empty disk, or a PVC without a source for an empty file system");
    *ret = (struct dc_source_spec){.kind = DC_SOURCE_BLANK, .url = "blank"};
    return 0;
}

static int convert_upload_source(const Decant__V1alpha1__UploadSource *upload,
                                 struct dc_source_spec *ret, struct dc_err *err)
{
    const char *slash = strchr(upload->upload, '/');

    if (!slash || slash == upload->upload || !slash[1] ||
        strlen(upload->upload) >= DC_UPLOAD_NAME_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "source.upload.upload: expected namespace/name, %d bytes at most",
                       DC_UPLOAD_NAME_MAX - 1);
    *ret = (struct dc_source_spec){.kind = DC_SOURCE_INLET, .url = upload->upload};
    return 0;
}

static int convert_registry_source(bool archive, const Decant__V1alpha1__RegistrySource *from,
                                   struct dc_source_spec *ret, struct dc_err *err)
{
    struct dc_reference image;

    if (archive)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a container image contains a disk; use contentType kubevirt");
    if (dc_reference_parse_source(from->image, &image, err) != 0)
        return dc_wrap(err, "source.registry.image");
    *ret = (struct dc_source_spec){
        .kind = DC_SOURCE_REGISTRY,
        .url = from->image,
        .user = null_if_empty(from->user),
        .password = null_if_empty(from->password),
        .ca_pem = null_if_empty(from->ca_bundle),
    };
    return 0;
}

/* Converts an HttpSource whose URL has a non-HTTP scheme, such as nbd://. */
static int convert_server_source(const Decant__V1alpha1__HttpSource *from,
                                 enum dc_source_kind kind, struct dc_source_spec *ret,
                                 struct dc_err *err)
{
    DC_AUTO(dc_location_done) struct dc_location location = {0};

    *ret = (struct dc_source_spec){.kind = kind,
                                   .url = from->url,
                                   .ca_pem = null_if_empty(from->ca_bundle),
                                   .disk = null_if_empty(from->disk)};
    if (dc_location_parse(ret, &location, err) != 0)
        return dc_wrap(err, "source.http.url");
    /* An Import must not give access to files or sockets on the node. */
    if (location.socket || !dc_source_has_trait(ret, DC_TRAIT_NETWORK))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "source.http.url refers to a file or socket on the node; expected a "
                       "host, as in nbd://HOST/EXPORT");
    return 0;
}

/*
 * Creates the spec of a clone source. Its path or data stream is set once the volume is
 * attached.
 */
static int convert_volume_source(bool archive, enum dc_source_kind kind,
                                 struct dc_source_spec *ret, struct dc_err *err)
{
    if (archive)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a volume is copied unchanged; use contentType kubevirt");
    *ret = (struct dc_source_spec){.kind = kind, .url = "volume"};
    return 0;
}

static int check_key(const Decant__V1alpha1__HttpSource *http, struct dc_err *err)
{
    if (!has_key(http))
        return 0;
    if (http->url[0] || !http->encrypted_url[0])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "source.http: expected url, or encrypted_url with private_key");
    return dc_age_keys_check(http->private_key, err) == 0
               ? 0
               : dc_wrap(err, "source.http.private_key");
}

static int convert_http_source(const Decant__V1alpha1__HttpSource *http,
                               struct dc_source_spec *ret, const char ***ret_headers,
                               struct dc_err *err)
{
    if (http->single_request_url[0] && (http->url[0] || has_key(http)))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "source.http.single_request_url cannot be combined with another URL or a key");
    if (check_key(http, err) != 0)
        return -1;
    if (http->login_expires != 0 && (http->n_headers != 1 || http->login_expires < 0))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "source.http.login_expires: expected seconds since 1970, and the "
                       "session token as the only entry of source.http.headers");
    for (size_t i = 0; i < http->n_headers; i++)
        if (dc_header_check(http->headers[i], err) != 0)
            return dc_wrap(err, "source.http.headers");
    const char **headers = calloc(http->n_headers + 1, sizeof *headers);
    if (!headers)
        return dc_fail(err, DC_NO_MEMORY, 0, "headers");
    for (size_t i = 0; i < http->n_headers; i++)
        headers[i] = http->headers[i];
    *ret_headers = headers;
    *ret = (struct dc_source_spec){
        .kind = DC_SOURCE_HTTP,
        .url = dc_request_http_url(http),
        .single_request = http->single_request_url[0] != '\0',
        .key = null_if_empty(http->private_key),
        .user = null_if_empty(http->user),
        .password = null_if_empty(http->password),
        .headers = http->n_headers ? headers : NULL,
        .ca_pem = null_if_empty(http->ca_bundle),
        .disk = null_if_empty(http->disk),
    };
    return 0;
}

static void convert_connection(const Decant__V1alpha1__Connection *from,
                               struct dc_source_spec *to)
{
    to->insecure = from->insecure_skip_verify;
    to->http_proxy = null_if_empty(from->http_proxy);
    to->https_proxy = null_if_empty(from->https_proxy);
    to->no_proxy = null_if_empty(from->no_proxy);
    to->service_namespace = null_if_empty(from->service_namespace);
    to->proxy_ca_pem = null_if_empty(from->proxy_ca_bundle);
}

static int convert_source(const Decant__V1alpha1__Source *msg, bool archive,
                          struct dc_source_spec *ret, const char ***ret_headers,
                          struct dc_err *err)
{
    *ret_headers = NULL;
    if (msg && (msg->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_BLANK ||
                msg->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_ADDED_SPACE))
        return convert_blank_source(archive, ret, err);
    if (msg && msg->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_UPLOAD)
        return convert_upload_source(msg->upload, ret, err);
    if (msg && msg->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_VOLUME)
        return convert_volume_source(archive, DC_SOURCE_VOLUME, ret, err);
    if (msg && msg->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_REMOTE)
        return convert_volume_source(archive, DC_SOURCE_REMOTE, ret, err);
    if (msg && msg->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_REGISTRY)
        return convert_registry_source(archive, msg->registry, ret, err);
    if (!msg || msg->kind_case != DECANT__V1ALPHA1__SOURCE__KIND_HTTP ||
        !dc_request_http_url(msg->http)[0])
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "source: expected http with a url, registry, blank, upload, volume, or remote");
    enum dc_source_kind kind;
    if (dc_kind_of_url(msg->http->url, &kind) && !dc_kind_has_trait(kind, DC_TRAIT_WEB) &&
        !has_key(msg->http))
        return convert_server_source(msg->http, kind, ret, err);
    return convert_http_source(msg->http, ret, ret_headers, err);
}

bool dc_request_is_archive(Decant__V1alpha1__ContentType type)
{
    return type == DECANT__V1ALPHA1__CONTENT_TYPE__ARCHIVE ||
           type == DECANT__V1ALPHA1__CONTENT_TYPE__EXACT_ARCHIVE;
}

static int check_exact(const Decant__V1alpha1__Source *msg, bool archive, struct dc_err *err)
{
    const Decant__V1alpha1__Exact *exact = msg->exact;
    const Decant__V1alpha1__DiskFile *file = exact->disk_file;
    bool qcow2 = strcmp(exact->format, "qcow2") == 0;

    if (msg->kind_case != DECANT__V1ALPHA1__SOURCE__KIND_HTTP &&
        msg->kind_case != DECANT__V1ALPHA1__SOURCE__KIND_REGISTRY)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "source.exact: requires source.http or source.registry");
    if (qcow2 ? archive || strcmp(exact->compression, "none") != 0
              : strcmp(exact->format, "raw") != 0)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "source.exact.format: expected raw, or qcow2 for a disk that is not compressed");
    if (file && (archive || !file->file || !file->directory || exact->size == 0))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "source.exact.disk_file: expected a disk with its size, file and directory");
    return 0;
}

/*
 * Copies `items` into the zeroed array at `*next`, and advances `*next` past the terminating
 * NULL. Returns the copy, or NULL if `n` is 0.
 */
static const char *const *copy_list(const char *const *items, size_t n, const char ***next)
{
    const char **list = *next;

    if (n == 0)
        return NULL;
    memcpy(list, items, n * sizeof *list);
    *next += n + 1;
    return list;
}

/*
 * Applies the file import options. Replaces `*lists` with one allocation that holds the headers
 * and the include and exclude patterns.
 */
static int convert_file_options(const Decant__V1alpha1__Source *msg, bool archive,
                                struct dc_source_spec *spec, const char ***lists,
                                struct dc_err *err)
{
    const Decant__V1alpha1__Files *files = msg->files;
    const size_t n_headers = spec->headers ? msg->http->n_headers : 0;
    dc_autofree const char **headers = dc_steal(*lists);

    if (!archive && !dc_source_has_trait(spec, DC_TRAIT_WEB))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "source.files: requires source.http or source.registry");
    const char **next =
        calloc(n_headers + files->n_include + files->n_exclude + 3, sizeof *next);
    if (!next)
        return dc_fail(err, DC_NO_MEMORY, 0, "patterns");
    *lists = next;
    if (!archive)
        spec->kind = DC_SOURCE_FILES;
    spec->headers = copy_list(headers, n_headers, &next);
    spec->include = copy_list((const char *const *)files->include, files->n_include, &next);
    spec->exclude = copy_list((const char *const *)files->exclude, files->n_exclude, &next);
    spec->endpoint = null_if_empty(files->endpoint);
    spec->layout = null_if_empty(files->layout);
    return 0;
}

/*
 * Validates the list of directories. Their sources are converted later: see
 * node/fill/multiple_sources.h.
 */
static int convert_directories_source(const Decant__V1alpha1__Source *msg,
                                      struct dc_source_spec *ret, const char ***ret_headers,
                                      struct dc_err *err)
{
    const Decant__V1alpha1__Files *files = msg->files;

    if (msg->kind_case != DECANT__V1ALPHA1__SOURCE__KIND__NOT_SET || files->n_include > 0 ||
        files->n_exclude > 0 || files->n_folders > DC_DIRECTORIES_MAX)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "source.files.folders: expected %d at most, and no source or patterns in addition",
            DC_DIRECTORIES_MAX);
    for (size_t i = 0; i < files->n_folders; i++) {
        const Decant__V1alpha1__Folder *f = files->folders[i];
        bool is_good = dc_is_directory_name(f->name) && f->source && f->source->files &&
                       f->source->files->n_folders == 0;

        for (size_t k = 0; k < i; k++)
            is_good = is_good && strcmp(f->name, files->folders[k]->name) != 0;
        if (!is_good)
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "source.files.folders[%zu]: each folder needs a unique name without "
                           "a slash, and one source of files",
                           i);
    }
    *ret = (struct dc_source_spec){.kind = DC_SOURCE_FILES, .url = "folders"};
    *ret_headers = NULL;
    return 0;
}

static bool is_exact_copy(const Decant__V1alpha1__Source *msg,
                          Decant__V1alpha1__ContentType type)
{
    return type == DECANT__V1ALPHA1__CONTENT_TYPE__EXACT_COPY && msg &&
           (msg->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_VOLUME ||
            msg->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_REMOTE);
}

/* The spec points into `msg` and *ret_headers, which the caller frees even after a failure. */
static int convert_typed_source(const Decant__V1alpha1__Source *msg,
                                Decant__V1alpha1__ContentType type, struct dc_source_spec *ret,
                                const char ***ret_headers, struct dc_err *err)
{
    const Decant__V1alpha1__Exact *exact = msg ? msg->exact : NULL;
    bool archive = dc_request_is_archive(type);
    bool is_exact = type == DECANT__V1ALPHA1__CONTENT_TYPE__EXACT_DISK ||
                    type == DECANT__V1ALPHA1__CONTENT_TYPE__EXACT_ARCHIVE;
    bool is_files = type == DECANT__V1ALPHA1__CONTENT_TYPE__FILES;

    if (!archive && !is_exact && !is_files && !is_exact_copy(msg, type) &&
        type != DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "contentType %d is not known to this agent; expected kubevirt, archive or files",
            (int)type);
    if (is_exact != (exact != NULL))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "source.exact: required with EXACT_DISK and EXACT_ARCHIVE, and invalid otherwise");
    const bool has_overrides =
        archive && !is_exact && msg && msg->files && msg->files->n_folders == 0;
    if (!has_overrides && is_files != (msg && msg->files))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "source.files: required with FILES, optional with ARCHIVE, and invalid otherwise");
    if (is_files && msg->files->n_folders > 0)
        return convert_directories_source(msg, ret, ret_headers, err);
    if ((exact && check_exact(msg, archive, err) != 0) ||
        convert_source(msg, archive, ret, ret_headers, err) != 0)
        return -1;
    if (msg && msg->connection)
        convert_connection(msg->connection, ret);
    /* "none" is the default, but a chain is always compressed, and records how. */
    if (exact && strcmp(exact->format, "raw") == 0 &&
        !(strcmp(exact->compression, "none") == 0 && dc_chain_is_index(ret->url)))
        ret->compression = exact->compression;
    return is_files || has_overrides ? convert_file_options(msg, archive, ret, ret_headers, err)
                                     : 0;
}

/* --- Applying the policies --- */

static struct dc_request_policy get_http_policy(const Decant__V1alpha1__HttpSource *http)
{
    return (struct dc_request_policy){null_if_empty(http->policy_namespace),
                                      http->cluster_policy};
}

static struct dc_request_policy get_registry_policy(
    const Decant__V1alpha1__RegistrySource *registry)
{
    return (struct dc_request_policy){null_if_empty(registry->policy_namespace),
                                      registry->cluster_policy};
}

int dc_request_source(const Decant__V1alpha1__Source *msg, Decant__V1alpha1__ContentType type,
                      const struct dc_address_policy *policy, struct dc_source_spec *ret,
                      struct dc_packed *ret_storage, struct dc_err *err)
{
    struct dc_request_policy rules = {0};
    struct dc_source_spec spec = {0};
    dc_autofree const char **lists = NULL;

    if (convert_typed_source(msg, type, &spec, &lists, err) != 0)
        return -1;
    if (msg && msg->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_HTTP)
        rules = get_http_policy(msg->http);
    else if (msg && msg->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_REGISTRY)
        rules = get_registry_policy(msg->registry);
    if (dc_address_policy_apply(policy, &rules, &spec, ret_storage, err) != 0)
        return -1;
    *ret = spec;
    return 0;
}

int dc_request_destination(const Decant__V1alpha1__Destination *msg,
                           const struct dc_address_policy *policy, struct dc_source_spec *ret,
                           struct dc_packed *ret_storage, struct dc_err *err)
{
    const bool is_bucket = msg->kind_case == DECANT__V1ALPHA1__DESTINATION__KIND_BUCKET;
    const struct dc_request_policy rules =
        is_bucket ? get_http_policy(msg->bucket) : get_registry_policy(msg->registry);
    struct dc_source_spec spec = {0};
    dc_autofree const char **headers = NULL;

    if ((is_bucket ? convert_http_source(msg->bucket, &spec, &headers, err)
                   : convert_registry_source(false, msg->registry, &spec, err)) != 0)
        return -1;
    spec.service_namespace = null_if_empty(msg->service_namespace);
    spec.insecure = msg->insecure_skip_verify;
    if (dc_address_policy_apply(policy, &rules, &spec, ret_storage, err) != 0)
        return -1;
    *ret = spec;
    return 0;
}

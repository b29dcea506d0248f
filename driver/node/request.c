// SPDX-License-Identifier: Apache-2.0
/* node/request.c - validates fill and export requests and converts them to internal types. */
#include "node/request.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "age/keys.h"
#include "base/crypto/checksum_list.h"
#include "base/text/text.h"
#include "base/volume/directory_name.h"
#include "chain/names.h"
#include "decant/cleanup.h"
#include "location/source_kinds.h"
#include "net/user_header.h"
#include "node/address_policy.h"
#include "node/state/journal.h"
#include "node/upload/upload_priv.h"
#include "registry/reference.h"
#include "rpc/msg.h"

static const char *null_if_empty(const char *s)
{
    return s && s[0] ? s : NULL;
}

static const char *get_source_url(const Decant__V1alpha1__HttpSource *http)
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
        .url = get_source_url(http),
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
        !get_source_url(msg->http)[0])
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

int dc_request_source(const Decant__V1alpha1__Source *msg, Decant__V1alpha1__ContentType type,
                      struct dc_source_spec *ret, const char ***ret_headers, struct dc_err *err)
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
    if (msg && msg->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_HTTP)
        dc_address_policy_set_namespace(msg->http->policy_namespace, ret);
    if (msg && msg->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_REGISTRY)
        dc_address_policy_set_namespace(msg->registry->policy_namespace, ret);
    /* "none" is the default, but a chain is always compressed, and records how. */
    if (exact && strcmp(exact->format, "raw") == 0 &&
        !(strcmp(exact->compression, "none") == 0 && dc_chain_is_index(ret->url)))
        ret->compression = exact->compression;
    return is_files || has_overrides ? convert_file_options(msg, archive, ret, ret_headers, err)
                                     : 0;
}

/* --- Validating a fill request --- */

static int check_text(const char *field, const char *value, size_t max, struct dc_err *err)
{
    if (!value[0] || strlen(value) >= max)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s: expected 1 to %zu bytes", field, max - 1);
    return 0;
}

/* Validates a volume's CSI fields. `which` is its field name, for error messages. */
static int check_driver(const char *which, const Decant__V1alpha1__Volume *v,
                        struct dc_err *err)
{
    if (check_text("driver", v->driver, DC_NODE_STR_MAX, err) != 0 ||
        check_text("volume_handle", v->volume_handle, DC_NODE_STR_MAX, err) != 0 ||
        check_text("pv_name", v->pv_name, DC_NODE_STR_MAX, err) != 0)
        return dc_wrap(err, "%s", which);
    if (!dc_csi_name_ok(v->driver)) /* The name is used in file paths. */
        return dc_fail(err, DC_BAD_INPUT, 0, "%s.driver %s: not a valid CSI driver name", which,
                       v->driver);
    return 0;
}

static int check_volume(const char *which, const Decant__V1alpha1__Volume *v, bool local,
                        struct dc_err *err)
{
    if (!v)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s: missing", which);
    if (!local && check_driver(which, v, err) != 0)
        return -1;
    if (v->mode != DECANT__V1ALPHA1__VOLUME_MODE__BLOCK &&
        v->mode != DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s.mode %d: expected BLOCK or FILESYSTEM", which,
                       (int)v->mode);
    return 0;
}

static const Decant__V1alpha1__VolumeSource *get_source_volume(
    const Decant__V1alpha1__StartFillRequest *req)
{
    const Decant__V1alpha1__Source *s = req->source;

    return s && s->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_VOLUME ? s->volume : NULL;
}

static int check_source_volume(const Decant__V1alpha1__StartFillRequest *req, bool local,
                               struct dc_err *err)
{
    const Decant__V1alpha1__VolumeSource *from = get_source_volume(req);

    if (!from)
        return 0;
    if (check_volume("source.volume.volume", from->volume, local, err) != 0)
        return -1;
    if (!local && !req->lend && strcmp(from->volume->driver, req->volume->driver) == 0 &&
        strcmp(from->volume->volume_handle, req->volume->volume_handle) == 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "source.volume: a volume cannot be copied to "
                       "itself");
    if (req->checksum[0])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "checksum: not supported when a volume is copied; remove it");
    return 0;
}

/* `which` is the field name, for error messages. */
static int check_remote_source(const char *which, const Decant__V1alpha1__RemoteSource *remote,
                               struct dc_err *err)
{
    if (!remote->endpoint[0] == !remote->reader_endpoint[0])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s.endpoint: expected the address of the agent that has the source, or "
                       "else reader_endpoint",
                       which);
    if (remote->reader_endpoint[0] && !remote->name[0])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s.name: expected the name in the reader pod's certificate", which);
    if (remote->mode != DECANT__V1ALPHA1__VOLUME_MODE__BLOCK &&
        remote->mode != DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s.mode %d: expected BLOCK or FILESYSTEM", which,
                       (int)remote->mode);
    return 0;
}

static int check_remote(const Decant__V1alpha1__StartFillRequest *req, struct dc_err *err)
{
    const Decant__V1alpha1__Source *s = req->source;

    if (!s || s->kind_case != DECANT__V1ALPHA1__SOURCE__KIND_REMOTE)
        return 0;
    if (check_remote_source("source.remote", s->remote, err) != 0)
        return -1;
    if (req->checksum[0])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "checksum: not supported when a volume is copied; remove it");
    return 0;
}

static int check_clone_source(const Decant__V1alpha1__StartFillRequest *req, bool local,
                              struct dc_err *err)
{
    /* Version 0.1 requests an export in a reserved field. Do not serve that as a clone. */
    if (req->lend->base.n_unknown_fields > 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "lend has a field that this agent does not support; upgrade "
                       "decant-controller and decant-node to the same version");
    if (req->volume || !get_source_volume(req))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "lend: expected source.volume, which is served, and no volume");
    return check_source_volume(req, local, err);
}

const char *dc_request_checksum_file(const Decant__V1alpha1__StartFillRequest *req)
{
    const size_t len = strlen(DC_CHECKSUM_IN_FILE);

    return strncmp(req->checksum, DC_CHECKSUM_IN_FILE, len) == 0 ? req->checksum + len : NULL;
}

static int check_content(const Decant__V1alpha1__StartFillRequest *req, struct dc_err *err)
{
    char checksum[DC_DIGEST_TEXT];
    bool blank = req->source && req->source->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_BLANK;

    if (dc_request_is_archive(req->content_type) && req->volume &&
        req->volume->mode == DECANT__V1ALPHA1__VOLUME_MODE__BLOCK)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "an archive can only be unpacked into a file system, but the volume is "
                       "a block device; use a PVC with volumeMode Filesystem");
    if (req->content_type == DECANT__V1ALPHA1__CONTENT_TYPE__FILES && req->volume &&
        req->volume->mode == DECANT__V1ALPHA1__VOLUME_MODE__BLOCK)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "files can only be copied into a file system, but the volume is a block "
                       "device; use a PVC with volumeMode Filesystem");
    if (req->source && req->source->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_ADDED_SPACE &&
        (!req->volume || req->volume->mode != DECANT__V1ALPHA1__VOLUME_MODE__BLOCK))
        return dc_fail(err, DC_BAD_INPUT, 0, "source.added_space: expected a BLOCK volume");
    if (blank && req->checksum[0])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "checksum: a blank source has no data to verify; remove it");
    if (req->checksum[0] && !dc_request_checksum_file(req) &&
        dc_checksum_parse(req->checksum, checksum, err) != 0)
        return dc_wrap(err, "checksum");
    return 0;
}

/*
 * Validates an `attach_later` request. The volume is validated when a later request supplies
 * it.
 */
static int check_attach_later(const Decant__V1alpha1__StartFillRequest *req, bool local,
                              struct dc_err *err)
{
    bool upload =
        req->source && req->source->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_UPLOAD;

    if (local || req->volume || !upload)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       local ? "attach_later: this worker already has its volume"
                             : "attach_later: expected source.upload, and no volume");
    return check_content(req, err);
}

/* `id_field` is the field name of `id`, for error messages. */
static int check_identity(const char *id_field, const char *id, int64_t generation,
                          const char *claim, struct dc_err *err)
{
    if (!dc_fill_id_valid(id))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s: expected 1 to %d letters, digits, '-', '_' or '.'", id_field,
                       DC_FILL_ID_MAX);
    if (generation < 1)
        return dc_fail(err, DC_BAD_INPUT, 0, "generation %lld: expected 1 or more",
                       (long long)generation);
    return check_text("claim", claim, DC_NODE_STR_MAX, err);
}

static int check_fill(const Decant__V1alpha1__StartFillRequest *req, bool local,
                      struct dc_err *err)
{
    if (check_identity("fill_id", req->fill_id, req->generation, req->claim, err) != 0)
        return -1;
    if (req->lend)
        return check_clone_source(req, local, err);
    if (req->attach_later)
        return check_attach_later(req, local, err);
    if (check_volume("volume", req->volume, local, err) != 0 ||
        check_source_volume(req, local, err) != 0 || check_remote(req, err) != 0)
        return -1;
    return check_content(req, err);
}

/* --- Validating an export request --- */

/* Returns the push destination, or NULL if the request has none. */
static const Decant__V1alpha1__Destination *get_destination(
    const Decant__V1alpha1__StartExportRequest *req)
{
    if (req->action_case == DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_PUSH)
        return req->push->destination;
    return req->action_case == DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_CHAIN
               ? req->chain->destination
               : NULL;
}

static int check_serve(const Decant__V1alpha1__ServeExport *serve, struct dc_err *err)
{
    char digest[DC_DIGEST_TEXT];
    struct dc_err ignored = {0};

    if (dc_checksum_parse(serve->token_digest, digest, &ignored) != 0 ||
        strcmp(serve->token_digest, digest) != 0 || strncmp(digest, "sha256:", 7) != 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "serve.token_digest: expected \"sha256:HEX\"");
    return 0;
}

static int check_exported_volume(const Decant__V1alpha1__StartExportRequest *req, bool local,
                                 struct dc_err *err)
{
    if (!req->remote)
        return check_volume("volume", req->volume, local, err);
    if (req->volume || !req->remote->reader_endpoint[0])
        return dc_fail(err, DC_BAD_INPUT, 0, "remote: expected reader_endpoint, and no volume");
    return check_remote_source("remote", req->remote, err);
}

static int check_export(const Decant__V1alpha1__StartExportRequest *req, bool local,
                        struct dc_err *err)
{
    const Decant__V1alpha1__Destination *to = get_destination(req);

    if (check_identity("export_id", req->export_id, req->generation, req->claim, err) != 0 ||
        check_exported_volume(req, local, err) != 0)
        return -1;
    if (req->action_case == DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_SERVE)
        return check_serve(req->serve, err);
    if (!to || to->kind_case == DECANT__V1ALPHA1__DESTINATION__KIND__NOT_SET ||
        (to->kind_case == DECANT__V1ALPHA1__DESTINATION__KIND_BUCKET &&
         !get_source_url(to->bucket)[0]))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "expected serve, or push or chain with a bucket or registry as destination");
    if (to->kind_case != DECANT__V1ALPHA1__DESTINATION__KIND_BUCKET &&
        (req->action_case == DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_CHAIN ||
         req->push->read_back))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "destination: expected a bucket for a chain, and for read_back");
    return 0;
}

/* --- Copying and converting a request --- */

/*
 * Converts a protobuf map to struct dc_kvs. A macro, because each map has its own entry type.
 */
#define TAKE_PAIRS(list, next, n, entries)                                        \
    do {                                                                          \
        (list) = (struct dc_kvs){(next), (unsigned)(n)};                          \
        for (size_t i_ = 0; i_ < (n); i_++)                                       \
            *(next)++ = (struct dc_kv){(entries)[i_]->key, (entries)[i_]->value}; \
    } while (0)

/* Converts a Volume message. `*ret_pairs` holds the map entries, and the caller frees it. */
static int convert_volume(const Decant__V1alpha1__Volume *v, struct dc_csi_volume *ret,
                          struct dc_kv **ret_pairs, struct dc_err *err)
{
    size_t n = v->n_volume_context + v->n_publish_context + v->n_pod_info + v->n_stage_secrets +
               v->n_publish_secrets;
    struct dc_kv *next = calloc(n + 1, sizeof *next);

    if (!next)
        return dc_fail(err, DC_NO_MEMORY, 0, "request");
    *ret_pairs = next;
    *ret = (struct dc_csi_volume){
        .driver = v->driver,
        .volume_id = v->volume_handle,
        .pv_name = v->pv_name,
        .block = v->mode == DECANT__V1ALPHA1__VOLUME_MODE__BLOCK,
        .fs_type = v->fs_type,
        .mount_flags = (const char *const *)v->mount_options,
        .n_mount_flags = (unsigned)v->n_mount_options,
        .access_mode = v->access_mode,
    };
    TAKE_PAIRS(ret->volume_context, next, v->n_volume_context, v->volume_context);
    TAKE_PAIRS(ret->publish_context, next, v->n_publish_context, v->publish_context);
    TAKE_PAIRS(ret->pod_info, next, v->n_pod_info, v->pod_info);
    TAKE_PAIRS(ret->stage_secrets, next, v->n_stage_secrets, v->stage_secrets);
    TAKE_PAIRS(ret->publish_secrets, next, v->n_publish_secrets, v->publish_secrets);
    return 0;
}

static int convert_source_volume(struct dc_request *r, const Decant__V1alpha1__Volume *v,
                                 struct dc_err *err)
{
    if (convert_volume(v, &r->source_volume, &r->source_pairs, err) != 0)
        return -1;
    r->source_volume.read_only = r->source_volume.block || !v->temporary;
    return 0;
}

static void take_credentials(struct dc_session_credentials *to,
                             const Decant__V1alpha1__HttpSource *http)
{
    if (http->login_expires > 0 && http->n_headers == 1)
        *to = (struct dc_session_credentials){null_if_empty(http->user),
                                              null_if_empty(http->password), http->headers[0],
                                              http->login_expires};
}

/* `source` must have passed dc_request_source(). */
static void take_source_credentials(struct dc_request *r,
                                    const Decant__V1alpha1__Source *source)
{
    const size_t n_directories = source->files ? source->files->n_folders : 0;

    for (size_t i = 0; i <= n_directories; i++) {
        const Decant__V1alpha1__Source *s = i ? source->files->folders[i - 1]->source : source;

        if (s->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_HTTP)
            take_credentials(&r->credentials[i], s->http);
    }
}

static int convert_fill(struct dc_request *r, struct dc_err *err)
{
    const Decant__V1alpha1__StartFillRequest *msg = r->msg;
    const Decant__V1alpha1__VolumeSource *from = get_source_volume(msg);

    r->kind = msg->lend ? DC_JOB_CLONE_SOURCE : DC_JOB_FILL;
    r->id = msg->fill_id;
    r->generation = msg->generation;
    r->claim = msg->claim;
    if ((msg->volume && convert_volume(msg->volume, &r->volume, &r->pairs, err) != 0) ||
        (from && convert_source_volume(r, from->volume, err) != 0))
        return -1;
    if (dc_request_source(msg->source, msg->content_type, &r->source, &r->headers, err) != 0)
        return -1;
    take_source_credentials(r, msg->source);
    return 0;
}

static int convert_export(struct dc_request *r, struct dc_err *err)
{
    const Decant__V1alpha1__Destination *to = get_destination(r->export);

    r->kind = DC_JOB_EXPORT;
    r->id = r->export->export_id;
    r->generation = r->export->generation;
    r->claim = r->export->claim;
    if (r->export->volume && convert_source_volume(r, r->export->volume, err) != 0)
        return -1;
    if (!to)
        return 0;
    if (to->kind_case == DECANT__V1ALPHA1__DESTINATION__KIND_BUCKET)
        take_credentials(&r->credentials[0], to->bucket);
    int rc = to->kind_case == DECANT__V1ALPHA1__DESTINATION__KIND_BUCKET
                 ? convert_http_source(to->bucket, &r->destination, &r->headers, err)
                 : convert_registry_source(false, to->registry, &r->destination, err);
    r->destination.service_namespace = null_if_empty(to->service_namespace);
    r->destination.insecure = to->insecure_skip_verify;
    dc_address_policy_set_namespace(to->kind_case == DECANT__V1ALPHA1__DESTINATION__KIND_BUCKET
                                        ? to->bucket->policy_namespace
                                        : to->registry->policy_namespace,
                                    &r->destination);
    return rc == 0 ? 0 : dc_wrap(err, "StartExport: destination");
}

static void request_free_at(struct dc_request **r)
{
    dc_request_free(*r);
}

int dc_request_new(const Decant__V1alpha1__StartFillRequest *req, bool local,
                   struct dc_request **ret, struct dc_err *err)
{
    if (check_fill(req, local, err) != 0)
        return dc_wrap(err, "StartFill");
    DC_AUTO(request_free_at) struct dc_request *r = calloc(1, sizeof *r);
    if (r)
        r->msg = dc_msg_copy(&req->base);
    if (!r || !r->msg)
        return dc_fail(err, DC_NO_MEMORY, 0, "request");
    if (convert_fill(r, err) != 0)
        return -1;
    *ret = dc_steal(r);
    return 0;
}

int dc_request_new_export(const Decant__V1alpha1__StartExportRequest *req, bool local,
                          struct dc_request **ret, struct dc_err *err)
{
    if (check_export(req, local, err) != 0)
        return dc_wrap(err, "StartExport");
    DC_AUTO(request_free_at) struct dc_request *r = calloc(1, sizeof *r);
    if (r)
        r->export = dc_msg_copy(&req->base);
    if (!r || !r->export)
        return dc_fail(err, DC_NO_MEMORY, 0, "request");
    if (convert_export(r, err) != 0)
        return -1;
    *ret = dc_steal(r);
    return 0;
}

void dc_request_free(struct dc_request *r)
{
    if (!r)
        return;
    if (r->msg)
        decant__v1alpha1__start_fill_request__free_unpacked(r->msg, NULL);
    if (r->export)
        decant__v1alpha1__start_export_request__free_unpacked(r->export, NULL);
    free(r->pairs);
    free(r->source_pairs);
    free(r->headers);
    free(r);
}

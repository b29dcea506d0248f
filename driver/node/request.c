// SPDX-License-Identifier: Apache-2.0
/* node/request.c - validates fill and export requests and converts them to internal types. */
#include "node/request.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/crypto/checksum_list.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "node/state/journal.h"
#include "rpc/msg.h"

static const char *null_if_empty(const char *s)
{
    return s && s[0] ? s : NULL;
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

const Decant__V1alpha1__ChainExport *dc_request_get_chain(
    const Decant__V1alpha1__StartExportRequest *req)
{
    if (req->action_case == DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_LIVE_CHAIN)
        return req->live_chain;
    return req->action_case == DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_CHAIN ? req->chain
                                                                                    : NULL;
}

/* Returns the push destination, or NULL if the request has none. */
static const Decant__V1alpha1__Destination *get_destination(
    const Decant__V1alpha1__StartExportRequest *req)
{
    if (req->action_case == DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_PUSH)
        return req->push->destination;
    const Decant__V1alpha1__ChainExport *chain = dc_request_get_chain(req);

    return chain ? chain->destination : NULL;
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
    if (req->action_case == DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_LIVE_CHAIN &&
        (!req->remote || req->remote->mode == DECANT__V1ALPHA1__VOLUME_MODE__BLOCK))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "live_chain: expected a reader pod with a Filesystem volume");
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
         !dc_request_http_url(to->bucket)[0]))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "expected serve, or push or chain with a bucket or registry as destination");
    if (to->kind_case != DECANT__V1ALPHA1__DESTINATION__KIND_BUCKET &&
        (dc_request_get_chain(req) || req->push->read_back))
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

static int convert_fill(struct dc_request *r, const struct dc_address_policy *policy,
                        struct dc_err *err)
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
    if (dc_request_source(msg->source, msg->content_type, policy, &r->source, &r->storage,
                          err) != 0)
        return -1;
    take_source_credentials(r, msg->source);
    return 0;
}

static int convert_export(struct dc_request *r, const struct dc_address_policy *policy,
                          struct dc_err *err)
{
    const Decant__V1alpha1__Destination *to = get_destination(r->export);

    r->kind = DC_JOB_EXPORT;
    r->id = r->export->export_id;
    r->generation = r->export->generation;
    r->claim = r->export->claim;
    if (r->export->volume && convert_source_volume(r, r->export->volume, err) != 0)
        return -1;
    if (to && to->kind_case == DECANT__V1ALPHA1__DESTINATION__KIND_BUCKET)
        take_credentials(&r->credentials[0], to->bucket);
    if (to && dc_request_destination(to, policy, &r->destination, &r->storage, err) != 0)
        return dc_wrap(err, "StartExport: destination");
    return 0;
}

static void request_free_at(struct dc_request **r)
{
    dc_request_free(*r);
}

int dc_request_new(const Decant__V1alpha1__StartFillRequest *req, bool local,
                   const struct dc_address_policy *policy, struct dc_request **ret,
                   struct dc_err *err)
{
    if (check_fill(req, local, err) != 0)
        return dc_wrap(err, "StartFill");
    DC_AUTO(request_free_at) struct dc_request *r = calloc(1, sizeof *r);
    if (r)
        r->msg = dc_msg_copy(&req->base);
    if (!r || !r->msg)
        return dc_fail(err, DC_NO_MEMORY, 0, "request");
    if (convert_fill(r, policy, err) != 0)
        return -1;
    *ret = dc_steal(r);
    return 0;
}

int dc_request_new_export(const Decant__V1alpha1__StartExportRequest *req, bool local,
                          const struct dc_address_policy *policy, struct dc_request **ret,
                          struct dc_err *err)
{
    if (check_export(req, local, err) != 0)
        return dc_wrap(err, "StartExport");
    DC_AUTO(request_free_at) struct dc_request *r = calloc(1, sizeof *r);
    if (r)
        r->export = dc_msg_copy(&req->base);
    if (!r || !r->export)
        return dc_fail(err, DC_NO_MEMORY, 0, "request");
    if (convert_export(r, policy, err) != 0)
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
    dc_packed_done(&r->storage);
    free(r);
}

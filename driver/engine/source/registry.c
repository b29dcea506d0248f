// SPDX-License-Identifier: Apache-2.0
/*
 * source/registry.c - streams the disk from a container image.
 *
 * The source first resolves the tag to a digest, selects the platform's manifest and fetches
 * the config. It then streams each layer's tar archive once, from the top down, and delivers
 * the disk as it arrives. The rest of that layer and the lower layers are read before
 * DC_PULL_END, so the fill succeeds only if all digests match and there is no second disk.
 *
 * In an OCI artifact, the selected layer is the disk itself.
 *
 * The validator is the digest that the tag resolved to. A caller that passes it later gets the
 * same image, even if the tag has moved.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "location/source_kinds.h"
#include "location/spec_fields.h"
#include "registry/client.h"
#include "registry/manifest.h"
#include "source/disk_search.h"
#include "source/oci_archive.h"
#include "source/registry_layer.h"
#include "source/source.h"

/* --- The image --- */

#define PIECE_BYTES (64 * DC_KIB) /* Read size for layer data other than the disk. */
/* Yield to the event loop after this many steps without disk data. */
#define STEPS_BEFORE_YIELD 32

enum registry_state { REGISTRY_RESOLVING, REGISTRY_READING, REGISTRY_ENDED, REGISTRY_FAILED };
enum registry_step { STEP_VERSION, STEP_CHOICES, STEP_PLATFORM, STEP_CONFIG };

struct source_registry {
    struct dc_source src;
    struct dc_loop *loop;
    struct dc_waker waker;
    struct dc_source_copy spec;
    struct dc_source_options options;
    struct dc_reference image;
    char expected[DC_OCI_DIGEST]; /* Copy of `options.validator`, or "" for any version. */
    struct dc_http *http;
    bool owns_http;
    struct dc_registry_client *client; /* NULL if the image is in a local archive. */
    struct oci_archive *archive;       /* NULL if the image is in a registry. */
    bool listed;                       /* The archive's index.json has been read. */
    struct dc_loop_timer yield_timer;  /* Resumes reading after yielding to the event loop. */

    enum registry_state state;
    enum registry_step step;
    struct dc_err err; /* Valid in REGISTRY_FAILED. */
    /*
     * The manifests that match the platform. STEP_CHOICES fetches each to learn its disk's
     * name.
     */
    struct dc_oci_choices choices;
    size_t described;
    struct dc_oci_manifest manifest;

    size_t below; /* Number of layers below the open one. */
    struct registry_layer layer;
    struct dc_tar tar;
    struct dc_disk_search search;
    bool in_disk;       /* The current tar entry is the disk. */
    uint64_t head_left; /* Bytes left to deliver in a probe. */
    char *piece;        /* Holds `len` bytes of the layer, of which `at` are consumed. */
    size_t at, len;
};

static void registry_wake(struct source_registry *s)
{
    s->waker.wake(s->waker.arg);
}

static void registry_fail(struct source_registry *s, const struct dc_err *err)
{
    s->state = REGISTRY_FAILED;
    s->err = *err;
}

/* --- Layers --- */

static int open_download(struct source_registry *s, const char *digest, struct dc_source **ret,
                         struct dc_err *err)
{
    struct dc_source_spec spec = s->spec.spec;
    struct dc_source_options options = s->options;

    dc_autofree char *url = dc_registry_blob_url(&s->image, digest);
    if (!url)
        return dc_fail(err, DC_NO_MEMORY, 0, "url of a layer");
    spec.kind = DC_SOURCE_HTTP;
    spec.url = url;
    options.registry = s->client;
    options.http = s->http;
    options.validator = NULL;
    options.head_bytes = 0;
    return dc_source_http_open(s->loop, &spec, &options, s->waker, ret, err);
}

/* Opens the next lower layer. */
static int open_layer(struct source_registry *s, bool as_it_is, struct dc_err *err)
{
    const struct dc_oci_blob *blob = &s->manifest.layers[--s->below];
    struct dc_source *source = NULL;
    int rc = s->archive ? oci_archive_open_blob(s->archive, blob->digest, &source, err)
                        : open_download(s, blob->digest, &source, err);

    return rc == 0 ? registry_layer_open(&s->layer, s->loop, source, &s->options, s->waker,
                                         blob, as_it_is, err)
                   : -1;
}

/* Closes the finished layer, then opens the next one or ends the search. */
static int next_layer(struct source_registry *s, struct dc_err *err)
{
    char image[DC_REFERENCE_TEXT];

    if (!dc_tar_is_complete(&s->tar))
        return dc_fail(err, DC_CORRUPT, 0, "a layer of the image ends inside %.200s",
                       s->tar.path[0] ? s->tar.path : "its tar archive");
    dc_tar_done(&s->tar);
    dc_disk_search_next_layer(&s->search);
    s->src.retries += s->layer.source->retries;
    registry_layer_close(&s->layer);
    if (s->below > 0 && !dc_disk_search_is_over(&s->search))
        return open_layer(s, false, err);
    if (dc_disk_search_end(&s->search, dc_reference_text(&s->image, image), err) != 0)
        return -1;
    s->state = REGISTRY_ENDED;
    return 0;
}

static int begin_disk(struct source_registry *s, struct dc_err *err)
{
    if (s->tar.left == 0)
        return dc_fail(err, DC_UNSUPPORTED, 0, "%s in the image is empty; expected a disk",
                       s->search.found);
    s->in_disk = true;
    s->src.has_info = true;
    s->src.info.served_bytes = s->tar.left;
    return 0;
}

/* Refills `s->piece` from the layer. */
static enum dc_pull read_piece(struct source_registry *s, struct dc_err *err)
{
    struct dc_span piece = {.buf = s->piece, .cap = PIECE_BYTES};
    enum dc_pull got = registry_layer_pull(&s->layer, &piece, err);

    s->at = 0;
    s->len = got == DC_PULL_SPAN ? (size_t)piece.len : 0;
    return got;
}

/*
 * Parses the buffered tar data up to the next entry, and checks whether that entry is the disk.
 */
static int read_entries(struct source_registry *s, struct dc_err *err)
{
    size_t used = 0;
    bool disk = false;
    enum dc_tar_event is = dc_tar_read(&s->tar, s->piece + s->at, s->len - s->at, &used, err);

    s->at += used;
    if (is == DC_TAR_FAIL)
        return -1;
    if (is == DC_TAR_ENTRY &&
        dc_disk_search_entry(&s->search, s->tar.path, s->tar.type, &disk, err) != 0)
        return -1;
    return disk ? begin_disk(s, err) : 0;
}

/* Delivers disk data, first from `s->piece` and then directly into the caller's buffer. */
static enum dc_pull deliver_disk_data(struct source_registry *s, struct dc_span *span,
                                      struct dc_err *err)
{
    uint64_t most = DC_MIN(DC_MIN(s->tar.left, (uint64_t)span->cap), s->head_left);
    struct dc_span direct = {.buf = span->buf, .cap = (size_t)most};

    if (s->at < s->len) {
        direct.len = DC_MIN(most, (uint64_t)(s->len - s->at));
        memcpy(span->buf, s->piece + s->at, (size_t)direct.len);
        s->at += (size_t)direct.len;
    } else {
        enum dc_pull got = registry_layer_pull(&s->layer, &direct, err);

        if (got == DC_PULL_END)
            (void)dc_fail(err, DC_CORRUPT, 0, "a layer of the image ends inside %s",
                          s->search.found);
        if (got != DC_PULL_SPAN)
            return got == DC_PULL_END ? DC_PULL_FAIL : got;
    }
    span->kind = DC_SPAN_DATA;
    span->off = s->src.pulled;
    span->len = direct.len;
    s->tar.left -= direct.len;
    s->head_left -= direct.len;
    s->src.pulled += direct.len;
    return DC_PULL_SPAN;
}

/*
 * Advances through the layer. DC_PULL_SPAN with length 0 means progress without any disk data.
 */
static enum dc_pull read_layer(struct source_registry *s, struct dc_span *span,
                               struct dc_err *err)
{
    enum dc_pull got = DC_PULL_SPAN;

    span->len = 0;
    if (s->in_disk && s->head_left == 0)
        return DC_PULL_END;
    if (s->in_disk && s->tar.left > 0)
        return deliver_disk_data(s, span, err);
    s->in_disk = false;
    if (s->at == s->len)
        got = read_piece(s, err);
    if (got == DC_PULL_END)
        return next_layer(s, err) == 0 ? DC_PULL_SPAN : DC_PULL_FAIL;
    if (got != DC_PULL_SPAN)
        return got;
    return read_entries(s, err) == 0 ? DC_PULL_SPAN : DC_PULL_FAIL;
}

static void on_yield_timer(struct dc_loop_timer *t)
{
    registry_wake(dc_container_of(t, struct source_registry, yield_timer));
}

static const char *get_wait_reason(const struct source_registry *s)
{
    if (s->layer.source)
        return s->layer.source->wait_reason;
    return s->client ? dc_registry_wait_reason(s->client) : "";
}

static enum dc_pull registry_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct source_registry *s = (struct source_registry *)st;
    unsigned pieces = 0;

    while (s->state == REGISTRY_READING) {
        enum dc_pull got = read_layer(s, span, err);

        /*
         * Access worked earlier in this layer, so the token has expired. Make the error
         * retryable, since a retry gets a new token.
         */
        if (got == DC_PULL_FAIL && err->kind == DC_DENIED && s->layer.source->pulled > 0)
            err->kind = DC_REMOTE;
        if (got == DC_PULL_FAIL)
            registry_fail(s, err);
        (void)snprintf(s->src.wait_reason, sizeof s->src.wait_reason, "%s", get_wait_reason(s));
        if (got != DC_PULL_SPAN || span->len > 0)
            return got;
        if (++pieces == STEPS_BEFORE_YIELD) {
            dc_loop_timer_arm(s->loop, &s->yield_timer, 0);
            return DC_PULL_WAIT;
        }
    }
    if (s->state == REGISTRY_FAILED) {
        *err = s->err;
        return DC_PULL_FAIL;
    }
    (void)snprintf(s->src.wait_reason, sizeof s->src.wait_reason, "%s", get_wait_reason(s));
    return s->state == REGISTRY_ENDED ? DC_PULL_END : DC_PULL_WAIT;
}

/* --- Resolving the image reference --- */

static int handle_document(struct source_registry *s, const json_t *document,
                           const char *digest, struct dc_err *err);

static int get_document(struct source_registry *s, bool manifest, const char *version,
                        struct dc_err *err)
{
    dc_autojson json_t *document = NULL;
    char digest[DC_OCI_DIGEST];

    if (!s->archive)
        return manifest ? dc_registry_get_manifest(s->client, version, err)
                        : dc_registry_get_config(s->client, version, err);
    return oci_archive_get(s->archive, version, &document, digest, err) == 0
               ? handle_document(s, document, digest, err)
               : -1;
}

static int check_version(struct source_registry *s, const char *digest, struct dc_err *err)
{
    char image[DC_REFERENCE_TEXT];

    if (s->expected[0] && strcmp(s->expected, digest) != 0)
        return dc_fail(err, DC_CHANGED, 0, "%s has changed: it was %.71s and is %.71s",
                       dc_reference_text(&s->image, image), s->expected, digest);
    (void)snprintf(s->src.info.validator, sizeof s->src.info.validator, "%s", digest);
    (void)snprintf(s->src.version, sizeof s->src.version, "%s", digest);
    return 0;
}

/* Selects the tagged image from an archive's index.json. */
static int handle_archive_index(struct source_registry *s, const json_t *index,
                                struct dc_err *err)
{
    struct dc_oci_blob image;

    s->listed = true;
    return dc_oci_choose_tag(index, s->image.tag, &image, err) == 0
               ? get_document(s, true, image.digest, err)
               : -1;
}

static int handle_image_index(struct source_registry *s, const json_t *index,
                              struct dc_err *err)
{
    char platform[DC_PLATFORM];

    if (s->step != STEP_VERSION)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the image has nested indexes, which are not supported");
    (void)snprintf(platform, sizeof platform, "%s", s->image.platform);
    if (!platform[0])
        dc_get_host_platform(platform);
    if (dc_oci_choose_by_platform(index, platform, &s->choices, err) != 0)
        return -1;
    s->step = s->choices.n > 1 ? STEP_CHOICES : STEP_PLATFORM;
    return get_document(s, true, s->choices.item[0].digest, err);
}

static int handle_candidate_manifest(struct source_registry *s, struct dc_err *err)
{
    size_t next = s->described + 1;

    dc_oci_choice_describe(&s->choices.item[s->described++], &s->manifest, s->image.disk);
    dc_oci_manifest_done(&s->manifest);
    if (next == s->choices.n) {
        if (dc_oci_choose_by_disk_name(&s->choices, s->image.disk, &next, err) != 0)
            return -1;
        s->step = STEP_PLATFORM;
    }
    return get_document(s, true, s->choices.item[next].digest, err);
}

static int begin_artifact(struct source_registry *s, struct dc_err *err)
{
    size_t i = 0;

    if (dc_oci_choose_disk(&s->manifest, s->image.disk, &i, err) != 0)
        return -1;
    s->state = REGISTRY_READING;
    s->below = i + 1;
    if (open_layer(s, true, err) != 0)
        return -1;
    s->below = 0;
    s->tar.left = s->layer.blob->bytes;
    (void)snprintf(s->search.found, sizeof s->search.found, "the disk %s", s->layer.blob->name);
    return begin_disk(s, err);
}

static int begin_layers(struct source_registry *s, struct dc_err *err)
{
    s->state = REGISTRY_READING;
    s->below = s->manifest.n;
    return open_layer(s, false, err);
}

static int handle_document(struct source_registry *s, const json_t *document,
                           const char *digest, struct dc_err *err)
{
    enum dc_oci_kind kind = DC_OCI_MANIFEST;

    if (s->archive && !s->listed)
        return handle_archive_index(s, document, err);
    if (s->step == STEP_CONFIG)
        dc_oci_claim_labels(document, s->src.info.labels, sizeof s->src.info.labels);
    if (s->step == STEP_CONFIG)
        return dc_oci_config_check(document, s->image.platform, err) == 0 ? begin_layers(s, err)
                                                                          : -1;
    if ((s->step == STEP_VERSION && check_version(s, digest, err) != 0) ||
        dc_oci_detect_document_kind(document, &kind, err) != 0)
        return -1;
    if (kind == DC_OCI_INDEX)
        return handle_image_index(s, document, err);
    if (dc_oci_manifest_parse(document, &s->manifest, err) != 0)
        return -1;
    if (s->step == STEP_CHOICES)
        return handle_candidate_manifest(s, err);
    s->step = STEP_CONFIG;
    return s->manifest.config.digest[0] ? get_document(s, false, s->manifest.config.digest, err)
                                        : begin_artifact(s, err);
}

static void on_document(void *arg, const json_t *document, const char *digest,
                        const struct dc_err *err)
{
    struct source_registry *s = arg;
    struct dc_err why = *err;

    /* The expected digest is gone, but the tag may point to a newer image. */
    if (why.kind == DC_NOT_FOUND && s->step == STEP_VERSION && s->expected[0])
        why.kind = DC_CHANGED;
    if (why.kind != DC_OK || handle_document(s, document, digest, &why) != 0)
        registry_fail(s, &why);
    if (s->state != REGISTRY_RESOLVING)
        registry_wake(s);
}

/* --- The stage --- */

static void registry_close(struct dc_stage *st)
{
    struct source_registry *s = (struct source_registry *)st;

    dc_loop_timer_disarm(s->loop, &s->yield_timer);
    registry_layer_close(&s->layer);
    dc_registry_client_free(s->client);
    if (s->owns_http)
        dc_http_free(s->http);
    oci_archive_close(s->archive);
    dc_oci_manifest_done(&s->manifest);
    dc_disk_search_done(&s->search);
    dc_tar_done(&s->tar);
    dc_source_copy_done(&s->spec);
    free(s->piece);
    free(s);
}

static const struct dc_stage_ops registry_ops = {
    .name = "registry",
    .pull = registry_pull,
    .close = registry_close,
};

static void registry_close_at(struct source_registry **s)
{
    if (*s)
        registry_close(&(*s)->src.st);
}

static int open_archive(struct source_registry *s, struct dc_err *err)
{
    dc_autofree char *path = NULL;

    if (dc_reference_parse_archive(s->spec.spec.url, &path, &s->image, err) != 0 ||
        oci_archive_open(path, &s->archive, err) != 0)
        return -1;
    return get_document(s, true, "", err);
}

static int connect_registry(struct source_registry *s, struct dc_err *err)
{
    const struct dc_source_spec *spec = &s->spec.spec;
    const struct dc_registry_access access = {.image = &s->image,
                                              .user = spec->user,
                                              .password = spec->password,
                                              .ca_pem = spec->ca_pem,
                                              .insecure = spec->insecure,
                                              .max_tries = s->options.max_tries,
                                              .backoff = s->options.backoff};
    const struct dc_registry_events ev = {.done = on_document, .arg = s};

    if (dc_reference_parse_source(spec->url, &s->image, err) != 0)
        return -1;
    s->http = s->options.http;
    s->owns_http = !s->http;
    if (s->owns_http && dc_http_new(s->loop, &s->http, err) != 0)
        return -1;
    dc_http_set_rate_limit(s->http, spec->bytes_per_s);
    if (dc_http_apply_network_settings(s->http, spec, err) != 0 ||
        dc_registry_client_new(s->loop, s->http, &access, &ev, &s->client, err) != 0)
        return -1;
    const char *version = s->image.digest[0] ? s->image.digest
                          : s->expected[0]   ? s->expected
                                             : s->image.tag;
    return dc_registry_get_manifest(s->client, version, err);
}

int dc_source_registry_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                            const struct dc_source_options *options, struct dc_waker waker,
                            struct dc_source **ret, struct dc_err *err)
{
    DC_AUTO(registry_close_at) struct source_registry *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "registry source");
    *s = (struct source_registry){.src.st.ops = &registry_ops,
                                  .loop = loop,
                                  .waker = waker,
                                  .options = *options,
                                  .yield_timer.fire = on_yield_timer,
                                  .head_left =
                                      options->head_bytes ? options->head_bytes : UINT64_MAX,
                                  .piece = malloc(PIECE_BYTES)};
    if (!s->piece)
        return dc_fail(err, DC_NO_MEMORY, 0, "registry source");
    if (options->validator && dc_oci_digest_valid(options->validator))
        (void)snprintf(s->expected, sizeof s->expected, "%s", options->validator);
    s->options.validator = NULL;
    if (options->head_bytes > 0) /* The caller of a probe does its own retries. */
        s->options.max_tries = 0;
    s->search.wanted = s->image.disk;
    if (dc_source_copy_make(spec, &s->spec, err) != 0 ||
        (dc_source_has_trait(spec, DC_TRAIT_PATH) ? open_archive(s, err)
                                                  : connect_registry(s, err)) != 0)
        return -1;
    *ret = &dc_steal(s)->src;
    return 0;
}

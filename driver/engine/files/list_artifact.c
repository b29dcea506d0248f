// SPDX-License-Identifier: Apache-2.0
/*
 * files/list_artifact.c - lists the files of an OCI artifact, or the layers of a container
 * image.
 *
 * ORAS stores the path in org.opencontainers.image.title, and labels a plain file as a tar. A
 * directory is a real tar, marked with io.deis.oras.content.unpack. ModelPack, KitOps and
 * Docker store the path in org.cncf.model.filepath and use accurate media types. Their tars
 * contain full paths, so the annotation is only descriptive.
 *
 * Instead of listing pages, this lister fetches the start and end of each uncompressed tar, to
 * see whether it holds a single file (files/single_file_tar.h).
 */
#include <stdio.h>
#include <string.h>

#include "archive/entry_path.h"
#include "base/err.h"
#include "base/num.h"
#include "base/text/text.h"
#include "files/lister.h"
#include "registry/client.h"
#include "registry/manifest.h"

#define VENDOR    "application/vnd."
#define OCI_LAYER VENDOR "oci.image.layer.v1.tar"
/*
 * Limit on tars checked for a single file. Each costs two requests and keeps its header in
 * memory. Further ones are unpacked normally.
 */
#define TARS_MAX 1024

struct plain_tar {
    struct dc_oci_blob blob;
    struct file_frame frame;
};

struct artifact_lister {
    struct lister l;
    struct dc_reference image;
    struct dc_registry_client *client;
    json_t *manifest;     /* Kept while the config is fetched. */
    bool checks_platform; /* No index has selected the platform, so check it in the config. */
    /* NULL, or TARS_MAX entries. A listed file's `version` is its index here. */
    struct plain_tar *tars;
    size_t n_tars, at;        /* Number of tars, and index of the one being inspected. */
    struct single_file found; /* The file found in the current tar. */
};

static struct artifact_lister *artifact_of(struct lister *l)
{
    return (struct artifact_lister *)(void *)l;
}

static const char *get_annotation(const json_t *layer, const char *key)
{
    return json_string_value(json_object_get(json_object_get(layer, "annotations"), key));
}

static const char *get_model_path(const json_t *layer)
{
    const char *path = get_annotation(layer, "org.cncf.model.filepath");

    return path ? path : get_annotation(layer, "org.cnai.model.filepath");
}

static const char *get_name(const json_t *layer)
{
    const char *path = get_model_path(layer);

    return path ? path : get_annotation(layer, "org.opencontainers.image.title");
}

static bool is_model_layer(const json_t *layer, const char *type)
{
    static const char *const tools[] = {VENDOR "cncf.model.", VENDOR "cnai.model.",
                                        VENDOR "kitops.", VENDOR "docker.ai."};

    for (size_t i = 0; i < DC_LEN(tools); i++)
        if (dc_starts_with(type, tools[i]))
            return true;
    return get_model_path(layer) && strcmp(type, OCI_LAYER) != 0;
}

static bool is_archive(const json_t *layer)
{
    const char *type = dc_json_text_or_empty(layer, "mediaType"), *name = get_name(layer);
    const char *unpack = get_annotation(layer, "io.deis.oras.content.unpack");

    if (!name || is_model_layer(layer, type))
        return strstr(type, ".tar") != NULL;
    if (unpack)
        return strcmp(unpack, "true") == 0;
    /* The ORAS Python client marks a directory only by this media type. */
    return strcmp(type, OCI_LAYER "+gzip") == 0 && !dc_ends_with(name, "gz") &&
           !dc_ends_with(name, ".tar");
}

static bool has_unnamed_layer(const json_t *manifest)
{
    const json_t *layer;
    size_t i;

    json_array_foreach (json_object_get(manifest, "layers"), i, layer)
        if (!get_name(layer))
            return true;
    return false;
}

static bool has_image_config(const json_t *manifest)
{
    return strstr(dc_json_text_or_empty(manifest, "config.mediaType"), ".image.") != NULL;
}

/*
 * Returns true for a real container image. Tools that push files may add an image config, and
 * image layers may have names, but only a real image's config lists its layers. `config` is
 * NULL if it was not fetched.
 */
static bool is_image(const json_t *manifest, const json_t *config)
{
    return has_image_config(manifest) &&
           (has_unnamed_layer(manifest) ||
            json_array_size(dc_json_at(config, "rootfs.diff_ids")) ==
                json_array_size(json_object_get(manifest, "layers")));
}

/* --- Tars with one file --- */

static void request_tar_range(struct artifact_lister *a, uint64_t at, uint64_t bytes)
{
    const struct dc_oci_blob *blob = &a->tars[a->at].blob;

    a->l.part = (struct file_part){
        {.size = blob->bytes, .version = "", .digest = blob->digest}, at, bytes};
}

static void inspect_next_tar(struct artifact_lister *a)
{
    a->l.ended = a->at == a->n_tars;
    if (!a->l.ended)
        request_tar_range(a, 0, DC_MIN(a->tars[a->at].blob.bytes, (uint64_t)SINGLE_TAIL_MAX));
}

static int list_tar(struct artifact_lister *a, bool is_single, struct dc_err *err)
{
    const struct dc_oci_blob *blob = &a->tars[a->at].blob;
    char version[24];
    const struct file_entry e = {.size = a->found.size,
                                 .path = a->found.path,
                                 .version = version,
                                 .digest = blob->digest};

    (void)snprintf(version, sizeof version, "%zu", a->at++);
    inspect_next_tar(a);
    return is_single ? file_list_add(a->l.list, &e, err)
                     : file_list_add_archive(a->l.list, blob->name[0] ? blob->name : NULL,
                                             blob->digest, blob->bytes, err);
}

static int handle_tar_range(struct lister *l, char *page, struct dc_err *err)
{
    struct artifact_lister *a = artifact_of(l);
    struct plain_tar *tar = &a->tars[a->at];
    const size_t len = l->text.len;

    if (len != l->part.bytes)
        return dc_fail(err, DC_REMOTE, 0, "a layer is shorter than the manifest specifies");
    if (!tar->frame.head) {
        if (!single_file_find(page, len, tar->blob.bytes, &a->found))
            return list_tar(a, false, err);
        tar->frame = a->found.frame;
        tar->frame.head = malloc(tar->frame.head_len);
        if (!tar->frame.head)
            return dc_fail(err, DC_NO_MEMORY, 0, "list of layers");
        memcpy(tar->frame.head, page, tar->frame.head_len);
    }
    const size_t tail = tar->frame.tail_len;
    if (tail == 0 || l->part.at + len == tar->blob.bytes)
        return list_tar(a, dc_all_zero(page + len - tail, tail), err);
    request_tar_range(a, tar->blob.bytes - tail, tail);
    return 0;
}

/*
 * Makes a 401 retryable. The manifest was readable, so the token has expired and a retry will
 * get a new one.
 */
static void adjust_layer_error(struct dc_err *err)
{
    if (dc_err_http_status(err) == 401)
        err->kind = DC_REMOTE;
}

/*
 * Handles a failure to inspect a tar. If range requests fail, lists the remaining tars as
 * ordinary archives.
 */
static void handle_tar_range_error(struct lister *l, struct dc_err *err)
{
    struct artifact_lister *a = artifact_of(l);
    char show[ENTRY_PATH_SHOW];

    if (l->has_page)
        return;
    if (l->failed_at_range) {
        dc_err_clear(err);
        while (!l->ended && err->kind == DC_OK)
            (void)list_tar(a, false, err);
        return;
    }
    const struct dc_oci_blob *blob = &a->tars[a->at].blob;
    adjust_layer_error(err);
    (void)dc_wrap(err, "layer %s",
                  entry_path_show(blob->name[0] ? blob->name : blob->digest, show));
}

static const struct file_frame *find_frame(struct lister *l, const struct file_entry *e)
{
    uint64_t i = 0;

    return e->version && dc_parse_u64(e->version, &i) ? &artifact_of(l)->tars[i].frame : NULL;
}

static int add_tar(struct artifact_lister *a, const struct file_entry *e, struct dc_err *err)
{
    if (!a->tars)
        a->tars = calloc(TARS_MAX, sizeof *a->tars);
    if (!a->tars)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of layers");
    struct dc_oci_blob *blob = &a->tars[a->n_tars++].blob;
    blob->bytes = e->size;
    (void)snprintf(blob->digest, sizeof blob->digest, "%s", e->digest);
    (void)snprintf(blob->name, sizeof blob->name, "%s", e->path ? e->path : "");
    return 0;
}

/* --- The manifest --- */

static bool may_hold_single_file(const struct artifact_lister *a, const json_t *layer)
{
    return dc_ends_with(dc_json_text_or_empty(layer, "mediaType"), ".tar") &&
           dc_json_int(layer, "size") > 0 && a->n_tars < TARS_MAX &&
           !file_list_excludes_archive(a->l.list, get_name(layer));
}

static int add_layer(struct artifact_lister *a, const json_t *layer, struct dc_err *err)
{
    struct file_list *list = a->l.list;
    const char *type = dc_json_text_or_empty(layer, "mediaType");
    const struct file_entry e = {.size = (uint64_t)dc_json_int(layer, "size"),
                                 .path = list->is_image ? NULL : get_name(layer),
                                 .version = "",
                                 .digest = dc_json_text_or_empty(layer, "digest")};
    char show[ENTRY_PATH_SHOW];

    if (dc_starts_with(type, VENDOR "ollama."))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the artifact is an Ollama model, whose layers have no file names; use "
                       "ollama pull, or import the model's GGUF file from a hub or a bucket");
    if (!dc_oci_digest_valid(e.digest))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the layer \"%s\" has no digest with sha256 or sha512",
                       entry_path_show(e.path ? e.path : e.digest, show));
    list->has_tar_layers |= list->is_image || is_archive(layer);
    if (!list->is_image && is_archive(layer) && may_hold_single_file(a, layer))
        return add_tar(a, &e, err);
    if (list->is_image || is_archive(layer))
        return file_list_add_archive(list, e.path, e.digest, e.size, err);
    if (!e.path)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the artifact has a layer of type \"%s\" without a file name; expected "
                       "a tar archive, or a named file as oras push creates it",
                       entry_path_show(type, show));
    return file_list_add(list, &e, err);
}

static int handle_index(struct artifact_lister *a, const json_t *index, struct dc_err *err)
{
    struct dc_oci_choices choices;
    char platform[DC_PLATFORM];

    (void)snprintf(platform, sizeof platform, "%s", a->image.platform);
    if (!platform[0])
        dc_get_host_platform(platform);
    if (dc_oci_choose_by_platform(index, platform, &choices, err) != 0)
        return -1;
    if (choices.n > 1 || a->l.pages > 1)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the index has several artifacts; select one by its digest");
    return dc_registry_get_manifest(a->client, choices.item[0].digest, err);
}

static int add_layers(struct artifact_lister *a, const json_t *manifest, const json_t *config,
                      struct dc_err *err)
{
    const json_t *layer;
    size_t i;

    a->l.list->is_image = is_image(manifest, config);
    if (a->l.list->is_image && config && a->checks_platform &&
        dc_oci_platform_check(config, a->image.platform, err) != 0)
        return -1;
    json_array_foreach (json_object_get(manifest, "layers"), i, layer)
        if (add_layer(a, layer, err) != 0)
            return -1;
    inspect_next_tar(a);
    return 0;
}

static int handle_manifest(struct artifact_lister *a, const json_t *document,
                           const char *digest, struct dc_err *err)
{
    enum dc_oci_kind kind = DC_OCI_MANIFEST;
    const char *config = dc_json_text_or_empty(document, "config.digest");

    if (a->l.pages++ == 0)
        (void)snprintf(a->l.version, sizeof a->l.version, "%s", digest);
    if (dc_oci_detect_document_kind(document, &kind, err) != 0)
        return -1;
    if (kind == DC_OCI_INDEX)
        return handle_index(a, document, err);
    a->checks_platform = a->image.platform[0] && a->l.pages == 1;
    /* A placeholder config is empty or "{}". */
    if (!has_image_config(document) || !dc_oci_digest_valid(config) ||
        dc_json_int(document, "config.size") <= 2 ||
        (has_unnamed_layer(document) && !a->checks_platform))
        return add_layers(a, document, NULL, err);
    a->manifest = json_deep_copy(document);
    return a->manifest ? dc_registry_get_config(a->client, config, err)
                       : dc_fail(err, DC_NO_MEMORY, 0, "manifest");
}

static void on_manifest(void *arg, const json_t *document, const char *digest,
                        const struct dc_err *err)
{
    struct artifact_lister *a = arg;

    a->l.err = *err;
    if (err->kind == DC_NOT_FOUND && a->l.access.version)
        a->l.err.kind = DC_CHANGED; /* The expected digest is gone. */
    if (err->kind == DC_OK && a->manifest)
        (void)add_layers(a, a->manifest, document, &a->l.err);
    else if (err->kind == DC_OK)
        (void)handle_manifest(a, document, digest, &a->l.err);
    a->l.access.waker.wake(a->l.access.waker.arg);
}

static void locate_layer(struct lister *l, const struct file_entry *e, struct file_address *ret)
{
    ret->url = dc_registry_blob_url(&artifact_of(l)->image, e->digest);
    ret->registry = artifact_of(l)->client;
}

static void close_artifact(struct lister *l)
{
    struct artifact_lister *a = artifact_of(l);

    dc_registry_client_free(a->client);
    json_decref(a->manifest);
    for (size_t i = 0; i < a->n_tars; i++)
        free(a->tars[i].frame.head);
    free(a->tars);
}

static const struct lister_ops artifact_ops = {
    .handle_page = handle_tar_range,
    .handle_page_error = handle_tar_range_error,
    .locate = locate_layer,
    .find_frame = find_frame,
    .explain_file = adjust_layer_error,
    .close = close_artifact,
};

int lister_open_artifact(const struct lister_access *access, struct file_list *list,
                         struct lister **ret, struct dc_err *err)
{
    DC_AUTO(lister_close_at)
    struct lister *l = lister_new(sizeof(struct artifact_lister), &artifact_ops, access, list);
    const struct dc_source_spec *spec = access->spec;

    if (!l)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    struct artifact_lister *a = artifact_of(l);
    const struct dc_registry_access registry = {.image = &a->image,
                                                .user = spec->user,
                                                .password = spec->password,
                                                .ca_pem = spec->ca_pem,
                                                .insecure = spec->insecure,
                                                .max_tries = access->first_tries,
                                                .backoff = access->options.backoff};
    const struct dc_registry_events events = {.done = on_manifest, .arg = a};
    if (dc_reference_parse_source(spec->url, &a->image, err) != 0 ||
        dc_registry_client_new(access->loop, access->http, &registry, &events, &a->client,
                               err) != 0)
        return -1;
    const char *wanted = a->image.digest[0] ? a->image.digest : a->image.tag;
    if (access->version && dc_oci_digest_valid(access->version) && !a->image.digest[0])
        wanted = access->version;
    if (dc_registry_get_manifest(a->client, wanted, err) != 0)
        return -1;
    *ret = dc_steal(l);
    return 0;
}

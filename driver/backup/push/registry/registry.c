// SPDX-License-Identifier: Apache-2.0
/*
 * push/registry/registry.c - uploads a disk to a container registry as a KubeVirt
 * containerDisk: first the layer in chunks, then the config, then the manifest.
 *
 * See "Pushing a blob in chunks" in the OCI distribution specification, and "Image
 * Configuration" in the image specification. The registry verifies the layer's digest. After a
 * broken connection, some registries report how much they received. With others, the layer
 * upload restarts.
 *
 * Chunk support varies: ghcr.io responds with 416 above 4 MiB, and Google's registry accepts
 * only one chunk. The chunk size is therefore reduced step by step. As a last resort the layer
 * is generated twice, once for its digest and once to send it in a single request ("Pushing a
 * blob monolithically").
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/text/json.h"
#include "decant/cleanup.h"
#include "push/disk_file.h"
#include "push/part_reader.h"
#include "push/push.h"
#include "push/registry/registry_call.h"
#include "registry/manifest.h"

/*
 * The image's only layer is a gzipped tar archive that contains disk/NAME.
 *
 * KubeVirt's user guide ("containerDisk") requires a raw or qcow2 file in /disk that UID 107
 * can read.
 */

#define DC_LAYER_HEAD 1024 /* Size of the tar headers for the directory and the file. */

struct dc_disk_layer {
    struct dc_disk_file file;
    const char *name;
    char head[DC_LAYER_HEAD];
    uint64_t at, size;        /* Position in the tar archive, and its size (0 until known). */
    struct dc_digest *digest; /* Digest of the uncompressed tar archive. */
    char *plain, *packed;
    size_t packed_len, packed_used;
};

#define BLOCK 512u
#define END   (2u * BLOCK)
#define QEMU  "0000153"    /* UID and GID 107, in octal. */
#define LARGE (1ull << 33) /* The smallest size that does not fit into 11 octal digits. */

/*
 * A tar header (POSIX.1-2017 pax, "ustar Interchange Format"). GNU's magic is used, to allow
 * binary sizes.
 */
struct header {
    char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], checksum[8], type, link[100];
    char magic[8], user[32], group[32], device[16], prefix[155], padding[12];
};
_Static_assert(sizeof(struct header) == BLOCK, "a header is a block");

static void set_size(char field[12], uint64_t size)
{
    char digits[13];

    if (size < LARGE) {
        (void)snprintf(digits, sizeof digits, "%011llo", (unsigned long long)size);
        memcpy(field, digits, 12);
        return;
    }
    field[0] = '\x80';
    for (unsigned i = 11; i > 0; i--, size >>= 8)
        field[i] = (char)(size & 0xff);
}

static void make_header(char to[BLOCK], const char *name, const char *mode, char type,
                        uint64_t size)
{
    struct header h = {.uid = QEMU, .gid = QEMU, .mtime = "00000000000", .type = type};
    const unsigned char *bytes = (const unsigned char *)&h;
    unsigned sum = 0;

    (void)snprintf(h.name, sizeof h.name, "%s", name);
    memcpy(h.mode, mode, sizeof h.mode);
    memcpy(h.magic, "ustar  ", sizeof h.magic);
    memset(h.checksum, ' ', sizeof h.checksum);
    set_size(h.size, size);
    for (size_t i = 0; i < sizeof h; i++)
        sum += bytes[i];
    (void)snprintf(h.checksum, sizeof h.checksum, "%06o", sum);
    h.checksum[7] = ' ';
    memcpy(to, &h, sizeof h);
}

/* Accepts a zeroed struct. */
static void disk_layer_close(struct dc_disk_layer *l)
{
    dc_disk_file_close(&l->file);
    dc_digest_free(l->digest);
    free(l->plain);
    free(l->packed);
    *l = (struct dc_disk_layer){0};
}

/* spec->format must be raw or qcow2. */
static int disk_layer_open(const struct dc_push_spec *spec,
                           const struct dc_export_cancel_hook *watch, struct dc_disk_layer *ret,
                           struct dc_err *err)
{
    const struct dc_tree_opener opener = {.spill_dir = spec->spill_dir, .remote = spec->remote};
    struct dc_disk_layer l = {.name = spec->disk_name};

    if (dc_disk_file_open(spec->path, &opener, spec->format, spec->content, watch, &l.file,
                          err) != 0)
        return -1;
    l.plain = malloc(DC_PACKING_PIECE);
    l.packed = malloc(DC_PACKING_MAX);
    if (!l.plain || !l.packed)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "layer");
    else if (!spec->refuses_ambiguous_disk || dc_disk_file_check_unambiguous(&l.file, err) == 0)
        (void)dc_digest_new("sha256", &l.digest, err);
    *ret = l;
    if (err->kind == DC_OK)
        return 0;
    disk_layer_close(ret);
    return -1;
}

/* Rewinds the layer to its start, keeping the results of the disk scan. */
static int disk_layer_rewind(struct dc_disk_layer *l, struct dc_err *err)
{
    l->at = l->file.at = 0;
    l->packed_len = l->packed_used = 0;
    dc_digest_free(dc_steal(l->digest));
    return dc_digest_new("sha256", &l->digest, err);
}

static uint64_t disk_layer_progress(const void *arg)
{
    const struct dc_disk_layer *l = arg;

    return dc_disk_file_progress(&l->file);
}

static int begin_tar(struct dc_disk_layer *l, const struct dc_export_cancel_hook *watch,
                     struct dc_err *err)
{
    char name[sizeof "disk/" + 32];

    if (dc_disk_file_begin(&l->file, watch, err) != 0)
        return -1;
    uint64_t size = dc_exported_size(&l->file.disk, l->file.format);
    (void)snprintf(name, sizeof name, "disk/%s", l->name);
    make_header(l->head, "disk/", "0000755", '5', 0);
    make_header(l->head + BLOCK, name, "0000440", '0', size);
    l->size = DC_LAYER_HEAD + dc_align_up(size, BLOCK) + END;
    return 0;
}

/* Reads the next bytes of the tar archive. Must not be called at its end. */
static int read_tar(struct dc_disk_layer *l, const struct dc_export_cancel_hook *watch,
                    char *to, size_t cap, size_t *ret, struct dc_err *err)
{
    uint64_t size = dc_exported_size(&l->file.disk, l->file.format);

    if (l->at < DC_LAYER_HEAD) {
        *ret = DC_MIN(cap, (size_t)(DC_LAYER_HEAD - l->at));
        memcpy(to, l->head + l->at, *ret);
    } else if (l->at < DC_LAYER_HEAD + size) {
        if (dc_disk_file_read(&l->file, watch, to, cap, ret, err) != 0)
            return -1;
    } else {
        *ret = (size_t)DC_MIN((uint64_t)cap, l->size - l->at);
        memset(to, 0, *ret);
    }
    l->at += *ret;
    return 0;
}

static int pack_piece(struct dc_disk_layer *l, const struct dc_export_cancel_hook *watch,
                      struct dc_err *err)
{
    size_t len = 0, got = 0;

    while (len < DC_PACKING_PIECE && l->at < l->size) {
        if (read_tar(l, watch, l->plain + len, DC_PACKING_PIECE - len, &got, err) != 0)
            return -1;
        len += got;
    }
    l->packed_len = l->packed_used = 0;
    if (len == 0)
        return dc_export_disk_check_unchanged(&l->file.disk.disk, err);
    return dc_digest_add(l->digest, l->plain, len, err) == 0
               ? dc_exported_compress(&l->file.disk, DC_EXPORT_GZIP, l->plain, len, l->packed,
                                      &l->packed_len, err)
               : -1;
}

/* The read callback of struct dc_part_file. arg is a struct dc_disk_layer. */
static int disk_layer_read(void *arg, const struct dc_export_cancel_hook *watch, void *to,
                           size_t cap, size_t *ret, struct dc_err *err)
{
    struct dc_disk_layer *l = arg;

    if (l->size == 0 && begin_tar(l, watch, err) != 0)
        return -1;
    if (l->packed_used == l->packed_len && pack_piece(l, watch, err) != 0)
        return -1;
    *ret = DC_MIN(cap, l->packed_len - l->packed_used);
    memcpy(to, l->packed + l->packed_used, *ret);
    l->packed_used += *ret;
    return 0;
}

/* --- The push --- */

#define CHUNK     (16 * DC_MIB)
#define CHUNK_MIN DC_MIB
#define CHUNK_MAX (32 * DC_MIB) /* Two chunks are held in memory. */
#define TYPE(x)   "application/vnd.oci.image." x
#define BYTES     "application/octet-stream"
/* MAX_LAYER_ATTEMPTS limits how often the layer upload is started. */
enum { BUFFERS = 2, MAX_LAYER_ATTEMPTS = 5 };
enum {
    STATUS_CREATED = 201,
    STATUS_BAD_REQUEST = 400,
    STATUS_NOT_FOUND = 404,
    STATUS_TOO_LARGE = 413,
    STATUS_BAD_RANGE = 416,
    STATUS_NOT_IMPLEMENTED = 501
};

struct push {
    const struct dc_push_spec *spec;
    struct dc_registry_target to;
    struct dc_disk_layer layer;
    struct dc_part_reader *reader;
    size_t chunk;       /* Bytes per request, or 0 for monolithic uploads. */
    uint64_t chunk_min; /* The minimum chunk size that the registry reported. */
    /* The registry rejected the chunk size, so retry with the new `chunk`. */
    bool chunk_size_changed;
    bool lost_second; /* The registry has already lost an upload at its second chunk once. */
    struct dc_call_stream stream; /* The request body for a monolithic layer upload. */
    char *upload_url;             /* The URL of the open upload, or NULL. */
    uint64_t sent;                /* Layer bytes uploaded so far. */
    char digest[DC_DIGEST_TEXT], tar_digest[DC_DIGEST_TEXT];
    struct dc_push_result result;
};

static struct dc_registry_call new_call(struct push *p, const char *method, char *url)
{
    return (struct dc_registry_call){.call = {.server = &p->to.server, .method = method},
                                     .url = url};
}

static void report_progress(struct push *p)
{
    p->result.progress.wait_reason = p->to.server.wait_reason;
    if (p->spec->progress)
        p->spec->progress(p->spec->arg, &p->result.progress);
}

/* Reports progress and checks for cancellation. Called on every loop iteration. */
static bool report_and_check_stopped(void *arg)
{
    struct push *p = arg;

    report_progress(p);
    return p->spec->stopped(p->spec->arg);
}

static int update_upload_url(struct push *p, const struct dc_registry_call *c,
                             struct dc_err *err)
{
    char *next = NULL;

    if (dc_registry_call_follow(c, &next, err) != 0)
        return -1;
    free(p->upload_url);
    p->upload_url = next;
    return 0;
}

/* --- An upload --- */

/* Deletes the open upload, which the registry would otherwise keep for days. */
static void cancel_upload(struct push *p)
{
    DC_AUTO(dc_registry_call_end)
    struct dc_registry_call c = new_call(p, "DELETE", dc_steal(p->upload_url));

    if (c.url)
        dc_call_run_cleanup(&c.call);
}

static void apply_chunk_limits(struct push *p, const struct dc_call *c)
{
    p->chunk_min = c->chunk_min;
    if (p->chunk == 0)
        return;
    if (c->chunk_max > 0)
        p->chunk = (size_t)DC_MIN((uint64_t)p->chunk, c->chunk_max);
    p->chunk = c->chunk_min > CHUNK_MAX ? 0 : DC_MAX(p->chunk, (size_t)c->chunk_min);
}

/*
 * Adapts the chunk size after the registry rejected a chunk, or the final request, with this
 * status.
 */
static void adapt_chunk_size(struct push *p, int status, const struct dc_err *err)
{
    const bool is_size = status == STATUS_TOO_LARGE || status == STATUS_BAD_RANGE;
    const size_t smaller = p->chunk / 4;

    if (p->chunk == 0 || status / 100 == 3)
        return;
    if (is_size && p->sent == 0) {
        p->chunk = smaller >= DC_MAX((uint64_t)CHUNK_MIN, p->chunk_min) ? smaller : 0;
        p->chunk_size_changed = true;
    } else if (err->kind == DC_CHANGED && p->sent == p->chunk && !p->lost_second) {
        p->lost_second = true;
    } else if ((err->kind == DC_CHANGED && p->sent == p->chunk) ||
               (err->kind == DC_BAD_INPUT && status >= STATUS_BAD_REQUEST) ||
               status == STATUS_NOT_IMPLEMENTED) {
        p->chunk = 0;
        p->chunk_size_changed = true;
    }
}

static int begin_upload(struct push *p, struct dc_err *err)
{
    DC_AUTO(dc_registry_call_end)
    struct dc_registry_call c = new_call(p, "POST", dc_registry_url(&p->to, "blobs/uploads/"));

    cancel_upload(p);
    p->sent = 0;
    if (dc_registry_call_run(&p->to, &c, err) != 0)
        return -1;
    apply_chunk_limits(p, &c.call);
    return update_upload_url(p, &c, err);
}

/*
 * Confirms that a blob or manifest was stored. Only "201 Created" guarantees that ("Pushing
 * blobs", "Pushing Manifests"), so any other success is checked with HEAD. `what` is the path
 * within the repository.
 */
static int check_stored(struct push *p, const struct dc_call *put, const char *what,
                        const char *digest, struct dc_err *err)
{
    DC_AUTO(dc_registry_call_end)
    struct dc_registry_call head = new_call(p, "HEAD", dc_registry_url(&p->to, what));
    const char *has = put->image_digest;

    if (put->status != STATUS_CREATED) {
        head.accept = "Accept: " TYPE("manifest.v1+json") ", */*";
        /* A redirect counts as found, since blobs are often served from another host. */
        if (dc_registry_call_run(&p->to, &head, err) != 0 && head.call.status / 100 != 3 &&
            head.call.status != STATUS_NOT_FOUND)
            return -1;
        dc_err_clear(err);
        has = head.call.image_digest;
        if (head.call.status == STATUS_NOT_FOUND || (!has[0] && !strstr(what, digest)))
            return dc_fail(err, DC_REMOTE, 0,
                           "%s: the registry answers %d, and does not have %s; expected 201. "
                           "Push it again",
                           p->to.name, put->status, what);
    }
    if (strncmp(has, "sha256:", strlen("sha256:")) != 0 || strcmp(has, digest) == 0)
        return 0;
    return dc_fail(err, DC_REMOTE, 0, "%s: the registry has %s; expected %s. Push it again",
                   p->to.name, has, digest);
}

static struct dc_registry_call new_commit_call(struct push *p, const char *digest)
{
    return new_call(p, "PUT",
                    dc_asprintf("%s%cdigest=%s", p->upload_url,
                                strchr(p->upload_url, '?') ? '&' : '?', digest));
}

static int check_blob(struct push *p, const struct dc_call *put, const char *digest,
                      struct dc_err *err)
{
    char what[sizeof "blobs/" + DC_DIGEST_TEXT];

    free(dc_steal(p->upload_url));
    (void)snprintf(what, sizeof what, "blobs/%s", digest);
    return check_stored(p, put, what, digest, err);
}

static int end_upload(struct push *p, const char *digest, struct dc_err *err)
{
    DC_AUTO(dc_registry_call_end) struct dc_registry_call c = new_commit_call(p, digest);

    if (dc_registry_call_run(&p->to, &c, err) == 0)
        return check_blob(p, &c.call, digest, err);
    /* A 400 after several chunks suggests that the registry kept only one of them. */
    if (c.call.status == STATUS_BAD_REQUEST && p->sent > p->chunk)
        adapt_chunk_size(p, c.call.status, err);
    return -1;
}

/*
 * Uploads a blob in one request, using the body or stream and the length in `blob`. Each
 * attempt starts a new upload.
 */
static int upload_monolithic(struct push *p, const struct dc_call *blob, const char *digest,
                             struct dc_err *err)
{
    for (unsigned tries = 0; begin_upload(p, err) == 0; tries++) {
        DC_AUTO(dc_registry_call_end) struct dc_registry_call c = new_commit_call(p, digest);

        c.call.body = blob->body;
        c.call.stream = blob->stream;
        c.call.len = blob->len;
        c.call.no_retry = true;
        c.type = BYTES;
        if (dc_registry_call_run(&p->to, &c, err) == 0) {
            p->sent = blob->len;
            return check_blob(p, &c.call, digest, err);
        }
        if (!dc_call_is_retryable(&c.call) || tries >= p->spec->max_tries)
            break;
        dc_err_clear(err);
        p->result.progress.retries++;
        if (dc_call_wait_backoff(&c.call, tries, err) != 0)
            break;
    }
    return -1;
}

/* Parses a Range header, "0-LAST", into the number of bytes received. */
static bool parse_upload_range(const char *range, uint64_t *ret)
{
    const char *dash = strchr(range, '-');
    uint64_t last;

    if (!dash || !dc_parse_u64(dash + 1, &last))
        return false;
    *ret = last > 0 ? last + 1 : 0; /* Registries also send "0-0" for an empty upload. */
    return true;
}

/*
 * Asks the registry how much of the current chunk it has. Fails with DC_CHANGED if the upload
 * cannot be resumed.
 */
static int query_upload_offset(struct push *p, size_t len, size_t *done, struct dc_err *err)
{
    DC_AUTO(dc_registry_call_end)
    struct dc_registry_call c = new_call(p, "GET", strdup(p->upload_url));
    uint64_t has = 0;

    if (dc_registry_call_run(&p->to, &c, err) != 0 && err->kind != DC_BAD_INPUT)
        return -1;
    dc_err_clear(err); /* Not every registry supports this request. */
    if (!parse_upload_range(c.call.range, &has) || has < p->sent || has > p->sent + len)
        return dc_fail(err, DC_CHANGED, 0, "%s: the registry lost part of the upload",
                       p->to.name);
    *done = (size_t)(has - p->sent);
    return c.call.location ? update_upload_url(p, &c, err) : 0;
}

static int send_part(struct push *p, const char *data, size_t len, struct dc_err *err)
{
    unsigned tries = 0; /* Consecutive attempts without progress. */

    for (size_t done = 0; done < len;) {
        DC_AUTO(dc_registry_call_end)
        struct dc_registry_call c = new_call(p, "PATCH", strdup(p->upload_url));

        c.call.body = data + done;
        c.call.len = len - done;
        c.call.no_retry = true;
        c.type = BYTES;
        (void)snprintf(c.part, sizeof c.part, "Content-Range: %llu-%llu",
                       (unsigned long long)(p->sent + done),
                       (unsigned long long)(p->sent + len - 1));
        if (dc_registry_call_run(&p->to, &c, err) == 0) {
            done = len;
            if (update_upload_url(p, &c, err) != 0)
                return -1;
        } else if (dc_call_is_retryable(&c.call) && tries < p->spec->max_tries) {
            const size_t before = done;

            dc_err_clear(err);
            p->result.progress.retries++;
            if (dc_call_wait_backoff(&c.call, tries, err) != 0 ||
                query_upload_offset(p, len, &done, err) != 0)
                return -1;
            tries = done > before ? 0 : tries + 1;
        } else {
            adapt_chunk_size(p, c.call.status, err);
            return -1;
        }
    }
    p->sent += len;
    return 0;
}

/* --- The layer --- */

static bool is_stopped(void *arg, struct dc_err *err)
{
    const struct push *p = arg;

    (void)err;
    return p->spec->stopped(p->spec->arg);
}

static int open_layer(struct push *p, struct dc_err *err)
{
    const struct dc_export_cancel_hook watch = {.stopped = is_stopped, .arg = p};

    if (p->layer.digest ? disk_layer_rewind(&p->layer, err) != 0
                        : disk_layer_open(p->spec, &watch, &p->layer, err) != 0)
        return -1;
    p->result.content = p->layer.file.disk.disk.content;
    p->result.progress = (struct dc_push_progress){.disk_size = p->layer.file.disk.disk.size,
                                                   .retries = p->result.progress.retries};
    return 0;
}

/* Reads the whole layer to get its digests and size. In chunked mode, also sends each chunk. */
static int read_layer(struct push *p, uint64_t *ret_bytes, struct dc_err *err)
{
    const struct dc_part_file file = {
        .read = disk_layer_read, .get_progress = disk_layer_progress, .arg = &p->layer};
    const bool sends = p->chunk > 0;
    bool ended = false;

    if (dc_part_reader_new(p->spec->loop, &file, sends ? p->chunk : CHUNK_MIN, &p->reader,
                           err) != 0)
        return -1;
    dc_part_reader_set_parts(p->reader, BUFFERS, true);
    while (!ended) {
        struct dc_part *part = dc_part_reader_take(p->reader, &ended, err);

        if (err->kind != DC_OK ||
            (part && sends && send_part(p, part->data, part->len, err) != 0))
            return -1;
        if (part) {
            *ret_bytes += part->len;
            p->result.progress.sent = sends ? p->sent : 0;
            p->result.progress.disk = sends ? part->disk_progress : 0;
            dc_part_reader_put_back(p->reader, part);
        }
        if (part && report_and_check_stopped(p))
            return dc_fail(err, DC_CANCELLED, 0, "interrupted");
        if (!part && !ended && dc_call_server_step(&p->to.server, err) != 0)
            return -1;
    }
    memcpy(p->digest, dc_part_reader_digest(p->reader), sizeof p->digest);
    return dc_digest_finish(p->layer.digest, p->tar_digest, err);
}

/*
 * Regenerates the layer for a monolithic upload, after the reader thread has exited. If the
 * data has changed, the registry rejects the digest.
 */
static int read_layer_again(struct dc_call_stream *s, uint64_t at, void *to, size_t cap,
                            size_t *ret, struct dc_err *err)
{
    struct push *p = dc_container_of(s, struct push, stream);
    const struct dc_export_cancel_hook watch = {.stopped = is_stopped, .arg = p};

    if ((at == 0 && disk_layer_rewind(&p->layer, err) != 0) ||
        disk_layer_read(&p->layer, &watch, to, cap, ret, err) != 0)
        return -1;
    p->result.progress.sent = at + *ret;
    p->result.progress.disk = disk_layer_progress(&p->layer);
    return *ret > 0 ? 0
                    : dc_fail(err, DC_CHANGED, 0, "the disk was modified while it was pushed");
}

static int send_layer(struct push *p, struct dc_err *err)
{
    uint64_t bytes = 0;

    if (open_layer(p, err) != 0 || (p->chunk > 0 && begin_upload(p, err) != 0))
        return -1;
    int rc = read_layer(p, &bytes, err);
    dc_part_reader_free(dc_steal(p->reader));
    if (rc != 0)
        return -1;
    if (p->chunk > 0)
        return end_upload(p, p->digest, err);
    return upload_monolithic(p, &(struct dc_call){.stream = &p->stream, .len = (size_t)bytes},
                             p->digest, err);
}

/* Uploads the layer, starting over if the registry loses the upload or the disk is modified. */
static int store_layer(struct push *p, struct dc_err *err)
{
    for (unsigned begun = 1; send_layer(p, err) != 0; p->result.progress.retries++) {
        if (!p->chunk_size_changed &&
            (err->kind != DC_CHANGED || begun++ == MAX_LAYER_ATTEMPTS))
            break;
        if (!p->chunk_size_changed)
            disk_layer_close(&p->layer);
        p->chunk_size_changed = false;
        dc_err_clear(err);
    }
    disk_layer_close(&p->layer);
    return err->kind == DC_OK ? 0 : -1;
}

/* --- Config and manifest --- */

static json_t *make_config(const struct push *p)
{
    char platform[DC_PLATFORM];

    dc_get_host_platform(platform);
    if (p->to.image.platform[0])
        (void)snprintf(platform, sizeof platform, "%s", p->to.image.platform);
    char *architecture = strchr(platform, '/'), *variant;
    if (!architecture)
        return NULL;
    *architecture++ = '\0';
    variant = strchr(architecture, '/');
    if (variant)
        *variant++ = '\0';
    return json_pack("{s:s, s:s, s:s*, s:{}, s:{s:s, s:[s]}}", "architecture", architecture,
                     "os", platform, "variant", variant, "config", "rootfs", "type", "layers",
                     "diff_ids", p->tar_digest);
}

static json_t *make_manifest(const struct push *p, const char *config, size_t config_len)
{
    return json_pack("{s:i, s:s, s:{s:s, s:s, s:I}, s:[{s:s, s:s, s:I}]}", "schemaVersion", 2,
                     "mediaType", TYPE("manifest.v1+json"), "config", "mediaType",
                     TYPE("config.v1+json"), "digest", config, "size", (json_int_t)config_len,
                     "layers", "mediaType", TYPE("layer.v1.tar+gzip"), "digest", p->digest,
                     "size", (json_int_t)p->sent);
}

/* Serialises `made` into a malloc'ed string and computes its digest. Steals the reference. */
static int serialize_document(json_t *made, char **ret, char digest[DC_DIGEST_TEXT],
                              struct dc_err *err)
{
    dc_autojson json_t *document = made;

    *ret = document ? dc_json_text(document) : NULL;
    return *ret ? dc_oci_digest_of(*ret, strlen(*ret), "", digest, err)
                : dc_fail(err, DC_NO_MEMORY, 0, "description of the image");
}

static int send_config(struct push *p, const char *config, const char *digest,
                       struct dc_err *err)
{
    const struct dc_call whole = {.body = config, .len = strlen(config)};

    if (p->chunk == 0)
        return upload_monolithic(p, &whole, digest, err);
    if (begin_upload(p, err) != 0 || send_part(p, config, whole.len, err) != 0)
        return -1;
    return end_upload(p, digest, err);
}

static int send_documents(struct push *p, struct dc_err *err)
{
    dc_autofree char *config = NULL, *manifest = NULL;
    char digest[DC_DIGEST_TEXT], what[160];
    uint64_t layer = p->sent;

    if (serialize_document(make_config(p), &config, digest, err) != 0 ||
        send_config(p, config, digest, err) != 0)
        return -1;
    p->sent = layer;
    if (serialize_document(make_manifest(p, digest, strlen(config)), &manifest,
                           p->result.digest, err) != 0)
        return -1;
    (void)snprintf(what, sizeof what, "manifests/%s", p->to.image.tag);
    DC_AUTO(dc_registry_call_end)
    struct dc_registry_call c = new_call(p, "PUT", dc_registry_url(&p->to, what));
    c.call.body = manifest;
    c.call.len = strlen(manifest);
    c.type = TYPE("manifest.v1+json");
    if (dc_registry_call_run(&p->to, &c, err) != 0)
        return -1;
    return check_stored(p, &c.call, what, p->result.digest, err);
}

static int open_connection_pool(struct push *p, struct dc_err *err)
{
    if (dc_http_new(p->spec->loop, &p->to.server.http, err) != 0)
        return -1;
    dc_http_follow_rate_limit(p->to.server.http, &p->spec->to.bytes_per_s);
    return dc_http_apply_network_settings(p->to.server.http, &p->spec->to, err);
}

int dc_push_to_registry(const struct dc_push_spec *spec, struct dc_push_result *ret,
                        struct dc_err *err)
{
    struct push p = {.spec = spec, .chunk = CHUNK, .stream.read = read_layer_again};
    const struct dc_call_server server = {.loop = spec->loop,
                                          .ca_pem = spec->to.ca_pem,
                                          .insecure = spec->to.insecure,
                                          .max_tries = spec->max_tries,
                                          .stopped = report_and_check_stopped,
                                          .arg = &p};

    if (dc_registry_target_open(&spec->to, &server, &p.to, err) == 0 &&
        open_connection_pool(&p, err) == 0 &&
        dc_registry_target_choose_scheme(&p.to, err) == 0 && store_layer(&p, err) == 0 &&
        (!spec->check || spec->check(spec->arg, err) == 0))
        (void)send_documents(&p, err);
    cancel_upload(&p);
    dc_http_free(p.to.server.http);
    dc_registry_target_close(&p.to);
    p.result.progress.wait_reason = "";
    *ret = p.result;
    return err->kind == DC_OK ? 0 : -1;
}

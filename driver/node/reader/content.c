// SPDX-License-Identifier: Apache-2.0
/*
 * node/reader/content.c - reads a volume for an export in another pod, with the code that an
 * agent uses for its own exports, so that both produce the same bytes.
 */
#include "node/reader/content.h"

#include <endian.h>
#include <string.h>

#include "base/num.h"
#include "base/system/thread.h"
#include "base/time/clock.h"
#include "chain/index.h"
#include "decant/cleanup.h"
#include "export/disk.h"
#include "export/live_stream.h"
#include "export/volume_call.h"
#include "node/fill/disk_file_backup.h"
#include "push/incremental/member_listing.h"
#include "push/table_recorder.h"
#include "rpc/msg.h"

#define OPERATION(name) DECANT__V1ALPHA1__CONTENT_OPERATION__CONTENT_##name

#define CHUNK ((uint64_t)DC_VOLUME_CALL_MAX)
/* How long one call may wait or work before it answers. Shorter than the client's timeout. */
#define CALL_NS (DC_NS_PER_S / 2)

typedef Decant__V1alpha1__ReadVolumeRequest request;
typedef Decant__V1alpha1__ReadVolumeResponse response;

struct dc_reader_content {
    const char *path;
    bool prefers_image;
    struct dc_live_stream *live; /* If it is set, the remaining fields are unused. */
    struct dc_threads opener;
    atomic_bool is_cancelled;

    struct dc_monitor monitor;
    /* Protected by `monitor`. Until it is set, only the opener may access the next two. */
    bool has_opener_ended;
    struct dc_err failure;
    struct dc_export_disk disk;

    pthread_mutex_t tree_lock; /* Protects the fields below, which are set on first use. */
    uint64_t max_blocks;
    struct dc_tree_cuts cuts;
    struct dc_table_recorder recorder;
};

/* --- Opening --- */

static bool is_cancelled(void *arg, struct dc_err *err)
{
    (void)err;
    return ((struct dc_reader_content *)arg)->is_cancelled;
}

static void open_disk(void *arg, unsigned index)
{
    struct dc_reader_content *c = arg;
    const struct dc_export_cancel_hook watch = {is_cancelled, c};

    (void)index;
    (void)(c->prefers_image ? dc_export_disk_open_image : dc_export_disk_open)(
        c->path, NULL, &watch, &c->disk, &c->failure);
    dc_monitor_lock(&c->monitor);
    c->has_opener_ended = true;
    dc_monitor_wake_all(&c->monitor);
    dc_monitor_unlock(&c->monitor);
}

static int start_opener(struct dc_reader_content *c, struct dc_err *err)
{
    const int sys = dc_threads_start(&c->opener, 1);

    return sys == 0 ? 0 : dc_fail(err, DC_NO_MEMORY, sys, "start a thread to open the volume");
}

static bool await_opener(struct dc_reader_content *c)
{
    const uint64_t until_ns = dc_clock_ns() + CALL_NS;

    dc_monitor_lock(&c->monitor);
    while (!c->has_opener_ended && dc_monitor_wait_until(&c->monitor, until_ns))
        continue;
    const bool has_ended = c->has_opener_ended;
    dc_monitor_unlock(&c->monitor);
    return has_ended;
}

static void close_content(struct dc_reader_content *c)
{
    dc_live_stream_stop_at(&c->live);
    c->is_cancelled = true;
    dc_threads_join(&c->opener);
    dc_table_recorder_done(&c->recorder);
    dc_tree_cuts_done(&c->cuts);
    dc_export_disk_close(&c->disk);
    pthread_mutex_destroy(&c->tree_lock);
    dc_monitor_done(&c->monitor);
    free(c);
}

static int open_content(const char *path, const Decant__V1alpha1__ContentRequest *req,
                        struct dc_reader_content **ret, struct dc_err *err)
{
    const bool is_live = req->operation == OPERATION(OPEN_LIVE);

    if (req->operation != OPERATION(OPEN) && req->operation != OPERATION(OPEN_IMAGE) &&
        !is_live)
        return dc_fail(err, DC_CHANGED, 0, "it was restarted or replaced during the transfer");
    struct dc_reader_content *c = malloc(sizeof *c);
    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    *c = (struct dc_reader_content){.path = path,
                                    .prefers_image = req->operation == OPERATION(OPEN_IMAGE),
                                    .opener = {.run = open_disk, .arg = c},
                                    .disk.fd = -1};
    dc_monitor_init(&c->monitor);
    pthread_mutex_init(&c->tree_lock, NULL);
    if ((is_live ? dc_live_stream_start(path, &c->live, err) : start_opener(c, err)) != 0) {
        close_content(c);
        return -1;
    }
    *ret = c;
    return 0;
}

/* --- Operations. The reply's `data` has room for a chunk. --- */

/* Creates the reply's `content`, with this `left_out`. */
static int add_content(response *reply, const char *left_out, struct dc_err *err)
{
    reply->content = dc_msg_new(&decant__v1alpha1__content_response__descriptor);
    if (reply->content)
        reply->content->left_out.data = (uint8_t *)strdup(left_out);
    if (!reply->content || !reply->content->left_out.data)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    reply->content->left_out.len = strlen(left_out);
    return 0;
}

static Decant__V1alpha1__FileStat *copy_stat(const struct dc_file_stat *from)
{
    Decant__V1alpha1__FileStat *to = malloc(sizeof *to);

    return to ? dc_describe_file_stat(from, to) : NULL;
}

static int describe_disk(const struct dc_export_disk *disk, response *reply, struct dc_err *err)
{
    reply->total = disk->size;
    if (add_content(reply, disk->content.left_out, err) != 0)
        return -1;
    reply->content->tree = disk->tree != NULL;
    if (!disk->content.has_disk_file)
        return 0;
    Decant__V1alpha1__DiskFile *file = dc_msg_new(&decant__v1alpha1__disk_file__descriptor);

    reply->content->disk_file = file;
    if (file) {
        file->file = copy_stat(&disk->content.file);
        file->directory = copy_stat(&disk->content.directory);
    }
    if (!file || !file->file || !file->directory)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    return 0;
}

/*
 * Returns the chunk's data or, if it has none, the zeros up to the next chunk that may have
 * some. Holes are skipped, and the request's length limits how far other zeros are searched.
 */
static int read_chunk(const struct dc_export_disk *disk, const request *req, response *reply,
                      struct dc_err *err)
{
    const uint64_t until_ns = dc_clock_ns() + CALL_NS, off = req->offset;
    uint64_t at = off;

    if (off >= disk->size || off % CHUNK != 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "expected the offset of a chunk of the volume");
    do {
        const uint64_t hole = dc_export_disk_hole_length(disk, at), rest = disk->size - at;
        const size_t len = (size_t)DC_MIN(rest, CHUNK);

        if (hole >= len) {
            at += hole == rest ? hole : dc_align_down(hole, CHUNK);
            continue;
        }
        if (dc_export_disk_read(disk, at, reply->data.data, len, err) != 0)
            return -1;
        if (!dc_all_zero(reply->data.data, len)) {
            reply->data.len = at == off ? len : 0;
            break;
        }
        at += len;
    } while (at < disk->size && at - off < req->content->length && dc_clock_ns() < until_ns);
    reply->offset = off;
    reply->zeros = at - off;
    return 0;
}

static int read_range(const struct dc_export_disk *disk, const request *req, response *reply,
                      struct dc_err *err)
{
    const uint64_t len = req->content->length;

    if (len > CHUNK || req->offset > disk->size || len > disk->size - req->offset)
        return dc_fail(err, DC_BAD_INPUT, 0, "expected a range of the volume");
    reply->data.len = (size_t)len;
    return dc_export_disk_read_isolated(disk, req->offset, reply->data.data, (size_t)len, err);
}

static int list_members(const struct dc_export_disk *disk, const request *req, response *reply,
                        struct dc_err *err)
{
    struct dc_volume_reply listed;

    if (dc_member_listing_write(disk->tree->tar, req->offset, reply->data.data, &listed, err) !=
        0)
        return -1;
    reply->data.len = listed.len;
    reply->total = listed.total;
    return 0;
}

static int read_file(struct dc_tree_reader *tree, const request *req, response *reply,
                     struct dc_err *err)
{
    const ProtobufCBinaryData *given = &req->content->path;
    dc_autofree char *path = strndup(given->len ? (const char *)given->data : "", given->len);
    struct dc_tree_file f;

    if (!path)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    if (tree->ops->read_file(tree, path, req->offset, reply->data.data,
                             (size_t)DC_MIN(req->content->length, CHUNK), &f, err) != 0 ||
        add_content(reply, "", err) != 0)
        return -1;
    reply->total = f.size;
    reply->data.len = (size_t)f.len;
    reply->content->page = f.is_page;
    return dc_msg_text(&reply->validator, f.version, err);
}

static int read_cuts(struct dc_reader_content *c, const request *req, response *reply,
                     struct dc_err *err)
{
    const uint64_t max_blocks = req->content->length;
    struct dc_tree_reader *tree = c->disk.tree;

    if (max_blocks == 0 || max_blocks > DC_CHAIN_BLOCKS_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "expected 1 to %zu blocks", DC_CHAIN_BLOCKS_MAX);
    if (c->max_blocks != max_blocks) {
        dc_tree_cuts_done(&c->cuts);
        c->max_blocks = 0;
        if (tree->ops->cut(tree, (size_t)max_blocks, &c->cuts, err) != 0)
            return -1;
        c->max_blocks = max_blocks;
    }
    const size_t n = c->cuts.blocks > 0 ? c->cuts.blocks + 1 : 0, size = sizeof *c->cuts.starts;
    for (uint64_t i = req->offset / size; i < n && reply->data.len < CHUNK; i++) {
        memcpy(reply->data.data + reply->data.len, &(uint64_t){htole64(c->cuts.starts[i])},
               size);
        reply->data.len += size;
    }
    reply->total = n * size;
    if (add_content(reply, "", err) != 0)
        return -1;
    reply->content->block_pieces = c->cuts.block_pieces;
    return 0;
}

static bool is_past(void *until_ns, struct dc_err *err)
{
    (void)err;
    return dc_clock_ns() >= *(const uint64_t *)until_ns;
}

static int read_records(struct dc_reader_content *c, const request *req, response *reply,
                        struct dc_err *err)
{
    dc_autobuf struct dc_buf records = DC_BUF(CHUNK);
    bool is_partial;

    if (!c->recorder.writer && dc_table_recorder_init(&c->recorder, &c->disk, DC_BACKUP_FILES,
                                                      false, NULL, err) != 0) {
        dc_table_recorder_done(&c->recorder);
        return -1;
    }
    uint64_t until_ns = dc_clock_ns() + CALL_NS;
    const struct dc_export_cancel_hook watch = {is_past, &until_ns};
    if (dc_table_recorder_write_records(&c->recorder, req->offset, req->content->length, &watch,
                                        &records, &is_partial, err) != 0) {
        dc_table_recorder_done(&c->recorder);
        return -1;
    }
    if (records.len > 0)
        memcpy(reply->data.data, records.data, records.len);
    reply->data.len = records.len;
    reply->total = dc_tar_file_count(c->disk.tree->tar);
    reply->ready = !is_partial;
    return 0;
}

static int run_operation(struct dc_reader_content *c, const request *req, response *reply,
                         struct dc_err *err)
{
    const Decant__V1alpha1__ContentOperation operation = req->content->operation;

    if (operation == OPERATION(CHECK))
        return 0;
    if (operation == OPERATION(OPEN) || operation == OPERATION(OPEN_IMAGE))
        return describe_disk(&c->disk, reply, err);
    reply->data.data = malloc(CHUNK);
    if (!reply->data.data)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    if (operation == OPERATION(READ))
        return read_chunk(&c->disk, req, reply, err);
    if (operation == OPERATION(READ_RANGE))
        return read_range(&c->disk, req, reply, err);
    if (c->disk.tree && operation == OPERATION(LIST))
        return list_members(&c->disk, req, reply, err);
    if (c->disk.tree && operation == OPERATION(READ_FILE))
        return read_file(c->disk.tree, req, reply, err);
    if (!c->disk.tree || (operation != OPERATION(CUT) && operation != OPERATION(RECORD)))
        return dc_fail(err, DC_UNSUPPORTED, 0, "operation %d is not supported for this volume",
                       (int)operation);
    pthread_mutex_lock(&c->tree_lock);
    const int rc = (operation == OPERATION(CUT) ? read_cuts : read_records)(c, req, reply, err);
    pthread_mutex_unlock(&c->tree_lock);
    return rc;
}

static int describe_live_volume(struct dc_live_stream *live, response *reply,
                                struct dc_err *err)
{
    struct dc_live_estimate estimate;

    if (dc_live_stream_get_estimate(live, dc_clock_ns() + CALL_NS, &estimate, err) != 0 ||
        add_content(reply, "", err) != 0)
        return -1;
    reply->ready = estimate.entries > 0;
    reply->total = estimate.bytes;
    reply->content->tree = true;
    reply->content->live_entries = estimate.entries;
    return 0;
}

static int serve_live_volume(struct dc_live_stream *live, const request *req, response *reply,
                             struct dc_err *err)
{
    const Decant__V1alpha1__ContentOperation operation = req->content->operation;

    reply->ready = true;
    if (operation == OPERATION(CHECK))
        return 0;
    if (operation == OPERATION(OPEN_LIVE))
        return describe_live_volume(live, reply, err);
    if (operation != OPERATION(READ_LIVE))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "operation %d is not supported for a volume in use", (int)operation);
    reply->data.data = malloc(CHUNK);
    if (!reply->data.data)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    return dc_live_stream_read(live, req->offset, reply->data.data, CHUNK,
                               dc_clock_ns() + CALL_NS, &reply->data.len, err);
}

static int serve_content(struct dc_reader_content *c, const request *req, response *reply,
                         struct dc_err *err)
{
    if (c->live)
        return serve_live_volume(c->live, req, reply, err);
    if (!await_opener(c))
        return 0;
    if (c->failure.kind != DC_OK) {
        *err = c->failure;
        return -1;
    }
    reply->ready = true;
    if (run_operation(c, req, reply, err) != 0)
        return -1;
    return dc_export_disk_check_unchanged(&c->disk, err);
}

const struct dc_reader_content_ops dc_reader_content_ops = {
    .open = open_content, .serve = serve_content, .close = close_content};

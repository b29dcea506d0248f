// SPDX-License-Identifier: Apache-2.0
/*
 * node/export/remote_volume.c - sends the calls of an export to a reader pod, and validates its
 * responses.
 *
 * The volume is fetched in aligned chunks, which are cached. Reading one chunk after another
 * starts calls for the next ones. That serves several compressors, parts or downloads at once.
 */
#include "node/export/remote_volume.h"

#include <stdio.h>
#include <string.h>

#include "archive/omitted_items.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "node/agent.h"
#include "node/clone/volume_client.h"

#define OPERATION(name) DECANT__V1ALPHA1__CONTENT_OPERATION__CONTENT_##name

#define CHUNK ((uint64_t)DC_VOLUME_CALL_MAX)
/* 12 MiB, half of which may be read ahead: enough for four sequential readers. */
#define CHUNKS     24
#define READ_AHEAD 3
/* A chunk that was read ahead is given up if so many reads have not needed it. */
#define ABANDONED_READS 256
/* How far the reader pod may look for the end of a run of zeros that has begun. */
#define ZEROS_SCAN_BYTES DC_GIB
/* The reader pod checks the volume after every read, so further checks can be rare. */
#define CHECK_INTERVAL_NS DC_NS_PER_S

typedef Decant__V1alpha1__ReadVolumeResponse response;

struct chunk {
    struct dc_volume_read read;
    uint64_t off;
    uint64_t last_use; /* A value of `reads`. */
    bool is_ahead;     /* It was read ahead, and has not been used yet. */
};

struct dc_remote_volume {
    struct dc_volume_channel channel;
    struct dc_volume_client client;
    struct dc_volume_info info;
    _Atomic uint64_t checked_ns;
    /* Protected by the client's monitor. */
    struct chunk chunks[CHUNKS];
    uint64_t reads;
};

struct content_request {
    Decant__V1alpha1__ReadVolumeRequest message;
    Decant__V1alpha1__ContentRequest content;
};

static void init_request(struct content_request *r,
                         Decant__V1alpha1__ContentOperation operation, uint64_t offset,
                         uint64_t length)
{
    *r = (struct content_request){DECANT__V1ALPHA1__READ_VOLUME_REQUEST__INIT,
                                  DECANT__V1ALPHA1__CONTENT_REQUEST__INIT};
    r->message.offset = offset;
    r->message.content = &r->content;
    r->content.operation = operation;
    r->content.length = length;
}

/* --- Cached chunks. The caller holds the monitor. --- */

/* A response is the chunk's data, or zeros up to the end of this or a later chunk. */
static bool is_valid_chunk(const struct dc_remote_volume *v, uint64_t off, const response *got)
{
    const uint64_t rest = v->info.size - off;

    if (!got->ready || got->offset != off)
        return false;
    if (got->zeros == 0)
        return got->data.len == DC_MIN(rest, CHUNK);
    return got->data.len == 0 &&
           (got->zeros == rest || (got->zeros < rest && got->zeros % CHUNK == 0));
}

/* Returns the chunk that has the byte at `off` or is being fetched for it, or NULL. */
static struct chunk *find_chunk(struct dc_remote_volume *v, uint64_t off)
{
    for (struct chunk *c = v->chunks; c < v->chunks + CHUNKS; c++) {
        const response *got = c->read.got;
        const bool is_usable = c->read.runs || (got && is_valid_chunk(v, c->off, got));

        if (is_usable && off >= c->off && off - c->off < DC_MAX(got ? got->zeros : 0, CHUNK))
            return c;
    }
    return NULL;
}

/* Empties the least recently used chunk. At most half of them are being fetched. */
static struct chunk *reuse_chunk(struct dc_remote_volume *v, uint64_t off)
{
    struct chunk *oldest = v->chunks;

    for (struct chunk *c = v->chunks; c < v->chunks + CHUNKS; c++)
        if (oldest->read.runs || (!c->read.runs && c->last_use < oldest->last_use))
            oldest = c;
    dc_volume_read_done(&oldest->read);
    *oldest = (struct chunk){.off = off, .last_use = ++v->reads};
    return oldest;
}

static bool may_read_ahead(const struct dc_remote_volume *v)
{
    unsigned ahead = 0;

    for (const struct chunk *c = v->chunks; c < v->chunks + CHUNKS; c++)
        ahead += c->read.runs || (c->is_ahead && v->reads - c->last_use < ABANDONED_READS);
    return ahead < CHUNKS / 2;
}

/* A call that fails is repeated when its chunk is needed, which reports the error. */
static void read_ahead(struct dc_remote_volume *v, uint64_t off)
{
    const uint64_t end = DC_MIN(off + READ_AHEAD * CHUNK, v->info.size);
    struct content_request req;

    for (; off < end; off += CHUNK) {
        if (find_chunk(v, off) || !may_read_ahead(v))
            continue;
        struct chunk *c = reuse_chunk(v, off);

        c->is_ahead = true;
        init_request(&req, OPERATION(READ), off, CHUNK);
        dc_volume_read_start(&v->client, &c->read, &req.message);
    }
}

static void use_chunk(struct dc_remote_volume *v, struct chunk *c,
                      const struct dc_volume_call *call, void *to, struct dc_volume_reply *ret)
{
    const response *got = c->read.got;
    const uint64_t skip = call->off - c->off;
    const bool is_sequential = c->is_ahead || (c->off > 0 && find_chunk(v, c->off - 1));

    c->is_ahead = false;
    c->last_use = ++v->reads;
    if (got->zeros > 0) {
        ret->zeros = got->zeros - skip;
        return;
    }
    ret->len = (size_t)DC_MIN(got->data.len - skip, call->cap);
    memcpy(to, got->data.data + skip, ret->len);
    if (is_sequential)
        read_ahead(v, c->off + CHUNK);
}

/* Releases the monitor during the call. Returns NULL on failure. */
static struct chunk *fetch_chunk(struct dc_remote_volume *v, uint64_t off, struct dc_err *err)
{
    DC_AUTO(dc_volume_response_free_at) response *got = NULL;
    const struct chunk *before = off > 0 ? find_chunk(v, off - 1) : NULL;
    const bool follows_zeros = before && before->read.got && before->read.got->zeros > 0;
    struct content_request req;

    init_request(&req, OPERATION(READ), off, follows_zeros ? ZEROS_SCAN_BYTES : CHUNK);
    dc_monitor_unlock(&v->client.monitor);
    const int rc = dc_volume_client_await(&v->client, &req.message, &got, err);
    dc_monitor_lock(&v->client.monitor);
    if (rc != 0)
        return NULL;
    if (!is_valid_chunk(v, off, got)) {
        (void)dc_fail_invalid_reply("range of the volume", err);
        return NULL;
    }
    struct chunk *c = reuse_chunk(v, off);

    c->read.got = dc_steal(got);
    return c;
}

/* --- Calls --- */

static int read_volume(struct dc_remote_volume *v, const struct dc_volume_call *call, void *to,
                       struct dc_volume_reply *ret, struct dc_err *err)
{
    struct chunk *c;

    if (call->off >= v->info.size || call->cap == 0)
        return dc_fail(err, DC_INTERNAL, 0, "a read lies outside of the volume");
    dc_monitor_lock(&v->client.monitor);
    while ((c = find_chunk(v, call->off)) && c->read.runs)
        dc_volume_read_wait(&c->read);
    if (!c)
        c = fetch_chunk(v, dc_align_down(call->off, CHUNK), err);
    if (c)
        use_chunk(v, c, call, to, ret);
    dc_monitor_unlock(&v->client.monitor);
    return c ? 0 : -1;
}

/* The version becomes part of an ETag. */
static int take_file(const struct dc_volume_call *call, const response *got,
                     struct dc_tree_file *ret, struct dc_err *err)
{
    const size_t len = strspn(got->validator, "0123456789abcdef.");

    if (got->validator[len] || len >= sizeof ret->version || got->total > INT64_MAX ||
        got->data.len != DC_MIN(call->cap, got->total - DC_MIN(call->off, got->total)))
        return dc_fail_invalid_reply("file", err);
    ret->size = got->total;
    ret->len = got->data.len;
    ret->is_page = got->content && got->content->page;
    memcpy(ret->version, got->validator, len + 1);
    return 0;
}

static int call_reader(struct dc_remote_volume *v, Decant__V1alpha1__ContentOperation operation,
                       const struct dc_volume_call *call, void *to, struct dc_volume_reply *ret,
                       struct dc_err *err)
{
    DC_AUTO(dc_volume_response_free_at) response *got = NULL;
    struct content_request req;

    init_request(&req, operation, call->off, call->path ? call->cap : call->limit);
    if (call->path)
        req.content.path =
            (ProtobufCBinaryData){strlen(call->path), (uint8_t *)(uintptr_t)call->path};
    /* Reading a large file takes long, and the caller must be able to stop meanwhile. */
    const bool is_slow = operation == OPERATION(RECORD) || operation == OPERATION(READ_LIVE);
    if ((is_slow ? dc_volume_client_call : dc_volume_client_await)(&v->client, &req.message,
                                                                   &got, err) != 0 ||
        (call->path && take_file(call, got, &ret->file, err) != 0))
        return -1;
    if (got->data.len > call->cap)
        return dc_fail_invalid_reply("amount of data", err);
    if (got->data.len > 0)
        memcpy(to, got->data.data, got->data.len);
    ret->len = got->data.len;
    ret->total = got->total;
    ret->is_partial = !got->ready;
    ret->block_pieces = got->content ? got->content->block_pieces : 0;
    return 0;
}

int dc_remote_volume_check(struct dc_remote_volume *v, struct dc_err *err)
{
    DC_AUTO(dc_volume_response_free_at) response *got = NULL;
    struct content_request req;

    init_request(&req, OPERATION(CHECK), 0, 0);
    if (dc_volume_client_await(&v->client, &req.message, &got, err) != 0)
        return -1;
    v->checked_ns = dc_clock_ns();
    return 0;
}

static int run_call(struct dc_volume_channel *channel, const struct dc_volume_call *call,
                    void *to, struct dc_volume_reply *ret, struct dc_err *err)
{
    struct dc_remote_volume *v = dc_container_of(channel, struct dc_remote_volume, channel);
    const uint64_t checked_ns = v->checked_ns;

    memset(ret, 0, sizeof *ret);
    switch (call->operation) {
    case DC_VOLUME_CHECK:
        return dc_clock_ns() - checked_ns < CHECK_INTERVAL_NS ? 0
                                                              : dc_remote_volume_check(v, err);
    case DC_VOLUME_DESCRIBE:
        ret->len = DC_MIN(call->cap, sizeof v->info);
        memcpy(to, &v->info, ret->len);
        return 0;
    case DC_VOLUME_READ:
        return read_volume(v, call, to, ret, err);
    case DC_VOLUME_READ_RANGE:
        return call_reader(v, OPERATION(READ_RANGE), call, to, ret, err);
    case DC_VOLUME_LIST:
        return call_reader(v, OPERATION(LIST), call, to, ret, err);
    case DC_VOLUME_CUT:
        return call_reader(v, OPERATION(CUT), call, to, ret, err);
    case DC_VOLUME_READ_FILE:
        return call_reader(v, OPERATION(READ_FILE), call, to, ret, err);
    case DC_VOLUME_READ_LIVE:
        return call_reader(v, OPERATION(READ_LIVE), call, to, ret, err);
    case DC_VOLUME_RECORD:
        break;
    }
    return call_reader(v, OPERATION(RECORD), call, to, ret, err);
}

/* --- Opening --- */

static bool take_stat(const Decant__V1alpha1__FileStat *from, struct dc_file_stat *ret)
{
    if (!from || from->mode > 07777 || from->mtime_nanoseconds >= DC_NS_PER_S)
        return false;
    ret->uid = from->uid;
    ret->gid = from->gid;
    ret->mode = from->mode;
    ret->mtime_s = from->mtime;
    ret->mtime_ns = from->mtime_nanoseconds;
    return true;
}

static int take_info(const response *got, bool is_block, struct dc_volume_info *ret,
                     struct dc_err *err)
{
    const Decant__V1alpha1__DiskFile *file = got->content ? got->content->disk_file : NULL;

    if (got->total > DC_READER_SIZE_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0, "a reader pod can export at most 64 TiB");
    ret->size = got->total;
    ret->is_tree = got->content && got->content->tree;
    ret->content.known = true;
    ret->content.has_disk_file = file != NULL;
    if (got->content) {
        ret->live_entries = got->content->live_entries;
        dc_left_out_copy_text(got->content->left_out.data, got->content->left_out.len,
                              ret->content.left_out);
    }
    /* The volume is exactly one of a device, a disk.img and a tree. */
    if (ret->size == 0 || is_block + ret->content.has_disk_file + ret->is_tree != 1 ||
        (file && (!take_stat(file->file, &ret->content.file) ||
                  !take_stat(file->directory, &ret->content.directory))))
        return dc_fail_invalid_reply("description of the volume", err);
    return 0;
}

int dc_remote_volume_open(struct dc_agent *agent, struct dc_job *job,
                          const Decant__V1alpha1__RemoteSource *from,
                          Decant__V1alpha1__ContentOperation how, struct dc_remote_volume **ret,
                          struct dc_err *err)
{
    DC_AUTO(dc_remote_volume_close_at) struct dc_remote_volume *v = calloc(1, sizeof *v);
    DC_AUTO(dc_volume_response_free_at) response *got = NULL;
    struct content_request req;

    if (!v)
        return dc_fail(err, DC_NO_MEMORY, 0, "the volume of a reader pod");
    v->channel.call = run_call;
    init_request(&req, how, 0, 0);
    if (dc_volume_client_init(&v->client, agent, job, from, err) != 0 ||
        dc_volume_client_await(&v->client, &req.message, &got, err) != 0 ||
        take_info(got, from->mode == DECANT__V1ALPHA1__VOLUME_MODE__BLOCK, &v->info, err) != 0)
        return -1;
    if ((how == OPERATION(OPEN_LIVE)) != (v->info.live_entries > 0) ||
        (v->info.live_entries > 0 && !v->info.is_tree))
        return dc_fail_invalid_reply("description of the volume", err);
    dc_log(DC_LOG_INFO, "node", "exporting from a reader pod", {"fill", job->record.fill_id},
           {"claim", job->record.claim}, {"from", from->reader_endpoint});
    *ret = dc_steal(v);
    return 0;
}

void dc_remote_volume_close_at(struct dc_remote_volume **v)
{
    if (!*v)
        return;
    dc_volume_client_done(&(*v)->client);
    for (size_t i = 0; i < CHUNKS; i++)
        dc_volume_read_done(&(*v)->chunks[i].read);
    free(dc_steal(*v));
}

struct dc_volume_channel *dc_remote_volume_get_channel(struct dc_remote_volume *v)
{
    return v ? &v->channel : NULL;
}

const char *dc_remote_volume_get_instance(const struct dc_remote_volume *v)
{
    return v->client.instance;
}

void dc_remote_volume_stop(struct dc_remote_volume *v)
{
    dc_volume_client_stop(&v->client, 0);
}

// SPDX-License-Identifier: Apache-2.0
/* export/remote_disk.c - turns the reads of an export into calls on a channel. */
#include "export/remote_disk.h"

#include <endian.h>
#include <pthread.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"

/* Runs of zeros to remember: one for each of several readers at different offsets. */
#define ZERO_RUNS 16
/* The blocks of small files take a few KiB each, which is too little for a call. */
#define SMALL_READ (64 * DC_KIB)

struct range {
    uint64_t off, len;
};

struct dc_remote_disk {
    struct dc_tree_reader tree;
    struct dc_volume_channel *channel;
    uint64_t size;

    pthread_mutex_t zeros_lock; /* No other lock is taken while this one is held. */
    struct range zeros[ZERO_RUNS];
    unsigned next_zeros;

    /* Protects the buffer for small reads, and is held while it is filled. */
    pthread_mutex_t buffer_lock;
    struct range buffered;
    char buffer[4 * SMALL_READ];
};

/* Returns how many bytes of the range remain at off, which is 0 outside of it. */
static uint64_t count_rest(struct range r, uint64_t off)
{
    return off >= r.off && off - r.off < r.len ? r.len - (off - r.off) : 0;
}

/* --- Reading --- */

uint64_t dc_remote_disk_count_zeros(struct dc_remote_disk *d, uint64_t off)
{
    uint64_t zeros = 0;

    pthread_mutex_lock(&d->zeros_lock);
    for (size_t i = 0; i < ZERO_RUNS; i++)
        zeros = DC_MAX(zeros, count_rest(d->zeros[i], off));
    pthread_mutex_unlock(&d->zeros_lock);
    return zeros;
}

/* Reads 1 to `cap` bytes. */
static int read_some(struct dc_remote_disk *d, uint64_t off, void *to, size_t cap, size_t *ret,
                     struct dc_err *err)
{
    const struct dc_volume_call call = {
        .operation = DC_VOLUME_READ, .off = off, .cap = DC_MIN(cap, DC_VOLUME_CALL_MAX)};
    struct dc_volume_reply reply = {.zeros = dc_remote_disk_count_zeros(d, off)};

    if (reply.zeros == 0) {
        if (d->channel->call(d->channel, &call, to, &reply, err) != 0)
            return -1;
        pthread_mutex_lock(&d->zeros_lock);
        if (reply.zeros > 0)
            d->zeros[d->next_zeros++ % ZERO_RUNS] = (struct range){off, reply.zeros};
        pthread_mutex_unlock(&d->zeros_lock);
    }
    if (reply.zeros > 0) {
        reply.len = (size_t)DC_MIN(reply.zeros, cap);
        memset(to, 0, reply.len);
    }
    *ret = reply.len;
    return 0;
}

static int read_buffered(struct dc_remote_disk *d, uint64_t off, void *to, size_t cap,
                         size_t *ret, struct dc_err *err)
{
    int rc = 0;

    pthread_mutex_lock(&d->buffer_lock);
    if (count_rest(d->buffered, off) == 0) {
        size_t len = 0;

        rc = read_some(d, off, d->buffer, (size_t)DC_MIN(d->size - off, sizeof d->buffer), &len,
                       err);
        d->buffered = (struct range){off, len};
    }
    *ret = (size_t)DC_MIN(count_rest(d->buffered, off), cap);
    memcpy(to, d->buffer + (off - d->buffered.off), *ret);
    pthread_mutex_unlock(&d->buffer_lock);
    return rc;
}

int dc_remote_disk_read(struct dc_remote_disk *d, uint64_t off, void *to, size_t len,
                        struct dc_err *err)
{
    for (size_t done = 0, n = 0; done < len; done += n)
        if ((len < SMALL_READ ? read_buffered : read_some)(d, off + done, (char *)to + done,
                                                           len - done, &n, err) != 0)
            return -1;
    return 0;
}

int dc_remote_disk_read_isolated(struct dc_remote_disk *d, uint64_t off, void *to, size_t len,
                                 struct dc_err *err)
{
    const struct dc_volume_call call = {
        .operation = DC_VOLUME_READ_RANGE, .off = off, .limit = len, .cap = len};
    struct dc_volume_reply reply;

    if (d->channel->call(d->channel, &call, to, &reply, err) != 0)
        return -1;
    return reply.len == len ? 0 : dc_fail_invalid_reply("range of the volume", err);
}

int dc_remote_disk_check(struct dc_remote_disk *d, struct dc_err *err)
{
    const struct dc_volume_call call = {.operation = DC_VOLUME_CHECK};
    struct dc_volume_reply reply;

    return d->channel->call(d->channel, &call, NULL, &reply, err);
}

/* --- Trees --- */

static struct dc_remote_disk *get_disk(struct dc_tree_reader *r)
{
    return dc_container_of(r, struct dc_remote_disk, tree);
}

static int cut_tar(struct dc_tree_reader *r, size_t max_blocks, struct dc_tree_cuts *ret,
                   struct dc_err *err)
{
    struct dc_remote_disk *d = get_disk(r);
    const size_t room = (max_blocks + 1) * sizeof *ret->starts;
    dc_autofree uint64_t *starts = malloc(room);
    struct dc_volume_call call = {.operation = DC_VOLUME_CUT, .limit = max_blocks};
    struct dc_volume_reply reply;

    if (!starts)
        return dc_fail(err, DC_NO_MEMORY, 0, "blocks of the files");
    do {
        call.cap = (size_t)DC_MIN(room - call.off, DC_VOLUME_CALL_MAX);
        if (d->channel->call(d->channel, &call, (char *)starts + call.off, &reply, err) != 0)
            return -1;
        call.off += reply.len;
    } while (reply.len > 0 && call.off < DC_MIN(reply.total, room));
    if (call.off != reply.total || call.off % sizeof *starts != 0)
        return dc_fail_invalid_reply("list of blocks", err);
    const size_t n = (size_t)call.off / sizeof *starts;
    if (n == 0) {
        *ret = (struct dc_tree_cuts){0};
        return 0;
    }
    for (size_t i = 0; i < n; i++)
        starts[i] = le64toh(starts[i]);
    if (!dc_tree_cuts_are_valid(&(struct dc_tree_cuts){starts, n - 1, reply.block_pieces},
                                d->size))
        return dc_fail_invalid_reply("list of blocks", err);
    *ret = (struct dc_tree_cuts){dc_steal(starts), n - 1, reply.block_pieces};
    return 0;
}

static int read_file(struct dc_tree_reader *r, const char *path, uint64_t off, void *to,
                     size_t cap, struct dc_tree_file *ret, struct dc_err *err)
{
    struct dc_volume_channel *channel = get_disk(r)->channel;
    const struct dc_volume_call call = {.operation = DC_VOLUME_READ_FILE,
                                        .off = off,
                                        .cap = DC_MIN(cap, DC_VOLUME_CALL_MAX),
                                        .path = path};
    struct dc_volume_reply reply;

    if (channel->call(channel, &call, to, &reply, err) != 0)
        return -1;
    *ret = reply.file;
    return 0;
}

/* --- Opening --- */

int dc_remote_disk_open(struct dc_volume_channel *channel, struct dc_volume_info *ret_info,
                        struct dc_remote_disk **ret, struct dc_err *err)
{
    static const struct dc_tree_reader_ops ops = {.cut = cut_tar, .read_file = read_file};
    const struct dc_volume_call call = {.operation = DC_VOLUME_DESCRIBE,
                                        .cap = sizeof *ret_info};
    struct dc_volume_reply reply;

    if (channel->call(channel, &call, ret_info, &reply, err) != 0)
        return -1;
    struct dc_remote_disk *d = calloc(1, sizeof *d);
    if (!d)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    d->tree.ops = &ops;
    d->channel = channel;
    d->size = ret_info->size;
    pthread_mutex_init(&d->zeros_lock, NULL);
    pthread_mutex_init(&d->buffer_lock, NULL);
    *ret = d;
    return 0;
}

void dc_remote_disk_close(struct dc_remote_disk *d)
{
    if (!d)
        return;
    pthread_mutex_destroy(&d->zeros_lock);
    pthread_mutex_destroy(&d->buffer_lock);
    free(d);
}

struct dc_tree_reader *dc_remote_disk_get_tree(struct dc_remote_disk *d)
{
    return &d->tree;
}

struct dc_volume_channel *dc_remote_disk_get_channel(struct dc_remote_disk *d)
{
    return d->channel;
}

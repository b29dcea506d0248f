// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/device_reader.c - reads a block device ahead of its caller.
 *
 * The window is a series of chunks that have been read or are in flight. Each uses the buffer
 * whose index is the chunk's number modulo the number of buffers.
 */
#include "base/system/device_reader.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/system/read_pool.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"

/* A multiple of every logical block size, so the device's own need not be known. */
#define CHUNK (512 * DC_KIB)
/* The other buffers keep recent chunks, for threads that arrive out of order. */
#define AHEAD_BYTES (DC_READ_POOL_THREADS * CHUNK)
/* Shorter series of reads are left to the page cache. */
#define SEQUENTIAL_BYTES (2 * DC_MIB)

enum {
    CHUNKS = DC_DEVICE_READER_BYTES / CHUNK,
    SECTOR = 512,
    /* A series takes the window over once it is this much longer than what that discards. */
    TAKEOVER_FACTOR = 4,
};

struct dc_device_reader {
    struct dc_read_pool pool;
    struct dc_memory_charge memory;
    uint64_t account_limit;

    struct dc_monitor monitor; /* Protects the fields below, and submitting reads. */
    bool is_disabled;
    uint64_t from, to;      /* The window. Both are multiples of CHUNK. */
    uint64_t taken_to;      /* The end of the furthest request that the window has served. */
    uint64_t credit;        /* Bytes that may still be submitted. Requests add to it. */
    unsigned users[CHUNKS]; /* Threads that wait for a buffer, or copy from it. */
    /* The range of the latest adjacent requests that were declined. */
    uint64_t declined_from, declined_to;
};

/* --- Opening and closing --- */

static int open_direct(const char *path, int fd)
{
    struct stat own, st;

    if (fstat(fd, &own) != 0 || !S_ISBLK(own.st_mode))
        return -1;
    dc_autoclose int direct = dc_broker_open_source(path, O_NONBLOCK);
    if (direct < 0 || fstat(direct, &st) != 0 || !S_ISBLK(st.st_mode) ||
        st.st_rdev != own.st_rdev)
        return -1;
    const int flags = fcntl(direct, F_GETFL);
    if (flags < 0 || fcntl(direct, F_SETFL, flags | O_DIRECT) != 0)
        return -1;
    if (!(fcntl(fd, F_GETFL) & O_DIRECT))
        return dc_steal_fd(&direct);
    /* The sandbox's parent has sent a duplicate of `fd`, and duplicates share their flags. */
    (void)fcntl(direct, F_SETFL, flags);
    return -1;
}

struct dc_device_reader *dc_device_reader_open(const char *path, int fd,
                                               struct dc_memory_account *account,
                                               uint64_t account_limit)
{
    dc_autoclose int direct = open_direct(path, fd);
    struct dc_device_reader *r = direct >= 0 ? calloc(1, sizeof *r) : NULL;

    if (!r)
        return NULL;
    r->pool = (struct dc_read_pool){
        .fd = dc_steal_fd(&direct), .block = SECTOR, .n_reads = CHUNKS, .buffer_bytes = CHUNK};
    r->memory.account = account;
    r->account_limit = account_limit;
    dc_monitor_init(&r->monitor);
    return r;
}

void dc_device_reader_close(struct dc_device_reader *r)
{
    if (!r)
        return;
    dc_read_pool_done(&r->pool);
    dc_close_at(&r->pool.fd);
    dc_memory_release(&r->memory);
    dc_monitor_done(&r->monitor);
    free(r);
}

void dc_device_reader_disable(struct dc_device_reader *r)
{
    if (!r)
        return;
    dc_monitor_lock(&r->monitor);
    r->is_disabled = true;
    dc_monitor_unlock(&r->monitor);
}

/* --- The window. The caller holds the lock. --- */

static size_t get_buffer_index(uint64_t off)
{
    return (size_t)(off / CHUNK % CHUNKS);
}

static bool allocate_buffers(struct dc_device_reader *r)
{
    const struct dc_memory_account *account = r->memory.account;

    return (!account || account->used + DC_DEVICE_READER_BYTES <= r->account_limit) &&
           dc_memory_grow(&r->memory, DC_DEVICE_READER_BYTES, &(struct dc_err){0}) == 0 &&
           dc_read_pool_start(&r->pool);
}

/* Records a request outside the window. Returns true if the window should move there. */
static bool detect_series(struct dc_device_reader *r, const struct dc_device_request *req)
{
    const uint64_t end = req->off + req->len;
    const uint64_t unread = r->to - DC_MIN(r->to, r->taken_to);

    if (req->off > r->declined_to || end < r->declined_to || req->off < r->declined_from)
        r->declined_from = req->off;
    r->declined_to = end;
    return req->off - r->declined_from >= DC_MAX(SEQUENTIAL_BYTES, TAKEOVER_FACTOR * unread) &&
           req->limit - end >= CHUNK;
}

static bool move_window(struct dc_device_reader *r, uint64_t off)
{
    r->is_disabled = !r->pool.mem && !allocate_buffers(r);
    r->from = r->to = r->taken_to = dc_align_down(off, CHUNK);
    r->credit = SEQUENTIAL_BYTES / 2;
    return !r->is_disabled;
}

/*
 * Submits further chunks. A request earns credit for half as much again as its length, so the
 * window grows if it is used completely, and runs out if most of it is skipped.
 */
static void extend_window(struct dc_device_reader *r, const struct dc_device_request *req,
                          size_t len)
{
    const uint64_t until = DC_MIN(req->off + len + AHEAD_BYTES, req->limit);

    r->credit = DC_MIN(r->credit + len + len / 2, AHEAD_BYTES);
    while (r->to < until && r->credit >= CHUNK && r->users[get_buffer_index(r->to)] == 0) {
        struct dc_read *read = &r->pool.reads[get_buffer_index(r->to)];

        dc_read_wait(&r->pool, read); /* Its previous chunk may have been skipped. */
        dc_read_submit(&r->pool, read, r->to, CHUNK);
        r->credit -= CHUNK;
        r->to += CHUNK;
    }
    if (r->to - r->from > DC_DEVICE_READER_BYTES)
        r->from = r->to - DC_DEVICE_READER_BYTES;
}

/*
 * Returns true, and counts a user of the buffer, if the window has the request's first chunk.
 */
static bool acquire_chunk(struct dc_device_reader *r, const struct dc_device_request *req,
                          size_t len)
{
    const bool is_near = r->from < r->to && req->off >= r->from && req->off <= r->to;

    if (r->is_disabled || (!is_near && !(detect_series(r, req) && move_window(r, req->off))))
        return false;
    extend_window(r, req, len);
    if (req->off >= r->to)
        return false;
    r->taken_to = DC_MAX(r->taken_to, req->off + len);
    r->declined_from = r->declined_to;
    r->users[get_buffer_index(req->off)]++;
    return true;
}

/* --- Reading --- */

size_t dc_device_reader_take(struct dc_device_reader *r, const struct dc_device_request *req,
                             bool *ret_zeros)
{
    const size_t index = get_buffer_index(req->off), within = (size_t)(req->off % CHUNK);
    size_t len = (size_t)DC_MIN(req->len, CHUNK - within);

    if (!r || len == 0)
        return 0;
    dc_monitor_lock(&r->monitor);
    const bool has_chunk = acquire_chunk(r, req, len);
    dc_monitor_unlock(&r->monitor);
    if (!has_chunk)
        return 0;

    const struct dc_read *read = &r->pool.reads[index];
    dc_read_wait(&r->pool, read);
    len = DC_MIN(len, read->got - DC_MIN(read->got, within));
    if (ret_zeros)
        *ret_zeros = len > 0 && dc_all_zero(read->buf + within, len);
    if (!ret_zeros || !*ret_zeros)
        memcpy(req->to, read->buf + within, len);

    dc_monitor_lock(&r->monitor);
    /* Whether direct I/O is unsupported or a sector is bad, the caller's read will tell. */
    r->is_disabled = r->is_disabled || read->error != 0;
    r->users[index]--;
    dc_monitor_unlock(&r->monitor);
    return len;
}

// SPDX-License-Identifier: Apache-2.0
/* sink/io_request.c - plans write and zeroing requests, and interprets their results. */
#include "sink/io_request.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/falloc.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "sink/target.h"

/*
 * Zeroing requests must be short, because cancellation waits for them and the kernel may have
 * to write the zeros (half a second for 64 MiB on a disk). Where zeroing is cheap, the number
 * of requests dominates, so they grow as long as they complete quickly.
 */
#define ZERO_FAST_NS (10 * DC_NS_PER_S / 1000)
#define ZERO_SLOW_NS (200 * DC_NS_PER_S / 1000)

/*
 * Retry limit for EINTR and EAGAIN. Signals and brief memory pressure need only a few retries.
 */
#define MAX_RETRIES 100u

/*
 * A region counts as dense once reads have found 1 MiB of data and data makes up over a ninth
 * of what was read. For each further byte of data found, 16 bytes are zeroed without reading.
 * Total I/O thus stays within about 1.1 times the size.
 */
#define DATA_WEIGHT 8u
#define DENSE_SCORE (DATA_WEIGHT * DC_MIB)
#define BLIND_RATIO 16u

uint64_t io_request_next_zero_size(uint64_t bytes, uint64_t took_ns)
{
    if (took_ns < ZERO_FAST_NS)
        return DC_MIN(2 * bytes, IO_ZERO_MAX);
    return took_ns > ZERO_SLOW_NS ? DC_MAX(bytes / 2, IO_ZERO_FIRST) : bytes;
}

uint64_t io_request_bytes(const struct io_request *s, uint64_t buf_bytes)
{
    uint64_t most = s->op == IO_PUNCH || s->op == IO_ZERO_RANGE ? s->zero_max : buf_bytes;

    if (s->op == IO_PUNCH && s->punches_chunks)
        most = DC_MIN(most, s->len - s->done) / s->chunk * s->chunk;
    if (s->op == IO_READ)
        most = s->buf_end - s->done;
    if (s->op == IO_WRITE_ZEROS && s->zeros_end > s->done)
        most = s->zeros_end - s->done;
    return DC_MIN(s->len - s->done, most);
}

/*
 * A preallocated device gets explicit writes, because thin devices may also deallocate on
 * FALLOC_FL_ZERO_RANGE.
 */
enum io_request_op io_request_first_zero_method(const struct dc_target *t)
{
    if (!t->keep_space)
        return IO_PUNCH;
    return t->device || t->ignores_fallocate ? IO_WRITE_ZEROS : IO_ZERO_RANGE;
}

enum io_request_op io_request_next_zero_method(const struct io_request *s)
{
    return s->op == IO_PUNCH && s->chunk == 0 ? IO_ZERO_RANGE : IO_WRITE_ZEROS;
}

/* --- Zeroing with reads and writes --- */

void io_request_plan_edges(struct io_request *s)
{
    if (s->punches_chunks && s->done >= s->buf_end)
        s->op = (s->off + s->done) % s->chunk == 0 && s->len - s->done >= s->chunk
                    ? IO_PUNCH
                    : IO_WRITE_ZEROS;
}

static void plan_write(struct io_request *s, uint64_t end)
{
    s->op = IO_WRITE_ZEROS;
    s->zeros_end = end;
    memset(io_request_get_buffer(s), 0, (size_t)(end - s->done));
}

/*
 * Returns where the run of zeros (or of data, if `zero` is false) that starts at `at` ends in
 * the read buffer.
 */
static uint64_t find_run_end(const struct io_request *s, uint64_t at, bool zero)
{
    while (at < s->buf_end) {
        uint64_t granule_end = dc_align_up(s->off + at + 1, DC_ZERO_GRANULE_MIN) - s->off;
        uint64_t end = DC_MIN(granule_end, s->buf_end);

        if (dc_all_zero((const char *)s->buf + (at - s->buf_at), (size_t)(end - at)) != zero)
            break;
        at = end;
    }
    return at;
}

static void update_zeroing_stats(const struct io_request *s)
{
    struct io_zeroing_stats *v = s->stats;
    uint64_t data = 0;

    for (uint64_t at = s->buf_at; at < s->buf_end;) {
        const uint64_t from = find_run_end(s, at, true);

        at = find_run_end(s, from, false);
        data += at - from;
    }
    v->score = DC_MIN(v->score + DATA_WEIGHT * data, 2 * DENSE_SCORE);
    v->score -= DC_MIN(v->score, s->buf_end - s->buf_at - data);
    if (v->score >= DENSE_SCORE)
        v->blind_bytes += BLIND_RATIO * data;
}

/*
 * Decides whether to zero the next piece without reading it. That may only start at a chunk
 * boundary, because a write in mid-chunk could expose old data in the part already read as
 * zeros.
 */
static bool try_skip_read(struct io_request *s)
{
    const uint64_t len = s->buf_end - s->buf_at;

    s->is_blind = s->stats && s->stats->blind_bytes >= len &&
                  (s->is_blind || (s->off + s->done) % s->chunk == 0);
    if (s->is_blind)
        s->stats->blind_bytes -= len;
    return s->is_blind;
}

/*
 * Selects the next piece to zero once the buffer is processed. A piece never mixes whole and
 * partial chunks.
 */
static void plan_piece(struct io_request *s, uint64_t buf_bytes)
{
    const uint64_t at = s->off + s->done, end = s->off + s->len;
    /* Bounds of the whole chunks. The chunk size need not be a power of two. */
    uint64_t first = end, last = end;

    if (s->chunk > 0) {
        first = DC_MIN(s->off + (s->chunk - s->off % s->chunk) % s->chunk, end);
        last = end - end % s->chunk;
    }
    bool whole = at >= first && at < last;
    uint64_t border = whole ? last : at < first ? first : end;

    s->op = IO_READ;
    s->buf_at = s->done;
    s->buf_end = s->done + DC_MIN(border - at, buf_bytes);
    if (!whole || try_skip_read(s))
        plan_write(s, s->buf_end);
}

void io_request_plan_zeros(struct io_request *s, uint64_t buf_bytes)
{
    if (s->done >= s->buf_end)
        plan_piece(s, buf_bytes);
    else if (s->op == IO_WRITE_ZEROS && s->done >= s->zeros_end)
        plan_write(s, find_run_end(s, s->done, false));
}

/*
 * Handles a read result. Unreadable ranges are overwritten, because dm-integrity fails reads of
 * sectors that were never written.
 */
static void handle_read_result(struct io_request *s, bool complete)
{
    if (!complete) {
        plan_write(s, s->buf_end);
        return;
    }
    if (s->stats)
        update_zeroing_stats(s);
    s->op = IO_WRITE_ZEROS;
    s->zeros_end = s->done;
}

/* --- Requests and results --- */

int io_request_run(const struct io_request *s, int fd, uint64_t buf_bytes)
{
    off_t off = (off_t)(s->off + s->done);
    uint64_t len = io_request_bytes(s, buf_bytes);
    ssize_t rc = 0;

    switch (s->op) {
    case IO_FLUSH:
        rc = fdatasync(fd);
        break;
    case IO_PUNCH:
    case IO_ZERO_RANGE:
        rc = fallocate(fd, io_request_fallocate_mode(s), off, (off_t)len);
        break;
    case IO_WRITE:
    case IO_WRITE_ZEROS:
        rc = pwrite(fd, io_request_get_buffer(s), len, off);
        break;
    case IO_READ:
        rc = pread(fd, io_request_get_buffer(s), len, off);
        break;
    }
    return rc < 0 ? -errno : (int)rc;
}

int io_request_fallocate_mode(const struct io_request *s)
{
    return (s->op == IO_PUNCH ? FALLOC_FL_PUNCH_HOLE : FALLOC_FL_ZERO_RANGE) |
           FALLOC_FL_KEEP_SIZE;
}

enum dc_err_kind io_request_err_kind(int sys)
{
    return sys == ENOSPC || sys == EDQUOT || sys == EFBIG ? DC_NO_SPACE : DC_DEVICE;
}

static enum io_request_next fail_request(const struct io_request *s, int res,
                                         uint64_t requested, struct dc_err *err)
{
    static const char *const doing[] = {"write", "punch", "zero", "write zeros to"};
    int sys = res < 0 ? -res : EIO;

    if (io_request_err_kind(sys) == DC_NO_SPACE)
        (void)dc_fail(err, DC_NO_SPACE, sys,
                      "the storage of the volume is full at byte %" PRIu64
                      " of the image; free up space, or use a larger volume",
                      s->off + s->done);
    else
        (void)dc_fail(err, DC_DEVICE, sys,
                      "cannot %s %" PRIu64 " bytes at %" PRIu64 " of the target", doing[s->op],
                      requested, s->off + s->done);
    return IO_FAILED;
}

bool io_request_is_unsupported(int res)
{
    return res == -EOPNOTSUPP || res == -EINVAL || res == -ENOSYS || res == -ENOTTY ||
           res == -EACCES || res == -EPERM;
}

bool io_request_may_repeat(unsigned *refusals, int res)
{
    const bool may = res == -EINVAL
                         ? *refusals == 0
                         : (res == -EAGAIN || res == -EINTR) && *refusals < MAX_RETRIES;

    *refusals = may ? *refusals + 1 : 0;
    return may;
}

enum io_request_next io_request_advance(struct io_request *s, int res, uint64_t requested,
                                        struct dc_err *err)
{
    bool by_range = s->op == IO_PUNCH || s->op == IO_ZERO_RANGE;

    if (by_range && io_request_is_unsupported(res)) {
        s->punches_chunks = false;
        return IO_DEGRADE;
    }
    if (io_request_may_repeat(&s->retries, res))
        return IO_RESUBMIT;
    if (s->op == IO_READ)
        handle_read_result(s, res > 0 && (uint64_t)res == requested);
    else if (by_range ? res != 0 : res <= 0)
        return fail_request(s, res, requested, err);
    else /* Continue after a short write, to reach the end or the real error. */
        s->done += by_range ? requested : (uint64_t)res;
    if (s->op == IO_WRITE_ZEROS && s->done == s->zeros_end)
        s->done = find_run_end(s, s->done, true);
    return s->done < s->len ? IO_RESUBMIT : IO_DONE;
}

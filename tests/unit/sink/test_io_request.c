// SPDX-License-Identifier: Apache-2.0
/* unit/sink/test_io_request.c - every result that a completion can carry. */
#include <errno.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/test.h"
#include "sink/io_request.h"

TEST(completion_decides_the_next_step)
{
    static const struct {
        const char *name;
        enum io_request_op how;
        int res;
        enum io_request_next want;
        uint64_t done;
        enum dc_err_kind kind;
    } rows[] = {
        {"a complete write", IO_WRITE, 4096, IO_DONE, 4096, DC_OK},
        {"a short write", IO_WRITE, 512, IO_RESUBMIT, 512, DC_OK},
        /* As much as fitted; the next write reports why. */
        {"a short write that is no whole sector", IO_WRITE, 100, IO_RESUBMIT, 100, DC_OK},
        {"a write of nothing", IO_WRITE, 0, IO_FAILED, 0, DC_DEVICE},
        {"an I/O error", IO_WRITE, -EIO, IO_FAILED, 0, DC_DEVICE},
        {"an unsupported write", IO_WRITE, -EOPNOTSUPP, IO_FAILED, 0, DC_DEVICE},
        {"a full disk", IO_WRITE, -ENOSPC, IO_FAILED, 0, DC_NO_SPACE},
        {"an exceeded quota", IO_WRITE, -EDQUOT, IO_FAILED, 0, DC_NO_SPACE},
        {"no space to punch a hole", IO_PUNCH, -ENOSPC, IO_FAILED, 0, DC_NO_SPACE},
        {"a write that would block", IO_WRITE, -EAGAIN, IO_RESUBMIT, 0, DC_OK},
        {"an interrupted write", IO_WRITE, -EINTR, IO_RESUBMIT, 0, DC_OK},
        {"a punched hole", IO_PUNCH, 0, IO_DONE, 4096, DC_OK},
        {"holes are not supported", IO_PUNCH, -EOPNOTSUPP, IO_DEGRADE, 0, DC_OK},
        {"the hole is rejected as invalid", IO_PUNCH, -EINVAL, IO_DEGRADE, 0, DC_OK},
        {"an I/O error while punching a hole", IO_PUNCH, -EIO, IO_FAILED, 0, DC_DEVICE},
        {"a zeroed range", IO_ZERO_RANGE, 0, IO_DONE, 4096, DC_OK},
        {"zeroing a range is not supported", IO_ZERO_RANGE, -EOPNOTSUPP, IO_DEGRADE, 0, DC_OK},
        {"interrupted zeroing", IO_ZERO_RANGE, -EINTR, IO_RESUBMIT, 0, DC_OK},
        {"written zeros", IO_WRITE_ZEROS, 4096, IO_DONE, 4096, DC_OK},
        {"writing zeros has no fallback", IO_WRITE_ZEROS, -EOPNOTSUPP, IO_FAILED, 0, DC_DEVICE},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct io_request s = {.op = rows[i].how, .off = 8192, .len = 4096};
        struct dc_err err = {0};

        print_message("%s\n", rows[i].name);
        assert_int_equal(io_request_advance(&s, rows[i].res, 4096, &err), rows[i].want);
        assert_int_equal(s.done, rows[i].done);
        assert_int_equal(err.kind, rows[i].kind);
    }
}

/*
 * A thin pool that does not clear its chunks: the first write to a chunk exposes its old data.
 */
enum { GRANULE = 64 * 1024, CHUNK = 3 * GRANULE, CHUNKS = 256, OLD = 0x5a };
static struct {
    char bytes[CHUNKS * CHUNK];
    bool allocated[CHUNKS], unreadable;
    uint64_t written, read;
} pool;

static void pool_write(uint64_t off, const void *data, uint64_t len)
{
    for (uint64_t i = off / CHUNK; i <= (off + len - 1) / CHUNK; i++) {
        if (!pool.allocated[i])
            memset(pool.bytes + i * CHUNK, OLD, CHUNK);
        pool.allocated[i] = true;
    }
    memcpy(pool.bytes + off, data, len);
    pool.written += len;
}

static void pool_zero(uint64_t off, uint64_t len, uint64_t buf_bytes)
{
    static char buf[4 * GRANULE];
    struct io_request s = {.op = IO_PUNCH, .buf = buf, .chunk = CHUNK, .off = off, .len = len};
    enum io_request_next next = IO_RESUBMIT;
    struct dc_err err = {0};

    s.stats = &(struct io_zeroing_stats){0};
    memset(buf, 'd', sizeof buf);
    s.op = io_request_next_zero_method(&s);
    for (int i = 0; i < 100000 && next == IO_RESUBMIT; i++) {
        io_request_plan_zeros(&s, buf_bytes);
        uint64_t n = io_request_bytes(&s, buf_bytes);
        int res = (int)n;

        assert_true(n > 0 && (char *)io_request_get_buffer(&s) + n <= buf + buf_bytes);
        if (i % 5 == 4)
            res = -EINTR;
        else if (s.op == IO_READ && pool.unreadable)
            res = -EILSEQ;
        else if (s.op == IO_READ)
            memcpy(io_request_get_buffer(&s), pool.bytes + off + s.done, n);
        else
            pool_write(off + s.done, io_request_get_buffer(&s),
                       (uint64_t)(res = DC_MIN(res, 20480)));
        pool.read += s.op == IO_READ && res > 0 ? n : 0;
        next = io_request_advance(&s, res, n, &err);
    }
    assert_int_equal(next, IO_DONE);
}

TEST(zeroing_writes_only_over_nonzero_data)
{
    static const uint64_t buffers[] = {4096, 5 * 4096, GRANULE, 4 * GRANULE};
    const uint64_t from = CHUNK + 512, to = 6 * CHUNK + 4096;

    for (size_t i = 0; i < DC_LEN(buffers); i++) {
        memset(&pool, 0, sizeof pool);
        pool.allocated[3] = true;
        pool.bytes[3 * CHUNK] = pool.bytes[4 * CHUNK - 1] = OLD;
        pool_zero(from, to - from, buffers[i]);
        assert_true(pool.written <= CHUNK - 512 + 2 * GRANULE + 4096);
        pool_write(from - 1, "d", 1); /* data comes to both sides afterwards */
        pool_write(to, "d", 1);
        assert_true(dc_all_zero(pool.bytes + from, to - from));
        assert_false(pool.allocated[2] || pool.allocated[4] || pool.allocated[5]);
        assert_false(pool.allocated[0] || pool.allocated[7]);
    }
}

TEST(unreadable_range_is_overwritten_with_zeros)
{
    memset(&pool, 0, sizeof pool);
    pool.unreadable = true;
    pool_zero(0, sizeof pool.bytes, GRANULE);
    assert_int_equal(pool.written, sizeof pool.bytes);
    assert_true(dc_all_zero(pool.bytes, sizeof pool.bytes));
}

TEST(dense_data_is_not_both_read_and_written)
{
    for (size_t step = 1; step <= 16; step *= 2) {
        memset(&pool, 0, sizeof pool);
        for (size_t i = 0; i < CHUNKS; i += step)
            pool_write(i * CHUNK, "d", 1);
        pool.written = 0;
        pool_zero(0, sizeof pool.bytes, 4 * GRANULE);
        assert_true(dc_all_zero(pool.bytes, sizeof pool.bytes));
        assert_in_range(pool.read + pool.written, 0, sizeof pool.bytes * 115 / 100);
    }
    assert_int_equal(pool.written, sizeof pool.bytes / 16);
}

TEST(space_after_dense_data_stays_thin)
{
    memset(&pool, 0, sizeof pool);
    for (size_t i = 0; i < CHUNKS / 4; i++)
        pool_write(i * CHUNK, "d", 1);
    pool_zero(0, sizeof pool.bytes, 4 * GRANULE);
    assert_true(dc_all_zero(pool.bytes, sizeof pool.bytes));
    assert_true(dc_all_zero(pool.allocated + CHUNKS / 2, CHUNKS / 2));
}

TEST(zeroing_requests_are_limited_in_size)
{
    struct io_request s = {.op = IO_PUNCH, .len = 1 * DC_GIB, .zero_max = IO_ZERO_FIRST};
    struct dc_err err = {0};

    assert_int_equal(io_request_bytes(&s, DC_MIB), 64 * DC_MIB);
    assert_int_equal(io_request_advance(&s, 0, 64 * DC_MIB, &err), IO_RESUBMIT);
    s.done = s.len - 512;
    assert_int_equal(io_request_bytes(&s, DC_MIB), 512);
    s = (struct io_request){.op = IO_WRITE_ZEROS, .len = 1 * DC_GIB};
    assert_int_equal(io_request_bytes(&s, DC_MIB), DC_MIB);
}

/*
 * A request that completes at once makes the next one larger, so terabytes of holes need few
 * requests.
 */
TEST(zeros_go_as_fast_as_they_can)
{
    uint64_t most = IO_ZERO_FIRST, requests = 0;

    for (uint64_t done = 0; done < 10240 * DC_GIB; done += most, requests++)
        most = io_request_next_zero_size(most, 1000000);
    assert_true(most == IO_ZERO_MAX && requests < 3000);
    assert_int_equal(io_request_next_zero_size(most, DC_NS_PER_S), most / 2);
    assert_int_equal(io_request_next_zero_size(IO_ZERO_FIRST, DC_NS_PER_S), IO_ZERO_FIRST);
    assert_int_equal(io_request_next_zero_size(most, DC_NS_PER_S / 20), most);
}

// SPDX-License-Identifier: Apache-2.0
/*
 * sink/io_request.h - plans write and zeroing requests, and interprets their results. Only
 * io_request_run() does I/O.
 *
 * If a device has no zeroing command, it is read first and only nonzero areas are overwritten,
 * so that a thin volume stays thin. This applies only to whole allocation chunks. A thin pool
 * that does not clear new chunks (lvcreate --zero n) returns zeros until the first write to a
 * chunk, and then exposes old data in the rest of it. Zeros in a partial chunk are therefore
 * always written.
 *
 * Reading first is wasteful where most reads find data, so such regions are only sampled (see
 * `io_zeroing_stats`).
 *
 * Partial chunks are also written on devices that have a zeroing command but a large discard
 * granularity, because some acknowledge the command for a partial granule and keep the old
 * data.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/system/thread.h"
#include "decant/err.h"
#include "sink/target.h"

/* The operation to perform. The zeroing methods are in order of preference. */
enum io_request_op {
    IO_WRITE,       /* Write data from the request's buffer. */
    IO_PUNCH,       /* Zero by deallocating, so that thin volumes stay thin. */
    IO_ZERO_RANGE,  /* Zero without transferring data. */
    IO_WRITE_ZEROS, /* Write zeros from the request's buffer. */
    IO_READ,        /* Read, to find out which parts need zeroing. */
    IO_FLUSH,       /* Make earlier writes durable. */
};

/* Per-thread statistics that decide whether reading before zeroing is worthwhile. */
struct io_zeroing_stats {
    uint64_t score;       /* Rises when reads find data, and falls when they find zeros. */
    uint64_t blind_bytes; /* Bytes to zero without reading first. */
};

static inline struct io_zeroing_stats io_zeroing_stats_init(const struct dc_target *t)
{
    return (struct io_zeroing_stats){.blind_bytes = t->zeroes_blindly ? UINT64_MAX / 2 : 0};
}

struct io_request {
    struct io_request *next;
    struct dc_link link; /* For the queues to and from the write threads. */
    void *buf;
    unsigned index;      /* Index of `buf` among io_uring's registered buffers. */
    bool borrowed;       /* The buffer is lent to the fill. */
    unsigned holds;      /* References from other sinks that write from `buf`. */
    bool awaits_release; /* The request is finished, and is freed when `holds` reaches 0. */
    enum io_request_op op;
    int res;                 /* Result from a write thread: a byte count or -errno. */
    uint64_t off, len, done; /* Target offset, length and bytes completed. */
    uint64_t zero_max;       /* Maximum length of one fallocate() call. */
    /*
     * The device's allocation unit. If 0, as for files, the target is not read before zeroing.
     */
    uint32_t chunk;
    bool punches_chunks; /* Deallocate only whole chunks, and write zeros to partial ones. */
    unsigned retries;    /* Consecutive retries without progress. */
    /* When zeroing through the buffer: the range that `buf` represents, relative to `off`. */
    uint64_t buf_at, buf_end;
    uint64_t zeros_end; /* For IO_WRITE_ZEROS: end of the current write, relative to `off`. */
    struct io_zeroing_stats *stats; /* If NULL, every whole chunk is read before zeroing. */
    bool is_blind;                  /* The last piece was zeroed without being read first. */
    uint64_t ready_ns;              /* When the request was queued. */
};

enum io_request_next {
    IO_DONE,
    IO_RESUBMIT, /* Submit the remainder. */
    IO_DEGRADE,  /* The zeroing method is unsupported. Try the next one. */
    IO_FAILED,   /* The reason is in `*err`. */
};

/* Initial and maximum size of a zeroing request. See io_request_next_zero_size(). */
#define IO_ZERO_FIRST (64ull << 20)
#define IO_ZERO_MAX   (4ull << 30)

/* Returns the size for the next zeroing request, given that `bytes` took `took_ns`. */
uint64_t io_request_next_zero_size(uint64_t bytes, uint64_t took_ns);

/* Returns the length of the request's next operation. */
uint64_t io_request_bytes(const struct io_request *s, uint64_t buf_bytes);

/* Returns true if a fallocate() result means that the target does not support the operation. */
bool io_request_is_unsupported(int res);
/*
 * Returns true if the result is worth a retry, and counts it in `*refusals`. After EINVAL, the
 * caller should retry without O_DIRECT.
 */
bool io_request_may_repeat(unsigned *refusals, int res);

/* Applies an operation's result to the request, and returns what to do next. */
enum io_request_next io_request_advance(struct io_request *s, int res, uint64_t requested,
                                        struct dc_err *err);

/* Returns the preferred zeroing method for the target. */
enum io_request_op io_request_first_zero_method(const struct dc_target *t);
/*
 * Returns the zeroing method to try after IO_DEGRADE. Devices skip IO_ZERO_RANGE, because Linux
 * writes out all the zeros if it cannot punch holes (block/fops.c).
 */
enum io_request_op io_request_next_zero_method(const struct io_request *s);

/*
 * If `punches_chunks` is set, selects hole punching for whole chunks or a write for a partial
 * one. Call before each zeroing operation.
 */
void io_request_plan_edges(struct io_request *s);

/* Returns true if the current zeroing method needs the request's buffer. */
static inline bool io_request_zeros_need_buffer(const struct io_request *s)
{
    return s->op == IO_WRITE_ZEROS || s->op == IO_READ;
}

/*
 * Chooses between IO_READ and IO_WRITE_ZEROS, and clears the buffer for a write. Call before
 * each zeroing operation that uses the buffer. `buf_end` and `zeros_end` must initially be 0.
 */
void io_request_plan_zeros(struct io_request *s, uint64_t buf_bytes);

/* Returns the buffer address for the next operation. */
static inline void *io_request_get_buffer(const struct io_request *s)
{
    return (char *)s->buf + s->done - (s->op == IO_WRITE ? 0 : s->buf_at);
}

/* Performs the next operation with a blocking system call. Returns a byte count or -errno. */
int io_request_run(const struct io_request *s, int fd, uint64_t buf_bytes);

/* Returns the fallocate() mode for IO_PUNCH or IO_ZERO_RANGE. */
int io_request_fallocate_mode(const struct io_request *s);

/* Maps an errno from the target to DC_NO_SPACE or DC_DEVICE. */
enum dc_err_kind io_request_err_kind(int sys);

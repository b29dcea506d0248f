// SPDX-License-Identifier: Apache-2.0
/*
 * sink/io_request.h - one request to the kernel, and what its completion means. Pure, but for io_request_run().
 *
 * A device that cannot zero by command is read, and only what is not zero is written: a thin volume stays thin. Only whole
 * chunks are treated so. A thin pool that does not clear new chunks (lvcreate --zero n) shows zeros until the first
 * write into a chunk, and old data in the rest of it from then on; so zeros that share a chunk with anything else are written.
 *
 * Reading is wasted where most of it finds data. There, only samples are read: struct io_survey.
 *
 * Edges are also written where a device zeroes by command, but discards in large granules: some
 * acknowledge the command for a part of a granule, and keep the old data.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/system/thread.h"
#include "decant/err.h"
#include "sink/target.h"

/* How zeros are made: the first way that the target knows. In this order. */
enum io_request_how {
    IO_WRITE,       /* data, from the request's buffer                          */
    IO_PUNCH,       /* zeros by giving the space back: thin volumes stay thin */
    IO_ZERO_RANGE,  /* zeros without a transfer                              */
    IO_WRITE_ZEROS, /* zeros from the request's buffer                          */
    IO_READ,        /* into the request's buffer: where zeros have to be written */
    IO_FLUSH,       /* no bytes: what is written becomes durable             */
};

/* What the requests of one thread have found where they read before zeroing. */
struct io_survey {
    uint64_t score;       /* Data raises it, and zeros lower it. */
    uint64_t blind_bytes; /* So many zeros are written before the next read. */
};

static inline struct io_survey io_survey_begin(const struct dc_target *t)
{
    return (struct io_survey){.blind_bytes = t->zeroes_blindly ? UINT64_MAX / 2 : 0};
}

struct io_request {
    struct io_request *next;
    struct dc_link link; /* on its way to a thread, and back */
    void *buf;
    unsigned index; /* of buf among the registered ones    */
    bool borrowed;  /* the buffer is with the fill          */
    unsigned holds; /* of others, who write from buf too    */
    bool resting;   /* it would be free, but for the holds  */
    enum io_request_how how;
    int res;                  /* count or -errno, on the way home from a thread */
    uint64_t off, len, done;  /* bytes; done of len are home */
    uint64_t zero_most;       /* bytes that one request may zero without a transfer */
    uint32_t chunk;           /* of a device, see dc_target; 0: a file, which is not read */
    bool punches_chunks;      /* PUNCH is for whole chunks, and the edges are written */
    unsigned refusals;        /* results in a row that have moved nothing */
    uint64_t buf_at, buf_end; /* READ, WRITE_ZEROS: the bytes of len that buf stands for */
    uint64_t zeros_end;       /* WRITE_ZEROS: of these, where the ones end that are written */
    struct io_survey *survey; /* NULL: all whole chunks are read */
    bool is_blind;            /* the latest piece was written without a read */
    uint64_t ready_ns;        /* since when the request waits or is at work         */
};

enum io_request_next {
    IO_DONE,
    IO_RESUBMIT, /* the rest of it                                       */
    IO_DEGRADE,  /* the target does not know this way: try the next one  */
    IO_FAILED,   /* *err says why                                        */
};

/* Bytes to zero at once, at first and at most: see io_request_zero_pace(). */
#define IO_ZERO_FIRST (64ull << 20)
#define IO_ZERO_MOST  (4ull << 30)

/* What the next request may zero when one for so many bytes has taken so long. */
uint64_t io_request_zero_pace(uint64_t bytes, uint64_t took_ns);

/* How many bytes of it the next request is for. */
uint64_t io_request_bytes(const struct io_request *s, uint64_t buf_bytes);

/* Whether a result of fallocate(2) says that the target, or its server, does not do this. */
bool io_request_is_unsupported(int res);
/*
 * Whether a request with this result is made again, which is counted. EINVAL: without O_DIRECT.
 */
bool io_request_may_repeat(unsigned *refusals, int res);

/* What a result means, apart from asking for it. */
enum io_request_next io_request_advance(struct io_request *s, int res, uint64_t requested,
                                        struct dc_err *err);

/* How zeros get onto this target, until it refuses. */
enum io_request_how io_request_first_way(const struct dc_target *t);
/* After DEGRADE. Devices skip ZERO_RANGE, for which Linux writes all zeros where PUNCH is refused (block/fops.c). */
enum io_request_how io_request_next_way(const struct io_request *s);

/*
 * Before each request of zeros: with punches_chunks, choose between an edge and whole chunks.
 */
void io_request_plan_edges(struct io_request *s);

/* Whether these zeros need the request's buffer. */
static inline bool io_request_zeros_by_hand(const struct io_request *s)
{
    return s->how == IO_WRITE_ZEROS || s->how == IO_READ;
}

/*
 * Before each request for such zeros: choose between READ and WRITE_ZEROS, and clear the buffer for the latter.
 * buf_end and zeros_end are 0 for the first.
 */
void io_request_plan_zeros(struct io_request *s, uint64_t buf_bytes);

/* Where in the buffer the next request begins. */
static inline void *io_request_from(const struct io_request *s)
{
    return (char *)s->buf + s->done - (s->how == IO_WRITE ? 0 : s->buf_at);
}

/* Make the next request, and wait for it: a count, or -errno. */
int io_request_run(const struct io_request *s, int fd, uint64_t buf_bytes);

/* fallocate(2)'s mode for PUNCH and ZERO_RANGE. */
int io_request_fallocate_mode(const struct io_request *s);

/* NO_SPACE or DEVICE, for an errno of the target's. */
enum dc_err_kind io_request_err_kind(int sys);

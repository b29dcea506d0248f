// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/read_pool.h - keeps several reads of one file or device in flight.
 *
 * Each read has its own buffer, which is aligned for O_DIRECT. Reads run on threads, because
 * the sandbox restricts io_uring to the target.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

#include "base/system/work_pool.h"

#define DC_READ_POOL_THREADS 8u
#define DC_READ_POOL_MAX     12u

struct dc_read {
    char *buf;
    uint64_t off;
    size_t len;
    /* The result, after dc_read_wait(). `got` is short after an error or at the end of file. */
    size_t got;
    int error; /* An errno value, or 0. */

    /* --- Private --- */
    struct dc_pool_work work;
    const struct dc_read_pool *pool;
};

/* Set the fields up to `arg`, and zero the rest. The struct must not move in memory. */
struct dc_read_pool {
    int fd;              /* Borrowed. */
    uint32_t block;      /* Reads are extended to a multiple of this. */
    unsigned n_reads;    /* At most DC_READ_POOL_MAX. */
    size_t buffer_bytes; /* For each read. A multiple of `block` and of 4 KiB. */
    /* Optional. Called on the reading thread when a read has ended. */
    void (*inspect)(void *arg, const struct dc_read *read);
    void *arg;

    struct dc_read reads[DC_READ_POOL_MAX];
    char *mem;
    struct dc_work_pool workers;
};

/*
 * Allocates the buffers, or returns false. If no thread can be started, dc_read_submit() blocks
 * and reads by itself.
 */
bool dc_read_pool_start(struct dc_read_pool *p);
/* Waits for the submitted reads, and frees the buffers. Accepts a pool that was not started. */
void dc_read_pool_done(struct dc_read_pool *p);

/* Starts a read that is not pending. `off` must be a multiple of the block size. */
void dc_read_submit(struct dc_read_pool *p, struct dc_read *read, uint64_t off, size_t len);
/* Any thread may wait. Returns at once if the read was never submitted. */
void dc_read_wait(struct dc_read_pool *p, const struct dc_read *read);

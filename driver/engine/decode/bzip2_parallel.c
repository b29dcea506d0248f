// SPDX-License-Identifier: Apache-2.0
/*
 * decode/bzip2_parallel.c - decompresses the blocks of bzip2 streams in several threads.
 *
 * The scanner runs ahead and queues a job for each block, whose output is delivered in order.
 * The input of all queued jobs stays in a window. If a block turns out to be cut short, the
 * later jobs are dropped and the window is scanned again. For the same reason, the scanner's
 * verdict on the input counts only once the queue is empty.
 */
#include "decode/bzip2_parallel.h"

#include <stdlib.h>
#include <string.h>

#include "base/system/thread.h"
#include "decode/bzip2_block.h"

/* A block has at most 900,000 codes of 20 bits, and its tables. */
#define BLOCK_MAX_BYTES (2304 * DC_KIB)
/* The size of a block of incompressible data. */
#define BLOCK_USUAL_BYTES (900 * DC_KIB)
/* Jobs beyond one per thread, which keep the threads busy while the oldest is delivered. */
enum { SPARE_JOBS = 3 };

struct job {
    struct dc_link link;
    struct bzip2_scanner at_boundary;
    struct bzip2_block block;
    bool is_decoded; /* Protected by the monitor. Until then, a thread owns the block. */
};

struct bzip2_parallel {
    struct dc_threads threads;
    struct dc_channel queue;
    struct dc_monitor monitor;
    struct bzip2_scanner scanner;

    uint8_t *window;
    size_t window_size;
    size_t window_len;
    uint64_t window_offset; /* The input offset of the window's first byte. */

    uint64_t started; /* Job number N is in jobs[N % n_jobs]. */
    uint64_t delivered;
    unsigned n_jobs;
    struct job jobs[];
};

/* --- Jobs --- */

static void decode_jobs(void *arg, unsigned index)
{
    struct bzip2_parallel *p = arg;
    struct dc_link *link;

    (void)index;
    while ((link = dc_channel_take(&p->queue))) {
        struct job *job = dc_container_of(link, struct job, link);

        bzip2_block_decode(&job->block);
        dc_monitor_lock(&p->monitor);
        job->is_decoded = true;
        dc_monitor_wake_one(&p->monitor);
        dc_monitor_unlock(&p->monitor);
    }
}

static struct job *get_job(struct bzip2_parallel *p, uint64_t number)
{
    return &p->jobs[number % p->n_jobs];
}

static struct job *await_job(struct bzip2_parallel *p, uint64_t number)
{
    struct job *job = get_job(p, number);

    dc_monitor_lock(&p->monitor);
    while (!job->is_decoded)
        dc_monitor_wait(&p->monitor);
    dc_monitor_unlock(&p->monitor);
    return job;
}

static int start_job(struct bzip2_parallel *p, struct dc_err *err)
{
    struct job *job = get_job(p, p->started);
    const uint8_t *bytes = p->window + (p->scanner.block_start / 8 - p->window_offset);

    if (bzip2_block_load(&job->block, &p->scanner, bytes, err) != 0)
        return -1;
    job->at_boundary = p->scanner;
    job->is_decoded = false;
    p->started++;
    (void)dc_channel_put(&p->queue, &job->link);
    bzip2_accept_boundary(&p->scanner);
    return 0;
}

static int deliver_oldest_job(struct bzip2_parallel *p, struct dc_codec_io *io,
                              struct dc_err *err)
{
    struct job *job = await_job(p, p->delivered);

    switch (bzip2_block_read(&job->block, io)) {
    case BZIP2_BLOCK_CORRUPT:
        return dc_fail(err, DC_CORRUPT, 0, BZIP2_CORRUPT_MESSAGE);
    case BZIP2_BLOCK_CUT_SHORT:
        while (p->started > p->delivered)
            (void)await_job(p, --p->started);
        p->scanner = job->at_boundary;
        bzip2_reject_boundary(&p->scanner);
        break;
    case BZIP2_BLOCK_ENDED:
        p->delivered++;
        break;
    case BZIP2_BLOCK_HAS_MORE:
        break;
    }
    return 0;
}

/* --- Input --- */

static void drop_delivered_input(struct bzip2_parallel *p)
{
    const struct bzip2_scanner *oldest =
        p->started > p->delivered ? &get_job(p, p->delivered)->at_boundary : &p->scanner;
    const size_t n = (size_t)(oldest->block_start / 8 - p->window_offset);

    p->window_len -= n;
    p->window_offset += n;
    memmove(p->window, p->window + n, p->window_len);
}

/* Scans the rest of the window, or else new input. Returns false if neither is possible. */
static bool scan_input(struct bzip2_parallel *p, struct dc_codec_io *io)
{
    const size_t at = (size_t)(p->scanner.offset - p->window_offset);

    if (at < p->window_len)
        return bzip2_scan(&p->scanner, p->window + at, p->window_len - at) > 0;
    if (p->window_len == p->window_size)
        drop_delivered_input(p);
    const size_t n =
        bzip2_scan(&p->scanner, io->in, DC_MIN(io->in_left, p->window_size - p->window_len));
    memcpy(p->window + p->window_len, io->in, n);
    p->window_len += n;
    io->in += n;
    io->in_left -= n;
    return n > 0;
}

/* The queue grows gradually, so that a probe of the image's header reads only one block. */
static bool may_start_job(const struct bzip2_parallel *p)
{
    return p->started - p->delivered < DC_MIN(p->delivered + 1, p->n_jobs);
}

/* Returns the status when no job is queued and the scanner cannot go on. */
static enum dc_codec_status get_idle_status(const struct bzip2_parallel *p,
                                            const struct dc_codec_io *io, struct dc_err *err)
{
    if (p->scanner.state == BZIP2_TRAILING)
        return DC_CODEC_TRAILING;
    /* Input remains only if a block is longer than the window. */
    if (p->scanner.state == BZIP2_CORRUPT || io->in_left > 0) {
        (void)dc_fail(err, DC_CORRUPT, 0, BZIP2_CORRUPT_MESSAGE);
        return DC_CODEC_FAIL;
    }
    return bzip2_is_between_streams(&p->scanner) ? DC_CODEC_BETWEEN : DC_CODEC_INSIDE;
}

enum dc_codec_status bzip2_parallel_step(struct bzip2_parallel *p, struct dc_codec_io *io,
                                         struct dc_err *err)
{
    while (io->out_left > 0) {
        if (may_start_job(p) && scan_input(p, io)) {
            if (p->scanner.state == BZIP2_AT_BOUNDARY && start_job(p, err) != 0)
                return DC_CODEC_FAIL;
            continue;
        }
        if (p->started == p->delivered)
            return get_idle_status(p, io, err);
        /* Fetch more input for the idle threads before waiting for the oldest job. */
        if (may_start_job(p) && io->in_left == 0 && !io->last)
            break;
        if (deliver_oldest_job(p, io, err) != 0)
            return DC_CODEC_FAIL;
    }
    return DC_CODEC_INSIDE;
}

/* --- Set-up --- */

static size_t get_window_size(unsigned jobs)
{
    return BLOCK_MAX_BYTES + (jobs - 1) * BLOCK_USUAL_BYTES;
}

/* Reserves memory for as many jobs as are useful and allowed. Returns their number, or 0. */
static unsigned reserve_jobs(const struct dc_codec_limits *limits)
{
    for (unsigned jobs = limits->threads + SPARE_JOBS; jobs > 1; jobs--) {
        /* The jobs' copies of their input are together as large as the window. */
        const uint64_t bytes =
            jobs * (BZIP2_ARENA_BYTES + BZIP2_OUTPUT_BYTES) + 2 * get_window_size(jobs);

        if (bytes <= limits->parallel &&
            dc_memory_grow(limits->window, bytes, &(struct dc_err){0}) == 0)
            return jobs;
    }
    return 0;
}

struct bzip2_parallel *bzip2_parallel_new(const struct dc_codec_limits *limits)
{
    const unsigned jobs = limits->threads > 1 ? reserve_jobs(limits) : 0;
    struct bzip2_parallel *p = jobs > 0 ? calloc(1, sizeof *p + jobs * sizeof *p->jobs) : NULL;

    if (!p)
        return NULL;
    dc_channel_init(&p->queue);
    dc_monitor_init(&p->monitor);
    p->n_jobs = jobs;
    p->window_size = get_window_size(jobs);
    p->window = malloc(p->window_size);
    p->threads = (struct dc_threads){.run = decode_jobs, .arg = p};
    if (p->window && dc_threads_start(&p->threads, DC_MIN(limits->threads, jobs)) == 0)
        return p;
    bzip2_parallel_free(p);
    return NULL;
}

void bzip2_parallel_free(struct bzip2_parallel *p)
{
    if (!p)
        return;
    dc_channel_cancel(&p->queue);
    dc_threads_join(&p->threads);
    for (unsigned i = 0; i < p->n_jobs; i++)
        bzip2_block_done(&p->jobs[i].block);
    dc_channel_done(&p->queue);
    dc_monitor_done(&p->monitor);
    free(p->window);
    free(p);
}

// SPDX-License-Identifier: Apache-2.0
/*
 * decode/zstd_parallel.c - collects whole frames in jobs, and delivers their output in order.
 *
 * Frames are independent, and their end can be found from the headers of their blocks alone
 * (RFC 8878, section 3.1.1.2).
 */
#include "decode/zstd_parallel.h"

#include <stdlib.h>
#include <string.h>

#include <zstd.h>
#include <zstd_errors.h>

#include "base/num.h"
#include "base/system/work_pool.h"

/* The size of a backup's frames before compression. */
#define FRAME_MAX_BYTES (512 * DC_KIB)
/* A job takes frames until it has this much input or output. */
#define JOB_MIN_BYTES (256 * DC_KIB)
#define JOB_BYTES     (JOB_MIN_BYTES + ZSTD_COMPRESSBOUND(FRAME_MAX_BYTES))
#define CONTEXT_BYTES (192 * DC_KIB)

enum {
    /* With fewer processors, downloading and hashing need the others. */
    MIN_PROCESSORS = 4,
    /* One thread cannot copy the output of more. */
    MAX_THREADS = 8,
    /* One job is being filled and one delivered, while each thread has its own. */
    SPARE_JOBS = 2,
};

struct job {
    struct dc_pool_work work;
    struct zstd_parallel *owner;
    size_t in_len;                     /* Bytes of whole frames. */
    size_t out_len;                    /* Their size after decompression. */
    struct dc_stream_point last_frame; /* Where the last of them begins. */
    unsigned frames;
    struct dc_zero_run zeros; /* The frames that follow those in `in`. */
    size_t result;            /* What the library returned. */
    size_t delivered;
    uint8_t in[JOB_BYTES], out[JOB_BYTES];
};

struct zstd_parallel {
    struct dc_work_pool pool;
    ZSTD_DCtx *contexts[MAX_THREADS];
    struct zero_frames *zero_frames;
    /*
     * Running totals of jobs, used modulo `n_jobs` as indexes. Job `started` is being filled.
     */
    uint64_t started, delivered;
    /* The start of an incomplete frame, which follows a job's whole ones. */
    const uint8_t *partial;
    size_t partial_len;
    size_t held_input; /* Input whose output has not been delivered completely. */
    uint64_t frames;
    bool has_declined;
    unsigned n_jobs;
    struct job jobs[];
};

bool zstd_parallel_accepts_frame(const uint8_t *header, size_t len)
{
    /* With Single_Segment_Flag, a frame states its size, and needs no larger window. */
    return len > 4 && memcmp(header, "\x28\xb5\x2f\xfd", 4) == 0 && (header[4] & 0x20) != 0 &&
           ZSTD_getFrameContentSize(header, len) <= FRAME_MAX_BYTES;
}

/* --- Jobs --- */

static void decompress_job(struct dc_pool_work *work, unsigned thread)
{
    struct job *job = dc_container_of(work, struct job, work);

    job->result = ZSTD_decompressDCtx(job->owner->contexts[thread], job->out, job->out_len,
                                      job->in, job->in_len);
}

static struct job *get_job(struct zstd_parallel *p, uint64_t number)
{
    return &p->jobs[number % p->n_jobs];
}

static void start_job(struct zstd_parallel *p)
{
    struct job *job = get_job(p, p->started++);

    job->owner = p;
    job->work.run = decompress_job;
    dc_work_submit(&p->pool, &job->work);
}

static void observe_last_frame(struct zstd_parallel *p, struct job *job)
{
    const struct dc_stream_point start = job->last_frame;
    const struct dc_codec_io frame = {.in = job->in + start.in,
                                      .in_left = job->in_len - (size_t)start.in,
                                      .out = job->out + start.out,
                                      .out_left = job->out_len - (size_t)start.out};

    if (job->frames > 0 && job->result == job->out_len)
        zero_frames_observe(p->zero_frames, &frame, &(struct dc_codec_io){0}, true);
}

static enum zstd_parallel_status deliver_oldest_job(struct zstd_parallel *p,
                                                    struct dc_codec_io *io)
{
    struct job *job = get_job(p, p->delivered);

    dc_work_wait(&p->pool, &job->work);
    if (ZSTD_isError(job->result))
        return ZSTD_PARALLEL_FAILED;
    const size_t len = DC_MIN(job->result - job->delivered, io->out_left);
    memcpy(io->out, job->out + job->delivered, len);
    io->out += len;
    io->out_left -= len;
    job->delivered += len;
    if (job->delivered < job->result)
        return ZSTD_PARALLEL_INSIDE;
    observe_last_frame(p, job);
    io->zeros = job->zeros;
    p->held_input -= job->in_len + job->zeros.frames * job->zeros.frame.in;
    p->frames += job->frames + job->zeros.frames;
    p->delivered++;
    job->in_len = job->out_len = job->delivered = job->frames = 0;
    job->zeros.frames = 0;
    job->last_frame = (struct dc_stream_point){0};
    return ZSTD_PARALLEL_BETWEEN;
}

/* --- Input --- */

/* The magic and the largest frame header. */
enum { HEADER_MAX_BYTES = 18 };

static void consume_input(struct zstd_parallel *p, struct dc_codec_io *io, size_t len)
{
    io->in += len;
    io->in_left -= len;
    p->held_input += len;
}

/* Moves the next frame, or its start, to the job that is being filled. */
static void take_frame(struct zstd_parallel *p, struct dc_codec_io *io)
{
    struct job *job = get_job(p, p->started);
    uint8_t *frame = job->in + job->in_len;
    const size_t space = JOB_BYTES - job->in_len - p->partial_len;
    /* Copy no more than needed if the input holds many frames. An error code is too large. */
    const size_t wanted =
        p->partial_len > 0 ? io->in_left : ZSTD_findFrameCompressedSize(io->in, io->in_left);
    const size_t added = DC_MIN(DC_MIN(wanted, io->in_left), space),
                 len = p->partial_len + added;

    memcpy(frame + p->partial_len, io->in, added);
    const size_t frame_len = ZSTD_findFrameCompressedSize(frame, len);
    const bool is_accepted = zstd_parallel_accepts_frame(frame, len);
    if (ZSTD_getErrorCode(frame_len) == ZSTD_error_srcSize_wrong && added < space &&
        (is_accepted || len < HEADER_MAX_BYTES)) {
        consume_input(p, io, added);
        p->partial = frame;
        p->partial_len = len;
        return;
    }
    p->has_declined = ZSTD_isError(frame_len) || !is_accepted;
    if (p->has_declined)
        return;
    consume_input(p, io, frame_len - p->partial_len);
    p->partial_len = 0;
    job->last_frame = (struct dc_stream_point){.in = job->in_len, .out = job->out_len};
    job->in_len += frame_len;
    job->out_len += (size_t)ZSTD_getFrameContentSize(frame, len);
    job->frames++;
    if (DC_MAX(job->in_len, job->out_len) >= JOB_MIN_BYTES)
        start_job(p);
}

/* Ends the job that is being filled with a run of zeros, if the input begins with one. */
static bool take_zero_frames(struct zstd_parallel *p, struct dc_codec_io *io)
{
    struct job *job = get_job(p, p->started);

    if (p->partial_len > 0)
        return false;
    job->zeros = zero_frames_skip(p->zero_frames, io);
    if (job->zeros.frames == 0)
        return false;
    p->held_input += job->zeros.frames * job->zeros.frame.in;
    start_job(p);
    return true;
}

static bool has_job_to_fill(const struct zstd_parallel *p)
{
    return p->started - p->delivered < p->n_jobs;
}

static enum zstd_parallel_status run_step(struct zstd_parallel *p, struct dc_codec_io *io)
{
    while (io->in_left > 0 && !p->has_declined && has_job_to_fill(p))
        if (!take_zero_frames(p, io))
            take_frame(p, io);
    const bool has_ended = p->has_declined || (io->last && io->in_left == 0);
    if (has_ended && has_job_to_fill(p) && get_job(p, p->started)->frames > 0)
        start_job(p);
    if (p->started == p->delivered)
        return p->has_declined || (has_ended && p->partial_len > 0) ? ZSTD_PARALLEL_DECLINED
               : p->held_input > 0                                  ? ZSTD_PARALLEL_INSIDE
                                                                    : ZSTD_PARALLEL_BETWEEN;
    /* Fetch more input for the idle threads before waiting for the oldest job. */
    if (!has_ended && has_job_to_fill(p) &&
        dc_work_is_pending(&p->pool, &get_job(p, p->delivered)->work))
        return ZSTD_PARALLEL_INSIDE;
    return deliver_oldest_job(p, io);
}

enum zstd_parallel_status zstd_parallel_step(struct zstd_parallel *p, struct dc_codec_io *io)
{
    const enum zstd_parallel_status status = run_step(p, io);

    io->held_input = p->held_input;
    return status;
}

uint64_t zstd_parallel_count_frames(const struct zstd_parallel *p)
{
    return p->frames;
}

size_t zstd_parallel_get_error(const struct zstd_parallel *p)
{
    return p->jobs[p->delivered % p->n_jobs].result;
}

const uint8_t *zstd_parallel_get_declined_input(const struct zstd_parallel *p, size_t *ret_len)
{
    *ret_len = p->partial_len;
    return p->partial;
}

/* --- Set-up --- */

/* Reserves memory for as many threads as are useful and allowed. Returns their number, or 0. */
static unsigned reserve_threads(const struct dc_codec_limits *limits)
{
    const uint64_t reserved = limits->window->bytes;

    for (unsigned n = DC_MIN(limits->threads, (unsigned)MAX_THREADS); n > 1; n--) {
        const uint64_t bytes =
            reserved + (n + SPARE_JOBS) * sizeof(struct job) + n * CONTEXT_BYTES;

        if (bytes <= limits->memory / 2 &&
            dc_memory_grow(limits->window, bytes, &(struct dc_err){0}) == 0)
            return n;
    }
    return 0;
}

struct zstd_parallel *zstd_parallel_new(const struct dc_codec_limits *limits,
                                        struct zero_frames *zero_frames)
{
    const unsigned threads = limits->threads >= MIN_PROCESSORS ? reserve_threads(limits) : 0;
    struct zstd_parallel *p =
        threads > 0 ? calloc(1, sizeof *p + (threads + SPARE_JOBS) * sizeof *p->jobs) : NULL;
    unsigned contexts = 0;

    if (!p)
        return NULL;
    p->zero_frames = zero_frames;
    p->n_jobs = threads + SPARE_JOBS;
    p->partial = p->jobs[0].in;
    while (contexts < threads && (p->contexts[contexts] = ZSTD_createDCtx()))
        contexts++;
    if (contexts > 0 && dc_work_pool_init(&p->pool, contexts, &(struct dc_err){0}) == 0)
        return p;
    zstd_parallel_free(p);
    return NULL;
}

void zstd_parallel_free(struct zstd_parallel *p)
{
    if (!p)
        return;
    dc_work_pool_done(&p->pool);
    for (unsigned i = 0; i < MAX_THREADS; i++)
        ZSTD_freeDCtx(p->contexts[i]);
    free(p);
}

// SPDX-License-Identifier: Apache-2.0
/* fill/readers.c - divides a fill's memory budget, and opens and closes its readers. */
#include "fill/readers.h"

#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "fill/pipeline.h"
#include "fill/state.h"
#include "location/source_kinds.h"

void fill_wake(struct dc_fill *f)
{
    if (!f->wake.armed)
        dc_loop_timer_arm(f->loop, &f->wake, 0);
}

static void wake_fill(void *arg)
{
    fill_wake(arg);
}

struct dc_waker fill_waker(struct dc_fill *f)
{
    return (struct dc_waker){wake_fill, f};
}

/* --- The source --- */

#define MEMORY_DEFAULT (64 * DC_MIB)
/* Larger buffers are no faster and use more CPU cache. */
#define FILL_BLOCK_MAX (256 * DC_KIB)
#define PART_MIN_BYTES (64 * DC_KIB)
/* Enough for several GB/s from another cloud region. */
#define WINDOW_MAX_BYTES (512 * DC_MIB)
#define HEAD_CACHE_MAX   (5 * DC_MIB) /* VHDX has its tables in the first 4 MiB. */
enum {
    /*
     * Maximum parallel ranges that the reorder buffer is divided into. More would mean smaller
     * requests.
     */
    WINDOW_PARTS = 20,
    /*
     * Blocks buffered by the source, raw and zero detection stages, in addition to the sink's.
     */
    PIPELINE_BLOCKS = 8,
    /* Uploads get fewer buffers, because many may be open at once. 4 MiB keeps a disk busy. */
    UPLOAD_SLOTS = 16,
    /*
     * Sink buffers that a source may receive into. Two would work, but six absorb short pauses.
     */
    SOURCE_KEEPS = 6,
};

static bool allow_any_allocation(struct dc_memory_account *account, uint64_t bytes)
{
    (void)account;
    (void)bytes;
    return true;
}

static void check_source_file(void *guard, int fd, const char *path)
{
    dc_fill_guard_check_input(guard, fd, path);
}

/*
 * Configures parallel range requests. Their reorder buffer gets up to half of the memory, if
 * decoders and tables leave that much. With `fast_unpack`, it may also use the allowance for
 * xz's window. The memory account tracks the total, so one is created even if there is no
 * limit. The buffers of the receive threads take up to a quarter of the memory.
 */
static void configure_parallel_ranges(struct dc_fill *f, uint64_t total)
{
    struct dc_fill_spec *spec = &f->request.spec;
    const uint64_t extra = spec->memory_bytes > 0 ? 0 : PIPELINE_HISTORY;
    const uint64_t window =
        DC_MIN(total / 2 + (spec->fast_unpack ? extra : 0), WINDOW_MAX_BYTES);
    const unsigned parts =
        DC_MIN(dc_connection_limit(spec->connections), (unsigned)WINDOW_PARTS);
    uint64_t thread_bytes = 0;

    f->source.options.receive_threads = dc_http_count_threads(total / 4, &thread_bytes);
    f->source.own_account.may_use = allow_any_allocation;
    if (!spec->source.memory)
        spec->source.memory = &f->source.own_account;
    f->source.options.parallel_ranges = &f->source.parallel_ranges;
    f->source.parallel_ranges = (struct dc_parallel_ranges){
        .max_connections = dc_connection_limit(spec->connections),
        .part_bytes = (size_t)DC_MAX(window / parts, PART_MIN_BYTES),
        .window_bytes = window,
        .account = spec->source.memory,
        .account_limit = total + extra - thread_bytes,
        .tuner = {.connections = 1, .has_threads = thread_bytes > 0}};
}

/* Returns the minimum memory to leave for decoders when I/O buffers take `buffer_bytes`. */
static uint64_t decoders_share(uint64_t buffer_bytes)
{
    return buffer_bytes - buffer_bytes / 6;
}

/*
 * Sizes the buffers and returns the memory left for decoders, in case any are needed. The
 * result never shrinks as the total grows, so more memory cannot make an image fail.
 */
static uint64_t memory_divide(struct dc_fill *f)
{
    uint64_t total =
        f->request.spec.memory_bytes > 0 ? f->request.spec.memory_bytes : MEMORY_DEFAULT;
    unsigned slots = dc_source_has_trait(&f->request.spec.source, DC_TRAIT_UPLOAD)
                         ? UPLOAD_SLOTS
                         : FILL_SLOTS;
    uint64_t block = FILL_BLOCK_MAX, blocks = slots + PIPELINE_BLOCKS;

    while (block > FILL_BLOCK_MIN && block * blocks + decoders_share(block * blocks) > total)
        block /= 2;
    dc_sink_options_default(&f->out.options);
    f->out.options.engine = f->request.spec.engine;
    f->out.options.slots = slots;
    f->out.options.slot_bytes = (size_t)block;
    dc_source_options_default(&f->source.options);
    f->source.options.buffer_bytes = (size_t)(2 * block);
    f->source.options.max_kept_buffers = SOURCE_KEEPS;
    f->source.options.validator = f->request.spec.validator;
    if (f->request.spec.retry_max_ms > 0)
        f->source.options.backoff.cap_ms = f->request.spec.retry_max_ms;
    f->source.options.ranges = f->source.range_policy;
    f->source.options.requests_size = f->source.requests_size;
    f->source.options.detects_overwrite = !f->request.checksum[0];
    f->source.options.follows_change = f->source.follows_change;
    f->source.options.table_use =
        f->request.verifies_files ? DC_TABLE_USE_WHOLE : DC_TABLE_USE_HEAD;
    f->source.options.outcome = &f->source.range_outcome;
    configure_parallel_ranges(f, total);
    const uint64_t left = total - DC_MIN(total, block * blocks);

    return block == FILL_BLOCK_MAX ? left : DC_MIN(left, decoders_share(2 * block * blocks));
}

int fill_files_open(struct dc_fill *f, struct dc_err *err)
{
    (void)memory_divide(f);
    f->request.spec.checksum = f->request.checksum[0] ? f->request.checksum : NULL;
    return dc_files_fill_open(f->loop, &f->request.spec, &f->source.options, fill_waker(f),
                              &f->files, err);
}

int fill_source_open(struct dc_fill *f, struct dc_err *err)
{
    struct pipeline *p = &f->source.readers[0].pipe;
    uint64_t unpack_bytes = memory_divide(f);
    enum dc_source_kind kind = f->request.spec.source.kind;

    f->source.buffers.account = f->source.tables.account = f->source.options.memory =
        f->request.spec.source.memory;
    f->source.options.on_file = check_source_file;
    f->source.options.file_arg = &f->guard;
    if (dc_memory_grow(&f->source.buffers,
                       (f->out.options.slots + PIPELINE_BLOCKS) * f->out.options.slot_bytes,
                       err) != 0)
        return -1;
    if (dc_kind_has_trait(kind, DC_TRAIT_NETWORK)) {
        if (!f->source.http && dc_http_new(f->loop, &f->source.http, err) != 0)
            return -1;
        dc_http_allow_threads(f->source.http, f->source.options.receive_threads,
                              f->source.options.memory);
        /* A chain opens objects later, from a copy of the spec that has an outdated limit. */
        dc_http_follow_rate_limit(f->source.http, &f->request.spec.source.bytes_per_s);
        f->source.options.http = f->source.http;
    }
    if (dc_kind_has_trait(kind, DC_TRAIT_LAYERS)) {
        /* Split the memory, since both the layer and the disk in it may be compressed. */
        unpack_bytes /= 2;
        f->source.options.unpack_bytes = unpack_bytes;
        f->source.options.history_bytes =
            f->request.spec.memory_bytes > 0 ? 0 : PIPELINE_HISTORY;
    }
    if (f->request.algorithm[0])
        f->source.options.checksum =
            f->request.checksum[0] ? f->request.checksum : f->request.algorithm;
    if (pipeline_open(f->loop, &f->request.spec.source, &f->source.options, fill_waker(f),
                      f->request.algorithm[0] ? f->request.algorithm : NULL, p, err) != 0)
        return -1;
    p->unpack_bytes = unpack_bytes;
    p->history_bytes = f->request.spec.memory_bytes > 0 ? 0 : PIPELINE_HISTORY;
    p->parallel_bytes = f->request.spec.fast_unpack ? p->history_bytes : 0;
    p->source->head_cache_bytes = (size_t)DC_MIN(unpack_bytes / 4, HEAD_CACHE_MAX);
    p->sum_first = f->source.sum_first;
    p->extents.layout = dc_vmdk_layout_ref(f->source.retry_layout);
    if (f->request.spec.target == DC_TARGET_DIRECTORY)
        p->mode = PIPELINE_ARCHIVE;
    else if (dc_source_has_trait(&f->request.spec.source, DC_TRAIT_VOLUME))
        p->mode = PIPELINE_AS_IS;
    else if (f->request.spec.format)
        p->mode = strcmp(f->request.spec.format, "raw") == 0 ? PIPELINE_RAW : PIPELINE_NAMED;
    if (p->mode == PIPELINE_NAMED)
        p->required_format = dc_image_format_find(f->request.spec.format);
    return 0;
}

void reader_return_buffers(struct dc_fill *f, struct reader *c)
{
    for (unsigned i = 0; f->out.sink && i < c->n_kept; i++) {
        struct dc_span span = {.buf = c->kept[i], .cap = f->out.options.slot_bytes};

        dc_sink_give_back(f->out.sink, &span);
    }
    c->n_kept = 0;
}

void reader_close(struct dc_fill *f, struct reader *c)
{
    if (c->pipe.source) {
        f->source.pulled_closed += c->pipe.source->pulled;
        f->source.retries_closed += c->pipe.source->retries;
    }
    pipeline_close(&c->pipe);
    reader_return_buffers(f, c);
}

int reader_open(struct dc_fill *f, struct reader *c, struct dc_err *err)
{
    struct dc_source_options options = f->source.options;

    if (f->source.info.validator[0])
        options.validator =
            dc_version_choose_validators(f->source.validators, f->source.info.validator);
    options.total_bytes = f->source.info.served_bytes;
    if (pipeline_open_source(f->loop, &f->request.spec.source, &options, fill_waker(f),
                             f->source.extent_files, &c->pipe, err) != 0)
        return -1;
    c->pipe.raw_by_guess = f->source.raw_by_guess;
    c->pipe.served = f->source.info.served_bytes;
    if (archive_enter_disk(&c->pipe, f->source.disk, f->source.info.served_bytes, err) != 0)
        return -1;
    if (!f->source.chunk_hashes)
        return 0;
    return dc_filter_chunks_open(c->pipe.top, f->source.chunk_hashes, &c->pipe.top, err);
}

void fill_source_close(struct dc_fill *f)
{
    for (unsigned i = 0; i < MAX_READERS; i++) {
        struct reader *c = &f->source.readers[i];

        if (i == 0 && f->source.is_rewound) {
            pipeline_close_above_source(&c->pipe);
            reader_return_buffers(f, c);
        } else {
            reader_close(f, c);
        }
        *c = (struct reader){.pipe = c->pipe};
    }
    dc_chunk_hashes_free(dc_steal(f->source.chunk_hashes));
    dc_memory_release(&f->source.buffers);
    dc_memory_release(&f->source.tables);
    dc_archive_member_unref(f->source.disk);
    f->source.disk = NULL;
    dc_vmdk_layout_unref(dc_steal(f->source.extent_files));
    if (!f->source.is_rewound)
        dc_http_free(dc_steal(f->source.http));
    f->source.is_rewound = false;
    f->source.range_outcome = DC_RANGES_UNUSED;
    f->source.pulled_before_pass = readers_total(f).pulled;
    f->source.info = (struct dc_source_info){0};
    f->source.n_readers = 0;
    f->ranges.cursor = f->image.bytes = 0;
    f->ranges.order = READ_STREAM;
    f->image.state = IMAGE_UNSIZED;
}

uint64_t source_file_bytes(const struct dc_fill *f)
{
    return f->source.disk ? f->source.disk->bytes : f->source.info.served_bytes;
}

bool source_has_switched_mirror(const struct dc_fill *f)
{
    const struct dc_source *source = f->source.readers[0].pipe.source;

    return source && source->switched_mirror;
}

bool readers_are_finished(const struct dc_fill *f)
{
    for (unsigned i = 0; i < f->source.n_readers; i++) {
        if (!f->source.readers[i].finished)
            return false;
    }
    return true;
}

struct reader_totals readers_total(const struct dc_fill *f)
{
    struct reader_totals t = {.pulled = f->source.pulled_closed,
                              .retries = f->source.retries_closed};

    for (unsigned i = 0; i < MAX_READERS; i++) {
        const struct dc_source *source = f->source.readers[i].pipe.source;

        if (!source)
            continue;
        t.pulled += source->pulled;
        t.buffered += source->buffered;
        t.retries += source->retries;
    }
    return t;
}

const char *readers_get_wait_reason(const struct dc_fill *f)
{
    const char *waits = "";

    for (unsigned i = 0; i < f->source.n_readers || i == 0; i++) {
        const struct reader *c = &f->source.readers[i];

        if (c->finished || !c->pipe.source)
            continue;
        if (!c->pipe.source->wait_reason[0])
            return "";
        waits = c->pipe.source->wait_reason;
    }
    return waits;
}

// SPDX-License-Identifier: Apache-2.0
/*
 * fill/image_fill.c - reads an image's allocation tables, then its clusters in file order.
 *
 * If the cluster map does not fit in memory, the disk is processed in several windows, each
 * with its own map.
 */

#include "base/num.h"
#include "base/system/cgroup.h"
#include "decant/cleanup.h"
#include "fill/any_order.h"
#include "fill/state.h"
#include "filter/filter.h"
#include "format/image_load.h"
#include "location/source_kinds.h"
#include "source/http/prefetch.h"

#define MAP_MEMORY  (16 * DC_MIB)
#define HASH_MEMORY (4 * DC_MIB)
/* Downloading this much takes about as long as a new range request. */
#define REQUEST_BYTES DC_MIB
#define SPILL_BYTES   (4 * DC_GIB)
#define USUAL_CLUSTER (64 * DC_KIB)
/* Every image reserves memory for this many clusters, which is enough for BASE_THREADS. */
enum { CLUSTERS_HELD = 48, BASE_THREADS = 4 };
/*
 * Each decompression thread beyond BASE_THREADS needs this much memory for its decoder and
 * input, plus three clusters.
 */
#define THREAD_BYTES (512 * DC_KIB)

static bool is_run_durable(void *arg, const struct dc_image_run *run, uint64_t at,
                           uint64_t *ret_len)
{
    const struct dc_fill *f = arg;

    return written_get_status(&f->checkpoint.written, run->guest + at, ret_len);
}

/*
 * Returns the memory for the map, at worst one entry per cluster, and for the clusters held by
 * the decompression threads.
 */
static uint64_t get_table_bytes(const struct dc_fill *f)
{
    const struct dc_image_head *head = &f->tables.head;
    const uint64_t clusters =
        head->virtual_bytes / (head->cluster_bytes ? head->cluster_bytes : USUAL_CLUSTER);
    const uint64_t bytes = DC_MIN(clusters, MAP_MEMORY / sizeof(struct dc_image_run)) *
                               sizeof(struct dc_image_run) +
                           (uint64_t)CLUSTERS_HELD * head->cluster_bytes;

    return DC_MIN(bytes, f->source.unpack_bytes);
}

static int reserve_table_memory(struct dc_fill *f, struct dc_err *err)
{
    return dc_memory_grow(&f->source.tables, get_table_bytes(f), err);
}

/* Returns the number of decompression threads that the processors and the memory allow. */
static unsigned reserve_threads(struct dc_fill *f)
{
    const uint64_t per_thread = THREAD_BYTES + 3 * (uint64_t)f->tables.head.cluster_bytes;
    unsigned threads = DC_MIN(dc_count_processors(), (unsigned)DC_IMAGE_THREADS_MAX);

    for (; threads > BASE_THREADS; threads--) {
        const uint64_t bytes = (threads - BASE_THREADS) * per_thread;

        if (bytes <= f->source.unpack_bytes / 4 &&
            dc_memory_grow(&f->source.tables, get_table_bytes(f) + bytes,
                           &(struct dc_err){0}) == 0)
            break;
    }
    return threads;
}

static void prefetch_table(void *source, uint64_t off, uint64_t len)
{
    dc_source_prefetch(source, off, len);
}

static int open_table_loader(struct dc_fill *f, struct dc_err *err)
{
    struct reader *c = &f->source.readers[f->source.readers[0].digest_only ? 1 : 0];
    uint64_t memory = f->source.unpack_bytes / 2;
    bool http = dc_source_has_trait(&f->request.spec.source, DC_TRAIT_PARALLEL);

    if (reserve_table_memory(f, err) != 0 || (!c->pipe.top && reader_open(f, c, err) != 0))
        return -1;
    if (c->pipe.digest)
        dc_filter_digest_suspend(c->pipe.digest);
    const struct dc_image_load_options options = {
        .file_bytes = source_file_bytes(f),
        .gap_bytes = http ? REQUEST_BYTES : 0,
        .block = f->out.sink->block,
        .memory_bytes = (size_t)DC_MIN(memory, MAP_MEMORY),
        .prefetch = http && reader_reads_source_directly(c) ? prefetch_table : NULL,
        .prefetch_arg = c->pipe.source};
    return dc_image_load_open(c->pipe.top, &f->tables.head, &options, dc_steal(f->tables.map),
                              &f->tables.load, err);
}

static void skip_durable(struct dc_fill *f)
{
    struct dc_image_total total = {0};

    if (f->checkpoint.resumed == 0 || f->checkpoint.rechecks)
        return;
    /* If splitting the map runs out of memory, some data is merely read and written again. */
    (void)dc_image_map_skip(f->tables.map, DC_IMAGE_SKIP_BEST_EFFORT, is_run_durable, f);
    dc_image_map_total(f->tables.map, &total);
    if (f->tables.map->first && f->tables.map->last)
        f->checkpoint.resumed = f->tables.head.virtual_bytes - total.zeros - total.data;
}

/*
 * Rewinds the source and resets the digest, so that it covers the data pass and not the earlier
 * table reads.
 */
static int rewind_for_digest(struct reader *c, struct dc_err *err)
{
    if (dc_stage_seek(c->pipe.top, 0, UINT64_MAX, err) != 0)
        return -1;
    return dc_filter_digest_restart(c->pipe.digest, err);
}

/*
 * Adds a reader for the image data. The first reader, already rewound, then only computes the
 * digest.
 */
static int add_second_reader(struct dc_fill *f, struct dc_err *err)
{
    struct fill_source *s = &f->source;

    s->readers[0].digest_only = true;
    s->readers[0].end = OPEN_END;
    s->readers[1] = (struct reader){0};
    s->n_readers = 2;
    return dc_chunk_hashes_new(source_file_bytes(f), DC_MIN(s->unpack_bytes / 8, HASH_MEMORY),
                               s->tables.account, &s->chunk_hashes, err);
}

/*
 * Reloads the tables through a second reader, all of whose reads are verified. Used when there
 * are too many table reads for the digest stage to verify.
 */
static enum dc_pull reload_tables(struct dc_fill *f, struct dc_err *err)
{
    struct reader *first = &f->source.readers[0];

    image_close(f);
    first->pipe.source->reads_forward = true;
    if (rewind_for_digest(first, err) != 0 || add_second_reader(f, err) != 0)
        return DC_PULL_FAIL;
    fill_wake(f);
    return DC_PULL_WAIT;
}

enum dc_pull image_load_tables(struct dc_fill *f, struct dc_err *err)
{
    const struct reader *first = &f->source.readers[0];

    if (!f->tables.load && open_table_loader(f, err) != 0)
        return DC_PULL_FAIL;
    enum dc_pull got = dc_image_load_step(f->tables.load, &f->tables.map, err);
    if (got != DC_PULL_FAIL && !first->digest_only && first->pipe.digest &&
        !dc_filter_digest_covers_reads(first->pipe.digest))
        return reload_tables(f, err);
    if (got == DC_PULL_SPAN) {
        dc_image_load_close(f->tables.load);
        f->tables.load = NULL;
        skip_durable(f);
    }
    return got;
}

bool image_has_more(const struct dc_fill *f)
{
    return f->tables.map && !f->tables.map->last;
}

/*
 * Handles a cluster order that prevents one pass from serving both the digest and the target.
 * Local files and VMDK extents are read twice, which is cheapest for them. A download is
 * streamed, and is read twice only if that fails.
 */
static int read_for_digest(struct dc_fill *f, struct reader *c, struct dc_err *err)
{
    if (dc_source_has_trait(&f->request.spec.source, DC_TRAIT_PARALLEL) &&
        !f->source.extent_files && f->source.range_policy != DC_RANGES_TRUSTED) {
        image_close(f);
        f->source.pulled_before_pass = readers_total(f).pulled;
        return image_read_stream(f, c, err);
    }
    if (add_second_reader(f, err) != 0)
        return -1;
    return image_read_map(f, &f->source.readers[1], err);
}

int image_read_map(struct dc_fill *f, struct reader *c, struct dc_err *err)
{
    const struct dc_image_read_options options = {
        .whole = c->pipe.digest,
        .threads = dc_image_map_has_compressed(f->tables.map) ? reserve_threads(f) : 1};

    if (!c->pipe.top && reader_open(f, c, err) != 0)
        return -1;
    if (options.whole && rewind_for_digest(c, err) != 0)
        return -1;
    c->pos = 0;
    c->end = OPEN_END;
    if (any_order_suits_map(f, c))
        return any_order_build_image(f, c, err);
    if (pipeline_build_image(&c->pipe, f->tables.map, &options, f->out.options.slot_bytes,
                             f->out.target.zero_granule, err) == 0)
        return 0;
    if (err->kind != DC_UNSUPPORTED || !options.whole)
        return -1;
    dc_err_clear(err);
    return read_for_digest(f, c, err);
}

/*
 * Returns the advice to give the user if the image cannot be streamed within the spill file's
 * limit.
 */
static const char *get_spill_advice(const struct dc_fill *f)
{
    if (f->source.readers[0].pipe.n_decoders > 0)
        return "unpack it first, and use the image itself";
    if (dc_source_has_trait(&f->request.spec.source, DC_TRAIT_PIPE))
        return "save it as a file, and copy that";
    if (f->request.spec.source.single_request)
        return "use a URL that allows more than a single request";
    if (dc_source_has_trait(&f->request.spec.source, DC_TRAIT_PARALLEL))
        return f->source.info.seekable ? "omit the checksum"
                                       : "use a server that supports ranges";
    return "convert it first with: qemu-img convert -O qcow2";
}

int image_read_stream(struct dc_fill *f, struct reader *c, struct dc_err *err)
{
    const struct dc_fill_spec *spec = &f->request.spec;
    uint64_t memory = f->source.unpack_bytes / 2;
    const struct dc_image_stream_options options = {
        .block = f->out.sink->block,
        .memory_bytes = (size_t)DC_MIN(memory, MAP_MEMORY),
        .spill_dir = spec->spill_dir ? spec->spill_dir : FILL_SPILL_DIR,
        .spill_bytes = spec->spill_bytes > 0 ? spec->spill_bytes : SPILL_BYTES,
        .threads = DC_MIN(dc_count_processors(), (unsigned)BASE_THREADS),
        .advice = get_spill_advice(f)};

    if (reserve_table_memory(f, err) != 0)
        return -1;
    return pipeline_build_image_stream(&c->pipe, &options, f->out.options.slot_bytes,
                                       f->out.target.zero_granule, err);
}

void image_close(struct dc_fill *f)
{
    dc_image_load_close(f->tables.load);
    dc_image_map_free(f->tables.map);
    f->tables.load = NULL;
    f->tables.map = NULL;
}

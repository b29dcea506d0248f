// SPDX-License-Identifier: Apache-2.0
/* fill/probe.c - determines a source's format and size without reading all of it. */
#include "fill/probe.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/program/struct_size.h"
#include "decant/cleanup.h"
#include "files/files_probe.h"
#include "fill/pipeline.h"
#include "format/format.h"
#include "format/image_load.h"
#include "location/source_kinds.h"
#include "location/spec_fields.h"
#include "net/loop.h"

/* --- Detecting truncated images from their tables --- */

/* Initialize to zero. */
struct probe_tables {
    struct dc_image_load *load;
    /* Table bytes counted so far, and offset of the last table counted. */
    uint64_t bytes, last_off;
    uint64_t max_bytes;
};

/*
 * Limits on the table bytes checked. A typical qcow2 image has one 64 KiB table per 512 MiB,
 * and each costs a request.
 */
#define REMOTE_BYTES DC_MIB
#define LOCAL_BYTES  (64 * DC_MIB)
#define MAP_BYTES    (64 * DC_KIB) /* Kept small, since the map is discarded. */
#define BLOCK_BYTES  65536

/*
 * Fails with DC_EXHAUSTED once enough tables have been read. May be called repeatedly for the
 * same table.
 */
static int count_table(void *arg, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct probe_tables *t = arg;

    if (off == t->last_off)
        return 0;
    t->last_off = off;
    t->bytes += len;
    return t->bytes <= t->max_bytes ? 0 : dc_fail(err, DC_EXHAUSTED, 0, "more tables");
}

/*
 * Validates the image's first tables, if the source is seekable and its size is known. Returns
 * DC_PULL_SPAN if no problem was found. Call again after DC_PULL_WAIT.
 */
static enum dc_pull check_probed_tables(struct probe_tables *t, struct pipeline *p,
                                        uint64_t file_bytes, struct dc_err *err)
{
    const struct dc_image_load_options options = {
        .file_bytes = file_bytes, .block = BLOCK_BYTES, .memory_bytes = MAP_BYTES};
    struct dc_image_map *map = NULL;

    if (!t->load) {
        if (!p->head.format || file_bytes == 0 || !pipeline_can_seek_back(p))
            return DC_PULL_SPAN;
        if (dc_image_load_open(p->top, &p->head, &options, NULL, &t->load, err) != 0)
            return DC_PULL_FAIL;
        t->max_bytes = p->local ? LOCAL_BYTES : REMOTE_BYTES;
        image_load_set_guard(t->load, count_table, t);
    }
    enum dc_pull got = dc_image_load_step(t->load, &map, err);
    dc_image_map_free(map);
    if (got != DC_PULL_FAIL || err->kind != DC_EXHAUSTED)
        return got;
    dc_err_clear(err);
    return DC_PULL_SPAN;
}

static void probe_tables_done(struct probe_tables *t)
{
    dc_image_load_close(t->load);
}

/* --- The probe --- */

/* Enough to identify compressed content and to cover the first tables of a qcow2 image. */
#define HEAD_BYTES      (384 * DC_KIB)
#define STALL_TIMEOUT_S 120           /* Long, because a probe does not retry. */
#define UNPACK_BYTES    (45 * DC_MIB) /* About the same as a fill's default. */

/* bzip2 decodes nothing before the end of its first block, which holds up to 900 kB. */
#define BZIP2_HEAD_BYTES DC_MIB

struct dc_probe {
    struct dc_loop *loop;
    struct dc_probe_events ev;
    struct dc_loop_timer kick;
    struct pipeline pipe;
    struct dc_source_info info;
    bool has_head;  /* `info` is complete. */
    bool has_ended; /* done() is running. */
    struct probe_tables tables;
    struct dc_files_probe *files; /* Used instead of `pipe` for a directory tree. */
    struct dc_source_copy spec;
    enum dc_range_policy ranges;
    uint64_t head_bytes; /* How many leading bytes to request, if range requests are used. */
    enum dc_range_outcome range_outcome;
    char *version; /* The caller's buffer for the version, or NULL. */
    struct dc_err err;
};

static void probe_close(struct dc_probe *p)
{
    dc_loop_timer_disarm(p->loop, &p->kick);
    dc_files_probe_close(p->files);
    probe_tables_done(&p->tables);
    pipeline_close(&p->pipe);
    dc_source_copy_done(&p->spec);
}

static void probe_free(struct dc_probe *p)
{
    probe_close(p);
    free(p);
}

static void probe_end(struct dc_probe *p)
{
    probe_close(p);
    p->has_ended = true;
    p->ev.done(p->ev.arg, &p->info, &p->err);
    free(p);
}

/* Advances the probe. Returns false if it must wait for more data. */
static bool inspect_source(struct dc_probe *p)
{
    if (p->files)
        return dc_files_probe_step(p->files, &p->info, &p->err) != DC_PULL_WAIT;
    if (!p->has_head && pipeline_detect_format(&p->pipe, &p->info, &p->err) == DC_PULL_WAIT)
        return false;
    p->has_head = true;
    return p->err.kind != DC_OK ||
           check_probed_tables(&p->tables, &p->pipe, pipeline_file_bytes(&p->pipe), &p->err) !=
               DC_PULL_WAIT;
}

void dc_probe_request_version(struct dc_probe *p, char ret[DC_SOURCE_VERSION_SIZE])
{
    ret[0] = '\0';
    p->version = ret;
    if (p->files)
        dc_files_probe_check_access(p->files);
}

/*
 * Writes the version to the caller's buffer. Requires a validator, without which a fill could
 * not insist on that version.
 */
static void report_version(const struct dc_probe *p)
{
    const struct dc_source *source = p->pipe.source;

    if (p->version && p->files && p->err.kind == DC_OK)
        dc_files_probe_get_version(p->files, p->version, DC_SOURCE_VERSION_SIZE);
    if (p->version && source && source->version[0] && p->info.validator[0])
        (void)snprintf(p->version, DC_SOURCE_VERSION_SIZE, "%s %" PRIu64, source->version,
                       p->info.served_bytes);
}

static void probe_wake(void *arg)
{
    struct dc_probe *p = arg;

    dc_loop_timer_arm(p->loop, &p->kick, 0);
}

static int open_source(struct dc_probe *p, enum dc_range_policy ranges)
{
    const struct dc_source_spec *spec = &p->spec.spec;
    const struct dc_waker waker = {probe_wake, p};
    struct dc_source_options options;

    if (dc_source_has_trait(spec, DC_TRAIT_TREE))
        return dc_files_probe_open(p->loop, spec, waker, &p->files, &p->err);
    dc_source_options_default(&options);
    options.memory = spec->memory;
    options.head_bytes = ranges == DC_RANGES_TESTED ? p->head_bytes : PIPELINE_HEAD_MAX;
    options.buffer_bytes = 64 * DC_KIB;
    options.stall_timeout_s = STALL_TIMEOUT_S;
    options.ranges = p->ranges = ranges;
    options.outcome = &p->range_outcome;
    options.table_use = spec->compression ? DC_TABLE_USE_NONE : DC_TABLE_USE_HEAD;
    if (pipeline_open(p->loop, spec, &options, waker, NULL, &p->pipe, &p->err) != 0)
        return -1;
    p->pipe.source->head_cache_bytes = HEAD_BYTES;
    p->pipe.wanted = spec->disk;
    p->pipe.is_probe = true;
    p->pipe.unpack_bytes = UNPACK_BYTES;
    p->pipe.history_bytes = PIPELINE_HISTORY;
    return 0;
}

static void reopen_source(struct dc_probe *p, enum dc_range_policy ranges)
{
    pipeline_close(&p->pipe);
    p->has_head = false;
    (void)open_source(p, ranges);
    probe_wake(p);
}

/*
 * Restarts the probe with a plain GET after a range request failed, and returns true if it did.
 * A failure during the optional table check is ignored instead.
 */
static bool retry_without_ranges(struct dc_probe *p)
{
    const bool is_unreachable = p->pipe.source && !p->pipe.source->has_info &&
                                (p->err.kind == DC_TIMEOUT || p->err.kind == DC_NOT_FOUND ||
                                 dc_err_http_status(&p->err) == 503);
    const bool needs_more =
        p->err.kind == DC_CORRUPT && p->pipe.peeked > HEAD_BYTES && p->pipe.n_decoders == 0;

    if (p->ranges != DC_RANGES_TESTED || is_unreachable ||
        (p->range_outcome != DC_RANGES_FAILED && !needs_more) ||
        !dc_source_has_trait(&p->spec.spec, DC_TRAIT_NETWORK))
        return false;
    dc_err_clear(&p->err);
    if (p->tables.load)
        return false;
    reopen_source(p, DC_RANGES_NEVER);
    return true;
}

/*
 * Restarts the probe if it has ended inside the first bzip2 block, and returns true if it did.
 */
static bool retry_with_whole_block(struct dc_probe *p)
{
    if (p->err.kind != DC_CORRUPT || strcmp(p->info.format, "bzip2") != 0 || p->info.inner[0] ||
        p->ranges != DC_RANGES_TESTED || p->head_bytes == BZIP2_HEAD_BYTES ||
        dc_source_has_trait(&p->spec.spec, DC_TRAIT_PIPE))
        return false;
    dc_err_clear(&p->err);
    p->head_bytes = BZIP2_HEAD_BYTES;
    reopen_source(p, DC_RANGES_TESTED);
    return true;
}

static void probe_run(struct dc_loop_timer *t)
{
    struct dc_probe *p = dc_container_of(t, struct dc_probe, kick);

    if ((p->err.kind == DC_OK && !inspect_source(p)) || retry_without_ranges(p) ||
        retry_with_whole_block(p))
        return;
    bool cut = p->pipe.n_decoders > 0 || (p->pipe.wrapper && !p->pipe.wrapper_seeks);
    /* The probe reads so little that it may not get one complete block. */
    if (p->err.kind == DC_CORRUPT && cut)
        dc_err_clear(&p->err);
    /* A later fill may be redirected to a mirror with a different ETag. */
    if (p->pipe.source && p->pipe.source->has_mirror_etag)
        p->info.validator[0] = '\0';
    if (p->spec.spec.probe_bytes > 0 && p->pipe.disk_signature && !p->pipe.head.format)
        (void)snprintf(p->info.image.variant, sizeof p->info.image.variant, "%s",
                       p->pipe.disk_signature);
    report_version(p);
    probe_end(p);
}

static int start_probe(struct dc_loop *loop, const struct dc_source_spec *spec,
                       const struct dc_probe_events *events, struct dc_probe **ret,
                       struct dc_err *err)
{
    struct dc_probe *p = calloc(1, sizeof *p);

    assert(events->done);
    if (!p)
        return dc_fail(err, DC_NO_MEMORY, 0, "probe");
    *p = (struct dc_probe){
        .loop = loop, .ev = *events, .head_bytes = HEAD_BYTES, .kick.fire = probe_run};
    int rc = dc_source_copy_make(spec, &p->spec, &p->err);
    if (rc == 0)
        rc = open_source(p, spec->single_request ? DC_RANGES_NEVER : DC_RANGES_TESTED);
    if (rc != 0 && p->err.kind == DC_BAD_INPUT) {
        *err = p->err;
        probe_free(p);
        return -1;
    }
    dc_loop_timer_arm(loop, &p->kick, 0);
    *ret = p;
    return 0;
}

int dc_probe_start_sized(struct dc_loop *loop, const struct dc_source_spec *spec,
                         size_t spec_size, const struct dc_probe_events *events,
                         size_t events_size, struct dc_probe **ret, struct dc_err *err)
{
    dc_err_clear(err);
    if (dc_check_struct_size("dc_source_spec", spec_size, sizeof *spec, err) != 0 ||
        dc_check_struct_size("dc_probe_events", events_size, sizeof *events, err) != 0)
        return -1;
    return start_probe(loop, spec, events, ret, err);
}

void dc_probe_cancel(struct dc_probe *probe)
{
    if (!probe->has_ended)
        probe_free(probe);
}

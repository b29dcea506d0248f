// SPDX-License-Identifier: Apache-2.0
/*
 * files/files_probe.c - lists a source, checks read access and scans its archives. Name
 * conflicts are detected only if the list fits in memory.
 */
#include "files/files_probe.h"

#include <inttypes.h>
#include <stdio.h>

#include "archive/entry_path.h"
#include "base/time/clock.h"
#include "files/layer_probe.h"
#include "files/listing.h"
#include "files/name_conflicts.h"
#include "files/web_file.h"
#include "location/spec_fields.h"
#include "net/http.h"

#define MEASURE_MAX_MS 120000u

struct dc_files_probe {
    struct dc_source_copy spec;
    struct lister_access access;
    struct listing listing;
    struct dc_source_info info;
    bool checks_access, is_listed;
    uint64_t listed_ms;
    /* Error from the range request, after which a plain GET is tried. */
    struct dc_err range_err;
    struct dc_source *file;     /* The request that checks read access, or NULL. */
    struct layer_probe *layers; /* NULL unless the layers are being scanned. */
};

static void close_file(struct dc_files_probe *p)
{
    if (p->file)
        dc_stage_close(&dc_steal(p->file)->st);
}

void dc_files_probe_close(struct dc_files_probe *p)
{
    if (!p)
        return;
    close_file(p);
    layer_probe_close(p->layers);
    listing_close(&p->listing);
    dc_http_free(p->access.http);
    dc_source_copy_done(&p->spec);
    free(p);
}

static void close_probe_at(struct dc_files_probe **p)
{
    dc_files_probe_close(*p);
}

int dc_files_probe_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                        struct dc_waker waker, struct dc_files_probe **ret, struct dc_err *err)
{
    DC_AUTO(close_probe_at) struct dc_files_probe *p = calloc(1, sizeof *p);

    if (!p)
        return dc_fail(err, DC_NO_MEMORY, 0, "probe");
    if (dc_source_copy_make(spec, &p->spec, err) != 0 ||
        listing_connect(loop, &p->spec.spec, waker, &p->access, err) != 0)
        return -1;
    p->access.first_tries = 1; /* Report an unreachable server quickly. */
    if (listing_open(&p->listing, &p->access, -1, err) != 0)
        return -1;
    *ret = dc_steal(p);
    return 0;
}

void dc_files_probe_check_access(struct dc_files_probe *p)
{
    p->checks_access = true;
}

static enum dc_pull list_source(struct dc_files_probe *p, struct dc_err *err)
{
    const struct file_list *list = &p->listing.list;
    const enum dc_pull got = listing_step(&p->listing, err);
    const atomic_bool never = false;

    if (got != DC_PULL_END)
        return got;
    const bool has_all = list->n_archives == 0;
    if ((has_all && file_list_check_patterns(list, err) != 0) ||
        (!list->only_counts && name_conflicts_check(list, &never, err) != 0))
        return DC_PULL_FAIL;
    p->info = (struct dc_source_info){.format = FILES_FORMAT,
                                      .served_bytes = list->bytes + list->archive_bytes,
                                      .virtual_bytes = has_all ? list->bytes : 0,
                                      .seekable = true,
                                      .files = has_all ? list->files : 0,
                                      .folders = has_all ? list->directories : 0};
    (void)snprintf(p->info.validator, sizeof p->info.validator, "%s", p->listing.validator);
    p->is_listed = true;
    p->listed_ms = dc_clock_ms();
    return DC_PULL_END;
}

/* Checks read access with the largest file, since even a gated model has a public README. */
static enum dc_pull check_read_access(struct dc_files_probe *p, struct dc_err *err)
{
    struct dc_source_options options = p->listing.lister->access.options;
    char show[ENTRY_PATH_SHOW], byte;
    struct dc_span span = {.buf = &byte, .cap = 1};
    struct file_entry e;

    if (!file_list_find_largest(&p->listing.list, &e))
        return DC_PULL_END;
    options.window_bytes = 1;
    options.accepts_whole_file = true;
    options.plain_get = p->range_err.kind != DC_OK;
    options.max_tries = options.plain_get ? 0 : p->access.first_tries;
    if (!p->file && lister_open_file(p->listing.lister, &e, &options, &p->file, err) != 0)
        return DC_PULL_FAIL;
    const enum dc_pull got = dc_stage_pull(&p->file->st, &span, err);
    if (got == DC_PULL_WAIT)
        return got;
    const bool failed_at_range = p->file->failed_at_range;
    close_file(p);
    if (failed_at_range) {
        p->range_err = *err;
        dc_err_clear(err);
        p->access.waker.wake(p->access.waker.arg);
        return DC_PULL_WAIT;
    }
    p->checks_access = false;
    if (got != DC_PULL_FAIL)
        return DC_PULL_END;
    if (options.plain_get)
        *err = p->range_err;
    p->listing.lister->ops->explain_file(err);
    (void)dc_wrap(err, "file %s", entry_path_show(e.path + e.name_at, show));
    return DC_PULL_FAIL;
}

static enum dc_pull read_layers(struct dc_files_probe *p, struct dc_err *err)
{
    const struct file_list *list = &p->listing.list;

    if (list->n_archives == 0 || list->only_counts || p->spec.spec.probe_bytes == 0 ||
        list->archive_bytes > p->spec.spec.probe_bytes)
        return DC_PULL_END;
    if (!p->layers && layer_probe_open(p->listing.lister, &p->layers, err) != 0)
        return DC_PULL_FAIL;
    return layer_probe_step(p->layers, &p->info, err);
}

/* Reads a single file that has no Content-Length, within the limits for counting layers. */
static enum dc_pull measure_file(struct dc_files_probe *p)
{
    struct dc_source *source = p->listing.lister->open_source;
    enum dc_pull got = DC_PULL_SPAN;
    char piece[16 * 1024];

    while (got == DC_PULL_SPAN && source->pulled < p->spec.spec.probe_bytes &&
           dc_clock_ms() - p->listed_ms < MEASURE_MAX_MS)
        got = dc_stage_pull(&source->st, &(struct dc_span){.buf = piece, .cap = sizeof piece},
                            &(struct dc_err){0});
    p->info.files = got == DC_PULL_END;
    p->info.served_bytes = p->info.virtual_bytes = got == DC_PULL_END ? source->pulled : 0;
    return got == DC_PULL_WAIT ? got : DC_PULL_END;
}

void dc_files_probe_get_version(const struct dc_files_probe *p, char *ret, size_t size)
{
    struct lister *l = p->listing.lister;

    if (p->info.validator[0] && l->is_single_file)
        (void)snprintf(ret, size, "%s %" PRIu64, web_file_get_content_id(l),
                       p->listing.list.bytes);
    else
        (void)snprintf(ret, size, "%s", p->info.validator);
}

enum dc_pull dc_files_probe_step(struct dc_files_probe *p, struct dc_source_info *ret,
                                 struct dc_err *err)
{
    enum dc_pull got = p->is_listed ? DC_PULL_END : list_source(p, err);

    if (got == DC_PULL_END && p->listing.lister->lacks_size)
        got = measure_file(p);
    if (got == DC_PULL_END && p->checks_access && !p->listing.lister->is_single_file)
        got = check_read_access(p, err);
    if (got == DC_PULL_END)
        got = read_layers(p, err);
    if (got == DC_PULL_END)
        *ret = p->info;
    return got;
}

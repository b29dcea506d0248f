// SPDX-License-Identifier: Apache-2.0
/*
 * files/layer_probe.c - merges the listed files and each archive in memory, then checks the
 * patterns.
 */
#include "files/layer_probe.h"

#include <sys/stat.h>

#include "base/volume/claim_size.h"
#include "files/layer_unpack.h"
#include "files/name_tree.h"
#include "net/loop.h"
#include "source/http/parallel_ranges.h"

/* The controller allows an hour for probing up to 8 directories. */
#define DEADLINE_MS  120000u
#define MEMORY_BYTES (48 * DC_MIB) /* The decoder gets half of this. */
#define WINDOW_BYTES (32 * DC_MIB) /* For the parts of layers that arrive early. */
#define CONNECTIONS  16u

struct layer_probe {
    struct lister *lister;
    struct dc_loop_timer deadline;
    bool is_late;
    size_t at; /* Index of the current archive. */
    uint64_t room;
    struct file_list all; /* Shallow copy of the lister's list, used for its counters. */
    struct dc_parallel_ranges ranges; /* Lent to the lister. */
    struct layer_prefetch *prefetch;
    struct layer_unpack *unpack; /* NULL unless an archive is being read. */

    /* Owned by the unpacking thread while it runs. */
    struct layer_entries entries;
    struct name_tree names;
    bool is_refused; /* A layer contains an unsupported entry. */
};

static int count_entry(void *arg, struct dc_layer_entry *e, struct dc_err *err)
{
    struct layer_probe *p = dc_container_of(arg, struct layer_probe, entries);
    const uint64_t before = p->entries.taken.entries;
    const struct file_entry entry = {.kind = !e->link && S_ISDIR(e->mode) ? FILE_DIRECTORY
                                                                          : FILE_REGULAR,
                                     .size = S_ISREG(e->mode) ? e->size : 0,
                                     .path = e->path};

    if (layer_entries_choose(arg, e, err) != 0) {
        p->is_refused = err->kind == DC_UNSUPPORTED;
        return -1;
    }
    return p->entries.taken.entries > before ? name_tree_add(&p->names, &entry, e->link, err)
                                             : 0;
}

static int add_listed_files(struct layer_probe *p, struct dc_err *err)
{
    struct file_reader reader = {.list = p->lister->list};
    struct file_entry e;

    for (uint64_t at = 0; at < reader.list->length;) {
        if (file_reader_next(&reader, &at, &e, err) != 0 ||
            name_tree_add(&p->names, &e, NULL, err) != 0)
            return -1;
    }
    return name_tree_merge(&p->names, false, err);
}

static int open_layer(struct layer_probe *p, struct dc_err *err)
{
    static const struct file_meta meta = {0};
    const struct layer_request request = {.lister = p->lister,
                                          .prefetch = p->prefetch,
                                          .blob = &p->all.archives[p->at],
                                          .entries = &p->entries,
                                          .choose = count_entry,
                                          .dir = -1,
                                          .memory_bytes = MEMORY_BYTES};

    if ((p->at == 0 && add_listed_files(p, err) != 0) ||
        layer_entries_init(&p->entries, &p->all, &meta, -1, err) != 0)
        return -1;
    p->entries.taken.only_counts = true;
    layer_prefetch_begin_layer(p->prefetch, request.blob, false);
    return layer_unpack_open(&request, &p->unpack, err);
}

/*
 * Merges a layer and updates the peak space needed. At this point, a real target holds the
 * archive, its files and everything that they replace.
 */
static int merge_layer(struct layer_probe *p, struct dc_err *err)
{
    const uint64_t served = p->all.archives[p->at++].bytes;
    const uint64_t stored = p->names.stored + (served > STAGING_STREAM_MAX ? served : 0);
    struct file_reader reader = {.list = &p->entries.deleted};
    struct file_entry e;

    p->room = DC_MAX(p->room, dc_claim_room_for_files(stored, p->names.names));
    for (uint64_t at = 0; at < reader.list->length && p->names.lower;) {
        if (reader.list->only_counts)
            return dc_fail(err, DC_EXHAUSTED, 0, "there are too many files to count");
        if (file_reader_next(&reader, &at, &e, err) != 0)
            return -1;
        name_tree_delete(&p->names, &e);
    }
    p->all.offered += p->entries.taken.offered;
    p->all.included |= p->entries.taken.included;
    p->all.excluded |= p->entries.taken.excluded;
    layer_entries_done(&p->entries);
    return name_tree_merge(&p->names, p->all.is_image, err);
}

static void restart_without_prefetching(struct layer_probe *p)
{
    layer_prefetch_stop(p->prefetch);
    layer_entries_done(&p->entries);
    name_tree_done(&p->names);
    p->names = (struct name_tree){0};
    p->all = *p->lister->list;
    p->at = p->room = 0;
}

static enum dc_pull read_layers(struct layer_probe *p, struct dc_err *err)
{
    while (p->at < p->all.n_archives) {
        if (!p->unpack && open_layer(p, err) != 0)
            return DC_PULL_FAIL;
        const enum dc_pull got = layer_unpack_step(p->unpack, err);
        if (got == DC_PULL_WAIT)
            return got;
        layer_unpack_close(dc_steal(p->unpack));
        if (got == DC_PULL_FAIL || merge_layer(p, err) != 0)
            return DC_PULL_FAIL;
    }
    return DC_PULL_END;
}

/*
 * A retry would download all layers again, so the only retryable error reported is a lack of
 * memory.
 */
enum dc_pull layer_probe_step(struct layer_probe *p, struct dc_source_info *info,
                              struct dc_err *err)
{
    if (p->is_late)
        return DC_PULL_END;
    enum dc_pull got = read_layers(p, err);
    if (got == DC_PULL_FAIL && layer_prefetch_may_have_caused(p->prefetch, err)) {
        dc_err_clear(err);
        restart_without_prefetching(p);
        got = read_layers(p, err);
    }
    if (got == DC_PULL_WAIT)
        layer_prefetch_step(p->prefetch, CONNECTIONS);
    if (got == DC_PULL_FAIL && err->kind != DC_BAD_INPUT && err->kind != DC_NO_MEMORY &&
        !(err->kind == DC_UNSUPPORTED && p->is_refused)) {
        dc_err_clear(err);
        return DC_PULL_END;
    }
    if (got != DC_PULL_END)
        return got;
    p->all.files = p->names.files;
    if (file_list_check_patterns(&p->all, err) != 0) {
        err->kind = DC_BAD_INPUT;
        return DC_PULL_FAIL;
    }
    info->files = p->names.files;
    info->virtual_bytes = p->names.bytes;
    info->room_bytes = p->room;
    return DC_PULL_END;
}

static void on_deadline(struct dc_loop_timer *t)
{
    struct layer_probe *p = dc_container_of(t, struct layer_probe, deadline);

    p->is_late = true;
    p->lister->access.waker.wake(p->lister->access.waker.arg);
}

int layer_probe_open(struct lister *lister, struct layer_probe **ret, struct dc_err *err)
{
    dc_autofree struct layer_probe *p = calloc(1, sizeof *p);

    if (!p)
        return dc_fail(err, DC_NO_MEMORY, 0, "probe");
    p->lister = lister;
    p->all = *lister->list;
    p->ranges = (struct dc_parallel_ranges){.part_bytes = WINDOW_BYTES / CONNECTIONS,
                                            .window_bytes = WINDOW_BYTES,
                                            .account = lister->access.options.memory,
                                            .account_limit = 2 * WINDOW_BYTES,
                                            .tuner.connections = 1};
    lister->access.ranges = DC_RANGES_TESTED;
    lister->access.parallel_ranges = &p->ranges;
    if (layer_prefetch_open(lister, CONNECTIONS, &p->prefetch, err) != 0) {
        lister->access.parallel_ranges = NULL;
        return -1;
    }
    p->deadline.fire = on_deadline;
    dc_loop_timer_arm(lister->access.loop, &p->deadline, DEADLINE_MS);
    *ret = dc_steal(p);
    return 0;
}

void layer_probe_close(struct layer_probe *p)
{
    if (!p)
        return;
    dc_loop_timer_disarm(p->lister->access.loop, &p->deadline);
    layer_unpack_close(p->unpack);
    layer_prefetch_close(p->prefetch);
    p->lister->access.parallel_ranges = NULL;
    layer_entries_done(&p->entries);
    name_tree_done(&p->names);
    free(p);
}

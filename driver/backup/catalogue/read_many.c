// SPDX-License-Identifier: Apache-2.0
/* catalogue/read_many.c - selects the backups to read, and prefetches them in batches. */
#include <string.h>

#include "base/text/text.h"
#include "catalogue/read_backup.h"
#include "catalogue/source_id.h"
#include "chain/backup_names.h"

#define BATCH_BACKUPS 64u
/* The most memory that one volume of a backup takes once it has been read. */
#define VOLUME_BYTES DC_KIB
/* How far the clock that dates a marker may be ahead of the one that dates the objects. */
#define CLOCK_ERROR_S (24 * 3600)

enum depth { MARKERS, EVERYTHING };

/* Returns how many bytes reading the backup takes from the start of the object, or 0. */
static uint64_t get_wanted_bytes(const struct dc_backup *b, const struct dc_listed_object *o,
                                 enum depth depth)
{
    if (json_object_get(b->cached_objects, o->name))
        return 0;
    if (strcmp(o->name, DC_BACKUP_OWNER) == 0)
        return b->volumes ? 0 : DC_MIB;
    if (depth == MARKERS)
        return 0;
    if (strcmp(o->name, DC_BACKUP_DRILL_FILE) == 0 || dc_ends_with(o->name, DC_BACKUP_PUSH))
        return DC_MIB;
    if (b->summary)
        return 0;
    if (dc_ends_with(o->name, DC_CHAIN_ENDING))
        return DC_MIN(o->size, DC_INDEX_PIECE);
    return dc_backup_is_manifests(o->name) ? DC_MIB : 0;
}

static bool should_read(const struct dc_backup *b, enum depth depth, dc_backup_filter_fn *wants,
                        const void *arg)
{
    return b->objects && !(depth == MARKERS ? b->volumes : b->needs) &&
           (!wants || wants(arg, b));
}

/* Returns the memory that reading adds. It is counted once, when the marker is read. */
static uint64_t estimate_memory(const struct dc_backup *b)
{
    uint64_t bytes = 0;

    if (b->volumes)
        return 0;
    dc_directory_foreach (b->objects, o)
        bytes += dc_ends_with(o->name, DC_CHAIN_ENDING) ? VOLUME_BYTES : 0;
    return bytes;
}

static int read_batch(struct dc_catalogue *c, struct dc_backup *const *batch, size_t n,
                      enum depth depth, struct dc_err *err)
{
    if (dc_prefetch_fetch(&c->prefetch, &c->top, err) != 0)
        return -1;
    for (size_t i = 0; i < n; i++) {
        if ((depth == MARKERS ? dc_backup_read_marker : dc_backup_read)(c, batch[i], err) != 0)
            return -1;
        if (c->discards_pushes)
            json_decref(dc_steal(batch[i]->pushes));
    }
    return 0;
}

/* Reads the wanted backups from `end` down to `first`, in batches that are fetched at once. */
static int read_range(struct dc_catalogue *c, struct dc_backup *first, struct dc_backup *end,
                      enum depth depth, dc_backup_filter_fn *wants, const void *arg,
                      struct dc_err *err)
{
    struct dc_backup *batch[BATCH_BACKUPS];
    uint64_t bytes = 0;
    size_t n = 0;

    for (const struct dc_backup *b = first; b < end; b++)
        bytes += should_read(b, depth, wants, arg) ? estimate_memory(b) : 0;
    if (dc_catalogue_reserve_memory(c, bytes, err) != 0)
        return -1;
    for (struct dc_backup *b = end; b > first;) {
        b--;
        if (!should_read(b, depth, wants, arg))
            continue;
        if (n == 0)
            dc_prefetch_done(&c->prefetch);
        batch[n++] = b;
        dc_directory_foreach (b->objects, o)
            dc_prefetch_add(&c->prefetch, b->objects, o, get_wanted_bytes(b, o, depth));
        if (n < BATCH_BACKUPS && !dc_prefetch_is_due(&c->prefetch))
            continue;
        if (read_batch(c, batch, n, depth, err) != 0)
            return -1;
        n = 0;
    }
    return n > 0 ? read_batch(c, batch, n, depth, err) : 0;
}

int dc_catalogue_read(struct dc_catalogue *c, struct dc_backup *b, struct dc_err *err)
{
    return read_range(c, b, b + 1, EVERYTHING, NULL, NULL, err);
}

int dc_catalogue_read_many(struct dc_catalogue *c, dc_backup_filter_fn *wants, const void *arg,
                           struct dc_err *err)
{
    return read_range(c, c->backups, c->backups + c->n, EVERYTHING, wants, arg, err);
}

int dc_catalogue_read_all(struct dc_catalogue *c, struct dc_err *err)
{
    if (dc_catalogue_read_many(c, NULL, NULL, err) != 0)
        return -1;
    dc_catalogue_sort(c);
    return dc_catalogue_check_access(c, err);
}

static bool is_of_schedule(const void *schedule, const struct dc_backup *b)
{
    return !schedule || dc_backup_is_of_schedule(b->name, schedule);
}

int dc_catalogue_read_markers(struct dc_catalogue *c, const char *schedule, size_t n,
                              struct dc_err *err)
{
    struct dc_backup *end = c->backups + c->n, *first = end;

    while (n > 0 && first > c->backups)
        n -= is_of_schedule(schedule, --first);
    if (read_range(c, first, end, MARKERS, is_of_schedule, schedule, err) != 0)
        return -1;
    dc_catalogue_sort(c);
    return 0;
}

struct latest_search {
    const char *schedule;
    int64_t started_s; /* When some finished backup of the schedule began, or 0. */
};

/*
 * Backups are ordered by the time in their markers, and none is stored before it begins.
 * Copying a bucket only makes the objects look newer, so that more backups are read.
 */
static bool may_be_latest(const void *arg, const struct dc_backup *b)
{
    const struct latest_search *s = arg;

    return dc_backup_is_finished(b) && is_of_schedule(s->schedule, b) &&
           (b->stored_s == 0 || b->stored_s + CLOCK_ERROR_S >= s->started_s);
}

/*
 * Returns when a backup that has been read began, or 0 if unknown. The volumes of a push
 * may be days apart, and other backups may build on the earliest.
 */
static int64_t get_start_time(const struct dc_backup *b)
{
    int64_t started_s = b->record.time_s;
    const json_t *volume;
    size_t i;

    json_array_foreach (b->is_pushed ? b->volumes : NULL, i, volume)
        started_s = DC_MIN(started_s, dc_push_get_time(b, json_string_value(volume)));
    return started_s;
}

static struct dc_backup *find_last_finished(const struct dc_catalogue *c, const char *schedule)
{
    for (size_t i = c->n; i-- > 0;)
        if (may_be_latest(&(struct latest_search){.schedule = schedule}, &c->backups[i]))
            return &c->backups[i];
    return NULL;
}

int dc_catalogue_read_latest(struct dc_catalogue *c, const char *schedule, struct dc_err *err)
{
    struct latest_search s = {schedule, INT64_MAX};

    /* Sorting may put a backup last that began earlier, so the search goes further back. */
    for (struct dc_backup *last; (last = find_last_finished(c, schedule));) {
        /* Pushes have a marker for each volume, and the oldest ones only show their bases. */
        const enum depth depth = last->is_pushed || !schedule[0] ? EVERYTHING : MARKERS;

        if (read_range(c, last, last + 1, depth, NULL, NULL, err) != 0)
            return -1;
        if (get_start_time(last) >= s.started_s)
            break;
        s.started_s = get_start_time(last);
        if (read_range(c, c->backups, last, depth, may_be_latest, &s, err) != 0)
            return -1;
        dc_catalogue_sort(c);
    }
    return 0;
}

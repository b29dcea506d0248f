// SPDX-License-Identifier: Apache-2.0
/*
 * source/backup/table.c - finds and downloads the table of a backup chain.
 *
 *   read the head -> compare it with the index -> [read the marker] -> [deliver the table]
 *
 * The backup's marker is read only if there is no usable table. It lists the backup's objects,
 * which tells an older backup from one that has lost its table. It also tells a missing table
 * from a denied one, since S3 answers 403 for both unless the caller may list the bucket.
 */
#include "source/backup/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "chain/backup_names.h"
#include "chain/table_reader.h"
#include "decant/cleanup.h"
#include "source/backup/runs.h"

enum step { READING_HEAD, HAS_HEAD, COMPARED_WITH_INDEX };

struct dc_table_download {
    const struct chain_access *access;
    enum step step;
    struct dc_backup_table table;
    char *reference;
    bool is_denied;
    enum { PUSH_MARKER, OWNER_MARKER, NO_MARKER } next_marker;
    struct dc_source *object; /* The table or the marker, while it is being read. */
    bool has_ended;
    size_t len, delivered;
    char start[DC_TABLE_HEAD_STORED + 1]; /* The first bytes of `object`, and a NUL. */
};

static bool selects_version(const char *url)
{
    const char *query = strchr(url, '?');

    return query && (strstr(query, "versionId=") || strstr(query, "generation="));
}

int table_download_new(const struct chain_access *access, struct dc_table_download **ret,
                       struct dc_err *err)
{
    struct dc_table_download *d = calloc(1, sizeof *d);

    if (!d)
        return dc_fail(err, DC_NO_MEMORY, 0, "table of files");
    d->access = access;
    d->table.is_of_version = selects_version(access->spec->url);
    *ret = d;
    return 0;
}

static void close_object(struct dc_table_download *d)
{
    if (d->object)
        dc_stage_close(&dc_steal(d->object)->st);
}

void table_download_free(struct dc_table_download *d)
{
    if (!d)
        return;
    close_object(d);
    free(d->reference);
    free(d);
}

/* --- The start of an object --- */

static bool is_wanted_whole(const struct dc_table_download *d)
{
    return d->access->options.table_use == DC_TABLE_USE_WHOLE;
}

static int open_reference(struct dc_table_download *d, const char *reference,
                          struct dc_err *err)
{
    const struct chain_access *a = d->access;
    dc_autofree char *url = dc_chain_object_version_url(a->spec->url, reference, NULL, err);
    struct dc_source_options options = a->options;

    options.buffer_bytes = DC_MIN(options.buffer_bytes, 256 * DC_KIB);
    options.parallel_ranges = NULL;
    options.detects_overwrite = false;
    options.accepts_whole_file = options.denial_is_final = true;
    return url ? chain_open_url(a, url, &options, a->waker, &d->object, err) : -1;
}

static int open_object(struct dc_table_download *d, const char *reference, bool only_start,
                       struct dc_err *err)
{
    d->len = 0;
    d->has_ended = false;
    if (open_reference(d, reference, err) != 0)
        return -1;
    return only_start ? dc_stage_seek(&d->object->st, 0, DC_TABLE_HEAD_STORED, err) : 0;
}

/* Reads until *done is `len` or the object ends, and then returns DC_PULL_END. */
static enum dc_pull read_object(struct dc_table_download *d, char *to, size_t len, size_t *done,
                                struct dc_err *err)
{
    while (*done < len) {
        struct dc_span span = {.buf = to + *done, .cap = len - *done};
        const enum dc_pull got = chain_pull_bytes(d->object, &span, err);

        if (got != DC_PULL_SPAN)
            return got;
        *done += (size_t)span.len;
    }
    return DC_PULL_END;
}

/* Fills d->start. Returns DC_PULL_END when done. */
static enum dc_pull read_start(struct dc_table_download *d, struct dc_err *err)
{
    const enum dc_pull got = read_object(d, d->start, DC_TABLE_HEAD_STORED, &d->len, err);

    d->has_ended = got == DC_PULL_END && d->len < DC_TABLE_HEAD_STORED;
    d->start[d->len] = '\0';
    return got;
}

/* --- The head --- */

static enum dc_table_state classify_request_error(const struct dc_err *err)
{
    if (err->kind == DC_NOT_FOUND)
        return DC_TABLE_MISSING;
    return dc_err_is_temporary(err) ? DC_TABLE_UNAVAILABLE : DC_TABLE_UNREADABLE;
}

static enum dc_table_state parse_head(struct dc_table_download *d)
{
    struct dc_err *problem = &d->table.problem;

    if (dc_table_read_head(d->access->spec->key, d->start, d->len, &d->table.head, problem) ==
        0)
        return DC_TABLE_PRESENT;
    (void)dc_wrap(problem, "%s", d->reference);
    return problem->kind == DC_UNSUPPORTED ? DC_TABLE_NEWER : classify_request_error(problem);
}

static int open_table(struct dc_table_download *d, struct dc_err *err)
{
    const struct dc_chain_index *x = d->access->index;

    d->reference = dc_chain_table_reference(
        x->n_objects ? x->objects[x->n_objects - 1].reference : "", err);
    return d->reference ? open_object(d, d->reference, !is_wanted_whole(d), err) : -1;
}

bool table_download_poll(struct dc_table_download *d, bool *ret_has_head)
{
    struct dc_backup_table *t = &d->table;

    if (d->step == READING_HEAD) {
        const enum dc_pull got = d->object || open_table(d, &t->problem) == 0
                                     ? read_start(d, &t->problem)
                                     : DC_PULL_FAIL;

        if (got == DC_PULL_WAIT)
            return false;
        d->is_denied = t->problem.kind == DC_DENIED;
        t->state = got == DC_PULL_END ? parse_head(d) : classify_request_error(&t->problem);
        d->step = HAS_HEAD;
    }
    *ret_has_head = t->state == DC_TABLE_PRESENT;
    return true;
}

static void compare_with_index(struct dc_table_download *d)
{
    struct dc_backup_table *t = &d->table;

    if (t->state == DC_TABLE_PRESENT &&
        strcmp(t->head.index_sha256, d->access->owner->index_sha256) != 0) {
        t->state = DC_TABLE_FOREIGN;
        (void)dc_fail(&t->problem, DC_NOT_FOUND, 0, "%s belongs to another backup of that name",
                      d->reference);
    }
    if (t->state != DC_TABLE_PRESENT || !is_wanted_whole(d))
        close_object(d);
}

/* --- The marker --- */

static bool needs_marker(const struct dc_table_download *d)
{
    const enum dc_table_state state = d->table.state;

    return d->next_marker != NO_MARKER &&
           (state == DC_TABLE_MISSING || state == DC_TABLE_FOREIGN ||
            state == DC_TABLE_UNREADABLE);
}

static int open_marker(struct dc_table_download *d, struct dc_err *err)
{
    if (d->next_marker == OWNER_MARKER)
        return open_object(d, DC_BACKUP_OWNER, true, err);
    dc_autofree char *name =
        dc_chain_replace_extension(d->access->spec->url, DC_BACKUP_PUSH, err);

    if (name)
        return open_object(d, name, false, err);
    if (err->kind == DC_PRECONDITION) /* No push accepts the name of this index. */
        err->kind = DC_NOT_FOUND;
    return -1;
}

static bool marker_lists_table(const struct dc_table_download *d)
{
    char line[sizeof "\nobject \n" + DC_CHAIN_NAME];

    (void)snprintf(line, sizeof line, "\nobject %s\n", d->reference);
    return strstr(d->start, line) != NULL;
}

/* Returns false if it has to wait. */
static bool read_marker(struct dc_table_download *d)
{
    struct dc_backup_table *t = &d->table;
    struct dc_err err = {0};
    const enum dc_pull got =
        d->object || open_marker(d, &err) == 0 ? read_start(d, &err) : DC_PULL_FAIL;

    if (got == DC_PULL_WAIT)
        return false;
    close_object(d);
    d->next_marker =
        got == DC_PULL_FAIL && d->next_marker == PUSH_MARKER ? OWNER_MARKER : NO_MARKER;
    if (got == DC_PULL_FAIL && dc_err_is_temporary(&err)) {
        t->state = DC_TABLE_UNAVAILABLE;
        t->problem = err;
    }
    t->is_listed = got == DC_PULL_END && d->reference && marker_lists_table(d);
    if (got == DC_PULL_END && strstr(d->start, "\nend\n")) {
        t->is_marked_as_files = strstr(d->start, "\ncontent files\n") != NULL;
        if (d->is_denied && !t->is_listed)
            t->state = DC_TABLE_MISSING;
    }
    return true;
}

/* --- The interface --- */

const struct dc_backup_table *dc_source_find_table(struct dc_source *src, bool asks_marker)
{
    struct dc_table_download *d = src->table;
    bool has_head;

    if (!table_download_poll(d, &has_head))
        return NULL;
    if (d->step == HAS_HEAD)
        compare_with_index(d);
    d->step = COMPARED_WITH_INDEX;
    while (asks_marker && needs_marker(d))
        if (!read_marker(d))
            return NULL;
    return &d->table;
}

enum dc_pull dc_source_pull_table(struct dc_source *src, struct dc_span *span,
                                  struct dc_err *err)
{
    struct dc_table_download *d = src->table;

    if (d->delivered == d->len)
        return d->has_ended ? DC_PULL_END : chain_pull_bytes(d->object, span, err);
    span->kind = DC_SPAN_DATA;
    span->len = DC_MIN(span->cap, d->len - d->delivered);
    memcpy(span->buf, d->start + d->delivered, (size_t)span->len);
    d->delivered += (size_t)span->len;
    return DC_PULL_SPAN;
}

enum dc_pull dc_source_read_table(struct dc_source *src, uint64_t off, void *to, size_t len,
                                  size_t *done, struct dc_err *err)
{
    struct dc_table_download *d = src->table;

    if (!d->object) {
        if (off < d->len) {
            *done = DC_MIN(len, d->len - (size_t)off);
            memcpy(to, d->start + off, *done);
        }
        if (*done == len || d->has_ended)
            return DC_PULL_END;
    }
    const bool is_open =
        d->object || (open_reference(d, d->reference, err) == 0 &&
                      dc_stage_seek(&d->object->st, off + *done, len - *done, err) == 0);
    const enum dc_pull got = is_open ? read_object(d, to, len, done, err) : DC_PULL_FAIL;

    if (got != DC_PULL_WAIT)
        close_object(d);
    return got;
}

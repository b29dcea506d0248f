// SPDX-License-Identifier: Apache-2.0
/* store/store.c - code shared by all store types. */
#include "store/store.h"

#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/text.h"
#include "base/time/clock.h"
#include "bucket/object_url.h"
#include "decant/cleanup.h"
#include "decant/loop.h"

enum { CLEANUP_TIMEOUT_MS = 3000, ENTRIES_STEP = 128 };

int dc_store_open_as(const struct dc_store_type *type, const struct dc_store_access *access,
                     struct dc_store **ret, struct dc_err *err)
{
    DC_AUTO(dc_store_close) struct dc_store *s = calloc(1, type->size);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "store");
    *s = (struct dc_store){.type = type, .access = *access, .wait_reason = ""};
    if (type->open(s, err) != 0)
        return -1;
    if (!s->name || !s->path)
        return dc_fail(err, DC_NO_MEMORY, 0, "store");
    *ret = dc_steal(s);
    return 0;
}

void dc_store_close(struct dc_store **s)
{
    if (!*s)
        return;
    (*s)->type->close(*s);
    free((*s)->name);
    free((*s)->path);
    free(dc_steal(*s));
}

int dc_store_check_writable(const struct dc_store *s, struct dc_err *err)
{
    if (!s->is_read_only)
        return 0;
    return dc_fail(err, DC_PRECONDITION, 0,
                   "the url cannot be written; expected s3://BUCKET/KEY without a version");
}

int64_t dc_store_now(const struct dc_store *s)
{
    return dc_clock_wall_ms() / 1000 + s->clock_skew_s;
}

/* --- Names --- */

bool dc_store_add_directory(const struct dc_store_call *c, struct dc_buf *to)
{
    const char *path = c->store->path, *directory = c->directory ? c->directory : "";
    size_t len = strlen(path);

    if (dc_starts_with(directory, "../")) {
        if (len <= c->store->bucket_len)
            return false;
        directory += strlen("../");
        for (len--; len > 0 && path[len - 1] != '/';)
            len--;
    }
    (void)dc_buf_addf(to, "%.*s%s", (int)len, path, directory);
    return true;
}

const char *dc_store_describe(const struct dc_store_call *c, char ret[DC_STORE_SHOWN])
{
    dc_autobuf struct dc_buf directory = DC_BUF(PATH_MAX);

    if (!dc_store_add_directory(c, &directory))
        (void)dc_buf_adds(&directory, c->directory);
    (void)snprintf(ret, DC_STORE_SHOWN, "%s%s", directory.data ? directory.data : "", c->name);
    return ret;
}

/* --- Calls --- */

struct dc_object *dc_store_add_entry(struct dc_store_call *c, const char *name,
                                     struct dc_err *err)
{
    dc_autofree char *copy = strdup(name);
    struct dc_object *all =
        c->n_entries % ENTRIES_STEP
            ? c->entries
            : reallocarray(c->entries, c->n_entries + ENTRIES_STEP, sizeof *all);

    if (all)
        c->entries = all;
    if (!all || !copy) {
        (void)dc_fail(err, DC_NO_MEMORY, 0, "list of objects");
        return NULL;
    }
    all[c->n_entries] = (struct dc_object){.name = dc_steal(copy)};
    return &all[c->n_entries++];
}

static void drop_entries(struct dc_store_call *c)
{
    while (c->n_entries > 0)
        free(c->entries[--c->n_entries].name);
    free(dc_steal(c->entries));
}

void dc_store_finish(struct dc_store_call *c, bool wakes)
{
    c->finished = true;
    if (wakes && c->waker.wake)
        c->waker.wake(c->waker.arg);
}

/* Names may come from listings and indexes, and must never lead to another object. */
static bool has_dot_segment(const struct dc_store_call *c)
{
    const bool is_sibling = dc_starts_with(c->directory, "../");

    return dc_key_has_dot_segment(c->directory + (is_sibling ? strlen("../") : 0)) ||
           dc_key_has_dot_segment(c->name);
}

static int check_call(const struct dc_store_call *c, struct dc_err *err)
{
    static const unsigned writing = 1u << DC_STORE_WRITE | 1u << DC_STORE_DELETE |
                                    1u << DC_STORE_BEGIN | 1u << DC_STORE_PART |
                                    1u << DC_STORE_COMPLETE | 1u << DC_STORE_ABORT |
                                    1u << DC_STORE_SET_LOCK;
    const struct dc_store_type *type = c->store->type;

    if (has_dot_segment(c))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s%s has \".\" or \"..\" as a path segment; use another name",
                       c->directory, c->name);
    if (!type->start && !type->run[c->op])
        return dc_fail(
            err, DC_PRECONDITION, 0,
            "%s: %s supports neither versions nor locks; use a bucket with Object Lock",
            dc_store_show(c), type->name);
    return writing & 1u << c->op ? dc_store_check_writable(c->store, err) : 0;
}

void dc_store_start(struct dc_store_call *c)
{
    const struct dc_store_type *type = c->store->type;

    drop_entries(c);
    dc_err_clear(&c->err);
    c->more = false;
    c->directory = c->directory ? c->directory : "";
    c->name = c->name ? c->name : "";
    c->version = c->version ? c->version : "";
    c->finished = check_call(c, &c->err) != 0;
    if (c->finished)
        return;
    if (type->start) {
        type->start(c);
        return;
    }
    (void)type->run[c->op](c, &c->err);
    c->finished = true;
}

void dc_store_end(struct dc_store_call *c)
{
    drop_entries(c);
    if (c->private_data)
        c->store->type->end(c);
    c->private_data = NULL;
}

bool dc_store_track_oldest_version(const struct dc_store_call *c, struct dc_object *oldest)
{
    bool is_passed = false;

    for (size_t i = 0; i < c->n_entries; i++) {
        if (strcmp(c->entries[i].name, c->name) != 0)
            is_passed = true;
        else if (c->entries[i].kind == DC_OBJECT_DATA)
            *oldest = c->entries[i];
    }
    oldest->name = NULL;
    return is_passed || !c->more;
}

/* --- Blocking calls --- */

int dc_store_step(struct dc_store *s, bool waits, struct dc_err *err)
{
    if (s->access.loop && dc_loop_step(s->access.loop, waits ? -1 : 0, err) != 0)
        return -1;
    return s->access.stopped(s->access.arg) ? dc_fail(err, DC_CANCELLED, 0, "interrupted") : 0;
}

/* Runs the loop at least once, so that work on a synchronous store can also be cancelled. */
static int run_page(struct dc_store_call *c, struct dc_err *err)
{
    dc_store_start(c);
    do {
        if (dc_store_step(c->store, !c->finished, err) != 0)
            return -1;
    } while (!c->finished);
    *err = c->err;
    return err->kind == DC_OK ? 0 : -1;
}

int dc_store_run(struct dc_store_call *c, dc_object_fn *each, void *arg, struct dc_err *err)
{
    int rc;

    do {
        rc = run_page(c, err);
        for (size_t i = 0; rc == 0 && each && i < c->n_entries; i++)
            rc = each(arg, &c->entries[i], err);
    } while (rc == 0 && c->more);
    dc_store_end(c);
    return rc;
}

void dc_store_run_cleanup(struct dc_store_call *c)
{
    const uint64_t until_ms = dc_clock_ms() + CLEANUP_TIMEOUT_MS;
    struct dc_err ignored = {0};

    c->no_retry = true;
    dc_store_start(c);
    for (uint64_t ms; !c->finished && ignored.kind == DC_OK && (ms = dc_clock_ms()) < until_ms;)
        (void)dc_loop_step(c->store->access.loop, (int)(until_ms - ms), &ignored);
    dc_store_end(c);
}

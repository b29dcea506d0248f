// SPDX-License-Identifier: Apache-2.0
/* catalogue/prefetch.c - fetches one batch of objects at a time, and serves reads from it. */
#include "catalogue/prefetch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "store/concurrent_calls.h"

/* A batch ends with a backup, so it has room for one with hundreds of volumes. */
#define OBJECTS_USUAL (4 * DC_STORE_CONCURRENT_CALLS)
#define OBJECTS_MAX   1024u
#define BYTES_MAX     (16 * DC_MIB)

struct dc_fetched_object {
    const struct dc_listed_object *listed;
    char directory[DC_CHAIN_NAME + 2];
    struct dc_call_range range;
    struct dc_buf data;
    bool is_fetched;
};

void dc_prefetch_done(struct dc_prefetch *r)
{
    for (size_t i = 0; i < r->n; i++)
        dc_buf_free(&r->objects[i].data);
    free(r->objects);
    *r = (struct dc_prefetch){0};
}

/* --- Fetching --- */

bool dc_prefetch_is_due(const struct dc_prefetch *r)
{
    return r->n >= OBJECTS_USUAL || r->bytes >= BYTES_MAX / 2;
}

static int add_data(struct dc_call_range *range, const void *data, size_t len,
                    struct dc_err *err)
{
    struct dc_fetched_object *o = dc_container_of(range, struct dc_fetched_object, range);

    return dc_buf_add(&o->data, data, len) ? 0
                                           : dc_fail(err, DC_NO_MEMORY, 0, "text of an object");
}

void dc_prefetch_add(struct dc_prefetch *r, const struct dc_directory *d,
                     const struct dc_listed_object *o, uint64_t len)
{
    const uint64_t bytes = DC_MIN(len, o->size);

    if (!r->objects)
        r->objects = malloc(OBJECTS_MAX * sizeof *r->objects);
    if (!r->objects || r->n == OBJECTS_MAX || r->bytes + bytes > BYTES_MAX || bytes == 0 ||
        o->is_archived)
        return;
    struct dc_fetched_object *added = &r->objects[r->n++];

    /* An object that has grown since it was listed does not fit, and is read again. */
    *added = (struct dc_fetched_object){
        .listed = o, .range = {.end = len, .take = add_data}, .data = DC_BUF((size_t)bytes)};
    (void)snprintf(added->directory, sizeof added->directory, "%s/", d->name);
    r->bytes += bytes;
}

/* If the server is in trouble, the ordinary reads take over, and retry one at a time. */
static int record_result(void *is_abandoned, struct dc_store_call *c, struct dc_err *err)
{
    (void)err;
    dc_container_of(c->range, struct dc_fetched_object, range)->is_fetched =
        c->err.kind == DC_OK;
    *(bool *)is_abandoned = dc_err_retryable(c->err.kind);
    return *(bool *)is_abandoned ? -1 : 0;
}

int dc_prefetch_fetch(struct dc_prefetch *r, const struct dc_store_prefix *top,
                      struct dc_err *err)
{
    const bool is_useful = r->n > 1 && top->store->type->start && top->store->access.loop &&
                           !top->reads_oldest_version && !top->path[0];
    dc_autofree struct dc_store_call *calls = is_useful ? calloc(r->n, sizeof *calls) : NULL;
    bool is_abandoned = false;

    if (!calls)
        return 0;
    for (size_t i = 0; i < r->n; i++)
        calls[i] = (struct dc_store_call){.store = top->store,
                                          .op = DC_STORE_READ,
                                          .directory = r->objects[i].directory,
                                          .name = r->objects[i].listed->name,
                                          .range = &r->objects[i].range,
                                          .no_retry = true};
    return dc_store_run_concurrently(calls, r->n, record_result, &is_abandoned, err) == 0 ||
                   is_abandoned
               ? 0
               : -1;
}

/* --- Reading --- */

static const struct dc_fetched_object *find_fetched(const struct dc_prefetch *r,
                                                    const struct dc_listed_object *o,
                                                    uint64_t len)
{
    for (size_t i = 0; i < r->n; i++)
        if (r->objects[i].listed == o && r->objects[i].is_fetched &&
            r->objects[i].range.end == len)
            return &r->objects[i];
    return NULL;
}

int dc_prefetch_read(const struct dc_prefetch *r, const struct dc_store_prefix *f,
                     const struct dc_listed_object *o, struct dc_call_range *range,
                     struct dc_err *err)
{
    const struct dc_fetched_object *fetched =
        range->at == 0 ? find_fetched(r, o, range->end) : NULL;

    if (!fetched)
        return dc_prefix_read_range(f, o->name, NULL, range, err);
    range->total = fetched->range.total;
    memcpy(range->etag, fetched->range.etag, sizeof range->etag);
    if (range->take(range, fetched->data.data, fetched->data.len, err) != 0)
        return -1;
    range->at = fetched->data.len;
    return 0;
}

int dc_prefetch_load(const struct dc_prefetch *r, const struct dc_store_prefix *f,
                     const struct dc_directory *d, const char *name, struct dc_buf *ret,
                     struct dc_err *err)
{
    const struct dc_fetched_object *fetched =
        find_fetched(r, dc_directory_find(d, name), DC_MIB);

    if (!fetched || fetched->data.len == 0)
        return dc_prefix_load(f, name, NULL, ret, err);
    return dc_buf_add(ret, fetched->data.data, fetched->data.len)
               ? 0
               : dc_fail(err, DC_NO_MEMORY, 0, "text of an object");
}

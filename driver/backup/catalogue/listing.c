// SPDX-License-Identifier: Apache-2.0
/* catalogue/listing.c - a hash table of directories, each with a sorted array of objects. */
#include "catalogue/listing.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"

/* Makes room for one more pointer. The capacity of an array of n is the next power of two. */
static void *grow_array(void *array, size_t n)
{
    return n & (n - 1) ? array : reallocarray(array, n > 0 ? 2 * n : 1, sizeof(void *));
}

/* --- Directories --- */

void dc_listing_done(struct dc_listing *l)
{
    for (size_t i = 0; i < l->n; i++) {
        dc_directory_foreach (l->directories[i], o)
            free(o);
        free(l->directories[i]->objects);
        free(l->directories[i]);
    }
    free(l->directories);
    json_decref(l->positions);
    *l = (struct dc_listing){0};
}

struct dc_directory *dc_listing_find(const struct dc_listing *l, const char *name, size_t len)
{
    const json_t *position = json_object_getn(l->positions, name, len);

    return position ? l->directories[json_integer_value(position)] : NULL;
}

struct dc_directory *dc_listing_add(struct dc_listing *l, const char *name, size_t len)
{
    struct dc_directory *found = dc_listing_find(l, name, len);
    struct dc_directory **all = found ? NULL : grow_array(l->directories, l->n);

    if (!all)
        return found;
    l->directories = all;
    if (!l->positions)
        l->positions = json_object();
    dc_autofree struct dc_directory *d = calloc(1, sizeof *d + len + 1);
    dc_autofree struct dc_listed_object **objects = calloc(1, sizeof(void *));
    if (!d || !objects ||
        json_object_setn_new_nocheck(l->positions, name, len, json_integer((json_int_t)l->n)) !=
            0)
        return NULL;
    d->objects = dc_steal(objects);
    memcpy(d->name, name, len);
    return all[l->n++] = dc_steal(d);
}

bool dc_listing_has_directory(const struct dc_listing *l, const char *name)
{
    const struct dc_directory *d = dc_listing_find(l, name, strlen(name));

    return d && d->n > 0;
}

/* --- Objects --- */

/* Returns the number of objects that sort before the name. */
static size_t count_before(const struct dc_directory *d, const char *name)
{
    size_t low = 0;

    for (size_t high = d->n; low < high;) {
        const size_t middle = low + (high - low) / 2;

        if (strcmp(d->objects[middle]->name, name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool dc_directory_put(struct dc_directory *d, const char *name, const struct dc_object *o)
{
    const size_t i = count_before(d, name), name_size = strlen(name) + 1,
                 etag_size = strlen(o->etag) + 1;
    const size_t size = offsetof(struct dc_listed_object, name) + name_size + etag_size;
    dc_autofree struct dc_listed_object *listed = malloc(DC_MAX(size, sizeof *listed));
    struct dc_listed_object **all = grow_array(d->objects, d->n + 1);

    if (all)
        d->objects = all;
    if (!all || !listed)
        return false;
    listed->size = DC_MIN(o->size, (uint64_t)INT64_MAX);
    listed->modified_s = o->modified_ms / 1000;
    listed->is_archived = o->is_archived;
    memcpy(listed->name, name, name_size);
    memcpy(listed->name + name_size, o->etag, etag_size);
    if (i < d->n && strcmp(all[i]->name, name) == 0)
        free(all[i]);
    else
        memmove(all + i + 1, all + i, (++d->n - i) * sizeof(void *));
    all[i] = dc_steal(listed);
    return true;
}

const struct dc_listed_object *dc_directory_find(const struct dc_directory *d, const char *name)
{
    const size_t i = d ? count_before(d, name) : 0;

    return d && i < d->n && strcmp(d->objects[i]->name, name) == 0 ? d->objects[i] : NULL;
}

const char *dc_listed_object_etag(const struct dc_listed_object *o)
{
    return o->name + strlen(o->name) + 1;
}

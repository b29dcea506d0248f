// SPDX-License-Identifier: Apache-2.0
/*
 * push/ownership/owned_versions.c - locks or permanently deletes the object versions written by
 * a prefix's owner.
 */
#include "push/ownership/owned_versions.h"

#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "push/ownership/object_lock.h"

/* Versions to delete between listings. A listing cannot be continued from a deleted version. */
#define BATCH 32u

struct protection_search {
    const struct dc_own_versions *of;
    struct dc_protection found;
};

static bool is_own_data(const struct dc_own_versions *of, const struct dc_object *v)
{
    return v->kind == DC_OBJECT_DATA && v->modified_ms >= of->since_ms &&
           of->is_own(of->arg, v->name);
}

static int record_protection(void *arg, const struct dc_object *v, struct dc_err *err)
{
    struct protection_search *s = arg;
    struct dc_store_call hold =
        DC_PREFIX_CALL(s->of->prefix, GET_HOLD, v->name, .version = v->version);
    struct dc_object_lock lock;

    if (!is_own_data(s->of, v))
        return 0;
    if (dc_lock_read(s->of->prefix, v->name, v->version, &lock, err) != 0)
        return -1;
    if (lock.until_s >= dc_store_now(hold.store))
        s->found.until_s = DC_MAX(s->found.until_s, lock.until_s);
    if (dc_store_run(&hold, NULL, NULL, err) != 0 && err->kind != DC_DENIED)
        return -1;
    s->found.is_held |= hold.has_legal_hold;
    s->found.may_be_held |= err->kind == DC_DENIED;
    dc_err_clear(err);
    return 0;
}

int dc_own_versions_protection(const struct dc_own_versions *v, const char *filter,
                               struct dc_protection *ret, struct dc_err *err)
{
    struct protection_search s = {.of = v};

    if (dc_prefix_list_versions(v->prefix, filter, record_protection, &s, err) != 0)
        return -1;
    *ret = s.found;
    return 0;
}

static int extend_lock(void *arg, const struct dc_object *v, struct dc_err *err)
{
    const struct dc_own_versions *of = ((const struct protection_search *)arg)->of;

    return is_own_data(of, v) ? dc_lock_extend(of->prefix, v->name, v->version, err) : 0;
}

int dc_own_versions_lock(const struct dc_own_versions *v, struct dc_err *err)
{
    return dc_prefix_list_versions(v->prefix, "", extend_lock,
                                   &(struct protection_search){.of = v}, err);
}

struct batch {
    const char *name, *last;
    int64_t since_ms;
    bool takes_markers;
    bool has_data, has_last, has_foreign;
    unsigned n;
    char ids[BATCH][DC_VERSION_SIZE];
};

static int add_to_batch(void *arg, const struct dc_object *v, struct dc_err *err)
{
    struct batch *b = arg;

    (void)err;
    if (strcmp(v->name, b->name) != 0)
        return 0;
    const bool is_own = v->modified_ms >= b->since_ms;
    b->has_foreign |= !is_own && v->kind != DC_OBJECT_DELETE_MARKER;
    if (v->kind == DC_OBJECT_DELETE_MARKER ? !b->takes_markers : !is_own)
        return 0;
    b->has_data |= v->kind != DC_OBJECT_DELETE_MARKER;
    if (strcmp(v->version, b->last) == 0)
        b->has_last = true;
    else if (b->n < BATCH)
        memcpy(b->ids[b->n++], v->version, DC_VERSION_SIZE);
    return 0;
}

int dc_own_versions_remove(const struct dc_own_versions *v, const char *name, const char *last,
                           bool *ret_had, struct dc_err *err)
{
    char before[DC_VERSION_SIZE] = "";

    *ret_had = false;
    for (bool markers = false;;) {
        struct batch b = {
            .name = name, .last = last, .since_ms = v->since_ms, .takes_markers = markers};

        if (dc_prefix_list_versions(v->prefix, name, add_to_batch, &b, err) != 0)
            return -1;
        *ret_had |= b.has_data;
        /* Keep delete markers that hide another owner's version. */
        if (b.n == 0 && !markers && !b.has_foreign) {
            markers = true;
            continue;
        }
        if (b.n == 0 && b.has_last)
            memcpy(b.ids[b.n++], last, strlen(last) + 1);
        if (b.n == 0)
            return 0;
        if (strcmp(before, b.ids[0]) == 0)
            return dc_fail(err, DC_REMOTE, 0,
                           "%s: the store still lists a version that was deleted",
                           dc_prefix_object_path(v->prefix, name));
        memcpy(before, b.ids[0], sizeof before);
        for (unsigned i = 0; i < b.n; i++)
            if (dc_store_run(&DC_PREFIX_CALL(v->prefix, DELETE, name, .version = b.ids[i]),
                             NULL, NULL, err) != 0)
                return -1;
    }
}

// SPDX-License-Identifier: Apache-2.0
/* push/ownership/object_removal.c - runs each step of a deletion for all objects at once. */
#include "push/ownership/object_removal.h"

#include <stdlib.h>
#include <string.h>

#include "base/text/text.h"
#include "chain/backup_names.h"
#include "decant/cleanup.h"
#include "push/ownership/owner_marker.h"
#include "push/resumable_upload.h"
#include "store/concurrent_calls.h"

enum step { DELETE_INDEXES, DELETE_OTHERS, LIST_UPLOADS, STEPS };

struct marked_object {
    char name[DC_OWNER_TEXT];
    bool may_have_uploads;
};

bool dc_uses_multipart_upload(const char *name)
{
    return !dc_backup_is_manifests(name) && !dc_ends_with(name, DC_CHAIN_ENDING) &&
           !dc_ends_with(name, DC_BACKUP_ETAGS);
}

static bool belongs_to_step(const char *name, enum step step)
{
    if (!dc_prefix_is_plain_name(name) || dc_backup_is_manifests(name))
        return false;
    if (step == LIST_UPLOADS)
        return dc_uses_multipart_upload(name);
    return dc_ends_with(name, DC_CHAIN_ENDING) == (step == DELETE_INDEXES);
}

/* A store may refuse to list uploads, which does not keep a backup from being deleted. */
static int record_result(void *objects, struct dc_store_call *c, struct dc_err *err)
{
    struct marked_object *o = objects;

    *err = c->err;
    if (c->op == DC_STORE_DELETE)
        return err->kind == DC_OK ? 0 : -1;
    while (c->n_entries > 0 && o->name != c->name)
        o++;
    o->may_have_uploads |= c->n_entries > 0;
    return dc_upload_ignore_refusal(err);
}

int dc_remove_volume_objects(const struct dc_store_prefix *f, const char *marker,
                             struct dc_err *err)
{
    size_t n = 0;

    for (const char *at = marker; (at = strstr(at, DC_MARKER_OBJECT)); at++)
        n++;
    dc_autofree struct marked_object *objects = calloc(n + 1, sizeof *objects);
    dc_autofree struct dc_store_call *calls = calloc(n + 1, sizeof *calls);

    if (!objects || !calls)
        return dc_fail(err, DC_NO_MEMORY, 0, "ownership marker");
    n = 0;
    for (const char *at = marker; (at = strstr(at, DC_MARKER_OBJECT)); at++)
        dc_marker_get_value(at, DC_MARKER_OBJECT, objects[n++].name, sizeof objects->name);
    for (enum step step = DELETE_INDEXES; step < STEPS; step++) {
        size_t n_calls = 0;

        for (size_t i = 0; i < n; i++)
            if (belongs_to_step(objects[i].name, step))
                calls[n_calls++] = step == LIST_UPLOADS
                                       ? DC_PREFIX_CALL(f, LIST_UPLOADS, objects[i].name)
                                       : DC_PREFIX_CALL(f, DELETE, objects[i].name);
        if (dc_store_run_concurrently(calls, n_calls, record_result, objects, err) != 0)
            return -1;
    }
    for (size_t i = 0; i < n; i++)
        if (objects[i].may_have_uploads &&
            dc_resumable_upload_abort_all(f, objects[i].name, err) != 0)
            return -1;
    return 0;
}

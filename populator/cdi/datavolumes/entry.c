// SPDX-License-Identifier: Apache-2.0
/* datavolumes/entry.c - see entry.h. */
#include "datavolumes/entry.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/num.h"

struct dc_dv_entry *dc_dv_entry_find(const struct dc_key_list *all, const char *uid)
{
    struct dc_key_item *item = dc_key_list_find(all, uid);

    return item ? dc_container_of(item, struct dc_dv_entry, in_list) : NULL;
}

struct dc_dv_entry *dc_dv_entry_get(struct dc_key_list *all, const char *uid)
{
    struct dc_dv_entry *e = dc_dv_entry_find(all, uid);

    if (e)
        return e;
    e = calloc(1, sizeof *e);
    if (!e)
        return NULL;
    (void)snprintf(e->uid, sizeof e->uid, "%s", uid);
    if (dc_key_list_add(all, &e->in_list, e->uid))
        return e;
    free(e);
    return NULL;
}

void dc_dv_entry_free(struct dc_key_list *all, struct dc_dv_entry *e)
{
    dc_kube_cancel(e->call);
    dc_key_list_remove(all, &e->in_list);
    json_decref(e->status);
    free(e);
}

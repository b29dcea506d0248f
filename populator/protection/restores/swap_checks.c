// SPDX-License-Identifier: Apache-2.0
/* restores/swap_checks.c - describes what a restore replaces for workloads/stop_checks.h. */
#include "restores/objects.h"
#include "restores/restores.h"

/* The populator may still discard a PV that has not passed its checks. */
static const json_t *find_new_volume(const struct dc_wr_objects *x,
                                     const struct dc_wr_volume *v)
{
    if (x->pv)
        return x->pv;
    return v->copy.provisioned ? x->pending_pv : NULL;
}

static bool add_volume(json_t *swap, const struct dc_wr_observation *s, size_t i)
{
    const struct dc_wr_objects *x = &s->objects[i];
    const struct dc_wr_volume *v = &s->volumes[i];

    if (v->claim.is == DC_WR_NEW_CLAIM)
        return true;
    return (v->claim.is != DC_WR_OLD ||
            dc_json_append(swap, "old", json_pack("O", x->claim))) &&
           (!x->copy || dc_json_append(swap, "copies", json_pack("O", x->copy))) &&
           dc_json_append(swap, "new", dc_wr_build_final_pvc(s->restore, x->volume)) &&
           dc_json_put(dc_json_object_at(swap, "volumes"), v->name,
                       json_pack("O?", find_new_volume(x, v)));
}

bool dc_wr_check_swap(struct dc_wr_observation *s)
{
    dc_autojson json_t *parts = json_object();

    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (!add_volume(parts, s, i))
            return false;
    const struct dc_swap swap = {
        json_object_get(parts, "old"), json_object_get(parts, "copies"),
        json_object_get(parts, "new"), json_object_get(parts, "volumes")};

    dc_stop_check(s->view, &s->stop, &swap, &s->observed.checks);
    return true;
}

// SPDX-License-Identifier: Apache-2.0
/*
 * restores/swap_checks.c - checks what a restore replaces: against the namespace's limit on
 * kept PVs, and with workloads/stop_checks.h.
 */
#include "restores/kept_limit.h"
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

static void append_claim(json_t *claims, const json_t *claim)
{
    (void)json_array_append_new(claims, json_pack("O", claim));
}

bool dc_wr_check_swap(struct dc_wr_observation *s)
{
    dc_autojson json_t *old_claims = json_array(), *copies = json_array();
    dc_autojson json_t *new_claims = json_array(), *volumes = json_object();
    const struct dc_swap swap = {old_claims, copies, new_claims, volumes};

    for (size_t i = 0; i < s->observed.n_volumes; i++) {
        const struct dc_wr_objects *x = &s->objects[i];
        const struct dc_wr_volume *v = &s->volumes[i];

        /* Pods that are down do not wait for an obstacle of a later group. */
        if (v->claim.is == DC_WR_NEW_CLAIM || v->turn == DC_GROUP_DONE ||
            (v->turn == DC_GROUP_LATER && s->observed.stopped))
            continue;
        if (json_array_append_new(new_claims, dc_wr_build_final_pvc(s->restore, x->volume)) !=
            0)
            return false;
        if (v->claim.is == DC_WR_OLD)
            append_claim(old_claims, x->claim);
        if (x->copy)
            append_claim(copies, x->copy);
        (void)dc_json_put(volumes, v->name, json_pack("O?", find_new_volume(x, v)));
    }
    if (!s->observed.stopped)
        dc_wr_check_kept_limit(s);
    dc_stop_check(s->view, &s->stop, &swap, &s->observed.checks);
    return true;
}

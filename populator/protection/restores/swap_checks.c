// SPDX-License-Identifier: Apache-2.0
/*
 * restores/swap_checks.c - checks what a restore replaces: against the namespace's limit on
 * kept PVs, and with workloads/stop_checks.h.
 */
#include <stdio.h>

#include "base/num.h"
#include "restores/objects.h"
#include "restores/restores.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/kept_inventory.h"

/* Returns the size of the old PVs that the restore will keep. */
static uint64_t sum_old_volumes(const struct dc_wr_observation *s)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (s->volumes[i].claim.endangers_data || s->volumes[i].claim.endangers_snapshots)
            sum += dc_json_quantity(s->objects[i].old_pv, "spec.capacity.storage");
    return sum;
}

/* Returns the size of the kept PVs that an undo puts back into use. */
static uint64_t sum_reused_volumes(const struct dc_wr_observation *s, const json_t *kept)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < s->observed.n_volumes; i++)
        sum += (uint64_t)dc_json_int(dc_json_find(kept, "name", dc_name(s->objects[i].pv)),
                                     "bytes");
    return sum;
}

/* A restore that keeps no more than it reuses passes, even in a namespace over its limit. */
static void check_kept_limit(struct dc_wr_observation *s)
{
    const char *ns = dc_namespace(s->restore);
    const char *own_limit = dc_json_annotation(s->related->namespace, DC_ANNOTATION_KEPT_LIMIT);
    const json_t *kept = dc_list_kept_volumes(s->view, ns);
    const uint64_t added = sum_old_volumes(s), reused = sum_reused_volumes(s, kept);
    const uint64_t total = dc_sum_kept_bytes(kept) - reused + added;
    uint64_t limit = s->view->config->kept_bytes_max;
    char total_text[DC_SIZE_TEXT], limit_text[DC_SIZE_TEXT];

    if (added <= reused)
        return;
    if (own_limit && !dc_parse_quantity(own_limit, &limit))
        (void)snprintf(s->observed.limit_problem, sizeof s->observed.limit_problem,
                       "the annotation " DC_ANNOTATION_KEPT_LIMIT " of namespace %s is not a "
                       "size, such as 100Gi. Ask an administrator to correct it",
                       ns);
    else if (limit > 0 && total > limit)
        (void)snprintf(s->observed.limit_problem, sizeof s->observed.limit_problem,
                       "with the replaced PVs, the namespace would keep %s, but its limit is "
                       "%s. Free the PVs that `kubectl decant status -n %s` lists, or ask an "
                       "administrator to raise the limit",
                       dc_size_text(total, total_text), dc_size_text(limit, limit_text), ns);
}

/* The populator may still discard a PV that has not passed its checks. */
static const json_t *find_new_volume(const struct dc_wr_objects *x,
                                     const struct dc_wr_volume *v)
{
    if (x->pv)
        return x->pv;
    return v->copy.provisioned ? x->pending_pv : NULL;
}

static bool append_claim(json_t *claims, const json_t *claim)
{
    return json_array_append_new(claims, json_pack("O", claim)) == 0;
}

bool dc_wr_check_swap(struct dc_wr_observation *s)
{
    dc_autojson json_t *old_claims = json_array(), *copies = json_array();
    dc_autojson json_t *new_claims = json_array(), *volumes = json_object();
    const struct dc_swap swap = {old_claims, copies, new_claims, volumes};

    for (size_t i = 0; i < s->observed.n_volumes; i++) {
        const struct dc_wr_objects *x = &s->objects[i];
        const struct dc_wr_volume *v = &s->volumes[i];

        if (v->claim.is == DC_WR_NEW_CLAIM)
            continue;
        if ((v->claim.is == DC_WR_OLD && !append_claim(old_claims, x->claim)) ||
            (x->copy && !append_claim(copies, x->copy)) ||
            json_array_append_new(new_claims, dc_wr_build_final_pvc(s->restore, x->volume)) !=
                0 ||
            !dc_json_put(volumes, v->name, json_pack("O?", find_new_volume(x, v))))
            return false;
    }
    if (!s->observed.stopped)
        check_kept_limit(s);
    dc_stop_check(s->view, &s->stop, &swap, &s->observed.checks);
    return true;
}

// SPDX-License-Identifier: Apache-2.0
/* exports/volumes.c - see volumes.h. Field names: deploy/crds/volumeexports.yaml and workloadsnapshots.yaml. */
#include "exports/volumes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"

/* NULL: not known yet. */
static const json_t *find_listed(const json_t *export, const json_t *snapshot,
                                 const char **ret_key)
{
    const json_t *servers = dc_json_at(export, "status.servers");

    *ret_key = json_array_size(servers) > 0 ? "volume" : "claimName";
    return json_array_size(servers) > 0 ? servers : dc_json_at(snapshot, "status.volumes");
}

static void describe_volume(const json_t *export, const char *name, unsigned index,
                            struct dc_ex_volume *ret)
{
    char id[DC_EX_ID_SIZE];
    bool is_claim = dc_json_text_is(export, "spec.source.kind", "PersistentVolumeClaim");

    (void)snprintf(ret->name, sizeof ret->name, "%s", name);
    if (name[0])
        (void)snprintf(ret->claim, sizeof ret->claim, "%s",
                       is_claim ? name : dc_ex_volume_id(export, index, id));
}

bool dc_ex_volumes_update(struct dc_ex_volumes *v, const json_t *export, const json_t *snapshot)
{
    const char *key = "", *source = dc_json_text_or_empty(export, "spec.source.name");
    bool several = dc_ex_is_of_workload(export);
    const json_t *listed = several ? find_listed(export, snapshot, &key) : NULL;
    unsigned n = (unsigned)DC_MAX(json_array_size(listed), 1u);

    if (v->n == n && (v->all[0].name[0] || !listed))
        return true;
    struct dc_ex_volume *all = calloc(n, sizeof *all);
    if (!all)
        return false;
    for (unsigned i = 0; i < n; i++)
        describe_volume(
            export, several ? dc_json_text_or_empty(json_array_get(listed, i), key) : source, i,
            &all[i]);
    free(v->all);
    *v = (struct dc_ex_volumes){all, n};
    return true;
}

/* --- States --- */

static json_t *keep(const json_t *borrowed)
{
    return json_incref((json_t *)(uintptr_t)borrowed);
}

struct dc_ex_state *dc_ex_states_make(const struct dc_ex_context *context,
                                      const struct dc_ex_subject *subject, unsigned n,
                                      int64_t now_s)
{
    struct dc_ex_state *all = calloc(n, sizeof *all);

    for (unsigned i = 0; all && i < n; i++) {
        struct dc_ex_state *s = &all[i];

        dc_ex_observe(context, subject, i, now_s, &s->seen);
        s->kept[0] = keep(s->seen.claim);
        s->kept[1] = keep(s->seen.volume);
        s->memory = &subject->volumes[i].memory;
        dc_ex_plan_next(&s->seen.observed, &s->plan);
    }
    return all;
}

void dc_ex_states_free(struct dc_ex_state *all, unsigned n)
{
    for (unsigned i = 0; all && i < n; i++) {
        json_decref(all[i].kept[0]);
        json_decref(all[i].kept[1]);
    }
    free(all);
}

/* --- Turns --- */

const struct dc_ex_state *dc_ex_speaker(const struct dc_ex_state *all, unsigned n)
{
    const struct dc_ex_state *other = NULL;

    for (unsigned i = 0; i < n; i++) {
        if (all[i].plan.phase == DC_EX_PENDING)
            return &all[i];
        if (all[i].plan.phase != DC_EX_READY && !other)
            other = &all[i];
    }
    return other ? other : all;
}

bool dc_ex_is_unknown(const struct dc_ex_state *all, unsigned n)
{
    bool unknown = false;

    for (unsigned i = 0; i < n; i++)
        unknown = unknown || all[i].plan.unknown;
    return unknown;
}

unsigned dc_ex_next_turn(const struct dc_ex_state *all, unsigned n, unsigned turn)
{
    bool unknown = dc_ex_is_unknown(all, n);

    while (turn < n &&
           (all[turn].plan.action == DC_EX_REST || (unknown && !all[turn].plan.unknown)))
        turn++;
    return turn;
}

int64_t dc_ex_wake(const struct dc_ex_state *all, unsigned n)
{
    int64_t first = DC_EX_NEVER;

    for (unsigned i = 0; i < n; i++)
        first = DC_MIN(first, all[i].plan.wake_s);
    return first;
}

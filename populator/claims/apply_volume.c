// SPDX-License-Identifier: Apache-2.0
/* claims/apply_volume.c - see that hidden claims have volumes that were made for them: new_volume.h. */
#include "agents/new_volume.h"
#include "claims/apply.h"

/* The watch tells what came of it. */
static void on_patched(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_action_run *run = arg;

    run->call[0] = NULL;
    if (reply->answer == DC_KUBE_DONE)
        dc_run_await(run);
    else
        dc_run_fail(run, &reply->err);
}

/* The claim from which it is copied comes before P, and is looked at while there is none. */
static int make_patch(const struct dc_action_run *run, const struct dc_observation *s,
                      const json_t **ret_object, json_t **ret, struct dc_err *err)
{
    const struct dc_observed *o = &s->observed;
    bool of_hidden = run->kind == DC_ACT_BIND_HIDDEN ? o->hidden.awaits : o->volume.foreign;
    const json_t *claim = of_hidden ? s->hidden : s->copy_source;
    const json_t *volume = of_hidden ? s->volume : s->copy_source_volume;

    if (run->kind == DC_ACT_BIND_HIDDEN) {
        *ret_object = claim;
        return dc_new_volume_bind(claim, volume, ret, err);
    }
    if (run->kind == DC_ACT_FREE_VOLUME) {
        *ret_object = s->returned;
        return dc_volume_free(s->returned, ret, err);
    }
    *ret_object = volume;
    return dc_volume_return(volume, claim, run->entry->uid, ret, err);
}

void dc_run_patch_binding(struct dc_action_run *run, const struct dc_observation *s)
{
    dc_autojson json_t *ops = NULL;
    const json_t *object = NULL;
    struct dc_err err = {0};

    if (make_patch(run, s, &object, &ops, &err) != 0) {
        dc_run_fail(run, &err);
        return;
    }
    const struct dc_kube_request request = {
        .verb = DC_KUBE_JSON_PATCH,
        .ref = {run->kind == DC_ACT_BIND_HIDDEN ? DC_KUBE_PVC : DC_KUBE_PV,
                dc_json_str(object, "metadata.namespace"), dc_json_str(object, "metadata.name"),
                NULL},
        .body = ops,
    };
    dc_run_send(run, 0, &request, on_patched);
}

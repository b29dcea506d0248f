// SPDX-License-Identifier: Apache-2.0
/* exports/drills/drill.c - sends the requests of restore tests, and handles the responses. */
#include "exports/drills/drill.h"

#include "base/text/text.h"
#include "kube/response_status.h"

/* How long to wait for the caches after a request whose result is uncertain. */
#define CACHES_S 2

/* --- Responses --- */

static void handle_found_backup(struct dc_view *v, const json_t *export,
                                struct dc_ex_drill_memory *m, struct dc_ex_bucket *bucket)
{
    const Decant__V1alpha1__FindBackupResponse *found =
        (const void *)dc_ex_get_agent_reply(v, bucket, &m->failure);
    struct dc_err err = {0};

    if (!found)
        return;
    dc_ex_forget_failure(&m->failure);
    if (!found->obstacle[0] && dc_ex_drill_read_volumes(export, found, &m->volumes, &err) == 0)
        return;
    m->is_damage = found->is_damage || err.kind == DC_CORRUPT;
    (void)dc_escape_unprintable(found->obstacle[0] ? found->obstacle : err.msg, m->obstacle,
                                sizeof m->obstacle);
}

static void handle_write_response(const struct dc_view *v, struct dc_ex_drill_memory *m)
{
    const struct dc_answer *refusal = dc_ex_find_refusal(v);

    if (v->n_answers == 0)
        return;
    if (v->answers->answer == DC_KUBE_DONE)
        dc_ex_forget_failure(&m->failure);
    else if (!refusal || refusal->answer == DC_KUBE_NOT_FOUND)
        m->failure.retry_s = dc_ex_now(v) + CACHES_S;
    else if (refusal->answer == DC_KUBE_DENIED && dc_kube_status_is_rbac_denial(refusal->body))
        dc_ex_record_failure(
            &m->failure, v, "Forbidden",
            "Decant is not allowed to create and delete Imports in this namespace. An "
            "administrator has to update the role decant-exports (with helm upgrade or kubectl "
            "apply -k), and bind it in this namespace");
    else
        dc_ex_record_failure(&m->failure, v, "Refused", refusal->err.msg);
}

bool dc_ex_drill_handle_response(struct dc_view *v, const json_t *export,
                                 struct dc_ex_drill_memory *m, struct dc_ex_bucket *bucket)
{
    if (v->step == DC_EX_STEP_DRILL_CREDENTIALS)
        dc_ex_handle_credentials_response(v, export, bucket, &m->failure);
    else if (v->step == DC_EX_STEP_DRILL_LOAD)
        handle_found_backup(v, export, m, bucket);
    else if (v->step == DC_EX_STEP_DRILL_WRITE)
        handle_write_response(v, m);
    else
        return false;
    return true;
}

/* --- Steps --- */

static void load_manifests(struct dc_ex_drill *d, struct dc_outcome *out)
{
    struct dc_ex_drill_memory *m = d->memory;
    Decant__V1alpha1__FindBackupRequest request = DECANT__V1ALPHA1__FIND_BACKUP_REQUEST__INIT;
    const struct dc_ex_object_call call = {DC_EX_STEP_DRILL_LOAD, "FindBackup", &request.base,
                                           &request.mark, d->marker};

    request.name = m->backup;
    if (d->bucket->has_credentials) {
        dc_ex_call_any_agent(d->view, d->export, d->bucket, &call, &m->failure, out);
        return;
    }
    dc_ex_read_credentials(d->view, d->export, d->bucket, &m->failure, out);
    if (out->step == DC_EX_STEP_CREDENTIALS)
        out->step = DC_EX_STEP_DRILL_CREDENTIALS;
}

/*
 * Rejected requests do not trigger the runtime's backoff, so that a full quota does not slow
 * down backups.
 */
void dc_ex_drill_act(struct dc_ex_drill *d, struct dc_outcome *out)
{
    const struct dc_ex_drill_memory *m = d->memory;
    const enum dc_ex_drill_step step = dc_ex_drill_choose_step(d);

    dc_ex_drill_set_timer(d, out);
    if (step == DC_EX_DRILL_STEP_NONE || out->n_requests > 0 || out->job)
        return;
    if (dc_ex_now(d->view) < m->failure.retry_s) {
        dc_ex_wake_at(out, d->view, m->failure.retry_s);
        return;
    }
    if (step == DC_EX_DRILL_STEP_LOAD) {
        load_manifests(d, out);
        return;
    }
    if (step == DC_EX_DRILL_STEP_DELETE)
        dc_delete(out, DC_KUBE_IMPORT, d->leftovers.import);
    else
        dc_ex_drill_create(d->view, d->export, d->name, dc_ex_drill_get_volume(d), out);
    out->step = DC_EX_STEP_DRILL_WRITE;
    out->tolerates_4xx = true;
}

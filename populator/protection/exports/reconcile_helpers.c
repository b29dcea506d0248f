// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reconcile_helpers.c - helpers shared by the export reconcilers: failures, the Ready
 * condition and timers.
 */
#include <stdio.h>

#include "base/num.h"
#include "exports/controller.h"
#include "kube/response_status.h"

#define RETRY_MIN_S 2
#define RETRY_MAX_S 60

/* --- Failures --- */

void dc_ex_record_failure(struct dc_ex_failure *f, const struct dc_view *v, const char *reason,
                          const char *text)
{
    const int64_t wait_s = RETRY_MIN_S << DC_MIN(f->count, 5u);

    f->count++;
    f->retry_s = dc_ex_now(v) + DC_MIN(wait_s, RETRY_MAX_S);
    (void)snprintf(f->reason, sizeof f->reason, "%s", reason);
    (void)snprintf(f->text, sizeof f->text, "%s", text);
}

void dc_ex_fail_step(struct dc_ex_failure *f, const struct dc_view *v, const char *reason,
                     const char *text, struct dc_outcome *out)
{
    dc_ex_record_failure(f, v, reason, text);
    dc_wake_in(out, 1);
}

void dc_ex_forget_failure(struct dc_ex_failure *f)
{
    f->reason[0] = '\0';
    f->count = 0;
}

const struct dc_answer *dc_ex_find_refusal(const struct dc_view *v)
{
    const struct dc_answer *a = v->n_answers > 0 ? v->answers : NULL;

    return a && (dc_is_refusal(v, a) || a->answer == DC_KUBE_NOT_FOUND) ? a : NULL;
}

void dc_ex_record_rejection(struct dc_ex_failure *f, struct dc_view *v, const char *what)
{
    const struct dc_answer *refusal = dc_ex_find_refusal(v);
    char text[sizeof f->text];

    if (!refusal)
        return;
    (void)snprintf(text, sizeof text,
                   "Decant is not allowed to create %s in this namespace. To allow it: kubectl "
                   "create rolebinding decant-exports -n %s --clusterrole=decant-exports "
                   "--serviceaccount=%s:decant-controller",
                   what, dc_namespace(dc_view_by_uid(v, DC_KUBE_VOLUMEEXPORT, v->key)),
                   v->config->ns);
    const bool wants_role =
        refusal->answer == DC_KUBE_DENIED && dc_kube_status_is_rbac_denial(refusal->body);
    dc_ex_record_failure(f, v, "CopyFailed", wants_role ? text : refusal->err.msg);
}

/* --- Outcomes --- */

void dc_ex_wake_at(struct dc_outcome *out, const struct dc_view *v, int64_t wake_s)
{
    if (wake_s != DC_EX_NEVER)
        dc_wake_in(out, (uint64_t)(DC_MAX(wake_s, dc_ex_now(v) + 1) * 1000 - v->wall_ms));
}

void dc_ex_set_ready(struct dc_outcome *out, const struct dc_view *v, const json_t *export,
                     bool is, enum dc_kube_event_type type, const char *reason,
                     const char *message)
{
    const json_t *before = dc_json_condition(export, "Ready");

    dc_set_condition(out, v, export, "Ready", is, reason, message);
    if (!dc_json_text_is(before, "reason", reason))
        dc_add_event(out, type, reason, "%s", message);
}

json_t *dc_ex_owned_metadata(const json_t *export, const char *name, json_t *labels)
{
    return json_pack("{ss ss so* s[o]}", "name", name, "namespace", dc_namespace(export),
                     "labels", labels, "ownerReferences",
                     dc_owner_ref(DC_KUBE_VOLUMEEXPORT, export, false));
}

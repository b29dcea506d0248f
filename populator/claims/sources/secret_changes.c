// SPDX-License-Identifier: Apache-2.0
/*
 * claims/sources/secret_changes.c - notices that a user has corrected the Secret of a failed
 * import.
 */
#include "claims/sources/secret_changes.h"

#include <stdio.h>
#include <string.h>

/*
 * The interval grows with each poll. After about 17 minutes, the import is probably unattended.
 */
#define POLL_STEP_MS       1000u
#define POLL_ATTENDED_MS   45000u
#define POLL_UNATTENDED_MS 180000u

static size_t list_required_secrets(const json_t *import,
                                    struct dc_credential_ref ret[DC_MAX_CREDENTIAL_REFS])
{
    return dc_list_source_credential_refs(json_object_get(import, "spec"), ret);
}

/* Returns false unless each of the first n answers contains its object. */
static bool hash_responses(const struct dc_view *view, size_t n, char ret[DC_VERSIONS_SIZE])
{
    ret[0] = '\0';
    for (size_t i = 0; i < n; i++) {
        if (i >= view->n_answers || view->answers[i].answer != DC_KUBE_DONE)
            return false;
        dc_add_secret_version(ret, view->answers[i].body);
    }
    return true;
}

void dc_record_secret_versions(struct dc_action_run *run)
{
    struct dc_secret_poll *poll = &run->entry->secret_poll;
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];

    *poll = (struct dc_secret_poll){0};
    (void)hash_responses(run->view, list_required_secrets(run->s->source, needs),
                         poll->versions);
}

/* Many servers answer 404 to a client that is not allowed to see a file. */
bool dc_secrets_may_fix(const json_t *import, const char *reason)
{
    const enum dc_err_kind kind = dc_err_kind_of(reason);
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];

    return (kind == DC_DENIED || kind == DC_NOT_FOUND || kind == DC_BAD_INPUT) &&
           dc_json_text_is(import, "kind", "Import") && !dc_json_is_deleting(import) &&
           !dc_source_is_single_request(json_object_get(import, "spec")) &&
           list_required_secrets(import, needs) > 0;
}

static bool poll_versions(struct dc_action_run *run, char ret[DC_VERSIONS_SIZE])
{
    struct dc_secret_poll *poll = &run->entry->secret_poll;
    const struct dc_view *view = run->view;
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];
    const size_t n = list_required_secrets(run->s->source, needs);
    const bool is_answered = view->step == DC_STEP_POLL_SECRETS;

    if (is_answered || poll->due_ms == 0) {
        poll->interval_ms = poll->interval_ms < POLL_ATTENDED_MS
                                ? poll->interval_ms + POLL_STEP_MS
                                : POLL_UNATTENDED_MS;
        poll->due_ms = view->now_ms + poll->interval_ms;
    }
    if (dc_wait_until(run->out, view, poll->due_ms))
        return is_answered && hash_responses(view, n, ret) && strcmp(ret, poll->versions) != 0;
    for (size_t i = 0; i < n; i++)
        dc_read(run->out, dc_ref_is_config_map(&needs[i]) ? DC_KUBE_CONFIGMAP : DC_KUBE_SECRET,
                run->s->source_ns, needs[i].name);
    run->out->step = DC_STEP_POLL_SECRETS;
    run->out->tolerates_4xx = true;
    return false;
}

bool dc_poll_secrets(struct dc_action_run *run)
{
    return poll_versions(run, (char[DC_VERSIONS_SIZE]){0});
}

bool dc_claim_awaits_secrets(const struct dc_observation *s, const struct dc_action *action)
{
    return action->report.phase == DC_PHASE_Failed && action->report.error &&
           !s->observed.cache.is_cache_pvc && !s->observed.source.refusal[0] &&
           dc_secrets_may_fix(s->source, action->report.reason);
}

/*
 * A restarted controller does not know which Secret versions have failed. The retry annotation
 * contains their hash, so that each set of versions is retried at most once.
 */
void dc_retry_on_secret_change(struct dc_action_run *run)
{
    char versions[DC_VERSIONS_SIZE], retry[sizeof "credentials-" + DC_VERSIONS_SIZE];

    if (!poll_versions(run, versions))
        return;
    (void)snprintf(retry, sizeof retry, "credentials-%s", versions);
    if (strcmp(retry, run->s->observed.claim.retry) == 0)
        memcpy(run->entry->secret_poll.versions, versions, sizeof versions);
    else
        dc_merge(
            run->out, DC_KUBE_PVC, run->s->claim,
            json_pack("{s{s{ss}}}", "metadata", "annotations", DC_ANNOTATION_RETRY, retry));
}

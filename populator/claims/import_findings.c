// SPDX-License-Identifier: Apache-2.0
/* claims/import_findings.c - see import_findings.h. */
#include "claims/import_findings.h"

#include <stdio.h>
#include <string.h>

#include "agents/worker.h"
#include "base/clock.h"
#include "claims/apply.h"
#include "claims/hidden_claim.h"
#include "claims/source_status.h"

/* What was found serves claims for so long, and then its status has to be there. */
#define FRESH_MS 10000u
/* A claim waits for its Import's probe at most: a server that answers does so within that. */
#define SHARE_MS 2000u

uint64_t dc_import_findings_ms(const struct dc_entry *import)
{
    const struct dc_probe_findings *p = &import->probe;
    bool over = p->state == DC_PROBE_OK ||
                (p->state == DC_PROBE_FAILED && !dc_plan_passes(p->reason, p->retryable));
    uint64_t age_ms = dc_clock_ms() - p->at_ms;

    return over && age_ms < FRESH_MS ? FRESH_MS - age_ms : 0;
}

void dc_import_findings_filled(struct dc_control *c, const struct dc_entry *claim,
                               const Decant__V1alpha1__FillStatus *status)
{
    const json_t *hidden = dc_kube_cache_by_uid(c->caches.claims, claim->fill.hidden_uid);
    struct dc_probe_findings found = {.state = DC_PROBE_OK};
    struct dc_err ignored = {0};
    dc_autojson json_t *used = NULL;

    if (!hidden || dc_hidden_claim_source(hidden, &used, &ignored) != 0)
        return;
    const json_t *import =
        dc_kube_cache_by_uid(c->caches.imports, dc_json_text_or_empty(used, "uid"));
    if (!import || !dc_source_status_is_due(import) ||
        dc_json_int(used, "generation") != dc_json_int(import, "metadata.generation"))
        return;
    if (!dc_json_text_is(import, "spec.contentType", "archive"))
        found.virtual_bytes = status->image_bytes;
    (void)snprintf(found.format, sizeof found.format, "%s", status->format);
    dc_source_status_write(c->kube, import, import, &found);
}

/* basis: "UID/generation/", of a claim's source with more behind. */
static bool has_same_spec(const struct dc_entry *import, const struct dc_entry *claim)
{
    return import->basis && claim->basis &&
           strncmp(claim->basis, import->basis, strlen(import->basis)) == 0;
}

/* Once: whoever asks again wants to know what the source is by then. */
bool dc_import_findings_share(struct dc_action_run *run)
{
    struct dc_control *c = run->control;
    struct dc_entry *e = run->entry;
    uint64_t now_ms = dc_clock_ms();
    const struct dc_entry *import =
        run->source && !e->import
            ? dc_entry_find(&c->imports, dc_json_text_or_empty(run->source, "metadata.uid"))
            : NULL;

    if (e->share_until_ms == 0)
        e->share_until_ms = now_ms + SHARE_MS;
    if (!import || !has_same_spec(import, e) || now_ms >= e->share_until_ms)
        return false;
    if (import->probe.state == DC_PROBE_OK && dc_import_findings_ms(import) > 0 &&
        dc_probe_copy(&e->probe, &import->probe)) {
        e->share_until_ms = now_ms;
        dc_run_end(run, true);
        return true;
    }
    if (!import->run || import->run->kind != DC_ACT_PROBE)
        return false;
    dc_run_free(run); /* the status that it brings wakes the claim */
    dc_control_rest(c, e, e->share_until_ms - now_ms);
    return true;
}

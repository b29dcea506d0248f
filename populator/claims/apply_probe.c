// SPDX-License-Identifier: Apache-2.0
/* claims/apply_probe.c - have an agent look at a source. */
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "claims/apply.h"
#include "claims/import_findings.h"
#include "claims/source_status.h"

#define PROBE_MS 30000u

static void probe_failed(struct dc_action_run *run, const char *reason, const char *message,
                         bool retryable)
{
    struct dc_probe_findings *p = &run->entry->probe;

    p->state = DC_PROBE_FAILED;
    p->tries++;
    p->retryable = retryable;
    p->at_ms = dc_clock_ms();
    (void)snprintf(p->reason, sizeof p->reason, "%s", reason);
    (void)dc_text_set(&p->message, message); /* else it is told without */
}

/* None of ours: whoever made the image does not say what Decant does with the claim. */
static json_t *read_labels(const Decant__V1alpha1__ProbeSourceResponse *r)
{
    json_t *labels = r->n_labels > 0 ? json_object() : NULL;

    for (size_t i = 0; labels && i < r->n_labels; i++) {
        size_t key = strcspn(r->labels[i], "=");

        if (r->labels[i][key] && strncmp(r->labels[i], DC_PREFIX, strlen(DC_PREFIX)) != 0)
            (void)json_object_setn_new(labels, r->labels[i], key,
                                       json_string(r->labels[i] + key + 1));
    }
    return labels;
}

static void on_probed(void *arg, const ProtobufCMessage *msg)
{
    const Decant__V1alpha1__ProbeSourceResponse *r =
        (const Decant__V1alpha1__ProbeSourceResponse *)msg;
    struct dc_action_run *run = arg;
    struct dc_probe_findings *p = &run->entry->probe;

    if (r->refusal) {
        probe_failed(run, r->refusal->reason[0] ? r->refusal->reason : "SourceRefused",
                     r->refusal->message, r->refusal->retryable);
        (void)snprintf(p->format, sizeof p->format, "%s", r->format);
        return;
    }
    dc_probe_forget(p);
    if (!dc_text_set(&p->validator, r->validator)) {
        /* Without it a source that changes meanwhile would go unnoticed. */
        probe_failed(run, dc_err_reason(DC_NO_MEMORY), "out of memory", true);
        return;
    }
    p->labels = read_labels(r);
    p->state = DC_PROBE_OK;
    p->at_ms = dc_clock_ms();
    p->virtual_bytes = r->virtual_bytes;
    (void)snprintf(p->format, sizeof p->format, "%s", r->format);
    (void)dc_text_set(&p->digest, r->digest);
}

static void on_probe_done(void *arg, const struct dc_err *err)
{
    struct dc_action_run *run = arg;
    struct dc_control *c = run->control;

    run->agent_call = NULL;
    if (err->kind != DC_OK)
        probe_failed(run, dc_err_reason(err->kind), err->msg, dc_call_passes(err->kind));
    if (run->source)
        dc_source_status_write(
            c->kube, run->source,
            dc_kube_cache_get(c->caches.imports, run->entry->ns, run->entry->source_name),
            &run->entry->probe);
    if (run->entry->import)
        dc_secrets_forget(&run->entry->secrets); /* nothing else needs them */
    dc_run_end(run, true);
}

void dc_run_probe(struct dc_action_run *run, const char *node)
{
    Decant__V1alpha1__ProbeSourceRequest req = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;
    const struct dc_agent_events events = {
        .message = on_probed, .done = on_probe_done, .arg = run};
    struct dc_source_message source = {0};
    struct dc_err err = {0};

    if (node != run->node)
        (void)snprintf(run->node, sizeof run->node, "%s", node);
    if (dc_import_findings_share(run) || !dc_probes_enter(run->control, run))
        return;
    if (run->entry->probe.tries > 0)
        dc_control_metrics_retry(run->control->metrics, DC_CONTROL_RETRY_PROBE);
    dc_run_source(run, &source);
    req.source = &source.source;
    req.content_type = source.content;
    req.checksum_file = (char *)(uintptr_t)dc_json_text_or_empty(run->spec, "checksumFile");
    if (!dc_run_call(run, node, "ProbeSource", &req.base, PROBE_MS, &events, &err))
        on_probe_done(run, &err);
}

// SPDX-License-Identifier: Apache-2.0
/*
 * claims/fill_status.c - see fill_status.h.
 *
 * A stream that breaks is no failure of the fill: StartFill finds it again. Only a fill that the
 * agent does not know any more (it was restarted) counts as a failed attempt.
 */
#include "claims/fill_status.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/num.h"
#include "claims/control.h"
#include "claims/import_findings.h"

/* Over how long the rate is taken. */
#define RATE_MS 2000u

static void measure_rate(struct dc_fill_findings *f, uint64_t now_ms)
{
    uint64_t passed = now_ms - f->rate_ms;

    if (f->rate_ms == 0 || f->durable_bytes < f->rate_bytes) {
        f->rate_ms = now_ms;
        f->rate_bytes = f->durable_bytes;
    } else if (passed >= RATE_MS) {
        f->rate = (f->durable_bytes - f->rate_bytes) * 1000 / passed;
        f->rate_ms = now_ms;
        f->rate_bytes = f->durable_bytes;
    }
}

/* Nothing is written until it is told again. */
static void reset_rate(struct dc_fill_findings *f)
{
    f->rate = f->rate_ms = 0;
}

/*
 * What has happened since the last telling. The first one of a fill says what an earlier controller
 * has seen already.
 */
static void count_progress(struct dc_control *c, const struct dc_fill_findings *f,
                           const Decant__V1alpha1__FillStatus *status)
{
    uint64_t pulled = status->pulled_bytes, durable = status->durable_bytes;

    if (f->state != DC_FILL_RUNNING)
        return;
    dc_control_metrics_bytes(c->metrics, pulled - DC_MIN(pulled, f->pulled_bytes),
                             durable - DC_MIN(durable, f->durable_bytes));
    if (status->phase == DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED)
        dc_control_metrics_fill_time(c->metrics, dc_clock_ms() - f->begun_ms);
}

static void take_failure(struct dc_fill_findings *f, const Decant__V1alpha1__FillError *error)
{
    const char *reason = error && error->reason[0] ? error->reason : "FillFailed";
    const char *message = error && error->message[0] ? error->message : "no reason was given";

    (void)snprintf(f->reason, sizeof f->reason, "%s", reason);
    (void)dc_text_set(&f->message, message); /* else it is told without */
    (void)dc_text_set(&f->refused_by, error ? error->refused_by : "");
    f->retryable = error && error->retryable;
    f->at_ms = dc_clock_ms();
}

static enum dc_volume_use volume_use(const Decant__V1alpha1__UploadState *u)
{
    switch ((int)(u ? u->volume : DECANT__V1ALPHA1__VOLUME_USE__IN_USE)) {
    case DECANT__V1ALPHA1__VOLUME_USE__UNUSED:
        return DC_USE_IDLE;
    case DECANT__V1ALPHA1__VOLUME_USE__NOT_YET:
        return DC_USE_NOT_YET;
    case DECANT__V1ALPHA1__VOLUME_USE__WANTED:
        return DC_USE_WANTS;
    default:
        return DC_USE_WRITES;
    }
}

static void take_upload(struct dc_fill_findings *f, const Decant__V1alpha1__UploadState *u)
{
    f->use = volume_use(u);
    f->upload_ready = u != NULL;
    f->upload_empty = u && u->offset == 0;
    (void)dc_text_set(&f->upload_problem, u && u->problem ? u->problem->message : "");
}

static void take_success(struct dc_control *c, struct dc_entry *e,
                         const Decant__V1alpha1__FillStatus *status)
{
    static const struct dc_err again = {.kind = DC_UNAVAILABLE, .msg = "out of memory"};
    struct dc_fill_findings *f = &e->fill;

    if (!dc_text_set(&f->digest, status->digest) ||
        !dc_text_set(&f->message, status->content ? status->content->left_out : "")) {
        dc_fill_trouble(e, &again); /* the agent is asked once more */
        return;
    }
    if (f->state != DC_FILL_SUCCEEDED) {
        dc_control_metrics_fill(c->metrics, "OK");
        dc_import_findings_filled(c, e, status);
    }
    f->state = DC_FILL_SUCCEEDED;
}

void dc_fill_on_status(struct dc_control *c, struct dc_entry *e,
                       const Decant__V1alpha1__FillStatus *status)
{
    struct dc_fill_findings *f = &e->fill;

    if (status->generation != f->generation || strcmp(status->fill_id, f->hidden_uid) != 0)
        return;         /* of an attempt that is over */
    f->unheard = false; /* the agent knows it by now, whatever its stream began with */
    if (f->state == DC_FILL_CANCELLED || status->change < f->change)
        return;
    f->change = status->change;
    count_progress(c, f, status);
    f->lost = 0;
    f->total_bytes = status->image_bytes;
    f->durable_bytes = status->durable_bytes;
    f->served_bytes = status->total_bytes;
    f->pulled_bytes = status->pulled_bytes;
    take_upload(f, status->upload);
    (void)dc_text_set(&f->download_waits, status->download_waits);
    dc_fill_take_checkpoint(f, status->checkpoint);
    measure_rate(f, dc_clock_ms());
    if (status->phase == DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED) {
        take_success(c, e, status);
    } else if (status->phase == DECANT__V1ALPHA1__FILL_PHASE__FAILED) {
        if (f->state != DC_FILL_FAILED) {
            take_failure(f, status->error);
            dc_control_metrics_fill(c->metrics, f->reason);
        }
        if (status->starts_over)
            dc_fill_drop_checkpoint(f);
        f->state = DC_FILL_FAILED;
        reset_rate(f);
    } else {
        f->state = DC_FILL_RUNNING;
    }
    dc_control_enqueue(c, e);
}

static bool is_contact(enum dc_err_kind kind)
{
    return kind == DC_REMOTE || kind == DC_UNAVAILABLE || kind == DC_TIMEOUT ||
           kind == DC_CANCELLED;
}

void dc_fill_trouble(struct dc_entry *e, const struct dc_err *err)
{
    struct dc_fill_findings *f = &e->fill;

    f->at_ms = dc_clock_ms();
    reset_rate(f);
    (void)dc_text_set(&f->message, err->msg);
    if (is_contact(err->kind)) {
        f->state = DC_FILL_UNKNOWN;
        f->lost++;
        return;
    }
    f->state = DC_FILL_FAILED;
    f->retryable = dc_call_passes(err->kind);
    (void)snprintf(f->reason, sizeof f->reason, "%s", dc_err_reason(err->kind));
}

void dc_fill_restarted(struct dc_control *c, struct dc_entry *e)
{
    struct dc_fill_findings *f = &e->fill;

    if (f->state != DC_FILL_RUNNING)
        return;
    f->state = DC_FILL_FAILED;
    f->retryable = true;
    f->at_ms = dc_clock_ms();
    reset_rate(f);
    (void)snprintf(f->reason, sizeof f->reason, "AgentRestarted");
    (void)dc_text_set(
        &f->message,
        "the decant-node agent was restarted during the fill, which goes on where it was");
    dc_control_enqueue(c, e);
}

// SPDX-License-Identifier: Apache-2.0
/*
 * observe/backlog.c - detects backlogs and bursts of PVCs, and schedules the postponed
 * cleanups.
 */
#include "observe/backlog.h"

#include "base/num.h"

/* --- A backlog --- */

bool dc_backlog_is_routine(const struct dc_report *report)
{
    bool quiet = report->event == DC_EVENT_NONE || report->event == DC_EVENT_TRANSIENT;

    return quiet && report->phase != DC_PHASE_NONE && report->phase != DC_PHASE_Filling &&
           report->phase != DC_PHASE_Succeeded && report->phase != DC_PHASE_Failed;
}

static void set_waiting(struct dc_backlog *backlog, struct dc_backlog_claim *claim,
                        enum dc_phase phase)
{
    backlog->waiting -= claim->waits_in != DC_PHASE_NONE;
    backlog->waiting += phase != DC_PHASE_NONE;
    claim->waits_in = phase;
}

void dc_backlog_update(struct dc_backlog *backlog, struct dc_backlog_claim *claim,
                       const struct dc_report *report, uint64_t now_ms)
{
    enum dc_phase phase = dc_backlog_is_routine(report) ? report->phase : DC_PHASE_NONE;

    if (report->phase == DC_PHASE_NONE || phase == claim->waits_in)
        return;
    set_waiting(backlog, claim, phase);
    if (backlog->waiting >= DC_BACKLOG_THRESHOLD)
        backlog->until_ms = now_ms + DC_BACKLOG_PAUSE_MS;
}

void dc_backlog_forget(struct dc_backlog *backlog, struct dc_backlog_claim *claim)
{
    set_waiting(backlog, claim, DC_PHASE_NONE);
    backlog->running_cleanups -= claim->tidy == DC_TIDY_RUNS;
    if (claim->tidy == DC_TIDY_WAITS)
        TAILQ_REMOVE(&backlog->postponed, claim, link);
    claim->tidy = DC_TIDY_UNASKED;
}

bool dc_backlog_is_active(const struct dc_backlog *backlog, uint64_t now_ms)
{
    return now_ms < backlog->until_ms;
}

uint64_t dc_backlog_deferred_ms(const struct dc_backlog_claim *claim, uint64_t now_ms)
{
    return claim->tidy == DC_TIDY_UNASKED ? 0 : now_ms - claim->since_ms;
}

uint64_t dc_backlog_defer(struct dc_backlog *backlog, struct dc_backlog_claim *claim,
                          uint64_t now_ms)
{
    if (claim->tidy == DC_TIDY_UNASKED && dc_backlog_is_active(backlog, now_ms)) {
        if (TAILQ_EMPTY(&backlog->postponed)) /* A zeroed list head is not a valid TAILQ yet. */
            TAILQ_INIT(&backlog->postponed);
        TAILQ_INSERT_TAIL(&backlog->postponed, claim, link);
        claim->tidy = DC_TIDY_WAITS;
        claim->since_ms = now_ms;
    }
    if (claim->tidy != DC_TIDY_WAITS)
        return 0;
    return DC_BACKLOG_MAX_DELAY_MS -
           DC_MIN(dc_backlog_deferred_ms(claim, now_ms), DC_BACKLOG_MAX_DELAY_MS);
}

struct dc_backlog_claim *dc_backlog_take(struct dc_backlog *backlog, uint64_t now_ms)
{
    if (dc_backlog_wait_ms(backlog, now_ms) > 0)
        return NULL;
    backlog->running_cleanups++;
    struct dc_backlog_claim *claim = TAILQ_FIRST(&backlog->postponed);
    TAILQ_REMOVE(&backlog->postponed, claim, link);
    claim->tidy = DC_TIDY_RUNS;
    return claim;
}

uint64_t dc_backlog_wait_ms(const struct dc_backlog *backlog, uint64_t now_ms)
{
    if (TAILQ_EMPTY(&backlog->postponed) || backlog->running_cleanups >= DC_BACKLOG_THRESHOLD)
        return UINT64_MAX;
    return backlog->until_ms - DC_MIN(now_ms, backlog->until_ms);
}

/* --- A burst --- */

/* The number of PVCs that makes a burst. */
#define BURST_THRESHOLD 8

static bool has_burst_ended(const struct dc_burst *burst, uint64_t now_ms)
{
    return now_ms - burst->last_ms >= DC_BURST_PAUSE_MS;
}

void dc_burst_add_arrival(struct dc_burst *burst, uint64_t now_ms)
{
    burst->count = has_burst_ended(burst, now_ms) ? 1 : burst->count + 1;
    burst->last_ms = now_ms;
}

bool dc_burst_must_wait(const struct dc_burst *burst, uint64_t now_ms, uint64_t most_ms,
                        uint64_t *since_ms)
{
    if (has_burst_ended(burst, now_ms) || burst->count < BURST_THRESHOLD)
        return false;
    if (*since_ms == 0)
        *since_ms = now_ms;
    return now_ms - *since_ms < most_ms;
}

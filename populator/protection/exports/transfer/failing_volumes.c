// SPDX-License-Identifier: Apache-2.0
/* exports/transfer/failing_volumes.c - decides when a volume is paused or skipped. Pure. */
#include "exports/transfer/failing_volumes.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "base/text/text_list.h"
#include "exports/transfer/bucket_calls.h"
#include "schedules/push_waits.h"

/* Well below the hour after which a schedule abandons the whole backup. */
#define FAILING_S 900
/* The same while other volumes wait for the quota that the failing one uses. */
#define BLOCKING_S 300
/*
 * A volume is skipped only if it still fails this long after the last one was stored. The cause
 * may have been the same for all of them, and retries are up to a minute apart.
 */
#define LAST_CHANCE_S 120
/* Some drivers take very long to attach a volume, without any error. */
#define ATTACHING_S 10800
/* How long the quota stays free before the paused volumes are tried again. */
#define PAUSE_S 300

static bool is_finished(const struct dc_ex_volume *volume)
{
    return volume->observed.stored_s > 0 || volume->observed.is_skipped;
}

/* --- Tracking a failure --- */

static enum dc_ex_culprit find_culprit(const struct dc_ex_volume *volume,
                                       const struct dc_ex_pushing *p)
{
    /* Problems that would affect any volume. */
    static const char *const common[] = {"AccessDenied",
                                         "DestinationNotFound",
                                         "DestinationUnreachable",
                                         "NetworkPolicyDenied",
                                         DC_EX_PREFIX_TAKEN,
                                         DC_EX_QUEUE_STALLED,
                                         DC_EX_WAITING_FOR_DESTINATION};
    const struct dc_ex_plan *plan = &volume->plan;

    if (volume->delay == DC_EX_SLOW_ATTACH)
        return volume->observed.now_s - volume->memory->attaching_s >= ATTACHING_S
                   ? DC_EX_BAD_VOLUME
                   : DC_EX_NO_CULPRIT;
    if (volume->delay != DC_EX_BLOCKED &&
        (plan->phase != DC_EX_PENDING || strcmp(plan->reason, "Starting") == 0 ||
         strcmp(plan->reason, "Copying") == 0))
        return DC_EX_NO_CULPRIT;
    return p->has_bucket_failed || dc_strings_contain(common, DC_LEN(common), plan->reason)
               ? DC_EX_BAD_DESTINATION
               : DC_EX_BAD_VOLUME;
}

static uint64_t get_position(const struct dc_ex_memory *m)
{
    return m->listed_files + m->transfer.read_bytes;
}

/* Reading again up to the same bad block is no progress. */
static bool has_progressed(const struct dc_ex_volume *volume)
{
    return get_position(volume->memory) > volume->memory->trouble.furthest ||
           volume->plan.deferral == DC_EX_AWAITS_QUOTA ||
           (volume->observed.exists && strcmp(volume->plan.reason, "Copying") == 0);
}

/*
 * Whether there is nothing to retry: the snapshot cannot be restored at all, or the reader pod
 * of a live backup has refused the volume.
 */
static bool is_unsupported(const struct dc_ex_volume *volume)
{
    const struct dc_ex_observed *o = &volume->observed;

    if (volume->live_uid && strcmp(o->failure, "Unsupported") == 0)
        return true;
    return !o->exists && strcmp(o->obstacle, "Unsupported") == 0;
}

static int64_t get_failure_timeout(const struct dc_ex_volume *volume, bool blocks_others)
{
    /* The first two states begin only after hours. */
    if (volume->delay == DC_EX_SLOW_ATTACH || volume->observed.copy_is_late ||
        is_unsupported(volume))
        return 0;
    return blocks_others ? BLOCKING_S : FAILING_S;
}

static void forget_trouble(struct dc_ex_trouble *t)
{
    *t = (struct dc_ex_trouble){.furthest = t->furthest};
}

/*
 * The volume's failures and the destination's are timed separately, so that neither a long
 * outage makes the volume look unreadable, nor short ones hide that it is.
 */
static void update_timers(const struct dc_ex_volume *volume, enum dc_ex_culprit culprit)
{
    const uint64_t read_bytes = volume->memory->transfer.read_bytes;
    const int64_t now_s = volume->observed.now_s;
    struct dc_ex_trouble *t = &volume->memory->trouble;

    if (has_progressed(volume))
        forget_trouble(t);
    if (t->is_in_outage && t->since_s[DC_EX_BAD_VOLUME] > 0)
        t->since_s[DC_EX_BAD_VOLUME] += now_s - t->last_s;
    t->is_in_outage = culprit == DC_EX_BAD_DESTINATION;
    if (culprit == DC_EX_BAD_VOLUME || read_bytes > t->read_bytes)
        t->since_s[DC_EX_BAD_DESTINATION] = 0;
    if (t->since_s[culprit] == 0)
        t->since_s[culprit] = now_s;
    t->read_bytes = read_bytes;
    t->furthest = DC_MAX(t->furthest, get_position(volume->memory));
}

static void track_trouble(struct dc_ex_volume *volume, const struct dc_ex_pushing *p,
                          bool is_quota_awaited)
{
    const enum dc_ex_culprit culprit = find_culprit(volume, p);
    const struct dc_ex_observed *o = &volume->observed;
    struct dc_ex_trouble *t = &volume->memory->trouble;

    update_timers(volume, culprit);
    if (!culprit)
        return;
    t->culprit = culprit;
    t->last_s = o->now_s;
    (void)snprintf(t->reason, sizeof t->reason, "%s", volume->plan.reason);
    (void)dc_escape_unprintable(volume->plan.message, t->text, sizeof t->text);
    const bool can_pause =
        o->room != DC_QUOTA_UNLIMITED && o->has_own_copy && p->can_copy_again;
    const int64_t due_s =
        t->since_s[culprit] + get_failure_timeout(volume, can_pause && is_quota_awaited);

    t->is_overdue = o->now_s >= due_s;
    t->is_paused = t->is_overdue && can_pause;
    if (!t->is_overdue)
        volume->plan.wake_s = DC_MIN(volume->plan.wake_s, due_s);
}

/* --- The decision --- */

static bool is_unreadable(const struct dc_ex_trouble *t)
{
    return t->is_overdue && t->culprit == DC_EX_BAD_VOLUME;
}

/* What is known about all volumes. Times are 0 if there is no such volume. */
struct outlook {
    bool has_hope; /* An unfinished volume may be readable. */
    int64_t last_stored_s, last_pause_s;
};

static void skip_volume(struct dc_ex_volume *volume)
{
    volume->observed.is_skipped = true;
    dc_ex_plan_cleanup(&volume->observed, &volume->plan);
}

static void decide_about_volume(struct dc_ex_volume *volume, const struct outlook *all)
{
    struct dc_ex_trouble *t = &volume->memory->trouble;
    const struct dc_ex_observed *o = &volume->observed;
    struct dc_ex_plan *plan = &volume->plan;
    const int64_t last_chance_s = all->last_stored_s + LAST_CHANCE_S;

    if (!all->has_hope && all->last_stored_s > 0) {
        if (t->last_s >= last_chance_s || is_unsupported(volume)) {
            skip_volume(volume);
            return;
        }
        if (o->now_s < last_chance_s)
            plan->wake_s = DC_MIN(plan->wake_s, last_chance_s);
    }
    /* The quota goes to the other volumes first. */
    const int64_t resume_s =
        is_unreadable(t) && all->has_hope ? DC_EX_NEVER : all->last_pause_s + PAUSE_S;

    if (t->is_paused && o->now_s >= resume_s) {
        forget_trouble(t);
    } else if (t->is_paused) {
        dc_ex_plan_cleanup(o, plan);
        dc_ex_plan_report(plan, DC_EX_PENDING, t->reason, "%s", t->text);
        plan->wake_s = resume_s;
    }
    if (is_unreadable(t))
        plan->deferral = DC_EX_KEEPS_FAILING;
}

void dc_ex_handle_failing_volumes(struct dc_ex_export *x, const struct dc_ex_pushing *p)
{
    struct dc_ex_volume *const end = x->volumes + x->n;
    struct outlook all = {0};
    bool is_quota_awaited = false;

    for (const struct dc_ex_volume *volume = x->volumes; volume < end; volume++) {
        is_quota_awaited |= volume->plan.deferral == DC_EX_AWAITS_QUOTA;
        all.last_stored_s = DC_MAX(all.last_stored_s, volume->observed.stored_s);
    }
    for (struct dc_ex_volume *volume = x->volumes; volume < end; volume++) {
        const struct dc_ex_trouble *t = &volume->memory->trouble;

        if (is_finished(volume))
            continue;
        if (!t->is_paused)
            track_trouble(volume, p, is_quota_awaited);
        all.has_hope |= !is_unreadable(t);
        if (t->is_paused)
            all.last_pause_s = DC_MAX(all.last_pause_s, t->last_s);
    }
    for (struct dc_ex_volume *volume = x->volumes; volume < end; volume++)
        if (!is_finished(volume))
            decide_about_volume(volume, &all);
}

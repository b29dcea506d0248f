// SPDX-License-Identifier: Apache-2.0
/*
 * importcrons/plan.c - decides when a DataImportCron polls, which images it creates, publishes
 * and deletes, and its conditions.
 */
#include "importcrons/plan.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "importcrons/retention.h"

/* Polls are jittered by up to a tenth of the schedule's interval, but no more than this. */
#define SPREAD_S 60
/* A poll without a result is restarted after this time, or when the next one is due. */
#define POLL_TIMEOUT_S 600
/* The extra time that a shared poll's owner gets to restart it, before we start our own. */
#define SHARED_POLL_GRACE_S 30
/*
 * A poll that is overdue by this long is reported as failed, regardless of schedule or cause.
 */
#define OVERDUE_S 3600
/* The minimum time between polls if the source changes before its version is imported. */
#define REPOLL_S 60

/* --- Polls --- */

static bool is_version_unavailable(const struct dc_ic_observed *o)
{
    return o->has_image && o->image.obstacle == DC_IC_SOURCE_CHANGED;
}

static int64_t get_next_poll_time(const struct dc_ic_observed *o, int64_t after_s)
{
    int64_t next = dc_schedule_next(&o->schedule, after_s);

    return next == DC_SCHEDULE_NEVER
               ? next
               : next + DC_MIN((next - after_s) / 10, SPREAD_S) * o->spread / 1000;
}

int64_t dc_ic_poll_due(const struct dc_ic_observed *o)
{
    int64_t next;

    if (o->follows_claim || o->image_stream)
        return DC_SCHEDULE_NEVER;
    if (o->last_poll_s == 0 || !o->digest[0])
        return 0;
    next = get_next_poll_time(o, o->last_poll_s);
    if (is_version_unavailable(o) && o->digest_was_polled)
        next = DC_MIN(next, o->last_poll_s + REPOLL_S);
    return o->asked_s >= o->last_poll_s && o->asked_s < next ? o->asked_s : next;
}

/*
 * Returns true if the annotations have the poll's digest, and either the next poll's time or a
 * newer request for one.
 */
static bool is_poll_recorded(const struct dc_ic_observed *o, const struct dc_ic_plan *p)
{
    int64_t next = p->next_poll_s == DC_SCHEDULE_NEVER ? 0 : p->next_poll_s;

    return strcmp(o->digest, o->poll.digest) == 0 &&
           (o->asked_s == next || o->asked_s > o->poll.begun_s);
}

/*
 * A shared poll counts only once its result is recorded. Before that, its owner may delete it,
 * and we must poll ourselves.
 */
static void plan_times(const struct dc_ic_observed *o, struct dc_ic_plan *p)
{
    bool found = o->poll.state == DC_IC_POLL_FOUND;

    p->next_poll_s = get_next_poll_time(o, found ? o->poll.begun_s : o->last_poll_s);
    p->last_poll_s =
        found && (!o->poll.shared || is_poll_recorded(o, p)) ? o->poll.begun_s : o->last_poll_s;
}

static void wake_at(struct dc_ic_plan *p, int64_t when_s)
{
    if (when_s < p->wake_s)
        p->wake_s = when_s;
}

static int64_t find_deadline(const struct dc_ic_observed *o)
{
    int64_t due = dc_ic_poll_due(o);

    if (due == 0)
        due = o->created_s > 0 ? o->created_s : DC_SCHEDULE_NEVER;
    return due == DC_SCHEDULE_NEVER ? due : due + OVERDUE_S;
}

static enum dc_ic_action plan_poll(const struct dc_ic_observed *o, struct dc_ic_plan *p)
{
    int64_t again =
        DC_MIN(o->poll.begun_s + POLL_TIMEOUT_S, get_next_poll_time(o, o->poll.begun_s));

    if (o->asked_s > o->poll.begun_s)
        again = DC_MIN(again, o->asked_s);
    if (o->poll.shared && again != DC_SCHEDULE_NEVER)
        again += SHARED_POLL_GRACE_S;
    switch (o->poll.state) {
    case DC_IC_POLL_NONE:
        wake_at(p, dc_ic_poll_due(o));
        return dc_ic_poll_due(o) <= o->now_s ? DC_IC_START_POLL : DC_IC_NO_ACTION;
    case DC_IC_POLL_RUNNING:
        wake_at(p, again);
        if (again > o->now_s)
            return DC_IC_NO_ACTION;
        return o->poll.shared ? DC_IC_START_POLL : DC_IC_END_POLL;
    case DC_IC_POLL_FOUND:
        if (!is_poll_recorded(o, p))
            return DC_IC_WRITE_DIGEST;
        return o->poll.shared ? DC_IC_NO_ACTION : DC_IC_END_POLL;
    case DC_IC_POLL_ENDING:
        if (find_deadline(o) > o->now_s)
            wake_at(p, find_deadline(o));
        break;
    }
    return DC_IC_NO_ACTION;
}

/* --- Images --- */

static bool lacks_snapshot(const struct dc_ic_observed *o)
{
    return dc_ic_is_image_complete(o) && o->wants_snapshots && !o->lacks_class &&
           !o->image.snapshot && !o->image.has_snapshot;
}

static bool is_most_recently_used(const struct dc_ic_observed *o)
{
    for (size_t i = 0; i < o->n_images; i++)
        if (strcmp(o->images[i].used, o->image.used) > 0)
            return false;
    return true;
}

static enum dc_ic_action plan_image(const struct dc_ic_observed *o)
{
    if (o->datasource.state == DC_IC_NO_DATASOURCE)
        return DC_IC_CREATE_DATASOURCE;
    if (o->digest[0] && !o->has_image && !o->name_taken)
        return DC_IC_CREATE_IMAGE;
    if (!dc_ic_is_image_complete(o) || dc_ic_is_image_current(o) ||
        o->datasource.state != DC_IC_OWN)
        return DC_IC_NO_ACTION;
    return is_most_recently_used(o) ? DC_IC_MOVE_DATASOURCE : DC_IC_TOUCH_IMAGE;
}

/* --- Conditions and events --- */

static void plan_progressing(const struct dc_ic_observed *o, struct dc_planned_condition *c)
{
    if (!o->has_image || o->image.step == DC_IC_COMPLETE)
        dc_plan_condition(c, false, "NoImport", "no import is running");
    else if (o->image.step == DC_IC_FAILED)
        dc_plan_condition(c, false, "ImportFailed", "%s", o->image.problem);
    else if (o->image.snapshot)
        dc_plan_condition(c, true, "ImportProgressing", "VolumeSnapshot %s is being taken",
                          o->image.name);
    else if (o->image.step == DC_IC_RUNNING)
        dc_plan_condition(c, true, "ImportProgressing", "DataVolume %s is being populated",
                          o->image.name);
    else
        dc_plan_condition(c, false, "ImportScheduled",
                          "DataVolume %s is waiting to be populated", o->image.name);
}

/* A single failed poll is tolerated; two in a row are reported. */
static bool is_overdue(const struct dc_ic_observed *o)
{
    int64_t first =
        o->last_poll_s > 0 ? get_next_poll_time(o, o->last_poll_s) : DC_SCHEDULE_NEVER;

    if (find_deadline(o) <= o->now_s)
        return true;
    return o->poll.problem[0] && first != DC_SCHEDULE_NEVER &&
           get_next_poll_time(o, first) <= o->now_s;
}

/*
 * Returns why the image cannot become a snapshot, or "" if nothing prevents that or none is
 * needed.
 */
static const char *explain_missing_snapshot(const struct dc_ic_observed *o)
{
    if (o->image.snapshot || !o->wants_snapshots)
        return "";
    if (o->lacks_class)
        return "its StorageClass has no VolumeSnapshotClass";
    return o->image.has_snapshot ? o->image.problem : o->refusal;
}

static bool cannot_record_version(const struct dc_ic_observed *o)
{
    return o->poll.state == DC_IC_POLL_FOUND && o->poll.problem[0] &&
           strcmp(o->digest, o->poll.digest) != 0;
}

/*
 * Reports the image as up to date, and explains if its format differs from what the
 * StorageProfile asks for.
 */
static void report_up_to_date(const struct dc_ic_observed *o, struct dc_planned_condition *c)
{
    if (o->wants_claims && o->image.snapshot)
        dc_plan_condition(
            c, true, "UpToDate",
            "%s is the latest version; it is kept as a snapshot until a DataVolume "
            "of that name has been restored from it%s%s",
            o->image.name, o->refusal[0] ? ": " : "", o->refusal);
    else
        dc_plan_condition(c, true, "UpToDate", "%s is the latest version%s%s", o->image.name,
                          explain_missing_snapshot(o)[0] ? "; it is kept as a PVC: " : "",
                          explain_missing_snapshot(o));
}

static const char *explain_missing_digest(const struct dc_ic_observed *o)
{
    if (o->poll.problem[0])
        return o->poll.problem;
    return o->follows_claim ? "the source PVC does not exist yet"
                            : "the source has not been read yet";
}

static void plan_up_to_date(const struct dc_ic_observed *o, struct dc_planned_condition *c)
{
    const char *datasource = o->datasource.name;

    if (o->datasource.state == DC_IC_OTHER_CRON)
        dc_plan_condition(
            c, false, "ErrDataSourceAlreadyManaged",
            "DataSource %s is already managed by DataImportCron %s; choose another "
            "managedDataSource",
            datasource, o->datasource.cron);
    else if (o->schedule_problem[0])
        dc_plan_condition(c, false, "InvalidSchedule", "%s", o->schedule_problem);
    else if (o->image_stream)
        dc_plan_condition(
            c, false, "UnsupportedSource",
            "spec.template.spec.source.registry.imageStream is specific to OpenShift "
            "and not supported; create the DataImportCron again with url: "
            "docker://HOST/NAME:TAG");
    else if (!o->digest[0])
        dc_plan_condition(c, false, "NoDigest", "%s", explain_missing_digest(o));
    else if (!o->has_image && o->refusal[0])
        dc_plan_condition(c, false, "Outdated", "the import cannot be created: %s", o->refusal);
    else if (!o->has_image)
        dc_plan_condition(c, false, "Outdated", "the source has a new version");
    else if (is_version_unavailable(o))
        dc_plan_condition(
            c, false, "VersionUnavailable",
            "version %s is not stored, and the source offers another version. %s", o->digest,
            o->digest_was_polled ? "Decant polls again; if the ETag or date differs for each "
                                   "request, use a checksum file"
                                 : "Set sourceDesiredDigest to the digest of a stored image");
    else if (!dc_ic_is_image_complete(o))
        dc_plan_condition(c, false, "ImportProgressing", "%s %s is not complete yet",
                          o->image.snapshot ? "VolumeSnapshot" : "DataVolume", o->image.name);
    else if (cannot_record_version(o))
        dc_plan_condition(c, false, "Outdated",
                          "the source has a new version, which cannot be recorded: %s",
                          o->poll.problem);
    else if (is_overdue(o))
        dc_plan_condition(
            c, false, "PollFailed", "%s",
            o->poll.problem[0]
                ? o->poll.problem
                : "polling the source is overdue by an hour or more; check the status of the "
                  "Import whose name is dataimportcron- followed by this object's UID");
    else if (o->datasource.refusal && o->datasource.state != DC_IC_UNMANAGED &&
             !dc_ic_is_image_current(o))
        dc_plan_condition(c, false, "Outdated",
                          "DataSource %s cannot be updated to reference %s: %s", datasource,
                          o->image.name, o->datasource.refusal);
    else if (o->datasource.state == DC_IC_UNMANAGED)
        dc_plan_condition(
            c, true, "UpToDate",
            "%s is the latest version; DataSource %s is not updated, because it has "
            "no label cdi.kubevirt.io/dataImportCron",
            o->image.name, datasource);
    else
        report_up_to_date(o, c);
}

static void plan_event(const struct dc_ic_observed *o, struct dc_ic_plan *p)
{
    p->event = p->up_to_date.message;
    if (o->datasource.state == DC_IC_OTHER_CRON || o->schedule_problem[0] || o->image_stream ||
        is_version_unavailable(o)) {
        p->warning = p->up_to_date.reason;
    } else if ((!o->has_image || lacks_snapshot(o) || o->lacks_claim) && o->refusal[0]) {
        p->warning = "ImportRefused";
    } else if (o->poll.problem[0]) {
        p->warning = "PollFailed";
        p->event = o->poll.problem;
    }
}

static void describe_refused_removal(const struct dc_ic_observed *o, struct dc_ic_plan *p)
{
    char *message = p->up_to_date.message;
    const size_t len = strlen(message);

    if (p->victim && o->removal_refusal)
        (void)snprintf(message + len, sizeof p->up_to_date.message - len,
                       "; %s cannot be deleted: %s", p->victim, o->removal_refusal);
}

void dc_ic_plan_next(const struct dc_ic_observed *o, struct dc_ic_plan *ret)
{
    *ret = (struct dc_ic_plan){.wake_s = DC_SCHEDULE_NEVER};
    plan_progressing(o, &ret->progressing);
    plan_up_to_date(o, &ret->up_to_date);
    plan_event(o, ret);
    plan_times(o, ret);
    if (o->datasource.state == DC_IC_OTHER_CRON ||
        o->datasource.state == DC_IC_DATASOURCE_UNKNOWN)
        return;
    ret->action = plan_poll(o, ret);
    if (ret->action == DC_IC_NO_ACTION ||
        (o->poll.gives_way && plan_image(o) != DC_IC_NO_ACTION))
        ret->action = plan_image(o);
    if (ret->action == DC_IC_NO_ACTION)
        ret->action = dc_ic_plan_removal(o, ret);
    describe_refused_removal(o, ret);
    if (ret->action == DC_IC_NO_ACTION && lacks_snapshot(o) && !o->name_taken)
        ret->action = DC_IC_CREATE_SNAPSHOT;
    if (ret->action == DC_IC_NO_ACTION && o->lacks_claim && !o->name_taken)
        ret->action = DC_IC_CREATE_IMAGE;
}

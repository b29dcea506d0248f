// SPDX-License-Identifier: Apache-2.0
/* exports/schedule.c - the reconciler of exports that follow a schedule. Field names: deploy/crds/volumeexports.yaml. */
#include "exports/schedule.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "exports/adoption.h"
#include "exports/application.h"
#include "exports/backups.h"
#include "exports/bucket.h"
#include "exports/drill.h"
#include "exports/drill_record.h"
#include "exports/holds.h"
#include "exports/layout.h"
#include "exports/lock.h"
#include "exports/lock_renewal.h"
#include "runtime/names.h"
#include "runtime/schedule/scheduled_snapshot.h"

/* Without progress for so long, a snapshot is given up for a later one: if it fails, and if it says nothing. */
#define FAILING_S 3600
#define SILENT_S  (24 * 3600)

/* A status that lacks a field so long after it was written has lost it; and how often it is written again then. */
#define CRD_MS       5000u
#define CRD_RETRY_MS 60000u

#define TEXT_SIZE 640

struct state {
    struct dc_ex_bucket bucket;
    struct dc_ex_failure failure;
    struct dc_ex_holds holds;

    struct dc_ex_adoption adoption;
    enum dc_ex_url url;
    char rival[DC_UID_SIZE], replaced[DC_UID_SIZE]; /* whose mark is to be taken over, or was */
    char removing[DC_SCHEDULED_NAME_SIZE], removed[DC_SCHEDULED_NAME_SIZE]; /* in the bucket */
    struct dc_ex_lock_wait locked_backup, locked_unfinished;
    struct dc_ex_renewal renewal;

    /* The last child that was seen, how far it has come, and since when. */
    char child[DC_UID_SIZE];
    int64_t progress, progress_s;

    struct dc_ex_drill_memory drill;
};

/* --- The plan --- */

__attribute__((format(printf, 4, 5))) static void report(struct dc_ex_schedule_plan *p, bool is,
                                                         const char *reason, const char *fmt,
                                                         ...)
{
    va_list args;

    p->is_good = is;
    p->reason = reason;
    va_start(args, fmt);
    (void)vsnprintf(p->message, sizeof p->message, fmt, args);
    va_end(args);
}

static void describe_lateness(const struct dc_ex_scheduled *o, struct dc_ex_schedule_plan *p)
{
    char deadline[DC_RFC3339_SIZE];

    dc_clock_rfc3339(o->deadline_s * 1000, false, deadline);
    if (o->child == DC_EX_CHILD_NONE)
        report(p, false, "Overdue",
               "a complete backup was due by %s, and the schedule has taken no snapshot for "
               "it: kubectl describe wsnap says why",
               deadline);
    else
        report(
            p, false, "Overdue",
            "a complete backup was due by %s, and snapshot %s is still being stored: kubectl "
            "get vex shows how far it is",
            deadline, o->storing);
}

static void describe_lock(const struct dc_ex_scheduled *o, struct dc_ex_schedule_plan *p)
{
    const size_t len = strlen(p->message);
    char until[DC_RFC3339_SIZE];

    dc_clock_rfc3339(o->locked_until_s * 1000, false, until);
    if (strcmp(p->reason, DC_EX_ON_SCHEDULE) == 0)
        (void)snprintf(p->message + len, sizeof p->message - len,
                       "; deleting %s waits for its lock, which ends at %s", o->locked, until);
    p->wake_s = DC_MIN(p->wake_s, o->unlock_s);
}

static void describe(const struct dc_ex_scheduled *o, bool failed,
                     struct dc_ex_schedule_plan *p)
{
    if (failed)
        report(p, false, o->failure, "%s", o->failure_text);
    else if (o->child == DC_EX_CHILD_REFUSED)
        report(p, false, DC_EX_FOLDER_TAKEN,
               "snapshot %s is left out, and the next one is tried: %s", o->storing,
               o->message);
    else if (o->child == DC_EX_CHILD_FAILS || o->child == DC_EX_CHILD_ORPHANED)
        report(p, false, "Waiting", "snapshot %s is not stored yet: %s", o->storing,
               o->message);
    else if (o->missing[0] && !o->problem[0])
        report(p, false, "Incomplete",
               "the latest backup, %s, lacks claim %s: status.excludedVolumes of that "
               "WorkloadSnapshot says what to do. Earlier backups with the claim stay",
               o->last, o->missing);
    else if (o->problem[0])
        report(p, false, o->problem, "%s", o->problem_text);
    else if (o->now_s > o->deadline_s)
        describe_lateness(o, p);
    else if (o->child == DC_EX_CHILD_WORKS)
        report(p, o->has_backup, DC_EX_ON_SCHEDULE, "snapshot %s is being stored", o->storing);
    else if (o->last[0])
        report(p, o->has_backup, DC_EX_ON_SCHEDULE, "the latest snapshot in the bucket is %s",
               o->last);
    else
        report(p, false, DC_EX_ON_SCHEDULE, "no snapshot is in the bucket yet");
}

/* From when on a child that comes no further is hopeless. */
static int64_t patience_end(const struct dc_ex_scheduled *o)
{
    return o->progress_s + (o->child == DC_EX_CHILD_FAILS ? FAILING_S : SILENT_S) + 1;
}

static bool is_hopeless(const struct dc_ex_scheduled *o)
{
    return o->child == DC_EX_CHILD_REFUSED || o->child == DC_EX_CHILD_ORPHANED ||
           o->now_s >= patience_end(o);
}

static enum dc_ex_schedule_action follow_child(const struct dc_ex_scheduled *o)
{
    bool has_later = o->next[0] && strcmp(o->next, o->storing) != 0;

    return o->child == DC_EX_CHILD_DONE || (has_later && is_hopeless(o)) ? DC_EX_SCHEDULE_END
                                                                         : DC_EX_SCHEDULE_REST;
}

/* What cannot be adopted or deleted does not keep others from being stored. */
static enum dc_ex_schedule_action choose_action(const struct dc_ex_scheduled *o)
{
    if (o->is_dormant && !o->last[0] && !o->next[0] && !o->adopts)
        return DC_EX_SCHEDULE_REST;
    if (o->url == DC_EX_URL_UNKNOWN || (o->url == DC_EX_URL_STALE && o->next[0]))
        return o->has_login ? DC_EX_SCHEDULE_RESERVE : DC_EX_SCHEDULE_LOGIN;
    if (o->adopts && !o->storing[0] && !(o->next[0] && o->failure[0]))
        return o->has_login ? DC_EX_SCHEDULE_ADOPT : DC_EX_SCHEDULE_LOGIN;
    if (o->victim[0] && !(o->next[0] && o->failure[0]))
        return o->has_login ? DC_EX_SCHEDULE_REMOVE : DC_EX_SCHEDULE_LOGIN;
    return o->next[0] ? DC_EX_SCHEDULE_STORE : DC_EX_SCHEDULE_REST;
}

void dc_ex_plan_schedule(const struct dc_ex_scheduled *o, struct dc_ex_schedule_plan *ret)
{
    const bool has_child = o->child != DC_EX_CHILD_NONE;
    enum dc_ex_schedule_action wanted = has_child ? follow_child(o) : choose_action(o);

    /* As with deleting, a mark that fails keeps no snapshot from being stored. */
    if (o->changes_hold && (wanted == DC_EX_SCHEDULE_REST || wanted == DC_EX_SCHEDULE_REMOVE ||
                            (wanted == DC_EX_SCHEDULE_STORE && !o->failure[0])))
        wanted = o->has_login ? DC_EX_SCHEDULE_HOLD : DC_EX_SCHEDULE_LOGIN;
    bool failed = wanted != DC_EX_SCHEDULE_REST && o->failure[0];

    *ret = (struct dc_ex_schedule_plan){.wake_s = DC_EX_NEVER, .storing = ""};
    /* A child that was just created may not be seen yet. */
    if (has_child || strcmp(o->storing, o->next) == 0)
        ret->storing = o->storing;
    else if (wanted == DC_EX_SCHEDULE_STORE)
        ret->storing = o->next;
    describe(o, failed, ret);
    if (o->now_s <= o->deadline_s)
        ret->wake_s = o->deadline_s + 1;
    if (o->locked && o->locked[0])
        describe_lock(o, ret);
    if (has_child && o->now_s < patience_end(o))
        ret->wake_s = DC_MIN(ret->wake_s, patience_end(o));
    if (failed && o->now_s < o->retry_s)
        ret->wake_s = DC_MIN(ret->wake_s, o->retry_s);
    else
        ret->action = wanted;
}

/* --- Observing --- */

/* NULL: there is none to follow. text: room for the message. */
static const json_t *observe_schedule(struct dc_view *v, const json_t *export,
                                      char text[DC_EX_SCHEDULE_TEXT], struct dc_ex_scheduled *o)
{
    const char *name = dc_ex_source_name(export);
    const json_t *schedule =
        dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(export), name);
    const json_t *is =
        dc_json_find(dc_json_at(schedule, "status.conditions"), "type", "Scheduled");

    o->problem = "";
    o->problem_text = text;
    o->is_dormant =
        dc_json_bool(schedule, "spec.suspend") && !dc_json_at(export, "spec.adoptFrom");
    if (!dc_json_str(schedule, "spec.schedule")) {
        o->problem = "SourceNotFound";
        (void)snprintf(text, DC_EX_SCHEDULE_TEXT, "waiting for WorkloadSnapshot %.253s: %s",
                       name,
                       schedule ? "it has no spec.schedule; create it again with one"
                                : "it does not exist; create it again, or delete this export");
        return NULL;
    }
    if (dc_json_text_is(is, "status", "False")) {
        o->problem = "SourceNotReady";
        (void)snprintf(text, DC_EX_SCHEDULE_TEXT,
                       "WorkloadSnapshot %.253s takes no complete snapshots (%.60s): %.500s",
                       name, dc_json_text_or_empty(is, "reason"),
                       dc_json_text_or_empty(is, "message"));
    }
    return schedule;
}

/* Of its snapshots that can be exported, the first that export awaits, or else the latest. NULL: none. export may be NULL. */
static const json_t *find_next(struct dc_view *v, const json_t *schedule, const json_t *export)
{
    const json_t *members = schedule ? dc_scheduled_members(v, schedule) : NULL;
    const json_t *next = NULL;

    for (size_t i = json_array_size(members); i-- > 0;) {
        const json_t *snapshot = json_array_get(members, i);

        if (dc_json_text_is(snapshot, "status.phase", "Succeeded") &&
            dc_json_bool(snapshot, "status.readyToUse") &&
            (!next || dc_scheduled_is_awaited(export, snapshot)))
            next = snapshot;
    }
    return next;
}

static enum dc_ex_child classify_child(const json_t *child, const json_t *ready,
                                       bool source_gone)
{
    if (!child)
        return DC_EX_CHILD_NONE;
    if (dc_ex_has_stored(child))
        return DC_EX_CHILD_DONE;
    if (!dc_json_text_is(child, "status.phase", "Pending") ||
        dc_json_text_is(ready, "reason", "Starting"))
        return DC_EX_CHILD_WORKS;
    if (dc_json_text_is(ready, "reason", DC_EX_FOLDER_TAKEN))
        return DC_EX_CHILD_REFUSED;
    if (source_gone)
        return DC_EX_CHILD_ORPHANED;
    return dc_json_text_is(ready, "reason", "Copying") ? DC_EX_CHILD_WORKS : DC_EX_CHILD_FAILS;
}

/* A push that begins again and again comes no further. */
static void note_child(struct state *s, const json_t *child, int64_t now_s)
{
    const int64_t progress =
        dc_json_int(child, "status.push.storedBytes") +
        strtol(dc_json_text_or_empty(child, "status.push.progress"), NULL, 10);
    const bool is_new = strcmp(s->child, dc_uid(child)) != 0;

    if (is_new) {
        (void)snprintf(s->child, sizeof s->child, "%s", dc_uid(child));
        dc_ex_forget_failure(&s->failure);
        if (s->url == DC_EX_URL_FRESH)
            s->url = DC_EX_URL_STALE;
        s->holds.n_checked = 0;
    }
    if (is_new || progress > s->progress) {
        s->progress = progress;
        s->progress_s = now_s;
    }
}

static void observe_child(struct dc_view *v, const json_t *export, const json_t *child,
                          struct dc_ex_scheduled *o)
{
    const json_t *ready = dc_json_find(dc_json_at(child, "status.conditions"), "type", "Ready");

    o->storing =
        child ? dc_ex_source_name(child) : dc_json_text_or_empty(export, "status.storing.name");
    o->child = classify_child(
        child, ready,
        child && !dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(child), o->storing));
    o->message = dc_json_text_or_empty(ready, "message");
}

/* What is locked keeps neither backups from being stored, nor the other kind of folder from being deleted. */
static void defer_victim(const struct dc_ex_lock_wait *w, struct dc_ex_scheduled *o)
{
    if (!dc_ex_lock_waits(w, o->victim, o->now_s))
        return;
    if (!o->locked || w->ask_s < o->unlock_s) {
        o->locked = o->victim;
        o->locked_until_s = w->until_s;
        o->unlock_s = w->ask_s;
    }
    o->victim = "";
}

static void observe_list(const json_t *export, const json_t *list, const json_t *newest,
                         const struct state *s, struct dc_ex_scheduled *o)
{
    const json_t *last = json_array_get(list, json_array_size(list) - 1);
    const char *missing =
        json_string_value(json_array_get(dc_json_at(last, "missingVolumes"), 0));
    const char *unfinished =
        json_string_value(json_array_get(dc_json_at(export, "status.unfinished"), 0));

    o->next =
        dc_ex_is_later(list, newest) ? dc_json_text_or_empty(newest, "metadata.name") : "";
    o->last = dc_json_text_or_empty(last, "name");
    o->missing = missing ? missing : "";
    o->victim = dc_ex_first_to_remove(export, list);
    defer_victim(&s->locked_backup, o);
    if (!o->victim[0] && unfinished && dc_ex_has_retention(export))
        o->victim = unfinished;
    defer_victim(&s->locked_unfinished, o);
    o->has_backup = dc_ex_last_backup(export, list) > 0;
}

/* After observe_schedule() and observe_list(). */
static void observe_drill(const struct dc_ex_drill *drill, struct dc_ex_scheduled *o)
{
    if (dc_ex_drill_needs(drill->status, drill->list, o->victim))
        o->victim = "";
    if (!o->problem[0] && dc_json_str(dc_json_find(drill->list, "name", o->last), "damage")) {
        o->problem = "Damaged";
        o->problem_text = "a drill has found the latest backup damaged; the next one is stored "
                          "as a whole";
    }
}

/* Whatever else is wrong: a suspended schedule must not hide it. */
static void observe_renewal(const struct dc_ex_renewal *renewal, struct dc_ex_scheduled *o)
{
    if (renewal->problem[0]) {
        o->problem = "LockNotExtended";
        o->problem_text = renewal->problem;
    }
}

/* --- The status --- */

/* NULL for "". */
static json_t *make_storing(const json_t *export, const json_t *newest, const char *name)
{
    if (!name[0])
        return NULL;
    if (dc_json_text_is(export, "status.storing.name", name))
        return json_incref(dc_json_at(export, "status.storing"));
    const json_t *snapshot = dc_json_text_is(newest, "metadata.name", name) ? newest : NULL;
    json_t *uid = dc_json_at(snapshot, "status.schedule.uid");
    return json_pack(
        "{ss so*}", "name", name, "schedule",
        uid ? json_pack("{sO sI}", "uid", uid, "number",
                        (json_int_t)dc_json_int(snapshot, "status.schedule.number"))
            : NULL);
}

static json_t *make_status(const json_t *export, const struct state *s, json_t *list,
                           int64_t deadline_s, json_t *storing)
{
    dc_autojson json_t *unfinished =
        dc_ex_unfinished_list(export, list, dc_json_text_or_empty(storing, "name"), s->removed);

    return json_pack(
        "{ss sO so* so so* sO* sO* ss*}", "phase", "Scheduled", "snapshots", list,
        "lastBackupTime", dc_ex_time_make(dc_ex_last_backup(export, list)), "backupDeadline",
        dc_ex_time_make(deadline_s), "storing", storing, "unfinished",
        json_array_size(unfinished) > 0 ? unfinished : NULL, "adoptedFrom",
        dc_json_at(export, "spec.adoptFrom") ? dc_json_at(export, "status.adoptedFrom") : NULL,
        "replacedOwner",
        s->replaced[0] ? s->replaced : dc_json_str(export, "status.replacedOwner"));
}

/* The zone stays when the schedule is deleted, as the backups do. */
static void add_to_status(const json_t *export, const json_t *schedule, bool gives_up,
                          struct dc_outcome *out)
{
    json_t *zone = schedule ? dc_json_at(schedule, "spec.timeZone")
                            : dc_json_at(export, "status.timeZone");
    json_t *given_up =
        dc_json_at(export, gives_up ? "status.storing.schedule" : "status.givenUp");

    if ((zone && json_object_set(out->status, "timeZone", zone) != 0) ||
        (given_up && json_object_set(out->status, "givenUp", given_up) != 0))
        dc_set_status(out, NULL);
}

/*
 * The API server drops the fields that its CRD does not have, and without them a schedule cannot go on. So nothing is done until
 * the stored status has one of them. True: it does not yet.
 */
static bool waits_for_crd(const struct dc_view *v, const json_t *export,
                          struct dc_ex_schedule_plan *plan, struct dc_outcome *out)
{
    if (dc_json_str(export, "status.backupDeadline"))
        return false;
    if (dc_is_overdue(out, v, "its status", CRD_MS) && !v->trouble) {
        report(
            plan, false, "Unsupported",
            "the CRD of VolumeExports is older than the controller, and nothing is stored: an "
            "administrator has to apply deploy/crds");
        dc_wake_in(out, CRD_RETRY_MS);
    }
    return true;
}

/* --- The url --- */

static const char *name_mark(const json_t *export, char ret[TEXT_SIZE])
{
    (void)snprintf(ret, TEXT_SIZE, DC_BACKUP_OWNER "-%.200s", dc_ex_source_name(export));
    return ret;
}

static void reserve_url(struct dc_view *v, const json_t *export, struct state *s,
                        struct dc_outcome *out)
{
    Decant__V1alpha1__ReserveFolderRequest request =
        DECANT__V1ALPHA1__RESERVE_FOLDER_REQUEST__INIT;
    char mark[TEXT_SIZE];

    request.replaces = s->rival;
    dc_ex_reserve(v, export, &s->bucket, export, name_mark(export, mark), &request, &s->failure,
                  out);
}

static void refuse_url(const struct dc_view *v, const json_t *export, struct state *s,
                       const char *owner_name)
{
    char mark[TEXT_SIZE], text[TEXT_SIZE];

    (void)snprintf(
        text, sizeof text,
        "another %.150s stores snapshots with the same names at this url. Create a "
        "VolumeExport with another url; or stop the other one, and delete the object "
        "%.220s there",
        owner_name[0] ? owner_name : "writer", name_mark(export, mark));
    s->url = DC_EX_URL_UNKNOWN;
    dc_ex_note_failure(&s->failure, v, DC_EX_FOLDER_TAKEN, text);
}

static void note_reservation(struct dc_view *v, const json_t *export, struct state *s)
{
    bool unknown = false; /* during an upgrade it goes on without a mark */
    const Decant__V1alpha1__ReserveFolderResponse *is = (const void *)dc_ex_note_call(
        v, &s->bucket, dc_ex_locked_until(export) > 0 ? NULL : &unknown, &s->failure);
    const bool is_own = is && strcmp(is->owner, dc_uid(export)) == 0;
    const bool was_replacing = s->rival[0] != '\0';

    if (is_own || unknown) {
        s->url = DC_EX_URL_FRESH;
        dc_ex_forget_failure(&s->failure);
    }
    if (!is)
        return;
    if (is_own && was_replacing)
        memcpy(s->replaced, s->rival, sizeof s->replaced);
    s->rival[0] = '\0';
    if (is_own)
        return;
    const json_t *rival = dc_view_by_uid(v, DC_KUBE_VOLUMEEXPORT, is->owner);
    if (!is->owner[0] || was_replacing || (rival && !dc_json_is_deleting(rival)) ||
        dc_json_text_is(export, "status.replacedOwner", is->owner))
        refuse_url(v, export, s, is->owner_name);
    else
        (void)snprintf(s->rival, sizeof s->rival, "%s", is->owner);
}

/* --- Deleting in the bucket --- */

static void remove_backup(struct dc_view *v, const json_t *export, struct state *s,
                          const char *snapshot, struct dc_outcome *out)
{
    Decant__V1alpha1__RemoveBackupRequest request =
        DECANT__V1ALPHA1__REMOVE_BACKUP_REQUEST__INIT;
    const json_t *listed =
        dc_json_find(dc_json_at(export, "status.snapshots"), "name", snapshot);
    char mark[TEXT_SIZE];
    const struct dc_ex_object_call call = {DC_EX_STEP_REMOVE, "RemoveBackup", &request.base,
                                           &request.mark, mark};

    (void)snprintf(mark, sizeof mark, "%.253s/" DC_BACKUP_OWNER, snapshot);
    (void)snprintf(s->removing, sizeof s->removing, "%s", snapshot);
    request.owner = dc_ex_borrow(dc_uid(export));
    request.unmarked = listed != NULL;
    request.unmarked_bytes = (uint64_t)dc_json_int(listed, "storedBytes");
    dc_ex_call_any_agent(v, export, &s->bucket, &call, &s->failure, out);
}

/* The status lists it until then, so that another controller deletes the rest of it. */
static void note_removal(struct dc_view *v, const json_t *export, struct state *s,
                         struct dc_outcome *out)
{
    const Decant__V1alpha1__RemoveBackupResponse *reply =
        (const void *)dc_ex_note_call(v, &s->bucket, NULL, &s->failure);

    if (!reply)
        return;
    dc_ex_forget_failure(&s->failure);
    if (reply->locked_until > 0) {
        const bool is_listed =
            dc_json_find(dc_json_at(export, "status.snapshots"), "name", s->removing);

        dc_ex_lock_wait_begin(is_listed ? &s->locked_backup : &s->locked_unfinished, v,
                              s->removing, reply->locked_until, out);
        return;
    }
    if (reply->held &&
        dc_json_find(dc_json_at(export, "status.snapshots"), "name", s->removing)) {
        dc_ex_note_foreign_hold(&s->holds, s->removing, out);
        return;
    }
    memcpy(s->removed, s->removing, sizeof s->removed);
    if (reply->kept[0] &&
        dc_json_find(dc_json_at(export, "status.snapshots"), "name", s->removed))
        dc_add_event(out, DC_KUBE_WARNING, "NotDeleted",
                     "the folder %s is outdated, but stays in the bucket, as %.200s; delete it "
                     "yourself if nobody needs it",
                     s->removed, reply->kept);
}

/* --- The reconciler --- */

static void note_answer(struct dc_view *v, const json_t *export, struct state *s,
                        struct dc_outcome *out)
{
    /* The status that went before any step does not have it any more. */
    s->removed[0] = '\0';
    if (dc_ex_drill_note_answer(v, export, &s->drill, &s->bucket) ||
        dc_ex_renewal_note_answer(v, export, &s->renewal, &s->bucket))
        return;
    if (v->step == DC_EX_STEP_LOGIN)
        dc_ex_note_login(v, export, &s->bucket, &s->failure);
    else if (v->step == DC_EX_STEP_RESERVE)
        note_reservation(v, export, s);
    else if (v->step == DC_EX_STEP_ADOPT)
        dc_ex_note_adoption(v, export, &s->adoption, &s->bucket, &s->failure, out);
    else if (v->step == DC_EX_STEP_REMOVE)
        note_removal(v, export, s, out);
    else if (v->step == DC_EX_STEP_HOLD)
        dc_ex_note_hold(v, &s->holds, &s->bucket, &s->failure);
    else if (v->answers->answer == DC_KUBE_EXISTS)
        dc_ex_note_failure(&s->failure, v, "AlreadyExists", v->answers->err.msg);
    else
        dc_ex_note_refusal(&s->failure, v, "VolumeExports");
}

static void act(struct dc_view *v, const json_t *export, const json_t *child, struct state *s,
                const char *victim, const struct dc_ex_schedule_plan *plan,
                struct dc_outcome *out)
{
    char mark[TEXT_SIZE];

    switch (plan->action) {
    case DC_EX_SCHEDULE_LOGIN:
        dc_ex_read_login(v, export, &s->bucket, &s->failure, out);
        break;
    case DC_EX_SCHEDULE_RESERVE:
        reserve_url(v, export, s, out);
        break;
    case DC_EX_SCHEDULE_ADOPT:
        dc_ex_adopt(v, export, &s->adoption, &s->bucket, name_mark(export, mark), &s->failure,
                    out);
        break;
    case DC_EX_SCHEDULE_STORE:
        /* Its base is the last backup of the stored status, which may still have one that was just deleted. */
        if (!json_equal(out->status, json_object_get(export, "status")))
            break;
        out->step = DC_EX_STEP_CHILD;
        dc_create(out, DC_KUBE_VOLUMEEXPORT, dc_ex_scheduled_make(export, plan->storing));
        break;
    case DC_EX_SCHEDULE_END:
        dc_delete(out, DC_KUBE_VOLUMEEXPORT, child);
        break;
    case DC_EX_SCHEDULE_REMOVE:
        remove_backup(v, export, s, victim, out);
        break;
    case DC_EX_SCHEDULE_HOLD:
        dc_ex_change_hold(v, export, &s->holds, &s->bucket, &s->failure, out);
        break;
    case DC_EX_SCHEDULE_REST:
        dc_ex_wake_at(out, v, plan->wake_s);
        break;
    }
}

static void follow_schedule(struct dc_view *v, const json_t *export, struct state *s,
                            struct dc_outcome *out)
{
    const json_t *child = dc_ex_find_child(v, export);
    char problem[DC_EX_SCHEDULE_TEXT] = "", mark[TEXT_SIZE];
    struct dc_ex_schedule_plan plan;

    if (child)
        note_child(s, child, dc_ex_now(v));
    struct dc_ex_scheduled o = {.now_s = dc_ex_now(v),
                                .progress_s = s->progress_s,
                                .adopts = dc_ex_wants_adoption(export, &s->adoption),
                                .has_login = s->bucket.has_login,
                                .url = s->url,
                                .failure = s->failure.reason,
                                .failure_text = s->failure.text,
                                .retry_s = s->failure.retry_s};
    const json_t *schedule = observe_schedule(v, export, problem, &o);
    const json_t *newest = find_next(v, schedule, child ? NULL : export);
    dc_autojson json_t *list = dc_ex_scheduled_list(export, child, s->removed);
    DC_AUTO(dc_ex_drill_done)
    struct dc_ex_drill drill = {.view = v,
                                .export = export,
                                .memory = &s->drill,
                                .bucket = &s->bucket,
                                .mark = name_mark(export, mark),
                                .list = list};

    dc_ex_drill_advance(&drill, out);
    if (!dc_ex_update_holds(export, &s->holds, list) || !dc_ex_note_periods(export, list) ||
        !dc_ex_renewal_advance(v, export, &s->renewal, list)) {
        (void)dc_fail(&out->failure, DC_NO_MEMORY, 0, "backups of a schedule");
        return;
    }
    o.changes_hold = dc_ex_choose_hold(export, &s->holds, list);
    observe_child(v, export, child, &o);
    observe_list(export, list, newest, s, &o);
    observe_drill(&drill, &o);
    observe_renewal(&s->renewal, &o);
    o.deadline_s = dc_ex_deadline(export, list, schedule);
    dc_ex_plan_schedule(&o, &plan);

    const bool waits = waits_for_crd(v, export, &plan, out);
    const bool usual = strcmp(plan.reason, DC_EX_ON_SCHEDULE) == 0;
    dc_set_status(out, make_status(export, s, list, o.deadline_s,
                                   make_storing(export, newest, plan.storing)));
    add_to_status(export, schedule,
                  plan.action == DC_EX_SCHEDULE_END && o.child != DC_EX_CHILD_DONE, out);
    dc_ex_set_ready(out, v, export, plan.is_good, usual ? DC_KUBE_NORMAL : DC_KUBE_WARNING,
                    plan.reason, plan.message);
    dc_ex_report_holds(v, export, list, out);
    dc_ex_drill_report(&drill, out);
    dc_ex_report_application(export, child, out);
    if (waits)
        return;
    act(v, export, child, s, o.victim, &plan, out);
    dc_ex_renewal_act(v, export, &s->renewal, &s->bucket, out);
    dc_ex_drill_act(&drill, out);
}

static void reconcile_schedule(struct dc_view *v, const json_t *export, void *state,
                               struct dc_outcome *out)
{
    struct state *s = state;

    if (!dc_ex_follows_schedule(v, export))
        return;
    if (v->step != DC_EX_STEP_NONE)
        note_answer(v, export, s, out);
    dc_ex_age_login(v, &s->bucket);
    dc_autojson json_t *adopted = dc_ex_with_adopted(export, &s->adoption);
    if (adopted)
        follow_schedule(v, adopted, s, out);
    else
        (void)dc_fail(&out->failure, DC_NO_MEMORY, 0, "backups of a schedule");
}

/* Until its source is seen, push.c has it too. */
static bool may_follow_schedule(const struct dc_runtime_config *config, const json_t *export)
{
    (void)config;
    return dc_ex_stores_workload(export) && !dc_json_str(export, "status.sourceUID") &&
           !dc_json_is_deleting(export);
}

static void clear_state(void *context, void *state)
{
    (void)context;
    dc_credentials_done(&((struct state *)state)->bucket.login);
    dc_ex_adoption_done(&((struct state *)state)->adoption);
    dc_ex_drill_memory_done(&((struct state *)state)->drill);
}

const struct dc_reconciler dc_ex_schedule_reconciler = {
    .kind = DC_KUBE_VOLUMEEXPORT,
    .selects = may_follow_schedule,
    .log_key = "export",
    .state_size = sizeof(struct state),
    .clear = clear_state,
    .reconcile = reconcile_schedule,
};

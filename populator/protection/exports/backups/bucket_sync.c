// SPDX-License-Identifier: Apache-2.0
/* exports/backups/bucket_sync.c - decides when to call SyncBackups, and handles the reply. */
#include "exports/backups/bucket_sync.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/text_list.h"
#include "exports/backups/backup_list.h"
#include "exports/backups/sync_request.h"
#include "exports/bucket_layout.h"
#include "rpc/msg.h"

/* Reading a backup takes a few requests, so a long list is read less often. */
#define PERIOD_MIN_S        3600
#define PERIOD_PER_BACKUP_S 60
/* Extra time to wait after a lock ends, because the store's clock may be behind. */
#define SPARE_S 60
/*
 * A listing does not reveal corrupt or inaccessible objects, so every backup's metadata is
 * reread at this interval.
 */
#define FULL_READ_MS (24 * 3600 * 1000u)

void dc_ex_sync_drop_answer(struct dc_ex_sync *y)
{
    protobuf_c_message_free_unpacked((ProtobufCMessage *)dc_steal(y->answer), NULL);
}

void dc_ex_sync_done(struct dc_ex_sync *y)
{
    dc_ex_sync_drop_answer(y);
    free(y->summary.data);
    json_decref(y->asked);
    json_decref(y->answered);
}

/* --- When to sync --- */

bool dc_ex_needs_sync(const json_t *export)
{
    return dc_ex_has_retention(export) || dc_json_at(export, "spec.holds") ||
           dc_json_at(export, "spec.adoptFrom");
}

/* The latest backup is kept anyway, so a job that copies it need not cause a sync. */
static json_t *list_older_copied_backups(const struct dc_ex_syncing *s)
{
    const json_t *list = dc_json_at(s->export, "status.snapshots");
    const json_t *latest = json_array_get(list, json_array_size(list) - 1);
    json_t *names = json_array(), *name;
    size_t i;

    json_array_foreach (s->copied, i, name)
        if (!json_equal(name, json_object_get(latest, "name")))
            (void)json_array_append(names, name);
    return names;
}

/*
 * Returns the values whose change triggers a sync. For drills the ID and backup name suffice,
 * because one of them changes with every result.
 */
static json_t *describe_sync_inputs(const struct dc_ex_syncing *s)
{
    return json_pack("{sb sb sb sI ss sI ss so sO*}", "expires", dc_ex_may_expire(s), "failing",
                     s->cannot_store, "refused", s->is_refused, "generation",
                     (json_int_t)dc_json_int(s->export, "metadata.generation"), "zone", s->zone,
                     "drill", (json_int_t)dc_json_int(s->drill, "id"), "read",
                     dc_json_text_or_empty(s->drill, "running.backup"), "copied",
                     list_older_copied_backups(s), "adopted",
                     dc_ex_may_adopt(s) ? dc_json_at(s->export, "spec.adoptFrom") : NULL);
}

bool dc_ex_sync_is_current(const json_t *export, const struct dc_ex_sync *y)
{
    return dc_json_int(y->answered, "generation") ==
               dc_json_int(export, "metadata.generation") &&
           !y->deletion_deferred && y->due_s > 0;
}

bool dc_ex_sync_is_due(const struct dc_ex_syncing *s)
{
    const struct dc_ex_sync *y = s->memory;
    dc_autojson json_t *occasion = describe_sync_inputs(s);
    const int64_t left_s = y->due_s - dc_ex_now(s->view);

    if (!s->owns_url && !s->is_refused &&
        json_array_size(dc_json_at(s->export, "status.snapshots")) == 0)
        return false;
    return !json_equal(occasion, y->answered) || (y->deletion_deferred && s->may_delete) ||
           left_s <= 0 ||
           left_s > DC_EX_LISTED_MAX * PERIOD_PER_BACKUP_S /* The clock was set back. */;
}

/* --- The request --- */

static void call_agent(const struct dc_ex_syncing *s, struct dc_outcome *out)
{
    DC_AUTO(dc_ex_sync_request_done) struct dc_ex_sync_request r = {0};
    dc_ex_build_sync_request(s, out->status, &r);
    Decant__V1alpha1__SyncBackupsRequest *m = &r.message;
    const struct dc_ex_object_call call = {DC_EX_STEP_SYNC, "SyncBackups", &m->base, &m->mark,
                                           s->marker};
    struct dc_ex_sync *y = s->memory;

    json_decref(y->asked);
    y->asked = describe_sync_inputs(s);
    y->due_s = 0; /* The sync stays due until a response arrives. */
    y->deletion_deferred = !s->may_delete;
    if (y->summary.len == 0 || s->view->now_ms - y->full_read_ms > FULL_READ_MS) {
        y->summary.len = 0;
        y->full_read_ms = s->view->now_ms;
    }
    m->summary = y->summary;
    dc_ex_call_any_agent(s->view, s->export, s->bucket, &call, &y->failure, out);
}

void dc_ex_sync_act(const struct dc_ex_syncing *s, struct dc_outcome *out)
{
    struct dc_ex_sync *y = s->memory;
    const int64_t now_s = dc_ex_now(s->view);

    y->deletion_deferred |= !s->may_delete;
    if (y->due_s > now_s)
        dc_ex_wake_at(out, s->view, y->due_s);
    if (!dc_ex_sync_is_due(s) || out->n_requests > 0 || out->job)
        return;
    /*
     * Reread the encryption key before every sync. Secrets are not watched, and the key
     * determines which backups count as usable.
     */
    const bool has_key =
        !dc_ex_is_encrypted(s->export) || s->view->step == DC_EX_STEP_SYNC_CREDENTIALS;
    if (y->failure.reason[0] && now_s < y->failure.retry_s)
        dc_ex_wake_at(out, s->view, y->failure.retry_s);
    else if (s->bucket->has_credentials && has_key)
        call_agent(s, out);
    else
        dc_ex_read_credentials(s->view, s->export, s->bucket, &y->failure, out);
    if (out->step == DC_EX_STEP_CREDENTIALS)
        out->step = DC_EX_STEP_SYNC_CREDENTIALS;
}

/* --- The response --- */

static void record_locked_backup(const struct dc_view *v, struct dc_ex_sync *y,
                                 struct dc_outcome *out)
{
    const Decant__V1alpha1__Backup *b = y->answer->locked;
    char until[DC_RFC3339_SIZE];

    if (!b) {
        if (!y->deletion_deferred)
            y->locked[0] = '\0';
        return;
    }
    const int64_t until_s = dc_ex_clamp_time(b->locked_until);
    dc_clock_rfc3339(until_s * 1000, false, until);
    if (y->locked_until_s != until_s || strcmp(y->locked, b->name) != 0)
        dc_add_event(out, DC_KUBE_NORMAL, "BackupLocked",
                     "backup %s is outdated, but is locked in the bucket until %s. It will be "
                     "deleted then",
                     b->name, until);
    (void)dc_escape_unprintable(b->name, y->locked, sizeof y->locked);
    y->locked_until_s = until_s;
    y->due_s = DC_MIN(y->due_s, DC_MAX(until_s, dc_ex_now(v)) + SPARE_S);
}

static void report_ownership_changes(const json_t *export, const struct dc_ex_sync *y,
                                     struct dc_outcome *out)
{
    const Decant__V1alpha1__SyncBackupsResponse *a = y->answer;

    if (a->n_disowned > 0)
        dc_add_event(out, DC_KUBE_WARNING, "NotDeleted",
                     "the prefix %.253s was not deleted, because %.200s. Delete it yourself if "
                     "nobody needs it",
                     a->disowned[0]->name, a->disowned[0]->outdated);
    if (!dc_ex_wants_adoption(export) || !json_object_get(y->answered, "adopted"))
        return;
    if (a->adopted > 0)
        dc_add_event(
            out, DC_KUBE_NORMAL, "Adopted",
            "%u earlier backups are adopted, and are kept or deleted like this export's own",
            a->adopted);
    else
        dc_add_event(
            out, DC_KUBE_WARNING, "NothingAdopted",
            "spec.adoptFrom matches no further backup of the schedule %.253s at this url, or "
            "backups of other owners need them; decant backups list shows the owners",
            dc_ex_source_name(export));
}

bool dc_ex_sync_handle_response(struct dc_view *v, const json_t *export, struct dc_ex_sync *y,
                                struct dc_ex_bucket *bucket, struct dc_outcome *out)
{
    if (v->step == DC_EX_STEP_SYNC_CREDENTIALS) {
        dc_ex_handle_credentials_response(v, export, bucket, &y->failure);
        y->read_failed |= !bucket->has_credentials;
    }
    if (v->step != DC_EX_STEP_SYNC)
        return v->step == DC_EX_STEP_SYNC_CREDENTIALS;
    const ProtobufCMessage *reply = dc_ex_get_agent_reply(v, bucket, &y->failure);

    dc_ex_sync_drop_answer(y);
    y->read_failed = !reply;
    y->answer = reply ? dc_msg_copy(reply) : NULL;
    if (!y->answer)
        return true;
    const int64_t n = (int64_t)DC_MIN(y->answer->n_backups, (size_t)DC_EX_LISTED_MAX);
    const Decant__V1alpha1__FillError *failure = y->answer->failure;

    json_decref(y->answered);
    y->answered = dc_steal(y->asked);
    free(y->summary.data);
    y->summary = y->answer->summary;
    y->answer->summary = (ProtobufCBinaryData){0};
    y->due_s =
        y->answer->has_more ? 0 : dc_ex_now(v) + DC_MAX(n * PERIOD_PER_BACKUP_S, PERIOD_MIN_S);
    record_locked_backup(v, y, out);
    (void)dc_escape_unprintable(y->answer->ambiguity, y->ambiguity, sizeof y->ambiguity);
    report_ownership_changes(export, y, out);
    if (failure) {
        dc_ex_record_failure(&y->failure, v, dc_ex_push_reason(failure->reason),
                             failure->message);
        bucket->has_credentials = false; /* Reload the credentials, which may be the cause. */
        if (dc_ex_needs_sync(export) || y->answer->n_unfinished == 0)
            y->due_s = y->failure.retry_s + n;
    } else {
        dc_ex_forget_failure(&y->failure);
    }
    return true;
}

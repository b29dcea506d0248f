// SPDX-License-Identifier: Apache-2.0
/* importcrons/apply.c - see apply.h. */
#include "importcrons/apply.h"

#include <stdio.h>

#include "base/clock.h"
#include "decant/log.h"
#include "kube/patch.h"

/* A new image may not be in the cache yet; one that is never there is somebody else's. */
#define TAKEN_TRIES 3

static void retry_later(struct dc_ic_entry *e, const struct dc_err *err)
{
    dc_log_err(DC_LOG_WARN, "importcrons", "a DataImportCron is tried again later", err,
               (const struct dc_field[]){{"dataimportcron", e->uid}, {NULL, NULL}});
    dc_work_loop_retry(&e->control->work, &e->item);
}

/* Start a request, which borrows body; without one, memory was short. */
static void start_request(struct dc_ic_entry *e, struct dc_kube_request *request, json_t *body,
                          dc_kube_done_fn *done)
{
    dc_autojson json_t *owned = body;
    struct dc_err err = {0};

    request->body = owned;
    if (!owned && request->verb != DC_KUBE_DELETE)
        (void)dc_fail(&err, DC_NO_MEMORY, 0, "DataImportCron %s", e->uid);
    else if (dc_kube_start(e->control->runtime->kube, request, done, e, &e->call, &err) == 0)
        return;
    retry_later(e, &err);
}

/* --- The status --- */

static void on_status(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ic_entry *e = arg;

    e->call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND ||
        reply->answer == DC_KUBE_CONFLICT)
        dc_work_loop_await(&e->control->work, &e->item);
    else
        retry_later(e, &reply->err);
}

bool dc_ic_apply_status(struct dc_ic_entry *e, const struct dc_ic_observation *s,
                        const struct dc_ic_plan *plan)
{
    char now[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms(), false, now);
    dc_autojson json_t *status = dc_ic_status_make(&s->observed, plan, s->cron, now);
    if (status && json_equal(status, json_object_get(s->cron, "status")))
        return false;
    struct dc_kube_request request = {
        .verb = DC_KUBE_JSON_PATCH,
        .ref = {DC_KUBE_IMPORTCRON, e->ns, dc_json_str(s->cron, "metadata.name"), "status"},
    };
    start_request(e, &request, dc_kube_patch_whole_status(s->cron, status), on_status);
    return true;
}

/* --- Actions --- */

/* What the users of images want to know. */
static void send_event(const struct dc_ic_entry *e)
{
    const json_t *cron = dc_kube_cache_by_uid(e->control->caches.crons, e->uid);
    const char *reason = NULL, *text = "";
    char message[DC_IC_TEXT_SIZE];
    struct dc_err ignored = {0};

    if (e->action == DC_IC_CREATE_IMAGE) {
        reason = "ImportStarted";
        text = "a new version is imported";
    } else if (e->action == DC_IC_MOVE_DATASOURCE) {
        reason = "DataSourceUpdated";
        text = "the DataSource names this image from now on";
    } else if (e->action == DC_IC_REMOVE_IMAGE) {
        reason = "ImageRemoved";
        text = "it is outdated";
    }
    if (!cron || !reason)
        return;
    (void)snprintf(message, sizeof message, "image %s: %s", e->subject, text);
    (void)dc_kube_event(e->control->runtime->events, cron, DC_KUBE_NORMAL, reason, message,
                        &ignored);
}

static void note_refusal(struct dc_ic_entry *e, const struct dc_kube_reply *reply)
{
    struct dc_ic_memory *m = &e->memory;

    bool refused = reply->answer == DC_KUBE_DENIED || reply->answer == DC_KUBE_INVALID;

    if (refused && e->action == DC_IC_START_POLL)
        (void)snprintf(m->poll_problem, sizeof m->poll_problem, "%s", reply->err.msg);
    if (refused && (e->action == DC_IC_CREATE_DATASOURCE || e->action == DC_IC_TOUCH_IMAGE ||
                    e->action == DC_IC_MOVE_DATASOURCE))
        (void)snprintf(m->datasource_refusal, sizeof m->datasource_refusal, "%s",
                       reply->err.msg);
    if (e->action != DC_IC_CREATE_IMAGE && e->action != DC_IC_CREATE_SNAPSHOT)
        return;
    if (refused)
        (void)snprintf(m->refusal, sizeof m->refusal, "%s", reply->err.msg);
    else if (reply->answer == DC_KUBE_EXISTS && e->item.failures >= TAKEN_TRIES)
        (void)snprintf(m->refusal, sizeof m->refusal,
                       "%s %s exists and has no label " DC_DS_LABEL_CRON
                       "; delete it, or add the label with the name of this DataImportCron",
                       e->action == DC_IC_CREATE_IMAGE ? "DataVolume" : "VolumeSnapshot",
                       e->subject);
}

static void on_done(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ic_entry *e = arg;
    bool taken = reply->answer == DC_KUBE_EXISTS &&
                 (e->action == DC_IC_CREATE_IMAGE || e->action == DC_IC_CREATE_SNAPSHOT);

    e->call = NULL;
    if (reply->answer == DC_KUBE_DONE)
        send_event(e);
    if (reply->answer == DC_KUBE_DONE && e->action != DC_IC_START_POLL &&
        e->action != DC_IC_WRITE_DIGEST && e->action != DC_IC_END_POLL)
        e->memory.datasource_refusal[0] = '\0';
    if (!taken && (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_EXISTS ||
                   reply->answer == DC_KUBE_NOT_FOUND || reply->answer == DC_KUBE_CONFLICT)) {
        dc_work_loop_await(&e->control->work, &e->item);
        return;
    }
    note_refusal(e, reply);
    if (taken && e->item.failures < TAKEN_TRIES)
        dc_work_loop_retry(&e->control->work, &e->item);
    else
        retry_later(e, &reply->err);
}

static struct dc_kube_request create(enum dc_kube_kind kind, const char *ns)
{
    return (struct dc_kube_request){.verb = DC_KUBE_CREATE, .ref = {kind, ns, NULL, NULL}};
}

static struct dc_kube_request merge(const json_t *object, enum dc_kube_kind kind)
{
    return (struct dc_kube_request){.verb = DC_KUBE_MERGE_PATCH,
                                    .ref = {kind, dc_json_str(object, "metadata.namespace"),
                                            dc_json_str(object, "metadata.name"), NULL}};
}

static struct dc_kube_request delete (const json_t *object, enum dc_kube_kind kind)
{
    return (struct dc_kube_request){.verb = DC_KUBE_DELETE,
                                    .ref = {kind, dc_json_str(object, "metadata.namespace"),
                                            dc_json_str(object, "metadata.name"), NULL},
                                    .uid = dc_json_str(object, "metadata.uid")};
}

static json_t *make_touch(const json_t *image, const char *now)
{
    return json_pack("{s{ss s{ss}}}", "metadata", "uid",
                     dc_json_text_or_empty(image, "metadata.uid"), "annotations",
                     DC_IC_NOTE_USED, now);
}

/* *image: the one that it is about. NULL: it needs no body, or memory was short. */
static json_t *make_request(const struct dc_ic_entry *e, const struct dc_ic_observation *s,
                            const struct dc_ic_plan *plan, const char **image,
                            struct dc_kube_request *request)
{
    static const struct dc_ic_image nothing = {.name = ""};
    const struct dc_ic_observed *o = &s->observed;
    const struct dc_ic_caches *caches = &e->control->caches;
    const json_t *object;
    enum dc_kube_kind kind;
    char now[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms(), true, now);
    switch (plan->action) {
    case DC_IC_START_POLL:
        *request = create(DC_KUBE_IMPORT, e->ns);
        return dc_ic_poll_make(s->cron);
    case DC_IC_WRITE_DIGEST:
        *request = merge(s->cron, DC_KUBE_IMPORTCRON);
        return dc_ic_note_patch(s->cron, s->found, plan->next_poll_s);
    case DC_IC_END_POLL:
        *request = delete (s->poll, DC_KUBE_IMPORT);
        return NULL;
    case DC_IC_CREATE_IMAGE:
        *request = create(DC_KUBE_DATAVOLUME, e->ns);
        return dc_ic_image_make(s->cron, *image, s->digest, now);
    case DC_IC_TOUCH_IMAGE:
        object = dc_ic_find_image(caches, e->ns, *image, &kind);
        *request = merge(object, kind);
        return make_touch(object, now);
    case DC_IC_CREATE_SNAPSHOT:
        *request = create(DC_KUBE_SNAPSHOT, e->ns);
        return dc_ic_snapshot_make(
            s->cron, *image, dc_kube_cache_get(caches->claims, e->ns, *image),
            dc_json_text_or_empty(s->storage.profile, "status.snapshotClass"), now);
    case DC_IC_REMOVE_IMAGE:
        *image = plan->victim;
        object = dc_ic_find_image(caches, e->ns, *image, &kind);
        *request = delete (object, kind);
        return NULL;
    case DC_IC_REMOVE_CLAIM:
        *image = plan->victim;
        *request =
            delete (dc_kube_cache_get(caches->images, e->ns, *image), DC_KUBE_DATAVOLUME);
        return NULL;
    case DC_IC_CREATE_DATASOURCE:
        *request = create(DC_KUBE_DATASOURCE, e->ns);
        return dc_ic_datasource_make(
            s->cron, o->has_image && o->image.step == DC_IC_COMPLETE ? &o->image : &nothing);
    case DC_IC_MOVE_DATASOURCE:
        *request = merge(s->datasource, DC_KUBE_DATASOURCE);
        return dc_ic_datasource_patch(s->cron, s->datasource, &o->image);
    case DC_IC_REST:
        break;
    }
    return NULL;
}

/* --- The right to the source --- */

static void ask_right(struct dc_ic_entry *e, const json_t *cron, enum dc_ic_right right);

static void on_right(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ic_entry *e = arg;
    const json_t *cron = dc_kube_cache_by_uid(e->control->caches.crons, e->uid);
    struct dc_err denied = {0};

    e->call = NULL;
    if (reply->answer != DC_KUBE_DONE) {
        retry_later(e, &reply->err);
        return;
    }
    e->may_clone = dc_json_bool(reply->body, "status.allowed");
    if (e->may_clone || !cron) {
        dc_queue_progress(&e->control->work.queue, &e->item);
    } else if (e->right + 1 < DC_IC_RIGHTS) {
        ask_right(e, cron, e->right + 1);
    } else {
        dc_ic_right_describe(cron, e->memory.refusal, sizeof e->memory.refusal);
        (void)dc_fail(&denied, DC_DENIED, 0, "%s", e->memory.refusal);
        retry_later(e, &denied);
    }
}

static void ask_right(struct dc_ic_entry *e, const json_t *cron, enum dc_ic_right right)
{
    struct dc_kube_request request = create(DC_KUBE_SUBJECTACCESSREVIEW, NULL);

    e->right = right;
    start_request(e, &request, dc_ic_right_make(cron, right), on_right);
}

void dc_ic_apply_action(struct dc_ic_entry *e, const struct dc_ic_observation *s,
                        const struct dc_ic_plan *plan)
{
    const char *image = s->image;
    struct dc_kube_request request = {0};
    bool may_clone = e->may_clone;

    e->may_clone = false; /* for one image */
    if (plan->action == DC_IC_CREATE_IMAGE && !may_clone && dc_ic_foreign_namespace(s->cron)) {
        ask_right(e, s->cron, DC_IC_MAY_CLONE);
        return;
    }
    json_t *body = make_request(e, s, plan, &image, &request);

    e->action = plan->action;
    (void)snprintf(e->subject, sizeof e->subject, "%s", image);
    start_request(e, &request, body, on_done);
}

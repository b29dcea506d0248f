// SPDX-License-Identifier: Apache-2.0
/*
 * importcrons/controller.c - the DataImportCron reconciler: it observes, plans, updates the
 * status and takes one action.
 */
#include "importcrons/controller.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "importcrons/observe.h"
#include "runtime/frame/health.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/destroy.h"

/* How long a newly created poll Import may take to appear in the cache. */
#define POLL_SEEN_MS 2000
/* RBAC is not watched, so a missing permission is checked again after this time. */
#define PERMISSION_RETRY_MS 30000

/* The view->step for a permission check. All other steps are values of enum dc_ic_action. */
#define CHECK_PERMISSIONS (-1)

struct cron_context {
    struct dc_family *outdated;
    json_t *polls;      /* Recently started polls, as {"cron": UID, "ms"}, keyed by source. */
    uint64_t polled_ms; /* When the latest poll started. */
};

struct cron_state {
    struct dc_ic_memory memory;
    char image[254];  /* The image that the last request concerned. */
    char warning[64]; /* The reason of the last warning event, or "" once it is resolved. */
    struct dc_series *outdated;
};

/* --- Handling responses --- */

/* Emits an event for a completed action that matters to users of the images. */
static void announce_action(int action, const char *image, const json_t *answer,
                            struct dc_outcome *out)
{
    if (action == DC_IC_CREATE_IMAGE &&
        dc_json_annotation(answer, DC_IC_ANNOTATION_CLONED_FROM))
        dc_add_event(out, DC_KUBE_NORMAL, "ImportStarted", "image %s: cloning a stored version",
                     image);
    else if (action == DC_IC_CREATE_IMAGE)
        dc_add_event(out, DC_KUBE_NORMAL, "ImportStarted", "image %s: importing a new version",
                     image);
    else if (action == DC_IC_MOVE_DATASOURCE)
        dc_add_event(out, DC_KUBE_NORMAL, "DataSourceUpdated",
                     "image %s: pointing the DataSource to this image", image);
    else if (action == DC_IC_REMOVE_IMAGE)
        dc_add_event(out, DC_KUBE_NORMAL, "ImageRemoved",
                     "image %s: deleting this outdated version", image);
}

/*
 * Returns the buffer that stores this action's error for the status, or NULL if the error is
 * only logged.
 */
static char *get_error_buffer(int action, struct dc_ic_memory *m)
{
    if (action == DC_IC_START_POLL)
        return m->poll_problem;
    if (action == DC_IC_CREATE_IMAGE || action == DC_IC_CREATE_SNAPSHOT)
        return m->refusal;
    if (action == DC_IC_CREATE_DATASOURCE || action == DC_IC_TOUCH_IMAGE ||
        action == DC_IC_MOVE_DATASOURCE)
        return m->datasource_refusal;
    if (action == DC_IC_WRITE_DIGEST || action == DC_IC_END_POLL)
        return m->poll_refusal;
    if (action == DC_IC_REMOVE_IMAGE || action == DC_IC_REMOVE_CLAIM)
        return m->removal_refusal;
    return NULL;
}

static void handle_response(const struct dc_view *v, struct cron_state *state,
                            struct dc_outcome *out)
{
    const struct dc_answer *a = &v->answers[0];
    struct dc_ic_memory *m = &state->memory;
    char *refusal = get_error_buffer(v->step, m);

    if (refusal)
        m->poll_gives_way =
            (refusal == m->poll_problem || refusal == m->poll_refusal) && dc_is_refusal(v, a);
    if (a->answer == DC_KUBE_DONE) {
        announce_action(v->step, state->image, a->body, out);
        if (refusal && refusal != m->poll_problem && refusal != m->refusal)
            refusal[0] = '\0';
    } else if (refusal && dc_is_refusal(v, a)) {
        (void)snprintf(refusal, DC_IC_TEXT_SIZE, "%s", a->err.msg);
    }
}

/* The result of a permission check. It is valid only for the image created right after it. */
enum access_review_result { RIGHT_UNKNOWN, RIGHT_GRANTED, RIGHT_LACKING };

static enum access_review_result read_access_review(const struct dc_view *v, const json_t *cron)
{
    size_t lacking = 0;

    if (!dc_ic_foreign_namespace(cron))
        return RIGHT_GRANTED;
    for (size_t i = 0; v->step == CHECK_PERMISSIONS && i < v->n_answers; i++) {
        if (v->answers[i].answer != DC_KUBE_DONE)
            continue;
        if (dc_json_bool(v->answers[i].body, "status.allowed"))
            return RIGHT_GRANTED;
        lacking++;
    }
    return lacking == DC_IC_PERMISSIONS ? RIGHT_LACKING : RIGHT_UNKNOWN;
}

/* --- Actions --- */

/*
 * Starts a poll, unless another DataImportCron has just started one for the same source that
 * can be shared.
 */
static void start_poll(const struct dc_view *v, const struct dc_ic_observation *s,
                       struct dc_ic_memory *memory, struct dc_outcome *out)
{
    struct cron_context *c = v->context;

    if (v->now_ms - c->polled_ms >= POLL_SEEN_MS)
        (void)json_object_clear(c->polls);
    const json_t *other = json_object_get(c->polls, s->source);
    if (other && !dc_json_text_is(other, "cron", v->key) &&
        v->now_ms - (uint64_t)dc_json_int(other, "ms") < POLL_SEEN_MS) {
        dc_wake_in(out, POLL_SEEN_MS);
        return;
    }
    (void)dc_json_put(c->polls, s->source,
                      json_pack("{ss sI}", "cron", v->key, "ms", (json_int_t)v->now_ms));
    c->polled_ms = v->now_ms;
    memory->polled_s = s->observed.now_s;
    dc_create(out, DC_KUBE_IMPORT, dc_ic_build_poll(s->cron));
}

/*
 * The reviews are sent as dry runs, so that their success does not reset the backoff for a
 * rejected image.
 */
static void request_access_reviews(const json_t *cron, struct dc_outcome *out)
{
    static const struct dc_kube_request review = {
        .verb = DC_KUBE_CREATE, .ref = {.kind = DC_KUBE_SUBJECTACCESSREVIEW}, .dry_run = true};

    out->step = CHECK_PERMISSIONS;
    for (enum dc_ic_permission right = 0; right < DC_IC_PERMISSIONS; right++)
        dc_add_request(out, &review, dc_ic_build_access_review(cron, right));
}

static json_t *make_image(const struct dc_ic_observation *s, const char *now)
{
    json_t *image = dc_ic_apply_profile_access_mode(
        dc_ic_build_image(s->cron, s->image, s->digest, now), s->storage.profile);

    return s->origin ? dc_ic_image_set_origin(image, s->origin) : image;
}

static void create_image(const struct dc_view *v, const struct dc_ic_observation *s,
                         const char *now, struct dc_outcome *out)
{
    switch (s->origin ? RIGHT_GRANTED : read_access_review(v, s->cron)) {
    case RIGHT_UNKNOWN:
        request_access_reviews(s->cron, out);
        break;
    case RIGHT_LACKING:
        dc_wake_in(out, PERMISSION_RETRY_MS);
        break;
    case RIGHT_GRANTED:
        dc_create(out, DC_KUBE_DATAVOLUME, make_image(s, now));
        break;
    }
}

/*
 * Deletes only the observed resourceVersion, because somebody may have adopted or unlabelled
 * the image since.
 */
static void delete_image(struct dc_view *v, const json_t *cron, enum dc_kube_kind kind,
                         const json_t *image, bool is_redundant, struct dc_outcome *out)
{
    /* A failed import or a snapshot's PVC may be from an earlier DataImportCron. */
    const char *owner = is_redundant && dc_ic_may_delete_datavolume(v, cron, image)
                            ? dc_json_label(image, DC_DS_LABEL_CRON)
                            : dc_name(cron);

    dc_destroy_unchanged(out, kind, image, dc_labelled_by(cron, DC_DS_LABEL_CRON, owner));
}

static void add_action(struct dc_view *v, const struct dc_ic_observation *s,
                       const struct dc_ic_plan *plan, struct cron_state *state,
                       struct dc_outcome *out)
{
    static const struct dc_ic_image nothing = {.name = ""};
    const struct dc_ic_observed *o = &s->observed;
    const char *ns = dc_namespace(s->cron), *name = plan->victim ? plan->victim : s->image;
    char now[DC_RFC3339_SIZE];
    enum dc_kube_kind kind;
    const json_t *image = dc_ic_find_image(v, ns, name, &kind);

    dc_clock_rfc3339(v->wall_ms, true, now);
    (void)snprintf(state->image, sizeof state->image, "%s", name);
    out->step = (int)plan->action;
    switch (plan->action) {
    case DC_IC_NO_ACTION:
        break;
    case DC_IC_START_POLL:
        start_poll(v, s, &state->memory, out);
        break;
    case DC_IC_WRITE_DIGEST:
        dc_merge(out, DC_KUBE_IMPORTCRON, s->cron,
                 dc_ic_build_digest_patch(s->found, plan->next_poll_s));
        break;
    case DC_IC_END_POLL:
        dc_delete(out, DC_KUBE_IMPORT, s->poll);
        break;
    case DC_IC_CREATE_DATASOURCE:
        dc_create(out, DC_KUBE_DATASOURCE,
                  dc_ic_build_datasource(
                      s->cron,
                      o->has_image && o->image.step == DC_IC_COMPLETE ? &o->image : &nothing));
        break;
    case DC_IC_CREATE_IMAGE:
        create_image(v, s, now, out);
        break;
    case DC_IC_CREATE_SNAPSHOT:
        dc_create(out, DC_KUBE_SNAPSHOT,
                  dc_ic_build_snapshot(s->cron, name, dc_view_get(v, DC_KUBE_PVC, ns, name),
                                       dc_ic_snapshot_class(s->storage.profile), now));
        break;
    case DC_IC_TOUCH_IMAGE:
        dc_merge(
            out, kind, image,
            json_pack("{s{s{ss}}}", "metadata", "annotations", DC_IC_ANNOTATION_LAST_USE, now));
        break;
    case DC_IC_MOVE_DATASOURCE:
        dc_merge(out, DC_KUBE_DATASOURCE, s->datasource,
                 dc_ic_datasource_patch(s->cron, s->datasource, &o->image));
        break;
    case DC_IC_REMOVE_IMAGE:
        delete_image(v, s->cron, kind, image,
                     strcmp(name, s->image) == 0 && o->image.step != DC_IC_COMPLETE, out);
        break;
    case DC_IC_REMOVE_CLAIM:
        delete_image(v, s->cron, DC_KUBE_DATAVOLUME,
                     dc_view_get(v, DC_KUBE_DATAVOLUME, ns, name), true, out);
        break;
    }
}

/* --- The reconciler --- */

/* Emits a warning event only when its reason changes. */
static void add_warning(const struct dc_ic_plan *plan, struct cron_state *state,
                        struct dc_outcome *out)
{
    const char *reason = plan->warning ? plan->warning : "";

    if (reason[0] && strcmp(state->warning, reason) != 0)
        dc_add_event(out, DC_KUBE_WARNING, reason, "%s", plan->event);
    (void)snprintf(state->warning, sizeof state->warning, "%s", reason);
}

static void reconcile_cron(struct dc_view *v, const json_t *cron, void *memory,
                           struct dc_outcome *out)
{
    const struct cron_context *c = v->context;
    struct cron_state *state = memory;
    struct dc_ic_observation s;
    struct dc_ic_plan plan;

    if (dc_json_is_deleting(cron)) /* Garbage collection deletes the owned objects. */
        return;
    if (v->n_answers > 0)
        handle_response(v, state, out);
    if (read_access_review(v, cron) == RIGHT_LACKING) {
        dc_ic_describe_missing_permission(cron, state->memory.refusal,
                                          sizeof state->memory.refusal);
        state->memory.poll_gives_way = false;
    }
    dc_ic_observe(v, cron, &state->memory, &s);
    dc_ic_plan_next(&s.observed, &plan);
    if (plan.action == DC_IC_NO_ACTION)
        state->memory.removal_refusal[0] = '\0';

    state->outdated = dc_series_of(c->outdated, dc_namespace(cron), dc_name(cron), "false");
    dc_series_set(state->outdated, !plan.up_to_date.is);
    dc_set_status(out, dc_ic_build_status(&s.observed, &plan, cron, v->now));
    out->is_failing = plan.warning || s.observed.datasource.refusal;
    /* Warn only once the status is stored, so that a failed update does not lose the event. */
    if (dc_status_is_stored(cron, out->status))
        add_warning(&plan, state, out);
    add_action(v, &s, &plan, state, out);
    /* Wait at least a second, since due times have that resolution. */
    if (plan.action == DC_IC_NO_ACTION && plan.wake_s != DC_SCHEDULE_NEVER)
        dc_wake_in(out, (uint64_t)DC_MAX(plan.wake_s - s.observed.now_s, 1) * 1000);
}

static void clear_state(void *context, void *memory)
{
    const struct cron_state *state = memory;

    (void)context;
    if (state->outdated)
        dc_series_set(state->outdated, 0);
}

/* --- Controller definition --- */

static int open_context(void *context, struct dc_work *work, const void *settings,
                        struct dc_err *err)
{
    /*
     * The same metric as CDI's, so its alerts and dashboards work
     * (pkg/monitoring/metrics/cdi-controller/dataimportcron.go).
     */
    static const struct dc_metric outdated = {
        .name = "kubevirt_cdi_dataimportcron_outdated",
        .help = "Whether a DataImportCron lacks the latest version of its source.",
        .kind = DC_METRIC_GAUGE,
        .labels = {"ns", "cron_name", "pending"},
        .series_max = 1024,
    };
    struct cron_context *c = context;

    (void)settings;
    c->polls = json_object();
    return dc_metrics_add(dc_work_runtime(work)->metrics->all, &outdated, &c->outdated, err);
}

static void close_context(void *context)
{
    const struct cron_context *c = context;

    json_decref(c->polls);
}

static const struct dc_reconciler crons = {
    .kind = DC_KUBE_IMPORTCRON,
    .log_key = "dataimportcron",
    .state_size = sizeof(struct cron_state),
    .clear = clear_state,
    .reconcile = reconcile_cron,
};

static const struct dc_reconciler *const reconcilers[] = {&crons};

static const struct dc_watch watches[] = {
    {.kind = DC_KUBE_DATASOURCE}, {.kind = DC_KUBE_DATAVOLUME},
    {.kind = DC_KUBE_IMPORT},     {.kind = DC_KUBE_CLONE},
    {.kind = DC_KUBE_PVC},        {.kind = DC_KUBE_PV},
    {.kind = DC_KUBE_SNAPSHOT},   {.kind = DC_KUBE_STORAGECLASS},
    {.kind = DC_KUBE_CSIDRIVER},  {.kind = DC_KUBE_STORAGEPROFILE},
    {.kind = DC_KUBE_CDICONFIG},
};

static const enum dc_kube_kind kinds[] = {DC_KUBE_IMPORTCRON};

const struct dc_controller dc_importcrons_controller = {
    .name = "importcrons",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_IMPORTCRON,
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .watches = watches,
    .n_watches = DC_LEN(watches),
    .context_size = sizeof(struct cron_context),
    .open = open_context,
    .close = close_context,
};

// SPDX-License-Identifier: Apache-2.0
/*
 * controller/unserved_objects.c - records a warning on each object that no controller of this
 * build serves, since it would otherwise wait forever without a message.
 *
 * This controller polls instead of watching. With --disable-feature, the kinds are not cached,
 * and their roles may or may not still be installed.
 */
#include "controller/unserved_objects.h"

#include <stdio.h>

#include "base/num.h"
#include "decant/log.h"
#include "runtime/crd_owner.h"
#include "runtime/features.h"
#include "runtime/process/runtime.h"

#define POLL_MS 30000
/* The polling interval while no CRD is installed, or while reading them is denied. */
#define IDLE_POLL_MS 600000
/* The API server deletes Events after an hour. */
#define REPEAT_MS   1800000
#define OBJECTS_MAX 200 /* For each kind. */

enum { READING_CRDS = 1, LISTING_OBJECTS };

/* The kinds that users create. */
static const enum dc_kube_kind user_kinds[] = {
    DC_KUBE_WORKLOADSNAPSHOT, DC_KUBE_WORKLOADRESTORE, DC_KUBE_VOLUMEEXPORT,
    DC_KUBE_VMEXPORT,         DC_KUBE_DATAVOLUME,      DC_KUBE_IMPORTCRON,
    DC_KUBE_IMPORTSOURCE,     DC_KUBE_UPLOADSOURCE,    DC_KUBE_CLONESOURCE};

struct unserved_context {
    struct dc_runtime *runtime;
    const struct dc_unserved_settings *settings;
};

struct unserved_state {
    /* The kind of each request that was sent last. */
    enum dc_kube_kind kinds[DC_LEN(user_kinds)];
    /* For each request, the objects that are still to be reported. */
    json_t *unreported[DC_LEN(user_kinds)];
    json_t *reported; /* The set of UIDs that were reported since `reported_since_ms`. */
    uint64_t reported_since_ms;
};

static void read_crds(const struct unserved_context *c, struct unserved_state *s,
                      struct dc_outcome *out)
{
    char name[DC_CRD_NAME_SIZE];

    for (size_t i = 0, n = 0; i < DC_LEN(user_kinds); i++) {
        const struct dc_kube_request request = {
            .verb = DC_KUBE_GET,
            .ref = {DC_KUBE_CRD, NULL, dc_kube_crd_name(user_kinds[i], name), NULL},
            .metadata_only = true};

        if (c->settings->is_feature_built(dc_get_feature(user_kinds[i])))
            continue;
        s->kinds[n++] = user_kinds[i];
        dc_add_request(out, &request, NULL);
    }
    out->step = READING_CRDS;
}

/* Skips the kinds whose CRDs belong to CDI or KubeVirt, which serve them. */
static void list_objects(const struct dc_view *v, struct unserved_state *s,
                         struct dc_outcome *out)
{
    bool is_answered = true;

    for (size_t i = 0, n = 0; i < v->n_answers; i++) {
        const struct dc_kube_request request = {.verb = DC_KUBE_LIST,
                                                .ref.kind = s->kinds[i],
                                                .limit = OBJECTS_MAX,
                                                .metadata_only = true};

        is_answered &= v->answers[i].answer != DC_KUBE_UNKNOWN;
        if (v->answers[i].answer != DC_KUBE_DONE ||
            !dc_is_our_crd(s->kinds[i], v->answers[i].body))
            continue;
        s->kinds[n++] = request.ref.kind;
        dc_add_request(out, &request, NULL);
    }
    if (out->n_requests > 0)
        out->step = LISTING_OBJECTS;
    else
        dc_wake_in(out, is_answered ? IDLE_POLL_MS : POLL_MS);
}

static void keep_objects(const struct dc_view *v, struct unserved_state *s,
                         struct dc_outcome *out)
{
    bool is_denied = true;

    if (!s->reported || v->now_ms - s->reported_since_ms >= REPEAT_MS) {
        json_decref(s->reported);
        s->reported = json_object();
        s->reported_since_ms = v->now_ms;
    }
    for (size_t i = 0; i < v->n_answers; i++) {
        json_decref(s->unreported[i]);
        s->unreported[i] = json_incref(json_object_get(v->answers[i].body, "items"));
        is_denied &= v->answers[i].answer == DC_KUBE_DENIED;
    }
    dc_wake_in(out, is_denied ? IDLE_POLL_MS : POLL_MS);
}

static void reconcile_unserved(struct dc_view *v, const json_t *none, void *state,
                               struct dc_outcome *out)
{
    (void)none;
    out->tolerates_4xx = true;
    if (v->step == READING_CRDS)
        list_objects(v, state, out);
    else if (v->step == LISTING_OBJECTS)
        keep_objects(v, state, out);
    else
        read_crds(v->context, state, out);
}

/* Returns false if the Event cannot be sent yet. */
static bool report_object(const struct unserved_context *c, enum dc_kube_kind kind,
                          const json_t *item)
{
    const struct dc_kube_resource *resource = dc_kube_resource(kind);
    dc_autojson json_t *object =
        json_pack("{ss ss sO}", "apiVersion", resource->api_version, "kind", resource->kind,
                  "metadata", json_object_get(item, "metadata"));
    char message[256];

    (void)snprintf(message, sizeof message,
                   "nothing serves this %s, because decant-controller was built without the "
                   "feature \"%s\". Install the full build to process or delete it",
                   resource->kind, dc_get_feature(kind));
    if (!object || dc_kube_record_event(c->runtime->events, object, DC_KUBE_WARNING,
                                        "FeatureNotBuilt", message, &(struct dc_err){0}) != 0)
        return false;
    dc_log(DC_LOG_WARN, "control", "an object needs a feature that this build leaves out",
           {"kind", resource->kind}, {"namespace", dc_namespace(item)}, {"name", dc_name(item)},
           {"feature", dc_get_feature(kind)});
    return true;
}

static void report_objects(void *context, const json_t *none, void *state)
{
    struct unserved_state *s = state;

    (void)none;
    for (size_t k = 0; k < DC_LEN(user_kinds); k++) {
        dc_autojson json_t *items = dc_steal(s->unreported[k]);
        const json_t *item;
        size_t i;

        json_array_foreach (items, i, item)
            if (!json_object_get(s->reported, dc_uid(item)) &&
                report_object(context, s->kinds[k], item))
                (void)dc_json_put(s->reported, dc_uid(item), json_true());
    }
}

static void clear_state(void *context, void *state)
{
    struct unserved_state *s = state;

    (void)context;
    for (size_t k = 0; k < DC_LEN(user_kinds); k++)
        json_decref(s->unreported[k]);
    json_decref(s->reported);
}

static int open_context(void *context, struct dc_work *work, const void *settings,
                        struct dc_err *err)
{
    (void)err;
    *(struct unserved_context *)context =
        (struct unserved_context){dc_work_runtime(work), settings};
    return 0;
}

static const struct dc_reconciler unserved = {.single = true,
                                              .state_size = sizeof(struct unserved_state),
                                              .clear = clear_state,
                                              .reconcile = reconcile_unserved,
                                              .act = report_objects};
static const struct dc_reconciler *const reconcilers[] = {&unserved};

const struct dc_controller dc_unserved_controller = {
    .name = "unserved",
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .context_size = sizeof(struct unserved_context),
    .open = open_context,
};

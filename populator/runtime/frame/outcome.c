// SPDX-License-Identifier: Apache-2.0
/* runtime/frame/outcome.c - builds the result of a reconcile. Does no I/O. */
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "runtime/certs/cert_secrets.h"
#include "runtime/condition.h"
#include "runtime/frame/reconciler.h"
#include "runtime/names.h"

void dc_outcome_done(struct dc_outcome *out)
{
    if (out->job)
        out->job->clear(out->job);
    free(out->job);
    for (size_t i = 0; i < out->n_requests; i++)
        if (out->requests[i].ref.kind == DC_KUBE_SECRET)
            dc_secret_wipe((json_t *)(uintptr_t)out->requests[i].body);
    free(out->requests);
    json_decref(out->status);
    json_decref(out->events);
    json_decref(out->held);
    *out = (struct dc_outcome){0};
}

/* Take ownership of `value` until the outcome is freed. */
static json_t *hold_value(struct dc_outcome *out, json_t *value)
{
    if (!out->held)
        out->held = json_array();
    if (json_array_append_new(out->held, value) == 0)
        return value;
    out->incomplete = true;
    return NULL;
}

/* --- Status and events --- */

void dc_set_status(struct dc_outcome *out, json_t *status)
{
    json_decref(out->status);
    out->status = status;
    out->incomplete |= !status;
}

void dc_set_condition(struct dc_outcome *out, const struct dc_view *v, const json_t *object,
                      const char *type, bool is, const char *reason, const char *message)
{
    static const char cdi[] = "cdi.kubevirt.io/";
    const json_t *before = json_object_get(object, "status");
    json_t *condition = dc_condition_make(type, is, reason, message,
                                          json_object_get(before, "conditions"), v->now);

    if (strncmp(dc_json_text_or_empty(object, "apiVersion"), cdi, strlen(cdi)) != 0)
        (void)json_object_del(condition, "lastHeartbeatTime");
    if (!out->status)
        dc_set_status(out, before ? json_deep_copy(before) : json_object());

    json_t *all = json_object_get(out->status, "conditions");
    for (size_t i = 0; i < json_array_size(all); i++)
        if (dc_json_text_is(json_array_get(all, i), "type", type)) {
            out->incomplete |= json_array_set_new(all, i, condition) != 0;
            return;
        }
    out->incomplete |= !dc_json_append(out->status, "conditions", condition);
}

void dc_add_event(struct dc_outcome *out, enum dc_kube_event_type type, const char *reason,
                  const char *fmt, ...)
{
    /* The Event recorder truncates the message and repairs invalid UTF-8. */
    char message[2 * DC_KUBE_EVENT_MESSAGE];
    va_list args;

    va_start(args, fmt);
    (void)vsnprintf(message, sizeof message, fmt, args);
    va_end(args);
    if (!out->events)
        out->events = json_array();
    out->incomplete |=
        json_array_append_new(
            out->events,
            json_pack("{ss ss so}", "type", type == DC_KUBE_WARNING ? "Warning" : "Normal",
                      "reason", reason, "message", json_string_nocheck(message))) != 0;
}

void dc_add_warning_about(struct dc_outcome *out, const json_t *object, const char *reason,
                          const char *message)
{
    dc_add_event(out, DC_KUBE_WARNING, reason, "%s", message);
    out->incomplete |=
        !dc_json_put(json_array_get(out->events, json_array_size(out->events) - 1), "object",
                     json_deep_copy(object));
}

/* --- Requests and jobs --- */

/* Whether Decant creates the object only for its own use, and recreates it when needed. */
static bool is_temporary(enum dc_kube_kind kind, const json_t *object)
{
    return kind == DC_KUBE_IMPORT || kind == DC_KUBE_CLONE || kind == DC_KUBE_UPLOAD ||
           kind == DC_KUBE_POPULATION || kind == DC_KUBE_VOLUMEEXPORT || kind == DC_KUBE_POD ||
           kind == DC_KUBE_SECRET || dc_json_label(object, DC_LABEL_TEMPORARY);
}

/* Copies the metadata first, because other objects may share it. */
static bool exclude_from_backups(json_t *object)
{
    json_t *metadata = json_deep_copy(json_object_get(object, "metadata"));

    return dc_json_put(object, "metadata", metadata) &&
           dc_json_put(dc_json_object_at(metadata, "labels"), DC_LABEL_NO_BACKUP,
                       json_string("true"));
}

void dc_add_request(struct dc_outcome *out, const struct dc_kube_request *request, json_t *body)
{
    struct dc_kube_request r = *request;
    const char **const texts[] = {&r.ref.ns,
                                  &r.ref.name,
                                  &r.ref.subresource,
                                  &r.label_selector,
                                  &r.field_selector,
                                  &r.continue_token,
                                  &r.uid,
                                  &r.resource_version};
    const bool has_body =
        r.verb != DC_KUBE_GET && r.verb != DC_KUBE_LIST && r.verb != DC_KUBE_DELETE;

    /* Copy the strings before handing over the body, since they may point into it. */
    for (size_t i = 0; i < DC_LEN(texts); i++)
        if (*texts[i])
            *texts[i] = json_string_value(hold_value(out, json_string_nocheck(*texts[i])));
    if (r.verb == DC_KUBE_CREATE && !r.ref.subresource && is_temporary(r.ref.kind, body))
        out->incomplete |= !exclude_from_backups(body);
    r.body = has_body || body ? hold_value(out, body) : NULL;

    out->requests = dc_xreallocarray(out->requests, out->n_requests + 1, sizeof r);
    out->requests[out->n_requests++] = r;
}

void dc_read(struct dc_outcome *out, enum dc_kube_kind kind, const char *ns, const char *name)
{
    dc_add_request(
        out, &(struct dc_kube_request){.verb = DC_KUBE_GET, .ref = {kind, ns, name, NULL}},
        NULL);
}

void dc_create(struct dc_outcome *out, enum dc_kube_kind kind, json_t *object)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE,
        .ref = {kind, dc_json_str(object, "metadata.namespace"), NULL, NULL},
    };

    dc_add_request(out, &request, object);
}

void dc_delete(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_DELETE, .ref = dc_ref_of(kind, object), .uid = dc_uid(object)};

    dc_add_request(out, &request, NULL);
}

void dc_merge(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
              json_t *patch)
{
    dc_autojson json_t *guard = json_pack("{s{ss}}", "metadata", "uid", dc_uid(object));

    out->incomplete |= json_object_update_recursive(patch, guard) != 0;
    dc_add_request(
        out,
        &(struct dc_kube_request){.verb = DC_KUBE_MERGE_PATCH, .ref = dc_ref_of(kind, object)},
        patch);
}

void dc_patch(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
              struct dc_kube_patch *patch)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch guarded = dc_kube_patch();
    struct dc_err ignored = {0};
    json_t *body = NULL;

    dc_kube_patch_test_identity(&guarded, object, false);
    guarded.failed |= patch->failed || json_array_extend(guarded.ops, patch->ops) != 0;
    dc_kube_patch_done(patch);
    (void)dc_kube_patch_take(&guarded, &body, &ignored);
    dc_add_request(
        out,
        &(struct dc_kube_request){.verb = DC_KUBE_JSON_PATCH, .ref = dc_ref_of(kind, object)},
        body);
}

void dc_start_job(struct dc_outcome *out, struct dc_side_job *job)
{
    assert(!out->job);
    out->job = job;
    out->incomplete |= !job;
}

/* --- Waits --- */

void dc_wake_in(struct dc_outcome *out, uint64_t ms)
{
    if (ms > 0 && (out->wake_ms == 0 || ms < out->wake_ms))
        out->wake_ms = ms;
}

bool dc_wait_until(struct dc_outcome *out, const struct dc_view *v, uint64_t due_ms)
{
    if (v->now_ms >= due_ms)
        return false;
    dc_wake_in(out, due_ms - v->now_ms);
    return true;
}

bool dc_is_overdue(struct dc_outcome *out, const struct dc_view *v, const char *what,
                   uint64_t limit_ms)
{
    const bool goes_on = v->awaited && strcmp(v->awaited, what) == 0;

    out->awaited = what;
    out->awaited_since_ms = goes_on ? v->awaited_since_ms : v->now_ms;

    const uint64_t waited_ms = v->now_ms - out->awaited_since_ms;
    if (waited_ms < limit_ms)
        dc_wake_in(out, limit_ms - waited_ms);
    return waited_ms >= limit_ms;
}

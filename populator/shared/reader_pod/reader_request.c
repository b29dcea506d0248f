// SPDX-License-Identifier: Apache-2.0
/*
 * shared/reader_pod/reader_request.c - the two annotations of an anchor: the request for a
 * reader pod, and the state of that request.
 */
#include "shared/reader_pod/reader_request.h"

#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "decant/cleanup.h"
#include "runtime/frame/cached_pod.h"
#include "shared/worker_pod/worker_pod.h"

static const json_t *parse_annotation(struct dc_view *view, const json_t *anchor,
                                      const char *key)
{
    const char *text = dc_json_annotation(anchor, key);

    return text ? dc_view_hold(view, json_loads(text, 0, NULL)) : NULL;
}

static bool has_annotation(const json_t *anchor, const char *key, const char *text)
{
    const char *stored = dc_json_annotation(anchor, key);

    return stored && text && strcmp(stored, text) == 0;
}

/* --- The request --- */

static json_t *make_request(const struct dc_reader_request *r)
{
    return json_pack("{ss ss ss ss sb sb sb ss*}", "namespace", r->ns, "claim", r->claim,
                     "claimUID", r->claim_uid, "transfer", r->transfer_id, "trial", r->is_trial,
                     "root", r->needs_root, "replaysJournal", r->replays_journal,
                     "seLinuxLevel", r->selinux_level);
}

bool dc_reader_get_request(struct dc_view *view, const json_t *anchor,
                           struct dc_reader_request *ret)
{
    const json_t *request = parse_annotation(view, anchor, DC_ANNOTATION_READER_REQUEST);

    *ret =
        (struct dc_reader_request){.ns = dc_json_text_or_empty(request, "namespace"),
                                   .claim = dc_json_text_or_empty(request, "claim"),
                                   .claim_uid = dc_json_text_or_empty(request, "claimUID"),
                                   .transfer_id = dc_json_text_or_empty(request, "transfer"),
                                   .selinux_level = dc_json_str(request, "seLinuxLevel"),
                                   .is_trial = dc_json_bool(request, "trial"),
                                   .needs_root = dc_json_bool(request, "root"),
                                   .replays_journal = dc_json_bool(request, "replaysJournal")};
    return request != NULL;
}

void dc_reader_set_request(struct dc_outcome *out, const json_t *anchor,
                           const struct dc_reader_request *request)
{
    dc_autojson json_t *made = request ? make_request(request) : NULL;
    dc_autofree char *text = made ? dc_json_text(made) : NULL;

    out->incomplete |= request && !text;
    dc_merge(out, DC_KUBE_PVC, anchor,
             json_pack("{s{s{ss? sn}}}", "metadata", "annotations",
                       DC_ANNOTATION_READER_REQUEST, text, DC_ANNOTATION_READER_STATE));
}

bool dc_reader_is_requested(const json_t *anchor, const struct dc_reader_request *request)
{
    const char *text = dc_json_annotation(anchor, DC_ANNOTATION_READER_REQUEST);
    dc_autojson json_t *stored = text ? json_loads(text, 0, NULL) : NULL;
    dc_autojson json_t *wanted = make_request(request);

    return json_equal(stored, wanted);
}

/* --- The state --- */

static const char *const state_names[] = {[DC_READER_STARTING] = "Starting",
                                          [DC_READER_READY] = "Ready",
                                          [DC_READER_PASSED] = "Passed",
                                          [DC_READER_BLOCKED] = "Blocked"};

/* The state repeats its request, because a patch can arrive after the request has changed. */
bool dc_reader_record_state(struct dc_outcome *out, const json_t *anchor,
                            enum dc_reader_state state, const json_t *pod, const char *message)
{
    dc_autojson json_t *record = json_pack(
        "{ss ss ss so}", "request", dc_json_annotation(anchor, DC_ANNOTATION_READER_REQUEST),
        "state", state_names[state], "podUID", dc_uid(pod), "message",
        dc_kube_message_to_json(message));
    dc_autofree char *text = record ? dc_json_text(record) : NULL;

    if (has_annotation(anchor, DC_ANNOTATION_READER_STATE, text))
        return false;
    dc_merge(
        out, DC_KUBE_PVC, anchor,
        json_pack("{s{s{ss}}}", "metadata", "annotations", DC_ANNOTATION_READER_STATE, text));
    return true;
}

/* Returns the recorded state, or NULL if it belongs to an earlier request. */
static const json_t *get_record(struct dc_view *view, const json_t *anchor)
{
    const json_t *record = parse_annotation(view, anchor, DC_ANNOTATION_READER_STATE);

    return has_annotation(anchor, DC_ANNOTATION_READER_REQUEST, dc_json_str(record, "request"))
               ? record
               : NULL;
}

static enum dc_reader_state get_state(const json_t *record)
{
    for (size_t i = DC_READER_STARTING; i < DC_LEN(state_names); i++)
        if (dc_json_text_is(record, "state", state_names[i]))
            return (enum dc_reader_state)i;
    return DC_READER_STARTING;
}

bool dc_reader_has_passed(struct dc_view *view, const json_t *anchor)
{
    return get_state(get_record(view, anchor)) == DC_READER_PASSED;
}

struct dc_reader_report dc_reader_observe(struct dc_view *view, const json_t *anchor)
{
    const json_t *pod = anchor ? dc_reader_find_pod(view, dc_uid(anchor)) : NULL;
    const json_t *record = get_record(view, anchor);
    struct dc_reader_report report = {.state = get_state(record),
                                      .message = dc_json_text_or_empty(record, "message")};

    if (!dc_json_annotation(anchor, DC_ANNOTATION_READER_REQUEST)) {
        report.state = pod ? DC_READER_ENDING : DC_READER_NONE;
    } else if (report.state == DC_READER_PASSED && pod) {
        report.state = DC_READER_STARTING;
    } else if (report.state == DC_READER_READY) {
        if (!dc_json_text_is(record, "podUID", dc_uid(pod)) ||
            !dc_worker_pod_runs(pod, &report.endpoint))
            report.state = DC_READER_STARTING;
        report.peer_name = dc_name(pod);
        report.is_root = dc_json_int(pod, "spec.securityContext.runAsUser") == 0;
    }
    return report;
}

/* --- Pods --- */

static void add_anchor_key(const json_t *pod, struct dc_keys *ret)
{
    dc_keys_add(ret, NULL, dc_get_reader_anchor(pod));
}

const json_t *dc_reader_find_pod(struct dc_view *view, const char *anchor_uid)
{
    static const struct dc_index by_anchor = {DC_KUBE_POD, add_anchor_key};

    return json_array_get(dc_view_find(view, &by_anchor, NULL, anchor_uid), 0);
}

const json_t *dc_reader_find_blocked_pod(struct dc_view *view, const json_t *claim)
{
    return dc_json_strings_contain(dc_json_at(claim, "spec.accessModes"), "ReadWriteOncePod")
               ? dc_find_unscheduled_pod(view, dc_namespace(claim), dc_name(claim))
               : NULL;
}

// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply_write.c - actions that are one write to the API server.
 *
 * Every write carries the identity of what was planned on, so that a stale snapshot costs a
 * round trip and never an object. The answer to a write is kept until the watch has caught up.
 */
#include <string.h>

#include "agents/new_volume.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/num.h"
#include "claims/apply.h"
#include "claims/hidden_claim.h"
#include "kube/patch.h"

/* Volumes that are lost more seldom than this are no row of losses, and the next is made at once. */
#define CALM_MS 600000u

/* Whether the watch was faster than the answer: then nothing would come that lets go of it. */
static bool is_in_cache(const struct dc_caches *caches, enum dc_own which, const json_t *object)
{
    const char *version =
        dc_kube_cache_version(which == DC_OWN_VOLUME ? caches->volumes : caches->claims,
                              dc_json_text_or_empty(object, "metadata.uid"));
    uint64_t known;

    return version && dc_parse_u64(version, &known) && known >= dc_object_version(object);
}

/* U's last finalizer went, and U with it: the answer has a version from before. */
static bool ends_claim(const struct dc_action_run *run, const json_t *claim)
{
    return run->kind == DC_ACT_DROP_FINALIZER && dc_json_is_deleting(claim) &&
           json_array_size(dc_json_at(claim, "metadata.finalizers")) == 0;
}

static void keep_reply(struct dc_action_run *run, const struct dc_kube_reply *reply)
{
    static const enum dc_own own[DC_ACT_COUNT] = {
        [DC_ACT_ADD_FINALIZER] = DC_OWN_CLAIM,   [DC_ACT_STRIP_NODE] = DC_OWN_CLAIM,
        [DC_ACT_DROP_FINALIZER] = DC_OWN_CLAIM,  [DC_ACT_CREATE_PRIME] = DC_OWN_HIDDEN,
        [DC_ACT_ASK_VOLUME] = DC_OWN_HIDDEN,     [DC_ACT_RECORD_FILL] = DC_OWN_HIDDEN,
        [DC_ACT_RECORD_DONE] = DC_OWN_HIDDEN,    [DC_ACT_RECORD_CHECKPOINT] = DC_OWN_HIDDEN,
        [DC_ACT_RECORD_FAILED] = DC_OWN_HIDDEN,  [DC_ACT_RELEASE_PRIME] = DC_OWN_HIDDEN,
        [DC_ACT_DELETE_PRIME] = DC_OWN_HIDDEN,   [DC_ACT_REBIND] = DC_OWN_VOLUME,
        [DC_ACT_RECLAIM_DELETE] = DC_OWN_VOLUME,
    };
    const char *kind = dc_json_text_or_empty(reply->body, "kind");

    if (strcmp(kind, "Status") == 0)
        return;
    if (ends_claim(run, reply->body))
        run->entry->ended = true;
    else if (is_in_cache(&run->control->caches, own[run->kind], reply->body))
        dc_entry_drop_older(run->entry, own[run->kind], reply->body, false);
    else
        dc_entry_keep(run->entry, own[run->kind], reply->body);
}

/* P is gone for good, or will be when the watch says so: do not look at its last state again. */
static void note_gone(struct dc_action_run *run, const struct dc_kube_reply *reply)
{
    struct dc_entry *e = run->entry;
    const char *uid = dc_json_text_or_empty(run->hidden, "metadata.uid");
    bool held = reply->answer == DC_KUBE_DONE &&
                json_array_size(dc_json_at(reply->body, "metadata.finalizers")) > 0;
    bool ended = run->kind == DC_ACT_DELETE_PRIME || dc_json_is_deleting(reply->body);

    if (held || (!ended && reply->answer != DC_KUBE_NOT_FOUND))
        return;
    (void)snprintf(e->gone, sizeof e->gone, "%s", uid);
}

/* Someone made P before us: a controller that died before it heard the answer. */
static void on_existing(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_action_run *run = arg;

    run->call[0] = NULL;
    if (reply->answer == DC_KUBE_DONE)
        dc_entry_keep(run->entry, DC_OWN_HIDDEN, reply->body);
    else if (reply->answer != DC_KUBE_NOT_FOUND)
        dc_run_refused(run, &reply->err);
    dc_run_end(run, reply->answer == DC_KUBE_DONE);
}

static void get_existing(struct dc_action_run *run)
{
    const char *ns = run->control->config->volumes_ns;
    char name[DC_HIDDEN_CLAIM_NAME_SIZE];
    const struct dc_kube_request request = {
        .verb = DC_KUBE_GET,
        .ref = {DC_KUBE_PVC, ns, dc_hidden_claim_name(run->entry->uid, name), NULL},
    };

    dc_run_send(run, 0, &request, on_existing);
}

/* Other claims need not find out for themselves what a driver refuses. */
static void leave_to_pods(const struct dc_action_run *run)
{
    struct dc_entry *e = run->entry;
    const char *driver = e->fill.refused_by;

    if (!driver && e->secrets.state == DC_SECRETS_MISSING)
        driver = dc_json_str(run->volume, "spec.csi.driver");
    if (driver)
        dc_refusals_add(&run->control->refusals, driver, dc_clock_ms());
    e->by_pod = true;
}

/* P goes: what its end means for the next one. */
static void learn_from_hidden_claim(const struct dc_action_run *run)
{
    const char *node = dc_json_annotation(run->hidden, DC_NOTE_NODE);
    struct dc_entry *e = run->entry;

    dc_probe_forget(&e->probe); /* the next is made for the source as it is then */
    if (run->by_pod)
        leave_to_pods(run);
    if (run->rejects && node)
        dc_entry_reject(e, node, dc_clock_ms());
    if (run->discards) {
        dc_control_metrics_retry(run->control->metrics, DC_CONTROL_RETRY_VOLUME);
        uint64_t now_ms = dc_clock_ms();

        e->restarts = now_ms - e->discarded_ms > CALM_MS ? 1 : e->restarts + 1;
        e->discarded_ms = now_ms;
    }
}

static void on_written(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_action_run *run = arg;
    bool deletes = run->kind == DC_ACT_DELETE_PRIME || run->kind == DC_ACT_RELEASE_PRIME;

    run->call[0] = NULL;
    if (reply->answer == DC_KUBE_EXISTS && run->kind == DC_ACT_CREATE_PRIME) {
        get_existing(run);
        return;
    }
    if (deletes && (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND))
        note_gone(run, reply);
    if (reply->answer == DC_KUBE_DONE) {
        keep_reply(run, reply);
        if (run->kind == DC_ACT_DROP_FINALIZER && run->phase == DC_PHASE_Succeeded)
            dc_control_metrics_claim(
                run->control->metrics, run->claim,
                dc_backlog_deferred_ms(&run->entry->backlog, dc_clock_ms()));
        if (run->kind == DC_ACT_DELETE_PRIME)
            learn_from_hidden_claim(run);
        dc_run_end(run, true);
        return;
    }
    if (deletes && reply->answer == DC_KUBE_NOT_FOUND) {
        dc_run_end(run, true);
        return;
    }
    if (run->kind == DC_ACT_DROP_FINALIZER && reply->answer == DC_KUBE_NOT_FOUND) {
        dc_control_metrics_action(run->control->metrics, run->kind, true);
        dc_run_await(run);
        return;
    }
    dc_run_fail(run, &reply->err);
}

/* Send a JSON Patch of object; body is stolen. */
static void send_patch(struct dc_action_run *run, enum dc_kube_kind kind, const json_t *object,
                       json_t *body)
{
    dc_autojson json_t *ops = body;
    const struct dc_kube_request request = {
        .verb = DC_KUBE_JSON_PATCH,
        .ref = {kind, dc_json_str(object, "metadata.namespace"),
                dc_json_str(object, "metadata.name"), NULL},
        .body = ops,
    };

    dc_run_send(run, 0, &request, on_written);
}

void dc_run_rebind(struct dc_action_run *run, json_t *body)
{
    send_patch(run, DC_KUBE_PV, run->volume, body);
}

static int note_checkpoint(const struct dc_action_run *run, json_t **ret, struct dc_err *err)
{
    struct dc_fill_findings *f = &run->entry->fill;

    f->unsaved = false;
    f->saved_ms = dc_clock_ms();
    return dc_hidden_claim_record_checkpoint(run->hidden, dc_text(f->checkpoint), ret, err);
}

static int make_patch(const struct dc_action_run *run, const struct dc_action *a, json_t **ret,
                      struct dc_err *err)
{
    const struct dc_fill_findings *f = &run->entry->fill;

    switch ((int)a->kind) {
    case DC_ACT_ADD_FINALIZER:
        return dc_claim_mark(run->claim, ret, err);
    case DC_ACT_DROP_FINALIZER:
        return dc_claim_release(run->claim, a->unused, ret, err);
    case DC_ACT_STRIP_NODE:
        return dc_claim_strip_node(
            run->claim, dc_json_annotation(run->claim, DC_NOTE_SELECTED_NODE), ret, err);
    case DC_ACT_RELEASE_PRIME:
        return dc_hidden_claim_release(run->hidden, a->unused, ret, err);
    case DC_ACT_ASK_VOLUME:
        return dc_new_volume_ask(run->hidden, a->provisioner, ret, err);
    case DC_ACT_RECORD_FILL:
        return dc_hidden_claim_record_fill(run->hidden, a, f->starts_over, ret, err);
    case DC_ACT_RECORD_DONE:
        return dc_hidden_claim_record_done(run->hidden, dc_text(f->digest), a->releases, ret,
                                           err);
    case DC_ACT_RECORD_CHECKPOINT:
        return note_checkpoint(run, ret, err);
    case DC_ACT_RECORD_FAILED:
        return dc_hidden_claim_record_failed(run->hidden, a->report.reason, a->report.message,
                                             ret, err);
    case DC_ACT_RECLAIM_DELETE:
        return dc_volume_reclaim(run->volume, run->hidden, ret, err);
    default:
        return dc_fail(err, DC_INTERNAL, 0, "action %s is no patch", dc_action_name(a->kind));
    }
}

void dc_run_patch(struct dc_action_run *run, enum dc_kube_kind kind, const json_t *object,
                  const struct dc_action *a)
{
    struct dc_err err = {0};
    json_t *body = NULL;

    if (make_patch(run, a, &body, &err) == 0) {
        send_patch(run, kind, object, body);
        return;
    }
    dc_run_fail(run, &err);
}

void dc_run_create_hidden_claim(struct dc_action_run *run, const struct dc_observation *s,
                                const struct dc_action *a)
{
    const struct dc_obs_origin *o = &s->observed.origin;
    const struct dc_hidden_claim_clone clone = {
        .way = a->way,
        .why = a->why,
        .replays = a->worker && o->skips_journal,
        .snapshot = run->entry->shared_snapshot,
        .volume = s->observed.copy_source.ready && !s->observed.copy_source.deleting
                      ? s->observed.copy_source.volume
                      : o->volume,
        .origin = o->uid,
        .node = o->node,
    };
    const char *class = dc_text(s->observed.claim.class_name);
    bool at_risk = dc_new_volume_at_risk(&run->control->caches, class);
    bool announces = at_risk || !dc_new_volume_is_retained(&run->control->caches, class);
    const struct dc_hidden_claim_spec spec = {
        .clone = o->clone ? &clone : NULL,
        .claim = s->claim,
        .source = s->source,
        .volumes_ns = run->control->config->volumes_ns,
        .copy_labels = &run->control->settings->copy_labels,
        .copy_annotations = &run->control->settings->copy_annotations,
        .node = a->node,
        .from = a->from,
        .validator = dc_text(run->entry->probe.validator),
        .labels = run->entry->probe.labels,
        .attempt = run->entry->restarts + 1,
        .defers = a->defers,
        .worker = a->worker,
        .two_pods = a->two_pods,
        .provisioner = announces ? s->observed.class.provisioner : NULL,
        .at_risk = at_risk,
    };
    struct dc_err err = {0};
    dc_autojson json_t *hidden = NULL;

    if (dc_hidden_claim_make(&spec, &hidden, &err) != 0) {
        dc_run_fail(run, &err);
        return;
    }
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE,
        .ref = {.kind = DC_KUBE_PVC, .ns = spec.volumes_ns},
        .body = hidden,
    };
    dc_run_send(run, 0, &request, on_written);
}

void dc_run_delete_hidden_claim(struct dc_action_run *run)
{
    if (!dc_kube_has_finalizer(run->hidden, DC_HIDDEN_CLAIM_FINALIZER))
        dc_run_release_fill(run); /* nobody else will */
    const struct dc_kube_request request = {
        .verb = DC_KUBE_DELETE,
        .ref = {DC_KUBE_PVC, run->control->config->volumes_ns,
                dc_json_str(run->hidden, "metadata.name"), NULL},
        .uid = dc_json_str(run->hidden, "metadata.uid"),
        .resource_version = dc_json_str(run->hidden, "metadata.resourceVersion"),
    };

    dc_run_send(run, 0, &request, on_written);
}

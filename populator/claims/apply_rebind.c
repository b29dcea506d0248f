// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply_rebind.c - give V to U, after a last live look at U and its source.
 *
 * The caches may be behind: U must still be this U, not going and not bound to another volume, and
 * our VolumeAttachment and worker pod must be gone. S, the claim or snapshot that a Clone names, and the
 * ReferenceGrant for it must be those that the plan has compared with what was copied. V need not be looked at: the patch holds only for
 * the V that the plan has seen, unchanged, and P's. That nobody else's names V is taken from the watch: nobody makes one for a
 * volume that only the hidden claim may use.
 */
#include <string.h>

#include "agents/worker.h"
#include "base/buf.h"
#include "base/json.h"
#include "base/num.h"
#include "claims/apply.h"
#include "claims/attachment.h"
#include "claims/hidden_claim.h"
#include "decant/log.h"

static void rebind(struct dc_action_run *run)
{
    struct dc_err err = {0};
    json_t *body = NULL;

    if (dc_volume_rebind(run->volume, run->hidden, run->claim, &body, &err) == 0) {
        dc_run_rebind(run, body);
        return;
    }
    dc_run_fail(run, &err);
}

/* --- Labels that the source has for U, before anybody can use it --- */

/* The owner's own ones count. NULL: none are missing. */
static json_t *missing_labels(const struct dc_action_run *run)
{
    dc_autojson json_t *used = NULL;
    struct dc_err ignored = {0};
    json_t *missing = NULL, *value;
    const char *key;

    if (dc_hidden_claim_source(run->hidden, &used, &ignored) != 0)
        return NULL;
    json_object_foreach (json_object_get(used, "labels"), key, value) {
        if (dc_json_label(run->claim, key))
            continue;
        if (!missing)
            missing = json_object();
        (void)json_object_set(missing, key, value);
    }
    return missing;
}

static void on_labelled(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_action_run *run = arg;

    run->call[0] = NULL;
    if (reply->answer == DC_KUBE_DONE) {
        dc_entry_keep(run->entry, DC_OWN_CLAIM, reply->body);
        json_decref(run->claim);
        run->claim = json_incref(reply->body);
    } else if (reply->answer == DC_KUBE_DENIED || reply->answer == DC_KUBE_INVALID) {
        /* A cluster's policy: the data is no worse without them. */
        dc_log_err(DC_LOG_WARN, "control",
                   "ignoring: the claim does not get the labels that its image has",
                   &reply->err, NULL);
    } else {
        dc_run_fail(run, &reply->err);
        return;
    }
    rebind(run);
}

static void finish_check(struct dc_action_run *run)
{
    if (--run->step > 0)
        return;
    if (run->stale) {
        dc_run_end(run, false); /* the plan looks again, at what the answers said */
        return;
    }
    json_t *labels = missing_labels(run);
    if (!labels) {
        rebind(run);
        return;
    }
    /* The UID holds the patch back from another claim of that name. */
    dc_autojson json_t *body =
        json_pack("{s{ss so}}", "metadata", "uid", run->entry->uid, "labels", labels);
    const struct dc_kube_request request = {
        .verb = DC_KUBE_MERGE_PATCH,
        .ref = {DC_KUBE_PVC, run->entry->ns, run->entry->name, NULL},
        .body = body,
    };
    dc_run_send(run, 0, &request, on_labelled);
}

/* The answer to a live look at *object; false: it is not there, or another one of that name. */
static bool take_live_object(struct dc_action_run *run, const struct dc_kube_reply *reply,
                             enum dc_own which, json_t **object)
{
    if (reply->answer != DC_KUBE_DONE) {
        run->stale = true;
        if (reply->answer != DC_KUBE_NOT_FOUND)
            dc_run_refused(run, &reply->err);
        return false;
    }
    if (!dc_json_is_same_object(reply->body, *object)) {
        run->stale = true;
        return false;
    }
    dc_entry_keep(run->entry, which, reply->body);
    json_decref(*object);
    *object = json_incref(reply->body);
    return true;
}

/* U may name V already, by its owner's hand: only another volume is in the way. */
static bool is_free(const json_t *claim, const struct dc_action_run *run)
{
    const char *named = dc_json_text_or_empty(claim, "spec.volumeName");

    return !dc_json_is_deleting(claim) &&
           (!named[0] || dc_json_text_is(run->volume, "metadata.name", named));
}

static void on_claim(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_action_run *run = arg;

    run->call[0] = NULL;
    if (take_live_object(run, reply, DC_OWN_CLAIM, &run->claim) && !is_free(run->claim, run))
        run->stale = true;
    finish_check(run);
}

/* Each cache is as of another moment: a new leader may see P filled and V not yet attached. */
static void on_attachment(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_action_run *run = arg;

    run->call[1] = NULL;
    if (reply->answer != DC_KUBE_NOT_FOUND)
        run->stale = true;
    if (reply->answer == DC_KUBE_DONE) {
        dc_entry_keep(run->entry, DC_OWN_ATTACHMENT, reply->body);
        dc_entry_attached(run->entry, reply->body, false);
    } else if (reply->answer != DC_KUBE_NOT_FOUND) {
        dc_run_refused(run, &reply->err);
    }
    finish_check(run);
}

/* The name is U's: whatever is there is, or wants to be, a writer of V. */
static void on_worker(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_action_run *run = arg;

    run->call[2] = NULL;
    if (reply->answer != DC_KUBE_NOT_FOUND)
        run->stale = true;
    if (reply->answer != DC_KUBE_NOT_FOUND && reply->answer != DC_KUBE_DONE)
        dc_run_refused(run, &reply->err);
    finish_check(run);
}

/* --- S, what it names, and who lets U have that --- */

enum basis { SOURCE, ORIGIN, GRANT };
#define FIRST_SLOT 3 /* of run->call */

/* Whether the same is there as was planned on, or neither. */
static bool is_unchanged(const json_t *observed, const json_t *now)
{
    static const char *const same[] = {"metadata.uid", "metadata.deletionTimestamp"};

    for (size_t i = 0; i < DC_LEN(same); i++)
        if (!dc_json_text_is(now, same[i], dc_json_text_or_empty(observed, same[i])))
            return false;
    return dc_json_int(now, "metadata.generation") ==
           dc_json_int(observed, "metadata.generation");
}

static void compare_basis(struct dc_action_run *run, enum basis which,
                          const struct dc_kube_reply *reply)
{
    const json_t *now = json_array_get(json_object_get(reply->body, "items"), 0);
    bool known = reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND;

    run->call[FIRST_SLOT + which] = NULL;
    if (!known)
        dc_run_refused(run, &reply->err);
    if (!known || !is_unchanged(run->basis[which], now))
        run->stale = true;
    finish_check(run);
}

static void on_source(void *arg, const struct dc_kube_reply *reply)
{
    compare_basis(arg, SOURCE, reply);
}

static void on_origin(void *arg, const struct dc_kube_reply *reply)
{
    compare_basis(arg, ORIGIN, reply);
}

static void on_grant(void *arg, const struct dc_kube_reply *reply)
{
    compare_basis(arg, GRANT, reply);
}

/* By a list, for which there is a right that the watches need too. */
static void list_object(struct dc_action_run *run, enum basis which, struct dc_kube_ref ref)
{
    static dc_kube_done_fn *const done[] = {on_source, on_origin, on_grant};
    dc_autofree char *selector = dc_asprintf("metadata.name=%s", ref.name);
    const struct dc_kube_request request = {.verb = DC_KUBE_LIST,
                                            .ref = {ref.kind, ref.ns, NULL, NULL},
                                            .field_selector = selector};
    struct dc_err err = {0};

    run->step++;
    if (selector && dc_kube_start(run->control->kube, &request, done[which], run,
                                  &run->call[FIRST_SLOT + which], &err) == 0)
        return;
    run->stale = true;
    finish_check(run);
}

static void check_source(struct dc_action_run *run, const struct dc_observation *s)
{
    const char *kind = s->observed.claim.source_kind;
    const struct dc_obs_origin *o = &s->observed.origin;

    run->basis[SOURCE] = json_incref(s->source);
    list_object(run, SOURCE,
                (struct dc_kube_ref){strcmp(kind, "Import") == 0  ? DC_KUBE_IMPORT
                                     : strcmp(kind, "Clone") == 0 ? DC_KUBE_CLONE
                                                                  : DC_KUBE_UPLOAD,
                                     run->entry->ns, s->observed.claim.source_name, NULL});
    if (!o->clone)
        return;
    run->basis[ORIGIN] = json_incref(s->origin);
    list_object(run, ORIGIN,
                (struct dc_kube_ref){o->snapshot ? DC_KUBE_SNAPSHOT : DC_KUBE_PVC, o->ns,
                                     o->name, NULL});
    if (!s->grant)
        return;
    run->basis[GRANT] = json_incref(s->grant);
    list_object(run, GRANT,
                (struct dc_kube_ref){dc_json_text_is(s->grant, "kind", "DataVolume")
                                         ? DC_KUBE_DATAVOLUME
                                         : DC_KUBE_REFERENCEGRANT,
                                     dc_json_text_or_empty(s->grant, "metadata.namespace"),
                                     dc_json_text_or_empty(s->grant, "metadata.name"), NULL});
}

/* --- All of it --- */

static void get_object(struct dc_action_run *run, unsigned slot, struct dc_kube_ref ref,
                       dc_kube_done_fn *done)
{
    const struct dc_kube_request request = {.verb = DC_KUBE_GET, .ref = ref};
    struct dc_err err = {0};

    if (dc_kube_start(run->control->kube, &request, done, run, &run->call[slot], &err) == 0)
        return;
    run->stale = true;
    finish_check(run);
}

void dc_run_check_and_rebind(struct dc_action_run *run, const struct dc_observation *s)
{
    const struct dc_kube_ref claim = {DC_KUBE_PVC, run->entry->ns, run->entry->name, NULL};
    const char *node = dc_json_annotation(run->hidden, DC_NOTE_NODE);
    char name[DC_ATTACHMENT_NAME_SIZE];
    const struct dc_kube_ref attachment = {
        DC_KUBE_VOLUMEATTACHMENT, NULL,
        dc_attachment_name(dc_json_text_or_empty(run->hidden, "metadata.uid"), node ? node : "",
                           name),
        NULL};

    char pod[DC_HIDDEN_CLAIM_NAME_SIZE];
    const char *shared = dc_worker_share_pod(run->control, run->entry);
    const struct dc_kube_ref worker = {
        DC_KUBE_POD, run->control->config->volumes_ns,
        shared[0] ? shared : dc_hidden_claim_name(run->entry->uid, pod), NULL};

    run->step = 2; /* this function holds the run too, until all are asked */
    get_object(run, 0, claim, on_claim);
    if (run->attaches) {
        run->step++;
        get_object(run, 1, attachment, on_attachment);
    }
    if (run->worker) {
        run->step++;
        get_object(run, 2, worker, on_worker);
    }
    check_source(run, s);
    finish_check(run);
}

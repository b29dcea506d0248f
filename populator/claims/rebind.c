// SPDX-License-Identifier: Apache-2.0
/*
 * claims/rebind.c - gives the volume to the claim, after a last look at the API server itself.
 *
 * The caches may be behind. The claim must still be this one, not going and not bound to another volume, and our
 * worker pod must be gone, as must a VolumeAttachment that is not kept for a pod.
 * The source, the claim or snapshot that a Clone names, and the grant for that
 * must be those that the plan has compared with what was copied.
 *
 * The volume need not be read: the patch holds only for the version that the plan has seen, and while it is the hidden
 * claim's. That no attachment of somebody else names it is taken from the cache: nobody makes one for a volume that only the
 * hidden claim may use.
 */
#include <stdio.h>
#include <string.h>

#include "agents/backup_source.h"
#include "agents/source.h"
#include "base/num.h"
#include "claims/apply.h"
#include "claims/handovers.h"
#include "claims/hidden_claim.h"
#include "claims/worker_share.h"
#include "decant/log.h"
#include "runtime/cdi_names.h"
#include "runtime/storage/destroy.h"

#define CHECKS_MAX 5

struct check {
    enum { IS_FREE, IS_GONE, IS_UNCHANGED } expects;
    struct dc_kube_ref ref;
    const json_t *observed;
};

struct checks {
    struct check all[CHECKS_MAX];
    size_t n;
    char attachment[DC_ATTACHMENT_NAME_SIZE], pod[DC_HIDDEN_CLAIM_NAME_SIZE];
};

static void list_checks(const struct dc_action_run *run, struct checks *c)
{
    const struct dc_observation *s = run->s;
    const struct dc_observed *o = &s->observed;
    const char *shared = dc_worker_share_pod(run->claims, run->entry);
    enum dc_kube_kind kind = DC_KUBE_UPLOAD;

    c->all[c->n++] = (struct check){IS_FREE, dc_ref_of(DC_KUBE_PVC, s->claim), s->claim};
    /* Each cache is as of another moment: a new leader may see the hidden claim filled and its volume not yet attached. */
    if (dc_writer_is_pod(o->hidden.route.writer))
        c->all[c->n++] = (struct check){
            IS_GONE,
            {DC_KUBE_POD, run->view->config->volumes_ns,
             shared[0] ? shared : dc_hidden_claim_name(o->claim.uid, c->pod), NULL},
            NULL};
    else if (s->attachment)
        c->all[c->n++] = (struct check){
            IS_UNCHANGED, dc_ref_of(DC_KUBE_VOLUMEATTACHMENT, s->attachment), s->attachment};
    else if (o->attachment.needed)
        c->all[c->n++] = (struct check){
            IS_GONE,
            {DC_KUBE_VOLUMEATTACHMENT, NULL,
             dc_attachment_name(o->hidden.uid, o->hidden.node, c->attachment), NULL},
            NULL};
    (void)dc_source_kind(s->claim, &kind);
    c->all[c->n++] = (struct check){
        IS_UNCHANGED, {kind, s->source_ns, o->claim.source_name, NULL}, s->source};
    if (!o->origin.clone)
        return;
    kind = o->origin.snapshot ? DC_KUBE_SNAPSHOT : DC_KUBE_PVC;
    c->all[c->n++] =
        (struct check){IS_UNCHANGED, {kind, o->origin.ns, o->origin.name, NULL}, s->origin};
    kind = dc_json_text_is(s->grant, "kind", "DataVolume") ? DC_KUBE_DATAVOLUME
                                                           : DC_KUBE_REFERENCEGRANT;
    if (s->grant)
        c->all[c->n++] = (struct check){IS_UNCHANGED, dc_ref_of(kind, s->grant), s->grant};
}

/* Sources and grants by a list: the roles allow that for the watches, and not always a get. */
static void ask_server(const struct check *c, struct dc_outcome *out)
{
    char selector[sizeof "metadata.name=" + 256];

    if (c->expects != IS_UNCHANGED) {
        dc_read(out, c->ref.kind, c->ref.ns, c->ref.name);
        return;
    }
    (void)snprintf(selector, sizeof selector, "metadata.name=%s", c->ref.name);
    dc_add_request(out,
                   &(struct dc_kube_request){.verb = DC_KUBE_LIST,
                                             .ref = {c->ref.kind, c->ref.ns, NULL, NULL},
                                             .field_selector = selector},
                   NULL);
}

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

static bool is_as_expected(const struct dc_observation *s, const struct check *c,
                           const struct dc_answer *a)
{
    const char *named = dc_json_text_or_empty(a->body, "spec.volumeName");

    if (c->expects == IS_GONE)
        return a->answer == DC_KUBE_NOT_FOUND;
    if (c->expects == IS_UNCHANGED)
        return is_unchanged(c->observed, json_array_get(json_object_get(a->body, "items"), 0));
    /* The claim may name the volume already, by its owner's hand: only another one is in the way. */
    return a->answer == DC_KUBE_DONE && dc_json_is_same_object(a->body, c->observed) &&
           !dc_json_is_deleting(a->body) &&
           (!named[0] || strcmp(named, dc_name(s->volume)) == 0);
}

/* False: they are asked for, or have failed. */
static bool pass_checks(struct dc_action_run *run)
{
    struct checks checks = {0};

    list_checks(run, &checks);
    if (run->step != DC_STEP_CHECKS) {
        for (size_t i = 0; i < checks.n; i++)
            ask_server(&checks.all[i], run->out);
        run->out->step = DC_STEP_CHECKS;
        return false;
    }
    for (size_t i = 0; i < checks.n; i++) {
        if (i < run->view->n_answers &&
            is_as_expected(run->s, &checks.all[i], &run->view->answers[i]))
            continue;
        (void)dc_fail(&run->out->failure, DC_BUSY, 0, "%s is not as the cache has it",
                      checks.all[i].ref.name);
        return false;
    }
    return true;
}

/* Of a snapshot of a Filesystem volume nobody knows what is in it. */
static bool has_disk_file(const struct dc_observation *s)
{
    const char *content = dc_json_annotation(s->origin, DC_NOTE_CDI_CONTENT);

    if (s->observed.volume.block)
        return false;
    if (!s->observed.origin.clone)
        return !dc_source_is_tree(dc_observation_source_spec(s));
    return (content && strcmp(content, "kubevirt") == 0) ||
           dc_json_text_is(s->origin, "spec.volumeMode", "Block") ||
           dc_json_text_is(s->origin_volume, "spec.sourceVolumeMode", "Block");
}

/* Without it KubeVirt exports a Filesystem claim as a tree of files (pkg/storage/export/export, isKubevirtContentType). NULL: none. */
static json_t *make_content_note(const struct dc_observation *s)
{
    return has_disk_file(s) && !dc_json_annotation(s->claim, DC_NOTE_CDI_CONTENT)
               ? json_pack("{ss}", DC_NOTE_CDI_CONTENT, "kubevirt")
               : NULL;
}

/* The annotations that the PVC lacks. NULL: none. */
static json_t *make_notes(const struct dc_observation *s)
{
    dc_autojson json_t *lineage = dc_backup_make_lineage(s->claim, s->hidden);
    const char *present = dc_json_annotation(s->claim, DC_NOTE_LINEAGE);
    json_t *notes = make_content_note(s);

    if (!lineage || (present && strcmp(present, json_string_value(lineage)) == 0))
        return notes;
    notes = notes ? notes : json_object();
    (void)json_object_set(notes, DC_NOTE_LINEAGE, lineage);
    return notes;
}

/* What the source says of the claim, before anybody can use it. The owner's own labels and annotations count. False: none are missing. */
static bool add_labels(struct dc_action_run *run)
{
    json_t *missing = NULL, *notes = make_notes(run->s), *value;
    const char *key;

    json_object_foreach (json_object_get(run->s->used, "labels"), key, value) {
        if (dc_json_label(run->s->claim, key))
            continue;
        if (!missing)
            missing = json_object();
        (void)json_object_set(missing, key, value);
    }
    if (!missing && !notes)
        return false;
    dc_merge(run->out, DC_KUBE_PVC, run->s->claim,
             json_pack("{s{so* so*}}", "metadata", "labels", missing, "annotations", notes));
    run->out->step = DC_STEP_LABELS;
    run->out->tolerant = true;
    return true;
}

/* If a policy of the cluster refuses them, the data is no worse without them. */
static bool take_labels(struct dc_action_run *run)
{
    const struct dc_answer *a = &run->view->answers[0];

    if (a->answer == DC_KUBE_DENIED || a->answer == DC_KUBE_INVALID)
        dc_log_err(DC_LOG_WARN, "control",
                   "ignoring: the claim does not get the labels and annotations that describe "
                   "its image",
                   &a->err, NULL);
    else if (a->answer != DC_KUBE_DONE)
        run->out->failure = a->err;
    return run->out->failure.kind == DC_OK;
}

/* Checks, labels, and the record of the handover. Returns true when all are done. */
static bool prepare_rebind(struct dc_action_run *run)
{
    if (run->step == DC_STEP_HANDOVER)
        return dc_record_handover(run);
    if (run->step == DC_STEP_LABELS)
        return take_labels(run) && dc_record_handover(run);
    return pass_checks(run) && !add_labels(run) && dc_record_handover(run);
}

void dc_run_rebind(struct dc_action_run *run)
{
    const struct dc_observation *s = run->s;
    struct dc_err *err = &run->out->failure;
    json_t *ops = NULL;

    if (dc_check_may_bind(s->volume, run->action->permit, err) != 0)
        return;
    if (!prepare_rebind(run) ||
        dc_volume_rebind(s->volume, s->hidden, s->claim, run->action->permit, &ops, err) != 0)
        return;
    dc_add_patch(run->out, DC_KUBE_PV, s->volume, ops);
    dc_finish_handover(run);
}

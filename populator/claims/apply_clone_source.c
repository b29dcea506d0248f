// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply_clone_source.c - make and delete the hidden claim from which is copied.
 *
 * Of a twin the PersistentVolume is made first and deleted first: whatever a crash leaves, the claim or
 * that volume's own label says for whom it was. Kubernetes keeps the volume until the claim is gone.
 */
#include "agents/copy_source.h"
#include "agents/device_clone.h"
#include "agents/new_volume.h"
#include "claims/apply.h"
#include "claims/clone.h"

static void create_claim(struct dc_action_run *run, const json_t *claim)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE,
        .ref = {.kind = DC_KUBE_PVC, .ns = run->control->config->volumes_ns},
        .body = claim,
    };

    dc_run_send(run, 0, &request, dc_run_on_made);
}

static void restore_snapshot(struct dc_action_run *run, const struct dc_observation *s,
                             const char *node)
{
    const struct dc_obs_origin *o = &s->observed.origin;
    const struct dc_copy_source_spec spec = {
        .volumes_ns = run->control->config->volumes_ns,
        .uid = run->entry->uid,
        .snapshot = run->entry->shared_snapshot,
        .origin = o->uid,
        .class = s->observed.copy_source.class,
        .provisioner =
            dc_new_volume_at_risk(&run->control->caches, s->observed.copy_source.class)
                ? o->driver
                : NULL,
        .node = dc_copy_source_node(&run->control->caches, &s->observed, node),
        .block = o->block,
        .bytes = o->bytes > 0 ? o->bytes : s->observed.claim.request_bytes,
    };
    dc_autojson json_t *claim = NULL;
    struct dc_err err = {0};

    if (dc_copy_source_make(&spec, &claim, &err) == 0)
        create_claim(run, claim);
    else
        dc_run_fail(run, &err);
}

/* --- A twin --- */

static void on_volume(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_action_run *run = arg;

    run->call[0] = NULL;
    if (reply->answer == DC_KUBE_DONE) /* one that is there already may be going: look again */
        create_claim(run, run->body);
    else
        dc_run_fail(run, &reply->err);
}

static void create_second_volume(struct dc_action_run *run, const struct dc_observation *s)
{
    const char *ns = run->control->config->volumes_ns, *uid = run->entry->uid;
    dc_autojson json_t *volume = NULL;
    char claim[DC_SHARED_SNAPSHOT_NAME_SIZE];
    const struct dc_second_volume_spec spec = {
        s->origin_volume, ns, dc_copy_source_name(uid, claim), DC_LABEL_CLAIM_UID, uid};
    struct dc_err err = {0};

    if (dc_second_volume_make(&spec, &volume, &err) != 0 ||
        dc_second_volume_make_claim(&spec, &run->body, &err) != 0) {
        dc_run_fail(run, &err);
        return;
    }
    if (s->second_volume) {
        create_claim(run, run->body);
        return;
    }
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE, .ref = {.kind = DC_KUBE_PV}, .body = volume};
    dc_run_send(run, 0, &request, on_volume);
}

static void clone_device(struct dc_action_run *run, const struct dc_observation *s)
{
    const struct dc_device_clone_spec spec = dc_device_clone_of_copy(&run->control->caches, s);
    char name[DC_DEVICE_CLONE_NAME_SIZE];
    struct dc_kube_request request;
    struct dc_err err = {0};

    if (dc_device_clone_request(&spec, name, &run->body, &request, &err) == 0)
        dc_run_send(run, 0, &request, dc_run_on_made);
    else
        dc_run_fail(run, &err);
}

/* --- Its end --- */

static void delete_object(struct dc_action_run *run, enum dc_kube_kind kind,
                          const json_t *object, dc_kube_done_fn *done)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_DELETE,
        .ref = {kind, dc_json_str(object, "metadata.namespace"),
                dc_json_str(object, "metadata.name"), NULL},
        .uid = dc_json_str(object, "metadata.uid"),
    };

    dc_run_send(run, 0, &request, done);
}

static void on_volume_deleted(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_action_run *run = arg;

    run->call[0] = NULL;
    if (reply->answer != DC_KUBE_DONE && reply->answer != DC_KUBE_NOT_FOUND)
        dc_run_fail(run, &reply->err);
    else if (run->body)
        delete_object(run, DC_KUBE_PVC, run->body, dc_run_on_dropped);
    else
        dc_run_await(run);
}

static void delete_copy_source(struct dc_action_run *run, const struct dc_observation *s)
{
    run->body = json_incref(s->copy_source);
    if (s->second_volume)
        delete_object(run, DC_KUBE_PV, s->second_volume, on_volume_deleted);
    else
        delete_object(run, DC_KUBE_PVC, s->copy_source, dc_run_on_dropped);
}

void dc_run_copy_source(struct dc_action_run *run, const struct dc_observation *s,
                        const char *node)
{
    if (run->kind == DC_ACT_CREATE_STAND)
        restore_snapshot(run, s, node);
    else if (run->kind == DC_ACT_CREATE_TWIN)
        create_second_volume(run, s);
    else if (run->kind == DC_ACT_CLONE_DEVICE)
        clone_device(run, s);
    else
        delete_copy_source(run, s);
}

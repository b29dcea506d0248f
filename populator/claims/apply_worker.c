// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply_worker.c - make and delete the pod that fills V, and the one that lends to it.
 *
 *     read the authority -> a certificate for this P, in a Secret of P's -> the pod -> the lender
 *
 * The authority's key is in memory for as long as one signature takes. All names are of P and its
 * generation: who comes after a crash finds what is there and goes on.
 */
#include <stdio.h>
#include <string.h>

#include "agents/copy_source.h"
#include "agents/device_clone.h"
#include "agents/worker.h"
#include "base/clock.h"
#include "base/json.h"
#include "claims/apply.h"
#include "claims/clone.h"
#include "claims/hidden_claim.h"
#include "runtime/cert_secrets.h"
#include "runtime/certs.h"

/* It is done; the watch shows it. */
static void await_watch(struct dc_action_run *run)
{
    dc_control_metrics_action(run->control->metrics, run->kind, true);
    dc_run_await(run);
}

/* The image that was looked at; or what its tag stands for by now, where nobody could look. */
static void pull_image(const struct dc_action_run *run, struct dc_worker_spec *spec)
{
    dc_autojson json_t *used = NULL;
    struct dc_err ignored = {0}; /* of a note of ours */

    (void)dc_hidden_claim_source(run->hidden, &used, &ignored);
    dc_reference_runtime_name(dc_json_text_or_empty(run->spec, "registry.url"),
                              dc_json_text_or_empty(used, "validator"), spec->image);
    spec->architecture = dc_json_str(run->spec, "registry.platform.architecture");
    spec->mounts_image = dc_worker_mounts_images(run->control->caches.nodes, spec->template);
}

static struct dc_worker_spec spec_of(const struct dc_action_run *run)
{
    const char *mode = dc_json_text_or_empty(run->volume, "spec.volumeMode");
    const char *content = dc_json_text_or_empty(run->spec, "contentType");

    struct dc_worker_spec spec = {
        .template = dc_worker_template(run->control->caches.templates),
        .hidden = run->hidden,
        .block = strcmp(mode, "Block") == 0,
        .archive = strcmp(content, "archive") == 0 || dc_json_at(run->spec, "exact.file"),
        .device_nodes = dc_json_text_is(run->spec, "deviceNodes", "create"),
        .generation = run->generation,
        .copied = run->copied,
        .source_claim = run->node[0] ? run->node : NULL,
        .replays = run->replays,
        .two_pods = run->two_pods,
        .exports = run->step > 0,
        .others = run->body,
    };
    if (dc_source_node_pulls(run->spec))
        pull_image(run, &spec);
    return spec;
}

/* --- The pods --- */

static void fail_creation(struct dc_action_run *run, const struct dc_err *err)
{
    dc_worker_share_failed(run->control, run->body);
    dc_run_fail(run, err);
}

static void create_pod(struct dc_action_run *run);

static void next_pod(struct dc_action_run *run)
{
    if (run->two_pods && run->step++ == 0)
        create_pod(run);
    else
        await_watch(run);
}

static const char *pod_name(const struct dc_action_run *run,
                            char ret[DC_HIDDEN_CLAIM_NAME_SIZE])
{
    return run->step > 0 ? dc_export_pod_name(run->entry->uid, ret)
                         : dc_hidden_claim_name(run->entry->uid, ret);
}

/* The name is taken: by ours, from before a crash, or by somebody's. */
static void on_existing(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_action_run *run = arg;
    char name[DC_HIDDEN_CLAIM_NAME_SIZE];
    struct dc_err err = {0};
    const char *of;

    run->call[0] = NULL;
    if (reply->answer != DC_KUBE_DONE || dc_is_ours(reply->body, &of)) {
        next_pod(run);
        return;
    }
    (void)dc_fail(&err, DC_BAD_INPUT, 0,
                  "a pod named %s is in the hidden namespace and is not ours: an "
                  "administrator has to delete it",
                  pod_name(run, name));
    fail_creation(run, &err);
}

static void on_pod(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_action_run *run = arg;
    char name[DC_HIDDEN_CLAIM_NAME_SIZE];

    run->call[0] = NULL;
    if (reply->answer == DC_KUBE_DONE) {
        next_pod(run);
    } else if (reply->answer == DC_KUBE_EXISTS) {
        const struct dc_kube_request request = {
            .verb = DC_KUBE_GET,
            .ref = {DC_KUBE_POD, run->control->config->volumes_ns, pod_name(run, name), NULL},
        };
        dc_run_send(run, 0, &request, on_existing);
    } else {
        fail_creation(run, &reply->err);
    }
}

static void create_pod(struct dc_action_run *run)
{
    const struct dc_worker_spec spec = spec_of(run);
    dc_autojson json_t *body = NULL;
    struct dc_err err = {0};

    if (dc_worker_make(&spec, &body, &err) != 0) {
        fail_creation(run, &err);
        return;
    }
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE,
        .ref = {.kind = DC_KUBE_POD, .ns = run->control->config->volumes_ns},
        .body = body,
    };
    dc_run_send(run, 0, &request, on_pod);
}

/* --- Its certificate --- */

static void on_secret(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_action_run *run = arg;

    run->call[0] = NULL;
    dc_secret_wipe(reply->body);
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_EXISTS)
        create_pod(run);
    else
        fail_creation(run, &reply->err);
}

static void create_secret(struct dc_action_run *run, const struct dc_rotation *ca)
{
    const struct dc_worker_spec spec = spec_of(run);
    const struct dc_kube_ref ref = {.kind = DC_KUBE_SECRET,
                                    .ns = run->control->config->volumes_ns};
    json_t *body = NULL;
    struct dc_err err = {0};

    if (dc_worker_secret(&spec, ca, run->control->config->lifetimes.leaf_s,
                         dc_clock_wall_ms() / 1000, &body, &err) != 0) {
        fail_creation(run, &err);
        return;
    }
    const struct dc_kube_request request = {.verb = DC_KUBE_CREATE, .ref = ref, .body = body};
    dc_run_send(run, 0, &request, on_secret);
    dc_secret_wipe(body); /* it was sent as text */
    json_decref(body);
}

static void on_authority(void *arg, const struct dc_kube_reply *reply)
{
    DC_AUTO(dc_rotation_done) struct dc_rotation ca = {0};
    struct dc_action_run *run = arg;

    run->call[0] = NULL;
    if (reply->answer != DC_KUBE_DONE && reply->answer != DC_KUBE_NOT_FOUND) {
        fail_creation(run, &reply->err);
        return;
    }
    if (reply->answer == DC_KUBE_DONE) {
        dc_secret_read_ca(&ca, reply->body);
        dc_secret_wipe(reply->body);
    }
    create_secret(run, &ca);
}

void dc_run_create_worker(struct dc_action_run *run, const struct dc_observation *s)
{
    const struct dc_device_clone_spec device =
        dc_device_clone_of_copy(&run->control->caches, s);
    char name[DC_DEVICE_CLONE_NAME_SIZE];
    const struct dc_kube_request request = {
        .verb = DC_KUBE_GET,
        .ref = {DC_KUBE_SECRET, run->control->config->ns, DC_CA_SECRET, NULL},
    };

    (void)snprintf(run->node, sizeof run->node, "%s", dc_device_clone_choose(&device, name));
    run->replays = s->observed.hidden.replays ||
                   dc_copy_source_is_temporary(s->copied, run->control->config->volumes_ns);
    run->body = dc_worker_share_take(run->control, run->entry);
    dc_run_send(run, 0, &request, on_authority);
}

/* --- Its end --- */

static void delete_pod(struct dc_action_run *run, const json_t *pod);

static void on_deleted(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_action_run *run = arg;
    dc_autojson json_t *other = dc_steal(run->body);

    run->call[0] = NULL;
    if (reply->answer != DC_KUBE_DONE && reply->answer != DC_KUBE_NOT_FOUND &&
        reply->answer != DC_KUBE_CONFLICT) /* another one of that name by now */
        dc_run_fail(run, &reply->err);
    else if (other)
        delete_pod(run, other);
    else
        await_watch(run);
}

static void delete_pod(struct dc_action_run *run, const json_t *pod)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_DELETE,
        .ref = {DC_KUBE_POD, run->control->config->volumes_ns,
                dc_json_str(pod, "metadata.name"), NULL},
        .uid = dc_json_str(pod, "metadata.uid"),
    };

    dc_run_send(run, 0, &request, on_deleted);
}

void dc_run_delete_worker(struct dc_action_run *run, const struct dc_observation *s)
{
    run->body = s->worker ? json_incref(s->export_pod) : NULL;
    delete_pod(run, s->worker ? s->worker : s->export_pod);
}

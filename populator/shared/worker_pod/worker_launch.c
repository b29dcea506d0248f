// SPDX-License-Identifier: Apache-2.0
/*
 * shared/worker_pod/worker_launch.c - creates a worker's duplicate PV, its certificate and its
 * pod.
 */
#include "shared/worker_pod/worker_launch.h"

#include "runtime/certs/cert_secrets.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/new_claim.h"
#include "shared/agent_client/pod_lookup.h"

/*
 * Issues the worker's certificate and creates its Secret. The CA key is kept in memory only for
 * this signature.
 */
static int create_secret(struct dc_view *view, const struct dc_worker_spec *spec,
                         struct dc_outcome *out, struct dc_err *err)
{
    DC_AUTO(dc_rotation_done) struct dc_rotation ca = {0};
    json_t *secret = NULL;

    if (view->answers->answer == DC_KUBE_DONE)
        dc_secret_read_ca(&ca, view->answers->body);
    if (dc_worker_make_secret(spec, &ca, view->config->lifetimes.leaf_s, view->wall_ms / 1000,
                              &secret, err) != 0)
        return -1;
    dc_create(out, DC_KUBE_SECRET, secret);
    return 0;
}

static int create_pod(struct dc_view *view, const struct dc_worker_spec *spec,
                      struct dc_outcome *out, struct dc_err *err)
{
    const struct dc_answer *secret = view->answers;
    dc_autojson json_t *pod = NULL;

    if (secret->answer != DC_KUBE_DONE && secret->answer != DC_KUBE_EXISTS) {
        *err = secret->err;
        return -1;
    }
    if (dc_worker_make_pod(spec, &pod, err) != 0)
        return -1;
    if (dc_view_get(view, DC_KUBE_POD, dc_namespace(pod), dc_name(pod)))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a pod named %s exists in the volumes namespace but was not created by "
                       "Decant; an administrator has to delete it",
                       dc_name(pod));
    dc_worker_avoid_failed_nodes(pod, spec->failed_nodes);
    dc_worker_create(view, dc_steal(pod), out);
    return 0;
}

enum dc_launch_step dc_launch_worker(struct dc_view *view, const struct dc_worker_spec *spec,
                                     enum dc_launch_step answered, struct dc_outcome *out,
                                     struct dc_err *err)
{
    if (answered == DC_LAUNCH_READ_AUTHORITY)
        return create_secret(view, spec, out, err) == 0 ? DC_LAUNCH_CREATE_SECRET
                                                        : DC_LAUNCH_NONE;
    if (answered == DC_LAUNCH_CREATE_SECRET)
        return create_pod(view, spec, out, err) == 0 ? DC_LAUNCH_CREATE_POD : DC_LAUNCH_NONE;
    dc_read(out, DC_KUBE_SECRET, view->config->ns, DC_CA_SECRET);
    return DC_LAUNCH_READ_AUTHORITY;
}

int dc_launch_duplicate_pv(struct dc_view *view, const struct dc_duplicate_pv_request *request,
                           struct dc_outcome *out, struct dc_err *err)
{
    const struct dc_duplicate_pv_spec *spec = &request->spec;
    dc_autojson json_t *object = NULL;

    if (!request->volume && !request->is_placeholder) {
        if (dc_duplicate_pv_make(view, spec, &object, err) != 0)
            return -1;
        dc_create(out, DC_KUBE_PV, dc_steal(object));
        return 0;
    }
    object =
        request->is_placeholder ? dc_placeholder_make(spec) : dc_duplicate_pv_make_claim(spec);
    if (request->labels_claim)
        out->incomplete |= !dc_json_put(dc_json_at(object, "metadata.labels"), spec->label,
                                        json_string(spec->value));
    dc_create_claim(view, request->user, dc_steal(object), out);
    return 0;
}

void dc_inspect_worker(struct dc_view *view, const json_t *pod, const json_t *template,
                       struct dc_worker_report *ret)
{
    const bool waits = dc_worker_state_of(pod) == DC_WORKER_WAITS;

    dc_worker_report(pod, template, waits ? dc_latest_failure_message(view, pod) : NULL, ret);
}

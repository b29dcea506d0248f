// SPDX-License-Identifier: Apache-2.0
/* vmexports/apply.c - see apply.h. */
#include "vmexports/apply.h"

#include <stdio.h>

#include "base/clock.h"
#include "decant/log.h"
#include "kube/client.h"
#include "kube/patch.h"

static void retry_later(struct dc_vx_entry *e, const struct dc_err *err)
{
    dc_log_err(DC_LOG_WARN, "vmexports", "a VirtualMachineExport is tried again later", err,
               (const struct dc_field[]){{"vmexport", e->base.uid}, {NULL, NULL}});
    dc_work_loop_retry(e->work, &e->base.item);
}

static void on_done(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_vx_entry *e = arg;
    bool refused = reply->answer == DC_KUBE_DENIED || reply->answer == DC_KUBE_INVALID;

    e->base.call = NULL;
    if (e->action == DC_VX_CREATE)
        (void)snprintf(e->refusal, sizeof e->refusal, "%.*s", (int)sizeof e->refusal - 1,
                       refused ? reply->err.msg : "");
    if (refused || reply->answer == DC_KUBE_UNKNOWN)
        retry_later(e, &reply->err);
    else
        dc_work_loop_await(e->work, &e->base.item);
}

void dc_vx_apply(struct dc_vx_entry *e, const json_t *vmexport, const struct dc_vx_plan *plan)
{
    const char *ns = dc_json_str(vmexport, "metadata.namespace");
    struct dc_kube_request request = {
        .ref = {DC_KUBE_VMEXPORT, ns, dc_json_str(vmexport, "metadata.name"), NULL}};
    dc_autojson json_t *patch = NULL;
    struct dc_err err = {0};

    switch (plan->action) {
    case DC_VX_REST:
        dc_queue_done(&e->work->queue, &e->base.item, 0, dc_clock_ms());
        return;
    case DC_VX_CREATE:
        request = (struct dc_kube_request){.verb = DC_KUBE_CREATE,
                                           .ref = {.kind = DC_KUBE_VOLUMEEXPORT, .ns = ns},
                                           .body = plan->body};
        break;
    case DC_VX_REPORT:
        request.verb = DC_KUBE_JSON_PATCH;
        request.ref.subresource = "status";
        request.body = patch = dc_kube_patch_whole_status(vmexport, plan->body);
        break;
    case DC_VX_DELETE:
        request.verb = DC_KUBE_DELETE;
        request.uid = e->base.uid;
        break;
    }
    e->action = plan->action;
    if (!request.body && plan->action != DC_VX_DELETE)
        (void)dc_fail(&err, DC_NO_MEMORY, 0, "VirtualMachineExport %s", e->base.uid);
    if (err.kind != DC_OK ||
        dc_kube_start(e->work->runtime->kube, &request, on_done, e, &e->base.call, &err) != 0)
        retry_later(e, &err);
}

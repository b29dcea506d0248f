// SPDX-License-Identifier: Apache-2.0
/* vmexports/apply.c - see apply.h. */
#include "vmexports/apply.h"

#include <stdio.h>

#include "base/clock.h"
#include "decant/log.h"
#include "kube/client.h"
#include "kube/patch.h"

/* For the watch to show what was written: longer than any is behind that works. */
#define AWAIT_MS 1000

static void retry_later(struct dc_vx_entry *e, const struct dc_err *err)
{
    dc_log_err(DC_LOG_WARN, "vmexports", "a VirtualMachineExport is tried again later", err,
               (const struct dc_field[]){{"vmexport", e->base.uid}, {NULL, NULL}});
    dc_queue_failed(&e->work->queue, &e->base.item, dc_clock_ms(), (uint8_t)dc_clock_ns());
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
        dc_queue_done(&e->work->queue, &e->base.item, AWAIT_MS, dc_clock_ms());
}

/* As a whole: links that it has lost have to go. NULL: out of memory. */
static json_t *make_status_patch(const json_t *vmexport, json_t *status)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    struct dc_err ignored = {0};
    json_t *body = NULL;

    dc_kube_patch_test_identity(&p, vmexport, false);
    dc_kube_patch_add(&p, json_incref(status), "status");
    (void)dc_kube_patch_take(&p, &body, &ignored);
    return body;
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
        request.body = patch = make_status_patch(vmexport, plan->body);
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

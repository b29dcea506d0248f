// SPDX-License-Identifier: Apache-2.0
/* vmexports/controller.c - see controller.h. */
#include "vmexports/controller.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/num.h"
#include "vmexports/apply.h"

struct control {
    struct dc_work_loop work; /* first member */
    const struct dc_kube_cache *vmexports, *exports;
};

static void reconcile_vmexport(struct dc_queue_item *item)
{
    struct dc_vx_entry *e = dc_container_of(item, struct dc_vx_entry, base.item);
    const struct control *c = dc_container_of(e->work, struct control, work);
    const json_t *vmexport = dc_kube_cache_by_uid(c->vmexports, e->base.uid);
    char name[DC_VX_NAME_SIZE], now[DC_RFC3339_SIZE];
    const struct dc_vx_observed o = {
        .vmexport = vmexport,
        .export =
            dc_kube_cache_get(c->exports, dc_json_text_or_empty(vmexport, "metadata.namespace"),
                              dc_vx_export_name(e->base.uid, name)),
        .refusal = e->refusal,
    };
    struct dc_vx_plan plan = {DC_VX_REST, NULL};

    dc_clock_rfc3339(dc_clock_wall_ms(), false, now);
    if (vmexport)
        plan = dc_vx_plan_next(&o, now);
    dc_vx_apply(e, vmexport, &plan);
    json_decref(plan.body);
}

static void on_vmexport(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct control *c = arg;
    struct dc_vx_entry *e = dc_work_loop_follow(&c->work, change, now ? now : old);

    if (e)
        e->work = &c->work;
}

static void on_export(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct control *c = arg;

    (void)change;
    dc_work_loop_wake(&c->work, dc_json_label(now ? now : old, DC_VX_LABEL_UID));
}

static void stop(void *controller)
{
    dc_work_loop_stop(controller);
    free(controller);
}

static int start(struct dc_runtime *rt, const void *settings, void **ret, struct dc_err *err)
{
    struct control *c = calloc(1, sizeof *c);

    (void)settings;
    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "controller");
    const struct dc_watched watched[] = {
        {{.kind = DC_KUBE_VMEXPORT}, on_vmexport, &c->vmexports},
        {{.kind = DC_KUBE_VOLUMEEXPORT, .label_selector = DC_VX_LABEL_UID},
         on_export,
         &c->exports},
    };
    c->work.reconcile = reconcile_vmexport;
    c->work.entry_size = sizeof(struct dc_vx_entry);
    c->work.watches.controller = "vmexports";
    c->work.watches.arg = c;
    if (dc_work_loop_start(&c->work, rt, watched, DC_LEN(watched), err) != 0) {
        stop(c);
        return -1;
    }
    *ret = c;
    return 0;
}

static const enum dc_kube_kind kinds[] = {DC_KUBE_VMEXPORT, DC_KUBE_VOLUMEEXPORT};

const struct dc_controller dc_vmexports_controller = {
    .name = "vmexports",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_VMEXPORT,
    .start = start,
    .report_unready = dc_work_loop_report_unready,
    .stop = stop,
};

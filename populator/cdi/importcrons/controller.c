// SPDX-License-Identifier: Apache-2.0
/* importcrons/controller.c - see controller.h. */
#include "importcrons/controller.h"

#include "base/num.h"
#include "importcrons/control.h"

static void measure_crons(const struct dc_ic_control *c)
{
    for (const struct dc_ic_entry *e = dc_ic_entry_of(c->entries.first); e;
         e = dc_ic_entry_of(e->in_list.next)) {
        const json_t *cron = dc_kube_cache_by_uid(c->caches.crons, e->uid);

        dc_series_set(dc_series_of(c->outdated, e->ns,
                                   dc_json_text_or_empty(cron, "metadata.name"), "false"),
                      e->outdated);
    }
}

static void measure(void *controller)
{
    measure_crons(controller);
}

static int start(struct dc_runtime *rt, const void *settings, void **ret, struct dc_err *err)
{
    struct dc_ic_control *c;

    (void)settings;
    if (dc_ic_control_new(rt, &c, err) != 0)
        return -1;
    *ret = c;
    return 0;
}

static void stop(void *controller)
{
    dc_ic_control_free(controller);
}

static const enum dc_kube_kind kinds[] = {DC_KUBE_IMPORTCRON};

const struct dc_controller dc_importcrons_controller = {
    .name = "importcrons",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_IMPORTCRON,
    .start = start,
    .report_unready = dc_work_loop_report_unready,
    .measure = measure,
    .stop = stop,
};

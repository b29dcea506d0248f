// SPDX-License-Identifier: Apache-2.0
/*
 * report_fixture.h - gives an export the status that the controller builds for these volumes.
 * Their plans need no reason and no node.
 */
#pragma once
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "exports/bucket_layout.h"
#include "exports/transfer/download.h"
#include "exports/transfer/push.h"

#define REPORT_NOW "2026-01-31T12:00:00Z"

/* Either `serving` or `pushing` is NULL. Returns the status, which the export owns. */
static inline json_t *report_status(json_t *export, struct dc_ex_export x,
                                    const struct dc_ex_serving *serving,
                                    const struct dc_ex_pushing *pushing)
{
    struct dc_view view = {.now = REPORT_NOW};
    struct dc_outcome out = {0};

    x.view = &view;
    x.object = export;
    for (struct dc_ex_volume *v = x.volumes; v < x.volumes + x.n; v++) {
        v->plan.reason = v->plan.reason ? v->plan.reason : "";
        v->plan.node = v->plan.node ? v->plan.node : "";
    }
    if (serving)
        dc_ex_report_serve(&x, serving, &out);
    else
        dc_ex_report_push(&x, pushing, &out);
    assert_true(dc_json_put(export, "status", json_incref(out.status)));
    dc_outcome_done(&out);
    return json_object_get(export, "status");
}

static inline json_t *report_serve(json_t *export, const json_t *snapshot,
                                   struct dc_ex_volume *volumes, unsigned n, const char *url)
{
    const struct dc_ex_serving serving = {
        .expires_s = 86400, .url = url, .ns = "decant-system", .ca = "PEM", .secret = "own"};

    return report_status(
        export, (struct dc_ex_export){.snapshot = snapshot, .volumes = volumes, .n = n},
        &serving, NULL);
}

/* Returns status.push. */
static inline json_t *report_push(json_t *export, const json_t *snapshot,
                                  struct dc_ex_volume *volumes, unsigned n, int64_t complete_s)
{
    const struct dc_ex_pushing pushing = {.expires_s = DC_EX_NEVER,
                                          .is_workload = dc_ex_stores_workload(export),
                                          .complete_s = complete_s};
    const struct dc_ex_export x = {.snapshot = snapshot, .volumes = volumes, .n = n};

    return json_object_get(report_status(export, x, NULL, &pushing), "push");
}

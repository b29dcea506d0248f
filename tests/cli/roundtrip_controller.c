// SPDX-License-Identifier: Apache-2.0
/*
 * roundtrip_controller.c - the controller's export requests to an agent, and its handling of
 * the response.
 */
#include "roundtrip_controller.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rpc/msg.h"
#include "unit/exports/report_fixture.h"

Decant__V1alpha1__StartExportRequest *make_push_request(const json_t *export,
                                                        const struct dc_credentials *login)
{
    dc_autojson json_t *index = dc_ex_index_destination(export, "data");
    struct dc_ex_push_request push;

    dc_ex_push_request(index, true, login, NULL, &push);
    return dc_msg_copy(&push.request.base);
}

const json_t *record_export_status(json_t *export, const Decant__V1alpha1__ExportStatus *status)
{
    const bool serves = !dc_ex_destination(export);
    struct dc_ex_memory memory = {0};
    struct dc_ex_volume volume = {.name = "data",
                                  .memory = &memory,
                                  .agent.address = "127.0.0.1",
                                  .plan.phase = serves ? DC_EX_READY : DC_EX_RUNNING};

    dc_ex_record_transfer(&memory, status, 1);
    volume.observed.stored_s = memory.transfer.done_s;
    if (serves)
        return report_serve(export, NULL, &volume, 1, "https://gateway.example");
    (void)report_push(export, NULL, &volume, 1, 0);
    return json_object_get(export, "status");
}

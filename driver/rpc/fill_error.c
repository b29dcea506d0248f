// SPDX-License-Identifier: Apache-2.0
/* rpc/fill_error.c - converts between struct dc_err and the FillError message. */
#include "rpc/fill_error.h"

#include <limits.h>

#include "base/num.h"
#include "rpc/msg.h"

Decant__V1alpha1__FillError *dc_fill_error_new(const struct dc_err *err)
{
    const struct dc_err_record record = dc_err_to_record(err);
    Decant__V1alpha1__FillError *e = dc_msg_new(&decant__v1alpha1__fill_error__descriptor);
    struct dc_err no_memory = {0};

    if (!e)
        return NULL;
    e->retryable = record.temporary;
    e->http_status = (uint32_t)record.http_status;
    e->checksum_differs = record.checksum_differs;
    if (dc_msg_text(&e->reason, record.reason, &no_memory) == 0 &&
        dc_msg_text(&e->message, record.message, &no_memory) == 0 &&
        dc_msg_text(&e->problem, dc_problem_code(record.problem), &no_memory) == 0 &&
        dc_msg_text(&e->remedy, record.remedy, &no_memory) == 0)
        return e;
    decant__v1alpha1__fill_error__free_unpacked(e, NULL);
    return NULL;
}

void dc_fill_error_read(const Decant__V1alpha1__FillError *error, struct dc_err *ret)
{
    const struct dc_err_record record = {.reason = error->reason,
                                         .message = error->message,
                                         .remedy = error->remedy,
                                         .problem = dc_problem_from_code(error->problem),
                                         .http_status =
                                             (int)DC_MIN(error->http_status, (uint32_t)INT_MAX),
                                         .checksum_differs = error->checksum_differs,
                                         .temporary = error->retryable};

    dc_err_from_record(&record, ret);
}

// SPDX-License-Identifier: Apache-2.0
/* rpc/status.c - our error kinds and gRPC's status codes. */
#include <grpc/slice.h>
#include <grpc/status.h>
#include <string.h>

#include "rpc/rpc_priv.h"

/* decant/err.h writes numbers, so that base needs no gRPC header; a row not named here fails. */
#define CODE_BAD_INPUT    GRPC_STATUS_INVALID_ARGUMENT
#define CODE_NOT_FOUND    GRPC_STATUS_NOT_FOUND
#define CODE_EXISTS       GRPC_STATUS_ALREADY_EXISTS
#define CODE_DENIED       GRPC_STATUS_PERMISSION_DENIED
#define CODE_NO_MEMORY    GRPC_STATUS_RESOURCE_EXHAUSTED
#define CODE_EXHAUSTED    GRPC_STATUS_RESOURCE_EXHAUSTED
#define CODE_FENCED       GRPC_STATUS_FAILED_PRECONDITION
#define CODE_PRECONDITION GRPC_STATUS_FAILED_PRECONDITION
#define CODE_NOT_REPLAYED GRPC_STATUS_FAILED_PRECONDITION
#define CODE_BUSY         GRPC_STATUS_ABORTED
#define CODE_NO_SPACE     GRPC_STATUS_OUT_OF_RANGE
#define CODE_UNSUPPORTED  GRPC_STATUS_UNIMPLEMENTED
#define CODE_INTERNAL     GRPC_STATUS_INTERNAL
#define CODE_DEVICE       GRPC_STATUS_INTERNAL
#define CODE_REMOTE       GRPC_STATUS_UNAVAILABLE
#define CODE_UNAVAILABLE  GRPC_STATUS_UNAVAILABLE
#define CODE_RESTARTED    GRPC_STATUS_UNAVAILABLE
#define CODE_CORRUPT      GRPC_STATUS_DATA_LOSS
#define CODE_CHANGED      GRPC_STATUS_ABORTED
#define CODE_CANCELLED    GRPC_STATUS_CANCELLED
#define CODE_TIMEOUT      GRPC_STATUS_DEADLINE_EXCEEDED

#define X(name, grpc, retry, reason) \
    _Static_assert((grpc) == (int)CODE_##name, #name " is another code in gRPC");
DC_ERR_KINDS(X)
#undef X

/* The first row with that number, or DC_INTERNAL. */
static enum dc_err_kind number_kind(int status)
{
    /* REMOTE stands first with this number, but means a source, not the peer of a call. */
    if (status == GRPC_STATUS_UNAVAILABLE)
        return DC_UNAVAILABLE;
    /* A peer's limit, or ours for its message; not this process's memory. */
    if (status == GRPC_STATUS_RESOURCE_EXHAUSTED)
        return DC_EXHAUSTED;
#define X(name, grpc, retry, reason) \
    if (status == (grpc))            \
        return DC_##name;
    DC_ERR_KINDS(X)
#undef X
    return DC_INTERNAL;
}

/* Two kinds may share a number: the reason of a server of ours tells which of them it was. */
static enum dc_err_kind exact_kind(int status, const char *reason)
{
    enum dc_err_kind kind = dc_err_kind_of(reason);

    return dc_err_grpc(kind) == status ? kind : number_kind(status);
}

/* Details that cannot be read are none: the status counts without them. */
static struct dc_rpc_details find_details(const struct dc_rpc_end *end)
{
    struct dc_rpc_details details = {0};

    for (size_t i = 0; i < end->trailing.count; i++) {
        const grpc_metadata *m = &end->trailing.metadata[i];

        if (grpc_slice_str_cmp(m->key, DC_RPC_DETAILS_KEY) == 0 &&
            dc_rpc_details_read(&m->value, &details))
            break;
    }
    return details;
}

void dc_rpc_end_done(struct dc_rpc_end *end)
{
    grpc_metadata_array_destroy(&end->trailing);
    grpc_slice_unref(end->text);
}

int dc_rpc_end_read(const struct dc_rpc_end *end, const char *method,
                    struct dc_rpc_status *ret_status, struct dc_err *err)
{
    int len = (int)GRPC_SLICE_LENGTH(end->text);

    *ret_status = (struct dc_rpc_status){.code = (int)end->status};
    if (end->status == GRPC_STATUS_OK)
        return 0;
    const struct dc_rpc_details details = find_details(end);
    const int code = (int)end->status;
    enum dc_err_kind kind = details.ours ? exact_kind(code, details.reason) : number_kind(code);

    memcpy(ret_status->reason, details.reason, sizeof details.reason);
    if (len == 0)
        (void)dc_fail(err, kind, 0, "%s ended with gRPC status %d", method, code);
    else
        (void)dc_fail(err, kind, 0, "%.*s", len, (const char *)GRPC_SLICE_START_PTR(end->text));
    if (details.checksum_differs)
        (void)dc_err_set_checksum_differs(err);
    if (details.remedy != dc_err_remedy(err))
        (void)dc_err_set_remedy(err, details.remedy);
    return dc_err_set_http_status(err, details.http_status);
}

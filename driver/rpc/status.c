// SPDX-License-Identifier: Apache-2.0
/* rpc/status.c - converts between errors and gRPC status codes with details. */
#include <grpc/slice.h>
#include <grpc/status.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/status.pb-c.h"
#include "rpc/msg.h"
#include "rpc/rpc_priv.h"
#include "rpc/wire.h"

/* --- Error details: a google.rpc.Status with one ErrorInfo --- */

/* Only the part of Any.type_url after the last slash is significant. */
#define TYPE_PREFIX "type.googleapis.com/"

#define KEY_REMEDY           "remedy"
#define KEY_PROBLEM          "problem"
#define KEY_HTTP_STATUS      "httpStatus"
#define KEY_CHECKSUM_DIFFERS "checksumDiffers"

/*
 * Returns the length of `text` without a truncated final UTF-8 character, or 0 if it is not
 * UTF-8.
 */
static size_t get_valid_utf8_length(const char *text)
{
    size_t len = strlen(text);

    for (size_t cut = 0; cut < 4 && cut < len; cut++)
        if (dc_wire_is_text((const uint8_t *)text, len - cut))
            return len - cut;
    return 0;
}

static grpc_slice pack_message(const ProtobufCMessage *msg)
{
    grpc_slice slice = grpc_slice_malloc(protobuf_c_message_get_packed_size(msg));

    protobuf_c_message_pack(msg, GRPC_SLICE_START_PTR(slice));
    return slice;
}

/*
 * Adds an entry that borrows `key` and `value`. `entries` and `info->metadata` must have room
 * for it.
 */
static void add_metadata(Google__Rpc__ErrorInfo *info,
                         Google__Rpc__ErrorInfo__MetadataEntry *entries, const char *key,
                         const char *value)
{
    Google__Rpc__ErrorInfo__MetadataEntry *entry = &entries[info->n_metadata];

    google__rpc__error_info__metadata_entry__init(entry);
    entry->key = (char *)(uintptr_t)key;
    entry->value = (char *)(uintptr_t)value;
    info->metadata[info->n_metadata++] = entry;
}

grpc_slice dc_rpc_details_pack(const struct dc_err *err, const char *reason)
{
    Google__Rpc__Status status = GOOGLE__RPC__STATUS__INIT;
    Google__Rpc__ErrorInfo info = GOOGLE__RPC__ERROR_INFO__INIT;
    Google__Protobuf__Any any = GOOGLE__PROTOBUF__ANY__INIT;
    Google__Protobuf__Any *details[] = {&any};
    Google__Rpc__ErrorInfo__MetadataEntry entries[4], *metadata[4];
    char type[64], message[sizeof err->msg], http_status[12];

    (void)snprintf(message, sizeof message, "%.*s", (int)get_valid_utf8_length(err->msg),
                   err->msg);
    (void)snprintf(http_status, sizeof http_status, "%d", dc_err_http_status(err));
    info.metadata = metadata;
    add_metadata(&info, entries, KEY_REMEDY, dc_remedy_code(dc_err_remedy(err)));
    if (dc_err_http_status(err) != 0)
        add_metadata(&info, entries, KEY_HTTP_STATUS, http_status);
    if (dc_err_problem(err) != DC_PROBLEM_NONE)
        add_metadata(&info, entries, KEY_PROBLEM, dc_problem_code(dc_err_problem(err)));
    if (dc_err_checksum_differs(err))
        add_metadata(&info, entries, KEY_CHECKSUM_DIFFERS, "true");
    (void)snprintf(type, sizeof type, TYPE_PREFIX "%s", info.base.descriptor->name);
    info.reason = (char *)(uintptr_t)reason;
    info.domain = (char *)(uintptr_t)DC_RPC_DOMAIN;
    grpc_slice packed = pack_message(&info.base);
    any.type_url = type;
    any.value.data = GRPC_SLICE_START_PTR(packed);
    any.value.len = GRPC_SLICE_LENGTH(packed);
    status.code = dc_err_grpc(err->kind);
    status.message = message;
    status.n_details = 1;
    status.details = details;
    grpc_slice slice = pack_message(&status.base);
    grpc_slice_unref(packed);
    return slice;
}

static void *unpack_message(const ProtobufCMessageDescriptor *desc, const uint8_t *data,
                            size_t len)
{
    struct dc_err ignored = {0};

    if (dc_wire_check(desc, data, len, &ignored) != 0)
        return NULL;
    return protobuf_c_message_unpack(desc, NULL, len, data);
}

static const char *get_metadata(const Google__Rpc__ErrorInfo *info, const char *key)
{
    const char *value = dc_map_get(info->n_metadata, info->metadata, key);

    return value ? value : "";
}

static bool read_info(const Google__Protobuf__Any *any, struct dc_rpc_details *ret)
{
    const char *slash = strrchr(any->type_url, '/');

    if (!slash || strcmp(slash + 1, google__rpc__error_info__descriptor.name) != 0)
        return false;
    Google__Rpc__ErrorInfo *info =
        unpack_message(&google__rpc__error_info__descriptor, any->value.data, any->value.len);
    if (!info)
        return false;
    *ret = (struct dc_rpc_details){.ours = strcmp(info->domain, DC_RPC_DOMAIN) == 0};
    if (strlen(info->reason) < sizeof ret->reason)
        (void)snprintf(ret->reason, sizeof ret->reason, "%s", info->reason);
    if (ret->ours) {
        ret->remedy = dc_remedy_from_code(get_metadata(info, KEY_REMEDY));
        ret->problem = dc_problem_from_code(get_metadata(info, KEY_PROBLEM));
        ret->http_status = (int)strtol(get_metadata(info, KEY_HTTP_STATUS), NULL, 10);
        ret->checksum_differs = strcmp(get_metadata(info, KEY_CHECKSUM_DIFFERS), "true") == 0;
    }
    google__rpc__error_info__free_unpacked(info, NULL);
    return true;
}

/* No memory limit is needed here, because gRPC limits metadata to about 8 KiB. */
bool dc_rpc_details_read(const grpc_slice *bytes, struct dc_rpc_details *ret)
{
    Google__Rpc__Status *status =
        unpack_message(&google__rpc__status__descriptor, GRPC_SLICE_START_PTR(*bytes),
                       GRPC_SLICE_LENGTH(*bytes));
    bool found = false;

    if (!status)
        return false;
    for (size_t i = 0; i < status->n_details && !found; i++)
        found = read_info(status->details[i], ret);
    google__rpc__status__free_unpacked(status, NULL);
    return found;
}

/* --- Error kinds and status codes --- */

/*
 * decant/err.h uses plain numbers to avoid including gRPC headers. They are checked against
 * these definitions, and a missing kind fails to compile.
 */
#define CODE_BAD_INPUT      GRPC_STATUS_INVALID_ARGUMENT
#define CODE_NOT_FOUND      GRPC_STATUS_NOT_FOUND
#define CODE_EXISTS         GRPC_STATUS_ALREADY_EXISTS
#define CODE_DENIED         GRPC_STATUS_PERMISSION_DENIED
#define CODE_NO_MEMORY      GRPC_STATUS_RESOURCE_EXHAUSTED
#define CODE_EXHAUSTED      GRPC_STATUS_RESOURCE_EXHAUSTED
#define CODE_FENCED         GRPC_STATUS_FAILED_PRECONDITION
#define CODE_PRECONDITION   GRPC_STATUS_FAILED_PRECONDITION
#define CODE_NOT_REPLAYED   GRPC_STATUS_FAILED_PRECONDITION
#define CODE_NOT_EMPTY      GRPC_STATUS_FAILED_PRECONDITION
#define CODE_TARGET_DENIED  GRPC_STATUS_PERMISSION_DENIED
#define CODE_NETWORK_DENIED GRPC_STATUS_PERMISSION_DENIED
#define CODE_BUSY           GRPC_STATUS_ABORTED
#define CODE_NO_SPACE       GRPC_STATUS_OUT_OF_RANGE
#define CODE_UNSUPPORTED    GRPC_STATUS_UNIMPLEMENTED
#define CODE_INTERNAL       GRPC_STATUS_INTERNAL
#define CODE_DEVICE         GRPC_STATUS_INTERNAL
#define CODE_REMOTE         GRPC_STATUS_UNAVAILABLE
#define CODE_UNAVAILABLE    GRPC_STATUS_UNAVAILABLE
#define CODE_RESTARTED      GRPC_STATUS_UNAVAILABLE
#define CODE_CORRUPT        GRPC_STATUS_DATA_LOSS
#define CODE_CHANGED        GRPC_STATUS_ABORTED
#define CODE_CANCELLED      GRPC_STATUS_CANCELLED
#define CODE_TIMEOUT        GRPC_STATUS_DEADLINE_EXCEEDED

#define X(name, grpc, retry, reason) \
    _Static_assert((grpc) == (int)CODE_##name, #name " is another code in gRPC");
DC_ERR_KINDS(X)
#undef X

/* Maps a status code to the first matching kind in DC_ERR_KINDS, or to DC_INTERNAL. */
static enum dc_err_kind kind_from_status(int status)
{
    /*
     * The first match would be DC_REMOTE, which refers to a data source rather than an RPC
     * peer.
     */
    if (status == GRPC_STATUS_UNAVAILABLE)
        return DC_UNAVAILABLE;
    /* This means a peer's limit or the message size limit, not a local lack of memory. */
    if (status == GRPC_STATUS_RESOURCE_EXHAUSTED)
        return DC_EXHAUSTED;
#define X(name, grpc, retry, reason) \
    if (status == (grpc))            \
        return DC_##name;
    DC_ERR_KINDS(X)
#undef X
    return DC_INTERNAL;
}

/* Several kinds share a status code, so use the reason sent by a Decant server to pick one. */
static enum dc_err_kind kind_from_reason(int status, const char *reason)
{
    enum dc_err_kind kind = dc_err_kind_of(reason);

    return dc_err_grpc(kind) == status ? kind : kind_from_status(status);
}

/*
 * Returns the error details from the trailing metadata, or zeros if they are missing or
 * invalid.
 */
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
    enum dc_err_kind kind =
        details.ours ? kind_from_reason(code, details.reason) : kind_from_status(code);

    memcpy(ret_status->reason, details.reason, sizeof details.reason);
    if (len == 0)
        (void)dc_fail(err, kind, 0, "%s ended with gRPC status %d", method, code);
    else
        (void)dc_fail(err, kind, 0, "%.*s", len, (const char *)GRPC_SLICE_START_PTR(end->text));
    if (details.checksum_differs)
        (void)dc_err_set_checksum_differs(err);
    if (details.remedy != dc_err_remedy(err))
        (void)dc_err_set_remedy(err, details.remedy);
    (void)dc_err_set_problem(err, details.problem);
    return dc_err_set_http_status(err, details.http_status);
}

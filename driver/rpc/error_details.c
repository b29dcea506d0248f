// SPDX-License-Identifier: Apache-2.0
/* rpc/error_details.c - what a failed call says for machines: google.rpc.Status, ErrorInfo. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/status.pb-c.h"
#include "rpc/msg.h"
#include "rpc/rpc_priv.h"
#include "rpc/wire.h"

/* Of Any.type_url only what stands behind the last slash counts. */
#define TYPE_PREFIX "type.googleapis.com/"

#define KEY_REMEDY           "remedy"
#define KEY_HTTP_STATUS      "httpStatus"
#define KEY_CHECKSUM_DIFFERS "checksumDiffers"

/* The bytes of text; a text cut in the middle of a character ends before it. 0: it is no text. */
static size_t whole_text(const char *text)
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

/* All is borrowed: entries and info->metadata have room for it. */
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
    Google__Rpc__ErrorInfo__MetadataEntry entries[3], *metadata[3];
    char type[64], message[sizeof err->msg], http_status[12];

    (void)snprintf(message, sizeof message, "%.*s", (int)whole_text(err->msg), err->msg);
    (void)snprintf(http_status, sizeof http_status, "%d", dc_err_http_status(err));
    info.metadata = metadata;
    add_metadata(&info, entries, KEY_REMEDY, dc_remedy_code(dc_err_remedy(err)));
    if (dc_err_http_status(err) != 0)
        add_metadata(&info, entries, KEY_HTTP_STATUS, http_status);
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
        ret->remedy = dc_remedy_of(get_metadata(info, KEY_REMEDY));
        ret->http_status = (int)strtol(get_metadata(info, KEY_HTTP_STATUS), NULL, 10);
        ret->checksum_differs = strcmp(get_metadata(info, KEY_CHECKSUM_DIFFERS), "true") == 0;
    }
    google__rpc__error_info__free_unpacked(info, NULL);
    return true;
}

/* The library bounds metadata to some 8 KiB, and so what this takes. */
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

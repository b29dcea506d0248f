// SPDX-License-Identifier: Apache-2.0
/* rpc/message_codec.c - packs and unpacks messages, with size limits and validation. */
#include <grpc/byte_buffer.h>
#include <grpc/byte_buffer_reader.h>
#include <grpc/slice_buffer.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/secret_text.h"
#include "rpc/rpc_priv.h"
#include "rpc/wire.h"

/*
 * Memory limit for unpacking, which can expand a message 55-fold (a map of empty entries).
 * Legitimate messages fit: a ListVolumes response with 10,000 volumes takes 4 MiB.
 */
#define UNPACKED_MAX (16u << 20)

/* Maximum number of bytes before and after a field that is read without copying. */
#define HEAD_MAX 2048u
#define TAIL_MAX 256u

int dc_rpc_pack(const ProtobufCMessage *msg, grpc_byte_buffer **ret, struct dc_err *err)
{
    size_t len = protobuf_c_message_get_packed_size(msg);

    if (len > DC_RPC_MAX_MESSAGE)
        return dc_fail(err, DC_INTERNAL, 0, "%s has %zu bytes, but the limit is %u",
                       msg->descriptor->name, len, DC_RPC_MAX_MESSAGE);

    grpc_slice slice = grpc_slice_malloc(len);

    protobuf_c_message_pack(msg, GRPC_SLICE_START_PTR(slice));
    /* Go peers reject a message with invalid UTF-8. Checking here identifies the field. */
    if (dc_wire_check(msg->descriptor, GRPC_SLICE_START_PTR(slice), len, err) != 0) {
        grpc_slice_unref(slice);
        return dc_wrap(err, "message to send");
    }
    *ret = grpc_raw_byte_buffer_create(&slice, 1);
    grpc_slice_unref(slice);
    return 0;
}

/* Key and length of a bytes field: at most 5 bytes each. */
#define FIELD_MAX 10

static size_t put_varint(uint8_t *to, uint64_t value)
{
    size_t n = 0;

    for (; value >= 0x80; value >>= 7)
        to[n++] = (uint8_t)(value | 0x80);
    to[n++] = (uint8_t)value;
    return n;
}

/* Appends the bulk field without copying its data. Protobuf allows fields in any order. */
static void add_bulk(const struct dc_rpc_bulk *bulk, grpc_byte_buffer *to)
{
    grpc_slice_buffer *all = &to->data.raw.slice_buffer;
    uint8_t field[FIELD_MAX];
    size_t n = put_varint(field, (uint64_t)bulk->field << 3 | DC_WIRE_BYTES);

    n += put_varint(field + n, bulk->len);
    grpc_slice_buffer_add(all, grpc_slice_from_copied_buffer((const char *)field, n));
    grpc_slice_buffer_add(all,
                          grpc_slice_new_with_user_data((void *)(uintptr_t)bulk->data,
                                                        bulk->len, bulk->release, bulk->arg));
}

int dc_rpc_pack_bulk(const ProtobufCMessage *msg, const struct dc_rpc_bulk *bulk,
                     grpc_byte_buffer **ret, struct dc_err *err)
{
    int rc = dc_rpc_pack(msg, ret, err);

    if (!bulk)
        return rc;
    if (rc == 0 && grpc_byte_buffer_length(*ret) + FIELD_MAX + bulk->len > DC_RPC_MAX_MESSAGE) {
        grpc_byte_buffer_destroy(*ret);
        rc = dc_fail(err, DC_INTERNAL, 0, "%s with %zu more bytes exceeds the limit of %u",
                     msg->descriptor->name, bulk->len, DC_RPC_MAX_MESSAGE);
    }
    if (rc == 0)
        add_bulk(bulk, *ret);
    else
        bulk->release(bulk->arg);
    return rc;
}

void dc_rpc_wipe_and_free(grpc_byte_buffer *received)
{
    if (!received)
        return;
    grpc_slice_buffer *all = &received->data.raw.slice_buffer;
    size_t n = all->length <= DC_WIPE_MAX ? all->count : 0;
    for (size_t i = 0; i < n; i++)
        explicit_bzero(GRPC_SLICE_START_PTR(all->slices[i]), GRPC_SLICE_LENGTH(all->slices[i]));
    grpc_byte_buffer_destroy(received);
}

int dc_rpc_flatten(grpc_byte_buffer *bytes, grpc_slice *ret, struct dc_err *err)
{
    grpc_byte_buffer_reader reader;

    if (!grpc_byte_buffer_reader_init(&reader, bytes))
        return dc_fail(err, DC_BAD_INPUT, 0, "message cannot be decompressed");
    *ret = grpc_byte_buffer_reader_readall(&reader);
    grpc_byte_buffer_reader_destroy(&reader);
    return 0;
}

/* malloc() with a total limit. The default protobuf-c allocator can free the result. */
static void *budget_alloc(void *left, size_t size)
{
    size_t *budget = left;

    if (size > *budget)
        return NULL;
    *budget -= size;
    return malloc(size);
}

static void budget_free(void *left, void *p)
{
    (void)left; /* The budget limits total allocations, so nothing is refunded. */
    free(p);
}

static int unpack_message(const ProtobufCMessageDescriptor *desc, const uint8_t *data,
                          size_t len, ProtobufCMessage **ret, struct dc_err *err)
{
    size_t left = UNPACKED_MAX;
    ProtobufCAllocator budget = {budget_alloc, budget_free, &left};

    if (dc_wire_check(desc, data, len, err) != 0)
        return -1;
    ProtobufCMessage *msg = protobuf_c_message_unpack(desc, &budget, len, data);
    if (!msg)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s cannot be unpacked: wrong types, or more than %u MiB", desc->name,
                       UNPACKED_MAX >> 20);
    *ret = msg;
    return 0;
}

int dc_rpc_unpack(const ProtobufCMessageDescriptor *desc, grpc_byte_buffer *bytes,
                  ProtobufCMessage **ret, struct dc_err *err)
{
    grpc_slice slice;

    if (dc_rpc_flatten(bytes, &slice, err) != 0)
        return -1;
    int rc =
        unpack_message(desc, GRPC_SLICE_START_PTR(slice), GRPC_SLICE_LENGTH(slice), ret, err);
    grpc_slice_unref(slice);
    return rc;
}

/* --- Unpacking without copying a large field --- */

/* Copies `len` bytes from offset `off`. The range must be within the buffer. */
static void copy_from_buffer(const grpc_byte_buffer *bytes, size_t off, size_t len, uint8_t *to)
{
    const grpc_slice_buffer *all = &bytes->data.raw.slice_buffer;

    for (size_t i = 0; i < all->count && len > 0; i++) {
        size_t have = GRPC_SLICE_LENGTH(all->slices[i]);

        if (off >= have) {
            off -= have;
            continue;
        }
        size_t n = DC_MIN(have - off, len);
        memcpy(to, GRPC_SLICE_START_PTR(all->slices[i]) + off, n);
        to += n;
        len -= n;
        off = 0;
    }
}

/*
 * Finds `field` in the first `n` bytes of a message. `*ret_begin` is the offset of its key, and
 * `*ret` the range of its data.
 */
static bool find_field(const uint8_t *head, size_t n, uint32_t field, size_t *ret_begin,
                       struct dc_rpc_range *ret)
{
    struct dc_wire w = {head, head + n};
    struct dc_wire_field other;

    do {
        *ret_begin = (size_t)(w.at - head);
        if (dc_wire_enter_bytes_field(&w, field, &ret->len)) {
            ret->off = (size_t)(w.at - head);
            return true;
        }
    } while (dc_wire_next(&w, &other) == DC_WIRE_FIELD);
    return false;
}

int dc_rpc_unpack_except_field(const ProtobufCMessageDescriptor *desc, uint32_t field,
                               grpc_byte_buffer *bytes, struct dc_rpc_range *ret_range,
                               ProtobufCMessage **ret, struct dc_err *err)
{
    uint8_t rest[HEAD_MAX + TAIL_MAX];
    size_t begin, total = grpc_byte_buffer_length(bytes), n = DC_MIN(total, HEAD_MAX);
    struct dc_rpc_range range;

    *ret_range = (struct dc_rpc_range){0};
    /* Not expected, because dc_rpc_common_args() disables compression. */
    if (bytes->type != GRPC_BB_RAW || bytes->data.raw.compression != GRPC_COMPRESS_NONE)
        return dc_rpc_unpack(desc, bytes, ret, err);
    copy_from_buffer(bytes, 0, n, rest);
    if (!find_field(rest, n, field, &begin, &range) || range.len > total - range.off ||
        total - range.off - range.len > TAIL_MAX)
        return dc_rpc_unpack(desc, bytes, ret, err);
    size_t behind = range.off + range.len, tail = total - behind;
    copy_from_buffer(bytes, behind, tail, rest + begin);
    if (unpack_message(desc, rest, begin + tail, ret, err) != 0)
        return -1;
    *ret_range = range;
    return 0;
}

int dc_rpc_unpack_large(const ProtobufCMessageDescriptor *desc, uint32_t field,
                        grpc_byte_buffer *bytes, ProtobufCMessage **ret, struct dc_err *err)
{
    const ProtobufCFieldDescriptor *f = protobuf_c_message_descriptor_get_field(desc, field);
    struct dc_rpc_range range;
    ProtobufCMessage *msg;

    if (dc_rpc_unpack_except_field(desc, field, bytes, &range, &msg, err) != 0)
        return -1;
    ProtobufCBinaryData *to = (void *)((char *)msg + f->offset);
    if (range.len > 0 && to->len == 0) { /* If the field occurs twice, the later value wins. */
        to->data = malloc(range.len);
        if (!to->data) {
            protobuf_c_message_free_unpacked(msg, NULL);
            return dc_fail(err, DC_NO_MEMORY, 0, "%s", desc->name);
        }
        to->len = range.len;
        copy_from_buffer(bytes, range.off, range.len, to->data);
    }
    *ret = msg;
    return 0;
}

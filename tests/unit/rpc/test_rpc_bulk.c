// SPDX-License-Identifier: Apache-2.0
/* test_rpc_bulk.c - zero-copy fields, in any fragmentation and field order. */
#include <string.h>

#include <grpc/byte_buffer.h>
#include <grpc/slice_buffer.h>

#include "lib/test.h"
#include "proto/decant.pb-c.h"
#include "rpc/rpc.h"
#include "rpc/rpc_priv.h"

#define DATA 6u

static const ProtobufCMessageDescriptor *const desc =
    &decant__v1alpha1__put_upload_request__descriptor;

static grpc_byte_buffer *in_pieces(const uint8_t *bytes, size_t len, size_t piece)
{
    grpc_byte_buffer *all = grpc_raw_byte_buffer_create(NULL, 0);

    for (size_t at = 0; at < len; at += piece)
        grpc_slice_buffer_add_indexed(
            &all->data.raw.slice_buffer,
            grpc_slice_from_copied_buffer((const char *)bytes + at,
                                          len - at < piece ? len - at : piece));
    return all;
}

static void release(void *arg)
{
    ++*(int *)arg;
}

/* Packed with the data behind it, flattened: as it is on the wire. */
static grpc_slice wire_of(const Decant__V1alpha1__PutUploadRequest *req, const void *data,
                          size_t len)
{
    struct dc_err err = {0};
    int released = 0;
    const struct dc_rpc_bulk bulk = {DATA, data, len, release, &released};
    grpc_byte_buffer *packed;
    grpc_slice flat;

    assert_int_equal(dc_rpc_pack_bulk(&req->base, &bulk, &packed, &err), 0);
    assert_int_equal(released, 0);
    assert_int_equal(dc_rpc_flatten(packed, &flat, &err), 0);
    grpc_byte_buffer_destroy(packed);
    assert_int_equal(released, 1);
    return flat;
}

TEST(bulk_data_survives_any_fragmentation)
{
    static const size_t lens[] = {1, 40, 9000, 300000}, pieces[] = {1, 7, 4096, 1 << 20};
    static uint8_t data[300000];
    Decant__V1alpha1__PutUploadRequest req = DECANT__V1ALPHA1__PUT_UPLOAD_REQUEST__INIT;
    char upload[] = "shop/disk";

    for (size_t i = 0; i < sizeof data; i++)
        data[i] = (uint8_t)(i * 7 + i / 251);
    req.upload = upload;
    req.offset = 77;
    req.last = true;
    for (size_t l = 0; l < 4; l++) {
        grpc_slice flat = wire_of(&req, data, lens[l]);

        for (size_t p = 0; p < 4; p++) {
            grpc_byte_buffer *bytes =
                in_pieces(GRPC_SLICE_START_PTR(flat), GRPC_SLICE_LENGTH(flat), pieces[p]);
            Decant__V1alpha1__PutUploadRequest *got;
            struct dc_rpc_range range;
            struct dc_err err = {0};

            assert_int_equal(dc_rpc_unpack_except_field(desc, DATA, bytes, &range,
                                                        (ProtobufCMessage **)(void *)&got,
                                                        &err),
                             0);
            assert_string_equal(got->upload, upload);
            assert_int_equal(got->offset, 77);
            assert_true(got->last);
            assert_int_equal(got->data.len, 0);
            assert_int_equal(range.len, lens[l]);
            assert_memory_equal(GRPC_SLICE_START_PTR(flat) + range.off, data, lens[l]);
            protobuf_c_message_free_unpacked(&got->base, NULL);
            assert_int_equal(
                dc_rpc_unpack_large(desc, DATA, bytes, (ProtobufCMessage **)(void *)&got, &err),
                0);
            assert_string_equal(got->upload, upload);
            assert_int_equal(got->data.len, lens[l]);
            assert_memory_equal(got->data.data, data, lens[l]);
            protobuf_c_message_free_unpacked(&got->base, NULL);
            grpc_byte_buffer_destroy(bytes);
        }
        grpc_slice_unref(flat);
    }
}

/*
 * The field is in the middle, as protobuf's writers put it, absent, or where it must be copied.
 */
TEST(bulk_field_may_be_anywhere_or_absent)
{
    static char behind[600];
    const struct {
        const char *name;
        const char *bytes;
        size_t len;
        size_t bulk, data; /* how many bytes are left out, and how many are in the message */
        const char *wrong; /* NULL: it is unpacked */
    } cases[] = {
        {"middle",
         "\x0a\x01u\x28\x05\x32\x03"
         "abc\x40\x01",
         12, 3, 0, NULL},
        {"none", "\x0a\x01u\x40\x01", 5, 0, 0, NULL},
        {"empty", "", 0, 0, 0, NULL},
        {"empty field", "\x32\x00\x40\x01", 4, 0, 0, NULL},
        {"twice",
         "\x32\x01"
         "a\x32\x02"
         "bc",
         7, 1, 2, NULL},
        {"too long",
         "\x0a\x01u\x32\x09"
         "abc",
         8, 0, 0, "not well-formed"},
        {"length without end", "\x32\xff\xff\xff\xff\xff\xff", 7, 0, 0, "not well-formed"},
        {"bad text before it",
         "\x0a\x01\xff\x32\x01"
         "a",
         6, 0, 0, "not UTF-8"},
        {"bad text behind it",
         "\x32\x01"
         "a\x0a\x01\xff",
         6, 0, 0, "not UTF-8"},
        {"much behind it", behind, sizeof behind, 0, 2, NULL},
    };

    memcpy(behind, "\x32\x02zz\x0a\xd1\x04", 7); /* upload: 593 bytes */
    memset(behind + 7, 'u', sizeof behind - 7);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        grpc_byte_buffer *bytes = in_pieces((const uint8_t *)cases[i].bytes, cases[i].len, 3);
        Decant__V1alpha1__PutUploadRequest *got = NULL;
        struct dc_rpc_range range;
        struct dc_err err = {0};
        int rc = dc_rpc_unpack_except_field(desc, DATA, bytes, &range,
                                            (ProtobufCMessage **)(void *)&got, &err);

        if (cases[i].wrong) {
            assert_int_equal(rc, -1);
            assert_non_null(strstr(err.msg, cases[i].wrong));
        } else {
            if (rc != 0 || range.len != cases[i].bulk || got->data.len != cases[i].data)
                fail_msg("%s: %d, %zu and %zu", cases[i].name, rc, range.len,
                         got ? got->data.len : 0);
            protobuf_c_message_free_unpacked(&got->base, NULL);
        }
        grpc_byte_buffer_destroy(bytes);
    }
}

TEST(unsendable_message_releases_its_data)
{
    Decant__V1alpha1__PutUploadRequest req = DECANT__V1ALPHA1__PUT_UPLOAD_REQUEST__INIT;
    static uint8_t large[DC_RPC_MAX_MESSAGE];
    char bad[] = "\xff";
    int released = 0;
    struct dc_rpc_bulk bulk = {DATA, large, sizeof large, release, &released};
    grpc_byte_buffer *bytes;
    struct dc_err err = {0};

    assert_int_equal(dc_rpc_pack_bulk(&req.base, &bulk, &bytes, &err), -1);
    assert_non_null(strstr(err.msg, "exceeds the limit"));
    assert_int_equal(released, 1);
    err = (struct dc_err){0};
    bulk.len = 1;
    req.upload = bad;
    assert_int_equal(dc_rpc_pack_bulk(&req.base, &bulk, &bytes, &err), -1);
    assert_non_null(strstr(err.msg, "UTF-8"));
    assert_int_equal(released, 2);
}

int main(void)
{
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}

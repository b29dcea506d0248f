// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_wire.c - a gRPC message: what passes the check and is unpacked passes it again when it is packed. */
#include "base/num.h"
#include "decant/cleanup.h"
#include "fuzz/fuzz.h"
#include "proto/csi.pb-c.h"
#include "proto/decant.pb-c.h"
#include "rpc/wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const ProtobufCMessageDescriptor *const kinds[] = {
        &decant__v1alpha1__start_fill_request__descriptor,
        &decant__v1alpha1__put_upload_request__descriptor,
        &csi__v1__create_volume_request__descriptor,
    };
    const ProtobufCMessageDescriptor *kind = kinds[fuzz_choice(&data, &size) % DC_LEN(kinds)];
    struct dc_wire wire = {data, data + size};
    struct dc_err err = {0};
    size_t len = 0;

    (void)dc_wire_enter_bytes_field(&wire, 1, &len);
    assert(wire.at <= wire.end);
    if (dc_wire_check(kind, data, size, &err) != 0) {
        assert(err.kind == DC_BAD_INPUT);
        return 0;
    }
    ProtobufCMessage *message = protobuf_c_message_unpack(kind, NULL, size, data);
    if (!message)
        return 0;
    dc_autofree uint8_t *packed = malloc(protobuf_c_message_get_packed_size(message) + 1);
    assert(packed);
    len = protobuf_c_message_pack(message, packed);
    assert(dc_wire_check(kind, packed, len, &err) == 0);
    protobuf_c_message_free_unpacked(message, NULL);
    return 0;
}

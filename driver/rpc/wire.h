// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/wire.h - reads the protobuf wire format one field at a time.
 *
 * protobuf-c accepts strings with NUL or invalid UTF-8, and unlimited nesting. Untrusted input
 * is therefore validated with this reader first.
 *
 * See "Encoding" in the protobuf documentation. Wire types 0, 1, 2 and 5 are supported, and
 * groups are rejected.
 */
#pragma once
#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

enum dc_wire_type {
    DC_WIRE_VARINT = 0,
    DC_WIRE_FIXED64 = 1,
    DC_WIRE_BYTES = 2,
    DC_WIRE_FIXED32 = 5,
};

struct dc_wire {
    const uint8_t *at, *end;
};

struct dc_wire_field {
    uint32_t number;
    enum dc_wire_type type;
    uint64_t value;      /* For all types except DC_WIRE_BYTES. */
    const uint8_t *data; /* For DC_WIRE_BYTES. Points into the input. */
    size_t len;
};

enum dc_wire_next { DC_WIRE_FIELD, DC_WIRE_END, DC_WIRE_BAD };

enum dc_wire_next dc_wire_next(struct dc_wire *w, struct dc_wire_field *ret);
/*
 * If the next field is the bytes field `number`, advances to its data and returns true.
 * `*ret_len` is its declared length, which may exceed the input. Otherwise leaves `w`
 * unchanged.
 */
bool dc_wire_enter_bytes_field(struct dc_wire *w, uint32_t number, size_t *ret_len);

/* Returns true for valid UTF-8 (Unicode 15, table 3-7) without NUL. */
bool dc_wire_is_text(const uint8_t *data, size_t len);

/*
 * Validates a packed message: it must be well-formed, at most 16 levels deep, and have only
 * UTF-8 strings without NUL. Fails with DC_BAD_INPUT.
 */
int dc_wire_check(const ProtobufCMessageDescriptor *desc, const uint8_t *data, size_t len,
                  struct dc_err *err);

// SPDX-License-Identifier: Apache-2.0
/* rpc/redact.h - formats a message for logging, without its secrets. */
#pragma once
#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/buf.h"

/*
 * Returns true if fields with this name must not be logged. protobuf-c drops the csi_secret
 * option, so a list of names is used. test_redact checks it against csi.proto.
 */
bool dc_redact_is_secret(const char *field);

/*
 * Appends a packed message as {name:"x",secrets:<hidden>,volume:{...}}. Truncates long strings,
 * and omits the user info and query of URLs, which may hold credentials.
 */
void dc_redact_text(const ProtobufCMessageDescriptor *desc, const uint8_t *data, size_t len,
                    struct dc_buf *out);

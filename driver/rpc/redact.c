// SPDX-License-Identifier: Apache-2.0
/* rpc/redact.c - formats a message for logging, without its secrets. */
#include "rpc/redact.h"

#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "rpc/wire.h"

#define STRING_MAX 120
#define DEPTH_MAX  16

bool dc_redact_is_secret(const char *field)
{
    static const char *const names[] = {"secrets",     "stage_secrets", "publish_secrets",
                                        "password",    "headers",       "data",
                                        "private_key", "token",         "http_proxy",
                                        "https_proxy", "security_token"};

    for (size_t i = 0; i < DC_LEN(names); i++)
        if (strcmp(field, names[i]) == 0)
            return true;
    return false;
}

static void add_string(struct dc_buf *out, const uint8_t *data, size_t len)
{
    const size_t shown = DC_MIN(len, (size_t)STRING_MAX);
    char text[STRING_MAX + 1] = "", escape[DC_VISIBLE_SIZE];

    memcpy(text, data, shown);
    dc_buf_adds(out, "\"");
    for (size_t i = 0; i < shown;) {
        bool is_printable = false;
        const size_t n = text[i] ? dc_scan_printable_char(text + i, &is_printable) : 1;

        if (is_printable && text[i] != '"' && text[i] != '\\') {
            dc_buf_add(out, text + i, n);
        } else {
            (void)dc_escape_char(text + i, escape);
            dc_buf_adds(out, escape);
        }
        i += n;
    }
    dc_buf_adds(out, len > STRING_MAX ? "\"..." : "\"");
}

/* Appends a URL without its user info, query and fragment. */
static void add_url(struct dc_buf *out, const uint8_t *data, size_t len)
{
    const uint8_t *colon = memmem(data, len, "://", 3);
    size_t start = colon ? (size_t)(colon - data) + 3 : 0;
    size_t end = len, host = start;

    for (size_t i = start; i < end; i++)
        if (data[i] == '?' || data[i] == '#')
            end = i;
    for (size_t i = start; i < end; i++)
        if (data[i] == '@')
            host = i + 1; /* Use the last '@', because a password may contain one. */
    add_string(out, data, start);
    add_string(out, data + host, end - host);
}

static void add_number(struct dc_buf *out, const ProtobufCFieldDescriptor *fd, uint64_t value)
{
    if (fd->type == PROTOBUF_C_TYPE_INT64 || fd->type == PROTOBUF_C_TYPE_INT32)
        dc_buf_addf(out, "%" PRId64, (int64_t)value);
    else
        dc_buf_addf(out, "%" PRIu64, value);
}

static void add_message(struct dc_buf *out, const ProtobufCMessageDescriptor *desc,
                        const uint8_t *data, size_t len, unsigned depth);

static void add_bytes(struct dc_buf *out, const ProtobufCFieldDescriptor *fd,
                      const struct dc_wire_field *f, unsigned depth)
{
    if (fd->type == PROTOBUF_C_TYPE_MESSAGE)
        add_message(out, fd->descriptor, f->data, f->len, depth + 1);
    else if (fd->type == PROTOBUF_C_TYPE_STRING &&
             (strcmp(fd->name, "url") == 0 || strcmp(fd->name, "encrypted_url") == 0 ||
              strcmp(fd->name, "single_request_url") == 0))
        add_url(out, f->data, f->len);
    else if (fd->type == PROTOBUF_C_TYPE_STRING)
        add_string(out, f->data, f->len);
    else
        dc_buf_addf(out, "<%zu bytes>", f->len);
}

static void add_message(struct dc_buf *out, const ProtobufCMessageDescriptor *desc,
                        const uint8_t *data, size_t len, unsigned depth)
{
    struct dc_wire w = {data, data + len};
    struct dc_wire_field f;
    const char *comma = "";

    if (depth > DEPTH_MAX)
        return;
    dc_buf_adds(out, "{");
    while (!out->failed && dc_wire_next(&w, &f) == DC_WIRE_FIELD) {
        const ProtobufCFieldDescriptor *fd =
            protobuf_c_message_descriptor_get_field(desc, f.number);

        if (!fd)
            continue; /* An unknown field could be a secret in a later version. */
        dc_buf_addf(out, "%s%s:", comma, fd->name);
        comma = ",";
        if (dc_redact_is_secret(fd->name))
            dc_buf_adds(out, "<hidden>");
        else if (f.type == DC_WIRE_BYTES)
            add_bytes(out, fd, &f, depth);
        else
            add_number(out, fd, f.value);
    }
    dc_buf_adds(out, "}");
}

void dc_redact_text(const ProtobufCMessageDescriptor *desc, const uint8_t *data, size_t len,
                    struct dc_buf *out)
{
    add_message(out, desc, data, len, 0);
}

// SPDX-License-Identifier: Apache-2.0
/*
 * exports/manifests/manifest_header.c - the manifests' header lines, with omitted objects and a
 * checksum.
 */
#include "exports/manifests/manifest_header.h"

#include <stdlib.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "chain/manifests_header.h"
#include "kube/object.h"
#include "kube/yaml_parse.h"

void dc_ex_wipe_and_free_text(struct dc_buf *text)
{
    if (text->data)
        explicit_bzero(text->data, text->len);
    dc_buf_free(text);
}

void dc_ex_manifests_add_left_out(struct dc_buf *text, const json_t *left_out)
{
    const json_t *line;
    size_t i;

    json_array_foreach (left_out, i, line)
        (void)dc_buf_addf(text, DC_MANIFESTS_OMITTED "%s\n", json_string_value(line));
}

json_t *dc_ex_manifests_read_left_out(const char *text)
{
    const size_t len = strlen(DC_MANIFESTS_OMITTED);
    json_t *lines = json_array();

    for (const char *end; text[0] == '#' && (end = strchr(text, '\n')); text = end + 1)
        if (strncmp(text, DC_MANIFESTS_OMITTED, len) == 0 &&
            json_array_size(lines) < DC_EX_LEFT_OUT_MAX && end - text < DC_EX_LEFT_OUT_LINE)
            (void)json_array_append_new(lines,
                                        json_stringn(text + len, (size_t)(end - text) - len));
    return lines;
}

int dc_ex_manifests_add_checked(struct dc_buf *text, const struct dc_buf *documents,
                                struct dc_err *err)
{
    char hex[DC_SHA256_HEX];

    if (dc_sha256_hex(documents->data, documents->len, hex, err) != 0)
        return -1;
    return dc_buf_addf(text, DC_MANIFESTS_CHECKSUM "%s\n", hex) &&
                   dc_buf_add(text, documents->data, documents->len)
               ? 0
               : dc_fail(err, DC_EXHAUSTED, 0, "the manifests are too large");
}

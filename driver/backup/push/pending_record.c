// SPDX-License-Identifier: Apache-2.0
/* push/pending_record.c - writes and resolves records that have a current and a next text. */
#include "push/pending_record.h"

#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "push/write_and_verify.h"

#define NEXT "next "

/* The first MiB includes all object lines, which differ between an index and its successor. */
int dc_pending_identify(const struct dc_buf *index, char ret[DC_SHA256_HEX], struct dc_err *err)
{
    return dc_sha256_hex(index->data, DC_MIN(index->len, (size_t)DC_MIB), ret, err);
}

int dc_pending_read_id(const struct dc_store_prefix *f, const char *name,
                       char ret[DC_SHA256_HEX], struct dc_err *err)
{
    dc_autobuf struct dc_buf head = DC_BUF(DC_MIB);

    ret[0] = '\0';
    if (dc_prefix_load(f, name, NULL, &head, err) == 0)
        return dc_pending_identify(&head, ret, err);
    if (err->kind != DC_NOT_FOUND)
        return -1;
    dc_err_clear(err);
    return 0;
}

int dc_pending_write(const struct dc_store_prefix *f, const char *name, const char *current,
                     const char *id, const char *next, struct dc_err *err)
{
    dc_autobuf struct dc_buf text = DC_BUF(DC_MIB);

    if (!dc_buf_addf(&text, "%s%s" NEXT "%s\n%s", current,
                     dc_ends_with(current, "\n") ? "" : "\n", id, next))
        return dc_fail(err, DC_NO_MEMORY, 0, "text of %s", name);
    return dc_put_text(f, &text, &(struct dc_written_object){.name = name}, err);
}

int dc_pending_resolve(const struct dc_store_prefix *f, const char *index, char *text,
                       struct dc_err *err)
{
    char *line = text ? strstr(text, "\n" NEXT) : NULL;
    char id[DC_SHA256_HEX] = "";

    if (!line++)
        return 0;
    const char *wanted = line + strlen(NEXT);
    if (!dc_starts_with(wanted, DC_PENDING_UNKNOWN) &&
        dc_pending_read_id(f, index, id, err) != 0)
        return -1;
    if (id[0] && dc_starts_with(wanted, id) && wanted[strlen(id)] == '\n') {
        const char *next = wanted + strlen(id) + 1;

        memmove(text, next, strlen(next) + 1);
    } else {
        *line = '\0';
    }
    return 0;
}

// SPDX-License-Identifier: Apache-2.0
/* node/fill_log_line.c - one line of fills.log. */
#include "node/fill_log_line.h"

#include <stddef.h>
#include <string.h>

#include "base/buf.h"
#include "base/json.h"
#include "base/num.h"

#define TEXT(key, field)                                 \
    {                                                    \
        key, offsetof(struct dc_ledger_entry, field),    \
            sizeof(((struct dc_ledger_entry *)0)->field) \
    }
#define NUMBER(key, field)                              \
    {                                                   \
        key, offsetof(struct dc_ledger_entry, field), 0 \
    }

/* size 0: a 64-bit number. */
static const struct {
    const char *key;
    size_t at, size;
} fields[] = {
    TEXT("fill", fill_id),
    NUMBER("seen", seen),
    NUMBER("cancelled", cancelled),
    NUMBER("closed", closed),
    NUMBER("ended", ended),
    TEXT("claim", claim),
    TEXT("driver", driver),
    TEXT("volume", volume_id),
    TEXT("reason", outcome.reason),
    TEXT("message", outcome.message),
    TEXT("remedy", outcome.remedy),
    NUMBER("httpStatus", outcome.http_status),
    NUMBER("checksumDiffers", outcome.checksum_differs),
    TEXT("digest", outcome.digest),
    NUMBER("total", outcome.total),
    NUMBER("image", outcome.image),
    NUMBER("pulled", outcome.pulled),
    NUMBER("durable", outcome.durable),
    NUMBER("zero", outcome.zero),
    NUMBER("resumed", outcome.resumed),
    NUMBER("passes", outcome.passes),
    NUMBER("content", outcome.content),
    TEXT("diskFile", outcome.disk_file),
};

char *dc_ledger_line(const struct dc_ledger_entry *entry)
{
    dc_autojson json_t *j = json_object();

    for (size_t i = 0; j && i < DC_LEN(fields); i++) {
        const char *at = (const char *)entry + fields[i].at;
        int64_t n = 0;

        if (fields[i].size == 0)
            memcpy(&n, at, sizeof n);
        if (fields[i].size == 0 ? n == 0 : at[0] == '\0')
            continue;
        if (json_object_set_new(j, fields[i].key,
                                fields[i].size ? json_string(at) : json_integer(n)) != 0)
            return NULL;
    }
    dc_autofree char *text = j ? dc_json_text(j) : NULL;
    return text ? dc_asprintf("%s\n", text) : NULL;
}

static bool take_text(const json_t *j, const char *key, char *ret, size_t size)
{
    const char *text = json_string_value(json_object_get(j, key));

    if (!text || strlen(text) >= size)
        return false;
    memcpy(ret, text, strlen(text) + 1);
    return true;
}

static bool take_number(const json_t *j, const char *key, char *ret)
{
    const json_t *value = json_object_get(j, key);
    int64_t n = json_integer_value(value);

    memcpy(ret, &n, sizeof n);
    return json_is_integer(value) && n >= 0;
}

int dc_ledger_line_read(const char *line, struct dc_ledger_entry *ret, struct dc_err *err)
{
    dc_autojson json_t *j = NULL;
    struct dc_ledger_entry e = {0};

    if (dc_json_parse(line, strlen(line), &j, err) != 0)
        return -1;
    for (size_t i = 0; i < DC_LEN(fields); i++) {
        char *at = (char *)&e + fields[i].at;
        const char *key = fields[i].key;

        if (json_object_get(j, key) &&
            !(fields[i].size ? take_text(j, key, at, fields[i].size) : take_number(j, key, at)))
            return dc_fail(err, DC_CORRUPT, 0, "%s is none", key);
    }
    if (!dc_fill_id_valid(e.fill_id))
        return dc_fail(err, DC_CORRUPT, 0, "it names no fill");
    *ret = e;
    return 0;
}

void dc_ledger_merge(struct dc_ledger_entry *into, const struct dc_ledger_entry *line)
{
    memcpy(into->fill_id, line->fill_id, sizeof into->fill_id);
    if (line->claim[0] && line->seen >= into->seen) {
        memcpy(into->claim, line->claim, sizeof into->claim);
        memcpy(into->driver, line->driver, sizeof into->driver);
        memcpy(into->volume_id, line->volume_id, sizeof into->volume_id);
    }
    if (line->ended >= into->ended && line->ended > 0)
        into->outcome = line->outcome;
    into->seen = DC_MAX(into->seen, line->seen);
    into->cancelled = DC_MAX(into->cancelled, line->cancelled);
    into->closed = DC_MAX(into->closed, line->closed);
    into->ended = DC_MAX(into->ended, line->ended);
}

bool dc_ledger_is_open(const struct dc_ledger_entry *e)
{
    return e->seen > e->closed && e->seen > e->cancelled;
}

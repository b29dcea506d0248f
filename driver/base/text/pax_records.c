// SPDX-License-Identifier: Apache-2.0
/* base/text/pax_records.c - parses and writes the records of a pax extended header. */
#include "base/text/pax_records.h"

#include <string.h>

bool dc_pax_read_record(const char **at, const char *end, struct dc_pax_record *ret)
{
    const size_t room = (size_t)(end - *at);
    const char *p = *at;
    size_t len = 0;

    for (; p < end && *p >= '0' && *p <= '9' && len <= room; p++)
        len = 10 * len + (size_t)(*p - '0');
    if (len > room || len <= (size_t)(p - *at) || *p != ' ' || (*at)[len - 1] != '\n')
        return false;
    const char *key = p + 1, *last = *at + len - 1;
    const char *equals = memchr(key, '=', (size_t)(last - key));
    if (!equals)
        return false;
    *ret = (struct dc_pax_record){.key = key,
                                  .key_len = (size_t)(equals - key),
                                  .value = equals + 1,
                                  .value_len = (size_t)(last - equals - 1)};
    *at += len;
    return true;
}

bool dc_pax_has_key(const struct dc_pax_record *r, const char *key)
{
    return r->key_len == strlen(key) && memcmp(r->key, key, r->key_len) == 0;
}

static bool has_value(const struct dc_pax_record *r, const char *value)
{
    return r->value_len == strlen(value) && memcmp(r->value, value, r->value_len) == 0;
}

bool dc_pax_add_record(struct dc_buf *out, const struct dc_pax_record *r)
{
    size_t len = r->key_len + r->value_len + strlen(" =\n");

    /* The length counts its own digits. */
    for (size_t power = 1; power <= len; power *= 10)
        len++;
    return dc_buf_addf(out, "%zu ", len) && dc_buf_add(out, r->key, r->key_len) &&
           dc_buf_adds(out, "=") && dc_buf_add(out, r->value, r->value_len) &&
           dc_buf_adds(out, "\n");
}

/* --- What the records say about a file --- */

#define MARKER_KEY          "comment"
#define SPARSE_MARKER       "decant:sparse"
#define PREALLOCATED_MARKER "decant:preallocated"

struct dc_pax_record dc_pax_get_marker(enum dc_file_allocation allocation)
{
    const char *value = allocation == DC_FILE_SPARSE ? SPARSE_MARKER : PREALLOCATED_MARKER;

    return (struct dc_pax_record){MARKER_KEY, value, strlen(MARKER_KEY), strlen(value)};
}

/*
 * GNU.sparse.name overrides `path`, which GNU tar writes after it as a placeholder. libarchive
 * writes `path` first, with the whole name, and with hdrcharset=BINARY it then shortens
 * GNU.sparse.name to fit a ustar header. Backups up to Decant 0.6.0 contain such headers. Only
 * the order tells the two apart, since a real name may look like a placeholder.
 */
struct dc_pax_file dc_pax_describe_file(const char *records, size_t len)
{
    struct dc_pax_record r, path = {0}, sparse_name = {0};
    struct dc_pax_file file = {0};
    bool is_binary = false;

    for (const char *at = records; dc_pax_read_record(&at, records + len, &r);) {
        if (dc_pax_has_key(&r, "hdrcharset"))
            is_binary = has_value(&r, "BINARY");
        else if (dc_pax_has_key(&r, "path"))
            path = r;
        else if (dc_pax_has_key(&r, "GNU.sparse.name"))
            sparse_name = r;
        else if (dc_pax_has_key(&r, MARKER_KEY) && has_value(&r, SPARSE_MARKER))
            file.marked_as = DC_FILE_SPARSE;
        else if (dc_pax_has_key(&r, MARKER_KEY) && has_value(&r, PREALLOCATED_MARKER))
            file.marked_as = DC_FILE_PREALLOCATED;
    }
    file.has_shortened_name = is_binary && sparse_name.key &&
                              sparse_name.value_len < path.value_len &&
                              path.key < sparse_name.key;
    r = sparse_name.key && !file.has_shortened_name ? sparse_name : path;
    file.name = r.value;
    file.name_len = r.value_len;
    return file;
}

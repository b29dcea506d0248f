// SPDX-License-Identifier: Apache-2.0
/*
 * location/struct_fields.c - serialises the members of a struct in table order.
 *
 * A scalar is stored as raw bytes. A string is "+TEXT\0". A list is "+", its strings and "-". A
 * NULL string or list is "-".
 */
#include "location/struct_fields.h"

#include <stdlib.h>
#include <string.h>

static const void *get_pointer(const void *of, const struct dc_spec_field *f)
{
    const void *pointer;

    memcpy(&pointer, (const char *)of + f->at, sizeof pointer);
    return pointer;
}

static void set_pointer(void *of, const struct dc_spec_field *f, const void *pointer)
{
    memcpy((char *)of + f->at, &pointer, sizeof pointer);
}

/* --- Pack --- */

static void add_text(struct dc_buf *b, const char *text)
{
    (void)dc_buf_adds(b, text ? "+" : "-");
    if (text)
        (void)dc_buf_add(b, text, strlen(text) + 1);
}

static void add_list(struct dc_buf *b, const char *const *list)
{
    if (list)
        (void)dc_buf_adds(b, "+");
    for (size_t i = 0; list && list[i]; i++)
        add_text(b, list[i]);
    add_text(b, NULL);
}

void dc_fields_pack(const struct dc_spec_field *table, unsigned roles, const void *from,
                    struct dc_buf *to)
{
    for (const struct dc_spec_field *f = table; f->size > 0; f++) {
        if (!(f->role & roles))
            continue;
        if (f->type == DC_FIELD_VALUE)
            (void)dc_buf_add(to, (const char *)from + f->at, f->size);
        else if (f->type == DC_FIELD_TEXT)
            add_text(to, get_pointer(from, f));
        else if (f->type == DC_FIELD_LIST)
            add_list(to, get_pointer(from, f));
    }
}

/* --- Unpack --- */

struct field_reader {
    const char *at;
    const char **items; /* Storage for the items of all lists. NULL during the counting pass. */
    size_t n_items;
};

static const char *take_text(struct field_reader *r)
{
    if (*r->at++ == '-')
        return NULL;
    const char *text = r->at;
    r->at += strlen(text) + 1;
    return text;
}

static const char **take_list(struct field_reader *r)
{
    const char **list = r->items ? r->items + r->n_items : NULL;

    if (*r->at++ == '-')
        return NULL;
    for (const char *text = ""; text; r->n_items++) {
        text = take_text(r);
        if (r->items)
            r->items[r->n_items] = text;
    }
    return list;
}

static void take_fields(const struct dc_spec_field *table, struct field_reader *r, void *to)
{
    for (const struct dc_spec_field *f = table; f->size > 0; f++) {
        if (f->type == DC_FIELD_VALUE) {
            memcpy((char *)to + f->at, r->at, f->size);
            r->at += f->size;
        } else if (f->type == DC_FIELD_TEXT) {
            set_pointer(to, f, take_text(r));
        } else if (f->type == DC_FIELD_LIST) {
            set_pointer(to, f, take_list(r));
        }
    }
}

int dc_fields_unpack(const struct dc_spec_field *table, struct dc_packed *p, size_t offset,
                     void *to, struct dc_err *err)
{
    struct field_reader counted = {.at = p->bytes + offset};

    take_fields(table, &counted, to);
    if (counted.n_items == 0)
        return 0;
    p->lists = calloc(counted.n_items, sizeof *p->lists);
    if (!p->lists)
        return dc_fail(err, DC_NO_MEMORY, 0, "description of the source");
    take_fields(table, &(struct field_reader){.at = p->bytes + offset, .items = p->lists}, to);
    return 0;
}

int dc_fields_deep_copy(const struct dc_spec_field *table, void *of, struct dc_packed *ret,
                        struct dc_err *err)
{
    struct dc_buf b = DC_BUF(DC_PACKED_MAX);

    dc_fields_pack(table, DC_FIELDS_ALL, of, &b);
    *ret = (struct dc_packed){.bytes = b.data, .len = b.len};
    if (b.failed || !b.data)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "description of the source");
    else if (dc_fields_unpack(table, ret, 0, of, err) == 0)
        return 0;
    dc_packed_done(ret);
    return -1;
}

bool dc_copy_text(const char *from, char **ret)
{
    *ret = from ? strdup(from) : NULL;
    return !from || *ret;
}

void dc_packed_done(struct dc_packed *p)
{
    if (p->bytes)
        explicit_bzero(p->bytes, p->len);
    free(p->bytes);
    free(p->lists);
    *p = (struct dc_packed){0};
}

/* --- Compare --- */

bool dc_is_same_text(const char *a, const char *b)
{
    return a && b ? strcmp(a, b) == 0 : a == b;
}

static bool is_same_list(const char *const *a, const char *const *b)
{
    if (!a || !b)
        return a == b;
    while (*a && dc_is_same_text(*a, *b)) {
        a++;
        b++;
    }
    return !*a && !*b;
}

static bool is_same_field(const struct dc_spec_field *f, const void *a, const void *b)
{
    if (f->type == DC_FIELD_TEXT)
        return dc_is_same_text(get_pointer(a, f), get_pointer(b, f));
    if (f->type == DC_FIELD_LIST)
        return is_same_list(get_pointer(a, f), get_pointer(b, f));
    return memcmp((const char *)a + f->at, (const char *)b + f->at, f->size) == 0;
}

bool dc_fields_same(const struct dc_spec_field *table, unsigned roles, const void *a,
                    const void *b)
{
    for (const struct dc_spec_field *f = table; f->size > 0; f++)
        if ((f->role & roles) && !is_same_field(f, a, b))
            return false;
    return true;
}

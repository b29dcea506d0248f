// SPDX-License-Identifier: Apache-2.0
/*
 * location/struct_fields.h - serialises, copies and compares structs, driven by a table of
 * their members. Does no I/O.
 */
#pragma once
#include <stdbool.h>

#include "base/text/buf.h"
#include "decant/err.h"

enum dc_field_type {
    DC_FIELD_VALUE,
    DC_FIELD_TEXT,   /* A string, or NULL. */
    DC_FIELD_LIST,   /* A NULL-terminated array of strings, or NULL. */
    DC_FIELD_HANDLE, /* A process-local pointer, which is never serialised. */
};

enum dc_field_role {
    DC_FIELD_CONTENT = 1 << 0, /* The field affects which data is read. */
    DC_FIELD_ACCESS = 1 << 1,  /* The field affects how to connect or authenticate. */
    DC_FIELD_OWN = 1 << 2,     /* The field may differ between fills that share a download. */

    DC_FIELDS_SHARED = DC_FIELD_CONTENT | DC_FIELD_ACCESS,
    DC_FIELDS_ALL = DC_FIELDS_SHARED | DC_FIELD_OWN,
};

/* Describes one struct member. A row with size 0 ends a table. */
struct dc_spec_field {
    const char *name;
    size_t at, size;
    enum dc_field_type type;
    enum dc_field_role role;
};

/* Backing storage for the strings and lists of an unpacked struct. */
struct dc_packed {
    char *bytes;
    size_t len;
    const char **lists;
};

/* Ample, since a ConfigMap or Secret holds at most 1 MiB. */
#define DC_PACKED_MAX ((size_t)16 << 20)

/* Serialises the members that have one of `roles`. Equal output implies equal members. */
void dc_fields_pack(const struct dc_spec_field *table, unsigned roles, const void *from,
                    struct dc_buf *to);

/*
 * Restores all members except handles from p->bytes + offset, which must have been packed with
 * DC_FIELDS_ALL.
 */
int dc_fields_unpack(const struct dc_spec_field *table, struct dc_packed *p, size_t offset,
                     void *to, struct dc_err *err);

/* Copies the struct's strings and lists into *ret, and points the struct at the copies. */
int dc_fields_deep_copy(const struct dc_spec_field *table, void *of, struct dc_packed *ret,
                        struct dc_err *err);

bool dc_fields_same(const struct dc_spec_field *table, unsigned roles, const void *a,
                    const void *b);

/*
 * Wipes and frees all packed data, so secrets need no special handling. Accepts a zeroed
 * struct.
 */
void dc_packed_done(struct dc_packed *p);

/* Like strdup(), but copies NULL as NULL. Returns false if out of memory. */
bool dc_copy_text(const char *from, char **ret);

/* Returns whether the strings are equal or both NULL. */
bool dc_is_same_text(const char *a, const char *b);

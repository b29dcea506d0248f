// SPDX-License-Identifier: Apache-2.0
/* location/fields.h - packs, copies and compares a struct by a table of its members. Pure. */
#pragma once
#include <stdbool.h>

#include "base/text/buf.h"
#include "decant/err.h"

enum dc_field_type {
    DC_FIELD_VALUE,
    DC_FIELD_TEXT,   /* may be NULL */
    DC_FIELD_LIST,   /* of texts, NULL-terminated; may be NULL */
    DC_FIELD_HANDLE, /* an address in this process, which is never packed */
};

enum dc_field_role {
    DC_FIELD_CONTENT = 1 << 0, /* decides which bytes arrive */
    DC_FIELD_ACCESS = 1 << 1,  /* decides how the server is reached, and as whom */
    DC_FIELD_OWN = 1 << 2,     /* may differ between fills that share a download */

    DC_FIELDS_SHARED = DC_FIELD_CONTENT | DC_FIELD_ACCESS,
    DC_FIELDS_ALL = DC_FIELDS_SHARED | DC_FIELD_OWN,
};

/* A table ends with a row of size 0. */
struct dc_spec_field {
    const char *name;
    size_t at, size;
    enum dc_field_type type;
    enum dc_field_role role;
};

/* What the texts and lists of an unpacked struct point into. */
struct dc_packed {
    char *bytes;
    size_t len;
    const char **lists;
};

#define DC_PACKED_MAX ((size_t)16 << 20) /* a ConfigMap or a Secret has 1 MiB at most */

/* Adds the members with one of these roles. Equal bytes mean equal members. */
void dc_fields_pack(const struct dc_spec_field *table, unsigned roles, const void *from,
                    struct dc_buf *to);

/*
 * Sets all members but handles from what DC_FIELDS_ALL has packed at this offset of p->bytes.
 */
int dc_fields_unpack(const struct dc_spec_field *table, struct dc_packed *p, size_t offset,
                     void *to, struct dc_err *err);

/* Makes the texts and lists of a struct point to copies in *ret. */
int dc_fields_own(const struct dc_spec_field *table, void *of, struct dc_packed *ret,
                  struct dc_err *err);

bool dc_fields_same(const struct dc_spec_field *table, unsigned roles, const void *a,
                    const void *b);

/* Overwrites all of it, so no member has to be known as a secret. A zeroed one is allowed. */
void dc_packed_done(struct dc_packed *p);

/* strdup(), where NULL stays NULL. False: no memory. */
bool dc_copy_text(const char *from, char **ret);

/* Both are NULL, or the same text. */
bool dc_is_same_text(const char *a, const char *b);

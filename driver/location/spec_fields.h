// SPDX-License-Identifier: Apache-2.0
/* location/spec_fields.h - field tables for struct dc_source_spec and struct dc_fill_spec. */
#pragma once
#include <stdbool.h>

#include "decant/err.h"
#include "decant/source.h"
#include "location/struct_fields.h"

extern const struct dc_spec_field dc_source_fields[];
extern const struct dc_spec_field dc_fill_fields[]; /* Includes the fields of `source`. */

/* A source spec that owns its strings. */
struct dc_source_copy {
    struct dc_source_spec spec;
    struct dc_packed packed;
};

int dc_source_copy_make(const struct dc_source_spec *from, struct dc_source_copy *ret,
                        struct dc_err *err);
void dc_source_copy_done(struct dc_source_copy *copy); /* Accepts a zeroed struct. */

/*
 * Returns whether two specs refer to the same data, with the same connection settings and
 * credentials.
 */
bool dc_source_is_same(const struct dc_source_spec *a, const struct dc_source_spec *b);

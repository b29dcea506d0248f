// SPDX-License-Identifier: Apache-2.0
/* compare/differences.h - compares a file with its entry in a backup's table. */
#pragma once
#include "chain/table.h"

/* The ways in which a file can differ, as bits. */
enum dc_aspect {
    DC_ASPECT_MISSING = 1 << 0,
    DC_ASPECT_EXTRA = 1 << 1,
    DC_ASPECT_LEFT_OUT = 1 << 2, /* It is missing on purpose. */
    DC_ASPECT_NAME = 1 << 3, /* The storage has changed a name, or merged it with another. */
    DC_ASPECT_TYPE = 1 << 4,
    DC_ASPECT_SIZE = 1 << 5,
    DC_ASPECT_CONTENTS = 1 << 6,
    DC_ASPECT_TARGET = 1 << 7, /* Of a symbolic link. */
    DC_ASPECT_DEVICE = 1 << 8,
    DC_ASPECT_HARD_LINK = 1 << 9,
    DC_ASPECT_MODE = 1 << 10,
    DC_ASPECT_OWNER = 1 << 11,
    DC_ASPECT_ACL = 1 << 12,
    DC_ASPECT_ATTRIBUTES = 1 << 13,
};

/* Returns the aspects in which two entries of the same path differ. Times are ignored. */
unsigned dc_compare_entries(const struct dc_table_entry *recorded,
                            const struct dc_table_entry *found);

/* Returns a copy with only the path and the fields that dc_compare_entries() uses. */
struct dc_table_entry dc_get_compared_fields(const struct dc_table_entry *e);

/* Counts the files that differ, and names the first ones. Initialise it to zero. */
struct dc_differences {
    uint64_t files, named;
    char names[200];
};

/* Does nothing if `aspects` is 0. */
void dc_differences_add(struct dc_differences *d, const char *path, unsigned aspects);

#define DC_DIFFERENCES_TEXT 240
/* Writes, for example, "a (mode, ACL), b/c (missing) and 7 more". Returns ret. */
const char *dc_differences_format(const struct dc_differences *d,
                                  char ret[DC_DIFFERENCES_TEXT]);

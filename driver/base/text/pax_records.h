// SPDX-License-Identifier: Apache-2.0
/*
 * base/text/pax_records.h - the records of a pax extended header, each of the form
 * "LENGTH KEY=VALUE\n" (POSIX.1-2017, "pax Extended Header"), and what they say about a file.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/text/buf.h"

/* Points into the header. Neither the key nor the value is NUL-terminated. */
struct dc_pax_record {
    const char *key, *value;
    size_t key_len, value_len;
};

/*
 * Parses the record at *at, and advances *at. Returns false, and leaves *at unchanged, at `end`
 * or if the record is malformed.
 */
bool dc_pax_read_record(const char **at, const char *end, struct dc_pax_record *ret);
bool dc_pax_has_key(const struct dc_pax_record *r, const char *key);
/* Appends a record. Fails like dc_buf_add(). */
bool dc_pax_add_record(struct dc_buf *out, const struct dc_pax_record *r);

/* How a regular file occupied its source's storage. */
enum dc_file_allocation {
    DC_FILE_DENSE,
    DC_FILE_SPARSE, /* It had holes, which its sparse map may not all list. */
    /* It had no holes. Its sparse map omits space that was allocated but never written. */
    DC_FILE_PREALLOCATED,
};

/* Returns the record that marks such a file. It is a comment, which other readers ignore. */
struct dc_pax_record dc_pax_get_marker(enum dc_file_allocation allocation);

struct dc_pax_file {
    const char *name; /* NULL if no record has it. Points into the header. */
    size_t name_len;
    /* A reader that prefers GNU.sparse.name, as it should, gets only a part of `name`. */
    bool has_shortened_name;
    enum dc_file_allocation marked_as; /* DC_FILE_DENSE if there is no marker. */
};

/* Reads the records up to the first malformed one. */
struct dc_pax_file dc_pax_describe_file(const char *records, size_t len);

// SPDX-License-Identifier: Apache-2.0
/*
 * archive/pax_header.h - writes all that precedes a file's data in a tar archive:
 *
 *   [pax header block | records] | ustar header block | [sparse map]
 *
 * The bytes for an unchanged file must stay the same, or incremental backups store it again.
 */
#pragma once
#include <archive_entry.h>

#include "archive/sparse_map.h"

/* Keeps libarchive's writers between headers, since creating one takes longer than a header. */
struct pax_writer {
    struct archive *ascii, *binary;
    struct dc_buf *output; /* NULL while a writer's output is not wanted. */
    bool is_closing;
};

/* A zeroed struct is ready for use, and must then not be moved. */
void pax_writer_done(struct pax_writer *w);

/*
 * Sets *ret to the header, which the caller frees. Names in any encoding are stored as raw
 * bytes. Fails with DC_UNSUPPORTED or DC_NO_MEMORY.
 */
int pax_header_write(struct pax_writer *w, struct archive_entry *e,
                     const struct sparse_map *map, struct dc_buf *ret, struct dc_err *err);

// SPDX-License-Identifier: Apache-2.0
/*
 * archive/entry_reader.h - reads a tar archive's headers with libarchive, and adds what it
 * misses in their pax records: the whole name of a sparse file, and whether a file had holes.
 *
 * libarchive does not expose the records, so the reader keeps the header's bytes as they pass.
 */
#pragma once
#include <archive.h>
#include <stdint.h>

#include "base/text/pax_records.h"

struct entry_reader {
    enum dc_file_allocation allocation; /* Of the current entry. */

    struct archive *archive;
    archive_read_callback *read;
    void *arg;
    const char *input; /* The buffer that `read` returned last. */
    uint64_t input_at, input_end;
    bool in_header;
    uint64_t header_at;
    struct dc_buf header; /* The start of the current header, if earlier buffers had it. */
};

/* Like archive_read_open(), for an archive without filters. `a` is borrowed. */
int entry_reader_open(struct entry_reader *r, struct archive *a, archive_read_callback *read,
                      void *arg);
/* Like archive_read_next_header(). */
int entry_reader_next(struct entry_reader *r, struct archive_entry **ret);
/* Like archive_read_data_skip(). Without this call, entry_reader_next() skips the data. */
int entry_reader_skip_data(struct entry_reader *r);
void entry_reader_done(struct entry_reader *r); /* Accepts a zeroed struct. */

/*
 * Corrects the name of an entry that the caller has read from the uncompressed tar file `fd`
 * without an entry_reader. Returns ARCHIVE_OK or ARCHIVE_FATAL.
 */
int entry_correct_name(struct archive *a, int fd, struct archive_entry *e);

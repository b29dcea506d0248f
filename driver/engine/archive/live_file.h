// SPDX-License-Identifier: Apache-2.0
/*
 * archive/live_file.h - reads one version of a file that may be written meanwhile.
 *
 *   open -> checksum -> read ... -> check
 *
 * Timestamps alone cannot show that a file has stayed the same. They miss a second write within
 * one clock tick, the rest of a write(2) that began earlier, and most writes through mmap(2).
 * So the contents are read twice: for the backup's table, and for the archive. If both reads
 * agree, each byte was unchanged between them, so the file had exactly these contents when the
 * first read ended.
 *
 * All functions fail with DC_CHANGED if the file has changed. The caller can then start again.
 */
#pragma once
#include "archive/file_record.h"
#include "archive/virtual_entry.h"
#include "base/volume/export_cancel.h"

struct live_file {
    struct dc_file_record record;
    struct tar_entry entry;
    struct dc_record_checksum second_read;
};

/*
 * Opens the file, whose `stat` the spec must contain, and reads its metadata. `buffer` has
 * DC_RECORD_BUFFER bytes. Close the file even after a failure.
 */
int live_file_open(const struct tar_entry_spec *spec, char *buffer, struct live_file *ret,
                   struct dc_err *err);
void live_file_close(struct live_file *f);

/* Reads the contents for the first time, which completes the record. */
int live_file_checksum(struct live_file *f, const struct dc_export_cancel_hook *watch,
                       char *buffer, struct dc_err *err);
/* Like tar_entry_read(), once the header is written. Read the whole entry, in order. */
int live_file_read(struct live_file *f, uint64_t off, char *to, size_t len, struct dc_err *err);
/* Succeeds if the record and the entry that was read describe one version of the file. */
int live_file_check(struct live_file *f, struct dc_err *err);

/*
 * Makes a network file system ask its server about the file, rather than its attribute cache.
 */
int live_file_revalidate(int dir, const char *name, struct dc_err *err);

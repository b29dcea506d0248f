// SPDX-License-Identifier: Apache-2.0
/* archive/file_content.h - writes a new file so that it takes the space of its original. */
#pragma once
#include <stdint.h>

#include "base/text/pax_records.h"

struct file_content {
    int fd; /* Borrowed. */
    /* Aligned runs of zeros of this length are not written. If 0, all bytes are. */
    size_t hole_bytes;
};

/* Prepares to write a file. A preallocated one gets all its space, if the storage allows it. */
struct file_content file_content_begin(int fd, enum dc_file_allocation allocation,
                                       uint64_t size);
/*
 * Like dc_file_write_at(), but skips blocks of zeros in a sparse file. The caller sets the
 * file's size, and the range must not contain other data.
 */
size_t file_content_write(const struct file_content *f, const void *data, size_t len,
                          uint64_t off);
/* Returns how many of these bytes file_content_write() does not skip. */
size_t file_content_count_bytes(const struct file_content *f, const void *data, size_t len,
                                uint64_t off);

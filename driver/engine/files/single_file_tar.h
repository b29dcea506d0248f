// SPDX-License-Identifier: Apache-2.0
/*
 * files/single_file_tar.h - detects an uncompressed tar with one file, as ModelPack creates for
 * each file of a model. No I/O.
 *
 * Such a file is a byte range of its layer, so it can be listed, downloaded and resumed like
 * any other. The layer's digest covers the tar header, the file and the trailing zeros.
 */
#pragma once
#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SINGLE_HEAD_MAX 4096  /* Maximum bytes before the file's content. */
#define SINGLE_TAIL_MAX 16384 /* Maximum bytes after the content. tar pads to 10 KiB. */

/* The tar header and padding around a file's content. */
struct file_frame {
    char *head; /* Heap-allocated. */
    size_t head_len, tail_len;
    unsigned mode; /* The file's permissions in the tar. */
    bool has_root_group;
};

struct single_file {
    char path[PATH_MAX]; /* Normalized, if it is a valid path. */
    uint64_t size;
    struct file_frame frame; /* `frame.head` is not set. */
};

/*
 * Inspects the first bytes of a layer. Returns true if it is a tar with one file, optionally
 * preceded by its parent directories if everybody may read those. The caller must still check
 * that the last `frame.tail_len` bytes are zeros.
 */
bool single_file_find(const char *start, size_t len, uint64_t layer_bytes,
                      struct single_file *ret);

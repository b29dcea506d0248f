// SPDX-License-Identifier: Apache-2.0
/*
 * files/resume_point.h - the progress of a directory fill, and its journal format. No I/O.
 *
 * Files are started in list order. All files before a certain position are therefore complete,
 * except for a few whose missing ranges are recorded.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "net/connection_tuner.h"

#define FILES_CONNECTIONS_MAX DC_TUNER_MAX_CONNECTIONS
#define FILES_OPEN_MAX        (FILES_CONNECTIONS_MAX + 4)
/* Versions up to 0.4.0 left one gap per connection, plus the rest of the file. */
#define FILE_GAPS_MAX (FILES_CONNECTIONS_MAX + 1)

struct file_gap {
    uint64_t from, to;
};

struct partial_file {
    uint64_t position;                   /* Position in the file list. */
    struct file_gap gaps[FILE_GAPS_MAX]; /* Missing ranges, in ascending order. */
    unsigned n_gaps;
};

/* The archives merged into the tree so far. Archives are processed after all plain files. */
struct merged_layers {
    uint64_t n;
    uint64_t files, bytes;       /* Totals for the whole tree, valid if `n` > 0. */
    uint64_t offered;            /* Files in the archives, including those filtered out. */
    uint64_t included, excluded; /* One bit for each pattern that has matched. */
};

/* The current step in processing the archives. The values are stored in journals. */
enum layer_step {
    LAYER_UNDECIDED, /* Stream the next archive, though a later run may find room to copy it. */
    LAYER_COPY,      /* Copy the next archive to the target and unpack it from there. */
    LAYER_STREAM,    /* Stream the next archive, because copying it has failed. */
    /* The last archive counts as merged, but its files are still being moved into the tree. */
    LAYER_MOVE,
};

struct resume_point {
    char fill[DC_SHA256_HEX]; /* Hash of the source URL, file list, owner and modes. */
    /* All files are verified and durable. Some may already be in their final place. */
    bool complete;
    uint64_t next;       /* List position of the first file not yet started. */
    uint64_t unverified; /* Completed files that had no checksum. */
    struct partial_file begun[FILES_OPEN_MAX];
    unsigned n_begun;
    struct merged_layers layers;
    enum layer_step step;
    /* For LAYER_COPY: the copy's missing ranges. Its position is 0. */
    struct partial_file copy;
};

/* Returns the journal text, which the caller frees, or NULL if out of memory. */
char *resume_point_print(const struct resume_point *p);
/*
 * Parses a journal, or returns false if it is malformed. The caller must check its positions
 * and ranges against the file list.
 */
bool resume_point_parse(const char *text, struct resume_point *ret);

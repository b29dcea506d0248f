// SPDX-License-Identifier: Apache-2.0
/*
 * archive/spool.h - an append-only sequence of bytes that spills to an unnamed temporary file.
 *
 * A spool that fits into its buffer creates no file. Any number of threads may read a spool
 * while none is changing it.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "decant/err.h"

#define SPOOL_BUFFER_BYTES (4 * DC_MIB)

struct spool {
    /* The directory that is being populated, or -1 if the file goes to `spill_dir`. */
    int target;
    const char *spill_dir;
    size_t buffer_bytes;
    bool has_file;
    int fd;
    uint64_t spilled;   /* Bytes in the file. */
    struct dc_buf tail; /* The bytes after those. */
    int write_errno;    /* Why the file takes no more bytes, or 0. */
};

/* Creates a spool whose file is in `target`, which is borrowed. */
struct spool spool_in_target(int target);
/*
 * Creates a spool for a process that only reads a volume. `spill_dir` is borrowed, and is as
 * for dc_file_create_spill(). In a sandbox, the parent creates the file. If the file cannot be
 * written, up to 160 MiB are kept in memory before the spool fails.
 */
struct spool spool_in_spill_dir(const char *spill_dir);
void spool_done(struct spool *s); /* Accepts a zeroed struct. */

static inline uint64_t spool_length(const struct spool *s)
{
    return s->spilled + s->tail.len;
}

int spool_append(struct spool *s, const void *data, size_t len, struct dc_err *err);
/* Frees the buffer of a spool that has spilled. Call it after the last append. */
int spool_finish(struct spool *s, struct dc_err *err);
/* Empties the spool, but keeps its file for reuse. */
void spool_reset(struct spool *s);

/* Reads len bytes at `at`. The range must lie within the spool. */
int spool_read(const struct spool *s, uint64_t at, void *ret, size_t len, struct dc_err *err);

/* The range of a spool that a reader's buffer holds. Initialise it to zero. */
struct spool_window {
    uint64_t from;
    size_t len;
};

/*
 * Returns a pointer to `need` bytes at `at`, or to fewer if the spool ends before. Reads ahead
 * into buf, whose size `cap` is at least `need`. Returns NULL on failure.
 */
const char *spool_load(const struct spool *s, struct spool_window *w, char *buf, size_t cap,
                       uint64_t at, size_t need, struct dc_err *err);

/*
 * Returns a buffer in a temporary file, which the kernel can page out, or NULL if there is no
 * room for it. `spill_dir` is as for spool_in_spill_dir().
 */
void *spool_map_buffer(const char *spill_dir, size_t len);
void spool_unmap_buffer(void *buffer, size_t len); /* NULL is allowed */

// SPDX-License-Identifier: Apache-2.0
/*
 * files/md5_backlog.h - computes the MD5s of four files at once, reading them from the page
 * cache while they are written.
 *
 * This takes a third of the CPU time, which matters on small nodes. A file's data stays in the
 * backlog until three other files have data too. Its thread waits for them only at the end of
 * the file, and only briefly.
 *
 * For each file, call md5_backlog_join(), then md5_backlog_advance() after each write, then
 * md5_backlog_finish().
 */
#pragma once
#include "base/crypto/digest.h"
#include "base/crypto/md5_lanes.h"
#include "base/system/thread.h"

/* Bytes read per file in each batch. Four chunks fit in the CPU cache. */
#define MD5_CHUNK ((size_t)128 * 1024)

/* The file's writer thread sets `fd` and `digest`, and zeroes the rest. */
struct md5_file {
    int fd;
    struct dc_digest *digest;
    uint64_t summed, complete; /* Bytes hashed and bytes written. */
    bool is_taken;             /* A thread is hashing this file. */
    int sys;                   /* errno from a failed read, or 0. */
    struct md5_file *next;
};

struct md5_backlog {
    /*
     * Protects the list and its entries. A file's `digest` and `fd` belong to the thread that
     * set `is_taken`.
     */
    struct dc_monitor monitor;
    struct md5_file *first;
    /* Number of files that have joined or may soon. The caller may update it at any time. */
    atomic_uint expected;
};

/* One thread's read buffers. */
struct md5_chunks {
    uint8_t of[DC_MD5_LANES][MD5_CHUNK];
};

void md5_backlog_init(struct md5_backlog *b);
void md5_backlog_done(struct md5_backlog *b);

void md5_backlog_join(struct md5_backlog *b, struct md5_file *f);
/*
 * Records that the first `complete` bytes are written, and hashes a few batches if enough files
 * have data. Returns how much of `f` has been hashed.
 */
uint64_t md5_backlog_advance(struct md5_backlog *b, struct md5_file *f, uint64_t complete,
                             struct md5_chunks *chunks);
/*
 * Hashes the rest of `f` and removes it from the backlog, after which no other thread uses it.
 * Fails with DC_CANCELLED if `*stop` is set, and with DC_DEVICE on a read error.
 */
int md5_backlog_finish(struct md5_backlog *b, struct md5_file *f, const atomic_bool *stop,
                       struct md5_chunks *chunks, struct dc_err *err);

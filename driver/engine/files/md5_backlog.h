// SPDX-License-Identifier: Apache-2.0
/*
 * files/md5_backlog.h - the MD5s of files that are being written, computed four at a time from what the page cache has of them.
 *
 * That takes a third of the processor time, which is what a small machine lacks. The bytes of a file stay in the backlog
 * until three others have some too. Only at its end does its thread wait for them, and only for a moment.
 *
 *   join -> advance ... -> finish
 */
#pragma once
#include "base/crypto/digest.h"
#include "base/crypto/md5_lanes.h"
#include "base/system/thread.h"

/* Read at once of each file. The four together stay in the processor's cache. */
#define MD5_CHUNK ((size_t)128 * 1024)

/* Its owner, one thread, sets fd and digest; the rest begins as zeros. */
struct md5_file {
    int fd;
    struct dc_digest *digest;
    uint64_t summed, complete; /* bytes */
    bool is_taken;             /* a thread reads it */
    int sys;                   /* why it cannot be read; 0: it can */
    struct md5_file *next;
};

struct md5_backlog {
    struct dc_monitor
        monitor; /* of the list, and of its files; digest and fd are the taker's */
    struct md5_file *first;
    atomic_uint expected; /* set by the owner at any time: files that have joined or may soon */
};

/* Of one thread. */
struct md5_chunks {
    uint8_t of[DC_MD5_LANES][MD5_CHUNK];
};

void md5_backlog_init(struct md5_backlog *b);
void md5_backlog_done(struct md5_backlog *b);

void md5_backlog_join(struct md5_backlog *b, struct md5_file *f);
/* The bytes before `complete` are written: do a few chunks, if that pays. Answers how many bytes of f are in its digest. */
uint64_t md5_backlog_advance(struct md5_backlog *b, struct md5_file *f, uint64_t complete,
                             struct md5_chunks *chunks);
/* Add all that is complete of f to its digest, and leave: no other thread uses it then. DC_CANCELLED once *stop is set; DC_DEVICE. */
int md5_backlog_finish(struct md5_backlog *b, struct md5_file *f, const atomic_bool *stop,
                       struct md5_chunks *chunks, struct dc_err *err);

// SPDX-License-Identifier: Apache-2.0
/*
 * files/file_writer.h - threads that create, write and verify files.
 *
 * All jobs of one file go to one thread, and come back in their order. Its digest is computed from the buffers, unless it needs
 * them in order and they are not; what came by other connections, or in an earlier run, is read back from the file. So are all bytes for
 * md5_backlog.h.
 */
#pragma once
#include <sys/types.h>

#include "archive/confined_tree.h"
#include "base/system/thread.h"
#include "decant/loop.h"
#include "files/file_digest.h"
#include "files/md5_backlog.h"
#include "files/page_drop.h"

struct file_meta {
    uid_t uid; /* -1: the caller's */
    gid_t gid;
    mode_t file_mode, directory_mode;
};

/* An executable file is executable for all who may read it. */
mode_t file_meta_mode(const struct file_meta *m, bool is_executable);
/* Owner and permissions of an open file or directory. */
int file_meta_apply(const struct file_meta *m, int fd, mode_t mode, struct dc_err *err);

/* Set by its owner before the first job; then the thread's, until the last is back. */
struct written_file {
    struct file_entry entry;
    const struct file_frame *frame; /* that the digest covers too; NULL: none */
    const struct file_parts *parts;
    const char *text; /* all of a file of a layout; NULL: jobs bring the bytes */
    bool exists;      /* with bytes of an earlier run */
    unsigned thread;

    int fd; /* begins as -1 */
    struct file_digest digest;
    uint64_t summed;     /* bytes */
    uint64_t dropped;    /* from the page cache, up to here */
    struct md5_file md5; /* with a digest while it is in the backlog */
    struct dc_err err;
};
/* Of one whose last job will not come. */
void written_file_close(struct written_file *f);

/* On an AMD EPYC, reading from the page cache was much slower into buffers from malloc than into these. */
#define WRITE_BUFFER_ALIGN 4096

struct write_job {
    struct dc_link link;
    struct dc_loop_work back; /* posted when it is done */
    struct written_file *file;
    char *buf;       /* also used for reading back */
    size_t len, cap; /* len may be 0 */
    uint64_t off;
    uint64_t
        complete; /* all bytes before this are written with it; the size: it is the last job */
    uint64_t summed; /* set by the thread: bytes that it will not read back any more */
    bool
        needs_parts; /* the same: its checksum differs with guessed parts. Set them, and put the job again without bytes */
    struct dc_err err;
};

struct file_writer {
    struct dc_loop *loop;
    const struct file_meta *meta;
    atomic_bool stop; /* set by the owner: jobs that take long fail */
    struct dc_threads threads;
    struct dc_channel jobs[DC_THREADS_MAX];
    struct tree trees[DC_THREADS_MAX];
    struct page_drop drops[DC_THREADS_MAX];
    struct md5_backlog backlog;
    struct md5_chunks
        *chunks; /* for each thread; NULL: there are processors to spare, and no backlog */
};

/* Below the directory root, with up to DC_THREADS_MAX threads. w is zeroed, and is closed also after a failure. */
int file_writer_open(struct file_writer *w, struct dc_loop *loop, int root,
                     const struct file_meta *meta, struct dc_err *err);
void file_writer_put(struct file_writer *w, struct write_job *job);
/* Once all jobs are back: no complete file stays open. A share cannot move or delete a folder with open files. */
void file_writer_rest(struct file_writer *w);
/* After that. */
void file_writer_close(struct file_writer *w);

// SPDX-License-Identifier: Apache-2.0
/*
 * files/file_writer.h - threads that create, write and verify files.
 *
 * All jobs for a file run on one thread and complete in order. Data is hashed from the write
 * buffers where possible. It is read back from the file if it was written in an earlier run, or
 * if it is hashed through md5_backlog.h.
 */
#pragma once
#include <sys/types.h>

#include "archive/safe_paths.h"
#include "base/system/thread.h"
#include "decant/loop.h"
#include "files/file_digest.h"
#include "files/md5_backlog.h"
#include "files/page_cache_eviction.h"

/* Even a small node needs several threads, because they also wait for the file system. */
#define FILE_WRITER_MIN_THREADS 4
#define FILE_WRITER_MAX_THREADS 16

struct file_meta {
    uid_t uid; /* -1 leaves the owner unchanged. */
    gid_t gid;
    mode_t file_mode, directory_mode;
    /* The user's modes do not override those of a layer's private entries. */
    bool keeps_private_files, keeps_private_directories;
};

struct dc_fill_spec;
int file_meta_parse(const struct dc_fill_spec *spec, struct file_meta *ret, struct dc_err *err);
/*
 * These return the mode for an entry that has `mode` in its tar layer. An executable gets
 * execute permission wherever it has read permission, and a private entry stays private.
 */
mode_t file_meta_choose_file_mode(const struct file_meta *m, mode_t mode, bool has_root_group);
mode_t file_meta_choose_directory_mode(const struct file_meta *m, mode_t mode,
                                       bool has_root_group);
/* Sets the owner and permissions of an open file or directory. */
int file_meta_apply(const struct file_meta *m, int fd, mode_t mode, struct dc_err *err);

/*
 * A file being written. The caller initializes it, and it then belongs to the writer thread
 * until its last job completes.
 */
struct written_file {
    struct file_entry entry;
    const struct file_frame *frame; /* Tar framing that the checksum also covers, or NULL. */
    const struct file_parts *parts;
    const char *text; /* Content of a generated file, or NULL if the jobs supply the data. */
    bool exists;      /* The file has data from an earlier run. */
    unsigned thread;

    int fd; /* Initialize to -1. */
    struct file_digest digest;
    uint64_t summed;     /* Bytes hashed so far. */
    uint64_t dropped;    /* See page_drop_behind(). */
    struct md5_file md5; /* `md5.digest` is set while the file is in the MD5 backlog. */
    struct dc_err err;
};
/* Releases a file that will not be completed. */
void written_file_close(struct written_file *f);

/*
 * On an AMD EPYC, reads from the page cache were much faster into page-aligned buffers than
 * into those from malloc().
 */
#define WRITE_BUFFER_ALIGN 4096

struct write_job {
    struct dc_link link;
    struct dc_loop_work completion; /* Posted to the event loop on completion. */
    struct written_file *file;
    char *buf;       /* Also used as scratch space for reading back. */
    size_t len, cap; /* `len` may be 0. */
    uint64_t off;
    /*
     * After this job, all data before this offset is written. Equals the file size for the last
     * job.
     */
    uint64_t complete;
    /*
     * Output: the checksum did not match with guessed part sizes. Set the real sizes and
     * resubmit the job without data.
     */
    bool needs_parts;
    struct dc_err err;
};

struct file_writer {
    struct dc_loop *loop;
    const struct file_meta *meta;
    atomic_bool stop; /* Set by the caller to cancel long-running jobs. */
    struct dc_threads threads;
    struct dc_channel jobs[FILE_WRITER_MAX_THREADS];
    struct tree trees[FILE_WRITER_MAX_THREADS];
    struct page_drop drops[FILE_WRITER_MAX_THREADS];
    struct md5_backlog backlog;
    /*
     * Per-thread buffers for the MD5 backlog. NULL disables it, which is done if there are
     * spare CPUs.
     */
    struct md5_chunks *chunks;
};

/*
 * Starts a thread for each processor to write under the directory `root`. `w` must be zeroed,
 * and must be closed even after a failure.
 */
int file_writer_open(struct file_writer *w, struct dc_loop *loop, int root,
                     const struct file_meta *meta, struct dc_err *err);
void file_writer_put(struct file_writer *w, struct write_job *job);
/*
 * Closes the remaining descriptors of completed files. Call when no job is running. A network
 * share cannot move or delete a directory with open files.
 */
void file_writer_close_completed(struct file_writer *w);
/* Stops the threads. Call after file_writer_close_completed(). */
void file_writer_close(struct file_writer *w);

// SPDX-License-Identifier: Apache-2.0
/* sink/target.h - the thing that is written: a block device held alone, or a regular file. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "decant/err.h"

/* Zeros shorter than this are not worth a request of their own: written, they take no longer. */
#define DC_ZERO_GRANULE_MIN (64 * 1024)

/* A target that has work, and completes none of it for so many seconds, is reported. */
#define DC_TARGET_STILL_S 10

struct dc_fill_spec;
struct dc_fill_progress;

struct dc_target {
    int fd;         /* -1: closed                                                        */
    uint64_t size;  /* bytes; FILE: as many as were allowed, rounded up to a block       */
    uint32_t block; /* bytes that offsets and lengths are multiples of                   */
    uint32_t zero_granule; /* bytes, a power of two: runs of zeros aligned to it are best    */
    uint32_t
        chunk; /* bytes that a thin device allocates at once, a multiple of 64 KiB; 0: a file */
    bool device;
    bool direct;         /* opened with O_DIRECT; but see dc_target_leave_direct()            */
    bool zeroes_chunks;  /* it is asked to zero whole chunks only: see io_request.h        */
    bool reads_zero;     /* what is not written reads as zeros: a new file or volume */
    bool keep_space;     /* zeroing does not give back the space that was taken beforehand    */
    bool zeroes_blindly; /* zeros are written without reading first */
    bool feigns_space;   /* only a write takes space: DC_FS_FEIGNS_SPACE */
};

/*
 * Hold a block device alone. DC_BUSY when it is mounted or held by somebody, DC_DEVICE when it
 * is none or cannot be opened.
 */
int dc_target_open_device(const char *path, struct dc_target *ret, struct dc_err *err);
/*
 * Make or empty a regular file that may grow to max_bytes (0: any size). Not through a symbolic
 * link. DC_DEVICE, DC_NO_SPACE; DC_BUSY when another program holds a lock on it, or it is swap
 * space or behind a loop device. Nobody else can open it here while it is open.
 */
int dc_target_open_file(const char *path, uint64_t max_bytes, struct dc_target *ret,
                        struct dc_err *err);
/*
 * Take the space of the first bytes of a file, which need not be written for that. Blocks for a
 * moment. *ret_done false: the file system does not know how. Like a device, such a file takes
 * its space as it is written, so its zeros are written too. DC_NO_SPACE says how much is needed
 * and free, and gives back what was taken.
 */
int dc_target_preallocate(struct dc_target *t, uint64_t bytes, bool *ret_done,
                          struct dc_err *err);
/*
 * Give a file its final size and make it and its name durable. Blocks for one flush. DC_DEVICE;
 * DC_NO_SPACE where the space is found missing only now.
 */
int dc_target_finish_file(struct dc_target *t, const char *path, uint64_t bytes,
                          struct dc_err *err);
/* The last step of that: a new name is durable only when its directory is. */
int dc_target_sync_name(const char *path, struct dc_err *err);
void dc_target_close(struct dc_target *t);

/*
 * Some file systems accept O_DIRECT, and then fail each request with EINVAL. After that error:
 * go through the page cache. Any thread.
 */
void dc_target_leave_direct(int fd);
/*
 * Read whole blocks into an aligned buffer. How many bytes the target has of them; -1: errno.
 */
ssize_t dc_target_read(const struct dc_target *t, void *buf, size_t len, uint64_t off);

/* Say in p->waits that the target stands still. */
void dc_target_note_still(struct dc_fill_progress *p);

/* --- What a fill needs of its target to go on where an earlier run has stopped --- */

/*
 * As dc_target_open_file(), but what is in the file stays. One that is not there is made: its
 * identity tells that it is another one.
 */
int dc_target_reopen_file(const char *path, uint64_t max_bytes, struct dc_target *ret,
                          struct dc_err *err);
/* The device or file of a fill, by one of the three. keep: what is in a file stays. */
int dc_target_open(const struct dc_fill_spec *spec, bool keep, struct dc_target *ret,
                   struct dc_err *err);
/* Start over after all: drop what is in a file. Before a sink is opened on it. DC_DEVICE. */
int dc_target_empty(struct dc_target *t, struct dc_err *err);

#define DC_TARGET_IDENTITY 128
/*
 * Text without spaces that names this target, for a journal. A device: its number and size. A
 * file: its file system, inode and birth. Numbers change, and are used again: the text is a
 * hint, and proves nothing of the content. DC_DEVICE.
 */
int dc_target_identity(const struct dc_target *t, char ret[DC_TARGET_IDENTITY],
                       struct dc_err *err);

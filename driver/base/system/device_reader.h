// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/device_reader.h - reads a block device ahead of its caller, with direct I/O and
 * several reads in flight.
 *
 * The caller offers each read to dc_device_reader_take(), and reads what that declines from its
 * own descriptor, through the page cache. Only one long sequential series of reads is served at
 * a time. Scattered reads thus keep the kernel's cache, and errors are always those of the
 * caller's own read. Direct reads add up to at most 1.5 times the bytes that were requested.
 *
 * The kernel writes dirty pages of a range before it reads the range directly, so data that was
 * just written to the device is never missed.
 *
 * Any number of threads may use a reader. All functions accept NULL, which declines every read.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/num.h"
#include "base/system/memory.h"

/* The size of the buffers. They are allocated when the first sequential series is detected. */
#define DC_DEVICE_READER_BYTES (6 * DC_MIB)

struct dc_device_reader;

/*
 * Opens `path` again for direct I/O, where `fd` is the caller's descriptor of it. Returns NULL
 * if it is not a block device, or if that fails.
 *
 * `account` may be NULL. Otherwise it is charged for the buffers, and all reads are declined if
 * it refuses, or if its total would exceed `account_limit`.
 */
struct dc_device_reader *dc_device_reader_open(const char *path, int fd,
                                               struct dc_memory_account *account,
                                               uint64_t account_limit);
void dc_device_reader_close(struct dc_device_reader *r);

struct dc_device_request {
    uint64_t off;
    size_t len;
    void *to;
    /* The end of the range that the caller may go on to read. At most the device's size. */
    uint64_t limit;
};

/*
 * Copies the first bytes of the request, and returns their number, or 0 to decline. If
 * `ret_zeros` is not NULL, it reports whether they are all zeros, which are then not copied.
 */
size_t dc_device_reader_take(struct dc_device_reader *r, const struct dc_device_request *req,
                             bool *ret_zeros);

/* Declines all further reads. For a caller that reads its data twice, and so needs a cache. */
void dc_device_reader_disable(struct dc_device_reader *r);

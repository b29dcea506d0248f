// SPDX-License-Identifier: Apache-2.0
/*
 * tests/lib/image.h - disk images with holes, and loop devices full of garbage to write them
 * to.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Returns len reproducible bytes, optionally with holes of 64 KiB and 1 MiB. Free it. */
char *t_image_new(size_t len, bool holes);

/* A loop device filled with 0xa5. `block` is its logical block size. */
struct t_device {
    char path[32]; /* "/dev/loopN"                                            */
    int fd;        /* The open device, or -1. The device is detached on the last close. */
    size_t bytes;
};
/* Returns false if loop devices are not available. The test should then be skipped. */
bool t_device_open(struct t_device *d, size_t bytes, unsigned block);
/*
 * Opens a device that reads as zeros but has no command for zeroing, like a thin volume. Its
 * file is on a ramfs, which lacks fallocate(2). That needs a new mount namespace, so the
 * process must still have a single thread.
 */
bool t_device_open_thin(struct t_device *d, size_t bytes);
/* Returns how much the kernel has written to the device since boot. */
uint64_t t_device_written(const struct t_device *d);
void t_device_close(struct t_device *d);
/* Fill it with garbage again. */
void t_device_dirty(struct t_device *d);
/* Whether the file contains the image followed by zeros. Reports the first difference. */
bool t_same(const char *path, const char *image, size_t len, size_t bytes);

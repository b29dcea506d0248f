// SPDX-License-Identifier: Apache-2.0
/* sink/loop_devices.h - finds the loop devices that are attached to a file or device. */
#pragma once
#include <limits.h>
#include <stdbool.h>
#include <sys/stat.h>

/* One block device can have several device nodes. */
bool dc_is_same_file_or_device(const struct stat *a, const struct stat *b);

/* Returns whether `device` is a loop device that `file` backs, or a partition of one. */
bool dc_is_loop_device_of(const struct stat *device, const struct stat *file);

/*
 * Returns true, and a name such as "loop0", if `file` backs a loop device. Skips devices for
 * which the optional `is_harmless` returns true.
 */
bool dc_find_loop_device(const struct stat *file, bool (*is_harmless)(const char *name),
                         char ret[NAME_MAX + 1]);

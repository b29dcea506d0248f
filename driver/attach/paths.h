// SPDX-License-Identifier: Apache-2.0
/* attach/paths.h - creates and removes our directories under kubelet's root directory. */
#pragma once
#include "attach/attach.h"
#include "decant/err.h"

/* Name prefix that distinguishes our directories from kubelet's. */
#define DC_CSI_PREFIX "decant-"

/* Creates a directory and its parents, like `mkdir -p`. */
int dc_paths_make(const char *path, struct dc_err *err);
/* Creates the parent directories of `path`. */
int dc_paths_make_parent(const char *path, struct dc_err *err);

/*
 * Removes an unmounted file or empty directory, and then those of our parent directories that
 * are empty. A missing path is not an error. Fails with DC_DEVICE.
 */
int dc_paths_remove(const char *path, struct dc_err *err);

/* Returns true if `path` exists. */
bool dc_paths_exists(const char *path);

/* Returns true if `path` is a mount point, or if the kernel (before 5.8) cannot tell. */
bool dc_paths_is_mount(const char *path);

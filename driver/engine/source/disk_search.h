// SPDX-License-Identifier: Apache-2.0
/*
 * source/disk_search.h - which file of an image is its disk: the one below /disk/ that a container of the
 * image would see. Pure.
 *
 * Layers are given from the top down, so that the disk can be read as soon as it is met: what a lower layer
 * has is hidden by entries above it. OCI image specification v1.1, "Image Layer Filesystem Changeset":
 * ".wh.NAME" removes NAME, ".wh..wh..opq" all that lower layers have in that directory.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "decant/err.h"
#include "decode/tar_reader.h"

struct dc_hidden {
    char *path; /* without a slash at either end; "": the root */
    bool itself, below;
};

struct dc_disk_search {
    const char *wanted; /* the file's name, where there are several; borrowed; NULL, "": any */
    struct dc_hidden *hidden; /* by layers above: n; and then by this one */
    size_t n, n_all, cap;
    char found[256]; /* its path, cut when longer; "": none yet */
};

/* *ret: this entry is the disk. DC_UNSUPPORTED: there are several, or something else than a file. */
int dc_disk_search_entry(struct dc_disk_search *s, const char *path, enum dc_tar_type type,
                         bool *ret, struct dc_err *err);
/* The next entries are of the layer below. */
void dc_disk_search_next_layer(struct dc_disk_search *s);
/* Nothing that lower layers have can be seen below /disk/: they need not be read. */
bool dc_disk_search_is_over(const struct dc_disk_search *s);
/* All has been seen: DC_NOT_FOUND, DC_UNSUPPORTED: there is no disk. image: its name, for people. */
int dc_disk_search_end(const struct dc_disk_search *s, const char *image, struct dc_err *err);
void dc_disk_search_done(struct dc_disk_search *s); /* a zeroed one is a new one */

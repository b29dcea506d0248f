// SPDX-License-Identifier: Apache-2.0
/*
 * source/disk_search.h - finds the disk in a container image: the file under /disk/ that a
 * container would see. No I/O.
 *
 * Layers are processed from the top down. Upper entries hide lower ones, so the disk can be
 * read as soon as it is found. See the OCI image specification v1.1, "Image Layer Filesystem
 * Changeset": ".wh.NAME" removes NAME, and ".wh..wh..opq" hides the lower layers' contents of
 * its directory.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "decant/err.h"
#include "decode/tar_reader.h"

struct dc_masked_path {
    char *path; /* No leading or trailing slash. "" is the root. */
    bool itself, below;
};

struct dc_disk_search {
    /* Name of the disk to select (borrowed). NULL or "" accepts any file. */
    const char *wanted;
    /*
     * Paths masked in lower layers. The first `n` come from upper layers, the rest from the
     * current one.
     */
    struct dc_masked_path *masked;
    size_t n, n_all, cap;
    char found[256]; /* Path of the disk, possibly truncated, or "" until it is found. */
};

/*
 * Processes a tar entry and sets `*ret` if it is the disk. Fails with DC_UNSUPPORTED if several
 * entries match, or if the match is not a regular file.
 */
int dc_disk_search_entry(struct dc_disk_search *s, const char *path, enum dc_tar_type type,
                         bool *ret, struct dc_err *err);
/* Moves on to the next lower layer. */
void dc_disk_search_next_layer(struct dc_disk_search *s);
/* Returns true if /disk/ is masked in all lower layers, so that they need not be read. */
bool dc_disk_search_is_over(const struct dc_disk_search *s);
/*
 * Call after the last layer. Fails with DC_NOT_FOUND or DC_UNSUPPORTED if no disk was found.
 * `image` is the name for error messages.
 */
int dc_disk_search_end(const struct dc_disk_search *s, const char *image, struct dc_err *err);
/* Frees the search state and zeroes it, which makes it ready for a new search. */
void dc_disk_search_done(struct dc_disk_search *s);

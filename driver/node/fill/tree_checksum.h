// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/tree_checksum.h - a checksum of a volume's content, used to verify its clones.
 *
 * The engine checksums a device or disk.img while writing it. Other files have to be read back.
 * See sink/content_checksum.h.
 */
#pragma once
#include "decant/err.h"
#include "sink/content_checksum.h"

struct dc_tree_sum_spec {
    const char *directory;
    const char *disk_sum; /* The engine's checksum of disk.img, or "" if unknown. */
    /* Called with the byte count of each read. Return false to abort with DC_CANCELLED. */
    bool (*should_continue)(void *arg, uint64_t bytes);
    void *arg;
};

/*
 * Checksums the names, types, sizes and contents of all files, and the targets of symbolic
 * links. Skips entries that the storage creates, such as lost+found.
 */
int dc_tree_sum(const struct dc_tree_sum_spec *spec, char ret[DC_CONTENT_SUM_TEXT],
                struct dc_err *err);

/*
 * Fails with DC_CORRUPT if the checksums differ. Succeeds if either is empty or their block
 * sizes differ.
 */
int dc_content_sum_compare(const char *found, const char *expected, struct dc_err *err);

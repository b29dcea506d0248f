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
    /* Read the files' data. If false, each file is checksummed as if it held only zeros. */
    bool reads_data;
    /* Read ACLs and extended attributes. If false, the DC_TREE_ATTRIBUTES checksum is zero. */
    bool reads_attributes;
    /* Skip top-level entries with names that storage systems use, such as .snapshot. */
    bool skips_system_entries;
    /* Called for each read, and with 0 for each entry. Return false to cancel. */
    bool (*should_continue)(void *arg, uint64_t bytes_read);
    void *arg;
};

/*
 * The properties of a directory tree that each get their own checksum. Agents exchange the
 * checksums in this order, so it must not change.
 */
enum dc_tree_aspect {
    DC_TREE_CONTENTS, /* Names, types, sizes, data and the targets of symbolic links. */
    DC_TREE_OWNERS,
    DC_TREE_MODES, /* Permissions, and the numbers of device nodes. */
    DC_TREE_TIMES, /* Modification times in whole seconds, since file systems round them. */
    DC_TREE_LINKS,
    DC_TREE_ATTRIBUTES,
    DC_TREE_ASPECTS
};

struct dc_tree_summary {
    uint64_t entries;
    uint64_t bytes;      /* The space that regular files take. */
    uint64_t disk_holes; /* The space that a sparse disk.img does not take yet. */
    struct dc_sum sums[DC_TREE_ASPECTS];
};

/*
 * Checksums all entries, without following symbolic links. Like a copy, this skips sockets and
 * an empty lost+found.
 */
int dc_tree_summarise(const struct dc_tree_sum_spec *spec, struct dc_tree_summary *ret,
                      struct dc_err *err);
void dc_tree_summary_write_content_sum(const struct dc_tree_summary *summary,
                                       char ret[DC_CONTENT_SUM_TEXT]);

/*
 * Fails with DC_CORRUPT if the checksums differ. Succeeds if either is empty or their block
 * sizes differ.
 */
int dc_content_sum_compare(const char *found, const char *expected, struct dc_err *err);

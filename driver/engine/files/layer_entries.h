// SPDX-License-Identifier: Apache-2.0
/*
 * files/layer_entries.h - selects a layer's entries, sets their owner and mode, and records
 * what they delete from lower layers.
 *
 * Whiteouts (OCI image specification v1.1, "Image Layer Filesystem Changeset") are only
 * recorded here. They thus affect only lower layers, wherever they appear in the archive, and
 * only after the layer's digest is verified.
 */
#pragma once
#include "archive/untar_sink.h"
#include "files/file_writer.h"

#define WHITEOUT ".wh." /* Prefix that deletes the named file. */
/* Deletes the lower layers' contents of its directory. */
#define WHITEOUT_OPAQUE ".wh..wh..opq"
/* Limit on path depth, because the tree is traversed recursively. */
#define LAYER_DEPTH_MAX 256

struct layer_entries {
    /* Selected entries. Every non-directory is listed as a file of size 0. */
    struct file_list taken;
    /*
     * Whiteouts, and excluded entries that still replace those of lower layers. An artifact has
     * only its excluded private directories here, which may get selected files.
     */
    struct file_list deleted;
    const struct file_meta *meta;
    bool is_image;
    _Atomic uint64_t files; /* Files selected so far. Readable from any thread. */
};

/*
 * Initializes the lists with the patterns of `source`. `meta` is borrowed, and `dir` is as for
 * file_list_init(). Call layer_entries_done() even after a failure.
 */
int layer_entries_init(struct layer_entries *l, const struct file_list *source,
                       const struct file_meta *meta, int dir, struct dc_err *err);
/* Accepts a zeroed struct, and may be called twice. */
void layer_entries_done(struct layer_entries *l);
/*
 * Callback for `dc_archive_options.choose`, where `arg` is a `struct layer_entries`.
 * Directories are listed but not created.
 */
int layer_entries_choose(void *arg, struct dc_layer_entry *e, struct dc_err *err);
/* Finishes both lists, so that they can be read. */
int layer_entries_end(struct layer_entries *l, struct dc_err *err);
/*
 * Gets the mode of a directory in either list. Returns false if the layer does not decide it.
 */
bool layer_entry_get_mode(const struct file_entry *e, mode_t *ret);

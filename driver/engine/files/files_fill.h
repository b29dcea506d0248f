// SPDX-License-Identifier: Apache-2.0
/*
 * files/files_fill.h - fills a directory from a source that is a tree of files. Each file
 * listed here calls only those above it:
 *
 *   file_list.c, name_conflicts.c: select files and validate their names
 *   lister.c: fetches listing pages and file ranges over HTTP
 *   list_bucket.c, list_hub.c, list_artifact.c, web_file.c: one lister per source kind
 *   listing.c: selects the lister and checks the source's version
 *   file_digest.c, s3_checksum.c: compute checksums, and query them from S3
 *   resume_point.c: the journal
 *   page_cache_eviction.c, file_writer.c: page cache eviction and the writer threads
 *   file_meta.c: parses the owner and permissions
 *   layer_entries.c, layer_merge.c: filter a tar layer and apply it to the tree
 *   staging.c: the staging directory in the target
 *   download.c: downloads files
 *   layer_prefetch.c, layer_source.c, layer_unpack.c: download layers ahead, and unpack one
 *   name_tree.c, layer_probe.c: predict the result of unpacking layers
 *   files_probe.c, files_fill.c: the entry points for fill/
 */
#pragma once
#include "base/time/clock.h"
#include "decant/fill.h"
#include "decant/loop.h"
#include "decant/stage.h"

/* The checkpoint interval of files and disks, which bounds the work lost in a crash. */
#define CHECKPOINT_NS DC_NS_PER_S

struct dc_files_fill;
struct dc_source_options;

/*
 * Starts a directory fill. Uses only `ranges` and `parallel_ranges` of `options`. The latter
 * and `spec` must outlive the fill.
 */
int dc_files_fill_open(struct dc_loop *loop, const struct dc_fill_spec *spec,
                       const struct dc_source_options *options, struct dc_waker waker,
                       struct dc_files_fill **ret, struct dc_err *err);
/*
 * Advances the fill. After DC_PULL_WAIT, call again when the waker runs, and at least once a
 * second. DC_PULL_END means that all files are durable and in place. After DC_PULL_FAIL, call
 * dc_files_fill_abort().
 */
enum dc_pull dc_files_fill_step(struct dc_files_fill *f, struct dc_err *err);
/*
 * Cleans up after the error `why`, keeping any progress that can be resumed. Returns false if
 * it must be called again when the waker runs.
 */
bool dc_files_fill_abort(struct dc_files_fill *f, const struct dc_err *why);
/*
 * Call after the abort. Returns true if a single file may have changed during its download, so
 * that a new fill with one plain GET may succeed.
 */
bool dc_files_fill_may_be_mixed(const struct dc_files_fill *f, const struct dc_err *why);
void dc_files_fill_limit(struct dc_files_fill *f, uint64_t bytes_per_s);
void dc_files_fill_progress(const struct dc_files_fill *f, struct dc_fill_progress *p);
/* Returns true if I/O to the target is in progress. */
bool dc_files_fill_is_writing(const struct dc_files_fill *f);
/* Call after DC_PULL_END or a completed abort. Accepts NULL. */
void dc_files_fill_close(struct dc_files_fill *f);

/*
 * Validates the owner and modes in `spec`, as dc_files_fill_open() does. Fails with
 * DC_BAD_INPUT.
 */
int dc_files_check_meta(const struct dc_fill_spec *spec, struct dc_err *err);
/* Applies the owner and directory mode in `spec`, where set, to an open directory. */
int dc_files_set_directory_meta(const struct dc_fill_spec *spec, int dir, struct dc_err *err);

/*
 * Applies the patterns, owner and modes in `spec` to the archive options, which then borrow
 * from `spec`.
 */
struct dc_archive_options;
int dc_files_set_overrides(const struct dc_fill_spec *spec, struct dc_archive_options *options,
                           struct dc_err *err);

// SPDX-License-Identifier: Apache-2.0
/*
 * files/files_fill.h - the steps of a fill whose source is a tree of files, and the files of this folder. Each calls only those above it:
 *
 *   file_list.c  name_conflicts.c                 which files are taken, and whether their names are paths
 *   lister.c                                      pages of lists, and ranges of files, by the http source
 *   list_bucket.c  list_hub.c  list_artifact.c    one lister for each kind of source
 *   listing.c                                     which of them, and the version of what it has found
 *   file_digest.c  s3_checksum.c                  the checksum of a file: as computed, and as S3 keeps it
 *   resume_point.c  page_drop.c  file_writer.c    the journal; the page cache; the threads that write
 *   layer_entries.c  layer_merge.c                what is taken of a layer that is an archive, and how it changes the tree
 *   staging.c                                     the target
 *   download.c  layer_unpack.c                    which connection reads what; one archive, as a stream
 *   name_tree.c  layer_probe.c                    what archives would leave in a target
 *   files_probe.c  files_fill.c                   what fill/ calls
 */
#pragma once
#include "decant/fill.h"
#include "decant/loop.h"
#include "decant/stage.h"

struct dc_files_fill;

/* spec is borrowed until it is closed. */
int dc_files_fill_open(struct dc_loop *loop, const struct dc_fill_spec *spec,
                       struct dc_waker waker, struct dc_files_fill **ret, struct dc_err *err);
/* WAIT: call it again when the waker runs, and once a second at least. END: all is durable and at its place. FAIL: abort it. */
enum dc_pull dc_files_fill_step(struct dc_files_fill *f, struct dc_err *err);
/* Keep what another fill can go on with, after a failure for this reason. False: call it again when the waker runs. */
bool dc_files_fill_abort(struct dc_files_fill *f, const struct dc_err *why);
void dc_files_fill_limit(struct dc_files_fill *f, uint64_t bytes_per_s);
void dc_files_fill_progress(const struct dc_files_fill *f, struct dc_fill_progress *p);
/* Whether the target has work of it. */
bool dc_files_fill_is_writing(const struct dc_files_fill *f);
/* After END, or once it is aborted. NULL is allowed. */
void dc_files_fill_close(struct dc_files_fill *f);

/* Owner and modes, as dc_files_fill_open() checks them: DC_BAD_INPUT. */
int dc_files_check_meta(const struct dc_fill_spec *spec, struct dc_err *err);
/* Give an open directory that owner and mode, as far as spec has them. */
int dc_files_give_directory(const struct dc_fill_spec *spec, int dir, struct dc_err *err);

/* Apply the patterns, owner and modes in spec to an archive. *options borrows from spec. */
struct dc_archive_options;
int dc_files_set_overrides(const struct dc_fill_spec *spec, struct dc_archive_options *options,
                           struct dc_err *err);

// SPDX-License-Identifier: Apache-2.0
/*
 * node/clone/copy_stream.h - answers the ReadVolume calls of a copy, in an agent or a reader
 * pod. For one thread at a time.
 */
#pragma once
#include "export/tree_reader.h"
#include "proto/decant.pb-c.h"

struct dc_copy_stream;

/*
 * Opens a device or directory. A directory is sent as an archive to a Filesystem volume, and as
 * its disk.img to a Block volume. `path` and `opener` are borrowed.
 */
int dc_copy_stream_open(const char *path, bool is_block,
                        Decant__V1alpha1__VolumeMode target_mode,
                        const struct dc_tree_opener *opener, struct dc_copy_stream **ret,
                        struct dc_err *err);
/* Closes `*s`, if it is not NULL, and sets it to NULL. */
void dc_copy_stream_close_at(struct dc_copy_stream **s);

/* Fills in the reply. The caller checks whether a block device was written meanwhile. */
int dc_copy_stream_serve(struct dc_copy_stream *s,
                         const Decant__V1alpha1__ReadVolumeRequest *req,
                         Decant__V1alpha1__ReadVolumeResponse *reply, struct dc_err *err);

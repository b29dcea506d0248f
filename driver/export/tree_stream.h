// SPDX-License-Identifier: Apache-2.0
/* export/tree_stream.h - the files of a volume as a tar archive (archive/pack.h) that is read from a descriptor. */
#pragma once
#include "export/tree_reader.h"

struct dc_tree_stream;

/* Begin, in a thread of its own, which blocks while nobody reads. opener is borrowed. NOT_FOUND, NO_MEMORY, DEVICE. */
int dc_tree_stream_start(const char *directory, const struct dc_tree_opener *opener,
                         struct dc_tree_stream **ret, struct dc_err *err);

/* Where the archive comes out: to be read to its end. Borrowed. */
int dc_tree_stream_fd(const struct dc_tree_stream *s);

/* End and free it, also before its end. -1: why it is not whole; that nobody wanted the rest is no failure. NULL is allowed. */
int dc_tree_stream_end(struct dc_tree_stream *s, struct dc_err *err);

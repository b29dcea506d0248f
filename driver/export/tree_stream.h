// SPDX-License-Identifier: Apache-2.0
/*
 * export/tree_stream.h - streams a volume's files as a tar archive (see archive/pack.h) through
 * a file descriptor.
 */
#pragma once
#include "export/tree_reader.h"

struct dc_tree_stream;

/*
 * Starts a thread that writes the archive, blocking while it is not read. opener is borrowed.
 * Fails with DC_NOT_FOUND, DC_NO_MEMORY or DC_DEVICE.
 */
int dc_tree_stream_start(const char *directory, const struct dc_tree_opener *opener,
                         struct dc_tree_stream **ret, struct dc_err *err);

/* Returns the descriptor to read the archive from. The stream keeps ownership of it. */
int dc_tree_stream_fd(const struct dc_tree_stream *s);

/*
 * Stops and frees the stream, which may be NULL. Fails if an error made the archive incomplete.
 * Stopping early is not an error.
 */
int dc_tree_stream_end(struct dc_tree_stream *s, struct dc_err *err);

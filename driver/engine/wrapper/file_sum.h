// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/file_sum.h - compares a file of an archive with the checksum that the archive has for it: the CRC-32 of a zip,
 * or the line in the manifest of an OVA.
 *
 * That happens when the file passes from its start to its end, and fails in place of END. Ranges pass unchecked.
 */
#pragma once
#include "wrapper/wrapper.h"

/* Whether there is one that nobody else compares: the decoder does for deflate. */
bool dc_file_sum_is_needed(const struct dc_wrapped *disk);
/* up delivers the content, unpacked from the zip's method. disk is borrowed; waker runs on loop. */
int dc_file_sum_open(struct dc_stage *up, const struct dc_wrapped *disk, struct dc_loop *loop,
                     struct dc_waker waker, struct dc_stage **ret, struct dc_err *err);
/* After a seek to all of the file: read it only to compare. END: it is right. Call it again after WAIT. */
enum dc_pull dc_file_sum_read_all(struct dc_stage *st, struct dc_err *err);

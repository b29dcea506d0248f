// SPDX-License-Identifier: Apache-2.0
/* archive/unpack.h - read a tar archive from a inbox and make what it names; blocks. */
#pragma once
#include <stdint.h>

#include "archive/buffer_queue.h"
#include "archive/confined_tree.h"
#include "archive/meta.h"
#include "archive/untar_sink.h"

/* Written by the unpacking thread alone, read by any. */
struct unpack_counts {
    _Atomic uint64_t entries, bytes;
    struct meta_left left;
};

/*
 * Unpack all of it below t. 0: everything is made, not yet durable. CANCELLED when the inbox was
 * dropped. The inbox may have more bytes afterwards.
 */
int unpack_run(struct inbox *inbox, struct tree *t, const struct dc_archive_ways *ways,
               struct unpack_counts *counts, struct dc_err *err);

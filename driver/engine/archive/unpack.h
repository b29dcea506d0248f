// SPDX-License-Identifier: Apache-2.0
/* archive/unpack.h - read a tar archive and make what it names; blocks. */
#pragma once
#include <stdint.h>

#include "archive/confined_tree.h"
#include "archive/meta.h"
#include "archive/untar_sink.h"

/* Written by the unpacking thread alone, read by any. */
struct unpack_counts {
    _Atomic uint64_t entries, bytes;
    struct meta_left left;
};

struct unpack_input {
    /* Waits for the next bytes, which are valid until the next call. *ret_len 0: there are no more. */
    int (*next)(void *arg, const char **ret, size_t *ret_len, struct dc_err *err);
    void *arg;
};

/* Unpack all of it below t; nothing of a layer, if t is closed. 0: everything is made, not yet durable. The input may have more bytes afterwards. */
int unpack_run(const struct unpack_input *input, struct tree *t,
               const struct dc_archive_options *options, struct unpack_counts *counts,
               struct dc_err *err);

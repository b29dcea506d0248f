// SPDX-License-Identifier: Apache-2.0
/* decode/bzip2_parallel.h - decompresses the blocks of bzip2 streams in several threads. */
#pragma once
#include "decode/codec.h"

#define BZIP2_CORRUPT_MESSAGE "corrupt bzip2 data, or its checksum is wrong"

struct bzip2_parallel;

/* Returns NULL if there is only one processor, or too little memory for two blocks at once. */
struct bzip2_parallel *bzip2_parallel_new(const struct dc_codec_limits *limits);
/* Works like `step` in struct dc_codec. */
enum dc_codec_status bzip2_parallel_step(struct bzip2_parallel *p, struct dc_codec_io *io,
                                         struct dc_err *err);
void bzip2_parallel_free(struct bzip2_parallel *p); /* Accepts NULL. */

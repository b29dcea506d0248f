// SPDX-License-Identifier: Apache-2.0
/* format/image_partial_blocks.h - blocks of the sink that are put together from pieces of the file. */
#pragma once
#include "format/image_map.h"

struct image_mixed;

/* Reads through up, which must seek; map and up are borrowed. */
int image_mixed_new(struct dc_stage *up, const struct dc_image_map *map,
                    struct image_mixed **ret, struct dc_err *err);
/* As a stage's pull, without keeping. */
enum dc_pull image_mixed_pull(struct image_mixed *m, struct dc_span *span, struct dc_err *err);
void image_mixed_free(struct image_mixed *m); /* NULL is allowed */

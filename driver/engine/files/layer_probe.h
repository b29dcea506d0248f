// SPDX-License-Identifier: Apache-2.0
/*
 * files/layer_probe.h - reads a source's archives as a fill would, but counts the files instead
 * of writing them.
 *
 * The scan is limited to 2 minutes and about 50 MiB: 24 for the decoder, 16 for names, 4 for
 * each of two lists and 2 for buffers. It prefetches layers into another 40 MiB, if the memory
 * account grants them.
 */
#pragma once
#include "files/lister.h"

struct layer_probe;

/* Starts the scan. `lister` is borrowed, and its list must be complete and in memory. */
int layer_probe_open(struct lister *lister, struct layer_probe **ret, struct dc_err *err);
/*
 * Advances the scan. After DC_PULL_WAIT, call again when the lister's waker runs. On
 * DC_PULL_END, `files`, `virtual_bytes` and `room_bytes` in `*info` are set, unless a limit was
 * reached or a layer was unreadable. Fails if a fill would reject the entries or patterns, or
 * if out of memory.
 */
enum dc_pull layer_probe_step(struct layer_probe *p, struct dc_source_info *info,
                              struct dc_err *err);
void layer_probe_close(struct layer_probe *p); /* Accepts NULL. */

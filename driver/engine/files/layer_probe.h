// SPDX-License-Identifier: Apache-2.0
/*
 * files/layer_probe.h - reads the archives of a list as a fill does, and counts their files in place of writing them.
 *
 * It takes 2 minutes at most, and about 50 MiB: 24 for the decoder, 16 for names, 4 for each of two lists, 2 for buffers.
 */
#pragma once
#include "files/lister.h"

struct layer_probe;

/* lister has ended, its list is in memory, and it is borrowed. */
int layer_probe_open(struct lister *lister, struct layer_probe **ret, struct dc_err *err);
/*
 * WAIT: the lister's waker runs when there is more to do. END: files, virtual_bytes and room_bytes of *info are set; they stay as they
 * are if a limit was reached, or a layer cannot be read. FAIL: each fill would refuse the names or the patterns.
 */
enum dc_pull layer_probe_step(struct layer_probe *p, struct dc_source_info *info,
                              struct dc_err *err);
void layer_probe_close(struct layer_probe *p); /* NULL is allowed */

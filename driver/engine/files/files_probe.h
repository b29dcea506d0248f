// SPDX-License-Identifier: Apache-2.0
/* files/files_probe.h - how many files a source has, how large they are, and which version that is. It opens no file. */
#pragma once
#include "decant/loop.h"
#include "decant/source.h"
#include "decant/stage.h"

/* For dc_source_spec.probe_bytes, where somebody needs the figures. */
#define DC_FILES_PROBE_BYTES (UINT64_C(4) << 30)

struct dc_files_probe;

/* spec is copied. */
int dc_files_probe_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                        struct dc_waker waker, struct dc_files_probe **ret, struct dc_err *err);
/* WAIT: the waker runs when there is more to do. END: *ret is set. FAIL. */
enum dc_pull dc_files_probe_step(struct dc_files_probe *p, struct dc_source_info *ret,
                                 struct dc_err *err);
void dc_files_probe_close(struct dc_files_probe *p); /* NULL is allowed */

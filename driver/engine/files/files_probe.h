// SPDX-License-Identifier: Apache-2.0
/* files/files_probe.h - determines the file count, total size and version of a source. */
#pragma once
#include "decant/loop.h"
#include "decant/source.h"
#include "decant/stage.h"

/* Value for `dc_source_spec.probe_bytes` when the unpacked size of layers is needed. */
#define DC_FILES_PROBE_BYTES (UINT64_C(4) << 30)

struct dc_files_probe;

/* Starts a probe. `spec` is copied. */
int dc_files_probe_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                        struct dc_waker waker, struct dc_files_probe **ret, struct dc_err *err);
/*
 * Makes the probe also read one byte of the largest file, since credentials may allow listing
 * but not reading. Archive layers need no such check, because one permission covers them and
 * the manifest. Call before the first step.
 */
void dc_files_probe_check_access(struct dc_files_probe *p);
/*
 * Advances the probe, and sets `*ret` on DC_PULL_END. After DC_PULL_WAIT, call again when the
 * waker runs.
 */
enum dc_pull dc_files_probe_step(struct dc_files_probe *p, struct dc_source_info *ret,
                                 struct dc_err *err);
/* Stores an identifier that changes whenever the content does, or "" if there is none. */
void dc_files_probe_get_version(const struct dc_files_probe *p, char *ret, size_t size);
void dc_files_probe_close(struct dc_files_probe *p); /* Accepts NULL. */

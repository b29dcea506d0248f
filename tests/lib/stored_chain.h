// SPDX-License-Identifier: Apache-2.0
/* tests/lib/stored_chain.h - numbered, unencrypted backups in the directory ./backups. */
#pragma once
#include "push/push.h"

/* Stores a backup, optionally after the one before. Completes `spec` with the destination. */
struct dc_push_result t_push_chain(unsigned number, bool is_incremental,
                                   struct dc_push_spec spec);
/* Fails the test unless the zstd blocks of a backup decompress to these bytes. */
void t_check_chain(unsigned number, const char *wanted, size_t len);

// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/verdict.h - what drills have found of a backup, as DC_BACKUP_VERDICT has it:
 *
 *   decant-drill 1
 *   tried SECONDS
 *   restored SECONDS
 *   suspect 0|1
 *   damage TEXT
 *   end
 */
#pragma once

#include "push/folder.h"

/* A zeroed one is none. Times are in seconds since 1970; 0: never. */
struct dc_verdict {
    int64_t tried_s, restored_s;
    bool is_suspect;  /* another backup of its chain is damaged */
    char damage[300]; /* "": none */
};

/* A text that is cut, or of a later version, may have told of damage: it gives a suspicion. */
void dc_verdict_parse(const char *text, struct dc_verdict *ret);
int dc_verdict_write(const struct dc_store_folder *f, const struct dc_verdict *v,
                     struct dc_err *err);

// SPDX-License-Identifier: Apache-2.0
/*
 * archive/member_hints.h - lets a scan take the sizes of unchanged files from an earlier
 * backup, without opening them.
 */
#pragma once
#include "chain/table.h"

struct dc_member_hints {
    /*
     * Returns the earlier entry of this path, which is valid until the next call. Returns NULL
     * if there is none, or if its timestamps are too recent to reveal a change. Paths come in
     * the order of the archive, and the root is "".
     */
    const struct dc_table_entry *(*find)(void *arg, const char *path);
    void *arg;
};

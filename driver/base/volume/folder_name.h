// SPDX-License-Identifier: Apache-2.0
/* base/volume/folder_name.h - the folders of a volume that has several sources. */
#pragma once
#include <stdbool.h>
#include <string.h>

#define DC_FOLDERS_MAX 8
/* Logins of one transfer have a number. 0: of its source or destination itself; from 1: of its folders. */
#define DC_LOGINS_MAX (1 + DC_FOLDERS_MAX)

/* Neither a path, nor lost+found, nor one of the hidden names that a fill uses. */
static inline bool dc_is_folder_name(const char *name)
{
    const size_t len =
        strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-");

    return len > 0 && len <= 255 && !name[len] && name[0] != '.';
}

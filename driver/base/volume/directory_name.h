// SPDX-License-Identifier: Apache-2.0
/*
 * base/volume/directory_name.h - subdirectories of a volume that is populated from several
 * sources.
 */
#pragma once
#include <stdbool.h>
#include <string.h>

#define DC_DIRECTORIES_MAX 8
/*
 * Maximum sets of credentials per transfer. Index 0 is for the main source or destination, and
 * the rest for the sources of subdirectories.
 */
#define DC_CREDENTIALS_MAX (1 + DC_DIRECTORIES_MAX)

/*
 * Validates a subdirectory name. Rejects paths, lost+found, and names starting with a dot,
 * which Decant uses for its own files.
 */
static inline bool dc_is_directory_name(const char *name)
{
    const size_t len =
        strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-");

    return len > 0 && len <= 255 && !name[len] && name[0] != '.';
}

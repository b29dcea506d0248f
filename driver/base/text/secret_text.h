// SPDX-License-Identifier: Apache-2.0
/*
 * base/text/secret_text.h - tokens, passwords and keys leave nothing in memory that is freed.
 */
#pragma once
#include <stdlib.h>
#include <string.h>

/* Overwrite *text, free it and leave NULL there. *text may be NULL. Also for DC_AUTO(). */
static inline void dc_secret_free(char **text)
{
    if (*text)
        explicit_bzero(*text, strlen(*text));
    free(*text);
    *text = NULL;
}

/*
 * Bytes. A Secret is at most 1 MiB, and what we take of one at most 64 KiB; larger pieces of memory hold
 * images, and clearing them would touch pages that nobody has used.
 */
#define DC_WIPE_MAX (256u << 10)

// SPDX-License-Identifier: Apache-2.0
/* base/text/secret_text.h - wipes tokens, passwords and keys before freeing them. */
#pragma once
#include <stdlib.h>
#include <string.h>

/* Wipes and frees *text, which may be NULL, and sets it to NULL. Usable with DC_AUTO(). */
static inline void dc_secret_free(char **text)
{
    if (*text)
        explicit_bzero(*text, strlen(*text));
    free(*text);
    *text = NULL;
}

/*
 * Size in bytes of the largest block that free() wipes. Values read from Secrets are at most 64
 * KiB. Larger blocks hold image data, and clearing them would touch unused pages.
 */
#define DC_WIPE_MAX (256u << 10)

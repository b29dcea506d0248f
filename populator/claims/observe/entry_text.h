// SPDX-License-Identifier: Apache-2.0
/* observe/entry_text.h - the strings that an entry owns. */
#pragma once
#include <stdbool.h>

/*
 * The size limit of an entry's strings. Empty ones are stored as NULL, to save memory with
 * thousands of PVCs.
 */
#define DC_TEXT_SIZE 640
/*
 * Replaces `*text` with a copy of `value`, truncated if necessary. If out of memory, sets it to
 * NULL and returns false.
 */
bool dc_text_set(char **text, const char *value);

/* Returns `text`, or "" if it is NULL. */
static inline const char *dc_text(const char *text)
{
    return text ? text : "";
}

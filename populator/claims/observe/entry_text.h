// SPDX-License-Identifier: Apache-2.0
/* observe/entry_text.h - the strings that an entry owns. */
#pragma once
#include <stdbool.h>

/* Texts are NULL when empty, to save memory with thousands of PVCs. Longer ones are cut. */
#define DC_TEXT_SIZE 640
/* Keep a copy of value. False: out of memory, and then there is none. */
bool dc_text_set(char **text, const char *value);

/* As everybody reads it; "": there is none. Borrowed. */
static inline const char *dc_text(const char *text)
{
    return text ? text : "";
}

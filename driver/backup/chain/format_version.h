// SPDX-License-Identifier: Apache-2.0
/* chain/format_version.h - recognises the objects that a later release wrote (I32). */
#pragma once
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"

/*
 * Returns whether `text` begins like an index, marker, record or encrypted object, but with a
 * version that this release does not know.
 */
static inline bool dc_is_newer_format(const char *text)
{
    static const struct {
        const char *start;
        unsigned long latest;
    } formats[] = {{"decant-chain ", 3}, {"decant-owner ", 1}, {"decant-drill ", 1},
                   {"decant-etags ", 1}, {"decant-files ", 1}, {"age-encryption.org/v", 1}};

    for (size_t i = 0; i < DC_LEN(formats); i++)
        if (dc_starts_with(text, formats[i].start))
            return strtoul(text + strlen(formats[i].start), NULL, 10) > formats[i].latest;
    return false;
}

// SPDX-License-Identifier: Apache-2.0
/* archive/patterns.c - include and exclude patterns, for all sources of files. */
#include "archive/patterns.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "archive/entry_path.h"
#include "base/text/text.h"

int patterns_validate(const char *const *patterns, struct dc_err *err)
{
    for (size_t i = 0; patterns && patterns[i]; i++) {
        if (i == FILE_PATTERNS_MAX)
            return dc_fail(err, DC_BAD_INPUT, 0, "there are too many patterns; limit: %d",
                           FILE_PATTERNS_MAX);
        if (!patterns[i][0] || strlen(patterns[i]) > PATH_MAX - 2)
            return dc_fail(err, DC_BAD_INPUT, 0, "a pattern is empty, or longer than a path");
    }
    return 0;
}

static uint64_t find_matching_patterns(const char *const *patterns, const char *name, int flags)
{
    char below[PATH_MAX];
    uint64_t bits = 0;

    for (size_t i = 0; patterns && patterns[i]; i++) {
        const char *pattern = patterns[i];

        if (dc_starts_with(pattern, "./") && !dc_starts_with(name, "./"))
            pattern += 2;
        if (dc_ends_with(patterns[i], "/")) {
            (void)snprintf(below, sizeof below, "%s*", pattern);
            pattern = below;
        }
        bits |= (uint64_t)(fnmatch(pattern, name, FNM_NOESCAPE | flags) == 0) << i;
    }
    return bits;
}

/* The rules are those of the Hugging Face client's allow_patterns. */
uint64_t patterns_match(const char *const *patterns, const char *name)
{
    return find_matching_patterns(patterns, name, 0);
}

uint64_t patterns_match_tree(const char *const *patterns, const char *name)
{
    return find_matching_patterns(patterns, name, FNM_LEADING_DIR);
}

int patterns_require_matches(const char *const *patterns, uint64_t bits, const char *purpose,
                             struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];

    for (size_t i = 0; patterns && patterns[i]; i++) {
        if (!(bits >> i & 1))
            return dc_fail(
                err, DC_NOT_FOUND, 0,
                "the pattern \"%s\" to %s matches no file; patterns are compared with whole "
                "paths below the source, such as onnx/model.onnx",
                entry_path_show(patterns[i], show), purpose);
    }
    return 0;
}

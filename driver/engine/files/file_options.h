// SPDX-License-Identifier: Apache-2.0
/* files/file_options.h - constants shared with the callers of a directory fill. */
#pragma once
#include "base/text/text.h"

#define DC_HUB_SCHEME       "hf://"
#define DC_LAYOUT_HUB_CACHE "hub-cache"
/*
 * Like the hub cache layout, but the target is the repository's own directory within the cache.
 */
#define DC_LAYOUT_HUB_REPOSITORY "hub-repository"
/* Staging directory in the target, removed when the fill succeeds. */
#define DC_FILES_STAGING ".decant-files"
/* Created in the staging directory once there is progress to resume. */
#define DC_FILES_JOURNAL "journal"

/* Returns true if the URL refers to a single file on a web server. */
static inline bool dc_files_is_single(const char *url)
{
    return dc_starts_with(url, "http://") || dc_starts_with(url, "https://");
}

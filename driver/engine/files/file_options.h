// SPDX-License-Identifier: Apache-2.0
/* files/file_options.h - names that users of a fill of files share with it. */
#pragma once
#include "base/text/text.h"

#define DC_HUB_SCHEME       "hf://"
#define DC_LAYOUT_HUB_CACHE "hub-cache"
/* What that layout has below the folder of the repository, for a target that is this folder. */
#define DC_LAYOUT_HUB_REPOSITORY "hub-repository"
/* In the target, until the fill has ended well. */
#define DC_FILES_STAGING ".decant-files"
#define DC_FILES_JOURNAL "journal" /* in that folder, once there is something to go on with */

/* Whether a source of files with this URL is a single file on a web server. */
static inline bool dc_files_is_single(const char *url)
{
    return dc_starts_with(url, "http://") || dc_starts_with(url, "https://");
}

// SPDX-License-Identifier: Apache-2.0
/* files/file_options.h - names that users of a fill of files share with it. */
#pragma once

#define DC_HUB_SCHEME       "hf://"
#define DC_LAYOUT_HUB_CACHE "hub-cache"
/* What that layout has below the folder of the repository, for a target that is this folder. */
#define DC_LAYOUT_HUB_REPOSITORY "hub-repository"
/* In the target, until the fill has ended well. */
#define DC_FILES_STAGING ".decant-files"
#define DC_FILES_JOURNAL "journal" /* in that folder, once there is something to go on with */

// SPDX-License-Identifier: Apache-2.0
/* push/ownership/object_removal.h - deletes the objects of a backup with few round trips. */
#pragma once

#include "push/store_prefix.h"

/*
 * Returns whether the object is written by multipart upload. Metadata objects take a single
 * request.
 */
bool dc_uses_multipart_upload(const char *name);

/*
 * Deletes the objects that an ownership marker lists, except for the manifests, and aborts
 * their unfinished uploads. The indexes go first, so that no index outlives its data.
 */
int dc_remove_volume_objects(const struct dc_store_prefix *f, const char *marker,
                             struct dc_err *err);

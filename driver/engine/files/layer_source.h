// SPDX-License-Identifier: Apache-2.0
/*
 * files/layer_source.h - a source that delivers an archive's prefetched pieces, and then
 * downloads whatever is missing. Only that download can fail.
 */
#pragma once
#include "files/layer_prefetch.h"

/*
 * Reads the first `bytes` of `blob`, which must be the current archive of `prefetch`. All three
 * pointers must outlive the source.
 */
int layer_source_open(struct lister *lister, struct layer_prefetch *prefetch,
                      const struct dc_oci_blob *blob, uint64_t bytes, struct dc_source **ret,
                      struct dc_err *err);
/* Returns the number of connections that the source has opened itself. */
unsigned layer_source_count_connections(const struct dc_source *source);

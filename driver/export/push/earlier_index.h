// SPDX-License-Identifier: Apache-2.0
/* push/earlier_index.h - the index of the chain that a push continues. */
#pragma once
#include "chain/index.h"
#include "push/base_objects.h"

/*
 * Read the index with the name of that at url from the folder `since` beside its own, and see whether its objects are
 * still the same. Their references in *ret are as from url. Where the chain cannot be continued, *ret is empty and why_not says so;
 * a store that does not answer, or refuses, is a failure. b is about another object afterwards.
 */
int dc_earlier_index_read(struct dc_bucket *b, const char *url, const char *since,
                          struct dc_chain_index *ret, struct dc_base_versions *ret_versions,
                          struct dc_err *why_not, struct dc_err *err);

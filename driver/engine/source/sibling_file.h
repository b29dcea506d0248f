// SPDX-License-Identifier: Apache-2.0
/* source/sibling_file.h - safely locates a file in the same directory as a source. */
#pragma once
#include "decant/err.h"
#include "decant/source.h"

/*
 * Returns the URL or path of the file `name` in the directory of `spec`, an HTTP or file
 * source. The caller frees the result. `name` must not contain '/' or start with '.'.
 *
 * The result is based on the original URL, ignoring redirects. It keeps the host, credentials
 * and query, because ESXi puts the datastore in the query.
 *
 * Fails with DC_UNSUPPORTED if the URL selects an object version, which cannot apply to other
 * objects, or if a local file is not regular or links out of the directory. Local files can
 * also give DC_NOT_FOUND or DC_DENIED.
 */
char *source_sibling_locate(const struct dc_source_spec *spec, const char *name,
                            struct dc_err *err);

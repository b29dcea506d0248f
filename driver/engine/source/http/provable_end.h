// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/provable_end.h - refuses a download in which a lost connection would look like
 * the end of the file. Implemented in http.c.
 */
#pragma once
#include "source/source.h"

/*
 * Call this for data that has no checksum, and whose format does not mark its end. Fails with
 * DC_UNSUPPORTED unless the response has a length, chunks, HTTP/2 framing or TLS. The source
 * fails likewise if a later response ends the file without any. Ignores other kinds of source.
 */
int dc_source_require_provable_end(struct dc_source *src, struct dc_err *err);

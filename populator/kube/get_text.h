// SPDX-License-Identifier: Apache-2.0
/*
 * kube/get_text.h - reads what the API server serves besides objects: logs, discovery, its
 * version.
 */
#pragma once
#include "base/text/buf.h"
#include "kube/client.h"

/*
 * Appends the response to ret. path includes the query. This runs the client's loop until the
 * response is complete or *cancelled becomes true, so it must not be called from a callback.
 */
int dc_kube_get_text(struct dc_kube *kube, const char *path, const bool *cancelled,
                     struct dc_buf *ret, struct dc_err *err);

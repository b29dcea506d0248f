// SPDX-License-Identifier: Apache-2.0
/* kube/request.h - converts an API request to its HTTP method, path and body. Does no I/O. */
#pragma once
#include "decant/err.h"
#include "kube/client.h"
#include "kube/transport.h"

/* An encoded request. It owns `path` and `body`, to which `send` points. */
struct dc_kube_wire {
    struct dc_kube_send send;
    char *path, *body;
};

/*
 * Encode a request, with `manager` as its fieldManager. Fails with DC_BAD_INPUT if the name,
 * namespace or body does not suit the verb.
 */
int dc_kube_wire_build(const struct dc_kube_request *request, const char *manager,
                       struct dc_kube_wire *ret, struct dc_err *err);
/*
 * Build the path and query to watch the objects of a LIST request from resourceVersion
 * `version`, with bookmarks. The caller frees *ret.
 */
int dc_kube_watch_path(const struct dc_kube_request *list, const char *version,
                       unsigned timeout_s, char **ret, struct dc_err *err);

void dc_kube_wire_done(struct dc_kube_wire *wire);

// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/features.h - the gateway's entry points into the features that a build can leave
 * out.
 */
#pragma once
#include "frontend/server.h"

/* A member is NULL in a build without its feature. */
struct dc_gw_features {
    /* The feature "protection". Both return false for a path that is not theirs. */
    bool (*handle_download)(struct dc_gw_request *r);
    bool (*handle_manifests)(struct dc_gw_request *r);
    /* The feature "cdi". */
    void (*handle_virtctl)(struct dc_gw_request *r, bool async, bool form);
    int (*start_api)(struct dc_gw_server *server, struct dc_err *err);
};

extern const struct dc_gw_features dc_gw_features;

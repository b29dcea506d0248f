// SPDX-License-Identifier: Apache-2.0
/* restores/requests.h - the requests to the API server that carry out a plan. Pure. */
#pragma once
#include "kube/client.h"
#include "restores/observe.h"

/* A dry run has most: six for each volume, and a few for the workload. */
#define DC_WR_REQUESTS (6 * DC_WS_VOLUMES + 32)

struct dc_wr_requests {
    struct dc_kube_request all[DC_WR_REQUESTS];
    json_t *bodies; /* owns them */
    size_t n;
    /* The last ones of a dry run create claims that a quota counts on top of the old claims and the copies. */
    size_t n_surplus;
};

/*
 * They borrow from s. None for what changes only the restore itself. Where memory ran out, a request lacks its body, and
 * dc_kube_start() refuses it.
 */
void dc_wr_requests_init(struct dc_wr_requests *r, const struct dc_wr_observation *s,
                         const struct dc_wr_plan *plan);
void dc_wr_requests_done(struct dc_wr_requests *r);

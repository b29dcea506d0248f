// SPDX-License-Identifier: Apache-2.0
/*
 * shared/snapshot_metadata/delta_query.h - asks a CSI driver which blocks differ between two
 * snapshots of a volume, through its external-snapshot-metadata sidecar.
 *
 * There is a result only if the stream has ended with OK and all of it is consistent. Every
 * error means that the changes are unknown.
 */
#pragma once
#include "shared/snapshot_metadata/block_map.h"
#include "shared/snapshot_metadata/metadata_service.h"

struct dc_delta_request {
    const char *driver;
    const char *account_ns;       /* Decant's namespace; see metadata_service.h. */
    const char *ns, *target_name; /* The later VolumeSnapshot. */
    const char *base_handle;      /* The CSI handle of an earlier snapshot of that volume. */
    /*
     * The size of both snapshots, or 0 if it is unknown. A driver may send no message if
     * nothing has changed, which without a size is an error.
     */
    int64_t capacity_bytes;
    uint32_t timeout_ms; /* For the stream. Each request to the API server has its own. */
};

struct dc_delta_query;

/*
 * Called once, on the loop's thread. `map` is NULL after an error. The callback may take over
 * `*map` and zero it, and may free the query, which invalidates both arguments.
 */
typedef void dc_delta_done_fn(void *arg, struct dc_block_map *map, const struct dc_err *err);

/* Starts a query on the thread of `loop`, which `kube` also uses. Copies the request. */
int dc_delta_query_start(struct dc_loop *loop, struct dc_kube *kube,
                         const struct dc_delta_request *request, dc_delta_done_fn *done,
                         void *arg, struct dc_delta_query **ret, struct dc_err *err);
/* Cancels the query without a callback, if it is still running, and frees it. Accepts NULL. */
void dc_delta_query_free(struct dc_delta_query *query);

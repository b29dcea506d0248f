// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/permitted_routes.h - which shortcuts Decant may take on a volume's storage.
 *
 * Direct mode and duplicate PVs go beyond what Kubernetes guarantees, so they need a test of
 * the driver or a declaration. Worker pods, reader pods and snapshots are always permitted.
 *
 * `is_established` means that an operation has already recorded such a route, or that an
 * existing schedule has used it successfully. The route then stays permitted on untested
 * storage, unless it is known or declared to be unsafe.
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "runtime/storage/fast_paths.h"
#include "shared/agent_client/agent_settings.h"

struct dc_permitted_routes {
    /* Agents may call the PV's driver, unless this is DC_MODE_WORKER. */
    enum dc_fill_mode mode;
    /* A second PV with the volume's handle may be created. */
    bool duplicate_pv;
    /*
     * In direct mode, an agent may attach the user's own PV under the read lock. That denies
     * pods, so it is permitted only where duplicates are known or declared to be harmful.
     */
    bool read_lock;
};

/* Returns the permitted ways to read an existing PV. */
struct dc_permitted_routes dc_get_permitted_routes(struct dc_view *view,
                                                   const struct dc_agent_settings *settings,
                                                   const json_t *volume, bool is_established);

/* Returns only `mode`, for a volume that need not exist yet. `class` may be NULL. */
enum dc_fill_mode dc_get_permitted_mode(struct dc_view *view,
                                        const struct dc_agent_settings *settings,
                                        const char *driver, const json_t *class,
                                        bool is_established);

/* Returns only `duplicate_pv`. */
bool dc_may_duplicate_volume(struct dc_view *view, const json_t *volume, bool is_established);

/*
 * Call this once for each operation that uses pods instead of agents. If a faster route is off
 * only because the storage is untested, it records an Event with the command that enables it.
 * `source` is the PV to read, and `target` the PVC to populate. Either may be NULL.
 */
void dc_report_untested_storage(struct dc_view *view, const struct dc_agent_settings *settings,
                                const json_t *source, const json_t *target,
                                struct dc_outcome *out);

// SPDX-License-Identifier: Apache-2.0
/* exports/reader/route.h - decides how a volume is read. */
#pragma once
#include "exports/reader/volume.h"
#include "shared/volumes/permitted_routes.h"

struct dc_ex_route_facts {
    struct dc_permitted_routes permitted;
    bool allows_agent; /* Nothing keeps agents from reading the volume. */
    bool has_agent;    /* Such an agent is ready. */
    bool needs_attach;
    bool has_template; /* Worker pods can be created. */
    bool is_copy;      /* The PVC is Decant's temporary copy of a snapshot. */
    bool allows_snapshot, has_snapshot, snapshot_failed;
    bool device_clone_failed, reader_failed;
};

/* Returns the best route for a new attempt. Pure. */
enum dc_ex_route dc_ex_choose_route(const struct dc_ex_route_facts *f);

/*
 * Sets the volume's route, and the agent that is to read it. Call it after observing the PVC,
 * the status and dc_ex_find_worker_objects().
 */
void dc_ex_observe_route(const struct dc_ex_export *x, const json_t *server,
                         struct dc_ex_volume *volume);

/* Whether a worker pod reads a user's own device, because all other ways have failed. */
bool dc_ex_must_share_device(const struct dc_ex_memory *m);

/* Returns the value for status.servers[].route, or NULL for DC_EX_NO_ROUTE. */
const char *dc_ex_route_name(enum dc_ex_route route);

/* Whether a pod must mount the PVC's own volume writable, so that its journal is replayed. */
bool dc_ex_needs_journal_replay(const struct dc_ex_volume *volume);

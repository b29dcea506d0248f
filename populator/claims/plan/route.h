// SPDX-License-Identifier: Apache-2.0
/*
 * plan/route.h - how a PVC gets its volume, who writes it, and what is known about the storage.
 *
 * route.c chooses the route once, just before the temporary PVC is created, and the route is
 * recorded on that PVC. All later steps read the record, because the user's PVC and the
 * StorageClass can be changed or deleted at any time. A fallback discards the temporary PVC and
 * chooses again.
 */
#pragma once
#include <stdbool.h>

#include "base/volume/permit.h"

/* Where the volume comes from. The modules are supply_NAME.c. */
enum dc_supply {
    DC_SUPPLY_UNKNOWN,
    /* The PV is provisioned for the temporary PVC. */
    DC_SUPPLY_PROVISIONED,
    /* The PV is provisioned when the first bytes of an upload arrive. */
    DC_SUPPLY_DEFERRED,
    /* The PV is provisioned for a proxy PVC with another namespace or name, and then moved. */
    DC_SUPPLY_PROXY,
    /* An administrator has created the PV, and labelled it as fillable. */
    DC_SUPPLY_STATIC,
    /* The cache has populated the PV in advance. */
    DC_SUPPLY_SPARE,
};

/* Who puts the data into the volume. The modules are writer_NAME.c. */
enum dc_writer {
    DC_WRITER_UNKNOWN,
    DC_WRITER_AGENT,
    DC_WRITER_WORKER,
    /* One worker pod reads the source on its node, and another one writes. */
    DC_WRITER_TWO_WORKERS,
    /* The CSI driver restores a snapshot or clones a volume, and nothing has to be zeroed. */
    DC_WRITER_DRIVER,
    /* The volume is a spare, which contains the data already. */
    DC_WRITER_NONE,
    /* A worker pod writes what a reader pod in the source's namespace sends. */
    DC_WRITER_WORKER_WITH_READER,
};

struct dc_route {
    enum dc_supply supply;
    enum dc_writer writer;
    enum dc_storage storage;
};

/* Whether kubelet attaches and mounts the volume for a pod of ours. */
static inline bool dc_writer_is_pod(enum dc_writer writer)
{
    return writer == DC_WRITER_WORKER || writer == DC_WRITER_TWO_WORKERS ||
           writer == DC_WRITER_WORKER_WITH_READER;
}

struct dc_direct_mode_facts {
    /* An administrator has chosen direct mode for the driver. */
    bool is_listed;
    /* The driver is known to work with agents, and an agent is available. */
    bool is_available;
    /* Direct mode has already failed for this PVC. */
    bool has_failed;
    /* Fills may run on the PVC's selected node, or no node is selected. */
    bool node_is_allowed;
    /* The node's container runtime must pull the image. */
    bool node_pulls;
};

/* Whether an agent writes the volume, rather than a worker pod. */
bool dc_choose_direct_mode(struct dc_direct_mode_facts facts);

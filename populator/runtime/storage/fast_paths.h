// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/fast_paths.h - pure functions that decide whether direct mode and duplicate
 * PVs may be used, and how an administrator can enable them.
 *
 * Both go beyond what Kubernetes guarantees, so they need a test of the driver or a
 * declaration. Controllers use shared/volumes/permitted_routes.h, which explains
 * `is_established`.
 */
#pragma once
#include "runtime/storage/drivers.h"
#include "runtime/storage/storage_class.h"

/* A format string, whose argument is the name of a StorageClass. */
#define DC_CLASS_TEST_COMMAND "kubectl decant doctor --storage-class %s --record"

enum dc_fill_mode {
    DC_MODE_WORKER,
    DC_MODE_KNOWN,  /* Use agents, and fall back to worker pods. */
    DC_MODE_LISTED, /* An administrator or vendor has chosen agents, so there is no fallback. */
};

/* The storage of a PV, or of the future volumes of a StorageClass. */
struct dc_fast_path_facts {
    const char *driver;        /* The CSI driver, or "" if there is none. */
    const json_t *class;       /* May be NULL, or belong to another driver. */
    const json_t *volume;      /* NULL for future volumes. */
    const json_t *csi_drivers; /* An array of all CSIDrivers. */
    bool listed, listed_only;  /* From --direct-driver and --listed-drivers-only. */
    bool is_established;
};

static inline bool dc_is_fast_path_permitted(enum dc_trait is_safe, bool is_established)
{
    return is_safe == DC_TRAIT_YES || (is_safe == DC_TRAIT_UNKNOWN && is_established);
}

enum dc_fill_mode dc_choose_fill_mode(const struct dc_fast_path_facts *facts);

/* The fast paths that an operation could use if they were permitted. */
enum { DC_WANTS_DIRECT_MODE = 1, DC_WANTS_DUPLICATES = 2 };

struct dc_fast_path_advice {
    char text[512]; /* Introduces the command. */
    char command[512];
};

/*
 * Returns whether a `wanted` fast path is off only because the storage is untested, and a
 * command can enable it. `ns` is a namespace that uses the StorageClass, or NULL.
 */
bool dc_advise_on_fast_paths(const struct dc_fast_path_facts *facts, unsigned wanted,
                             const char *ns, struct dc_fast_path_advice *ret);

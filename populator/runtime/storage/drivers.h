// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/drivers.h - what is known about the storage of each driver.
 *
 * An unknown driver gets zero for every trait. That grants no ability, but also assumes no
 * defect, such as `restores_lose_metadata`. To include what an administrator has declared on a
 * StorageClass, use traits.h.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"

enum dc_volume_lifetime {
    /* A volume is lost with its nodes only if its PV selects them by name. */
    DC_LIFETIME_BY_AFFINITY,
    DC_OUTLIVES_NODES,
    DC_LOST_WITH_NODE,
};

/* What a new Block volume contains. */
enum dc_new_space {
    DC_SPACE_UNKNOWN,
    /* No earlier user's data, but not necessarily zeros. */
    DC_SPACE_ERASED,
    DC_SPACE_ZEROS,
};

/* ReadWriteOncePod counts as ReadWriteOnce. */
enum dc_access_mode { DC_RWO = 1, DC_ROX = 2, DC_RWX = 4 };

/* The defaults of a StorageProfile. */
struct dc_profile_defaults {
    /*
     * Pairs of letters, the preferred pair first: X, O or R for ReadWriteMany, ReadWriteOnce or
     * ReadOnlyMany, and b or f for Block or Filesystem. NULL if there are no defaults.
     */
    const char *modes;
    const char *clone;    /* The cloneStrategy, or NULL. */
    bool snapshots;       /* Golden images are better kept as snapshots. */
    const char *min_size; /* The size of the smallest volume, or NULL. */
    /* Golden images become Compute Engine images, and are ReadWriteOnce until then. */
    bool disk_images;
};

struct dc_storage_traits {
    const char *driver;
    /* The driver may also be installed as "NAMESPACE.driver". */
    bool is_prefixed;
    /* Where the traits were looked up, or NULL if only the profile is known. */
    const char *source;
    /* References for individual traits. If one is NULL, `source` applies. */
    struct {
        const char *lifetime, *new_space, *modes;
        const char *cross_zones, *outlive_volume, *max_snapshots, *restores;
    } sources;

    /* Agents can call the driver's node plugin in the same way as kubelet. */
    bool serves_agents;
    /* Direct mode has been tested with this driver. */
    bool was_tested;
    /* Each volume gets its own disk, subvolume or directory, in any StorageClass. */
    bool isolates_volumes;
    enum dc_volume_lifetime lifetime;
    /* A detach takes the disk away from its machine, even one that does not respond. */
    bool detach_stops_writes;
    enum dc_new_space new_space;
    /* Whatever new_space is, a clone reads as zeros beyond the size of its source. */
    bool clones_end_in_zeros;
    /* The access modes that can work, for each volume mode. 0 if they are not known. */
    unsigned block_modes, filesystem_modes;
    /* Only ReadWriteOnce works unless the parameter "maxShares" is 2 or more. */
    bool needs_max_shares;
    /* The access modes are not known if the parameter "type" selects a Hyperdisk. */
    bool has_hyperdisks;
    /* The parameter "encrypted" puts LUKS on the device. */
    bool encrypts_with_luks;
    /* A read-only volume is mounted without replaying its journal. */
    bool skips_journal;

    /* A snapshot can be restored in a different zone from its volume. */
    bool snapshots_cross_zones;
    /* Deleting a volume leaves its snapshots usable. */
    bool snapshots_outlive_volume;
    /* How many snapshots one volume can have by default. 0 if no limit is known. */
    unsigned max_snapshots;
    /* A PVC is better cloned directly than through a snapshot. */
    bool prefers_volume_clones;

    /* The source of a restored or cloned volume may be deleted once that is provisioned. */
    bool restores_at_once;
    /* CreateVolume returns errors for as long as a restore takes. */
    bool restores_slowly;
    /* A snapshot is restored only into a volume of the same size. */
    bool restores_same_size;
    /* A restore drops ACLs, extended attributes and hard links. */
    bool restores_lose_metadata;

    struct dc_profile_defaults profile;
};

/* Returns the driver's traits, which are all zero for an unknown driver. Never returns NULL. */
const struct dc_storage_traits *dc_driver_traits(const char *driver);

/* --- driver_errors.c --- */

/* Whether a VolumeSnapshot's error reports that the volume has too many snapshots. */
bool dc_is_snapshot_limit_error(const char *message);

/* --- driver_variants.c --- */

enum dc_driver_match { DC_DRIVER_UNKNOWN, DC_DRIVER_KNOWN, DC_DRIVER_PARAMETERS_UNKNOWN };

/*
 * Looks up the StorageProfile defaults for a StorageClass. `*ret` is NULL unless the result is
 * DC_DRIVER_KNOWN.
 */
enum dc_driver_match dc_find_profile_defaults(const json_t *class,
                                              const struct dc_profile_defaults **ret);

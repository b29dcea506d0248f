// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/drivers.h - what is known about the storage of each driver.
 *
 * An unknown driver gets zero for every trait, which means unknown and permits nothing beyond
 * what Kubernetes guarantees. To include what a PV shows and what an administrator has
 * declared, use traits.h.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"

/* A storage property for which Decant must distinguish "no" from "unknown". */
enum dc_trait { DC_TRAIT_UNKNOWN, DC_TRAIT_NO, DC_TRAIT_YES };

enum dc_volume_lifetime { DC_LIFETIME_UNKNOWN, DC_OUTLIVES_NODES, DC_LOST_WITH_NODE };

/* Whether a restored volume has its snapshot's owners, modes, links, ACLs and attributes. */
enum dc_exactness {
    DC_EXACTNESS_UNKNOWN,
    DC_EXACT,
    DC_EXACT_WHEN_READ_ONLY,
    DC_LOSSY,
};

/* What a new Block volume contains. */
enum dc_new_space {
    DC_SPACE_UNKNOWN,
    /* No earlier user's data, but not necessarily zeros. */
    DC_SPACE_ERASED,
    DC_SPACE_ZEROS,
};

/* What a driver derives from a PVC's namespace. Each value includes the previous ones. */
enum dc_tenancy {
    DC_TENANCY_NONE,
    /* A directory or a tag, so users' volumes must be provisioned in their namespace. */
    DC_TENANCY_NAMESPACE,
    /* Secrets or keys, so that applies to scratch volumes too, and nothing can be cached. */
    DC_TENANCY_KEYS,
};

/* The value of the annotation fill-mode. */
enum dc_declared_mode { DC_DECLARED_NO_MODE, DC_DECLARED_WORKER, DC_DECLARED_DIRECT };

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
        const char *cross_zones, *outlive_volume, *max_snapshots, *restores, *exactness;
        const char *duplicates;
    } sources;

    /* According to its source code, agents can call the node plugin as kubelet does. */
    bool serves_agents;
    /* Direct mode works. Only a test or a declaration makes this DC_TRAIT_YES. */
    enum dc_trait safe_direct_mode;
    /* The controller's options also affect the mode; see fast_paths.h. */
    enum dc_declared_mode fill_mode;
    enum dc_tenancy tenancy;
    /* Each volume gets its own disk, subvolume or directory, in any StorageClass. */
    bool isolates_volumes;
    enum dc_volume_lifetime lifetime;
    /* A detach takes the disk away from its machine, even one that does not respond. */
    bool detach_stops_writes;
    enum dc_new_space new_space;
    /* The space beyond an image is zeroed unless this is DC_TRAIT_NO. */
    enum dc_trait zero_beyond_image;
    /* A clone reads as zeros beyond the size of its source, even if new volumes do not. */
    bool clones_end_in_zeros;
    /* The access modes that can work, for each volume mode. 0 if they are not known. */
    unsigned block_modes, filesystem_modes;
    /* The provisioner refuses volumeMode: Block. */
    bool lacks_block_volumes;
    /* Only ReadWriteOnce works unless the parameter "maxShares" is 2 or more. */
    bool needs_max_shares;
    /* The access modes are not known if the parameter "type" selects a Hyperdisk. */
    bool has_hyperdisks;
    /* The parameter "encrypted" puts LUKS on the device. */
    bool encrypts_with_luks;
    /* A read-only mount replays the journal. If this is unknown, the mount is examined. */
    enum dc_trait replays_journal;
    /*
     * A volume survives the deletion of a second PV with its handle and the Retain policy. Only
     * a test or a declaration makes this DC_TRAIT_YES.
     */
    enum dc_trait safe_duplicates;

    /* A snapshot that is ready can be restored. */
    enum dc_trait snapshots_restorable;
    /* Snapshots can be restored only if the StorageClass has this parameter and value. */
    struct {
        const char *name, *value;
    } thin_parameter;
    /* A snapshot captures one moment. Otherwise it is a copy of files that may be changing. */
    enum dc_trait snapshots_atomic;
    /* A snapshot can be restored in a different zone from its volume. */
    bool snapshots_cross_zones;
    /* Deleting a volume leaves its snapshots usable for writable restores. */
    bool snapshots_outlive_volume;
    /*
     * Deleting a volume is known to delete the snapshots whose handle has this prefix, which
     * can be "". Otherwise NULL.
     */
    const char *dependent_snapshots;
    /* How many snapshots one volume can have by default. 0 if no limit is known. */
    unsigned max_snapshots;
    /*
     * The driver reports every block that differs between two snapshots of a Block volume. Only
     * a test or a declaration makes this DC_TRAIT_YES.
     */
    enum dc_trait changed_block_tracking;
    /* A PVC is better cloned directly than through a snapshot. */
    bool prefers_volume_clones;

    /* The source of a restored or cloned volume may be deleted once that is provisioned. */
    bool restores_at_once;
    /* CreateVolume returns errors for as long as a restore takes. */
    bool restores_slowly;
    /* A snapshot is restored only into a volume of the same size. */
    bool restores_same_size;
    enum dc_exactness exact_restores;
    /* What an inexact restore loses, for messages. NULL if that is not known. */
    const char *lost_metadata;
    /* The driver clones a volume, without a snapshot, with all of its file metadata. */
    enum dc_trait exact_clones;
    /*
     * A ReadOnlyMany restore is a view: it mounts the snapshot itself. A view needs the
     * snapshot's source volume, and cannot be snapshotted.
     */
    enum dc_trait read_only_views;

    struct dc_profile_defaults profile;
};

/* Returns the driver's traits, which are all zero for an unknown driver. Never returns NULL. */
const struct dc_storage_traits *dc_driver_traits(const char *driver);

/* Returns a row of the table, or NULL beyond its end. */
const struct dc_storage_traits *dc_get_driver_row(size_t index);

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

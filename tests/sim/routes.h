// SPDX-License-Identifier: Apache-2.0
/*
 * sim/routes.h - generated scenarios: every way to populate a PVC, crossed with every incident.
 * They use only what users, administrators, agents and the storage can observe.
 */
#pragma once
#include "sim/claims_world.h"

/* --- routes_combinations.c --- */

/* How the PVC obtains its volume. */
enum supply { PROVISIONED, DEFERRED, TENANT, FRONT, STATIC, SPARE };

enum storage_trait {
    /* Decant can know that volumes are private, so it has no reason to leave any behind. */
    ORDINARY = 1 << 0,
    /* It has no Block volumes. */
    DIRECTORIES = 1 << 1,
    /* The StorageClass has WaitForFirstConsumer, and a volume is accessible on one node. */
    NODE_LOCAL = 1 << 2,
    /* All PVCs of a namespace share a directory. */
    SHARED = 1 << 3,
    /* Another PVC already has files in the shared directory. */
    OCCUPIED = 1 << 4,
    /* Its PVCs cannot be cloned, so sources are in the default StorageClass. */
    TARGET_ONLY = 1 << 5,
    ENCRYPTED = 1 << 6,
};

struct storage {
    enum supply supply;
    const char *name;
    unsigned traits;
    const char *parameters; /* of the StorageClass, in YAML */
};

enum writer {
    AGENT,
    BUNDLE,
    TWO_AGENTS,
    WORKER,
    SHARED_WORKER,
    TWO_WORKERS,
    WORKER_WITH_READER,
    DRIVER_RESTORE,
    DRIVER_CLONE,
    WRITERS
};

/* An export reads its source into a bucket instead of a PVC. */
enum source { HTTP, UPLOAD, PVC, PVC_IN_USE, SNAPSHOT, EXPORT_PVC, EXPORT_SNAPSHOT, SOURCES };

enum incident {
    FINISH,
    UPGRADE,
    RETRY,
    EDIT_SOURCE,
    DELETE_PVC,
    DELETE_TEMPORARY,
    DELETE_CLASS,
    DELETE_CLASS_AND_PVC,
    DELETE_NAMESPACE,
    LOSE_NODE,
    RESTORE_ETCD,
    RECREATE_OBJECTS,
    RESTORE_NAMESPACE,
    INCIDENTS
};

struct combination {
    const struct storage *storage;
    enum writer writer;
    enum source source;
    bool block, retain;
    enum incident incident;
    char name[128];
};

/* Steps through the legal combinations. *cursor starts at 0. Returns false after the last. */
bool get_next_combination(size_t *cursor, struct combination *ret);
bool has_trait(const struct combination *c, enum storage_trait trait);
bool uses_workers(const struct combination *c);
bool uses_driver(const struct combination *c);
bool uses_two_nodes(const struct combination *c);
bool is_export(const struct combination *c);
/* A number that depends only on the arguments, so that a run can be repeated alone. */
unsigned draw_number(const struct combination *c, unsigned long seed, const char *purpose,
                     unsigned below);

/* --- routes_scenario.c --- */

/* The result is valid until the next call. */
const struct sim_scenario *generate_scenario(const struct combination *c, unsigned long seed);

/* --- routes_velero.c --- */

enum velero_method { WITHOUT_DATA, CSI_SNAPSHOT, FILES, FILES_WITHOUT_PLUGIN };

/* Returns a VolumeSnapshotContent that outlives the PVC's namespace. */
const json_t *take_retained_snapshot(const json_t *claim);
/* `content` is the VolumeSnapshotContent for CSI_SNAPSHOT. Files are not copied. */
const json_t *restore_claim(const json_t *saved, enum velero_method method,
                            const json_t *content);

/* --- routes_checks.c --- */

/* Writes to each tracked PVC soon after it is Bound, and checks all data after every change. */
extern const struct sim_neighbour users;

/* Registers a user's PVC, which must have this content when it becomes Bound. */
const json_t *track_claim(const json_t *claim, const char *content);
/* Registers a user's VolumeSnapshot, which is ready. */
void track_snapshot(const json_t *snapshot);
/* After an edit of the source, the PVC may have this content instead. */
void allow_content(const json_t *claim, const char *content);
/* The user has ordered the deletion of the object's data. */
void allow_loss(const json_t *object);
bool is_tracked(const json_t *object);
bool has_user_written(const json_t *claim);
/* Fails if the user has written to this volume, but the PVC is Bound to another one. */
void check_volume_not_replaced(const json_t *claim, const char *handle);
void check_nothing_left(void);

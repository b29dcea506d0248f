// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/destroy.h - the only place where controllers may destroy data (I20).
 *
 * To delete a PV, a PVC or a snapshot, to weaken a reclaim policy, to write a volume or to hand out
 * a spare, a controller passes its evidence. If the evidence does not fit the object, the request
 * is not sent. tests/lint/destroy.sh forbids these requests in other files.
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "runtime/storage/kept_volume.h"

enum dc_ground {
    DC_NO_EVIDENCE,
    /* The volume has never reached a user. The record is the PVC of ours that holds it. */
    DC_UNUSED_VOLUME,
    /* The volume was provisioned for the record, a PVC that no pod could ever mount. */
    DC_NEVER_BOUND,
    /* We created the object as a working copy, in a place where users have no permissions. */
    DC_WORKING_COPY,
    /* We created the object for the record, which is its owner. */
    DC_OWNED_COPY,
    /* A user has ordered it. The record is the object with that order, such as a schedule. */
    DC_USER_ORDER,
    /* The PV gets back the reclaim policy that it had. The record is where that was saved. */
    DC_ORIGINAL_POLICY,
};

struct dc_evidence {
    enum dc_ground ground;
    const json_t *record;
    const char *volumes_ns; /* For DC_UNUSED_VOLUME and DC_WORKING_COPY. */
};

struct dc_evidence dc_unused_volume(const struct dc_view *view, const json_t *holder);
struct dc_evidence dc_working_copy(const struct dc_view *view);

static inline struct dc_evidence dc_evidence(enum dc_ground ground, const json_t *record)
{
    return (struct dc_evidence){.ground = ground, .record = record};
}

/* Deletes an object that holds data or owns objects that do. */
void dc_destroy(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
                struct dc_evidence evidence);
/* Like dc_destroy(), but only if the object is still the version that was judged. */
void dc_destroy_unchanged(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
                          struct dc_evidence evidence);
/* Deletes an unchanged PVC. No evidence is needed if its volume is NULL or will survive. */
void dc_destroy_claim(struct dc_outcome *out, const json_t *claim, const json_t *volume,
                      struct dc_evidence evidence);

/* Fails with DC_PRECONDITION unless the volume may be written, or given to a new user. */
int dc_check_unused(const json_t *volume, struct dc_evidence evidence, struct dc_err *err);

/* Adds a change of the reclaim policy to a patch. Without evidence, only Retain is set. */
void dc_set_reclaim_policy(struct dc_kube_patch *patch, const json_t *volume,
                           const char *policy, struct dc_evidence evidence);
/* Like dc_set_reclaim_policy(), and saves the original policy in an annotation of the PV. */
void dc_override_reclaim_policy(struct dc_kube_patch *patch, const json_t *volume,
                                const char *policy, struct dc_evidence evidence);
/* Undoes dc_override_reclaim_policy() and dc_keep_volume() for a PV that goes to its user. */
void dc_restore_reclaim_policy(struct dc_kube_patch *patch, const json_t *volume);

/* Retains the PV, and records why. owner is the "NAMESPACE/NAME" of the PVC concerned. */
void dc_keep_volume(struct dc_outcome *out, const json_t *volume, enum dc_kept_reason reason,
                    const char *owner);

// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/kept_volume.h - PVs that Decant keeps because it cannot tell that deleting
 * them is safe (invariant I20).
 */
#pragma once
#include "base/volume/permit.h"
#include "kube/patch.h"
#include "runtime/move_names.h"
#include "runtime/names.h"

/* Annotations of a PV: why it is kept, and the "NAMESPACE/NAME" of the PVC concerned. */
#define DC_ANNOTATION_KEPT     DC_PREFIX "kept-because"
#define DC_ANNOTATION_KEPT_FOR DC_PREFIX "kept-for"
/*
 * Administrators set this on one of Decant's PVCs after an etcd restore, to say that its volume
 * may already belong to a user.
 */
#define DC_ANNOTATION_ETCD_RESTORED DC_PREFIX "etcd-restored"
/* On a replaced PV that no undo needs any more: how its undo snapshot has ended. */
#define DC_ANNOTATION_GIVEN_UP DC_PREFIX "given-up"
#define DC_GIVEN_UP_BY_USER    "Deleted"
#define DC_GIVEN_UP_BY_EXPIRY  "Expired"

extern const struct dc_kept_description {
    const char *name; /* For the annotation and the metric. */
    const char *cause;
    const char *remedy;   /* Advice that is printed before the kubectl command. */
    bool deletes_storage; /* The command deletes the storage too, not only the PV object. */
} dc_kept_reasons[DC_KEPT_VOLUME_REASONS];

bool dc_volume_is_retained(const json_t *volume);
/* Whether a restore or move has retained the PV, and no other PVC has had it since. */
bool dc_volume_is_replaced(const json_t *volume);
bool dc_is_kept_because(const json_t *volume, enum dc_kept_reason reason);
/* Whether this is a duplicate PV that is out of use, but that would be harmful to delete. */
bool dc_is_kept_duplicate(const json_t *volume);

/* Whether the PV is one that we have released and that waits for an administrator. */
bool dc_volume_is_kept(const json_t *volume, const char *volumes_ns, enum dc_kept_reason *ret);

/* The kubectl command that frees a kept PV. The caller frees it. */
char *dc_kept_volume_command(const json_t *volume, enum dc_kept_reason reason);

/* Sets an annotation of a PV that has annotations, or removes it if `value` is NULL. */
void dc_patch_annotation(struct dc_kube_patch *patch, const json_t *volume, const char *key,
                         const char *value);
/* Returns the "NAMESPACE/NAME" in the PV's claimRef. */
const char *dc_format_claim_ref(const json_t *volume, char ret[DC_CLAIM_TEXT_SIZE]);

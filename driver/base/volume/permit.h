// SPDX-License-Identifier: Apache-2.0
/*
 * base/volume/permit.h - decides whether a controller may write, bind or delete a PV.
 *
 * The result is a "permit". The zero value of each enum means "unknown", and a zeroed permit
 * allows nothing. This implements invariant I20 of
 * deploy/docs/contributing/invariants-and-layout.md.
 */
#pragma once
#include <stdbool.h>

/* The PVC that a PV's claimRef refers to. */
enum dc_holder {
    DC_HOLDER_UNKNOWN,
    /* A PVC that Decant created in order to get this PV. */
    DC_HOLDER_DECANT,
    /* A PVC that Decant created in order to get this PV, and that has been deleted. */
    DC_HOLDER_DELETED,
    /* A user's PVC, or one of Decant's PVCs that was bound to an existing PV by accident. */
    DC_HOLDER_OTHER,
};

/* Whether a PV has ever been handed over to a user. A restore of etcd can hide a handover. */
enum dc_history {
    DC_HISTORY_UNKNOWN,
    DC_HISTORY_UNUSED,
    /*
     * The Kubernetes objects show the PV as unused, but too few node agents, which keep their
     * own record of handovers, could confirm that.
     */
    DC_HISTORY_UNVERIFIED,
    /* The node agents have not yet reported whether they recorded a handover of the PV. */
    DC_HISTORY_PENDING,
    /* This PV was fully populated, and was handed over to the PVC that is waiting for it. */
    DC_HISTORY_GIVEN_TO_CLAIM,
    /*
     * The underlying storage may already have been handed over to the PVC's user, for example
     * before etcd was restored, so it may contain the user's data.
     */
    DC_HISTORY_MAYBE_USED,
    DC_HISTORY_GIVEN_TO_OTHER,
};

/* Whether deleting a PV could delete the data of another PV (invariant I18). */
enum dc_storage { DC_STORAGE_UNKNOWN, DC_STORAGE_PRIVATE, DC_STORAGE_SHARED };

/* Why a PV is kept instead of being deleted. dc_kept_reasons[] describes each value. */
enum dc_kept_reason {
    /* This reason also applies if nothing is known about the PV. */
    DC_KEPT_MAYBE_USED,
    DC_KEPT_SHARED,
    DC_KEPT_NOT_EMPTY,
    DC_KEPT_MAYBE_SHARED,
    DC_KEPT_STATIC,
    DC_KEPT_HAS_SNAPSHOTS,
    DC_KEPT_WRITER_LOST,
    DC_KEPT_REPLACED,
    DC_KEPT_HAS_VIEWS,
    DC_KEPT_DUPLICATE,
    DC_KEPT_RETAINED,
    DC_KEPT_VOLUME_REASONS,
};

struct dc_volume_facts {
    const char *uid;
    enum dc_holder holder;
    enum dc_history history;
    enum dc_storage storage;
    /* The PV was provisioned with the reclaim policy Delete. */
    bool deletes_by_default;
    /* An administrator created the PV, so its reclaim policy must not change (invariant I3). */
    bool is_static;
    /* The volume contains files that Decant cannot account for. */
    bool has_foreign_files;
    /* A node that has left the cluster may still be writing to the volume. */
    bool writer_is_lost;
};

struct dc_permit {
    /* The UID of the PV that the permit is valid for, borrowed from the facts. */
    const char *uid;
    bool may_write;
    /* The PV may be bound to the PVC that is waiting for it. */
    bool may_bind;
    /* The PV's PVC may be deleted, which leaves the PV to its reclaim policy. */
    bool may_release;
    /* The PV's reclaim policy may be changed to Delete. */
    bool may_delete;
    /* Why the PV must be kept, if `may_delete` is false. */
    enum dc_kept_reason keep_reason;
};

struct dc_permit dc_judge_volume(const struct dc_volume_facts *facts);

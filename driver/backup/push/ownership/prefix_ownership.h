// SPDX-License-Identifier: Apache-2.0
/*
 * push/ownership/prefix_ownership.h - gives each backup prefix a single owner, who alone
 * writes and deletes there. A marker object names the owner (see
 * push/ownership/owner_marker.h).
 *
 * To reserve a prefix, a writer creates the intent object MARKER_ID, lists the prefix to
 * check for a marker or another intent, creates the marker, and deletes its intent.
 *
 * If two writers race, at least one sees the other's intent and backs off, even without
 * conditional writes. Credentials without list permission require a store that supports
 * conditional writes.
 *
 * A hold is a marker named DC_BACKUP_HOLD that lists no objects. If the backup has no
 * manifests, placing a hold reports DC_BACKUP_MANIFESTS as the obstacle.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

#include "push/ownership/owner_marker.h"

/* A request to reserve a prefix. Strings are borrowed, and not NULL unless noted. */
struct dc_reservation {
    const char *owner, *owner_name;
    /*
     * The objects that the owner will write. If there are none, the marker protects nothing,
     * and two racing writers may both succeed.
     */
    const char *const *objects;
    size_t n_objects;
    /*
     * Objects that must not exist yet. If the owner already has the prefix, only the
     * manifests are checked.
     */
    const char *const *absent;
    size_t n_absent;
    const char *replaces; /* An owner to displace if its marker lists no objects, or "". */
    /* Object Lock is in use, so the `absent` objects must not have old versions either. */
    bool is_locked;
    /* The time zone and base backup to record. If `zone` is NULL, no record is written. */
    const char *zone, *since;
    const char *indications; /* may be NULL */
    const char *const *lineages;
    size_t n_lineages;
};

struct dc_removal {
    const char *owner;
    /*
     * Also delete a prefix without a marker, provided that the objects in its manifests
     * total `unmarked_bytes` (0 for any size).
     */
    bool unmarked;
    uint64_t unmarked_bytes;
    /*
     * The prefix was reserved with Object Lock, so its marker counts even if it was deleted
     * or overwritten.
     */
    bool is_locked;
    /*
     * First add DC_MARKER_DELETING to the marker, where the store allows it, so that the rest
     * of an interrupted deletion is not mistaken for a backup that is being written.
     */
    bool records_intent;
};

struct dc_removed {
    unsigned count;
    /* Static text that explains why the backup was not deleted, or "". */
    const char *keep_reason;
    bool held; /* The backup was kept because of DC_BACKUP_HOLD or a legal hold. */
    /* Only delete markers were added, because the credentials cannot delete versions. */
    bool is_hidden;
    /* If non-zero, the backup was left intact because it is locked until this Unix time. */
    int64_t locked_until_s;
};

struct dc_store_prefix;
/*
 * Reserves a prefix. `mark` is the marker's object name. This and dc_owner_remove() are safe
 * to repeat after any failure.
 */
int dc_owner_reserve(const struct dc_store_prefix *f, const char *mark,
                     const struct dc_reservation *wanted, struct dc_prefix_owner *ret,
                     struct dc_err *err);
/*
 * Deletes the objects in the order that the marker lists them, and then the marker. Succeeds
 * only once the store stops listing them. In a versioned bucket, their versions are deleted too
 * (see push/ownership/owned_versions.h). For an unlocked prefix, that step is skipped if the
 * credentials do not allow it.
 */
int dc_owner_remove(const struct dc_store_prefix *f, const char *mark,
                    const struct dc_removal *wanted, struct dc_removed *ret,
                    struct dc_err *err);
/*
 * Applies f->lock to every version of the marker and its objects. Only the manifests and
 * indexes record which versions a recovery needs, and their key may be unavailable. Fails with
 * DC_NOT_FOUND if no version of the marker names this owner.
 */
int dc_owner_lock(const struct dc_store_prefix *f, const char *mark, const char *owner,
                  struct dc_err *err);
/*
 * Transfers a backup from the owner wanted->replaces ("" for a backup without a marker) to
 * wanted->owner, keeping its existing objects. *ret is whether wanted->owner owns it
 * afterwards.
 */
int dc_owner_take_over(const struct dc_store_prefix *f, const char *mark,
                       const struct dc_reservation *wanted, bool *ret, struct dc_err *err);

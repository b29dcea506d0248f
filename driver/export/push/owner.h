// SPDX-License-Identifier: Apache-2.0
/*
 * push/owner.h - a folder of a bucket has one owner, who alone writes and deletes there. A mark
 * in it says who that is: push/mark.h.
 *
 *     MARK_ID is written -> the folder is listed: no other MARK_ID, no mark -> the mark is created -> MARK_ID is deleted
 *
 * Of two writers at the same moment at least one sees the other's MARK_ID and gives way, also where the store ignores or refuses
 * conditional writes. Credentials that may not list need a store that keeps the condition.
 *
 * A hold is such a mark without objects, named DC_BACKUP_HOLD. The obstacle to one is DC_BACKUP_MANIFESTS, if that is missing.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

#include "push/mark.h"

/* Strings are borrowed, and not NULL. */
struct dc_reservation {
    const char *owner, *owner_name;
    /* Without any, the mark protects nothing, and two writers at the same moment may both get it. */
    const char *const *objects;
    size_t n_objects;
    /* That must not be there yet. In a folder that the owner has already, only manifests.yaml counts. */
    const char *const *absent;
    size_t n_absent;
    const char *replaces;     /* an owner without objects who loses it; "": none */
    bool is_locked;           /* then those that are absent have no earlier versions either */
    const char *zone, *since; /* for the mark's record; NULL: it gets none */
    const char *indications;  /* may be NULL */
    const char *const *lineages;
    size_t n_lineages;
};

struct dc_removal {
    const char *owner;
    /* A folder without a mark is the owner's too, if what its manifests name has so many bytes; 0: any number. */
    bool unmarked;
    uint64_t unmarked_bytes;
    bool
        is_locked; /* it was reserved so: its mark counts also where somebody has deleted or overwritten it */
};

struct dc_removed {
    unsigned count;
    const char *kept; /* why the folder is not the owner's; static. "": it was */
    bool held;        /* it is, and stays for its DC_BACKUP_HOLD or a legal hold */
    bool is_hidden;   /* it has only got delete markers, as the login may do no more */
    int64_t
        locked_until_s; /* since 1970: that is why it is kept, and whole; 0: it is not locked */
};

struct dc_store_folder;
/* mark: the name of that object. Both may be repeated after any failure. */
int dc_owner_reserve(const struct dc_store_folder *f, const char *mark,
                     const struct dc_reservation *wanted, struct dc_folder_owner *ret,
                     struct dc_err *err);
/*
 * The objects of the mark in their order, and then the mark. Succeeds only if the store does not list them any more. In a bucket
 * with versions these are deleted (push/own_versions.h); unless the folder is a locked one, only if the credentials allow it.
 */
int dc_owner_remove(const struct dc_store_folder *f, const char *mark,
                    const struct dc_removal *wanted, struct dc_removed *ret,
                    struct dc_err *err);
/*
 * Give f->lock to every version of the mark and of its objects, whatever was written or deleted
 * since: which of them a recovery reads is in the manifests and indexes, whose key may be gone.
 * DC_NOT_FOUND: no version of the mark is the owner's.
 */
int dc_owner_lock(const struct dc_store_folder *f, const char *mark, const char *owner,
                  struct dc_err *err);
/* Of a backup whose mark names wanted->replaces, or that has none if that is "". Its objects are those that it has. *ret: it is the owner's. */
int dc_owner_take_over(const struct dc_store_folder *f, const char *mark,
                       const struct dc_reservation *wanted, bool *ret, struct dc_err *err);

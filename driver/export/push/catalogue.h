// SPDX-License-Identifier: Apache-2.0
/*
 * push/catalogue.h - the backups in the folders below one url, from nothing but what the bucket has (chain/backup_names.h).
 *
 *     one list of all objects -> for each backup that matters: its mark, its manifests, and the head of each index
 *
 * With sees_oldest in the folder, it is of the oldest version of each object, whatever was
 * deleted or written since. A store that does not answer is a failure, and never an empty
 * catalogue or a damaged backup.
 */
#pragma once
#include "base/text/json.h"
#include "push/folder.h"
#include "push/owner.h"

enum dc_backup_state {
    DC_BACKUP_UNREAD,
    DC_BACKUP_UNFINISHED, /* it has no manifests: it is being written or deleted, or was given up */
    DC_BACKUP_COMPLETE,
    DC_BACKUP_PARTIAL,  /* its snapshot has left out a claim */
    DC_BACKUP_DAMAGED,  /* an object that it needs is missing, or has another size */
    DC_BACKUP_UNOPENED, /* it is encrypted, and the key of the bucket's login is not its key */
};
const char *dc_backup_state_name(enum dc_backup_state state); /* static: "complete" */

/* Times are in seconds since 1970. */
struct dc_backup {
    const char *name; /* of its folder */
    json_t *objects;  /* by name: {"size", "modified"}; borrowed, like name */
    /*
     * When it was stored, or the time that ends its name if that is earlier: a copy of a bucket has new dates, and a
     * name may be of a wrong clock.
     */
    int64_t time_s;
    int64_t stored_s; /* of its manifests; without these, of the last write */
    uint64_t bytes;   /* of the volumes' objects in this folder */
    bool has_manifests, held, encrypted;

    /* --- Once it is read --- */
    enum dc_backup_state state;
    struct dc_folder_owner owner;
    /* Arrays of names: its volumes, those that it lacks, and the other folders that have blocks of it. */
    json_t *volumes, *missing, *needs;
    bool needs_unknown; /* an index cannot be read, so it may need any earlier folder */
    char problem[400];  /* DAMAGED, UNOPENED: the first one */
};

struct dc_catalogue {
    struct dc_store_folder top;
    json_t *folders;           /* by name, "" for that of the url: their objects */
    json_t *deeper;            /* by name: folders that have backups further below */
    struct dc_backup *backups; /* the oldest first */
    size_t n;
    bool is_in_backup; /* the folder of the url has manifests itself */
};

/* top: the folder that has those of the backups. *ret is to be ended whatever comes of it. */
int dc_catalogue_list(const struct dc_store_folder *top, struct dc_catalogue *ret,
                      struct dc_err *err);
void dc_catalogue_done(struct dc_catalogue *c); /* a zeroed one is allowed */
struct dc_backup *dc_catalogue_find(const struct dc_catalogue *c,
                                    const char *name); /* NULL: none */

int dc_catalogue_read(struct dc_catalogue *c, struct dc_backup *backup, struct dc_err *err);
/* Each backup then stands behind those that it needs, whatever their times say. Pointers to backups are void. */
int dc_catalogue_read_all(struct dc_catalogue *c, struct dc_err *err);
/* The object that has its manifests; static. */
const char *dc_backup_manifests_name(const struct dc_backup *backup);
/* Their text, from malloc. If they are encrypted, also the failures of dc_age_open(). */
int dc_catalogue_manifests(struct dc_catalogue *c, const struct dc_backup *backup, char **ret,
                           struct dc_err *err);
struct dc_store_folder dc_catalogue_folder(const struct dc_catalogue *c,
                                           const struct dc_backup *backup);

/* The length of "db" in "db-20260131-020000", as a schedule names its snapshots; 0: the name ends with no time. */
size_t dc_backup_schedule_len(const char *name);
bool dc_backup_is_of_schedule(const char *name, const char *schedule);
/* Whether a may have blocks in the folder of `earlier`. Both are of one catalogue, and a is read. */
bool dc_backup_needs(const struct dc_backup *a, const struct dc_backup *earlier);
/*
 * The volumes of the backup at i of which no later one has a copy: a new array; NULL: out of memory. counts: for each backup, which
 * is read, whether it can take the place of another. A damaged one never does.
 */
json_t *dc_catalogue_last_copies(const struct dc_catalogue *c, const bool *counts, size_t i);

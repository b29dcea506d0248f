// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/catalogue.h - the backups in the folders below one url, from nothing but what the
 * bucket has (chain/backup_names.h).
 *
 *   catalogue.c   one list of all objects, and the order of the backups
 *   manifests.c   the manifests of one
 *   read.c        what one is: by its mark, manifests, verdict, and the head of each index
 *
 * With sees_oldest in the folder, it is of the oldest version of each object, whatever was
 * deleted or written since. A store that does not answer never gives an empty catalogue or a
 * damaged backup.
 */
#pragma once

#include "age/keys.h"
#include "base/text/json.h"
#include "catalogue/verdict.h"
#include "push/folder.h"
#include "push/owner.h"

enum dc_backup_state {
    DC_BACKUP_UNREAD,
    DC_BACKUP_UNFINISHED, /* no manifests: it is being written or deleted, or was given up */
    DC_BACKUP_COMPLETE,
    DC_BACKUP_PARTIAL,    /* its snapshot has left out a claim */
    DC_BACKUP_DAMAGED,    /* an object that it needs is missing, or has another size */
    DC_BACKUP_UNOPENED,   /* it is encrypted, and the key of the login is not its key */
    DC_BACKUP_UNREADABLE, /* the store lists an object of it, and does not hand that out */
    DC_BACKUP_GONE,
};

#define DC_BACKUP_NO_MANIFESTS "its manifests are not in the bucket"

/* Times are in seconds since 1970. */
struct dc_backup {
    const char *name; /* of its folder */
    json_t *objects;  /* by name: {"size", "modified", "etag", "archived"}; borrowed */
    int64_t time_s;   /* of its snapshot, as far as that is known */
    int64_t stored_s; /* of its manifests; without these, of the last write */
    uint64_t bytes;   /* of the volumes' objects in this folder */
    bool has_manifests, held, encrypted;
    bool is_pushed; /* by "decant push", which writes no manifests */
    bool has_index;
    bool is_incremental; /* of some volume it has only the changes */
    bool is_archived;    /* an object that it needs has to be restored before it can be read */

    /* --- catalogue/summary.h --- */
    json_t *texts;   /* by name: its marker and other records, as far as they are known */
    json_t *summary; /* stands in for its manifests and indexes; NULL: these are read */

    /* --- Once its mark is read --- */
    struct dc_folder_owner owner;
    struct dc_folder_record record;
    json_t *volumes;  /* names; NULL: the mark is not read */
    json_t *lineages; /* texts by volume: chain/lineage.h. NULL: the mark has none */

    /* --- Once all is read --- */
    enum dc_backup_state state;
    json_t *missing;    /* the volumes that it lacks */
    json_t *needs;      /* the other folders that have blocks of it */
    bool needs_unknown; /* it may need any earlier folder */
    char key[DC_AGE_KEY_NAME];
    struct dc_verdict verdict;
    char problem[400];        /* DAMAGED, UNOPENED, UNREADABLE: the first one */
    enum dc_err_kind refusal; /* UNOPENED, UNREADABLE */

    /* --- catalogue/outdated.h --- */
    bool is_ours;
    const char *kept; /* why it stays, in static words; NULL: it is outdated */
    unsigned periods; /* for which it stands: DC_KEPT_DAILY and so on */
};

struct dc_catalogue {
    struct dc_store_folder top;
    json_t *folders; /* by name, "" for that of the url: their objects */
    json_t *deeper;  /* by name: folders that have backups further below, and one of those */
    struct dc_backup *backups; /* the oldest first */
    size_t n;
    bool is_in_backup;             /* the folder of the url has manifests itself */
    const char *only;              /* the one folder that was listed; NULL: all were */
    const char *manifests_version; /* with sees_oldest: the one that a person has chosen */
    unsigned outages; /* reads that have ended with a fault of the server or the network */
};

#define dc_catalogue_foreach(c, b) \
    for (struct dc_backup *b = (c)->backups; b < (c)->backups + (c)->n; b++)

/* --- catalogue.c. What adds or sorts makes pointers to backups void. --- */

/*
 * top: the folder that has those of the backups. only: NULL, or the one of these to list, which
 * is borrowed. *ret is to be ended whatever comes of it.
 */
int dc_catalogue_list(const struct dc_store_folder *top, const char *only,
                      struct dc_catalogue *ret, struct dc_err *err);
void dc_catalogue_done(struct dc_catalogue *c); /* a zeroed one is allowed */

/* A backup that was there once, and is DC_BACKUP_GONE. name is borrowed. */
int dc_catalogue_add_gone(struct dc_catalogue *c, const char *name, struct dc_err *err);
/* By what has been read. Each stands behind those that it needs, whatever their times say. */
void dc_catalogue_sort(struct dc_catalogue *c);

struct dc_backup *dc_catalogue_find(const struct dc_catalogue *c, const char *name);
struct dc_store_folder dc_catalogue_folder(const struct dc_catalogue *c,
                                           const struct dc_backup *backup);

/* It has its manifests or, if it was pushed, an index. */
bool dc_backup_is_finished(const struct dc_backup *b);
/* The length of "db" in "db-20260131-020000"; 0: the name ends with no time. */
size_t dc_backup_schedule_len(const char *name);
bool dc_backup_is_of_schedule(const char *name, const char *schedule);
bool dc_backup_shares_schedule(const char *name, const char *other);
/* Whether a may have blocks in the folder of `earlier`. Both are of one catalogue. */
bool dc_backup_needs(const struct dc_backup *a, const struct dc_backup *earlier);
/* By the bucket's list or by a drill; "": none is known. */
const char *dc_backup_damage(const struct dc_backup *b);
/* What is known to be wrong with a backup that is read; "": nothing. It may still be partial. */
const char *dc_backup_flaw(const struct dc_catalogue *c, const struct dc_backup *b);
/*
 * It is finished, without a flaw and not suspect, so it can take the place of another one. A
 * suspect backup can still be restored, as a restore verifies every block.
 */
bool dc_backup_is_good(const struct dc_catalogue *c, const struct dc_backup *b);
const char *dc_backup_state_name(const struct dc_backup *b); /* static: "complete" */

/* --- manifests.c --- */

/* The object that has them; static. */
const char *dc_backup_manifests_name(const struct dc_backup *backup);
/*
 * *ret: their checked text, from malloc. What the store refuses is err. Else, if *ret is NULL,
 * `flaw` says why: DC_DENIED for the key, DC_CORRUPT, or DC_EXISTS if several versions differ.
 */
int dc_catalogue_open_manifests(const struct dc_catalogue *c, struct dc_backup *backup,
                                char **ret, struct dc_err *flaw, struct dc_err *err);
/* The same, where a flaw is a failure. */
int dc_catalogue_manifests(const struct dc_catalogue *c, struct dc_backup *backup, char **ret,
                           struct dc_err *err);

/* --- read.c --- */

/* Of the n latest backups of a schedule, or of any for NULL; then it sorts. */
int dc_catalogue_read_marks(struct dc_catalogue *c, const char *schedule, size_t n,
                            struct dc_err *err);
int dc_catalogue_read(struct dc_catalogue *c, struct dc_backup *backup, struct dc_err *err);
/* Fails if all that were read are unreadable: the fault is then the login's or the store's. */
int dc_catalogue_check_access(const struct dc_catalogue *c, struct dc_err *err);
/* Reads all, checks the access, and sorts. */
int dc_catalogue_read_all(struct dc_catalogue *c, struct dc_err *err);
/* Fails for a backup that is UNOPENED or UNREADABLE. */
int dc_backup_check_access(const struct dc_backup *b, struct dc_err *err);
/* "zstd" or "gzip", which the manifests of version 0.1.0 do not say; static. */
int dc_catalogue_compression(const struct dc_catalogue *c, const struct dc_backup *b,
                             const char **ret, struct dc_err *err);

// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/catalogue.h - the backups under a URL, reconstructed from the bucket's contents
 * alone. See chain/backup_names.h for the layout.
 *
 *   catalogue.c    lists the objects and orders the backups
 *   manifests.c    loads a backup's manifests
 *   read_many.c    selects the backups to read, and prefetches their objects
 *   read_backup.c  derives a backup's state from its marker, manifests, drill file and indexes
 *
 * With `reads_oldest_version`, the catalogue shows the oldest version of each object, ignoring
 * later writes and deletions. An unreachable store is never reported as an empty catalogue or a
 * damaged backup.
 */
#pragma once

#include "age/keys.h"
#include "base/system/memory.h"
#include "base/text/json.h"
#include "catalogue/drill_file.h"
#include "catalogue/listing.h"
#include "catalogue/prefetch.h"
#include "chain/index.h"
#include "push/ownership/prefix_ownership.h"
#include "push/store_prefix.h"

enum dc_backup_state {
    DC_BACKUP_UNREAD,
    /* No manifests: the backup is being written or deleted, or was abandoned. */
    DC_BACKUP_UNFINISHED,
    DC_BACKUP_COMPLETE,
    DC_BACKUP_PARTIAL,    /* The snapshot omitted a PVC. */
    DC_BACKUP_DAMAGED,    /* A required object is missing, corrupt or of the wrong size. */
    DC_BACKUP_NEEDS_KEY,  /* The backup is encrypted, and no matching key was given. */
    DC_BACKUP_UNREADABLE, /* The store lists one of its objects but does not return it. */
    DC_BACKUP_NEWER,      /* Only a later release can read it. See also `is_newer`. */
    DC_BACKUP_GONE,
};

#define DC_BACKUP_NO_MANIFESTS "its manifests are not in the bucket"
#define DC_BACKUP_NEWER_TEXT   "it is in a newer format. Use a later version of Decant"

/* One backup in the catalogue. All times are Unix times. */
struct dc_backup {
    const char *name;                   /* The name of the backup's directory. */
    const struct dc_directory *objects; /* NULL if the backup is gone. */
    int64_t time_s;                     /* Best estimate of the snapshot's time. */
    int64_t stored_s; /* When the manifests were written or, without them, the newest object. */
    uint64_t bytes;   /* Total size of the volume data and indexes in this directory. */
    bool has_manifests, held, encrypted;
    bool is_pushed; /* Created by "decant push", which writes no manifests. */
    bool has_index;
    bool is_incremental; /* At least one volume is stored as changed blocks only. */
    /* A required object is in an archive tier and must be restored before reading. */
    bool is_archived;

    /* --- Cached data (see catalogue/read_cache.h) --- */
    /* Cached contents of the marker and other small objects, by name. */
    json_t *cached_objects;
    json_t *summary; /* Cached result of reading the manifests and indexes, or NULL. */

    /* --- Set when the ownership marker is read --- */
    struct dc_prefix_owner owner;
    struct dc_prefix_record record;
    /* A command has begun to delete it. For a push, this is set by dc_catalogue_read(). */
    bool is_being_deleted;
    json_t *volumes;  /* Array of volume names. NULL until the marker has been read. */
    json_t *lineages; /* Map from volume name to lineage text (see chain/lineage.h), or NULL. */

    /* --- Set by dc_catalogue_read() --- */
    enum dc_backup_state state;
    json_t *pushes;  /* Map from each pushed volume to {"source", "time", "clock"}, or NULL. */
    json_t *missing; /* Names of the volumes missing from this backup. */
    json_t *needs;   /* Names of the other backups whose blocks this one uses. */
    bool needs_unknown; /* The dependencies are unknown, so any earlier backup may be needed. */
    /*
     * One of its objects has an unknown version (I32). If that is only a marker or a record,
     * the backup can still be restored.
     */
    bool is_newer;
    unsigned
        losses; /* The losses that degrade it (chain/losses.h). They do not change `state`. */
    char key[DC_AGE_KEY_NAME];
    struct dc_drill_file drill;
    /* The first problem found, if the backup is damaged or cannot be read or decrypted. */
    char problem[400];
    /* The error kind, if the backup cannot be read or decrypted. */
    enum dc_err_kind error_kind;

    /* --- Retention (see catalogue/retention_decision.h) --- */
    bool is_ours;
    bool is_marked_as_base;    /* See dc_catalogue_mark_bases(). */
    bool is_needed_by_earlier; /* Set by dc_prune_each(). */
    /* Static text giving the reason to keep the backup, or NULL if it has expired. */
    const char *keep_reason;
    unsigned periods; /* The periods that it represents, such as DC_KEPT_DAILY. */
};

struct dc_catalogue {
    struct dc_store_prefix top;
    struct dc_listing listing; /* The directory "" is the URL's own. */
    /*
     * Map from each subdirectory with nested backups to a map from their schedules to one
     * backup's name. The schedule is "" for names without a timestamp.
     */
    json_t *nested_backups;
    struct dc_backup *backups; /* the oldest first */
    size_t n;
    /* The URL points at a single backup rather than at a directory of backups. */
    bool is_in_backup;
    /* Only the directories whose names start with this have been searched for backups. */
    char scope[DC_CHAIN_NAME + 2];
    /* With `reads_oldest_version`, the version of the manifests that the user selected. */
    const char *manifests_version;
    unsigned outages; /* Reads that failed with a server or network error. */
    /* The caller prunes no pushed backups, so `pushes` is freed as soon as one is read. */
    bool discards_pushes;
    /*
     * The user gave the URL of one backup, and the credentials may be limited to its prefix. A
     * base that may not be listed then counts as intact.
     */
    bool trusts_denied_bases;

    json_t *positions;   /* Map from each backup's name to its position. */
    json_t *groups;      /* See catalogue/groups.h. */
    size_t n_marked;     /* This many of the oldest backups are all marked as bases. */
    size_t cached_bytes; /* The total size of the texts added to `cached_objects`. */
    struct dc_prefetch prefetch;
    struct dc_memory_charge memory; /* See dc_catalogue_reserve_memory(). */
};

#define dc_catalogue_foreach(c, b) \
    for (struct dc_backup *b = (c)->backups; b < (c)->backups + (c)->n; b++)

/* --- catalogue.c. Adding or sorting invalidates pointers to backups. --- */

/*
 * Adds to the catalogue's estimated size. Fails with DC_NO_MEMORY if the catalogues of this
 * process would take more than three quarters of its cgroup's memory limit.
 */
int dc_catalogue_reserve_memory(struct dc_catalogue *c, uint64_t bytes, struct dc_err *err);

/*
 * Lists the backups in the subdirectories of `top`. A `scope` other than NULL limits that to
 * the paths that start with it, such as "NAME/". Other backups may depend on those in a scope,
 * so deleting requires all. Call dc_catalogue_done() even after a failure.
 */
int dc_catalogue_list(const struct dc_store_prefix *top, const char *scope,
                      struct dc_catalogue *ret, struct dc_err *err);
/* Like dc_catalogue_list(), with a scope that includes all backups of the schedule. */
int dc_catalogue_list_schedule(const struct dc_store_prefix *top, const char *schedule,
                               struct dc_catalogue *ret, struct dc_err *err);
/* Adds the directories outside the scope that an index references to the listing. */
int dc_catalogue_list_bases(struct dc_catalogue *c, const struct dc_chain_index *index,
                            struct dc_err *err);
void dc_catalogue_done(struct dc_catalogue *c); /* Accepts a zeroed struct. */

/* Adds a DC_BACKUP_GONE entry for a backup that has disappeared. name is borrowed. */
int dc_catalogue_add_gone(struct dc_catalogue *c, const char *name, struct dc_err *err);
/*
 * Sorts oldest first, using what has been read so far. A backup always follows those it depends
 * on, regardless of timestamps.
 */
void dc_catalogue_sort(struct dc_catalogue *c);

struct dc_backup *dc_catalogue_find(const struct dc_catalogue *c, const char *name);
/* Like dc_store_resolve_links(), for a path below the catalogue's URL. */
char *dc_catalogue_resolve_links(const struct dc_catalogue *c, const char *path);
struct dc_store_prefix dc_catalogue_prefix(const struct dc_catalogue *c,
                                           const struct dc_backup *backup);

/* Returns whether the backup has manifests or, if "decant push" created it, an index. */
bool dc_backup_is_finished(const struct dc_backup *b);
/*
 * Returns the length of the schedule name, such as "db" in "db-20260131-020000", or 0 if name
 * does not end with a timestamp.
 */
size_t dc_backup_schedule_len(const char *name);
bool dc_backup_is_of_schedule(const char *name, const char *schedule);
bool dc_backup_shares_schedule(const char *name, const char *other);
/*
 * Marks the backups whose blocks b may use. Marking from the newest backup to the oldest shows
 * in one pass which ones are needed.
 */
void dc_catalogue_mark_bases(struct dc_catalogue *c, const struct dc_backup *b);
void dc_catalogue_clear_marks(struct dc_catalogue *c);
bool dc_backup_is_marked(const struct dc_catalogue *c, const struct dc_backup *b);
/*
 * Describes the damage found by reading the catalogue or by a restore test (drill). Returns ""
 * if none is known.
 */
const char *dc_backup_describe_damage(const struct dc_backup *b);
/*
 * Describes any known problem of a backup that has been read, or returns "". Being partial does
 * not count.
 */
const char *dc_backup_describe_problem(const struct dc_catalogue *c, const struct dc_backup *b);
/*
 * Returns whether the backup is finished, has no known problem, and is neither suspect nor
 * newer. It may be partial or degraded. A suspect backup can still be restored, because a
 * restore verifies every block.
 */
bool dc_backup_is_good(const struct dc_catalogue *c, const struct dc_backup *b);
/* Returns a static string, such as "complete". */
const char *dc_backup_state_name(const struct dc_backup *b);

/* --- manifests.c --- */

/* Returns the static name of the backup's manifests object. */
const char *dc_backup_manifests_name(const struct dc_backup *backup);
/*
 * Loads, decrypts and verifies the manifests into the malloc'ed *ret. Store errors go to err.
 * If the manifests themselves are unusable, succeeds with *ret NULL and sets `flaw`: DC_DENIED
 * for a wrong key, DC_UNSUPPORTED for a newer format, DC_CORRUPT, or DC_EXISTS if their
 * versions differ.
 */
int dc_catalogue_open_manifests(const struct dc_catalogue *c, struct dc_backup *backup,
                                char **ret, struct dc_err *flaw, struct dc_err *err);
/* Like dc_catalogue_open_manifests(), but fails if the manifests are unusable. */
int dc_catalogue_load_manifests(const struct dc_catalogue *c, struct dc_backup *backup,
                                char **ret, struct dc_err *err);

/* --- read_many.c and read_backup.c --- */

/*
 * Reads the markers of a schedule's n newest backups, and then sorts. A NULL schedule matches
 * all backups.
 */
int dc_catalogue_read_markers(struct dc_catalogue *c, const char *schedule, size_t n,
                              struct dc_err *err);
/*
 * Reads just enough to identify the latest finished backup of a schedule, and then sorts. The
 * schedule "" has the backups without a timestamp in their names.
 */
int dc_catalogue_read_latest(struct dc_catalogue *c, const char *schedule, struct dc_err *err);
int dc_catalogue_read(struct dc_catalogue *c, struct dc_backup *backup, struct dc_err *err);
typedef bool dc_backup_filter_fn(const void *arg, const struct dc_backup *b);
/*
 * Reads the backups that `wants` accepts, newest first and with concurrent requests. `wants` is
 * called some time before a backup is read, and may be NULL to accept all.
 */
int dc_catalogue_read_many(struct dc_catalogue *c, dc_backup_filter_fn *wants, const void *arg,
                           struct dc_err *err);
/*
 * Fails if every backup read so far was unreadable, which points to the credentials or the
 * store.
 */
int dc_catalogue_check_access(const struct dc_catalogue *c, struct dc_err *err);
/* Reads every backup, sorts them, and calls dc_catalogue_check_access(). */
int dc_catalogue_read_all(struct dc_catalogue *c, struct dc_err *err);
/* Fails if the backup could not be read or decrypted, or needs a later release. */
int dc_backup_check_access(const struct dc_backup *b, struct dc_err *err);
/*
 * Detects the compression, which version 0.1.0 did not record in the manifests. *ret is the
 * static string "zstd" or "gzip".
 */
int dc_catalogue_detect_compression(const struct dc_catalogue *c, const struct dc_backup *b,
                                    const char **ret, struct dc_err *err);

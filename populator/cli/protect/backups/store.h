// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/store.h - shared by all subcommands of decant backups: opens the bucket,
 * lists its backups and selects one.
 */
#pragma once
#include "catalogue/catalogue.h"
#include "cli/protect/backups/options.h"
#include "cli/protect/backups/volume_export.h"
#include "copy/arguments.h"
#include "copy/signals.h"

struct backups_store {
    const struct backups_settings *settings;
    /* `settings` points to this copy, in which the URL and the name are resolved. */
    struct backups_settings resolved;
    struct backups_export export;
    const char *command; /* Name of the subcommand, such as "verify". */
    struct copy_source credentials;
    char *url; /* Source URL of an object directly under the prefix that holds the backups. */
    /* Name of the backup if the user's URL points to a single one, or else "". */
    char single_backup[DC_OWNER_TEXT];
    struct dc_loop *loop;
    struct copy_stop *stop;
    bool interrupted;
    struct dc_store *objects;
    struct dc_catalogue catalogue;
    /* Exit code of a failure, or COPY_EXIT_OK to derive it from the error. */
    enum copy_exit code;
};

/*
 * Open and list the bucket. *ret must not be moved, and needs backups_end() even after a
 * failure.
 */
int backups_open(const struct backups_settings *s, const char *command,
                 struct backups_store *ret, struct dc_err *err);
/*
 * Close the connection and stop handling signals, so that a cluster session can handle them.
 * The catalogue and credentials stay valid.
 */
void backups_disconnect(struct backups_store *store);
/*
 * Whether `err` means that a VolumeExport's server cannot be reached, and its host name has the
 * form of a Service: NAME, NAME.NAMESPACE, or that followed by ".svc".
 */
bool backups_is_bucket_in_cluster(const struct backups_store *store, const struct dc_err *err);
/* Free the store without reporting anything. */
void backups_close(struct backups_store *store);
/* Print the error, if any, and free the store. Returns the exit code. */
enum copy_exit backups_end(struct backups_store *store, const struct dc_err *err);
/* Like dc_fail(), but also sets the exit code to COPY_EXIT_<name>. */
#define backups_fail(store, name, err, ...) \
    ((store)->code = COPY_EXIT_##name, dc_fail(err, DC_PRECONDITION, 0, __VA_ARGS__))

/*
 * Whether the backup matches the URL and the optional backup or schedule name on the command
 * line.
 */
bool backups_matches_selection(const struct backups_store *store, const struct dc_backup *b);
/* Whether the user selected this backup explicitly, by its URL or its name. */
bool backups_is_selected_by_name(const struct backups_store *store, const struct dc_backup *b);
/* Set an error that explains why no backup matches the command line. Returns -1. */
int backups_fail_no_match(struct backups_store *store, struct dc_err *err);
/* Fail if the finished backups that match the command line belong to several schedules. */
int backups_check_one_schedule(struct backups_store *store, struct dc_err *err);
/*
 * Select the backup given by name, or else the latest finished one, and read its metadata.
 * Never falls back to an earlier backup, even if the latest is damaged.
 */
int backups_choose(struct backups_store *store, struct dc_backup **ret, struct dc_err *err);
/*
 * The manifests of a backup. A zeroed struct is valid and empty. For a backup from `decant
 * push`, only `volumes` is set.
 */
struct backups_manifests {
    char *text;
    json_t *documents; /* The parsed manifests, each with an apiVersion, a kind and a name. */
    /* The volumes that the manifests describe; see backup_manifests/volumes.h. */
    json_t *volumes;
};

/*
 * Read and parse a backup's manifests. Fails with DC_CORRUPT if they are damaged. *ret needs
 * backups_manifests_done() even after a failure.
 */
int backups_manifests_read(struct backups_store *store, struct dc_backup *b,
                           struct backups_manifests *ret, struct dc_err *err);
void backups_manifests_done(struct backups_manifests *m);

bool backups_is_import(const json_t *document);
/*
 * Return the URL query that selects the version of the volume's object, or "" for the current
 * version.
 */
const char *backups_get_version_query(const struct backups_store *store, const json_t *volume);
/* Join an array of strings with ", " into `ret`, and return `ret`. */
const char *backups_join_names(const json_t *names, char *ret, size_t size);
/*
 * Append the path component `more` to a URL, keeping its fragment. The caller frees the result.
 */
char *backups_join_url(const char *url, const char *more);

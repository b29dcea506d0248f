// SPDX-License-Identifier: Apache-2.0
/* backups/store.h - what all commands of decant backups begin and end with: the bucket, its catalogue, and which backup is meant. */
#pragma once
#include "catalogue/catalogue.h"
#include "cli/backups/options.h"
#include "cli/backups/volume_export.h"
#include "copy/arguments.h"
#include "copy/signals.h"

struct backups_store {
    const struct backups_settings *settings;
    /* For a VolumeExport, `settings` points to this copy, which has its URL and schedule. */
    struct backups_settings resolved;
    struct backups_export export;
    const char *command; /* "verify" */
    struct copy_source login;
    char *url; /* of a source: an object beside the backups' folders */
    char single
        [DC_OWNER_TEXT]; /* URL is the folder of this backup; "": it has the folders of all */
    struct dc_loop *loop;
    struct copy_stop *stop;
    bool interrupted;
    struct dc_store *objects;
    struct dc_catalogue catalogue;
    enum copy_exit code; /* of a failure whose kind does not tell; OK: it does */
};

/* Lists the bucket. *ret stays where it is, and ends in backups_end() whatever comes of it. */
int backups_open(const struct backups_settings *s, const char *command,
                 struct backups_store *ret, struct dc_err *err);
/* No more requests, so that another session can take the signals. The catalogue and the login stay. */
void backups_disconnect(struct backups_store *store);
/* Tells of the failure, if there is one, and frees all. */
enum copy_exit backups_end(struct backups_store *store, const struct dc_err *err);
/* dc_fail() with which the command exits as COPY_EXIT_name. */
#define backups_fail(store, name, err, ...) \
    ((store)->code = COPY_EXIT_##name, dc_fail(err, DC_PRECONDITION, 0, __VA_ARGS__))

/* Whether URL and the word behind it, a backup's or a schedule's name, admit this backup. */
bool backups_is_meant(const struct backups_store *store, const struct dc_backup *b);
/* Whether they admit it by its own name. */
bool backups_is_named(const struct backups_store *store, const struct dc_backup *b);
/* Always -1: the bucket says that nothing is what is meant. */
int backups_fail_none(struct backups_store *store, struct dc_err *err);
/* Fails if the finished backups that are meant are of several schedules. */
int backups_check_one_schedule(struct backups_store *store, struct dc_err *err);
/* The named backup, or the latest one that is finished, whatever its state: an earlier one is never taken unasked. It is read. */
int backups_choose(struct backups_store *store, struct dc_backup **ret, struct dc_err *err);
/* The manifests of a backup. A zeroed one is empty; a pushed backup has only volumes. */
struct backups_manifests {
    char *text;
    json_t *documents; /* each with apiVersion, kind and name */
    json_t *volumes;   /* of those: recovery/volumes.h */
};

/* DC_CORRUPT. *ret is to be ended whatever comes of it. */
int backups_manifests_read(struct backups_store *store, struct dc_backup *b,
                           struct backups_manifests *ret, struct dc_err *err);
void backups_manifests_done(struct backups_manifests *m);

bool backups_is_import(const json_t *document);
/* The query with which the object of one of the volumes is read, or "". */
const char *backups_version(const struct backups_store *store, const json_t *volume);
/* "a, b"; answers ret. */
const char *backups_join_names(const json_t *names, char *ret, size_t size);
/* A url of a folder, as people or sources have it, with more behind its path. From malloc; NULL: out of memory. */
char *backups_join_url(const char *url, const char *more);

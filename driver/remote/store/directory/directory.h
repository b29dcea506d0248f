// SPDX-License-Identifier: Apache-2.0
/*
 * store/directory/directory.h - an object store backed by a local or network directory.
 *
 * Each object is a file, in the layout that tools for copying buckets produce. It is written
 * under a temporary name, flushed and renamed, so it appears atomically. Versions and object
 * locks are not supported.
 */
#pragma once
#include <stdbool.h>
#include <sys/stat.h>

#include "base/text/json.h"
#include "decant/err.h"
#include "store/object.h"
#include "store/store.h"

extern const struct dc_store_type dc_store_directory;

/* Returns whether a command-line argument is clearly a path rather than a mistyped URL. */
bool dc_is_explicit_path(const char *word);

/*
 * Resolves the symbolic links in the call's name. Returns the real path as a new string, which
 * is relative to the call's directory if it is inside it, and otherwise absolute. Returns NULL
 * if the name is already the real one or does not exist, and for other types of store.
 */
char *dc_store_resolve_links(const struct dc_store_call *c);

/*
 * Returns a new map from each symbolic link directly in the call's directory to its result of
 * dc_store_resolve_links(). Returns NULL for other types of store, and after an error.
 */
json_t *dc_store_list_links(const struct dc_store_call *c);

/* --- Internal to this store --- */

/* Name prefix of temporary files, which are not listed as objects. */
#define DIRECTORY_UNFINISHED ".decant-upload."

struct directory_store {
    struct dc_store base;
    int upload; /* Descriptor of the locked temporary file of the current upload, or -1. */
    char upload_id[64];
    bool is_blank; /* The upload's file is new, so its unwritten ranges read as zeros. */
};

/* Sets *err from errno and returns -1. */
int directory_fail(const struct dc_store_call *c, const char *doing, struct dc_err *err);
/*
 * Opens the directory that contains the call's object, and sets *ret_name to its file name.
 * Returns the descriptor, or -1 with errno set.
 */
int directory_open_directory(const struct dc_store_call *c, bool creates,
                             const char **ret_name);
void directory_describe(const struct stat *st, struct dc_object *ret);

/* Implemented in list.c. */
int directory_list(struct dc_store_call *c, struct dc_err *err);
void directory_end_list(struct dc_store_call *c);

/* Implemented in write.c. */
int directory_write(struct dc_store_call *c, struct dc_err *err);
int directory_list_uploads(struct dc_store_call *c, struct dc_err *err);
int directory_list_parts(struct dc_store_call *c, struct dc_err *err);
int directory_begin(struct dc_store_call *c, struct dc_err *err);
int directory_write_part(struct dc_store_call *c, struct dc_err *err);
int directory_complete(struct dc_store_call *c, struct dc_err *err);
int directory_abort(struct dc_store_call *c, struct dc_err *err);

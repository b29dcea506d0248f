// SPDX-License-Identifier: Apache-2.0
/*
 * store/directory/directory.h - a directory as a store, on a disk or a share.
 *
 * An object is a file, as tools that copy buckets make it. It is written under another name,
 * flushed and renamed, so it appears whole or not at all. There are no versions and no locks.
 */
#pragma once
#include <stdbool.h>
#include <sys/stat.h>

#include "decant/err.h"
#include "store/object.h"
#include "store/store.h"

extern const struct dc_store_type dc_store_directory;

/* Whether a word of the command line is surely a path, and not a url with a mistake. */
bool dc_directory_is_named(const char *word);

/* --- For its own files --- */

/* Begins the names of unfinished files, which are no objects. */
#define DIRECTORY_UNFINISHED ".decant-upload."

struct directory_store {
    struct dc_store base;
    int upload; /* the unfinished file that it has locked; -1: none */
    char upload_id[64];
    bool is_blank; /* no earlier push has written to that file */
};

/* paths.c. Always -1, with the reason of errno. */
int directory_fail(const struct dc_store_call *c, const char *doing, struct dc_err *err);
/* The folder of the call's object, and in *ret_name its name there; -1: see errno. */
int directory_open_folder(const struct dc_store_call *c, bool creates, const char **ret_name);
void directory_describe(const struct stat *st, struct dc_object *ret);

/* list.c */
int directory_list(struct dc_store_call *c, struct dc_err *err);
void directory_end_list(struct dc_store_call *c);

/* write.c */
int directory_write(struct dc_store_call *c, struct dc_err *err);
int directory_list_uploads(struct dc_store_call *c, struct dc_err *err);
int directory_list_parts(struct dc_store_call *c, struct dc_err *err);
int directory_begin(struct dc_store_call *c, struct dc_err *err);
int directory_write_part(struct dc_store_call *c, struct dc_err *err);
int directory_complete(struct dc_store_call *c, struct dc_err *err);
int directory_abort(struct dc_store_call *c, struct dc_err *err);

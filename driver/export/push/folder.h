// SPDX-License-Identifier: Apache-2.0
/* push/folder.h - the objects of one folder of a store. Each function runs the loop. */
#pragma once
#include <stdbool.h>

#include "base/text/buf.h"
#include "chain/names.h"
#include "decant/err.h"
#include "net/call.h"
#include "store/object.h"
#include "store/store.h"

/* A value: it owns nothing. */
struct dc_store_folder {
    struct dc_store *store;
    char path[DC_CHAIN_NAME + 8]; /* as in struct dc_store_call */
    const char *key;              /* the age identities of its backups; NULL: none */
    struct dc_object_lock lock;   /* that what is written gets: push/lock.h */
    bool sees_oldest;             /* the oldest version of each object is read and listed */
};

/* The folder of the store's url. */
struct dc_store_folder dc_folder_of(struct dc_store *store);
/* From there, the folder of "NAME", "FOLDER/NAME" or "../FOLDER/NAME"; *ret_name: that NAME. */
struct dc_store_folder dc_folder_locate(const struct dc_store_folder *f, const char *reference,
                                        const char **ret_name);

/* A call in this folder, with further members as designated initializers. */
#define DC_FOLDER_CALL(f, OP, object_name, ...)    \
    ((struct dc_store_call){.store = (f)->store,   \
                            .op = DC_STORE_##OP,   \
                            .folder = (f)->path,   \
                            .name = (object_name), \
                            __VA_ARGS__})

#define dc_folder_show(f, object_name) dc_store_show(&DC_FOLDER_CALL(f, LOOK, object_name))

/* Letters, digits, '.', '-' and '_', as in all names that Decant gives. */
bool dc_folder_is_plain_name(const char *name);
/* Whether the catalogue sees a backup in a directory of this name: printable, and not hidden. */
bool dc_folder_is_listed_name(const char *name);

/* --- Reading. DC_NOT_FOUND: there is no such object. --- */

int dc_folder_look(const struct dc_store_folder *f, const char *name, struct dc_object *ret,
                   struct dc_err *err);

/* A store that denies a list denies missing objects too, so a denial counts as false. */
int dc_folder_has(const struct dc_store_folder *f, const char *name, bool *ret,
                  struct dc_err *err);

int dc_folder_find_oldest(const struct dc_store_folder *f, const char *name,
                          struct dc_object *ret, struct dc_err *err);

/* Each read has its own tries, so a large object is read in pieces of this size. */
#define DC_FOLDER_READ_BYTES (UINT64_C(256) << 20)

/* version: NULL, or the one to read. If it is "", it becomes the one that was read. */
int dc_folder_read_range(const struct dc_store_folder *f, const char *name, char *version,
                         struct dc_call_range *range, struct dc_err *err);

/* Adds its first MiB at most to ret. */
int dc_folder_load(const struct dc_store_folder *f, const char *name, char *version,
                   struct dc_buf *ret, struct dc_err *err);

/* The same as a text from malloc. */
int dc_folder_read(const struct dc_store_folder *f, const char *name, char **ret,
                   struct dc_err *err);

/* What begins with prefix, but not what is in folders below. */
int dc_folder_list(const struct dc_store_folder *f, const char *prefix, dc_object_fn *each,
                   void *arg, struct dc_err *err);
int dc_folder_list_versions(const struct dc_store_folder *f, const char *prefix,
                            dc_object_fn *each, void *arg, struct dc_err *err);

/* --- Deleting --- */

/* One that is gone is as good. */
int dc_folder_remove(const struct dc_store_folder *f, const char *name, struct dc_err *err);

// SPDX-License-Identifier: Apache-2.0
/* push/store_prefix.h - blocking operations on the objects under one prefix of a store. */
#pragma once
#include <stdbool.h>

#include "base/text/buf.h"
#include "chain/names.h"
#include "decant/err.h"
#include "net/retrying_call.h"
#include "store/object.h"
#include "store/store.h"

/* The extension of the objects and uploads with which a push tests a store. */
#define DC_PROBE_ENDING ".decant-probe"

/* A prefix within a store. It owns no memory and may be copied. */
struct dc_store_prefix {
    struct dc_store *store;
    char path[DC_CHAIN_NAME + 8]; /* Relative to the store's URL: "", "NAME/" or "../NAME/". */
    const char *key;              /* The age identities for its backups, or NULL. */
    struct dc_object_lock lock;   /* The lock to apply to written objects. */
    bool reads_oldest_version;    /* Read and list the oldest version of each object. */
};

/* Returns the prefix of the store's URL. */
struct dc_store_prefix dc_store_get_prefix(struct dc_store *store);
/*
 * Splits a reference ("NAME", "DIRECTORY/NAME" or "../DIRECTORY/NAME") that is relative to the
 * store's URL. Returns the prefix and sets *ret_name to NAME.
 */
struct dc_store_prefix dc_prefix_locate(const struct dc_store_prefix *f, const char *reference,
                                        const char **ret_name);

/* Builds a store call for an object under f. Extra arguments are designated initialisers. */
#define DC_PREFIX_CALL(f, OP, object_name, ...)     \
    ((struct dc_store_call){.store = (f)->store,    \
                            .op = DC_STORE_##OP,    \
                            .directory = (f)->path, \
                            .name = (object_name),  \
                            __VA_ARGS__})

#define dc_prefix_object_path(f, object_name) \
    dc_store_show(&DC_PREFIX_CALL(f, STAT, object_name))

/*
 * Returns whether name has only letters, digits, '.', '-' and '_', like all names that Decant
 * generates.
 */
bool dc_prefix_is_plain_name(const char *name);
/*
 * Returns whether the catalogue would list a backup with this prefix name, which must be
 * printable and not hidden.
 */
bool dc_prefix_is_listed_name(const char *name);

/* --- Reading. A missing object fails with DC_NOT_FOUND. --- */

int dc_prefix_stat_object(const struct dc_store_prefix *f, const char *name,
                          struct dc_object *ret, struct dc_err *err);

/*
 * Sets *ret to whether the object exists. Access denied counts as missing, because that is how
 * stores report missing objects without list permission.
 */
int dc_prefix_has_object(const struct dc_store_prefix *f, const char *name, bool *ret,
                         struct dc_err *err);

/* Like dc_prefix_has_object(), and sets *ret if the object exists. */
int dc_prefix_find_object(const struct dc_store_prefix *f, const char *name,
                          struct dc_object *ret, bool *ret_exists, struct dc_err *err);

int dc_prefix_find_oldest(const struct dc_store_prefix *f, const char *name,
                          struct dc_object *ret, struct dc_err *err);

/*
 * Large objects are read in pieces of this size, so that each piece gets its own retry budget.
 */
#define DC_PREFIX_READ_BYTES (UINT64_C(256) << 20)

/*
 * Reads a range of an object. `version` may be NULL or select a version. If it is "", it
 * receives the ID of the version read.
 */
int dc_prefix_read_range(const struct dc_store_prefix *f, const char *name, char *version,
                         struct dc_call_range *range, struct dc_err *err);

/* Appends up to the first MiB of an object to ret. */
int dc_prefix_load(const struct dc_store_prefix *f, const char *name, char *version,
                   struct dc_buf *ret, struct dc_err *err);

/* Reads up to the first MiB of an object into a malloc'ed string. */
int dc_prefix_read(const struct dc_store_prefix *f, const char *name, char **ret,
                   struct dc_err *err);

/* List the objects, or object versions, whose names start with prefix. Not recursive. */
int dc_prefix_list(const struct dc_store_prefix *f, const char *prefix, dc_object_fn *each,
                   void *arg, struct dc_err *err);
int dc_prefix_list_versions(const struct dc_store_prefix *f, const char *prefix,
                            dc_object_fn *each, void *arg, struct dc_err *err);

/* --- Deleting --- */

/* Deletes an object. Succeeds if it is already gone. */
int dc_prefix_remove_object(const struct dc_store_prefix *f, const char *name,
                            struct dc_err *err);

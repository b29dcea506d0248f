// SPDX-License-Identifier: Apache-2.0
/*
 * push/own_versions.h - the versions of the objects that the owner of a folder has written, to be locked, or deleted for good.
 *
 * A version is the owner's if the mark names its object, and it is not older than the mark: the folder may have been somebody
 * else's before. A locked folder is reserved only if these objects have no versions, so there the name is enough.
 */
#pragma once
#include "push/folder.h"

struct dc_own_versions {
    const struct dc_store_folder *folder;
    bool (*is_own)(void *arg, const char *name);
    void *arg;
    int64_t since_ms; /* by the store's clock */
};

/* What keeps any of them from being deleted. */
struct dc_protection {
    int64_t until_s;  /* of the longest lock, in seconds since 1970; 0: all are over */
    bool is_held;     /* by a legal hold */
    bool may_be_held; /* the login may not ask for that */
};

int dc_own_versions_protection(const struct dc_own_versions *v, struct dc_protection *ret,
                               struct dc_err *err);
/* Each gets the lock of the bucket, unless it has a longer one. */
int dc_own_versions_lock(const struct dc_own_versions *v, struct dc_err *err);
/*
 * Those of one object, with its delete markers if nothing else is left; `last` is one ID that goes after the others, or "". Succeeds only if the store does
 * not list them any more. *ret_had: there was data.
 */
int dc_own_versions_remove(const struct dc_own_versions *v, const char *name, const char *last,
                           bool *ret_had, struct dc_err *err);

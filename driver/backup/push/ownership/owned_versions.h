// SPDX-License-Identifier: Apache-2.0
/*
 * push/ownership/owned_versions.h - locks or permanently deletes the object versions written by
 * a prefix's owner.
 *
 * A version belongs to the owner if the marker lists its name and it is not older than the
 * marker, since the prefix may have had another owner before. A locked prefix can only be
 * reserved if these objects have no versions, so there the name is sufficient.
 */
#pragma once
#include "push/store_prefix.h"

struct dc_own_versions {
    const struct dc_store_prefix *prefix;
    bool (*is_own)(void *arg, const char *name);
    void *arg;
    int64_t since_ms; /* Older versions, by the store's clock, are not the owner's. */
};

/* The locks and legal holds that prevent deleting a set of versions. */
struct dc_protection {
    int64_t until_s;  /* Unix time at which the last lock expires, or 0 if none is active. */
    bool is_held;     /* A version has a legal hold. */
    bool may_be_held; /* The credentials are not allowed to read legal holds. */
};

/* Lists only the names that start with `filter`, which must include all owned ones. */
int dc_own_versions_protection(const struct dc_own_versions *v, const char *filter,
                               struct dc_protection *ret, struct dc_err *err);
/* Applies the prefix's lock to each owned version that does not have a longer one. */
int dc_own_versions_lock(const struct dc_own_versions *v, struct dc_err *err);
/*
 * Deletes the owned versions of one object, and its delete markers if no other owner's version
 * remains. The version `last`, unless "", is deleted last. Succeeds only once the store stops
 * listing them. *ret_had is whether any data version existed.
 */
int dc_own_versions_remove(const struct dc_own_versions *v, const char *name, const char *last,
                           bool *ret_had, struct dc_err *err);

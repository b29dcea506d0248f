// SPDX-License-Identifier: Apache-2.0
/*
 * kube/patch.h - JSON Patch (RFC 6902) with `test`: change an object only if it is what we
 * think.
 *
 *     DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
 *     dc_kube_patch_test(&p, json_string(uid), "spec", "claimRef", "uid");
 *     dc_kube_patch_replace(&p, claim_ref, "spec", "claimRef");
 *     dc_kube_patch_add(&p, json_string("x"), "metadata", "annotations", "a.b/c");
 *     if (dc_kube_patch_check(&p, err) != 0) return -1;
 *     request.body = p.ops;
 *
 * A failed `test` comes back as DC_KUBE_CONFLICT.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "decant/cleanup.h"
#include "decant/err.h"

struct dc_kube_patch {
    json_t *ops; /* array, owned; the body of the request        */
    bool failed; /* out of memory, or a value was NULL: see check */
};

struct dc_kube_patch dc_kube_patch(void);
void dc_kube_patch_done(struct dc_kube_patch *p);
/* DC_NO_MEMORY when anything before failed. */
int dc_kube_patch_check(const struct dc_kube_patch *p, struct dc_err *err);
/* The same, and *ret is the body of the request, now the caller's. */
int dc_kube_patch_take(struct dc_kube_patch *p, json_t **ret, struct dc_err *err);

/*
 * The path is given as its keys, unescaped, ended by NULL (RFC 6901 escaping is done here; "-"
 * as the last key of add appends to an array). value is stolen, on failure too; NULL marks the
 * patch as failed, except for remove, which takes none.
 */
void dc_kube_patch_op(struct dc_kube_patch *p, const char *op, json_t *value, ...)
    __attribute__((sentinel));
#define dc_kube_patch_test(p, value, ...) \
    dc_kube_patch_op((p), "test", (value), __VA_ARGS__, NULL)
#define dc_kube_patch_add(p, value, ...) \
    dc_kube_patch_op((p), "add", (value), __VA_ARGS__, NULL)
#define dc_kube_patch_replace(p, value, ...) \
    dc_kube_patch_op((p), "replace", (value), __VA_ARGS__, NULL)
#define dc_kube_patch_remove(p, ...) dc_kube_patch_op((p), "remove", NULL, __VA_ARGS__, NULL)

/*
 * Add `test` of metadata.uid, and of metadata.resourceVersion when version is true, as object
 * has.
 */
void dc_kube_patch_test_identity(struct dc_kube_patch *p, const json_t *object, bool version);

/*
 * The body of a request that writes the status of object as a whole, so that what status lacks goes. It holds
 * for object's UID only. status is borrowed. NULL: out of memory, or status is NULL.
 */
json_t *dc_kube_patch_whole_status(const json_t *object, json_t *status);

/*
 * Put a finalizer on object, or take off those that are named. The patch holds only while the UID and the
 * whole list of finalizers are as in object; where object has no list at all, its
 * resourceVersion must be the same instead. False when there is nothing to do (it is there
 * already, or none of them is), and the patch is untouched.
 */
bool dc_kube_patch_finalizer_add(struct dc_kube_patch *p, const json_t *object,
                                 const char *finalizer);
#define dc_kube_patch_finalizer_remove(p, object, ...) \
    dc_kube_patch_finalizers_remove((p), (object), (const char *const[]){__VA_ARGS__, NULL})
bool dc_kube_patch_finalizers_remove(struct dc_kube_patch *p, const json_t *object,
                                     const char *const *finalizers);
bool dc_kube_has_finalizer(const json_t *object, const char *finalizer);

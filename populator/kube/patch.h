// SPDX-License-Identifier: Apache-2.0
/*
 * kube/patch.h - builds JSON Patches (RFC 6902), with `test` operations as preconditions.
 *
 *     DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
 *     dc_kube_patch_test(&p, json_string(uid), "spec", "claimRef", "uid");
 *     dc_kube_patch_replace(&p, claim_ref, "spec", "claimRef");
 *     dc_kube_patch_add(&p, json_string("x"), "metadata", "annotations", "a.b/c");
 *     if (dc_kube_patch_check(&p, err) != 0) return -1;
 *     request.body = p.ops;
 *
 * A request whose `test` fails returns DC_KUBE_CONFLICT.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "decant/cleanup.h"
#include "decant/err.h"

struct dc_kube_patch {
    json_t *ops; /* The owned array of operations, which is the request body. */
    bool failed; /* A value was NULL or a path was invalid; see dc_kube_patch_check(). */
};

struct dc_kube_patch dc_kube_patch(void);
void dc_kube_patch_done(struct dc_kube_patch *p);
/* Fail with DC_INTERNAL if any operation could not be added. */
int dc_kube_patch_check(const struct dc_kube_patch *p, struct dc_err *err);
/* Like dc_kube_patch_check(), but also pass ownership of the request body to *ret. */
int dc_kube_patch_take(struct dc_kube_patch *p, json_t **ret, struct dc_err *err);

/*
 * Append an operation. The path is a NULL-terminated list of keys, which are escaped here (RFC
 * 6901); a final "-" appends to an array. `value` is consumed even on failure. A NULL value
 * marks the patch as failed, except for "remove".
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
 * Require that the UID, and if `version` is set also the resourceVersion, are the same as in
 * `object`.
 */
void dc_kube_patch_test_identity(struct dc_kube_patch *p, const json_t *object, bool version);

/*
 * Return a patch that replaces the object's entire status, provided that its UID is unchanged.
 * `status` is borrowed. Returns NULL if `status` is NULL or the object has no UID.
 */
json_t *dc_kube_patch_whole_status(const json_t *object, json_t *status);

/*
 * Append operations that add or remove finalizers. They require that the UID and the finalizer
 * list are the same as in `object`, or the resourceVersion if there is no list. Return false,
 * leaving the patch unchanged, if there is nothing to do.
 */
bool dc_kube_patch_finalizer_add(struct dc_kube_patch *p, const json_t *object,
                                 const char *finalizer);
#define dc_kube_patch_finalizer_remove(p, object, ...) \
    dc_kube_patch_finalizers_remove((p), (object), (const char *const[]){__VA_ARGS__, NULL})
bool dc_kube_patch_finalizers_remove(struct dc_kube_patch *p, const json_t *object,
                                     const char *const *finalizers);
bool dc_kube_has_finalizer(const json_t *object, const char *finalizer);

// SPDX-License-Identifier: Apache-2.0
/* kube/patch.c - builds JSON Patches. */
#include "kube/patch.h"

#include <stdarg.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/text/json.h"

#define POINTER_MAX_BYTES 4096 /* Annotation keys are at most 317 bytes long. */

struct dc_kube_patch dc_kube_patch(void)
{
    return (struct dc_kube_patch){.ops = json_array()};
}

void dc_kube_patch_done(struct dc_kube_patch *p)
{
    json_decref(p->ops);
    p->ops = NULL;
}

int dc_kube_patch_check(const struct dc_kube_patch *p, struct dc_err *err)
{
    if (p->failed)
        return dc_fail(err, DC_INTERNAL, 0,
                       "cannot build a JSON Patch: a path or a value is missing, too long or "
                       "not valid UTF-8");
    return 0;
}

int dc_kube_patch_take(struct dc_kube_patch *p, json_t **ret, struct dc_err *err)
{
    if (dc_kube_patch_check(p, err) != 0)
        return -1;
    *ret = dc_steal(p->ops);
    return 0;
}

static void add_key(struct dc_buf *b, const char *key)
{
    for (; *key; key++) {
        if (*key == '~' || *key == '/')
            dc_buf_adds(b, *key == '~' ? "~0" : "~1");
        else
            dc_buf_add(b, key, 1);
    }
}

void dc_kube_patch_op(struct dc_kube_patch *p, const char *op, json_t *value, ...)
{
    dc_autojson json_t *val = value;
    dc_autobuf struct dc_buf path = DC_BUF(POINTER_MAX_BYTES);
    va_list keys;

    va_start(keys, value);
    for (const char *key = va_arg(keys, const char *); key; key = va_arg(keys, const char *)) {
        dc_buf_adds(&path, "/");
        add_key(&path, key);
    }
    va_end(keys);

    p->failed |= path.failed || (!val && strcmp(op, "remove") != 0);
    if (!p->failed)
        p->failed = json_array_append_new(p->ops, json_pack("{ss ss sO*}", "op", op, "path",
                                                            path.data, "value", val)) != 0;
}

void dc_kube_patch_test_identity(struct dc_kube_patch *p, const json_t *object, bool version)
{
    dc_kube_patch_test(p, json_incref(dc_json_at(object, "metadata.uid")), "metadata", "uid");
    if (version)
        dc_kube_patch_test(p, json_incref(dc_json_at(object, "metadata.resourceVersion")),
                           "metadata", "resourceVersion");
}

json_t *dc_kube_patch_whole_status(const json_t *object, json_t *status)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();

    dc_kube_patch_test_identity(&p, object, false);
    dc_kube_patch_add(&p, json_incref(status), "status");
    return p.failed ? NULL : json_incref(p.ops);
}

/* Return the finalizer's index in metadata.finalizers, or -1. */
static int finalizer_index(const json_t *object, const char *finalizer)
{
    json_t *list = dc_json_at(object, "metadata.finalizers"), *item;
    size_t i;

    json_array_foreach (list, i, item) {
        if (json_is_string(item) && strcmp(json_string_value(item), finalizer) == 0)
            return (int)i;
    }
    return -1;
}

bool dc_kube_has_finalizer(const json_t *object, const char *finalizer)
{
    return finalizer_index(object, finalizer) >= 0;
}

bool dc_kube_patch_finalizer_add(struct dc_kube_patch *p, const json_t *object,
                                 const char *finalizer)
{
    json_t *list = dc_json_at(object, "metadata.finalizers");

    if (finalizer_index(object, finalizer) >= 0)
        return false;
    /*
     * JSON Patch can neither append to a missing list nor test that it is missing, so test the
     * resourceVersion in that case.
     */
    dc_kube_patch_test_identity(p, object, !json_is_array(list));
    if (json_is_array(list)) {
        dc_kube_patch_test(p, json_incref(list), "metadata", "finalizers");
        dc_kube_patch_add(p, json_string(finalizer), "metadata", "finalizers", "-");
    } else {
        dc_kube_patch_add(p, json_pack("[s]", finalizer), "metadata", "finalizers");
    }
    return true;
}

static bool is_one_of(const json_t *item, const char *const *names)
{
    while (*names && !(json_is_string(item) && strcmp(json_string_value(item), *names) == 0))
        names++;
    return *names != NULL;
}

static void remove_finalizer_at(struct dc_kube_patch *p, size_t at)
{
    dc_autofree char *index = dc_xasprintf("%zu", at);

    dc_kube_patch_remove(p, "metadata", "finalizers", index);
}

bool dc_kube_patch_finalizers_remove(struct dc_kube_patch *p, const json_t *object,
                                     const char *const *finalizers)
{
    json_t *list = dc_json_at(object, "metadata.finalizers");
    bool found = false;

    /* Go backwards, because each removal shifts the later indexes. */
    for (size_t i = json_array_size(list); i-- > 0;) {
        if (!is_one_of(json_array_get(list, i), finalizers))
            continue;
        if (!found) {
            dc_kube_patch_test_identity(p, object, false);
            dc_kube_patch_test(p, json_incref(list), "metadata", "finalizers");
        }
        found = true;
        remove_finalizer_at(p, i);
    }
    return found;
}

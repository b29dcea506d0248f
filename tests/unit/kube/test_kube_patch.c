// SPDX-License-Identifier: Apache-2.0
/* The JSON Patches that are sent to the API server. */
#include <stdlib.h>
#include <string.h>

#include "base/text/json.h"
#include "kube/patch.h"
#include "lib/test.h"

static void is_patch(const struct dc_kube_patch *p, const char *want)
{
    struct dc_err err = {0};
    assert_int_equal(dc_kube_patch_check(p, &err), 0);
    dc_autofree char *text = dc_json_text(p->ops);
    assert_string_equal(text, want);
}

static json_t *object_of(const char *metadata)
{
    json_t *j = json_pack("{s:o}", "metadata", json_loads(metadata, 0, NULL));
    assert_non_null(j);
    return j;
}

TEST(operations_are_serialised_as_a_json_patch)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();

    dc_kube_patch_test(&p, json_string("u"), "spec", "claimRef", "uid");
    dc_kube_patch_replace(&p, json_pack("{s:i}", "x", 1), "spec", "claimRef");
    dc_kube_patch_add(&p, json_string("v"), "metadata", "annotations", "a.b/c~d");
    dc_kube_patch_remove(&p, "status");
    dc_kube_patch_test(&p, json_null(), "spec");
    is_patch(&p,
             "[{\"op\":\"test\",\"path\":\"/spec/claimRef/uid\",\"value\":\"u\"},"
             "{\"op\":\"replace\",\"path\":\"/spec/claimRef\",\"value\":{\"x\":1}},"
             "{\"op\":\"add\",\"path\":\"/metadata/annotations/a.b~1c~0d\",\"value\":\"v\"},"
             "{\"op\":\"remove\",\"path\":\"/status\"},"
             "{\"op\":\"test\",\"path\":\"/spec\",\"value\":null}]");
}

TEST(a_missing_value_invalidates_the_whole_patch)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    struct dc_err err = {0};

    dc_kube_patch_test(&p, json_string("\xff"), "spec"); /* Invalid UTF-8 gives NULL. */
    dc_kube_patch_add(&p, json_string("x"), "spec");
    assert_int_equal(dc_kube_patch_check(&p, &err), -1);
    /* A patch must never be sent without its test. */
    assert_int_equal(json_array_size(p.ops), 0);
}

TEST(a_status_patch_replaces_the_whole_status)
{
    dc_autojson json_t *object = object_of("{\"uid\":\"u\",\"resourceVersion\":\"7\"}");
    dc_autojson json_t *status = json_object();
    DC_AUTO(dc_kube_patch_done)
    struct dc_kube_patch p = {.ops = dc_kube_patch_whole_status(object, status)};

    is_patch(&p, "[{\"op\":\"test\",\"path\":\"/metadata/uid\",\"value\":\"u\"},"
                 "{\"op\":\"add\",\"path\":\"/status\",\"value\":{}}]");
    assert_null(dc_kube_patch_whole_status(object, NULL));
}

TEST(a_finalizer_is_added_with_or_without_an_existing_list)
{
    dc_autojson json_t *some =
        object_of("{\"uid\":\"u\",\"resourceVersion\":\"7\",\"finalizers\":[\"a\"]}");
    dc_autojson json_t *none = object_of("{\"uid\":\"u\",\"resourceVersion\":\"7\"}");
    DC_AUTO(dc_kube_patch_done)
    struct dc_kube_patch p = dc_kube_patch(), q = dc_kube_patch(), r = dc_kube_patch();

    assert_true(dc_kube_patch_finalizer_add(&p, some, "f/g"));
    is_patch(&p, "[{\"op\":\"test\",\"path\":\"/metadata/uid\",\"value\":\"u\"},"
                 "{\"op\":\"test\",\"path\":\"/metadata/finalizers\",\"value\":[\"a\"]},"
                 "{\"op\":\"add\",\"path\":\"/metadata/finalizers/-\",\"value\":\"f/g\"}]");
    assert_true(dc_kube_patch_finalizer_add(&q, none, "f/g"));
    is_patch(&q, "[{\"op\":\"test\",\"path\":\"/metadata/uid\",\"value\":\"u\"},"
                 "{\"op\":\"test\",\"path\":\"/metadata/resourceVersion\",\"value\":\"7\"},"
                 "{\"op\":\"add\",\"path\":\"/metadata/finalizers\",\"value\":[\"f/g\"]}]");
    assert_false(dc_kube_patch_finalizer_add(&r, some, "a"));
    is_patch(&r, "[]");
    assert_true(dc_kube_has_finalizer(some, "a"));
    assert_false(dc_kube_has_finalizer(none, "a"));
}

TEST(removing_several_finalizers_adjusts_their_indexes)
{
    dc_autojson json_t *object =
        object_of("{\"uid\":\"u\",\"finalizers\":[\"a\",\"b\",\"c\"]}");
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch(), q = dc_kube_patch();
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch both = dc_kube_patch();

    assert_true(dc_kube_patch_finalizer_remove(&p, object, "b"));
    is_patch(
        &p, "[{\"op\":\"test\",\"path\":\"/metadata/uid\",\"value\":\"u\"},"
            "{\"op\":\"test\",\"path\":\"/metadata/finalizers\",\"value\":[\"a\",\"b\",\"c\"]},"
            "{\"op\":\"remove\",\"path\":\"/metadata/finalizers/1\"}]");
    assert_false(dc_kube_patch_finalizer_remove(&q, object, "x"));
    is_patch(&q, "[]");
    /* Each index refers to the list after the preceding removals. */
    assert_true(dc_kube_patch_finalizer_remove(&both, object, "a", "x", "c"));
    is_patch(
        &both,
        "[{\"op\":\"test\",\"path\":\"/metadata/uid\",\"value\":\"u\"},"
        "{\"op\":\"test\",\"path\":\"/metadata/finalizers\",\"value\":[\"a\",\"b\",\"c\"]},"
        "{\"op\":\"remove\",\"path\":\"/metadata/finalizers/2\"},"
        "{\"op\":\"remove\",\"path\":\"/metadata/finalizers/0\"}]");
}

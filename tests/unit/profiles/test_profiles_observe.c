// SPDX-License-Identifier: Apache-2.0
/* test_profiles_observe.c - what of a storage class, and of CDIConfig and CDI, is as it should be. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "profiles/observe.h"

#define META(name, uid) "\"metadata\":{\"name\":\"" name "\",\"uid\":\"" uid "\""
#define CLASS           "{" META("a", "u-1") "},\"provisioner\":\"csi.decant.dev\"}"
#define OWNED           ",\"ownerReferences\":[{\"kind\":\"StorageClass\",\"uid\":\"u-1\"}]}"
#define SNAPSHOTS(name, driver, notes) \
    "{" META(name, name) ",\"annotations\":{" notes "}},\"driver\":\"" driver "\"}"
#define DEFAULT "\"snapshot.storage.kubernetes.io/is-default-class\":\"true\""
#define OURS    ",\"labels\":{\"populator.cdi.kubevirt.io/managed-by\":\"decant-controller\"}}"

struct world {
    struct dc_kube_cache *cache[5];
    struct dc_profiles_caches caches;
    struct dc_profiles_observation seen;
};

static void begin_world(struct world *w)
{
    static const enum dc_kube_kind kinds[] = {DC_KUBE_STORAGECLASS, DC_KUBE_SNAPSHOTCLASS,
                                              DC_KUBE_STORAGEPROFILE, DC_KUBE_CDICONFIG,
                                              DC_KUBE_CDI};
    static const struct dc_kube_cache_events nobody;
    struct dc_err err = {0};

    *w = (struct world){0};
    for (size_t i = 0; i < DC_LEN(kinds); i++)
        assert_int_equal(dc_kube_cache_new(kinds[i], NULL, &nobody, &w->cache[i], &err), 0);
    w->caches = (struct dc_profiles_caches){w->cache[0], w->cache[1], w->cache[2], w->cache[3],
                                            w->cache[4]};
}

static void end_world(struct world *w)
{
    dc_profiles_observation_done(&w->seen);
    for (size_t i = 0; i < DC_LEN(w->cache); i++)
        dc_kube_cache_free(w->cache[i]);
}

/* Each time in a new version. */
static void put_object(struct dc_kube_cache *cache, const char *text, json_t *status)
{
    static unsigned version;
    dc_autojson json_t *object = json_loads(text, 0, NULL);
    struct dc_err err = {0};

    if (!object)
        fail_msg("not JSON: %s", text);
    if (status)
        (void)json_object_update(object, status);
    (void)json_object_set_new(json_object_get(object, "metadata"), "resourceVersion",
                              json_sprintf("%u", ++version));
    assert_int_equal(dc_kube_cache_put(cache, object, &err), 0);
}

static enum dc_profiles_action look(struct world *w, const char *class_name)
{
    dc_profiles_observation_done(&w->seen);
    dc_profiles_observe(&w->caches, class_name, NULL, "now", &w->seen);
    return dc_profiles_plan_next(&w->seen.observed);
}

static void one_class(void **state)
{
    struct world w;

    (void)state;
    begin_world(&w);
    assert_int_equal(look(&w, "a"), DC_PROFILES_REST); /* no such class */
    put_object(w.cache[0], CLASS, NULL);
    assert_int_equal(look(&w, "a"), DC_PROFILES_CREATE_PROFILE);
    put_object(w.cache[2], "{" META("a", "p") "}}", NULL);
    assert_int_equal(look(&w, "a"), DC_PROFILES_OWN_PROFILE);
    put_object(w.cache[2], "{" META("a", "p") OWNED "}", NULL);
    assert_int_equal(look(&w, "a"), DC_PROFILES_REPORT_PROFILE);
    dc_autojson json_t *status = json_pack("{sO}", "status", w.seen.wanted);
    put_object(w.cache[2], "{" META("a", "p") OWNED "}", status);
    assert_int_equal(look(&w, "a"), DC_PROFILES_REST);
    /* Snapshot classes of the driver: the default one, else the first by name. */
    put_object(w.cache[1], SNAPSHOTS("a", "other", DEFAULT), NULL);
    put_object(w.cache[1], SNAPSHOTS("c", "csi.decant.dev", ""), NULL);
    put_object(w.cache[1], SNAPSHOTS("b", "csi.decant.dev", ""), NULL);
    assert_int_equal(look(&w, "a"), DC_PROFILES_REPORT_PROFILE);
    assert_string_equal(dc_json_text_or_empty(w.seen.wanted, "snapshotClass"), "b");
    put_object(w.cache[1], SNAPSHOTS("d", "csi.decant.dev", DEFAULT), NULL);
    (void)look(&w, "a");
    assert_string_equal(dc_json_text_or_empty(w.seen.wanted, "snapshotClass"), "d");
    end_world(&w);
}

static void the_cluster(void **state)
{
    struct world w;

    (void)state;
    begin_world(&w);
    put_object(w.cache[0], CLASS, NULL);
    assert_int_equal(look(&w, ""), DC_PROFILES_CREATE_CONFIG);
    dc_autojson json_t *config = json_incref(w.seen.wanted);
    put_object(w.cache[3], "{" META("config", "c") "}}", config);
    assert_int_equal(look(&w, ""), DC_PROFILES_CREATE_CDI);
    put_object(w.cache[4], "{" META("cdi", "o") OURS ",\"spec\":{}}", NULL);
    assert_int_equal(look(&w, ""), DC_PROFILES_REPORT_CDI);
    dc_autojson json_t *status = json_pack("{sO}", "status", w.seen.wanted);
    put_object(w.cache[4], "{" META("cdi", "o") OURS ",\"spec\":{}}", status);
    assert_int_equal(look(&w, ""), DC_PROFILES_REST);
    /* Somebody brings another one: first it gets its effect, then ours goes. */
    put_object(w.cache[4], "{" META("own", "p") "},\"spec\":{\"config\":{\"logVerbosity\":3}}}",
               status);
    assert_int_equal(look(&w, ""), DC_PROFILES_UPDATE_CONFIG);
    assert_int_equal(dc_json_int(w.seen.wanted, "spec.logVerbosity"), 3);
    dc_autojson json_t *changed = json_incref(w.seen.wanted);
    put_object(w.cache[3], "{" META("config", "c") "}}", changed);
    assert_int_equal(look(&w, ""), DC_PROFILES_DELETE_CDI);
    assert_string_equal(dc_json_text_or_empty(w.seen.object, "metadata.name"), "cdi");
    end_world(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_class),
        cmocka_unit_test(the_cluster),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

// SPDX-License-Identifier: Apache-2.0
/* The cache's contents and notifications after each event and list. */
#include <stdlib.h>
#include <string.h>

#include <malloc.h>
#include <stdio.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "kube/cache.h"
#include "lib/test.h"

static char told[1024]; /* "+n/a.1 ~n/a.1>2 -n/a.2 " */

static bool twice; /* The next list contains a name twice. */

static void changed(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const json_t *some = now ? now : old;
    struct dc_kube_cache **cache = arg;
    size_t len = strlen(told);

    assert_int_equal(change, !old ? DC_KUBE_ADDED : now ? DC_KUBE_MODIFIED : DC_KUBE_DELETED);
    if (now && !twice)
        assert_ptr_equal(dc_kube_cache_get(*cache, dc_json_str(now, "metadata.namespace"),
                                           dc_json_str(now, "metadata.name")),
                         now);
    (void)snprintf(
        told + len, sizeof told - len, "%c%s/%s.%s%s%s ", "+~-"[change],
        dc_json_text_or_empty(some, "metadata.namespace"), dc_json_str(some, "metadata.name"),
        dc_json_str(old ? old : now, "metadata.resourceVersion"), old && now ? ">" : "",
        old && now ? dc_json_str(now, "metadata.resourceVersion") : "");
}

static void is_told(const char *want)
{
    assert_string_equal(told, want);
    told[0] = '\0';
}

static void trim(json_t *object)
{
    (void)json_object_del(object, "spec");
}

static struct dc_kube_cache *cache;

static int set_up(void **state)
{
    const struct dc_kube_cache_events events = {.changed = changed, .arg = &cache};

    (void)state;
    told[0] = '\0';
    cache = dc_kube_cache_new(DC_KUBE_PVC, trim, &events);
    return 0;
}

/* Creates a cache without notifications, which keeps all fields. */
static int set_up_quiet(void **state)
{
    const struct dc_kube_cache_events nobody = {0};

    (void)state;
    cache = dc_kube_cache_new(DC_KUBE_PV, NULL, &nobody);
    dc_kube_cache_pack(cache, 4);
    return 0;
}

static int set_up_packed(void **state)
{
    (void)set_up(state);
    dc_kube_cache_pack(cache, 4);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    dc_kube_cache_free(cache);
    return 0;
}

static json_t *object(const char *name, const char *uid, const char *version)
{
    return json_pack("{s:{s:s, s:s, s:s, s:s, s:[{}]}, s:{s:i}}", "metadata", "namespace", "n",
                     "name", name, "uid", uid, "resourceVersion", version, "managedFields",
                     "spec", "x", 1);
}

static void put(const char *name, const char *uid, const char *version)
{
    dc_autojson json_t *j = object(name, uid, version);
    struct dc_err err = {0};
    assert_int_equal(dc_kube_cache_put(cache, j, &err), 0);
}

static void drop(const char *name, const char *uid)
{
    dc_autojson json_t *j = object(name, uid, "99");
    struct dc_err err = {0};
    assert_int_equal(dc_kube_cache_drop(cache, j, &err), 0);
}

TEST_WITH(watch_events_add_update_and_remove_objects, set_up, tear_down)
{
    put("a", "u1", "1");
    is_told("+n/a.1 ");
    dc_autojson json_t *kept = json_incref(dc_kube_cache_get(cache, "n", "a"));
    assert_ptr_equal(dc_kube_cache_by_uid(cache, "u1"), kept);
    assert_null(dc_json_at(kept, "metadata.managedFields"));
    assert_null(dc_json_at(kept, "spec"));
    assert_string_equal(dc_json_str(kept, "kind"), "PersistentVolumeClaim");
    assert_string_equal(dc_json_str(kept, "apiVersion"), "v1");

    put("a", "u1", "1");
    is_told(""); /* A watch may repeat an event. */
    put("a", "u1", "2");
    is_told("~n/a.1>2 ");
    put("a", "u1", "1");
    is_told(""); /* A newer list has already shown this. */
    assert_string_equal(dc_json_str(kept, "metadata.resourceVersion"), "1"); /* a snapshot */
    put("a", "u2", "3");
    is_told("-n/a.2 +n/a.3 ");
    assert_null(dc_kube_cache_by_uid(cache, "u1"));
    drop("a", "u1"); /* A late event: the name belongs to a new object. */
    drop("zz", "u9");
    is_told("");
    drop("a", "u2");
    is_told("-n/a.3 ");
    assert_int_equal(dc_kube_cache_count(cache), 0);
    assert_null(dc_kube_cache_by_uid(cache, "u2"));
}
ADD_TEST(cmocka_unit_test_setup_teardown(watch_events_add_update_and_remove_objects,
                                         set_up_packed, tear_down));

static void page(json_t *items)
{
    dc_autojson json_t *owned = items;
    struct dc_err err = {0};
    assert_int_equal(dc_kube_cache_list_page(cache, owned, &err), 0);
}

TEST_WITH(a_list_replaces_the_content_when_it_is_committed, set_up, tear_down)
{
    size_t n = 0;

    put("same", "u1", "1");
    put("newer", "u2", "2");
    put("gone", "u3", "3");
    put("again", "u4", "4");
    dc_autojson json_t *same = json_incref(dc_kube_cache_get(cache, "n", "same"));
    told[0] = '\0';

    dc_kube_cache_list_begin(cache);
    page(json_pack("[o]", object("forgotten", "u0", "0")));
    dc_kube_cache_list_begin(cache);
    page(json_pack("[o, o]", object("same", "u1", "1"), object("newer", "u2", "8")));
    page(json_pack("[o, o]", object("again", "u5", "9"), object("new", "u6", "7")));
    is_told("");
    assert_int_equal(dc_kube_cache_count(cache), 4); /* still the old state */
    assert_non_null(dc_kube_cache_get(cache, "n", "gone"));

    dc_kube_cache_list_commit(cache);
    is_told("-n/gone.3 -n/again.4 ~n/newer.2>8 +n/again.9 +n/new.7 ");
    assert_true(json_equal(dc_kube_cache_get(cache, "n", "same"), same));
    assert_null(dc_kube_cache_by_uid(cache, "u4"));
    for (void *it = dc_kube_cache_first(cache); it; it = dc_kube_cache_next(cache, it), n++)
        assert_non_null(dc_json_str(dc_kube_cache_object(it), "kind"));
    assert_int_equal(n, 4);
}
ADD_TEST(cmocka_unit_test_setup_teardown(a_list_replaces_the_content_when_it_is_committed,
                                         set_up_packed, tear_down));

static void change(const char *name, const char *uid, const char *version, bool deleted)
{
    dc_autojson json_t *j = object(name, uid, version);
    struct dc_err err = {0};
    assert_int_equal(dc_kube_cache_list_change(cache, j, deleted, &err), 0);
}

/* Events come before and after the pages that have their objects. */
TEST_WITH(changes_during_a_list_are_not_lost, set_up_packed, tear_down)
{
    put("old", "u0", "1");
    is_told("+n/old.1 ");
    dc_kube_cache_list_begin(cache);
    page(json_pack("[o, o]", object("old", "u0", "1"), object("a", "u1", "2")));
    change("old", "u0", "10", true);
    change("a", "u1", "11", true);
    change("b", "u2", "12", false);
    change("c", "u3", "13", true);
    change("c", "u4", "14", false);
    page(json_pack("[o, o]", object("b", "u2", "3"), object("c", "u3", "4")));
    is_told("");
    dc_kube_cache_list_commit(cache);
    is_told("-n/old.1 +n/b.12 +n/c.14 ");
}

TEST_WITH(published_pages_of_an_unfinished_list_are_visible, set_up_packed, tear_down)
{
    dc_kube_cache_list_begin(cache);
    page(json_pack("[o, o]", object("a", "u1", "1"), object("b", "u2", "2")));
    dc_kube_cache_list_publish(cache);
    is_told("+n/a.1 +n/b.2 ");
    dc_kube_cache_list_begin(cache); /* The previous list has failed. */
    page(json_pack("[o, o]", object("b", "u3", "3"), object("c", "u4", "9")));
    dc_kube_cache_list_publish(cache);
    is_told("-n/b.2 +n/b.3 +n/c.9 ");
    change("c", "u4", "8", false); /* The page was newer than this event. */
    change("c", "u4", "9", false);
    dc_kube_cache_list_commit(cache);
    is_told("-n/a.1 ");
}

TEST_WITH(an_iteration_can_be_paused_and_resumed, set_up, tear_down)
{
    put("a", "u1", "1");
    put("b", "u2", "2");
    void *second = dc_kube_cache_next(cache, dc_kube_cache_first(cache));
    assert_true(dc_kube_cache_is_in_namespace(second, "n"));
    assert_false(dc_kube_cache_is_in_namespace(second, "") ||
                 dc_kube_cache_is_in_namespace(second, "n/b"));
    assert_ptr_equal(dc_kube_cache_resume(cache, dc_kube_cache_pause(second)), second);

    void *paused = dc_kube_cache_pause(second);
    put("b", "u2", "3");
    assert_ptr_equal(dc_kube_cache_resume(cache, paused), dc_kube_cache_first(cache));
}

TEST_WITH(invalidated_versions_are_replaced_by_the_next_list, set_up, tear_down)
{
    put("a", "u1", "5");
    put("b", "u2", "9");
    dc_kube_cache_list_begin(cache);
    dc_kube_cache_invalidate_versions(cache);
    page(json_pack("[o, o]", object("a", "u1", "5"), object("b", "u2", "3")));
    told[0] = '\0';
    dc_kube_cache_list_commit(cache);
    is_told("~n/a.5>5 ~n/b.9>3 ");
    dc_kube_cache_list_begin(cache);
    page(json_pack("[o, o]", object("a", "u1", "5"), object("b", "u2", "3")));
    dc_kube_cache_list_commit(cache);
    is_told("");
}

TEST_WITH(objects_without_name_or_uid_are_rejected, set_up, tear_down)
{
    dc_autojson json_t *no_uid = json_pack("{s:{s:s}}", "metadata", "name", "a");
    dc_autojson json_t *no_name = json_pack("{s:{s:s}}", "metadata", "uid", "u");
    dc_autojson json_t *items = json_pack("[o, O]", object("a", "u", "1"), no_name);
    struct dc_err err = {0};

    assert_int_equal(dc_kube_cache_put(cache, no_uid, &err), -1);
    assert_int_equal(err.kind, DC_CORRUPT);
    dc_err_clear(&err);
    assert_int_equal(dc_kube_cache_drop(cache, no_name, &err), -1);
    dc_err_clear(&err);
    dc_kube_cache_list_begin(cache);
    assert_int_equal(dc_kube_cache_list_page(cache, items, &err), -1);
    assert_non_null(strstr(err.msg, "item 1 of a list"));
    assert_int_equal(dc_kube_cache_count(cache), 0);
    is_told("");
}
ADD_TEST(cmocka_unit_test_setup_teardown(objects_without_name_or_uid_are_rejected,
                                         set_up_packed, tear_down));

/* Parsed trees are evicted, but their contents and any references to them stay valid. */
TEST_WITH(packed_objects_are_parsed_again_unchanged, set_up_packed, tear_down)
{
    char name[16], uid[16];
    uint64_t number;

    for (int i = 0; i < 100; i++) {
        (void)snprintf(name, sizeof name, "a%d", i);
        (void)snprintf(uid, sizeof uid, "u%d", i);
        put(name, uid, "1");
        told[0] = '\0';
    }
    dc_autojson json_t *kept = json_incref(dc_kube_cache_get(cache, "n", "a7"));
    for (int i = 0; i < 100; i++) {
        (void)snprintf(name, sizeof name, "a%d", i);
        (void)snprintf(uid, sizeof uid, "u%d", i);
        const json_t *found = dc_kube_cache_get(cache, "n", name);
        assert_string_equal(dc_json_str(found, "metadata.uid"), uid);
        assert_string_equal(dc_json_str(found, "kind"), "PersistentVolumeClaim");
        assert_ptr_equal(dc_kube_cache_by_uid(cache, uid), found);
        if (i % 2)
            drop(name, uid);
        else if (i % 3 == 0)
            put(name, uid, "2");
    }
    assert_string_equal(dc_json_str(kept, "metadata.name"), "a7");
    assert_int_equal(dc_kube_cache_count(cache), 50);
    for (void *it = dc_kube_cache_first(cache); it; it = dc_kube_cache_next(cache, it)) {
        (void)snprintf(name, sizeof name, "%s",
                       dc_json_str(dc_kube_cache_object(it), "metadata.name"));
        assert_true(dc_parse_u64(name + 1, &number));
        assert_string_equal(dc_json_str(dc_kube_cache_object(it), "metadata.resourceVersion"),
                            number % 3 ? "1" : "2");
    }
}

/* A PV as csi-provisioner creates it. */
#define VOLUME                                                                           \
    "{\"metadata\":{\"name\":\"pvc-7c9d0a9e-3f6c-4b1e-9a55-%012d\",\"uid\":\"%d\","      \
    "\"resourceVersion\":\"814253\",\"creationTimestamp\":\"2026-01-01T00:00:00Z\","     \
    "\"annotations\":{\"pv.kubernetes.io/provisioned-by\":\"rbd.csi.ceph.com\"},"        \
    "\"finalizers\":[\"kubernetes.io/pv-protection\"],\"managedFields\":[{},{},{},{}]}," \
    "\"spec\":{\"capacity\":{\"storage\":\"10Gi\"},\"accessModes\":[\"ReadWriteOnce\"]," \
    "\"csi\":{\"driver\":\"rbd.csi.ceph.com\",\"volumeHandle\":\"0001-0024-b9127830\","  \
    "\"fsType\":\"ext4\",\"volumeAttributes\":{\"clusterID\":\"b9127830-b0cc-4e34\","    \
    "\"imageName\":\"csi-vol-82b8ba4f\",\"pool\":\"replicated\"}},\"claimRef\":{"        \
    "\"kind\":\"PersistentVolumeClaim\",\"namespace\":\"shop\",\"name\":\"data-db-0\","  \
    "\"uid\":\"7c9d0a9e-3f6c-4b1e-9a55-0d1bd6f1ed01\",\"resourceVersion\":\"814211\"},"  \
    "\"persistentVolumeReclaimPolicy\":\"Delete\",\"storageClassName\":\"fast\","        \
    "\"volumeMode\":\"Filesystem\"},\"status\":{\"phase\":\"Bound\"}}"

/* None of the objects is read. */
TEST_WITH(a_packed_object_needs_little_memory, set_up_quiet, tear_down)
{
    enum { MANY = 2000, MOST = 1536 };
    struct dc_err err = {0};

    size_t before = mallinfo2().uordblks;
    for (int i = 0; i < MANY; i++) {
        dc_autofree char *text = dc_asprintf(VOLUME, i, i);
        dc_autojson json_t *object = json_loads(text, 0, NULL);
        assert_non_null(object);
        assert_int_equal(dc_kube_cache_put(cache, object, &err), 0);
    }
    size_t each = (mallinfo2().uordblks - before) / MANY; /* 0 under a sanitizer */
    print_message("%zu bytes a volume\n", each);
    assert_in_range(each, 0, MOST);
}

TEST_WITH(a_name_listed_twice_is_stored_once, set_up, tear_down)
{
    dc_kube_cache_list_begin(cache);
    page(json_pack("[o, o, o]", object("a", "u1", "1"), object("a", "u1", "2"),
                   object("b", "u2", "1")));
    twice = true;
    dc_kube_cache_list_commit(cache);
    twice = false;
    is_told("+n/a.1 ~n/a.1>2 +n/b.1 ");
    assert_int_equal(dc_kube_cache_count(cache), 2);
}
ADD_TEST(cmocka_unit_test_setup_teardown(a_name_listed_twice_is_stored_once, set_up_packed,
                                         tear_down));

static void put_version(const char *uid, const char *version, bool deleted)
{
    dc_autojson json_t *object = json_pack("{s{ss ss ss ss}}", "metadata", "namespace", "n",
                                           "name", "a", "uid", uid, "resourceVersion", version);
    struct dc_err err = {0};

    assert_int_equal((deleted ? dc_kube_cache_drop : dc_kube_cache_put)(cache, object, &err),
                     0);
}

/*
 * Responses have shown a deletion and a new object. Then the watch delivers the earlier events.
 */
TEST_WITH(a_late_watch_does_not_bring_back_deleted_objects, set_up, tear_down)
{
    put_version("first", "1", false);
    assert_true(dc_kube_cache_mark_deleted(cache, "first"));
    assert_false(dc_kube_cache_mark_deleted(cache, "unknown"));
    put_version("first", "2", false);
    is_told("+n/a.1 -n/a.1 ");
    put_version("third", "6", false);
    put_version("first", "3", true);
    put_version("second", "4", false);
    put_version("second", "5", true);
    put_version("third", "6", false);
    is_told("+n/a.6 ");
}

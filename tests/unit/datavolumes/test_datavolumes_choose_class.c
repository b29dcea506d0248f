// SPDX-License-Identifier: Apache-2.0
/* test_datavolumes_choose_class.c - which class a claim gets, and what its StorageProfile and CDIConfig make of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "datavolumes/objects.h"

#define VIRT    "\"storageclass.kubevirt.io/is-default-virt-class\":\"true\""
#define DEFAULT "\"storageclass.kubernetes.io/is-default-class\":\"true\""
#define CLASS(name, year, notes, provisioner)                                                 \
    "{\"metadata\":{\"name\":\"" name "\",\"uid\":\"" name "\",\"creationTimestamp\":\"" year \
    "-01-01T00:00:00Z\",\"annotations\":{" notes "}},\"provisioner\":\"" provisioner "\"}"

struct world {
    struct dc_kube_cache *cache[3];
    struct dc_dv_class_caches caches;
};

static void begin_world(struct world *w)
{
    static const enum dc_kube_kind kinds[] = {DC_KUBE_STORAGECLASS, DC_KUBE_STORAGEPROFILE,
                                              DC_KUBE_CDICONFIG};
    static const struct dc_kube_cache_events nobody;
    struct dc_err err = {0};

    for (size_t i = 0; i < DC_LEN(kinds); i++)
        assert_int_equal(dc_kube_cache_new(kinds[i], NULL, &nobody, &w->cache[i], &err), 0);
    w->caches = (struct dc_dv_class_caches){w->cache[0], w->cache[1], w->cache[2]};
}

static void end_world(struct world *w)
{
    for (size_t i = 0; i < DC_LEN(w->cache); i++)
        dc_kube_cache_free(w->cache[i]);
}

static json_t *parse(const char *text)
{
    json_t *j = json_loads(text, 0, NULL);

    if (!j)
        fail_msg("not JSON: %s", text);
    return j;
}

static void put_object(struct dc_kube_cache *cache, const char *text)
{
    dc_autojson json_t *object = parse(text);
    struct dc_err err = {0};

    assert_int_equal(dc_kube_cache_put(cache, object, &err), 0);
}

/* class_name is written into the claim; the class is the one that it gets from Kubernetes without. */
static void classes(void **state)
{
    static const struct {
        const char *spec, *class_name, *class;
    } rows[] = {
        {"{\"storage\":{}}", "virt", "virt"},
        {"{\"storage\":{\"storageClassName\":\"plain\"}}", "", "plain"},
        {"{\"storage\":{\"storageClassName\":\"none\"}}", "", ""},
        {"{\"pvc\":{}}", "", "new-a"},
        {"{\"pvc\":{\"storageClassName\":\"plain\"}}", "", "plain"},
    };
    struct world w;

    (void)state;
    begin_world(&w);
    put_object(w.cache[0], CLASS("new-b", "2026", DEFAULT, "p"));
    put_object(w.cache[0], CLASS("new-a", "2026", DEFAULT, "p"));
    put_object(w.cache[0], CLASS("old", "2025", DEFAULT, "p"));
    put_object(w.cache[0], CLASS("plain", "2027", "", "p"));
    put_object(w.cache[0], CLASS("virt", "2024", VIRT, "p"));
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *dv = json_pack("{so}", "spec", parse(rows[i].spec));
        struct dc_dv_defaults d = {0};

        d.storage = dc_dv_choose_storage(&w.caches, dv);
        assert_string_equal(d.storage.class_name, rows[i].class_name);
        assert_string_equal(dc_json_text_or_empty(d.storage.class, "metadata.name"),
                            rows[i].class);
    }
    end_world(&w);
}

/* Of a class of Ceph, which prefers Block and ReadWriteMany. */
static void claims(void **state)
{
    static const struct {
        const char *storage, *content;
        struct dc_dv_defaults of; /* what is cloned */
        const char *mode, *access, *size;
    } rows[] = {
        {"", "", {.bytes = 0}, "Block", "ReadWriteMany", "\"90Mi\""},
        {"\"volumeMode\":\"FromStorageProfile\",",
         "",
         {.bytes = 0},
         "Block",
         "ReadWriteMany",
         "\"90Mi\""},
        {"\"volumeMode\":\"Filesystem\",",
         "",
         {.bytes = 0},
         "Filesystem",
         "ReadWriteOnce",
         "\"113Mi\""},
        {"\"accessModes\":[\"ReadWriteOnce\"],",
         "",
         {.bytes = 0},
         "Block",
         "ReadWriteOnce",
         "\"90Mi\""},
        {"\"accessModes\":[\"ReadWriteOncePod\"],",
         "",
         {.bytes = 0},
         "Block",
         "ReadWriteOncePod",
         "\"90Mi\""},
        {"", "archive", {.bytes = 0}, "Filesystem", "ReadWriteOnce", "\"113Mi\""},
        {"", "", {.files = true}, "Filesystem", "ReadWriteOnce", "\"113Mi\""},
    };
    struct world w;

    (void)state;
    begin_world(&w);
    put_object(w.cache[0], CLASS("ceph", "2026", DEFAULT, "rbd.csi.ceph.com"));
    put_object(w.cache[2], "{\"metadata\":{\"name\":\"config\",\"uid\":\"c\"},\"status\":{"
                           "\"filesystemOverhead\":{\"storageClass\":{\"ceph\":\"0.25\"}}}}");
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_dv_defaults d = rows[i].of;
        char text[512];

        (void)snprintf(text, sizeof text,
                       "{\"metadata\":{\"name\":\"d\",\"namespace\":\"n\",\"uid\":\"u\"},"
                       "\"spec\":{\"contentType\":\"%s\",\"source\":{\"blank\":{}},"
                       "\"storage\":{%s\"resources\":{\"requests\":{\"storage\":\"90Mi\"}}}}}",
                       rows[i].content, rows[i].storage);
        dc_autojson json_t *dv = parse(text);
        dc_autojson json_t *size = json_loads(rows[i].size, JSON_DECODE_ANY, NULL);
        d.storage = dc_dv_choose_storage(&w.caches, dv);
        dc_autojson json_t *made = dc_dv_claim_make(dv, &d);
        const json_t *spec = json_object_get(made, "spec");
        const json_t *access = json_array_get(json_object_get(spec, "accessModes"), 0);
        assert_string_equal(dc_json_text_or_empty(spec, "volumeMode"), rows[i].mode);
        assert_string_equal(json_string_value(access), rows[i].access);
        assert_true(json_equal(dc_json_at(spec, "resources.requests.storage"), size));
    }
    end_world(&w);
}

/* A claim is at least as large as the smallest volume of the driver. */
static void smallest_volume(void **state)
{
    dc_autojson json_t *dv =
        parse("{\"metadata\":{\"name\":\"d\",\"namespace\":\"n\",\"uid\":\"u\"},\"spec\":{"
              "\"source\":{\"blank\":{}},\"storage\":{\"resources\":{\"requests\":{\"storage\":"
              "\"90Mi\"}}}}}");
    struct world w;

    (void)state;
    begin_world(&w);
    put_object(w.cache[0], CLASS("a", "2026", DEFAULT, "hspc.csi.hitachi.com"));
    struct dc_dv_defaults d = {0};
    d.storage = dc_dv_choose_storage(&w.caches, dv);
    dc_autojson json_t *made = dc_dv_claim_make(dv, &d);
    assert_string_equal(dc_json_text_or_empty(made, "spec.resources.requests.storage"),
                        "1024Mi");
    end_world(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(classes),
        cmocka_unit_test(claims),
        cmocka_unit_test(smallest_volume),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

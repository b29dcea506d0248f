// SPDX-License-Identifier: Apache-2.0
/*
 * test_datavolumes_choose_class.c - which StorageClass a PVC gets, and what its StorageProfile
 * and the CDIConfig add.
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "datavolumes/objects.h"
#include "lib/test.h"
#include "lib/view_fixture.h"

#define VIRT    "\"storageclass.kubevirt.io/is-default-virt-class\":\"true\""
#define DEFAULT "\"storageclass.kubernetes.io/is-default-class\":\"true\""
#define CLASS(name, year, notes, provisioner)                                                 \
    "{\"metadata\":{\"name\":\"" name "\",\"uid\":\"" name "\",\"creationTimestamp\":\"" year \
    "-01-01T00:00:00Z\",\"annotations\":{" notes "}},\"provisioner\":\"" provisioner "\"}"

static json_t *parse(const char *text)
{
    json_t *j = json_loads(text, 0, NULL);

    if (!j)
        fail_msg("not JSON: %s", text);
    return j;
}

/*
 * `class_name` is written into the PVC. The class is the one that Kubernetes would otherwise
 * choose.
 */
TEST(the_storage_class_is_explicit_or_a_default)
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
    struct dc_view *v = view_begin();

    view_put(v, DC_KUBE_STORAGECLASS, parse(CLASS("new-b", "2026", DEFAULT, "p")));
    view_put(v, DC_KUBE_STORAGECLASS, parse(CLASS("new-a", "2026", DEFAULT, "p")));
    view_put(v, DC_KUBE_STORAGECLASS, parse(CLASS("old", "2025", DEFAULT, "p")));
    view_put(v, DC_KUBE_STORAGECLASS, parse(CLASS("plain", "2027", "", "p")));
    view_put(v, DC_KUBE_STORAGECLASS, parse(CLASS("virt", "2024", VIRT, "p")));
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *dv = json_pack("{so}", "spec", parse(rows[i].spec));
        struct dc_dv_defaults d = {0};

        d.storage = dc_dv_choose_storage(v, dv);
        assert_string_equal(d.storage.class_name, rows[i].class_name);
        assert_string_equal(dc_json_text_or_empty(d.storage.class, "metadata.name"),
                            rows[i].class);
    }
    view_end(v);
}

static const struct {
    const char *name;
    const char *storage, *content;
    struct dc_dv_defaults of; /* The source of a clone. */
    const char *mode, *access, *size;
} modes[] = {
    {"no modes", "", "", {.bytes = 0}, "Block", "ReadWriteMany", "\"90Mi\""},
    {"FromStorageProfile",
     "\"volumeMode\":\"FromStorageProfile\",",
     "",
     {.bytes = 0},
     "Block",
     "ReadWriteMany",
     "\"90Mi\""},
    {"Filesystem mode",
     "\"volumeMode\":\"Filesystem\",",
     "",
     {.bytes = 0},
     "Filesystem",
     "ReadWriteOnce",
     "\"113Mi\""},
    {"a supported access mode",
     "\"accessModes\":[\"ReadWriteOnce\"],",
     "",
     {.bytes = 0},
     "Block",
     "ReadWriteOnce",
     "\"90Mi\""},
    {"an access mode that the profile lacks",
     "\"accessModes\":[\"ReadWriteOncePod\"],",
     "",
     {.bytes = 0},
     "Block",
     "ReadWriteOncePod",
     "\"90Mi\""},
    {"an archive", "", "archive", {.bytes = 0}, "Filesystem", "ReadWriteOnce", "\"113Mi\""},
    {"a clone of files", "", "", {.files = true}, "Filesystem", "ReadWriteOnce", "\"113Mi\""},
    {"FromStorageProfile overrides the source's mode",
     "\"volumeMode\":\"FromStorageProfile\",",
     "",
     {.files = true},
     "Block",
     "ReadWriteMany",
     "\"90Mi\""},
};

/* The StorageClass is Ceph's, which prefers Block and ReadWriteMany. */
TEST(the_pvc_gets_its_modes_from_the_storage_profile)
{
    struct dc_view *v = view_begin();

    view_put(v, DC_KUBE_STORAGECLASS,
             parse(CLASS("ceph", "2026", DEFAULT, "rbd.csi.ceph.com")));
    view_put(v, DC_KUBE_CDICONFIG,
             parse("{\"metadata\":{\"name\":\"config\",\"uid\":\"c\"},\"status\":{"
                   "\"filesystemOverhead\":{\"storageClass\":{\"ceph\":\"0.25\"}}}}"));
    for (size_t i = 0; i < DC_LEN(modes); i++) {
        struct dc_dv_defaults d = modes[i].of;
        char text[512];

        print_message("%s\n", modes[i].name);
        (void)snprintf(text, sizeof text,
                       "{\"metadata\":{\"name\":\"d\",\"namespace\":\"n\",\"uid\":\"u\"},"
                       "\"spec\":{\"contentType\":\"%s\",\"source\":{\"blank\":{}},"
                       "\"storage\":{%s\"resources\":{\"requests\":{\"storage\":\"90Mi\"}}}}}",
                       modes[i].content, modes[i].storage);
        dc_autojson json_t *dv = parse(text);
        dc_autojson json_t *size = json_loads(modes[i].size, JSON_DECODE_ANY, NULL);
        d.storage = dc_dv_choose_storage(v, dv);
        dc_autojson json_t *made = dc_dv_claim_make(dv, &d);
        const json_t *spec = json_object_get(made, "spec");
        const json_t *access = json_array_get(json_object_get(spec, "accessModes"), 0);
        assert_string_equal(dc_json_text_or_empty(spec, "volumeMode"), modes[i].mode);
        assert_string_equal(json_string_value(access), modes[i].access);
        assert_true(json_equal(dc_json_at(spec, "resources.requests.storage"), size));
    }
    view_end(v);
}

TEST(the_pvc_is_at_least_as_large_as_the_drivers_minimum)
{
    dc_autojson json_t *dv =
        parse("{\"metadata\":{\"name\":\"d\",\"namespace\":\"n\",\"uid\":\"u\"},\"spec\":{"
              "\"source\":{\"blank\":{}},\"storage\":{\"resources\":{\"requests\":{\"storage\":"
              "\"90Mi\"}}}}}");
    struct dc_view *v = view_begin();

    view_put(v, DC_KUBE_STORAGECLASS,
             parse(CLASS("a", "2026", DEFAULT, "hspc.csi.hitachi.com")));
    struct dc_dv_defaults d = {0};
    d.storage = dc_dv_choose_storage(v, dv);
    dc_autojson json_t *made = dc_dv_claim_make(dv, &d);
    assert_string_equal(dc_json_text_or_empty(made, "spec.resources.requests.storage"),
                        "1024Mi");
    view_end(v);
}

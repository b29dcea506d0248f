// SPDX-License-Identifier: Apache-2.0
/* unit/registry/test_registry_manifest.c - which manifest of an index, and what is refused by name. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "registry/manifest.h"

#define HEX              "123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define FOR(n, platform) "{\"digest\":\"sha256:" n HEX "\",\"platform\":{" platform "}}"
#define AMD              FOR("1", "\"os\":\"linux\",\"architecture\":\"amd64\"")
#define ARM              FOR("2", "\"os\":\"linux\",\"architecture\":\"arm\",\"variant\":\"v7\"")
#define ARM64            FOR("3", "\"architecture\":\"arm64\"")
#define SIGNATURE        FOR("4", "\"os\":\"unknown\",\"architecture\":\"unknown\"")
#define X86              FOR("6", "\"os\":\"linux\",\"architecture\":\"x86_64\"")
#define AMD_V3           FOR("7", "\"architecture\":\"amd64\",\"variant\":\"v3\"")
#define AMD_ZSTD                                                                    \
    FOR("8", "\"architecture\":\"amd64\"},\"annotations\":{\"io.github.containers." \
             "compression.zstd\":\"true\"")
#define UNNAMED "{\"digest\":\"sha256:5" HEX "\"}"

static json_t *parse(const char *text)
{
    struct dc_err err = {0};
    json_t *j = NULL;

    if (dc_json_parse(text, strlen(text), &j, &err) != 0)
        fail_msg("%s: %s", text, err.msg);
    return j;
}

TEST(index_entry_is_chosen_by_platform)
{
    static const struct {
        const char *name;
        const char *manifests, *platform;
        char want; /* first digit of the digest; 0: refused */
        const char *text;
    } rows[] = {
        {"a signature and another platform come first", SIGNATURE "," ARM "," AMD,
         "linux/amd64", '1', NULL},
        {"arm64 is not arm", AMD "," ARM "," ARM64, "linux/arm64", '3', NULL},
        {"any variant", AMD "," ARM, "linux/arm", '2', NULL},
        {"the requested variant", AMD "," ARM, "linux/arm/v7", '2', NULL},
        {"the platform is missing", AMD "," ARM "," SIGNATURE, "linux/arm64", 0,
         "for: linux/amd64, linux/arm/v7; choose"},
        {"another variant", ARM, "linux/arm/v6", 0, "linux/arm/v7"},
        {"the only entry has no platform", UNNAMED, "linux/amd64", '5', NULL},
        {"an entry without a platform, and a signature", UNNAMED "," SIGNATURE, "linux/amd64",
         '5', NULL},
        {"an entry without a platform, and another platform", UNNAMED "," ARM, "linux/amd64", 0,
         "unnamed, linux/arm/v7"},
        {"x86_64 means amd64", X86, "linux/amd64", '6', NULL},
        {"aarch64 means arm64", AMD "," ARM64, "linux/aarch64", '3', NULL},
        {"duplicates, a variant and a zstd copy", AMD "," AMD "," AMD_V3 "," AMD_ZSTD,
         "linux/amd64", '1', NULL},
        {"two entries match", AMD "," ARM "," X86, "linux/amd64", '1', "several"},
        {"two entries have no platform", UNNAMED "," FOR("6", ""), "linux/amd64", '5',
         "several"},
        {"an empty index", "", "linux/amd64", 0, "for: none"},
        {"an unsupported digest",
         "{\"digest\":\"md5:1\",\"platform\":{\"architecture\":\"amd64\"}}", "linux/amd64", 0,
         "md5:1"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char text[2048];
        struct dc_oci_choices got = {0};
        struct dc_err err = {0};

        print_message("%s\n", rows[i].name);
        (void)snprintf(text, sizeof text, "{\"manifests\":[%s]}", rows[i].manifests);
        json_t *index = parse(text);
        int rc = dc_oci_choose_by_platform(index, rows[i].platform, &got, &err);
        json_decref(index);
        if (rc != (rows[i].want ? 0 : -1))
            fail_msg("%s: %s", rows[i].name, err.msg);
        assert_int_equal(got.n, !rows[i].want ? 0 : rows[i].text ? 2 : 1);
        if (rows[i].want)
            assert_int_equal(got.item[0].digest[strlen("sha256:")], rows[i].want);
        else if (!strstr(err.msg, rows[i].text))
            fail_msg("%s: %s", rows[i].name, err.msg);
    }
}

TEST(image_is_chosen_by_its_disk_name)
{
    const struct dc_oci_choices choices = {.item = {{"sha256:1", "a.raw"},
                                                    {"sha256:2", "b.raw"},
                                                    {"sha256:3", ""},
                                                    {"sha256:4", "a.raw"}},
                                           .n = 4};
    static const char *const refused[] = {"", "a.raw", "c.raw"};
    struct dc_err err = {0};
    size_t at = 9;

    assert_int_equal(dc_oci_choose_by_disk_name(&choices, "b.raw", &at, &err), 0);
    assert_int_equal(at, 1);
    for (size_t i = 0; i < DC_LEN(refused); i++) {
        dc_err_clear(&err);
        assert_int_equal(dc_oci_choose_by_disk_name(&choices, refused[i], &at, &err), -1);
        assert_non_null(strstr(err.msg, "@sha256:1, b.raw, @sha256:3, @sha256:4"));
    }
}

TEST(disk_is_chosen_among_an_artifacts_layers)
{
    static const struct {
        const char *first, *second, *wanted, *refused; /* NULL: the second is chosen */
    } rows[] = {
        {"d.raw.sha256", "d.raw", "", NULL},
        {"README.md", "rootdisk", "", NULL},
        {"a.raw", "b.raw", "b.raw", NULL},
        {"rootdisk", "b.raw", "", "several disks"},
        {"a.raw", "a.raw", "a.raw", "several disks"},
        {"d.raw.001", "d.raw.002", "", "split into pieces"},
        {"d-f001.vmdk", "d-f002.vmdk", "d-f001.vmdk", "split into pieces"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_oci_blob layers[2] = {0};
        const struct dc_oci_manifest m = {.layers = layers, .n = 2};
        struct dc_err err = {0};
        size_t at = 9;

        (void)snprintf(layers[0].name, sizeof layers[0].name, "%s", rows[i].first);
        (void)snprintf(layers[1].name, sizeof layers[1].name, "%s", rows[i].second);
        (void)dc_oci_choose_disk(&m, rows[i].wanted, &at, &err);
        if (rows[i].refused ? !strstr(err.msg, rows[i].refused) : at != 1)
            fail_msg("row %zu: %s", i, err.msg);
    }
}

TEST(document_kind_is_recognised)
{
    static const struct {
        const char *text, *refused;
        enum dc_oci_kind kind;
    } rows[] = {
        {"{\"schemaVersion\":2,\"layers\":[]}", NULL, DC_OCI_MANIFEST},
        {"{\"schemaVersion\":2,\"manifests\":[]}", NULL, DC_OCI_INDEX},
        {"{\"schemaVersion\":1,\"fsLayers\":[]}", "schema 1", 0},
        {"{\"errors\":[]}", "not an image", 0},
        {"[1]", "not an image", 0},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        enum dc_oci_kind kind = DC_OCI_INDEX;
        struct dc_err err = {0};
        json_t *document = parse(rows[i].text);
        int rc = dc_oci_detect_document_kind(document, &kind, &err);

        json_decref(document);
        assert_int_equal(rc, rows[i].refused ? -1 : 0);
        if (rows[i].refused)
            assert_non_null(strstr(err.msg, rows[i].refused));
        else
            assert_int_equal(kind, rows[i].kind);
    }
}

TEST(manifests_are_parsed_or_refused)
{
    struct dc_oci_manifest m = {0};
    struct dc_err err = {0};
    json_t *good =
        parse("{\"config\":{\"mediaType\":\"application/vnd.oci.image.config.v1+json\","
              "\"digest\":\"sha256:1" HEX "\"},\"layers\":[{\"digest\":\"sha256:2" HEX
              "\",\"size\":7}," UNNAMED "]}");
    json_t *bad[] = {parse("{\"layers\":[]}"), parse("{\"layers\":[{\"digest\":\"x\"}]}")};

    assert_int_equal(dc_oci_manifest_parse(good, &m, &err), 0);
    assert_int_equal(m.n, 2);
    assert_int_equal(m.layers[0].bytes, 7);
    assert_int_equal(m.config.digest[7], '1');
    dc_oci_manifest_done(&m);
    json_decref(good);
    for (size_t i = 0; i < DC_LEN(bad); i++) {
        dc_err_clear(&err);
        assert_int_equal(dc_oci_manifest_parse(bad[i], &m, &err), -1);
        assert_null(m.layers);
        json_decref(bad[i]);
    }
}

TEST(config_must_match_the_platform)
{
    static const struct {
        const char *text, *platform, *refused;
    } rows[] = {
        {"{\"architecture\":\"amd64\",\"os\":\"linux\"}", "", NULL},
        {"{\"architecture\":\"amd64\",\"os\":\"linux\"}", "linux/amd64", NULL},
        {"{\"architecture\":\"amd64\",\"os\":\"linux\"}", "linux/arm64", "linux/amd64"},
        {"{}", "linux/arm64", NULL},
        {"{\"config\":{\"Labels\":{\"containers.bootc\":\"1\"}}}", "", "bootc"},
        {"{\"config\":{\"Labels\":{\"ostree.bootable\":\"true\"}}}", "", "bootc"},
        {"{\"config\":{\"Labels\":{\"containers.bootc\":\"0\"}}}", "", NULL},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};
        json_t *config = parse(rows[i].text);
        int rc = dc_oci_config_check(config, rows[i].platform, &err);

        json_decref(config);
        assert_int_equal(rc, rows[i].refused ? -1 : 0);
        if (rows[i].refused)
            assert_non_null(strstr(err.msg, rows[i].refused));
    }
}

TEST(pvc_labels_come_from_the_image_environment)
{
    static const char text[] =
        "{\"config\":{\"Env\":[\"PATH=/usr/bin\","
        "\"INSTANCETYPE_KUBEVIRT_IO_DEFAULT_INSTANCETYPE=u1.medium\","
        "\"INSTANCETYPE_KUBEVIRT_IO_DEFAULT_PREFERENCE=fedora\",\"KUBEVIRT_IO_OS=\","
        /*
         * An invalid value, an invalid name, no value, the marker only in the value, and no
         * string.
         */
        "\"A_KUBEVIRT_IO_B=a b\",\"_KUBEVIRT_IO_B=1\",\"A_KUBEVIRT_IO_=1\","
        "\"A_KUBEVIRT_IO_B\",\"A=A_KUBEVIRT_IO_B\",7]}}";
    static const char want[] = "instancetype.kubevirt.io/default-instancetype=u1.medium\n"
                               "instancetype.kubevirt.io/default-preference=fedora\n"
                               "kubevirt.io/os=\n";
    json_t *config = parse(text);
    char got[1024];

    dc_oci_claim_labels(config, got, sizeof got);
    assert_string_equal(got, want);
    dc_oci_claim_labels(config, got, 60); /* for the first alone */
    assert_int_equal(strlen(got), strcspn(want, "\n") + 1);
    json_decref(config);
}

// SPDX-License-Identifier: Apache-2.0
/* unit/registry/test_registry_reference.c - names of images, as people write them and as sources carry them. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "registry/reference.h"

#define SHA "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

TEST(references_are_normalised)
{
    static const char *const rows[][2] = {
        {"docker://r.example/a/b:1", "r.example/a/b:1"},
        {"docker://r.example:5000/a", "r.example:5000/a:latest"},
        {"DOCKER://localhost/a-b_c.d", "localhost/a-b_c.d:latest"},
        {"docker://[::1]:5000/a:B-1.2", "[::1]:5000/a:B-1.2"},
        {"docker://r.example/a@" SHA, "r.example/a@" SHA},
        {"docker://r.example/a:1@" SHA, "r.example/a@" SHA},
        {"docker://debian", "registry-1.docker.io/library/debian:latest"},
        {"docker://kubevirt/demo:2", "registry-1.docker.io/kubevirt/demo:2"},
        {"docker://docker.io/debian:12", "registry-1.docker.io/library/debian:12"},
        {"docker://r.example/a:1 \r\n", "r.example/a:1"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_reference r;
        struct dc_err err = {0};
        char text[DC_REFERENCE_TEXT];

        if (dc_reference_parse(rows[i][0], &r, &err) != 0)
            fail_msg("%s: %s", rows[i][0], err.msg);
        assert_string_equal(dc_reference_text(&r, text), rows[i][1]);
    }
}

TEST(runtime_name_replaces_the_tag_with_the_digest)
{
    static const char *const rows[][3] = {
        {"docker://debian", "", "debian"},
        {"docker://debian\n", "", "debian"},
        {"docker://debian:12", SHA, "debian@" SHA},
        {"docker://r.example:5000/a/b:1", SHA, "r.example:5000/a/b@" SHA},
        {"docker://r.example:5000/a/b:1", "\"an etag\"", "r.example:5000/a/b:1"},
        {"docker://r.example/a:1@" SHA, SHA, "r.example/a@" SHA},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char text[DC_REFERENCE_TEXT];

        dc_reference_runtime_name(rows[i][0], rows[i][1], text);
        assert_string_equal(text, rows[i][2]);
    }
}

/* In particular, a reference must not be able to turn TLS off. */
TEST(invalid_references_are_refused)
{
    const struct dc_image_choice none = {0};
    static const char *const rows[][2] = {
        {"http://r.example/a", "not an image in a registry"},
        {"docker://", "name of the image"},
        {"docker://r.example/", "name of the image"},
        {"docker://r.example/A", "lower-case"},
        {"docker://r.example/a/../b", "lower-case"},
        {"docker://r.example/a:", "tag"},
        {"docker://r.example/a:-1", "tag"},
        {"docker://r.example/a b", "lower-case"},
        {"docker://r.example/a@sha256:12", "digest"},
        {"docker://r.example/a:1?platform=&tls=off", "tag"},
        {"docker://r.example/a?platform=&tls=off", "lower-case"},
        {"docker://r.example/a@" SHA "?platform=&tls=off", "digest"},
        {"docker://u:p@r.example/a", "user name or password"},
        {"docker://r.exa?mple/a", "host"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_reference r;
        struct dc_err err = {0};
        char url[DC_REGISTRY_URL];

        assert_int_equal(dc_reference_parse(rows[i][0], &r, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        if (!strstr(err.msg, rows[i][1]))
            fail_msg("%s: %s", rows[i][0], err.msg);
        dc_err_clear(&err);
        assert_int_equal(dc_reference_source_url(rows[i][0], &none, false, url, &err), -1);
    }
}

TEST(source_url_carries_platform_disk_and_tls)
{
    static const struct {
        struct dc_image_choice choice;
        const char *platform, *disk;
        bool plain;
    } rows[] = {{{NULL, NULL}, "", "", false},
                {{"arm64", "root disk.img"}, "linux/arm64", "root disk.img", true},
                {{"linux/arm/v7", ""}, "linux/arm/v7", "", false}};
    static const struct dc_image_choice bad[] = {
        {"arm64&tls=off", NULL}, {NULL, "a&tls=off"}, {"a?b", NULL}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_reference r;
        struct dc_err err = {0};
        char url[DC_REGISTRY_URL];

        assert_int_equal(dc_reference_source_url("docker://r.example/a:1", &rows[i].choice,
                                                 rows[i].plain, url, &err),
                         0);
        assert_int_equal(dc_reference_parse_source(url, &r, &err), 0);
        assert_string_equal(r.platform, rows[i].platform);
        assert_string_equal(r.disk, rows[i].disk);
        assert_int_equal(r.plain_http, rows[i].plain);
        assert_string_equal(r.tag, "1");
    }
    for (size_t i = 0; i < DC_LEN(bad); i++) {
        struct dc_err err = {0};
        char url[DC_REGISTRY_URL];

        assert_int_equal(
            dc_reference_source_url("docker://r.example/a", &bad[i], false, url, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
    }
}

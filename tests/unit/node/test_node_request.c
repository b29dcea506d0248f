// SPDX-License-Identifier: Apache-2.0
/*
 * unit/node/test_node_request.c - every field of StartFill reaches the driver and the engine.
 */
#include <stdlib.h>
#include <string.h>

#include "decant/cleanup.h"
#include "lib/test.h"
#include "node/request.h"

static const struct dc_address_policy defaults = {0};

static char *text(const char *s)
{
    return (char *)(uintptr_t)s; /* the fields are not const, but are only read */
}

/* One entry of each map, of types that look the same. */
#define ENTRY(type, name, field, number)                                \
    Decant__V1alpha1__Volume__##type##Entry name, *name##_list = &name; \
    decant__v1alpha1__volume__##field##_entry__init(&name);             \
    name.key = text("k" number);                                        \
    name.value = text("v" number);                                      \
    volume.field = &name##_list;                                        \
    volume.n_##field = 1

static void assert_pair(struct dc_kvs list, const char *key, const char *value)
{
    assert_int_equal(list.n, 1);
    assert_string_equal(list.v[0].key, key);
    assert_string_equal(list.v[0].value, value);
}

TEST(request_keeps_every_field)
{
    Decant__V1alpha1__StartFillRequest msg = DECANT__V1ALPHA1__START_FILL_REQUEST__INIT;
    Decant__V1alpha1__Volume volume = DECANT__V1ALPHA1__VOLUME__INIT;
    Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__HttpSource http = DECANT__V1ALPHA1__HTTP_SOURCE__INIT;
    char *headers[] = {text("A: 1"), text("B: 2")}, *options[] = {text("noatime")};
    struct dc_request *r = NULL;
    struct dc_err err = {0};
    ENTRY(VolumeContext, a, volume_context, "1");
    ENTRY(PublishContext, b, publish_context, "2");
    ENTRY(StageSecrets, c, stage_secrets, "3");
    ENTRY(PublishSecrets, d, publish_secrets, "4");
    ENTRY(PodInfo, e, pod_info, "5");

    http.url = text("http://h/");
    http.user = text("me");
    http.password = text("secret");
    http.ca_bundle = text("PEM");
    http.disk = text("b.img");
    http.headers = headers;
    http.n_headers = 2;
    source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
    source.http = &http;
    volume.driver = text("d.example");
    volume.volume_handle = text("handle");
    volume.pv_name = text("pv");
    volume.mode = DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    volume.fs_type = text("xfs");
    volume.access_mode = text("ReadWriteMany");
    volume.mount_options = options;
    volume.n_mount_options = 1;
    msg.fill_id = text("f");
    msg.generation = 1;
    msg.claim = text("ns/c");
    msg.volume = &volume;
    msg.source = &source;

    assert_int_equal(dc_request_new(&msg, false, &defaults, &r, &err), 0);
    memset(&http, 0, sizeof http); /* the request has made a copy */
    assert_string_equal(r->source.url, "http://h/");
    assert_string_equal(r->source.user, "me");
    assert_string_equal(r->source.password, "secret");
    assert_string_equal(r->source.ca_pem, "PEM");
    assert_string_equal(r->source.disk, "b.img");
    assert_string_equal(r->source.headers[1], "B: 2");
    assert_null(r->source.headers[2]);
    assert_string_equal(r->volume.driver, "d.example");
    assert_string_equal(r->volume.volume_id, "handle");
    assert_string_equal(r->volume.pv_name, "pv");
    assert_false(r->volume.block);
    assert_string_equal(r->volume.fs_type, "xfs");
    assert_string_equal(r->volume.access_mode, "ReadWriteMany");
    assert_int_equal(r->volume.n_mount_flags, 1);
    assert_string_equal(r->volume.mount_flags[0], "noatime");
    assert_pair(r->volume.volume_context, "k1", "v1");
    assert_pair(r->volume.publish_context, "k2", "v2");
    assert_pair(r->volume.stage_secrets, "k3", "v3");
    assert_pair(r->volume.publish_secrets, "k4", "v4");
    assert_pair(r->volume.pod_info, "k5", "v5");
    dc_request_free(r);
}

TEST(nbd_url_is_accepted_unless_it_is_a_unix_socket)
{
    static const struct {
        const char *url;
        enum dc_err_kind want;
    } rows[] = {{"nbd://h/a", DC_OK},
                {"nbds://[::1]:9/", DC_OK},
                {"nbd+unix:///a?socket=/run/secret", DC_BAD_INPUT}, /* of the node */
                {"nbd://", DC_BAD_INPUT}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
        Decant__V1alpha1__HttpSource from = DECANT__V1ALPHA1__HTTP_SOURCE__INIT;
        struct dc_source_spec spec = {0};
        DC_AUTO(dc_packed_done) struct dc_packed storage = {0};
        struct dc_err err = {0};

        from.url = text(rows[i].url);
        source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
        source.http = &from;
        (void)dc_request_source(&source, DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT, &defaults,
                                &spec, &storage, &err);
        assert_int_equal(err.kind, rows[i].want);
        if (rows[i].want == DC_OK)
            assert_int_equal(spec.kind, DC_SOURCE_NBD);
    }
}

/* A key beside the url that older agents read would be ignored there. */
TEST(a_key_goes_with_its_own_url)
{
    static const char key[] =
        "AGE-SECRET-KEY-1LKK3PLDV888RVC8YF8S5VAM33YS4J4G76XMHW5VPYNCCNLCLKWHSHY7WWC";
    static const struct {
        const char *url, *encrypted_url, *key;
        enum dc_err_kind want;
    } rows[] = {{"", "http://h/a", key, DC_OK},
                {"", "http://h/a", "", DC_BAD_INPUT},
                {"", "http://h/a", "password", DC_BAD_INPUT},
                {"http://h/a", "", key, DC_BAD_INPUT},
                {"nbd://h/a", "", key, DC_BAD_INPUT},
                {"nbd://h/a", "http://h/a", "", DC_BAD_INPUT},
                {"http://h/a", "http://h/a", key, DC_BAD_INPUT}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
        Decant__V1alpha1__HttpSource from = DECANT__V1ALPHA1__HTTP_SOURCE__INIT;
        struct dc_source_spec spec = {0};
        DC_AUTO(dc_packed_done) struct dc_packed storage = {0};
        struct dc_err err = {0};

        from.url = text(rows[i].url);
        from.encrypted_url = text(rows[i].encrypted_url);
        from.private_key = text(rows[i].key);
        source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
        source.http = &from;
        (void)dc_request_source(&source, DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT, &defaults,
                                &spec, &storage, &err);
        assert_int_equal(err.kind, rows[i].want);
        if (rows[i].want == DC_OK) {
            assert_string_equal(spec.url, "http://h/a");
            assert_string_equal(spec.key, key);
        }
    }
}

TEST(registry_source_is_converted_or_refused)
{
    Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__RegistrySource from = DECANT__V1ALPHA1__REGISTRY_SOURCE__INIT;
    struct dc_source_spec spec = {0};
    DC_AUTO(dc_packed_done) struct dc_packed storage = {0};
    struct dc_err err = {0};

    source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_REGISTRY;
    source.registry = &from;
    from.image = text("docker://r.example/a:1?platform=linux/arm64&tls=on");
    from.user = text("me");
    from.password = text("secret");
    assert_int_equal(dc_request_source(&source, DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT,
                                       &defaults, &spec, &storage, &err),
                     0);
    assert_int_equal(spec.kind, DC_SOURCE_REGISTRY);
    assert_string_equal(spec.url, from.image);
    assert_string_equal(spec.user, "me");
    assert_null(spec.ca_pem);
    assert_int_equal(dc_request_source(&source, DECANT__V1ALPHA1__CONTENT_TYPE__ARCHIVE,
                                       &defaults, &spec, &storage, &err),
                     -1);
    dc_err_clear(&err);
    from.image = text("");
    assert_int_equal(dc_request_source(&source, DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT,
                                       &defaults, &spec, &storage, &err),
                     -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
}

/* A request to copy volume `from` to volume `to` of one driver. */
struct copy {
    Decant__V1alpha1__StartFillRequest msg;
    Decant__V1alpha1__Volume to, from;
    Decant__V1alpha1__Source source;
    Decant__V1alpha1__VolumeSource volume;
};

static void copy_init(struct copy *c)
{
    decant__v1alpha1__start_fill_request__init(&c->msg);
    decant__v1alpha1__volume__init(&c->to);
    decant__v1alpha1__source__init(&c->source);
    decant__v1alpha1__volume_source__init(&c->volume);
    c->to.driver = text("d.example");
    c->to.volume_handle = text("to");
    c->to.pv_name = text("pv-to");
    c->from = c->to;
    c->from.volume_handle = text("from");
    c->from.pv_name = text("pv-from");
    c->volume.volume = &c->from;
    c->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_VOLUME;
    c->source.volume = &c->volume;
    c->msg.fill_id = text("f");
    c->msg.generation = 1;
    c->msg.claim = text("ns/c");
    c->msg.volume = &c->to;
    c->msg.source = &c->source;
}

static void refused(const struct copy *c, bool local, const char *why)
{
    struct dc_request *r = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_request_new(&c->msg, local, &defaults, &r, &err), -1);
    if (!strstr(err.msg, why))
        fail_msg("%s", err.msg);
    assert_null(r);
}

TEST(clone_request_is_converted_or_refused)
{
    struct dc_request *r = NULL;
    struct dc_err err = {0};
    struct copy c;

    copy_init(&c);
    assert_int_equal(dc_request_new(&c.msg, false, &defaults, &r, &err), 0);
    assert_string_equal(r->volume.volume_id, "to");
    assert_false(r->volume.read_only);
    assert_string_equal(r->source_volume.volume_id, "from");
    assert_true(r->source_volume.read_only);
    assert_int_equal(r->source.kind, DC_SOURCE_VOLUME);
    dc_request_free(r);

    c.from.driver = c.from.volume_handle = c.from.pv_name = text("");
    /* A worker's volumes are already attached. */
    assert_int_equal(dc_request_new(&c.msg, true, &defaults, &r, &err), 0);
    dc_request_free(r);
    refused(&c, false, "source.volume.volume: driver");
    copy_init(&c);
    c.from.volume_handle = text("to");
    refused(&c, false, "cannot be copied to itself");
    copy_init(&c);
    c.from.driver = text("../d");
    refused(&c, false, "source.volume.volume.driver ../d");
    copy_init(&c);
    c.volume.volume = NULL;
    refused(&c, false, "source.volume.volume: missing");
    copy_init(&c);
    c.msg.checksum = text("sha256");
    refused(&c, false, "checksum");
    copy_init(&c);
    c.msg.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__ARCHIVE;
    c.to.mode = DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    refused(&c, false, "contentType kubevirt");
}

TEST(single_request_url_excludes_the_ordinary_url)
{
    const Decant__V1alpha1__ContentType disk = DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT;
    Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__HttpSource http = DECANT__V1ALPHA1__HTTP_SOURCE__INIT;
    struct dc_source_spec spec = {0};
    DC_AUTO(dc_packed_done) struct dc_packed storage = {0};
    struct dc_err err = {0};

    source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
    source.http = &http;
    http.single_request_url = text("http://h/once");
    assert_int_equal(dc_request_source(&source, disk, &defaults, &spec, &storage, &err), 0);
    assert_string_equal(spec.url, "http://h/once");
    assert_true(spec.single_request);

    http.url = text("http://h/other");
    assert_int_equal(dc_request_source(&source, disk, &defaults, &spec, &storage, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
}

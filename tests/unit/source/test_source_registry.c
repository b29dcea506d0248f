// SPDX-License-Identifier: Apache-2.0
/*
 * unit/source/test_source_registry.c - the disk in an image of a registry that answers by a script: manifest,
 * config, layers from the top down.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/http_server.h"
#include "lib/oci_image.h"
#include "lib/test.h"
#include "unit/source/source_fixture.h"

enum { BYTES = 300001 };

static char disk[BYTES];

static int disk_make(void **state)
{
    uint32_t n = 1;

    (void)state;
    for (size_t i = 0; i < BYTES; i++)
        disk[i] = (char)('a' + (n = n * 1664525 + 1013904223) / 0x10000000);
    return 0;
}

static void image_make(struct t_oci_image *i, const char *const layers[T_OCI_LAYERS],
                       t_pack *pack)
{
    t_oci_image_make(i, layers, disk, BYTES, pack);
}

static const char *const one[T_OCI_LAYERS] = {"disk/disk.img"};

static void begin(struct t_pull *t, struct t_server *s, char url[200])
{
    t_pull_init(t, BYTES + 10);
    t->options.max_tries = 3;
    t->spec = (struct dc_source_spec){.kind = DC_SOURCE_REGISTRY, .url = t_oci_url(s, url)};
}

static void same(const struct t_pull *t)
{
    assert_int_equal(t->bytes, BYTES);
    assert_memory_equal(t->out, disk, BYTES);
    assert_int_equal(t->src->info.served_bytes, BYTES);
}

static void asked(struct t_server *s, size_t i, const char *text, bool want)
{
    const char *head = t_server_request(s, i);

    assert_non_null(head);
    if ((strstr(head, text) != NULL) != want)
        fail_msg("request %zu: \"%s\" is %s in\n%s", i, text, want ? "not" : "there", head);
}

/* Plain, gzip and zstd; kept buffers or none; a connection that is cut goes on by range. */
TEST(disk_is_read_from_plain_gzip_and_zstd_layers)
{
    t_pack *const packs[] = {NULL, t_pack_gzip, t_pack_zstd};

    for (unsigned way = 0; way < 12; way++) {
        struct t_oci_image i;
        char url[200];
        struct t_pull t;

        image_make(&i, one, packs[way % 3]);
        const struct t_reply script[] = {
            {T_OCI_MANIFEST(i)},
            {T_OCI_CONFIG(i)},
            {T_OCI_LAYER(i, 0), .cut = way & 4, .cut_after = 70000},
            {T_OCI_LAYER(i, 0)}};
        struct t_server *s = t_server_start(script, DC_LEN(script));
        begin(&t, s, url);
        t.options.max_kept_buffers = way >= 6 ? 4 : 0;
        t_pull_open(&t);
        t_pull_all(&t, DC_OK);
        same(&t);
        assert_string_equal(t.src->info.validator, i.digest);
        asked(s, 0, "GET /v2/a/b/manifests/1 ", true);
        asked(s, 1, "GET /v2/a/b/blobs/sha256:", true);
        if (way & 4)
            asked(s, 3, "Range: bytes=", true);
        t_pull_close(&t);
        t_server_stop(s);
        t_oci_image_free(&i);
    }
}

/* Layers are listed from the lowest up, followed by the expected error or NULL. */
TEST(disk_is_chosen_across_layers)
{
    static const struct {
        const char *layers[T_OCI_LAYERS];
        const char *refused;
    } rows[] = {
        {{"disk/a", "etc/x"}, NULL},
        {{"disk/a", "disk/.wh.a", "disk/b"}, NULL},
        {{"disk/a", "disk/a"}, NULL},
        {{"etc/x", "etc/y"}, "has no disk"},
        {{"disk/a", "disk/.wh.a"}, "has no disk"},
        {{"disk/a disk/b"}, "disk/a and disk/b"},
        {{"disk/a", "disk/b"}, "disk/b and disk/a"},
    };

    for (size_t r = 0; r < DC_LEN(rows); r++) {
        struct t_reply script[2 + T_OCI_LAYERS];
        struct t_oci_image i;
        char url[200];
        struct t_pull t;

        image_make(&i, rows[r].layers, t_pack_gzip);
        script[0] = (struct t_reply){T_OCI_MANIFEST(i)};
        script[1] = (struct t_reply){T_OCI_CONFIG(i)};
        for (size_t n = 0; n < i.n; n++)
            script[2 + n] = (struct t_reply){T_OCI_LAYER(i, i.n - 1 - n)};
        struct t_server *s = t_server_start(script, 2 + i.n);
        begin(&t, s, url);
        t_pull_open(&t);
        t_pull_all(&t, rows[r].refused ? DC_UNSUPPORTED : DC_OK);
        if (!rows[r].refused)
            same(&t);
        else if (!strstr(t.err.msg, rows[r].refused))
            fail_msg("row %zu: %s", r, t.err.msg);
        t_pull_close(&t);
        t_server_stop(s);
        t_oci_image_free(&i);
    }
}

/* One byte is changed in each response in turn. */
TEST(damaged_manifest_config_or_layer_is_detected)
{
    for (unsigned part = 0; part < 3; part++) {
        struct t_oci_image i;
        char url[200], pinned[300];
        struct t_pull t;

        image_make(&i, one, NULL);
        if (part == 0)
            i.manifest[strlen(i.manifest) - 2] = ' ';
        if (part == 1)
            i.config[2] = 'A';
        if (part == 2)
            i.layer[0].data[i.layer[0].len - 1] =
                1; /* behind the disk, and the end of the tar */
        const struct t_reply script[] = {
            {T_OCI_MANIFEST(i)}, {T_OCI_CONFIG(i)}, {T_OCI_LAYER(i, 0)}};
        struct t_server *s = t_server_start(script, DC_LEN(script));
        begin(&t, s, url);
        (void)snprintf(pinned, sizeof pinned, "docker%s%s?platform=&tls=off",
                       t_server_url(s, "/a/b@") + 4, i.digest);
        t.spec.url = pinned;
        t_pull_open(&t);
        t_pull_all(&t, DC_CORRUPT);
        assert_non_null(strstr(t.err.msg, "digest"));
        t_pull_close(&t);
        t_server_stop(s);
        t_oci_image_free(&i);
    }
}

TEST(probed_digest_is_read_although_the_tag_moved)
{
    struct t_oci_image i;
    char url[200], path[200];
    struct t_pull t;

    image_make(&i, one, t_pack_gzip);
    const struct t_reply there[] = {
        {T_OCI_MANIFEST(i)}, {T_OCI_CONFIG(i)}, {T_OCI_LAYER(i, 0)}};
    const struct t_reply gone[] = {{.status = 404, .body = "", .len = 0}};
    struct t_server *s = t_server_start(there, DC_LEN(there));
    begin(&t, s, url);
    t.options.validator = i.digest;
    t_pull_open(&t);
    t_pull_all(&t, DC_OK);
    (void)snprintf(path, sizeof path, "/v2/a/b/manifests/%s ", i.digest);
    asked(s, 0, path, true);
    t_pull_close(&t);
    t_server_stop(s);

    s = t_server_start(gone, 1);
    begin(&t, s, url);
    t.options.validator = i.digest;
    t_pull_open(&t);
    t_pull_all(&t, DC_CHANGED);
    t_pull_close(&t);
    t_server_stop(s);
    t_oci_image_free(&i);
}

TEST(probe_reads_only_the_head)
{
    struct t_oci_image i;
    char url[200];
    struct t_pull t;

    image_make(&i, (const char *const[T_OCI_LAYERS]){"disk/b", "disk/a"}, NULL);
    const struct t_reply script[] = {
        {T_OCI_MANIFEST(i)}, {T_OCI_CONFIG(i)}, {T_OCI_LAYER(i, 1)}};
    struct t_server *s = t_server_start(script, DC_LEN(script));
    begin(&t, s, url);
    t.options.head_bytes = 100000;
    t_pull_open(&t);
    t_pull_all(&t, DC_OK);
    assert_int_equal(t.bytes, 100000);
    assert_int_equal(t.src->info.served_bytes, BYTES);
    assert_int_equal(t_server_requests(s), 3);
    t_pull_close(&t);
    t_server_stop(s);
    t_oci_image_free(&i);
}

/* --- Authentication --- */

#define TOKEN(text) .body = text, .len = sizeof text - 1

TEST(token_is_sent_only_to_the_registry)
{
    static const struct t_reply tokens[] = {{TOKEN("{\"token\":\"t1\",\"expires_in\":300}")}};
    struct t_oci_image i;
    char url[200], wants[300];
    struct t_pull t;

    image_make(&i, one, NULL);
    struct t_server *service = t_server_start(tokens, 1);
    (void)snprintf(wants, sizeof wants,
                   "WWW-Authenticate: Basic realm=\"x\"\r\nWWW-Authenticate: Bearer "
                   "realm=\"%s\",service=\"r\"\r\n",
                   t_server_url(service, "/token"));
    struct t_server *store = t_server_start((struct t_reply[]){{T_OCI_LAYER(i, 0)}}, 1);
    char elsewhere[200];
    (void)snprintf(elsewhere, sizeof elsewhere, "Location: %s\r\n", t_server_url(store, "/x"));
    const struct t_reply script[] = {
        {.status = 401, .headers = wants, .body = "", .len = 0},
        {T_OCI_MANIFEST(i)},
        {T_OCI_CONFIG(i)},
        {.status = 307, .headers = elsewhere, .body = "", .len = 0}};
    struct t_server *s = t_server_start(script, DC_LEN(script));
    begin(&t, s, url);
    t.spec.user = "me";
    t.spec.password = "secret";
    t_pull_open(&t);
    t_pull_all(&t, DC_OK);
    same(&t);
    asked(service, 0, "GET /token?service=r&scope=repository:a/b:pull ", true);
    asked(service, 0, "Authorization: Basic bWU6c2VjcmV0", true);
    asked(s, 0, "Authorization", false); /* nobody has asked for it yet */
    for (size_t n = 1; n < 4; n++)
        asked(s, n, "Authorization: Bearer t1", true);
    asked(store, 0, "Authorization", false);
    t_pull_close(&t);
    t_server_stop(s);
    t_server_stop(store);
    t_server_stop(service);
    t_oci_image_free(&i);
}

TEST(basic_authentication_succeeds_or_is_explained)
{
    static const char wants[] = "WWW-Authenticate: Basic realm=\"x\"\r\n";
    struct t_oci_image i;
    char url[200];

    image_make(&i, one, NULL);
    const struct t_reply script[] = {{.status = 401, .headers = wants, .body = "", .len = 0},
                                     {T_OCI_MANIFEST(i)},
                                     {T_OCI_CONFIG(i)},
                                     {T_OCI_LAYER(i, 0)}};
    const struct t_reply denied[] = {{.status = 401, .headers = wants, .body = "", .len = 0}};
    for (unsigned n = 0; n < 3; n++) {
        struct t_server *s = n == 0 ? t_server_start(script, 4) : t_server_start(denied, 1);
        struct t_pull t;

        begin(&t, s, url);
        t.spec.user = n < 2 ? "me" : NULL;
        t.spec.password = n < 2 ? "secret" : NULL;
        t_pull_open(&t);
        t_pull_all(&t, n == 0 ? DC_OK : DC_DENIED);
        if (n == 0)
            asked(s, 3, "Authorization: Basic bWU6c2VjcmV0", true);
        else
            assert_non_null(strstr(t.err.msg, n == 1 ? "the user me" : "without credentials"));
        t_pull_close(&t);
        t_server_stop(s);
    }
    t_oci_image_free(&i);
}

struct renewal {
    struct dc_loop *loop;
    struct dc_loop_timer look;
    struct t_server *service, *registry;
};

static void look(struct dc_loop_timer *timer)
{
    struct renewal *r = dc_container_of(timer, struct renewal, look);

    if (t_server_requests(r->service) >= 2)
        t_server_go(r->registry);
    else
        dc_loop_timer_arm(r->loop, timer, 10);
}

TEST(token_is_renewed_during_a_download)
{
    static const struct t_reply tokens[] = {{TOKEN("{\"token\":\"t1\",\"expires_in\":1}")},
                                            {TOKEN("{\"token\":\"t2\",\"expires_in\":300}")}};
    struct t_oci_image i;
    char url[200], wants[300];
    struct t_pull t;

    image_make(&i, one, NULL);
    struct t_server *service = t_server_start(tokens, 2);
    (void)snprintf(wants, sizeof wants, "WWW-Authenticate: Bearer realm=\"%s\"\r\n",
                   t_server_url(service, "/token"));
    const struct t_reply script[] = {
        {.status = 401, .headers = wants, .body = "", .len = 0, .hold_after = 50000},
        {T_OCI_MANIFEST(i)},
        {T_OCI_CONFIG(i)},
        {T_OCI_LAYER(i, 0), .cut = true, .cut_after = 100000},
        {T_OCI_LAYER(i, 0)}};
    struct t_server *s = t_server_start(script, DC_LEN(script));
    begin(&t, s, url);
    struct renewal r = {.loop = t.loop, .look.fire = look, .service = service, .registry = s};
    dc_loop_timer_arm(t.loop, &r.look, 10);
    t_pull_open(&t);
    t_pull_all(&t, DC_OK);
    same(&t);
    asked(s, 3, "Authorization: Bearer t1", true);
    asked(s, 4, "Authorization: Bearer t2", true);
    dc_loop_timer_disarm(t.loop, &r.look);
    t_pull_close(&t);
    t_server_stop(s);
    t_server_stop(service);
    t_oci_image_free(&i);
}

TEST(only_transient_errors_are_retried)
{
    static const struct {
        int status;
        enum dc_err_kind want;
        size_t requests;
    } rows[] = {
        {429, DC_OK, 4}, {503, DC_OK, 4}, {404, DC_NOT_FOUND, 1}, {400, DC_BAD_INPUT, 1}};
    struct t_oci_image i;
    char url[200];

    image_make(&i, one, NULL);
    for (size_t n = 0; n < DC_LEN(rows); n++) {
        const struct t_reply script[] = {{.status = rows[n].status, .body = "", .len = 0},
                                         {T_OCI_MANIFEST(i)},
                                         {T_OCI_CONFIG(i)},
                                         {T_OCI_LAYER(i, 0)}};
        struct t_server *s = t_server_start(script, DC_LEN(script));
        struct t_pull t;

        begin(&t, s, url);
        t_pull_open(&t);
        t_pull_all(&t, rows[n].want);
        assert_int_equal(t_server_requests(s), rows[n].requests);
        t_pull_close(&t);
        t_server_stop(s);
    }
    t_oci_image_free(&i);
}

/* The rest of a layer is denied, throttled, or cut off. */
TEST(interrupted_layer_resumes_or_fails)
{
    struct t_oci_image i;
    char url[200];

    image_make(&i, one, NULL);
    const struct t_reply cut = {T_OCI_LAYER(i, 0), .cut = true, .cut_after = 70000};
    const struct t_reply denied = {.status = 401, .body = "", .len = 0};
    const struct t_reply lost = {
        .body = i.layer[0].data, .len = BYTES - 100000, .etag = "\"1\""};
    const struct {
        const char *name;
        struct t_reply first, next;
        enum dc_err_kind want;
    } rows[] = {
        {"cut off, and the rest is denied", cut, denied, DC_REMOTE},
        {"always denied", denied, denied, DC_DENIED},
        {"throttled once",
         {.status = 429, .headers = "Retry-After: 0\r\n", .body = "", .len = 0},
         {T_OCI_LAYER(i, 0)},
         DC_OK},
        {"the layer is too short", lost, lost, DC_CORRUPT},
    };
    for (size_t n = 0; n < DC_LEN(rows); n++) {
        const struct t_reply script[] = {
            {T_OCI_MANIFEST(i)}, {T_OCI_CONFIG(i)}, rows[n].first, rows[n].next};
        struct t_server *s = t_server_start(script, DC_LEN(script));
        struct t_pull t;

        print_message("%s\n", rows[n].name);
        begin(&t, s, url);
        t_pull_open(&t);
        t_pull_all(&t, rows[n].want);
        t_pull_close(&t);
        t_server_stop(s);
    }
    t_oci_image_free(&i);
}

/* --- Challenges from other origins, and for layers --- */

/* Issues the tokens t1, t2 and then t3 for ever. *ret is a 401 that specifies it. */
static struct t_server *start_token_service(char header[200], struct t_reply *ret)
{
    static const struct t_reply tokens[] = {{TOKEN("{\"token\":\"t1\"}")},
                                            {TOKEN("{\"token\":\"t2\"}")},
                                            {TOKEN("{\"token\":\"t3\"}")}};
    struct t_server *s = t_server_start(tokens, DC_LEN(tokens));

    (void)snprintf(header, 200, "WWW-Authenticate: Bearer realm=\"%s\"\r\n",
                   t_server_url(s, "/token"));
    *ret = (struct t_reply){.status = 401, .headers = header, .body = ""};
    return s;
}

static struct t_reply make_redirect(struct t_server *to, char header[200])
{
    (void)snprintf(header, 200, "Location: %s\r\n", t_server_url(to, "/x"));
    return (struct t_reply){.status = 307, .headers = header, .body = ""};
}

/* Without retries, as in a probe: authentication must not depend on them. */
static struct dc_err pull_as_user(struct t_server *registry, enum dc_err_kind want)
{
    char url[200];
    struct t_pull t;

    begin(&t, registry, url);
    t.options.max_tries = 0;
    t.spec.user = "me";
    t.spec.password = "secret";
    t_pull_open(&t);
    t_pull_all(&t, want);
    if (want == DC_OK)
        same(&t);
    const struct dc_err err = t.err;
    t_pull_close(&t);
    return err;
}

static void assert_never_sent(struct t_server *s, const char *text)
{
    for (size_t n = 0; n < t_server_requests(s); n++)
        asked(s, n, text, false);
}

/* The registry redirects everything to a second one, which redirects the layer to a store. */
TEST(each_origin_gets_its_own_token)
{
    char headers[3][200];
    struct t_reply challenge;
    struct t_oci_image i;

    image_make(&i, one, NULL);
    struct t_server *service = start_token_service(headers[0], &challenge);
    struct t_server *store = t_server_start((struct t_reply[]){{T_OCI_LAYER(i, 0)}}, 1);
    const struct t_reply of_other[] = {
        challenge, {T_OCI_MANIFEST(i)}, {T_OCI_CONFIG(i)}, make_redirect(store, headers[1])};
    struct t_server *other = t_server_start(of_other, DC_LEN(of_other));
    const struct t_reply script[] = {challenge, make_redirect(other, headers[2])};
    struct t_server *s = t_server_start(script, DC_LEN(script));

    pull_as_user(s, DC_OK);
    asked(service, 0, "Authorization: Basic", true);
    asked(service, 1, "Authorization", false);
    for (size_t n = 1; n < DC_LEN(of_other); n++)
        asked(other, n, "Authorization: Bearer t2", true);
    assert_never_sent(other, "Bearer t1");
    assert_never_sent(s, "Bearer t2");
    assert_never_sent(store, "Authorization");
    t_server_stop(s);
    t_server_stop(other);
    t_server_stop(store);
    t_server_stop(service);
    t_oci_image_free(&i);
}

static const struct t_reply basic_challenge = {
    .status = 401, .headers = "WWW-Authenticate: Basic realm=\"x\"\r\n", .body = ""};

TEST(another_origin_gets_no_password)
{
    for (unsigned bearer = 0; bearer < 2; bearer++) {
        char headers[2][200];
        struct t_reply challenge;
        struct t_server *service = start_token_service(headers[0], &challenge);
        struct t_server *other = t_server_start(bearer ? &challenge : &basic_challenge, 1);
        const struct t_reply redirect = make_redirect(other, headers[1]);
        struct t_server *s = t_server_start(&redirect, 1);
        const struct dc_err err = pull_as_user(s, DC_DENIED);

        assert_int_equal(t_server_requests(service), bearer);
        assert_never_sent(service, "Authorization");
        assert_never_sent(other, "Authorization: Basic");
        assert_never_sent(s, "Authorization");
        assert_non_null(strstr(err.msg, t_server_url(other, ", which denies anonymous")));
        t_server_stop(s);
        t_server_stop(other);
        t_server_stop(service);
    }
}

TEST(a_401_for_a_layer_is_answered)
{
    char header[200];
    struct t_reply challenge = {.status = 401, .headers = header, .body = ""};
    struct t_oci_image i;

    image_make(&i, one, NULL);
    const struct t_reply manifest = {T_OCI_MANIFEST(i)}, config = {T_OCI_CONFIG(i)};
    const struct t_reply layer = {T_OCI_LAYER(i, 0)}, bare = {.status = 401, .body = ""};
    const struct {
        const char *name;
        struct t_reply script[5];
        enum dc_err_kind want;
        size_t tokens;
        const char *last_sent;
    } rows[] = {
        {"the token expires before the layer",
         {challenge, manifest, config, challenge, layer},
         DC_OK,
         2,
         "Bearer t2"},
        {"the token expires, and the 401 has no challenge",
         {challenge, manifest, config, bare, layer},
         DC_OK,
         2,
         "Bearer t2"},
        {"only the layer needs a token",
         {manifest, config, challenge, layer},
         DC_OK,
         1,
         "Bearer t1"},
        {"only the layer needs a password",
         {manifest, config, basic_challenge, layer},
         DC_OK,
         0,
         "Basic bWU6c2VjcmV0"},
        {"every token is rejected",
         {manifest, config, challenge, challenge, challenge},
         DC_DENIED,
         3,
         "Bearer t3"},
    };
    for (size_t n = 0; n < DC_LEN(rows); n++) {
        struct t_server *service = start_token_service(header, &challenge);
        struct t_server *s = t_server_start(rows[n].script, DC_LEN(rows[n].script));

        print_message("%s\n", rows[n].name);
        pull_as_user(s, rows[n].want);
        assert_int_equal(t_server_requests(service), rows[n].tokens);
        asked(s, t_server_requests(s) - 1, rows[n].last_sent, true);
        t_server_stop(s);
        t_server_stop(service);
    }
    t_oci_image_free(&i);
}

/* The limit of three renewals starts again with each successful response. */
TEST(tokens_of_another_origin_are_renewed)
{
    enum { CUTS = 4 };
    struct t_reply challenge, of_other[3 * CUTS + 2];
    char headers[2][200], url[200];
    struct t_oci_image i;
    struct t_pull t;

    image_make(&i, one, NULL);
    struct t_server *service = start_token_service(headers[0], &challenge);
    const struct t_reply cut = {T_OCI_LAYER(i, 0), .cut = true, .cut_after = 30000};
    /* After a cut, both the remembered redirect and the new one get a 401. */
    for (size_t n = 0; n < DC_LEN(of_other); n++)
        of_other[n] = n % 3 == 1 ? cut : challenge;
    of_other[DC_LEN(of_other) - 1].cut = false;
    struct t_server *other = t_server_start(of_other, DC_LEN(of_other));
    const struct t_reply script[] = {basic_challenge,
                                     {T_OCI_MANIFEST(i)},
                                     {T_OCI_CONFIG(i)},
                                     make_redirect(other, headers[1])};
    struct t_server *s = t_server_start(script, DC_LEN(script));

    begin(&t, s, url);
    t.spec.user = "me";
    t.spec.password = "secret";
    t_pull_open(&t);
    t_pull_all(&t, DC_OK);
    same(&t);
    assert_int_equal(t_server_requests(service), CUTS + 1);
    asked(other, 4, "Authorization: Bearer t2", true);
    asked(other, 4, "Range: bytes=30000-", true);
    assert_never_sent(service, "Authorization");
    assert_never_sent(s, "Bearer");
    t_pull_close(&t);
    t_server_stop(s);
    t_server_stop(other);
    t_server_stop(service);
    t_oci_image_free(&i);
}

int main(void)
{
    return t_run_tests(disk_make, NULL);
}

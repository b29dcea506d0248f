// SPDX-License-Identifier: Apache-2.0
/* claims/upload_status.c before an API server: what is written when the claim of an Upload goes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/num.h"
#include "claims/orphan_uploads.h"
#include "claims/upload_status.h"
#include "kube/cache.h"
#include "unit/kube/kube_fixture.h"

#define SECRET "/secrets/upload-s-1?"
#define STATUS "/uploads/image/status?"

struct row {
    const char *name;
    bool filled;          /* else the claim is deleted */
    int status;           /* of each answer from the third on */
    const char *asked[3]; /* after Secret and status of what can be sent to */
    uint64_t least_ms;    /* until the first of them */
};

static int sign(void *arg, const char *text, char **ret, struct dc_err *err)
{
    (void)arg, (void)text, (void)err;
    *ret = strdup("token");
    assert_non_null(*ret);
    return 0;
}

static const char *no_ca(void *arg)
{
    (void)arg;
    return NULL;
}

static void await_requests(struct kube_fixture *fx, size_t n)
{
    const unsigned never = 0;

    for (int i = 0; i < 6000 && t_server_requests(fx->server) < n; i++)
        (void)kube_reaches(fx, &never, 1, 10);
    assert_true(t_server_requests(fx->server) >= n);
}

static void check_requests(struct kube_fixture *fx, const struct row *row)
{
    const unsigned never = 0;
    uint64_t begun = dc_clock_ns();
    size_t i = 0;

    for (; i < DC_LEN(row->asked) && row->asked[i]; i++) {
        await_requests(fx, 3 + i);
        if (i == 0 && dc_clock_ns() - begun < row->least_ms * DC_NS_PER_MS)
            fail_msg("%s: asked too early", row->name);
        if (!strstr(t_server_request(fx->server, 2 + i), row->asked[i]))
            fail_msg("%s: %s, expected %s", row->name, t_server_request(fx->server, 2 + i),
                     row->asked[i]);
    }
    (void)kube_reaches(fx, &never, 1, 50); /* the last answer comes in */
    assert_int_equal(t_server_requests(fx->server), 2 + i);
}

static struct dc_upload_statuses *begin(struct kube_fixture *fx, const struct t_reply *script,
                                        size_t n)
{
    struct dc_upload_statuses *all = NULL;
    struct dc_err err = {0};

    kube_begin(fx, script, n);
    const struct dc_upload_statuses_spec spec = {.loop = fx->loop,
                                                 .kube = fx->kube,
                                                 .url = "https://gateway",
                                                 .token_s = 3600,
                                                 .sign = sign,
                                                 .ca = no_ca};
    assert_int_equal(dc_upload_statuses_new(&spec, &all, &err), 0);
    return all;
}

static void ends_with(const struct row *row)
{
    const struct t_reply script[] = {{.status = 200, BODY("{}")},
                                     {.status = 200, BODY("{}")},
                                     {.status = row->status, BODY("{}")}};
    const struct dc_upload_facts facts = {.ready = true,
                                          .fill_id = "p-1",
                                          .target = {.node = "node-1"},
                                          .reason = "r",
                                          .message = "m"};
    dc_autojson json_t *upload =
        json_pack("{s{ss ss ss}}", "metadata", "namespace", "n", "name", "image", "uid", "s-1");
    struct dc_entry entry = {.uid = "u-1"};
    struct kube_fixture fx;
    struct dc_upload_statuses *all = begin(&fx, script, DC_LEN(script));

    dc_upload_status_report(all, &entry, upload, &facts);
    await_requests(&fx, 2);
    (void)kube_reaches(&fx, &(const unsigned){0}, 1, 50);
    if (!row->filled)
        dc_upload_status_withdraw(all, &entry, upload);
    dc_upload_status_end(all, &entry, row->filled);
    check_requests(&fx, row);
    dc_upload_statuses_free(all);
    kube_end(&fx);
}

static void test_ended(void **state)
{
    static const struct row rows[] = {
        {"filled", true, 200, {SECRET, STATUS}, 0},
        {"deleted", false, 200, {STATUS, SECRET}, 2500},
        {"deleted with its Upload", false, 404, {STATUS}, 2500},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++)
        ends_with(&rows[i]);
}

/* Nothing is said of the first claim before all have gone, and for as long again as that took. */
static void test_gone_together(void **state)
{
    enum { APART_MS = 1800, LEAST_MS = 7100 };
    static const struct t_reply script[] = {{.status = 200, BODY("{}")}};
    static const char *const names[] = {"first", "second", "third"};
    struct kube_fixture fx;
    struct dc_upload_statuses *all = begin(&fx, script, DC_LEN(script));
    struct dc_entry entries[3] = {{.uid = "u-1"}, {.uid = "u-2"}, {.uid = "u-3"}};
    uint64_t begun = dc_clock_ns();

    (void)state;
    for (size_t i = 0; i < DC_LEN(names); i++) {
        dc_autojson json_t *upload = json_pack("{s{ss ss ss}}", "metadata", "namespace", "n",
                                               "name", names[i], "uid", names[i]);

        dc_upload_status_withdraw(all, &entries[i], upload);
        (void)kube_reaches(&fx, &(const unsigned){0}, 1, APART_MS);
    }
    assert_int_equal(t_server_requests(fx.server), 0);
    await_requests(&fx, 1);
    assert_true(dc_clock_ns() - begun >= LEAST_MS * DC_NS_PER_MS);
    dc_upload_statuses_free(all);
    kube_end(&fx);
}

static struct dc_kube_cache *cache_of(enum dc_kube_kind kind, const char *const *objects)
{
    static const struct dc_kube_cache_events nobody = {0};
    struct dc_kube_cache *made = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_kube_cache_new(kind, NULL, &nobody, &made, &err), 0);
    for (; *objects; objects++) {
        dc_autojson json_t *object = json_loads(*objects, 0, NULL);

        assert_non_null(object);
        assert_int_equal(dc_kube_cache_put(made, object, &err), 0);
    }
    return made;
}

#define META(name)                                                               \
    "{\"metadata\":{\"namespace\":\"n\",\"name\":\"" name "\",\"uid\":\"u-" name \
    "\",\"resourceVersion\":\"1\"},"
#define OFFERED(name) META(name) "\"status\":{\"tokenSecret\":\"upload-u-" name "\"}}"
#define CLAIM(name, more)                                        \
    META("of-" name)                                             \
    "\"spec\":{\"dataSourceRef\":{\"apiGroup\":\"" DC_KUBE_GROUP \
    "\",\"kind\":\"Upload\",\"name\":\"" name "\"}" more "}}"

/* A controller has ended before it could say that a claim is gone, or filled. */
static void test_recalled(void **state)
{
    static const char *const uploads[] = {OFFERED("awaited"), OFFERED("left"),
                                          OFFERED("filled"), META("new") "\"spec\":{}}", NULL};
    static const char *const claims[] = {CLAIM("awaited", ""),
                                         CLAIM("filled", ",\"volumeName\":\"v\""), NULL};
    static const struct t_reply script[] = {{.status = 200, BODY("{}")}};
    const struct dc_caches caches = {.uploads = cache_of(DC_KUBE_UPLOAD, uploads),
                                     .claims = cache_of(DC_KUBE_PVC, claims)};
    const unsigned never = 0;
    unsigned left = 0, filled = 0;
    struct kube_fixture fx;
    struct dc_upload_statuses *all = begin(&fx, script, DC_LEN(script));

    (void)state;
    dc_orphan_uploads_find(&caches, all);
    await_requests(&fx, 4);
    (void)kube_reaches(&fx, &never, 1, 50);
    assert_int_equal(t_server_requests(fx.server), 4);
    for (size_t i = 0; i < 4; i++) {
        const char *head = t_server_request(fx.server, i);

        left +=
            strstr(head, "/uploads/left/status?") || strstr(head, "/secrets/upload-u-left?");
        filled += strstr(head, "/uploads/filled/status?") ||
                  strstr(head, "/secrets/upload-u-filled?");
    }
    assert_int_equal(left, 2);
    assert_int_equal(filled, 2);
    dc_upload_statuses_free(all);
    kube_end(&fx);
    dc_kube_cache_free((struct dc_kube_cache *)(uintptr_t)caches.uploads);
    dc_kube_cache_free((struct dc_kube_cache *)(uintptr_t)caches.claims);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_ended),
                                       cmocka_unit_test(test_gone_together),
                                       cmocka_unit_test(test_recalled)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}

// SPDX-License-Identifier: Apache-2.0
/* Lists and watches over a scripted server that misbehaves. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/json.h"
#include "base/time/clock.h"
#include "kube/watch.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "net/http.h"
#include "unit/kube/kube_fixture.h"

static struct kube_fixture fx;

#define ITEM(name, uid, version)                                              \
    "{\"metadata\":{\"namespace\":\"n\",\"name\":\"" name "\",\"uid\":\"" uid \
    "\",\"resourceVersion\":\"" version "\"}}"
#define LIST(version, page, items)                                                     \
    {                                                                                  \
        BODY("{\"metadata\":{\"resourceVersion\":\"" version "\",\"continue\":\"" page \
             "\"},\"items\":[" items "]}")                                             \
    }
/* The list that is checked before a watch resumes. */
#define CHECK(version)      LIST(version, "more", ITEM("a", "ua", "1"))
#define EVENT(type, object) "{\"type\":\"" type "\",\"object\":" object "}\n"
#define BOOKMARK(version) \
    EVENT("BOOKMARK", "{\"metadata\":{\"resourceVersion\":\"" version "\"}}")
#define GONE EVENT("ERROR", "{\"kind\":\"Status\",\"code\":410,\"reason\":\"Expired\"}")
#define FOR_EVER                                   \
    {                                              \
        BODY(" "), .stall = true, .stall_after = 0 \
    }

static uint64_t later_ns; /* An offset for the clock. */

uint64_t __real_dc_clock_ns(void);
uint64_t __wrap_dc_clock_ns(void);

uint64_t __wrap_dc_clock_ns(void)
{
    return __real_dc_clock_ns() + later_ns;
}

/* A concurrent watch has its own scripted server. Each page of the list then takes 20 s. */
static struct t_server *watch_server;

int __real_dc_http_start(struct dc_http *http, const struct dc_http_spec *spec,
                         const struct dc_http_events *events, struct dc_http_req **ret,
                         struct dc_err *err);
int __wrap_dc_http_start(struct dc_http *http, const struct dc_http_spec *spec,
                         const struct dc_http_events *events, struct dc_http_req **ret,
                         struct dc_err *err);

int __wrap_dc_http_start(struct dc_http *http, const struct dc_http_spec *spec,
                         const struct dc_http_events *events, struct dc_http_req **ret,
                         struct dc_err *err)
{
    struct dc_http_spec routed = *spec;

    if (watch_server && strstr(spec->url, "watch=true"))
        routed.url = t_server_url(watch_server, strstr(spec->url, "/api/"));
    else if (watch_server)
        later_ns += 20 * DC_NS_PER_S;
    return __real_dc_http_start(http, &routed, events, ret, err);
}

struct seen {
    struct dc_kube_watch *watch;
    uint64_t outage_ns; /* The clock advances by this at the first error. */
    unsigned synced, troubles, changes, gone_back;
    char told[256]; /* "+a1 ~a2 -a2 " */
    char trouble[512];
};

static void changed(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct seen *s = arg;
    size_t len = strlen(s->told);
    json_t *some = now ? now : old;

    s->changes++;
    (void)snprintf(s->told + len, sizeof s->told - len, "%c%s%s ", "+~-"[change],
                   dc_json_str(some, "metadata.name"),
                   dc_json_str(some, "metadata.resourceVersion"));
}

static void synced(void *arg)
{
    ((struct seen *)arg)->synced++;
}

static void trouble(void *arg, const struct dc_err *err)
{
    struct seen *s = arg;

    s->troubles++;
    later_ns += s->outage_ns;
    s->outage_ns = 0;
    (void)snprintf(s->trouble, sizeof s->trouble, "%s", err->msg);
}

static void gone_back(void *arg, const struct dc_err *err)
{
    struct seen *s = arg;

    s->gone_back++;
    assert_int_equal(err->kind, DC_CHANGED);
    assert_string_equal(s->told, "+a1 +b2 "); /* it knows before it sees */
}

static void start_with(struct seen *s, const struct t_reply *script, size_t n,
                       const struct dc_kube_watch_spec *spec)
{
    const struct dc_kube_watch_events events = {.changed = changed,
                                                .synced = synced,
                                                .on_error = trouble,
                                                .on_etcd_restore = gone_back,
                                                .arg = s};
    struct dc_err err = {0};

    *s = (struct seen){0};
    later_ns = 0;
    kube_begin(&fx, script, n);
    assert_int_equal(dc_kube_watch_start(fx.kube, spec, &events, &s->watch, &err), 0);
    assert_int_equal(s->troubles + s->synced, 0);
}

static void start(struct seen *s, const struct t_reply *script, size_t n, uint32_t stall_ms)
{
    start_with(
        s, script, n,
        &(struct dc_kube_watch_spec){.kind = DC_KUBE_PVC, .stall_ms = stall_ms, .page = 2});
}

static void stop(struct seen *s)
{
    dc_kube_watch_stop(s->watch);
    kube_end(&fx);
}

static bool asked(size_t i, const char *what)
{
    const char *head = t_server_request(fx.server, i);

    return head && strstr(head, what);
}

static void until_requests(size_t n)
{
    const unsigned never = 0;

    for (int tries = 0; t_server_requests(fx.server) < n && tries < 12000; tries++)
        (void)kube_reaches(&fx, &never, 1, 5);
    assert_true(t_server_requests(fx.server) >= n);
    (void)kube_reaches(&fx, &never, 1, 10);
}

static void lists_watches_resumes(size_t fragment, bool chunked)
{
    struct t_reply script[] = {
        LIST("10", "p/2", ITEM("a", "ua", "1") "," ITEM("b", "ub", "2")),
        LIST("10", "", ITEM("c", "uc", "3")),
        {BODY(
            EVENT("ADDED", ITEM("d", "ud", "11")) "\n" EVENT("MODIFIED", ITEM("a", "ua", "12"))
                EVENT("STRANGE", ITEM("a", "ua", "13")) EVENT("ADDED", "{\"metadata\":{}}")
                    EVENT("DELETED", ITEM("b", "ub", "14")) BOOKMARK("20") "{\"type\":\"ADD")},
        CHECK("20"),
        {BODY(GONE)},
        LIST("30", "", ITEM("c", "uc", "3") "," ITEM("d", "ud", "29")),
        FOR_EVER,
    };
    struct dc_kube_watch_stats stats;
    struct seen s;

    for (size_t i = 0; i < DC_LEN(script) - 1; i++) {
        script[i].fragment = fragment;
        script[i].chunked = chunked;
    }
    start(&s, script, DC_LEN(script), 0);
    until_requests(7);
    assert_string_equal(s.told, "+a1 +b2 +c3 +d11 ~a12 -b2 -a12 ~d29 ");
    assert_int_equal(s.synced, 1);
    assert_true(asked(0, "GET /api/v1/persistentvolumeclaims?limit=2 HTTP"));
    assert_true(asked(1, "?limit=2&continue=p%2F2 HTTP"));
    assert_true(asked(2, "watch=true&allowWatchBookmarks=true&timeoutSeconds="));
    assert_true(asked(2, "&resourceVersion=10 HTTP"));
    assert_true(asked(3, "?limit=1 HTTP"));
    assert_true(asked(4, "&resourceVersion=20 HTTP")); /* The bookmark's version. */
    assert_true(asked(5, "?limit=2 HTTP"));
    assert_true(asked(6, "&resourceVersion=30 HTTP"));
    dc_kube_watch_stats(s.watch, &stats);
    assert_int_equal(stats.lists, 2);
    assert_int_equal(stats.skipped, 2);
    assert_int_equal(stats.events, 4);
    assert_true(stats.connected);
    assert_true(dc_kube_watch_synced(s.watch));
    assert_int_equal(dc_kube_cache_count(dc_kube_watch_cache(s.watch)), 2);
    stop(&s);
}

TEST(a_paged_list_is_followed_by_a_watch)
{
    lists_watches_resumes(0, false);
    lists_watches_resumes(0, true);
    lists_watches_resumes(1, true);
    lists_watches_resumes(7, false);
}

static void lists_again_after(const struct t_reply *bad)
{
    struct t_reply script[] = {LIST("10", "", ITEM("a", "ua", "1")), *bad,
                               LIST("30", "", ITEM("b", "ub", "2")), FOR_EVER};
    struct seen s;

    start(&s, script, DC_LEN(script), 0);
    until_requests(4);
    assert_string_equal(s.told, "+a1 -a1 +b2 ");
    assert_int_equal(s.synced, 1);
    assert_true(asked(2, "?limit=2 HTTP"));
    assert_true(asked(3, "&resourceVersion=30 HTTP"));
    stop(&s);
}

TEST(lists_again_when_events_are_lost)
{
    static const struct t_reply gone = {BODY(GONE)}, gone_status = {.status = 410, BODY("{}")},
                                no_json = {BODY("{\"type\":\"ADDED\",\"obj\n" BOOKMARK("20"))};
    size_t len = 9 * DC_MIB;
    char *much = malloc(len);

    assert_non_null(much);
    memset(much, 'x', len);
    lists_again_after(&gone);
    lists_again_after(&gone_status);
    lists_again_after(&no_json);
    lists_again_after(&(struct t_reply){.body = much, .len = len});
    free(much);
}

#define NO_ITEMS(kind) BODY("{\"kind\":\"" kind "\",\"metadata\":{\"resourceVersion\":\"7\"}}")

/* Only its kind distinguishes such a list from another response. */
TEST(a_list_without_items_is_accepted)
{
    static const struct t_reply script[] = {
        {NO_ITEMS("PersistentVolumeClaim")}, {NO_ITEMS("PersistentVolumeClaimList")}, FOR_EVER};
    struct seen s;

    start(&s, script, DC_LEN(script), 0);
    until_requests(3);
    assert_int_equal(s.troubles, 1);
    assert_int_equal(s.synced, 1);
    assert_true(asked(2, "resourceVersion=7"));
    stop(&s);
}

TEST(a_failed_list_is_retried)
{
    static const struct t_reply script[] = {{.status = 500},
                                            {BODY("[]")},
                                            {BODY("{\"items\":[{}]}")},
                                            {BODY("{}"), .more_length = 1},
                                            LIST("10", "", ""),
                                            FOR_EVER};
    struct seen s;

    start(&s, script, DC_LEN(script), 0);
    until_requests(6);
    assert_int_equal(s.troubles, 4);
    assert_int_equal(s.synced, 1);
    assert_int_equal(s.changes, 0);
    stop(&s);
}

#define MISSED                               \
    EVENT("MODIFIED", ITEM("b", "ub", "12")) \
    EVENT("MODIFIED", ITEM("b", "ub", "15")) EVENT("MODIFIED", ITEM("a", "ua", "18"))

/* The remaining pages are newer, and the watch delivers the changes in between. */
TEST(an_expired_list_continues_with_the_servers_token)
{
    static const struct t_reply script[] = {
        LIST("10", "p2", ITEM("a", "ua", "1")),
        {.status = 410, BODY("{\"message\":\"old\",\"metadata\":{\"continue\":\"rest\"}}")},
        LIST("20", "p3", ITEM("b", "ub", "15")),
        {.status = 410, BODY("{\"message\":\"old\",\"metadata\":{\"continue\":\"end\"}}")},
        LIST("30", "", ITEM("c", "uc", "3")),
        {BODY(MISSED " "), .stall = true, .stall_after = sizeof(MISSED) - 1}};
    struct seen s;

    start(&s, script, DC_LEN(script), 0);
    until_requests(6);
    assert_true(asked(2, "?limit=2&continue=rest HTTP"));
    assert_true(asked(4, "?limit=2&continue=end HTTP"));
    assert_true(asked(5, "&resourceVersion=10 HTTP"));
    assert_true(kube_reaches(&fx, &s.changes, 4, 60000));
    assert_string_equal(s.told, "+a1 +b15 +c3 ~a18 ");
    assert_int_equal(s.troubles, 0);
    stop(&s);
}

/* The new list is paginated too. */
TEST(an_expired_list_without_a_token_starts_over)
{
    static const struct t_reply script[] = {
        LIST("10", "p2", ITEM("a", "ua", "1")),
        {.status = 410, BODY("{\"message\":\"old\"}")},
        LIST("11", "p2", ITEM("a", "ua", "1")),
        {.status = 410, BODY("{\"message\":\"old\",\"metadata\":{\"continue\":\"rest\"}}")},
        {.status = 410, BODY("{\"message\":\"old\",\"metadata\":{\"continue\":\"rest\"}}")},
        {BODY("{}"), .more_length = 1},
        LIST("12", "", ITEM("b", "ub", "2")),
        FOR_EVER};
    struct seen s;

    start(&s, script, DC_LEN(script), 0);
    until_requests(8);
    assert_true(asked(2, "?limit=4 HTTP"));
    assert_true(asked(4, "?limit=4&continue=rest HTTP"));
    assert_true(asked(5, "?limit=8 HTTP"));
    assert_true(asked(6, "?limit=4 HTTP")); /* After a truncated response. */
    assert_string_equal(s.told, "+b2 ");
    assert_int_equal(s.troubles, 3);
    stop(&s);
}

#define OPEN(events)                                                       \
    {                                                                      \
        BODY(events " "), .stall = true, .stall_after = sizeof(events) - 1 \
    }

static void until_events(const struct seen *s, uint64_t n)
{
    struct dc_kube_watch_stats stats = {0};
    const unsigned never = 0;

    for (int tries = 0; stats.events < n && tries < 12000; tries++) {
        (void)kube_reaches(&fx, &never, 1, 5);
        dc_kube_watch_stats(s->watch, &stats);
    }
    assert_int_equal(stats.events, n);
}

/* The server may have forgotten version 10 when the list ends. */
TEST(a_watch_runs_during_a_long_list)
{
    static const struct t_reply events[] = {
        OPEN(EVENT("DELETED", ITEM("a", "ua", "11")) EVENT("MODIFIED", ITEM("b", "ub", "12")))};
    struct t_reply pages[] = {LIST("10", "p2", ITEM("a", "ua", "1")),
                              LIST("10", "", ITEM("b", "ub", "2") "," ITEM("c", "uc", "3"))};
    struct seen s;

    /* The first response's headers are shorter than a page. */
    pages[0].hold_after = pages[0].len + pages[1].len;
    watch_server = t_server_start(events, DC_LEN(events));
    start_with(&s, pages, DC_LEN(pages),
               &(struct dc_kube_watch_spec){.kind = DC_KUBE_PVC, .packed = 4});
    until_events(&s, 2);
    assert_non_null(strstr(t_server_request(watch_server, 0), "&resourceVersion=10 HTTP"));
    assert_string_equal(s.told, "+a1 "); /* A packed kind is delivered page by page. */
    assert_int_equal(s.synced, 0);
    t_server_go(fx.server);
    assert_true(kube_reaches(&fx, &s.synced, 1, 60000));
    assert_string_equal(s.told, "+a1 -a1 +b12 +c3 ");
    until_requests(2);
    assert_int_equal(t_server_requests(watch_server), 1);
    stop(&s);
    t_server_stop(dc_steal(watch_server));
}

TEST(a_list_starts_over_when_its_parallel_watch_loses_events)
{
    static const struct t_reply events[] = {{BODY(GONE), .hold_after = 1}, FOR_EVER};
    static const struct t_reply pages[] = {LIST("10", "p2", ITEM("a", "ua", "1")), FOR_EVER,
                                           LIST("20", "", ITEM("b", "ub", "2"))};
    struct seen s;

    watch_server = t_server_start(events, DC_LEN(events));
    start(&s, pages, DC_LEN(pages), 0);
    until_requests(2);
    t_server_go(watch_server);
    assert_true(kube_reaches(&fx, &s.synced, 1, 60000));
    assert_string_equal(s.told, "+b2 ");
    assert_non_null(strstr(s.trouble, "has already expired"));
    stop(&s);
    t_server_stop(dc_steal(watch_server));
}

static int read_all_but_b(const void *arg, struct dc_json_span object, json_t **ret,
                          struct dc_err *err)
{
    (void)arg, (void)err;
    if (!dc_span_is(dc_span_member(dc_span_member(object, "metadata"), "name"), "b"))
        *ret = dc_span_parse(object);
    return 0;
}

TEST(only_what_the_reader_returns_is_cached)
{
    static const struct t_reply script[] = {
        LIST("10", "", ITEM("a", "ua", "1") "," ITEM("b", "ub", "2")),
        {BODY(EVENT("MODIFIED", ITEM("a", "ua", "11"))
                  EVENT("MODIFIED", ITEM("b", "ub", "12")))},
        CHECK("12"),
        {BODY(GONE)},
        LIST("20", "", ITEM("b", "ub", "12")),
        FOR_EVER};
    struct seen s;

    start_with(
        &s, script, DC_LEN(script),
        &(struct dc_kube_watch_spec){.kind = DC_KUBE_POD, .reader.read = read_all_but_b});
    until_requests(6);
    assert_true(asked(3, "&resourceVersion=12 HTTP"));
    assert_string_equal(s.told, "+a1 ~a11 -a11 ");
    stop(&s);
}

/* After a restore of etcd, a watch from version 10 would be silent until version 11 exists. */
TEST(a_restored_etcd_causes_a_new_list)
{
    static const struct t_reply script[] = {
        LIST("10", "", ITEM("a", "ua", "1") "," ITEM("b", "ub", "2")),
        {BODY(BOOKMARK("20"))},
        CHECK("19"),
        LIST("19", "p2", ITEM("a", "ua", "1")),
        {.status = 500},
        LIST("19", "", ITEM("a", "ua", "1")),
        FOR_EVER};
    struct seen s;

    start(&s, script, DC_LEN(script), 0);
    until_requests(7);
    assert_true(asked(3, "?limit=2 HTTP"));
    assert_true(asked(6, "&resourceVersion=19 HTTP"));
    assert_int_equal(s.gone_back, 1);
    assert_non_null(strstr(s.trouble, "gone back from resourceVersion 20 to 19"));
    /* The same version number with another history. */
    assert_string_equal(s.told, "+a1 +b2 -b2 ~a1 ");
    stop(&s);
}

TEST(a_silent_connection_is_replaced)
{
    static const struct t_reply script[] = {
        LIST("10", "", ""),
        {BODY(BOOKMARK("15") " "), .stall = true, .stall_after = sizeof(BOOKMARK("15")) - 1},
        CHECK("15"),
        {.status = 503, BODY(" "), .stall = true},
        CHECK("16"),
        FOR_EVER};
    struct seen s;

    start(&s, script, DC_LEN(script), 1000);
    until_requests(6);
    assert_true(asked(3, "&resourceVersion=15 HTTP"));
    assert_true(asked(5, "&resourceVersion=15 HTTP"));
    assert_int_equal(s.troubles, 1); /* A silent watch is not an error. */
    assert_non_null(strstr(s.trouble, "no response for"));
    stop(&s);
}

TEST(repeated_watch_failures_lead_to_a_new_list)
{
    static const struct t_reply script[] = {
        LIST("10", "", ""),
        {.status = 500},
        CHECK("10"),
        {BODY(EVENT("ERROR", "{\"code\":504,\"message\":\"too large resource version\"}"))},
        CHECK("10"),
        {.status = 403},
        LIST("15", "", ""),
        FOR_EVER};
    struct seen s;

    start(&s, script, DC_LEN(script), 0);
    until_requests(8);
    assert_true(asked(5, "&resourceVersion=10 HTTP"));
    assert_true(asked(6, "?limit=2 HTTP"));
    assert_true(asked(7, "&resourceVersion=15 HTTP"));
    assert_int_equal(s.troubles, 3);
    stop(&s);
}

TEST(the_resource_version_is_kept_while_the_server_is_unreachable)
{
    static const struct t_reply script[] = {
        LIST("10", "", ""), {.silent = true}, {.silent = true}, CHECK("10"), {.status = 429},
        CHECK("11"),        {.status = 503},  CHECK("12"),      FOR_EVER};
    struct seen s;

    start(&s, script, DC_LEN(script), 0);
    until_requests(9);
    assert_true(asked(8, "&resourceVersion=10 HTTP"));
    stop(&s);
}

/* A restored etcd may have caught up meanwhile. */
TEST(lists_again_after_an_outage)
{
    static const struct t_reply script[] = {LIST("10", "", ITEM("a", "ua", "1")),
                                            {BODY("x"), .cut = true},
                                            {.status = 500},
                                            CHECK("20"),
                                            LIST("20", "", ITEM("b", "ub", "2")),
                                            FOR_EVER};
    struct seen s;

    start(&s, script, DC_LEN(script), 0);
    s.outage_ns = 10 * DC_NS_PER_S;
    until_requests(6);
    assert_true(asked(3, "?limit=1 HTTP"));
    assert_true(asked(4, "?limit=2 HTTP"));
    assert_string_equal(s.told, "+a1 -a1 +b2 ");
    assert_int_equal(s.gone_back, 0);
    stop(&s);
}

TEST(an_invalid_watch_spec_is_rejected)
{
    static const struct t_reply script[] = {FOR_EVER};
    const struct dc_kube_watch_events events = {0};
    const struct dc_kube_watch_spec spec = {.kind = DC_KUBE_PV, .ns = "n"};
    struct dc_kube_watch *watch = NULL;
    struct dc_err err = {0};

    kube_begin(&fx, script, 1);
    assert_int_equal(dc_kube_watch_start(fx.kube, &spec, &events, &watch, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_null(watch);
    kube_end(&fx);
}

/* The first short watch ends at once, as a proxy might end it, and so shows nothing. */
TEST(a_silent_watch_catches_up)
{
    const struct t_reply script[] = {
        LIST("10", "", ITEM("a", "ua", "1")),
        FOR_EVER,
        CHECK("12"),
        {BODY("")},
        CHECK("12"),
        {BODY(EVENT("ADDED", ITEM("b", "ub", "11")) EVENT("DELETED", ITEM("b", "ub", "12")))},
        CHECK("12"),
        FOR_EVER,
    };
    const unsigned never = 0;
    struct seen s;

    start(&s, script, DC_LEN(script), 0);
    until_requests(2);
    const uint64_t since_ms = dc_clock_ms();

    for (int tries = 0; !dc_kube_watch_catch_up(s.watch, since_ms); tries++) {
        assert_true(tries < 12000);
        (void)kube_reaches(&fx, &never, 1, 5);
    }
    assert_string_equal(s.told, "+a1 +b11 -b11 ");
    until_requests(DC_LEN(script));
    assert_true(asked(5, "timeoutSeconds=1 ") || asked(5, "timeoutSeconds=1&"));
    assert_false(asked(7, "timeoutSeconds=1"));
    stop(&s);
}

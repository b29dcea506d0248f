// SPDX-License-Identifier: Apache-2.0
/*
 * test_store_contract.c - the behaviour that every store must have: test_store_contract [URL
 * [locks|versions]]. Without a URL, it tests the in-memory store, with and without locks. URL
 * is an empty prefix; tests/cli/stores passes those of real stores, and
 * tests/cli/store-profiles those of mocks. "locks" means that the store has versioning and
 * Object Lock. "versions" runs only the tests for versioning. PAGE_ENTRIES is the store's page
 * size, if it is small.
 */
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "lib/memory_store.h"

#define PART_BYTES (5 * DC_MIB) /* the least that S3 takes */

static const char *top; /* NULL: in memory */
static bool has_locks;
static struct memory_bucket memory;
static struct dc_store *store;
static struct dc_err err; /* of the last call */

#define CALL(OP, object, ...) \
    (&(struct dc_store_call){ \
        .store = store, .op = DC_STORE_##OP, .name = (object), __VA_ARGS__})

static enum dc_err_kind run_call(struct dc_store_call *c)
{
    dc_err_clear(&err);
    (void)dc_store_run(c, NULL, NULL, &err);
    return err.kind;
}

static struct dc_store_call *must_run(struct dc_store_call *c)
{
    if (run_call(c) != DC_OK)
        fail_msg("call %d: %s", c->op, err.msg);
    return c;
}

/* The body is valid until the next call. */
static struct dc_store_body make_body(const void *data, size_t len)
{
    static char digest[DC_DIGEST_TEXT] = "sha256:";

    assert_int_equal(dc_sha256_hex(data, len, digest + strlen("sha256:"), &err), 0);
    return (struct dc_store_body){.data = data, .len = len, .sha256 = digest};
}

static struct dc_object put_text(const char *name, const char *text)
{
    return must_run(CALL(WRITE, name, .body = make_body(text, strlen(text))))->object;
}

static struct dc_buf seen; /* what was last read or listed */

static int keep_bytes(struct dc_call_range *r, const void *data, size_t len, struct dc_err *why)
{
    (void)r, (void)why;
    assert_true(dc_buf_add(&seen, data, len));
    return 0;
}

static const char *read_range(const char *name, const char *version, uint64_t at, uint64_t end)
{
    struct dc_call_range range = {.at = at, .end = end, .take = keep_bytes};

    dc_buf_reset(&seen);
    must_run(CALL(READ, name, .version = version, .range = &range));
    return seen.len > 0 ? seen.data : "";
}

static const char *read_text(const char *name, const char *version)
{
    return read_range(name, version, 0, UINT64_MAX);
}

static int note_entry(void *kind, const struct dc_object *o, struct dc_err *why)
{
    (void)why;
    if (o->kind == *(enum dc_object_kind *)kind)
        assert_true(dc_buf_addf(&seen, "%s=%d;", o->name, (int)o->size));
    return 0;
}

/* "NAME=SIZE;" for each entry of that kind. */
static const char *list_kind(struct dc_store_call *c, enum dc_object_kind kind)
{
    dc_buf_reset(&seen);
    dc_err_clear(&err);
    if (dc_store_run(c, note_entry, &kind, &err) != 0)
        fail_msg("%s", err.msg);
    return seen.len > 0 ? seen.data : "";
}

static const char *list_data(struct dc_store_call *c)
{
    return list_kind(c, DC_OBJECT_DATA);
}

/* --- Objects --- */

static void objects_are_written_read_and_deleted(void **state)
{
    (void)state;
    assert_int_equal(run_call(CALL(STAT, "a")), DC_NOT_FOUND);
    assert_int_equal(run_call(CALL(READ, "a", .range = &(struct dc_call_range){.end = 1})),
                     DC_NOT_FOUND);
    must_run(CALL(DELETE, "never"));
    put_text("a", "first");
    const struct dc_object first = must_run(CALL(STAT, "a"))->object;
    assert_int_equal(first.size, 5);
    assert_true(llabs(first.modified_ms - dc_clock_wall_ms()) < 600000);
    put_text("a", "other");
    assert_false(dc_etag_is_same(first.etag, must_run(CALL(STAT, "a"))->object.etag));
    assert_string_equal(read_text("a", NULL), "other");
    must_run(CALL(DELETE, "a"));
    assert_int_equal(run_call(CALL(STAT, "a")), DC_NOT_FOUND);
    assert_string_equal(list_data(CALL(LIST, "")), "");
}

static void ranges_end_with_the_object(void **state)
{
    struct dc_call_range range = {.end = 2, .take = keep_bytes};

    (void)state;
    put_text("a", "0123456789");
    put_text("empty", "");
    assert_string_equal(read_range("a", NULL, 2, 5), "234");
    assert_string_equal(read_range("a", NULL, 8, 100), "89");
    assert_string_equal(read_range("empty", NULL, 0, 100), "");
    must_run(CALL(READ, "a", .range = &range));
    assert_int_equal(range.total, 10);
    put_text("a", "9876543210");
    range.end = 4;
    assert_int_equal(run_call(CALL(READ, "a", .range = &range)), DC_CHANGED);
}

/* A store may ignore or refuse the condition, but must report what it did. */
static void a_condition_is_answered_truly(void **state)
{
    (void)state;
    put_text("a", "first");
    const enum dc_err_kind got =
        run_call(CALL(WRITE, "a", .body = make_body("second", 6), .if_absent = true));
    assert_true(got == DC_OK || got == DC_EXISTS || got == DC_UNSUPPORTED);
    assert_string_equal(read_text("a", NULL), got == DC_OK ? "second" : "first");
}

static void lists_keep_names_and_folders(void **state)
{
    (void)state;
    assert_string_equal(list_data(CALL(LIST, "", .deep = true)), "");
    put_text("a b+c%20&<\xc3\xa4>", "1");
    put_text("ab", "22");
    must_run(CALL(WRITE, "x", .directory = "sub/", .body = make_body("333", 3)));
    must_run(CALL(WRITE, "y", .directory = "../beside/", .body = make_body("4444", 4)));
    assert_string_equal(list_data(CALL(LIST, "")), "a b+c%20&<\xc3\xa4>=1;ab=2;");
    assert_string_equal(list_data(CALL(LIST, "ab")), "ab=2;");
    assert_string_equal(list_data(CALL(LIST, "s", .deep = true)), "sub/x=3;");
    assert_string_equal(list_data(CALL(LIST, "", .directory = "sub/")), "x=3;");
    assert_string_equal(list_data(CALL(LIST, "", .directory = "../beside/")), "y=4;");
}

static void names_cannot_lead_to_another_object(void **state)
{
    (void)state;
    put_text("a", "first");
    assert_int_equal(run_call(CALL(WRITE, "b/../a", .body = make_body("x", 1))), DC_BAD_INPUT);
    assert_int_equal(run_call(CALL(DELETE, "a", .directory = "./")), DC_BAD_INPUT);
    assert_int_equal(run_call(CALL(STAT, "a", .directory = "../../")), DC_BAD_INPUT);
    assert_string_equal(read_text("a", NULL), "first");
}

static unsigned get_page_entries(unsigned usual)
{
    uint64_t entries;

    return getenv("PAGE_ENTRIES") && dc_parse_u64(getenv("PAGE_ENTRIES"), &entries)
               ? (unsigned)entries
               : usual;
}

static void long_lists_are_whole(void **state)
{
    /* More than a page has: of objects, or of versions. */
    const unsigned n = get_page_entries(has_locks ? 200 : 1000) + 5;
    dc_autobuf struct dc_buf expected = DC_BUF(DC_MIB);
    char name[16];

    (void)state;
    for (unsigned i = 0; i < n; i++) {
        (void)snprintf(name, sizeof name, "%04u", i);
        put_text(name, "x");
        assert_true(dc_buf_addf(&expected, "%s=1;", name));
    }
    assert_string_equal(list_data(has_locks ? CALL(LIST_VERSIONS, "") : CALL(LIST, "")),
                        expected.data);
}

/* --- Uploads --- */

static char bytes[PART_BYTES + 3];

static int make_bytes(struct dc_call_stream *s, uint64_t at, void *to, size_t cap, size_t *ret,
                      struct dc_err *why)
{
    (void)s, (void)why;
    *ret = DC_MIN(cap, (size_t)70001);
    memcpy(to, bytes + at, *ret);
    return 0;
}

/* Starts an upload with one part. Some stores reject SHA-256 only when they see a part. */
static void begin_upload(const char *name, struct dc_multipart *u, unsigned part,
                         struct dc_store_body body)
{
    must_run(CALL(BEGIN, name, .upload = u));
    const enum dc_err_kind got =
        run_call(CALL(PART, name, .upload = u, .part = part, .body = body));
    if (store->wants_md5 && u->has_sha256) {
        must_run(CALL(ABORT, name, .upload = u));
        must_run(CALL(BEGIN, name, .upload = u));
        must_run(CALL(PART, name, .upload = u, .part = part, .body = body));
    } else if (got != DC_OK) {
        fail_msg("%s", err.msg);
    }
}

static void parts_become_one_object(void **state)
{
    DC_AUTO(dc_multipart_done) struct dc_multipart u = {.part_bytes = PART_BYTES}, found = u;

    (void)state;
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (char)(i * i >> 9);
    put_text("a", "old");
    begin_upload("a", &u, 2, make_body(bytes + PART_BYTES, 3));
    struct dc_store_body streamed = make_body(bytes, PART_BYTES);
    streamed.data = NULL;
    streamed.stream = &(struct dc_call_stream){make_bytes};
    must_run(CALL(PART, "a", .upload = &u, .part = 1, .body = streamed));
    assert_string_equal(list_data(CALL(LIST, "")), "a=3;");
    assert_true(dc_starts_with(list_data(CALL(LIST_UPLOADS, "a")), u.id));

    found.id = strdup(u.id);
    must_run(CALL(LIST_PARTS, "a", .upload = &found));
    assert_int_equal(found.n, 2);
    assert_int_equal(found.parts[0].bytes, PART_BYTES);
    assert_int_equal(found.parts[1].bytes, 3);

    const struct dc_object made =
        must_run(CALL(COMPLETE, "a", .upload = &u, .part = 2))->object;
    const struct dc_object shown = must_run(CALL(STAT, "a"))->object;
    assert_true(!made.etag[0] || dc_etag_is_same(made.etag, shown.etag));
    assert_string_equal(made.version, shown.version);
    assert_int_equal(shown.size, sizeof bytes);
    assert_memory_equal(read_text("a", NULL), bytes, sizeof bytes);
    assert_string_equal(list_data(CALL(LIST_UPLOADS, "a")), "");
}

/* Only a store with small pages needs more than one. */
static void lists_of_parts_are_whole(void **state)
{
    DC_AUTO(dc_multipart_done) struct dc_multipart u = {.part_bytes = 1}, found = u;
    const unsigned n = get_page_entries(0) + 2;

    (void)state;
    begin_upload("a", &u, 1, make_body("x", 1));
    for (unsigned i = 2; i <= n; i++)
        must_run(CALL(PART, "a", .upload = &u, .part = i, .body = make_body("x", 1)));
    found.id = strdup(u.id);
    must_run(CALL(LIST_PARTS, "a", .upload = &found));
    assert_int_equal(found.n, n);
    for (unsigned i = 0; i < n; i++)
        assert_int_equal(found.parts[i].bytes, 1);
    must_run(CALL(ABORT, "a", .upload = &u));
}

static void an_aborted_upload_leaves_nothing(void **state)
{
    DC_AUTO(dc_multipart_done) struct dc_multipart u = {.part_bytes = PART_BYTES};

    (void)state;
    begin_upload("ab", &u, 1, make_body("x", 1));
    assert_string_equal(list_data(CALL(LIST_UPLOADS, "a")), "");
    must_run(CALL(ABORT, "ab", .upload = &u));
    assert_string_equal(list_data(CALL(LIST_UPLOADS, "ab")), "");
    assert_int_equal(run_call(CALL(STAT, "ab")), DC_NOT_FOUND);
}

/* --- Versions and locks --- */

static void store_reports_whether_it_has_locks(void **state)
{
    (void)state;
    assert_int_equal(run_call(CALL(CHECK_LOCKS, "")), has_locks ? DC_OK : DC_PRECONDITION);
    assert_int_equal(put_text("a", "x").version[0] != '\0', has_locks);
}

static int keep_last_version(void *last, const struct dc_object *o, struct dc_err *why)
{
    (void)why;
    if (o->kind == DC_OBJECT_DATA)
        *(struct dc_object *)last = *o;
    return 0;
}

/* With small pages, the versions of one name span several. */
static void versions_are_listed_newest_first(void **state)
{
    struct dc_object oldest = {0};

    (void)state;
    put_text("a", "1");
    for (size_t len = 1; len <= 8; len++)
        put_text("b", &"12345678"[8 - len]);
    put_text("c/d", "1");
    put_text("e", "1");
    put_text("e", "22");
    must_run(CALL(DELETE, "e"));
    assert_string_equal(list_data(CALL(LIST_VERSIONS, "")),
                        "a=1;b=8;b=7;b=6;b=5;b=4;b=3;b=2;b=1;e=2;e=1;");
    assert_string_equal(list_kind(CALL(LIST_VERSIONS, ""), DC_OBJECT_DIRECTORY), "c/=0;");
    assert_int_equal(dc_store_run(CALL(LIST_VERSIONS, "b"), keep_last_version, &oldest, &err),
                     0);
    assert_string_equal(read_text("b", oldest.version), "8");
    must_run(CALL(DELETE, "b", .version = oldest.version));
    assert_string_equal(read_text("b", NULL), "12345678");
}

static void old_versions_outlast_a_delete(void **state)
{
    (void)state;
    const struct dc_object first = put_text("a", "1"), second = put_text("a", "22");
    put_text("a", "333");
    put_text("sub/b", "x");
    must_run(CALL(DELETE, "a"));
    assert_string_equal(list_data(CALL(LIST_VERSIONS, "")), "a=3;a=2;a=1;");
    assert_string_equal(list_kind(CALL(LIST_VERSIONS, ""), DC_OBJECT_DELETE_MARKER), "a=0;");
    assert_string_equal(list_kind(CALL(LIST_VERSIONS, ""), DC_OBJECT_DIRECTORY), "sub/=0;");
    assert_string_equal(read_text("a", first.version), "1");
    must_run(CALL(DELETE, "a", .version = second.version));
    assert_string_equal(list_data(CALL(LIST_VERSIONS, "a")), "a=3;a=1;");
}

static void a_lock_keeps_its_version(void **state)
{
    struct dc_object_lock lock = {.until_s = dc_clock_wall_ms() / 1000 + 3600,
                                  .compliance = true};
    const struct dc_object plain = put_text("a", "1");

    (void)state;
    assert_int_equal(must_run(CALL(GET_LOCK, "a", .version = plain.version))->lock.until_s, 0);
    const struct dc_object locked =
        must_run(CALL(WRITE, "a", .body = make_body("22", 2), .lock = lock))->object;
    assert_int_equal(must_run(CALL(GET_LOCK, "a", .version = locked.version))->lock.until_s,
                     lock.until_s);
    lock.until_s += 60;
    must_run(CALL(SET_LOCK, "a", .version = locked.version, .lock = lock));
    must_run(CALL(SET_LOCK, "a", .version = plain.version, .lock = lock));
    const struct dc_object_lock is =
        must_run(CALL(GET_LOCK, "a", .version = plain.version))->lock;
    assert_true(is.until_s == lock.until_s && is.compliance);
    assert_int_not_equal(run_call(CALL(DELETE, "a", .version = plain.version)), DC_OK);
    assert_string_equal(must_run(CALL(STAT, "a"))->object.version, locked.version);
    assert_string_equal(list_data(CALL(LIST_VERSIONS, "a")), "a=2;a=1;");
}

/* --- Each test has its own prefix --- */

static bool is_never_stopped(void *arg)
{
    (void)arg;
    return false;
}

static int open_store(void **state)
{
    static char url[PATH_MAX];
    static struct dc_source_spec spec = {.url = url};
    static unsigned number;
    struct dc_store_access access = {.spec = &spec,
                                     .max_tries = 1,
                                     .backoff = {.base_ms = 1, .cap_ms = 1},
                                     .stopped = is_never_stopped,
                                     .arg = &memory};

    (void)state;
    (void)snprintf(url, sizeof url, "%s/test-%u/object", top ? top : "memory", ++number);
    spec.kind = url[0] == '/' ? DC_SOURCE_FILE : DC_SOURCE_HTTP;
    spec.user = getenv("AWS_ACCESS_KEY_ID");
    spec.password = getenv("AWS_SECRET_ACCESS_KEY");
    memory = (struct memory_bucket){.has_versions = has_locks, .has_locks = has_locks};
    seen = DC_BUF(2 * PART_BYTES);
    dc_err_clear(&err);
    assert_int_equal(dc_loop_new(&access.loop, &err), 0);
    return top ? dc_store_open(&access, &store, &err)
               : dc_store_open_as(&memory_store, &access, &store, &err);
}

static int close_store(void **state)
{
    struct dc_loop *loop = store->access.loop;

    (void)state;
    dc_store_close(&store);
    dc_loop_free(loop);
    memory_bucket_done(&memory);
    dc_buf_free(&seen);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_store, close_store)

static int run_contract(bool with_locks)
{
    const struct CMUnitTest of_all[] = {
        TEST(objects_are_written_read_and_deleted),
        TEST(ranges_end_with_the_object),
        TEST(a_condition_is_answered_truly),
        TEST(lists_keep_names_and_folders),
        TEST(names_cannot_lead_to_another_object),
        TEST(long_lists_are_whole),
        TEST(lists_of_parts_are_whole),
        TEST(parts_become_one_object),
        TEST(an_aborted_upload_leaves_nothing),
        TEST(store_reports_whether_it_has_locks),
    };
    const struct CMUnitTest of_locks[] = {TEST(versions_are_listed_newest_first),
                                          TEST(old_versions_outlast_a_delete),
                                          TEST(a_lock_keeps_its_version)};

    has_locks = with_locks;
    const int failed = cmocka_run_group_tests(of_all, NULL, NULL);
    return failed + (has_locks ? cmocka_run_group_tests(of_locks, NULL, NULL) : 0);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest of_versions[] = {TEST(versions_are_listed_newest_first)};

    top = argv[1];
    if (argc > 2 && strcmp(argv[2], "versions") == 0)
        return cmocka_run_group_tests(of_versions, NULL, NULL);
    return top ? run_contract(argc > 2) : run_contract(false) + run_contract(true);
}

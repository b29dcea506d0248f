// SPDX-License-Identifier: Apache-2.0
/* unit/files/test_files_fill.c - long lists, and fills of files whose disk is slow or fails. tests/cli/files-* have the real servers. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/err.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/system/thread.h"
#include "base/time/clock.h"
#include "bucket/object_url.h"
#include "decant/fill.h"
#include "decant/loop.h"
#include "files/name_conflicts.h"
#include "lib/dir_fixture.h"
#include "lib/http_server.h"
#include "lib/test.h"

/* --- The disk --- */

static struct dc_monitor gate;
static bool flush_waits;
static atomic_int flush_error;     /* errno of the next flush */
static atomic_int moves_left = -1; /* renames that succeed before one fails */

int __real_renameat(int from, const char *name, int to, const char *new_name);
int __wrap_renameat(int from, const char *name, int to, const char *new_name);
int __wrap_syncfs(int fd);

int __wrap_syncfs(int fd)
{
    (void)fd;
    dc_monitor_lock(&gate);
    while (flush_waits)
        dc_monitor_wait(&gate);
    dc_monitor_unlock(&gate);
    errno = atomic_exchange(&flush_error, 0);
    return errno != 0 ? -1 : 0;
}

int __wrap_renameat(int from, const char *name, int to, const char *new_name)
{
    errno = EIO;
    return from != to && moves_left-- == 0 ? -1 : __real_renameat(from, name, to, new_name);
}

static void hold_flushes(bool held)
{
    dc_monitor_lock(&gate);
    flush_waits = held;
    dc_monitor_wake_all(&gate);
    dc_monitor_unlock(&gate);
}

/* --- A fill from a bucket in which every listing is `list`, and all objects are equal --- */

struct run {
    char dir[FIXTURE_DIR];
    struct dc_loop *loop;
    struct t_server *server;
    unsigned connections; /* 0 for the default */
    bool is_google;
    bool is_single_file;
    const char *validator;
    uint64_t volume_bytes;
    struct dc_fill *fill;
    struct dc_fill_progress progress;
    struct dc_err err;
};

#define OBJECT(name, size, etag) \
    "<Contents><Key>" name "</Key><Size>" #size "</Size><ETag>\"" etag "\"</ETag></Contents>"
#define LIST(objects) \
    "<ListBucketResult><IsTruncated>false</IsTruncated>" objects "</ListBucketResult>"
#define REPLY(text) .body = (text), .len = sizeof(text) - 1
#define OTHER_MD5   "00000000000000000000000000000000"

static void on_progress(void *arg, const struct dc_fill_progress *progress)
{
    ((struct run *)arg)->progress = *progress;
}

static void on_done(void *arg, const struct dc_fill_progress *progress,
                    const struct dc_err *err)
{
    struct run *r = arg;

    r->fill = NULL;
    r->progress = *progress;
    r->err = *err;
}

static int begin_test(void **state)
{
    struct run *r = calloc(1, sizeof *r);

    assert_non_null(r);
    fixture_dir(r->dir);
    *state = r;
    return dc_loop_new(&r->loop, &r->err);
}

/* Call this before freeing the bodies in the server's script. */
static void stop_server(struct run *r)
{
    if (r->server)
        t_server_stop(r->server);
    r->server = NULL;
}

static int end_test(void **state)
{
    struct run *r = *state;

    stop_server(r);
    dc_loop_free(r->loop);
    fixture_remove(r->dir);
    free(r);
    return 0;
}

static void start_fill(struct run *r)
{
    dc_autofree char *url =
        dc_asprintf("%s+%s", r->is_google ? "gs" : "s3", t_server_url(r->server, "/bucket/"));
    const struct dc_fill_spec spec = {
        .source = {.kind = DC_SOURCE_FILES,
                   .url = r->is_single_file ? t_server_url(r->server, "/a") : url},
        .validator = r->validator,
        .volume_bytes = r->volume_bytes,
        .target = DC_TARGET_DIRECTORY,
        .target_path = r->dir,
        .connections = r->connections};
    const struct dc_fill_events events = {.progress = on_progress, .done = on_done, .arg = r};

    r->err = (struct dc_err){0};
    assert_int_equal(dc_fill_start(r->loop, &spec, &events, &r->fill, &r->err), 0);
}

static void step_loop(struct run *r)
{
    struct dc_err err = {0};

    assert_int_equal(dc_loop_step(r->loop, 100, &err), 0);
}

static enum dc_err_kind run_fill(struct run *r)
{
    start_fill(r);
    while (r->fill)
        step_loop(r);
    return r->err.kind;
}

static bool has_entry(const struct run *r, const char *name)
{
    dc_autofree char *path = dc_asprintf("%s/%s", r->dir, name);

    return access(path, F_OK) == 0;
}

TEST_WITH(a_stalled_checkpoint_pauses_the_download, begin_test, end_test)
{
    static const char list[] = LIST(OBJECT("large", 209715200, "t-2"));
    dc_autofree char *zeros = calloc(200, DC_MIB);
    /* At most 20 MiB/s, so the checkpoint is overdue before 48 MiB are written. */
    const struct t_reply script[] = {{REPLY(list)},
                                     {.status = 501},
                                     {.body = zeros,
                                      .len = 200 * DC_MIB,
                                      .etag = "\"t-2\"",
                                      .fragment = DC_MIB,
                                      .pace_ms = 50}};
    struct run *r = *state;

    r->connections = 1;
    r->server = t_server_start(script, DC_LEN(script));
    hold_flushes(true);
    start_fill(r);
    while (r->fill && r->progress.written < 48 * DC_MIB)
        step_loop(r);
    for (uint64_t until = dc_clock_ms() + 1500; dc_clock_ms() < until;)
        step_loop(r); /* An import that does not pause would continue meanwhile. */
    const struct dc_fill_progress paused = r->progress;
    hold_flushes(false);
    assert_int_equal(paused.durable, 0);
    assert_in_range(paused.pulled, 48 * DC_MIB, 58 * DC_MIB);
    while (r->fill && r->progress.written < 64 * DC_MIB)
        step_loop(r);
    assert_non_null(r->fill);
    dc_fill_cancel(r->fill);
    while (r->fill)
        step_loop(r);
    assert_true(r->progress.resumable);
    assert_int_equal(r->progress.durable, r->progress.written);
    stop_server(r);
}

TEST_WITH(moves_go_on_after_a_crash, begin_test, end_test)
{
    static const char list[] =
        LIST(OBJECT("a", 0, "t") OBJECT("b/c", 0, "t") OBJECT("d", 0, "t"));
    static const char other[] = LIST(OBJECT("e", 0, "t"));
    const struct t_reply script[] = {
        {REPLY(list)}, {REPLY(list)}, {REPLY(other)}, {REPLY(list)}};
    struct run *r = *state;

    r->server = t_server_start(script, DC_LEN(script));
    moves_left = 1;
    assert_int_equal(run_fill(r), DC_DEVICE);
    assert_true(r->progress.touched && r->progress.resumable);
    assert_int_equal(run_fill(r), DC_EXISTS); /* the result would mix two versions */
    assert_int_equal(run_fill(r), DC_OK);
    assert_int_equal(r->progress.files_done, 3);
    assert_true(has_entry(r, "a") && has_entry(r, "b/c") && has_entry(r, "d"));
    assert_false(has_entry(r, "e") || has_entry(r, ".decant-files"));
}

TEST_WITH(a_failed_flush_is_not_repeated, begin_test, end_test)
{
    static const char list[] = LIST(OBJECT("a", 3, "t"));
    const struct t_reply script[] = {
        {REPLY(list)}, {REPLY("abc"), .etag = "\"t\""}, {REPLY(list)}};
    struct run *r = *state;

    r->server = t_server_start(script, DC_LEN(script));
    flush_error = EIO;
    assert_int_equal(run_fill(r), DC_DEVICE);
    assert_false(has_entry(r, "a") || has_entry(r, ".decant-files"));
}

/* As a thin pool reports it, while the file system has room. */
TEST_WITH(full_storage_is_worth_another_try, begin_test, end_test)
{
    static const char list[] = LIST(OBJECT("a", 3, "t"));
    const struct t_reply script[] = {
        {REPLY(list)}, {REPLY("abc"), .etag = "\"t\""}, {REPLY(list)}};
    struct run *r = *state;

    r->server = t_server_start(script, DC_LEN(script));
    flush_error = ENOSPC;
    assert_int_equal(run_fill(r), DC_NO_SPACE);
    assert_true(dc_err_is_temporary(&r->err));
}

TEST_WITH(a_folder_that_grows_is_not_taken, begin_test, end_test)
{
    static const char list[] = LIST(OBJECT("a", 3, "t")),
                      later[] = LIST(OBJECT("a", 3, "t") OBJECT("b", 3, "t"));
    const struct t_reply script[] = {
        {REPLY(list)}, {REPLY("abc"), .etag = "\"t\""}, {REPLY(later)}};
    struct run *r = *state;

    r->server = t_server_start(script, DC_LEN(script));
    assert_int_equal(run_fill(r), DC_CHANGED);
    assert_false(has_entry(r, "a") || has_entry(r, ".decant-files"));
}

/*
 * Returns a Google listing with one file NAME that has data, and 400 empty files with long
 * paths.
 */
static char *make_long_page(char name, const char *folder, bool is_last)
{
    dc_autobuf struct dc_buf page = DC_BUF(2 * DC_MIB);

    (void)dc_buf_addf(&page, "{\"nextPageToken\":\"%.*s\",\"items\":[", !is_last, &name);
    for (unsigned i = 0; i < 400; i++)
        (void)dc_buf_addf(&page, "{\"name\":\"%s%c%u\",\"size\":\"0\",\"generation\":\"1\"},",
                          folder, name, i);
    (void)dc_buf_addf(&page, "{\"name\":\"%c\",\"size\":\"3\",\"generation\":\"1\"}]}", name);
    return dc_buf_steal(&page);
}

TEST_WITH(pages_of_s3_may_have_3_mib, begin_test, end_test)
{
    dc_autofree char *page = dc_asprintf(LIST("%*s" OBJECT("a", 0, "t")), 3 << 20, "");
    const struct t_reply script[] = {{.body = page, .len = strlen(page)}};
    struct run *r = *state;

    r->server = t_server_start(script, DC_LEN(script));
    assert_int_equal(run_fill(r), DC_OK);
    stop_server(r);
}

/* The list is not kept in memory. The second run lacks a file of the first. */
TEST_WITH(deleted_files_are_noticed, begin_test, end_test)
{
    dc_autobuf struct dc_buf folder = DC_BUF(PATH_MAX);
    struct run *r = *state;

    for (unsigned i = 0; i < 15; i++)
        (void)dc_buf_addf(&folder, "%0250u/", i);
    dc_autofree char *a = make_long_page('a', folder.data, false),
                     *b = make_long_page('b', folder.data, false),
                     *c = make_long_page('c', folder.data, true);
    const struct t_reply one = {.body = a, .len = strlen(a)},
                         two = {.body = b, .len = strlen(b)};
    const struct t_reply end = {.body = c, .len = strlen(c)}, file = {REPLY("abc")},
                         refusal = {.status = 403};
    const struct t_reply script[] = {one, two, end,  file, file, file, refusal, one,
                                     two, end, file, file, file, one,  two,     end};

    r->is_google = true;
    r->server = t_server_start(script, DC_LEN(script));
    assert_int_equal(run_fill(r), DC_DENIED);
    assert_true(r->progress.resumable);
    dc_autofree char *path = dc_asprintf("%s/.decant-files/tree/c", r->dir);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(run_fill(r), DC_OK);
    assert_true(r->progress.restarted && has_entry(r, "c"));
    assert_int_equal(r->progress.files_done, 1203);
    dc_autofree char *deep = dc_asprintf("%sc399", folder.data);
    assert_true(has_entry(r, deep));
    stop_server(r);
}

TEST_WITH(etags_of_kms_are_no_md5, begin_test, end_test)
{
    static const char list[] = LIST(OBJECT("a", 3, OTHER_MD5));
    const struct t_reply script[] = {
        {REPLY(list)},
        {REPLY("abc"), .etag = "\"" OTHER_MD5 "\"",
         .headers = "x-amz-server-side-encryption: AES256\r\n"},
        {REPLY(list)},
        {REPLY("abc"), .etag = "\"" OTHER_MD5 "\"",
         .headers = "x-amz-server-side-encryption: aws:kms\r\n"},
        {.etag = "\"" OTHER_MD5 "\""},
        {REPLY(list)},
    };
    struct run *r = *state;

    r->server = t_server_start(script, DC_LEN(script));
    assert_int_equal(run_fill(r), DC_CORRUPT);
    assert_int_equal(run_fill(r), DC_OK);
    assert_non_null(strstr(r->progress.note, "1 of 1 files could not be compared"));
    assert_non_null(strstr(t_server_request(r->server, 3), "If-Match: \"" OTHER_MD5 "\""));
}

#define CRC_OF_ABC   "x-amz-checksum-crc32: NSRBwg==\r\n"
#define CRC_OF_PARTS "x-amz-checksum-crc32: UDaNYg==-2\r\n" /* "ab" and "c" */
#define IN_PARTS     .etag = "\"t-2\""

TEST_WITH(objects_of_kms_have_a_checksum_all_the_same, begin_test, end_test)
{
    static const char list[] = LIST(OBJECT("a", 3, OTHER_MD5));
    const struct t_reply right = {REPLY("abc"), .etag = "\"" OTHER_MD5 "\"",
                                  .headers = "x-amz-server-side-encryption: aws:kms\r\n"};
    const struct t_reply wrong = {REPLY("abx"), .etag = right.etag, .headers = right.headers};
    const struct t_reply head = {.etag = right.etag, .headers = CRC_OF_ABC};
    const struct t_reply script[] = {{REPLY(list)}, wrong, head,         {REPLY(list)},
                                     right,         head,  {REPLY(list)}};
    struct run *r = *state;

    r->server = t_server_start(script, DC_LEN(script));
    assert_int_equal(run_fill(r), DC_CORRUPT);
    assert_int_equal(run_fill(r), DC_OK);
    assert_string_equal(r->progress.note, "");
}

/* A store reports the checksum only with the whole object, or in response to HEAD. */
TEST_WITH(an_object_in_limited_requests_is_held_to_its_checksum, begin_test, end_test)
{
#define NGINX "Server: nginx\r\n"
    static const char list[] = LIST(OBJECT("a", 5242880, "t"));
    dc_autofree char *zeros = calloc(5, DC_MIB);
    const struct t_reply script[] = {
        {REPLY(list), .headers = NGINX},
        {.body = zeros, .len = 5 * DC_MIB, .etag = "\"t\"", .headers = NGINX CRC_OF_ABC}};
    struct run *r = *state;

    r->server = t_server_start(script, DC_LEN(script));
    assert_int_equal(run_fill(r), DC_CORRUPT);
    assert_non_null(strstr(t_server_request(r->server, 2), "bytes=0-1048575\r\n"));
    stop_server(r);
}

TEST_WITH(small_objects_bring_their_checksum_along, begin_test, end_test)
{
    static const char list[] = LIST(OBJECT("a", 3, OTHER_MD5));
    const struct t_reply right = {REPLY("abc"), .etag = "\"" OTHER_MD5 "\"",
                                  .headers =
                                      CRC_OF_ABC "x-amz-server-side-encryption: aws:kms\r\n"};
    const struct t_reply wrong = {REPLY("abx"), .etag = right.etag, .headers = right.headers};
    const struct t_reply script[] = {{REPLY(list)}, wrong, {REPLY(list)}, right, {REPLY(list)}};
    struct run *r = *state;

    r->server = t_server_start(script, DC_LEN(script));
    assert_int_equal(run_fill(r), DC_CORRUPT);
    assert_int_equal(run_fill(r), DC_OK);
    assert_string_equal(r->progress.note, "");
    assert_non_null(strstr(t_server_request(r->server, 3), "x-amz-checksum-mode: ENABLED"));
    assert_int_equal(t_server_requests(r->server), DC_LEN(script));
}

#define MD5_OF_ABC "900150983cd24fb0d6963f7d28e17f72"

TEST_WITH(a_store_without_checksums_is_asked_once, begin_test, end_test)
{
    static const char text[] = LIST(OBJECT("a", 3, MD5_OF_ABC) OBJECT("b", 3, MD5_OF_ABC));
    const struct t_reply list = {REPLY(text)},
                         file = {REPLY("abc"), .etag = "\"" MD5_OF_ABC "\""};
    const struct t_reply wrong = {REPLY("abx"), .etag = file.etag};
    const struct {
        const char *name;
        enum dc_err_kind ends;
        size_t requests;
        struct t_reply script[5];
    } rows[] = {
        {"the checksum request gets a 400",
         DC_OK,
         5,
         {list, {.status = 400}, file, file, list}},
        {"the checksum request gets a 501",
         DC_OK,
         5,
         {list, {.status = 501}, file, file, list}},
        {"the ETag still detects damage", DC_CORRUPT, 4, {list, {.status = 400}, file, wrong}},
        /* A plain GET follows the range, also with and without the request for a checksum. */
        {"every request gets a 400",
         DC_BAD_INPUT,
         5,
         {list, {.status = 400}, {.status = 400}, {.status = 400}, {.status = 400}}},
    };
    struct run *r = *state;

    r->connections = 1;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        print_message("%s\n", rows[i].name);
        r->server = t_server_start(rows[i].script, DC_LEN(rows[i].script));
        assert_int_equal(run_fill(r), rows[i].ends);
        assert_int_equal(t_server_requests(r->server), rows[i].requests);
        for (size_t k = 0; k < rows[i].requests; k++)
            assert_int_equal(strstr(t_server_request(r->server, k), "checksum-mode") != NULL,
                             k == 1 || (k == 3 && rows[i].ends == DC_BAD_INPUT));
        stop_server(r);
        fixture_remove(r->dir);
        fixture_dir(r->dir);
    }
}

/*
 * The object is damaged in every row. It passes only if the store has no checksum, which is
 * then reported.
 */
TEST_WITH(a_checksum_is_not_given_up_lightly, begin_test, end_test)
{
    static const char text[] = LIST(OBJECT("a", 3, "t-2"));
    const struct t_reply list = {REPLY(text)}, file = {REPLY("abx"), IN_PARTS};
    const struct t_reply whole = {IN_PARTS,
                                  .headers = CRC_OF_ABC "x-amz-checksum-type: FULL_OBJECT\r\n"};
    const struct t_reply composite = {IN_PARTS, .headers = CRC_OF_PARTS};
    const struct {
        const char *name;
        enum dc_err_kind ends;
        struct t_reply script[6];
    } rows[] = {
        {"the checksum request is retried after a 503",
         DC_CORRUPT,
         {list, {.status = 503}, whole, file}},
        {"the object has changed", DC_CHANGED, {list, {.etag = "\"u-2\""}}},
        {"the checksum of the parts differs",
         DC_CORRUPT,
         {list, composite, {.more_length = 2}, file, {.more_length = 1}}},
        {"the request for a part is denied",
         DC_DENIED,
         {list, composite, {.more_length = 2}, file, {.status = 403}}},
        {"a 400 because the credentials have expired",
         DC_CORRUPT,
         {list, {.status = 400}, file, whole}},
        {"the checksum request is always denied",
         DC_OK,
         {list, {.status = 403}, file, {.status = 403}, list}},
        {"a checksum of unknown type",
         DC_OK,
         {list, {IN_PARTS, .headers = CRC_OF_ABC}, file, list}},
        {"an unknown algorithm",
         DC_OK,
         {list, {IN_PARTS, .headers = "x-amz-checksum-other: AAAA-2\r\n"}, file, list}},
        {"the parts do not add up to the object",
         DC_OK,
         {list, composite, {.more_length = 3}, {.more_length = 3}, file, list}},
    };
    struct run *r = *state;

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        print_message("%s\n", rows[i].name);
        r->server = t_server_start(rows[i].script, DC_LEN(rows[i].script));
        assert_int_equal(run_fill(r), rows[i].ends);
        assert_int_equal(has_entry(r, "a"), rows[i].ends == DC_OK);
        assert_int_equal(strstr(r->progress.note, "1 of 1 files") != NULL,
                         rows[i].ends == DC_OK);
        stop_server(r);
        fixture_remove(r->dir);
        fixture_dir(r->dir);
    }
}

TEST_WITH(unverified_files_of_an_earlier_run_are_counted, begin_test, end_test)
{
    static const char list[] = LIST(OBJECT("a", 3, "t"));
    const struct t_reply script[] = {
        {REPLY(list)}, {REPLY("abc"), .etag = "\"t\""}, {.status = 403}, {REPLY(list)}};
    struct run *r = *state;

    r->server = t_server_start(script, DC_LEN(script));
    assert_int_equal(run_fill(r), DC_DENIED);
    assert_int_equal(run_fill(r), DC_OK);
    assert_int_equal(r->progress.resumed, 3);
    assert_non_null(strstr(r->progress.note, "1 of 1 files could not be compared"));
}

/* --- A single file --- */

/* --- Lists --- */

static void add_name(struct file_list *l, const char *name)
{
    const struct file_entry e = {.path = name, .size = 1, .version = "", .digest = ""};
    struct dc_err err = {0};

    assert_int_equal(file_list_add(l, &e, &err), 0);
}

/* Above a million, names are compared in several parts. */
TEST_WITH(long_lists_are_kept_in_a_file, begin_test, end_test)
{
    const struct run *r = *state;
    dc_autoclose int dir = open(r->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const atomic_bool never = false;
    char name[DC_DIGEST_TEXT];
    struct dc_err err = {0};
    struct file_list l;

    assert_int_equal(file_list_init(&l, &(struct dc_source_spec){0}, dir, &err), 0);
    add_name(&l, "7/1007/below");
    for (unsigned i = 0; i < 1000001; i++) {
        (void)snprintf(name, sizeof name, "%u/%u", i % 1000, i);
        add_name(&l, name);
    }
    assert_true(l.records.tail.cap <= 8 * DC_MIB && l.records.has_file);
    assert_int_equal(file_list_end(&l, name, &err), 0);
    assert_int_equal(name_conflicts_check(&l, &never, &err), -1);
    assert_non_null(strstr(err.msg, "\"7/1007\" is both"));
    dc_err_clear(&err);
    l.entries = FILE_LIST_MAX;
    assert_int_equal(file_list_add(&l, &(struct file_entry){.path = "more"}, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    file_list_done(&l);
}

TEST(a_line_break_in_a_version_is_refused_unless_excluded)
{
    const struct dc_source_spec spec = {.exclude = (const char *const[]){"*.log", NULL}};
    struct file_entry e = {.path = "a.log", .version = "1\n2", .digest = ""};
    struct dc_err err = {0};
    struct file_list l;

    assert_int_equal(file_list_init(&l, &spec, -1, &err), 0);
    assert_int_equal(file_list_add(&l, &e, &err), 0);
    e.path = "a.bin";
    assert_int_equal(file_list_add(&l, &e, &err), -1);
    assert_int_equal(err.kind, DC_REMOTE);
    file_list_done(&l);
}

TEST_WITH(a_validator_of_version_0_4_still_pins_the_file, begin_test, end_test)
{
    static const char hashed[] = "3 web:\"t\" ";
    const struct t_reply script[] = {{REPLY("abx"), .etag = "\"u\""},
                                     {REPLY("abc"), .etag = "\"t\""}};
    char validator[4 + DC_SHA256_HEX] = "web:";
    struct run *r = *state;

    assert_int_equal(dc_sha256_hex(hashed, strlen(hashed), validator + 4, &r->err), 0);
    r->is_single_file = true;
    r->validator = validator;
    r->server = t_server_start(script, DC_LEN(script));
    assert_int_equal(run_fill(r), DC_CHANGED);
    assert_int_equal(run_fill(r), DC_OK);
    assert_int_equal(t_server_requests(r->server), 2);
}

TEST_WITH(a_file_without_a_length_is_held_to_the_volume, begin_test, end_test)
{
    static const char body[4096];
    const struct t_reply script[] = {{.body = body, .len = sizeof body, .chunked = true}};
    struct run *r = *state;

    r->is_single_file = true;
    r->server = t_server_start(script, DC_LEN(script));
    r->volume_bytes = sizeof body - 1;
    assert_int_equal(run_fill(r), DC_NO_SPACE);
    assert_false(has_entry(r, "a") || has_entry(r, ".decant-files"));
    r->volume_bytes++;
    assert_int_equal(run_fill(r), DC_OK);
    assert_int_equal(r->progress.image, sizeof body);
}

TEST(folders_end_with_a_slash)
{
    static const char *const rows[][2] = {
        {"s3://bucket", "https://bucket.s3.amazonaws.com/"},
        {"s3://a.b/model#eu-west-1", "https://s3.eu-west-1.amazonaws.com/a.b/model/"},
        {"s3+https://host/bucket/a b/", "https://host/bucket/a%20b/"},
        {"gs://bucket", "https://storage.googleapis.com/bucket/"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_object_url_done) struct dc_object_url u = {0};
        struct dc_err err = {0};

        assert_int_equal(dc_prefix_url_parse(rows[i][0], &u, &err), 0);
        dc_autofree char *url = dc_object_request_url(&u);
        assert_string_equal(url, rows[i][1]);
    }
}

int main(void)
{
    dc_monitor_init(&gate);
    return t_run_tests(NULL, NULL);
}

// SPDX-License-Identifier: Apache-2.0
/* test_fill_log.c - what is known of fills after a restart, whatever happened to the file. */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "lib/test.h"
#include "node/state/fill_log.h"

static char dir[64], path[96];

struct seen {
    struct dc_fill_log_entry v[16];
    size_t n;
};

static void note(void *arg, const struct dc_fill_log_entry *e)
{
    struct seen *s = arg;

    if (s->n < DC_LEN(s->v))
        s->v[s->n] = *e;
    s->n++;
}

static struct dc_fill_log *reopen(struct dc_fill_log *l, struct seen *s)
{
    struct dc_fill_log *made = NULL;
    struct dc_err err = {0};

    dc_fill_log_free(l);
    *s = (struct seen){0};
    if (dc_fill_log_open(dir, note, s, &made, &err) != 0)
        fail_msg("%s", err.msg);
    return made;
}

static void add(struct dc_fill_log *l, const struct dc_fill_log_entry *e)
{
    struct dc_err err = {0};

    if (dc_fill_log_add(l, e, &err) != 0)
        fail_msg("%s", err.msg);
}

static void write_text(const char *text)
{
    FILE *f = fopen(path, "we");

    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
}

static int setup(void **state)
{
    (void)state;
    snprintf(dir, sizeof dir, "/tmp/decant-ledger.XXXXXX");
    if (!mkdtemp(dir))
        return -1;
    snprintf(path, sizeof path, "%s/fills.log", dir);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    (void)unlink(path);
    return rmdir(dir); /* nothing half-written is left */
}

TEST_WITH(every_field_survives_reopening, setup, teardown)
{
    const struct dc_fill_log_entry e = {.fill_id = "a",
                                        .seen = 3,
                                        .cancelled = 1,
                                        .closed = 2,
                                        .ended = 3,
                                        .claim = "ns/c",
                                        .driver = "d",
                                        .volume_id = "v \"quoted\" \\ \xc3\xa9",
                                        .outcome = {.reason = "SourceCorrupt",
                                                    .message = "two\nlines",
                                                    .remedy = "CorrectContent",
                                                    .http_status = 404,
                                                    .checksum_differs = 1,
                                                    .digest = "sha256:00",
                                                    .total = 1,
                                                    .image = 2,
                                                    .pulled = 3,
                                                    .durable = 4,
                                                    .zero = 5,
                                                    .resumed = INT64_MAX,
                                                    .passes = 1}};
    struct seen s;
    struct dc_fill_log *l = reopen(NULL, &s);

    assert_int_equal(s.n, 0);
    add(l, &e);
    for (int i = 0; i < 2; i++) { /* the second round reads the rewritten file */
        l = reopen(l, &s);
        assert_int_equal(s.n, 1);
        assert_memory_equal(&s.v[0], &e, sizeof e);
    }
    dc_fill_log_free(l);
}

/* Threads write in whatever order. */
TEST_WITH(order_does_not_matter, setup, teardown)
{
    static const struct dc_fill_log_entry lines[] = {
        {.fill_id = "a", .seen = 1, .claim = "one"},
        {.fill_id = "a", .ended = 1, .outcome.reason = "Busy"},
        {.fill_id = "a", .seen = 2, .claim = "two"},
        {.fill_id = "a", .ended = 2, .outcome.reason = "Timeout"},
        {.fill_id = "a", .cancelled = 1},
    };
    static const int orders[][DC_LEN(lines)] = {
        {0, 1, 2, 3, 4}, {4, 3, 2, 1, 0}, {2, 0, 3, 1, 4}, {1, 3, 4, 0, 2}};

    for (size_t i = 0; i < DC_LEN(orders); i++) {
        struct dc_fill_log_entry e = {0};

        for (size_t k = 0; k < DC_LEN(lines); k++)
            dc_fill_log_merge(&e, &lines[orders[i][k]]);
        assert_int_equal(e.seen, 2);
        assert_int_equal(e.ended, 2);
        assert_int_equal(e.cancelled, 1);
        assert_string_equal(e.claim, "two");
        assert_string_equal(e.outcome.reason, "Timeout");
        assert_true(dc_fill_log_is_open(&e));
    }
}

TEST_WITH(fill_is_open_until_cancelled_or_closed, setup, teardown)
{
    static const struct {
        const char *name;
        int64_t seen, cancelled, closed;
        bool open;
    } cases[] = {
        {"never seen", 0, 0, 0, false},
        {"seen", 1, 0, 0, true},
        {"cancelled", 1, 1, 0, false},
        {"closed", 1, 0, 1, false},
        {"seen again after it was cancelled and closed", 2, 1, 1, true},
        {"cancelled after it was last seen", 2, 3, 0, false},
        {"cancelled without being seen", 0, 1, 0, false},
        {"seen again after it was closed", 2, 0, 1, true},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        const struct dc_fill_log_entry e = {
            .seen = cases[i].seen, .cancelled = cases[i].cancelled, .closed = cases[i].closed};

        print_message("%s\n", cases[i].name);
        assert_int_equal(dc_fill_log_is_open(&e), cases[i].open);
    }
}

TEST_WITH(damaged_lines_are_skipped, setup, teardown)
{
    struct seen s;

    write_text("{\"fill\":\"a\",\"seen\":1}\n"
               "nonsense\n"
               "\n"
               "{\"fill\":\"../x\",\"seen\":1}\n"
               "{\"fill\":\"b\",\"seen\":-1}\n"
               "{\"fill\":\"b\",\"seen\":\"1\"}\n"
               "{\"fill\":\"b\",\"claim\":7}\n"
               "{\"seen\":1}\n"
               "[]\n"
               "{\"fill\":\"c\",\"seen\":2,\"other\":1}\n"
               "{\"fill\":\"a\",\"seen\":9}");
    struct dc_fill_log *l = reopen(NULL, &s);
    assert_int_equal(s.n, 2);
    assert_string_equal(s.v[0].fill_id, "a");
    assert_int_equal(s.v[0].seen, 1);
    assert_string_equal(s.v[1].fill_id, "c"); /* a newer agent may add fields */
    add(l, &(struct dc_fill_log_entry){.fill_id = "b", .seen = 5});
    l = reopen(l, &s);
    assert_int_equal(s.n, 3);
    dc_fill_log_free(l);
}

TEST_WITH(log_keeps_only_the_latest_fills, setup, teardown)
{
    struct dc_fill_log_entry e = {.fill_id = "kept", .seen = 7};
    struct seen s;
    struct stat st;
    FILE *f = fopen(path, "we");

    assert_non_null(f);
    fprintf(f, "{\"fill\":\"kept\",\"seen\":6}\n");
    for (int i = 0; i < DC_FILL_LOG_FILLS_MAX + 100; i++)
        fprintf(f, "{\"fill\":\"f%d\",\"seen\":1}\n{\"fill\":\"kept\",\"closed\":%d}\n", i, i);
    assert_int_equal(fclose(f), 0);
    struct dc_fill_log *l = reopen(NULL, &s);
    assert_int_equal(s.n, DC_FILL_LOG_FILLS_MAX);
    assert_string_equal(s.v[0].fill_id, "f101"); /* the oldest are gone */
    for (int i = 0; i < DC_FILL_LOG_LINES_MAX - DC_FILL_LOG_FILLS_MAX; i++) {
        e.seen++;
        add(l, &e);
    }
    assert_int_equal(stat(path, &st), 0);
    assert_true(st.st_size < 200 * 1024); /* has been written anew */
    l = reopen(l, &s);
    assert_int_equal(s.n, DC_FILL_LOG_FILLS_MAX);
    dc_fill_log_free(l);
}

TEST_WITH(full_disk_leaves_no_partial_line, setup, teardown)
{
    const struct dc_fill_log_entry first = {.fill_id = "a", .seen = 1};
    const struct dc_fill_log_entry more = {.fill_id = "a", .seen = 2, .claim = "a longer one"};
    struct rlimit old, small;
    struct seen s;
    struct stat st;
    struct dc_err err = {0};
    struct dc_fill_log *l = reopen(NULL, &s);

    add(l, &first);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &old), 0);
    small = (struct rlimit){(rlim_t)st.st_size + 10, old.rlim_max};
    (void)signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &small), 0);
    int rc = dc_fill_log_add(l, &more, &err);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &old), 0);
    assert_int_equal(rc, -1);
    assert_int_equal(err.kind, DC_EXHAUSTED);
    assert_non_null(strstr(err.msg, "fill a"));
    add(l, &(struct dc_fill_log_entry){.fill_id = "b", .seen = 1});
    l = reopen(l, &s);
    assert_int_equal(s.n, 2);
    assert_int_equal(s.v[0].seen, 1);
    dc_fill_log_free(l);
}

TEST_WITH(unreadable_log_is_reported, setup, teardown)
{
    struct dc_fill_log *l = NULL;
    struct dc_err err = {0};
    struct seen s = {0};

    assert_int_equal(mkdir(path, 0700), 0);
    assert_int_equal(dc_fill_log_open(dir, note, &s, &l, &err), -1);
    assert_int_equal(err.kind, DC_CORRUPT);
    assert_non_null(strstr(err.msg, "fills.log"));
    assert_int_equal(rmdir(path), 0);
    dc_err_clear(&err);
    assert_int_equal(dc_fill_log_open("/nowhere", note, &s, &l, &err), -1);
    assert_int_equal(err.kind, DC_DEVICE);
    assert_null(l);
}

#define WRITERS 4
#define EACH    50

static void *write_many(void *arg)
{
    struct dc_fill_log_entry e = {.fill_id = "x"};
    struct dc_fill_log *l = arg;

    for (int i = 1; i <= EACH; i++) {
        struct dc_err err = {0};

        e.seen = i;
        if (dc_fill_log_add(l, &e, &err) != 0)
            return arg;
    }
    return NULL;
}

TEST_WITH(concurrent_writers_lose_nothing, setup, teardown)
{
    pthread_t threads[WRITERS];
    struct seen s;
    struct dc_fill_log *l = reopen(NULL, &s);

    for (int i = 0; i < WRITERS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, write_many, l), 0);
    for (int i = 0; i < WRITERS; i++) {
        void *failed = l;

        assert_int_equal(pthread_join(threads[i], &failed), 0);
        assert_null(failed);
    }
    l = reopen(l, &s);
    assert_int_equal(s.n, 1);
    assert_int_equal(s.v[0].seen, EACH);
    dc_fill_log_free(l);
}

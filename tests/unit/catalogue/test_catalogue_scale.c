// SPDX-License-Identifier: Apache-2.0
/* test_catalogue_scale.c - how requests, comparisons and memory grow with the backups. */
#include "unit/catalogue/bucket_tables.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/system/cgroup.h"
#include "base/text/text_list.h"
#include "catalogue/lineage.h"
#include "catalogue/prune.h"
#include "catalogue/read_cache.h"
#include "decant/loop.h"
#include "lib/test.h"
#include "node/backup/backups.h"
#include "node/tasks/tasks.h"
#include "rpc/msg.h"
#include "store/concurrent_calls.h"

enum { DAY_S = 86400, NAME_SIZE = 64 };

static char *format_name(const char *schedule, size_t day, char ret[NAME_SIZE])
{
    const time_t time_s = (time_t)(day + 1) * DAY_S;
    const int len = snprintf(ret, NAME_SIZE, "%s", schedule);

    (void)strftime(ret + len, NAME_SIZE - (size_t)len, "-%Y%m%d-%H%M%S",
                   gmtime_r(&time_s, &(struct tm){0}));
    return ret;
}

#define NAME(schedule, day) format_name(schedule, day, (char[NAME_SIZE]){0})

/* --- Requests. The store answers all pending ones at once, which is one round trip. --- */

static struct remote {
    struct bucket bucket;
    struct dc_store_type type;
    struct dc_loop *loop;
    struct dc_loop_timer timer;
    struct dc_store_call *pending[DC_STORE_CONCURRENT_CALLS];
    size_t n_pending;
    unsigned round_trips, requests;
    unsigned failing_request; /* Its number, counted from 1. */
    uint64_t memory_limit;
} remote;

__typeof__(dc_get_memory_limit) __wrap_dc_get_memory_limit;
uint64_t __wrap_dc_get_memory_limit(void)
{
    return remote.memory_limit;
}

static void answer_requests(struct dc_loop_timer *timer)
{
    (void)timer;
    remote.round_trips++;
    for (size_t i = 0; i < remote.n_pending; i++)
        memory_store.start(remote.pending[i]);
    remote.n_pending = 0;
}

static void queue_request(struct dc_store_call *c)
{
    assert_true(remote.n_pending < DC_STORE_CONCURRENT_CALLS);
    remote.pending[remote.n_pending++] = c;
    dc_loop_timer_arm(remote.loop, &remote.timer, 0);
}

static int admit_request(const struct dc_store_call *c, const char *path, struct dc_err *err)
{
    (void)c, (void)path;
    return ++remote.requests == remote.failing_request ? dc_fail(err, DC_REMOTE, 0, "busy") : 0;
}

static bool is_never_stopped(void *arg)
{
    (void)arg;
    return false;
}

static int open_remote(void **state)
{
    static const struct dc_source_spec spec = {.url = "/object"};

    (void)state;
    remote =
        (struct remote){.bucket = {.memory.admit = admit_request, .settings = json_object()},
                        .type = memory_store,
                        .timer.fire = answer_requests};
    remote.type.start = queue_request;
    assert_int_equal(dc_loop_new(&remote.loop, &(struct dc_err){0}), 0);
    const struct dc_store_access access = {.loop = remote.loop,
                                           .spec = &spec,
                                           .stopped = is_never_stopped,
                                           .arg = &remote.bucket.memory};
    return dc_store_open_as(&remote.type, &access, &remote.bucket.top.store,
                            &(struct dc_err){0});
}

static int close_remote(void **state)
{
    (void)state;
    dc_catalogue_done(&remote.bucket.catalogue);
    dc_store_close(&remote.bucket.top.store);
    memory_bucket_done(&remote.bucket.memory);
    json_decref(remote.bucket.settings);
    dc_loop_free(remote.loop);
    return 0;
}

/* Stores daily backups, each of which builds on the one before it. */
static void store_days(const char *verb, const char *schedule, size_t n)
{
    char step[3 * NAME_SIZE];

    for (size_t day = 0; day < n; day++) {
        (void)snprintf(step, sizeof step, "%s %s%s%s", verb, NAME(schedule, day),
                       day > 0 ? " " : "", day > 0 ? NAME(schedule, day - 1) : "");
        bucket_run_script(&remote.bucket, step);
    }
}

static struct dc_catalogue *list_all(void)
{
    struct dc_catalogue *c = &remote.bucket.catalogue;

    dc_catalogue_done(c);
    assert_int_equal(dc_catalogue_list(&remote.bucket.top, NULL, c, &(struct dc_err){0}), 0);
    remote.requests = remote.round_trips = 0;
    return c;
}

TEST_WITH(backups_are_read_concurrently, open_remote, close_remote)
{
    store_days("export", "db", 100);
    struct dc_catalogue *c = list_all();

    assert_int_equal(dc_catalogue_read_all(c, &(struct dc_err){0}), 0);
    assert_int_equal(remote.requests, 300);
    assert_in_range(remote.round_trips, 1, 30);
    dc_catalogue_foreach (c, b) {
        assert_int_equal(b->state, DC_BACKUP_COMPLETE);
        assert_int_equal(json_array_size(b->needs), b > c->backups);
    }
}

TEST_WITH(a_failed_prefetch_changes_no_result, open_remote, close_remote)
{
    store_days("export", "db", 3);
    for (unsigned nth = 1; nth <= 9; nth++) {
        remote.failing_request = 0;
        struct dc_catalogue *c = list_all();

        remote.failing_request = nth;
        assert_int_equal(dc_catalogue_read_all(c, &(struct dc_err){0}), 0);
        dc_catalogue_foreach (c, b)
            assert_true(dc_backup_is_good(c, b) && b->owner.owner[0]);
    }
}

TEST_WITH(an_index_continues_after_its_prefetched_start, open_remote, close_remote)
{
    bucket_run_script(&remote.bucket,
                      "blocks=1000; export Mon; blocks=2; export Tue; size Tue" INDEX " 70000");
    struct dc_catalogue *c = list_all();

    assert_int_equal(dc_catalogue_read_all(c, &(struct dc_err){0}), 0);
    assert_int_equal(c->backups[0].state, DC_BACKUP_COMPLETE);
    assert_int_equal(c->backups[1].state, DC_BACKUP_DAMAGED);
}

TEST_WITH(the_latest_backup_is_found_without_reading_old_ones, open_remote, close_remote)
{
    store_days("push", "disk", 50);
    store_days("export", "db", 50);
    struct dc_catalogue *c = list_all();

    assert_int_equal(dc_catalogue_read_latest(c, "db", &(struct dc_err){0}), 0);
    assert_in_range(remote.requests, 1, 2);
    assert_int_equal(dc_catalogue_read_latest(c, "disk", &(struct dc_err){0}), 0);
    assert_in_range(remote.requests, 1, 6);
}

static Decant__V1alpha1__FindBackupResponse *find_backup(
    const Decant__V1alpha1__FindBackupRequest *request)
{
    Decant__V1alpha1__FindBackupResponse *reply =
        dc_msg_new(&decant__v1alpha1__find_backup_response__descriptor);

    remote.requests = remote.round_trips = 0;
    assert_int_equal(
        dc_serve_find_backup(&(struct dc_push_object){.store = remote.bucket.top.store},
                             request, reply, &(struct dc_err){0}),
        0);
    return reply;
}

static void check_choice(const Decant__V1alpha1__FindBackupRequest *request, const char *name,
                         unsigned most_round_trips)
{
    Decant__V1alpha1__FindBackupResponse *reply = find_backup(request);

    assert_string_equal(reply->name, name);
    assert_in_range(remote.round_trips, 1, most_round_trips);
    protobuf_c_message_free_unpacked(&reply->base, NULL);
}

TEST_WITH(a_named_backup_needs_only_its_prefix_and_its_bases, open_remote, close_remote)
{
    Decant__V1alpha1__FindBackupRequest request = DECANT__V1ALPHA1__FIND_BACKUP_REQUEST__INIT;

    store_days("export", "db", 100);
    request.name = NAME("db", 50);
    check_choice(&request, NAME("db", 50), 3);
    assert_int_equal(remote.requests, 5);
}

TEST_WITH(a_restore_ignores_other_schedules, open_remote, close_remote)
{
    Decant__V1alpha1__FindBackupRequest request = DECANT__V1ALPHA1__FIND_BACKUP_REQUEST__INIT;
    char schedule[] = "db", volume[] = "disk";

    store_days("export", "web", 100);
    store_days("export", "db", 4);
    request.schedule = schedule;
    request.volume = volume;
    check_choice(&request, NAME("db", 3), 5);
    request.as_of = 2 * DAY_S;
    check_choice(&request, NAME("db", 1), 5);
    request.as_of = 0;
    request.chosen = NAME("db", 0);
    check_choice(&request, NAME("db", 0), 6);
}

TEST_WITH(backups_that_lack_a_volume_are_read_concurrently, open_remote, close_remote)
{
    Decant__V1alpha1__FindBackupRequest request = DECANT__V1ALPHA1__FIND_BACKUP_REQUEST__INIT;
    char schedule[] = "db", volume[] = "logs", step[2 * NAME_SIZE];

    store_days("export", "db", 100);
    request.schedule = schedule;
    request.volume = volume;
    request.allows_none = request.allows_mixed = true;
    /* The listing takes 72 of the round trips. */
    check_choice(&request, "", 120);
    request.as_of = DAY_S;
    check_choice(&request, "", 120);
    /* The search ends at a backup with the volume. */
    (void)snprintf(step, sizeof step, "volume=logs; export %s", NAME("db", 96));
    bucket_run_script(&remote.bucket, step);
    request.as_of = 0;
    check_choice(&request, NAME("db", 96), 120);
    assert_in_range(remote.requests, 100, 190);
}

static void check_refused_for_memory(const Decant__V1alpha1__FindBackupRequest *request)
{
    Decant__V1alpha1__FindBackupResponse reply = DECANT__V1ALPHA1__FIND_BACKUP_RESPONSE__INIT;
    struct dc_err err = {0};

    remote.requests = 0;
    assert_int_equal(
        dc_serve_find_backup(&(struct dc_push_object){.store = remote.bucket.top.store},
                             request, &reply, &err),
        -1);
    assert_int_equal(err.kind, DC_NO_MEMORY);
    assert_non_null(strstr(err.msg, "can still be restored"));
}

TEST_WITH(only_a_named_backup_is_found_if_memory_is_short, open_remote, close_remote)
{
    Decant__V1alpha1__FindBackupRequest request = DECANT__V1ALPHA1__FIND_BACKUP_REQUEST__INIT;
    char schedule[] = "db", volume[] = "disk", other[] = "logs";

    store_days("export", "db", 100);
    remote.memory_limit = 64 * DC_KIB;
    request.schedule = schedule;
    request.volume = volume;
    check_refused_for_memory(&request);
    assert_in_range(remote.requests, 1, 10);
    request.chosen = NAME("db", 50);
    check_choice(&request, NAME("db", 50), 15);
    /* An earlier backup may have this volume, so it must not start empty. */
    request.volume = other;
    request.allows_none = true;
    check_refused_for_memory(&request);
    request.name = NAME("db", 50);
    check_choice(&request, NAME("db", 50), 3);
}

TEST_WITH(memory_is_reserved_before_reading_and_is_shared, open_remote, close_remote)
{
    DC_AUTO(dc_catalogue_done) struct dc_catalogue second = {0};
    struct dc_err err = {0};

    store_days("export", "db", 100);
    remote.memory_limit = (list_all()->memory.bytes + 50 * DC_KIB) / 3 * 4;
    struct dc_catalogue *c = list_all();

    assert_int_equal(dc_catalogue_read_all(c, &err), -1);
    assert_int_equal(err.kind, DC_NO_MEMORY);
    assert_int_equal(remote.requests, 0);
    assert_int_equal(dc_catalogue_read_latest(c, "db", &(struct dc_err){0}), 0);
    assert_int_equal(dc_catalogue_list(&c->top, NULL, &second, &(struct dc_err){0}), -1);
}

TEST_WITH(the_objects_of_a_backup_are_deleted_concurrently, open_remote, close_remote)
{
    struct dc_store_prefix prefix = remote.bucket.top;
    dc_autobuf struct dc_buf marker = DC_BUF(DC_MIB);
    struct dc_removed removed;
    char path[NAME_SIZE];

    dc_marker_begin(&marker, "us", "");
    for (int i = 0; i < 100; i++) {
        (void)snprintf(path, sizeof path, "/a/%d%s", i / 2, i % 2 ? ".zst" : DC_CHAIN_ENDING);
        (void)memory_bucket_put(&remote.bucket.memory, path, "x", 1);
        dc_marker_add_line(&marker, DC_MARKER_OBJECT, path + strlen("/a/"));
    }
    assert_int_equal(dc_marker_end(&marker, &(struct dc_err){0}), 0);
    (void)memory_bucket_put(&remote.bucket.memory, "/a" OWNER, marker.data, marker.len);
    memcpy(prefix.path, "a/", sizeof "a/");
    assert_int_equal(dc_owner_remove(&prefix, DC_BACKUP_OWNER,
                                     &(struct dc_removal){.owner = "us"}, &removed,
                                     &(struct dc_err){0}),
                     0);
    assert_null(remote.bucket.memory.versions);
    /* The two listings of the whole backup have 15 pages each. */
    assert_in_range(remote.round_trips, 1, 60);
}

static unsigned count_requests_to_delete_pushes(unsigned volumes)
{
    struct dc_store_prefix prefix = remote.bucket.top;
    struct dc_removed removed;
    char text[NAME_SIZE];

    for (unsigned i = 0; i < volumes; i++) {
        (void)snprintf(text, sizeof text, "volume=data-%u; push a", i);
        bucket_run_script(&remote.bucket, text);
    }
    memcpy(prefix.path, "a/", sizeof "a/");
    remote.requests = 0;
    for (unsigned i = 0; i < volumes; i++) {
        (void)snprintf(text, sizeof text, "data-%u" DC_BACKUP_PUSH, i);
        assert_int_equal(dc_owner_remove(&prefix, text,
                                         &(struct dc_removal){.owner = DC_PUSH_OWNER}, &removed,
                                         &(struct dc_err){0}),
                         0);
    }
    assert_null(remote.bucket.memory.versions);
    return remote.requests;
}

TEST_WITH(deleting_a_pushed_volume_does_not_list_the_others, open_remote, close_remote)
{
    for (int pass = 0; pass < 2; pass++) {
        const unsigned few = count_requests_to_delete_pushes(3);

        assert_in_range(count_requests_to_delete_pushes(30), few, 10 * few);
        bucket_run_script(&remote.bucket, "versions");
    }
}

/* --- Memory. This store makes up its listing, and has no other operation. --- */

enum { LISTED_BACKUPS = 4500, OBJECTS_PER_BACKUP = 100 };

static int list_generated_page(struct dc_store_call *c, struct dc_err *err)
{
    static size_t day;
    char path[2 * NAME_SIZE], name[NAME_SIZE];

    (void)format_name("db", day, name);
    for (int i = 0; i < OBJECTS_PER_BACKUP; i++) {
        (void)snprintf(path, sizeof path, "%s/volume-%03d" DC_CHAIN_ENDING, name, i);
        struct dc_object *o = dc_store_add_entry(c, path, err);

        memset(o->etag, 'e', sizeof "\"0123456789abcdef0123456789abcdef\"" - 1);
    }
    c->more = ++day < LISTED_BACKUPS;
    return 0;
}

static size_t measure_heap(void)
{
    const struct mallinfo2 m = mallinfo2();

    return m.uordblks + m.hblkhd;
}

TEST_WITH(a_listed_object_takes_little_memory, open_remote, close_remote)
{
    const size_t before = measure_heap();
    size_t len = 0;

    remote.type.start = NULL;
    remote.type.run[DC_STORE_LIST] = list_generated_page;
    struct dc_catalogue *c = list_all();

    assert_int_equal(c->n, LISTED_BACKUPS);
    assert_true(measure_heap() <= before + (size_t)150 * LISTED_BACKUPS * OBJECTS_PER_BACKUP);
    assert_true(measure_heap() <= before + c->memory.bytes + DC_MIB);
    /* The cache has room for the newest of them. */
    dc_catalogue_foreach (c, b)
        b->cached_objects = b > c->backups + c->n - 3 ? json_object() : NULL;
    dc_autofree void *cache = dc_summary_make(c, &len);
    assert_non_null(cache);
    assert_in_range(len, 1, 256 * DC_KIB);
}

/* --- Comparisons --- */

static size_t comparisons;

__typeof__(dc_json_strings_contain) __real_dc_json_strings_contain,
    __wrap_dc_json_strings_contain;
bool __wrap_dc_json_strings_contain(const json_t *array, const char *text)
{
    comparisons++;
    return __real_dc_json_strings_contain(array, text);
}

__typeof__(dc_backup_is_good) __real_dc_backup_is_good, __wrap_dc_backup_is_good;
bool __wrap_dc_backup_is_good(const struct dc_catalogue *c, const struct dc_backup *b)
{
    comparisons++;
    return __real_dc_backup_is_good(c, b);
}

enum history {
    ONE_VOLUME,
    ONE_SOURCE,
    A_NEW_VOLUME_EACH_DAY,
    A_NEW_SOURCE_EACH_DAY,
    A_NEW_LINEAGE_HALFWAY,
    ALL_NEED_A_KEY,
    FOREIGN_PUSHES_OF_THE_SAME_SOURCE,
    HISTORIES
};

static struct dc_backup make_backup(enum history history, char (*names)[NAME_SIZE], size_t day,
                                    size_t n)
{
    const bool has_two_owners = history == FOREIGN_PUSHES_OF_THE_SAME_SOURCE;
    const bool is_foreign = has_two_owners && day % 2 == 0;
    /* The names of pushes count as dated only from the year 2000. */
    const char *name = format_name(is_foreign ? "web" : "db", 31 * 365 + day, names[day]);
    const char *volume = history == A_NEW_VOLUME_EACH_DAY ? name : "disk";
    const bool is_pushed =
        history == ONE_SOURCE || history == A_NEW_SOURCE_EACH_DAY || has_two_owners;
    const bool has_new_line = history == A_NEW_LINEAGE_HALFWAY && day > n / 2;

    return (struct dc_backup){
        .name = name,
        .time_s = (int64_t)(day + 1) * DAY_S,
        .has_manifests = !is_pushed,
        .is_pushed = is_pushed,
        .has_index = true,
        .is_ours = !is_foreign,
        .state = history == ALL_NEED_A_KEY ? DC_BACKUP_NEEDS_KEY : DC_BACKUP_COMPLETE,
        .drill.restored_s = day % 10 == 9,
        .volumes = json_pack("[s]", volume),
        .needs = day % 7 ? json_pack("[s]", names[day - 1]) : json_array(),
        .lineages = json_pack("{ss}", volume, has_new_line ? "line=b" : "line=a"),
        .pushes = is_pushed ? json_pack("{s{ss}}", volume, "source",
                                        history == A_NEW_SOURCE_EACH_DAY ? name : "sda")
                            : NULL};
}

static int ignore_result(void *arg, const struct dc_backup *b, const struct dc_removed *removed,
                         struct dc_err *err)
{
    (void)arg, (void)b, (void)removed, (void)err;
    return 0;
}

static size_t count_comparisons(enum history history, size_t n)
{
    dc_autofree char(*names)[NAME_SIZE] = calloc(n, sizeof *names);
    DC_AUTO(dc_catalogue_done)
    struct dc_catalogue c = {.backups = calloc(n, sizeof *c.backups)};
    const struct dc_prune_policy policy = {.rules.last = 7};
    char ambiguity[DC_AMBIGUITY_SIZE];

    for (; c.n < n; c.n++)
        c.backups[c.n] = make_backup(history, names, c.n, n);
    comparisons = 0;
    dc_catalogue_sort(&c);
    dc_history_describe_ambiguity(&c, ambiguity);
    assert_int_equal(dc_catalogue_apply_retention(&policy, &c, &(struct dc_err){0}), 0);
    assert_null(dc_catalogue_find_backup_to_verify(&c));
    dc_catalogue_foreach (&c, b)
        json_decref(dc_backup_list_last_copies(&c, b));
    assert_int_equal(
        dc_catalogue_prune(&c, &policy, true, ignore_result, NULL, &(struct dc_err){0}), 0);
    return comparisons;
}

TEST(ten_times_the_backups_take_at_most_twelve_times_the_comparisons)
{
    for (enum history history = ONE_VOLUME; history < HISTORIES; history++) {
        const size_t few = count_comparisons(history, 200);

        print_message("history %d\n", (int)history);
        assert_in_range(count_comparisons(history, 2000), few, 12 * few);
    }
}

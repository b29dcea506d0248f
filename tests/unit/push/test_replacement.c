// SPDX-License-Identifier: Apache-2.0
/*
 * test_replacement.c - a push that replaces a backup, and a prune, with each request failing in
 * turn. The bucket is in memory, and is shared by the pushes and the catalogue.
 */
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/text/text.h"
#include "base/text/text_list.h"
#include "base/time/clock.h"
#include "catalogue/prune.h"
#include "chain/backup_names.h"
#include "decant/cleanup.h"
#include "decant/logging.h"
#include "lib/memory_store.h"
#include "lib/test.h"
#include "lib/tool.h"
#include "push/incremental/base_backup.h"
#include "push/push.h"

#define KEY       "AGE-SECRET-KEY-1LKK3PLDV888RVC8YF8S5VAM33YS4J4G76XMHW5VPYNCCNLCLKWHSHY7WWC"
#define OTHER_KEY "AGE-SECRET-KEY-1JD6LDGUNCUG8ZQHJ63NDCFVVYDWKY6NDE825RMM3X4R89EKGY5FSFWLMJ3"
#define INDEX     "/day/disk" DC_CHAIN_ENDING

/* One push. Its disk, and the name of its source, are `name`. */
struct backup {
    const char *name, *base, *key;
    bool is_gzip;
};

struct scenario {
    const char *name;
    struct backup old, new;
    bool has_versions, has_locks;
    bool was_replaced; /* The old backup is itself a replacement. */
};

static struct fixture {
    struct memory_bucket bucket;
    struct dc_loop *loop;
    unsigned requests, parts;
    /* This request fails, counted from 1. With `is_killed`, so do all later ones. */
    unsigned fails_at;
    bool is_killed, denies_deletes, denies_reads, denies_lists;
    enum { CONDITION_WORKS, CONDITION_IGNORED, CONDITION_REFUSED, OVERWRITES_DENIED } condition;
    void (*before_completion)(void), (*before_table)(void);
} t;

static char disks[] = "/tmp/decant-replacement-XXXXXX";

/* Two pushes that take turns with each request, after the first has had a head start. */
static struct race {
    sem_t turn[2];
    bool is_running[2];
    unsigned head_start;
} race;
static _Thread_local unsigned racer;
static _Thread_local struct dc_loop *racer_loop;

static void take_turns(void)
{
    if (race.head_start > 0) {
        race.head_start--;
    } else if (race.is_running[!racer]) {
        (void)sem_post(&race.turn[!racer]);
        (void)sem_wait(&race.turn[racer]);
    }
}

/* --- The bucket --- */

int __wrap_dc_store_open(const struct dc_store_access *access, struct dc_store **ret,
                         struct dc_err *err);
int __wrap_dc_store_open(const struct dc_store_access *access, struct dc_store **ret,
                         struct dc_err *err)
{
    return dc_store_open_as(&memory_store, access, ret, err);
}

/* Like Amazon S3, this reveals that an object is missing only to those who may list. */
static bool is_denied(const struct dc_store_call *c, bool exists)
{
    if (c->op == DC_STORE_STAT || c->op == DC_STORE_READ)
        return exists ? t.denies_reads : t.denies_lists;
    if (c->op == DC_STORE_LIST || c->op == DC_STORE_LIST_UPLOADS)
        return t.denies_lists;
    if (c->op == DC_STORE_WRITE || c->op == DC_STORE_COMPLETE)
        return exists && t.condition == OVERWRITES_DENIED;
    return c->op == DC_STORE_DELETE && t.denies_deletes;
}

static int admit_request(const struct dc_store_call *c, const char *path, struct dc_err *err)
{
    take_turns();
    if (t.before_table && c->op == DC_STORE_WRITE && dc_ends_with(path, DC_CHAIN_TABLE))
        t.before_table();
    if (++t.requests == t.fails_at || (t.is_killed && t.fails_at && t.requests > t.fails_at))
        return dc_fail(err, DC_TIMEOUT, 0, "no answer");
    if (is_denied(c, memory_bucket_find(&t.bucket, path, "")))
        return dc_fail(err, DC_DENIED, 0, "denied");
    if (c->if_absent && t.condition == CONDITION_REFUSED)
        return dc_fail(err, DC_UNSUPPORTED, 0, "not implemented");
    if (c->if_absent && t.condition == CONDITION_IGNORED)
        memory_bucket_erase(&t.bucket, path);
    t.parts += c->op == DC_STORE_PART && !dc_ends_with(c->name, DC_CHAIN_TABLE);
    return 0;
}

static bool never_stops(void *arg)
{
    (void)arg;
    return false;
}

static void reset_bucket(bool has_versions, bool has_locks)
{
    memory_bucket_done(&t.bucket);
    t = (struct fixture){.loop = t.loop,
                         .bucket = {.has_versions = has_versions,
                                    .has_locks = has_locks,
                                    .admit = admit_request}};
}

static void fail_request(unsigned nth, bool is_killed)
{
    t.requests = t.parts = 0;
    t.fails_at = nth;
    t.is_killed = is_killed;
}

static int run_hook(void *arg, struct dc_err *err)
{
    void (*hook)(void) = t.before_completion;

    (void)arg, (void)err;
    t.before_completion = NULL;
    if (hook)
        hook();
    return 0;
}

static struct dc_err try_push(const char *directory, const struct backup *b)
{
    dc_autofree char *path = dc_asprintf("%s/%s", disks, b->name);
    dc_autofree char *url = dc_asprintf("/%s/disk" DC_CHAIN_ENDING, directory);
    const struct dc_push_spec spec = {
        .loop = racer_loop ? racer_loop : t.loop,
        .path = path,
        .format = b->is_gzip ? DC_EXPORT_GZIP : DC_EXPORT_ZSTD,
        .to = {.url = url, .key = b->key},
        .changes_since = b->base,
        .is_standalone = true,
        .source_id = b->name,
        .lock.until_s = t.bucket.has_locks ? dc_clock_wall_ms() / 1000 + 3600 : 0,
        .memory_bytes = DC_MIB,
        .read_back = t.denies_reads ? DC_READ_BACK_NOTHING : DC_READ_BACK_ALL,
        .stopped = never_stops,
        .check = run_hook,
        .arg = &t.bucket};
    struct dc_push_result result;
    struct dc_err err = {0};

    (void)dc_push_to_bucket(&spec, &result, &err);
    return err;
}

static void push(const char *directory, const struct backup *b)
{
    assert_string_equal(try_push(directory, b).msg, "");
}

struct reader {
    struct dc_source_spec spec;
    struct dc_store *store;
    struct dc_store_prefix top;
    struct dc_catalogue catalogue;
};

static void open_reader(struct reader *r, const char *url, const char *key)
{
    r->spec = (struct dc_source_spec){.url = url, .key = key};
    const struct dc_store_access access = {
        .loop = t.loop, .spec = &r->spec, .stopped = never_stops, .arg = &t.bucket};

    assert_int_equal(dc_store_open_as(&memory_store, &access, &r->store, &(struct dc_err){0}),
                     0);
    r->top = dc_store_get_prefix(r->store);
}

static void read_catalogue(struct reader *r, const char *key)
{
    struct dc_err err = {0};

    open_reader(r, "/", key);
    assert_int_equal(dc_catalogue_list(&r->top, NULL, &r->catalogue, &err), 0);
    assert_int_equal(dc_catalogue_read_all(&r->catalogue, &err), 0);
}

static void close_reader(struct reader *r)
{
    dc_catalogue_done(&r->catalogue);
    dc_store_close(&r->store);
}

static int ignore_outcome(void *arg, const struct dc_backup *b,
                          const struct dc_removed *removed, struct dc_err *err)
{
    (void)arg, (void)b, (void)removed, (void)err;
    return 0;
}

/*
 * Deletes `selected`, or else all but the last backup. Only the deletion's requests can fail.
 */
static int prune(const char *selected, const char *key, unsigned fails_at)
{
    static const char *const volumes[] = {"disk"};
    const struct dc_prune_policy policy = {.rules.last = 1,
                                           .selected = selected,
                                           .volumes_to_forget = {volumes, 1},
                                           .assumes_verified = true,
                                           .now_s = dc_clock_wall_ms() / 1000};
    DC_AUTO(close_reader) struct reader r = {0};

    fail_request(0, false);
    read_catalogue(&r, key);
    dc_catalogue_foreach (&r.catalogue, b)
        b->is_ours = true;
    fail_request(fails_at, true);
    return dc_catalogue_prune(&r.catalogue, &policy, false, ignore_outcome, NULL,
                              &(struct dc_err){0});
}

/* --- Checks --- */

/* Counts the uploads, and the current objects or all versions, whose paths contain `text`. */
static unsigned count_objects(const char *text, bool with_versions)
{
    unsigned n = 0;

    for (const struct memory_version *v = t.bucket.versions; v; v = v->next)
        n += strstr(v->object.name, text) &&
             (with_versions || memory_bucket_find(&t.bucket, v->object.name, "") == v);
    for (const struct memory_version *u = t.bucket.uploads; u; u = u->next)
        n += strstr(u->object.name, text) != NULL;
    return n;
}

/* This store's ETags are SHA-256 checksums. */
static const char *get_index_etag(void)
{
    return memory_bucket_find(&t.bucket, INDEX, "")->object.etag;
}

/* Reading a backup as a base verifies every block of these small disks. */
static void check_blocks(const struct backup *b, bool is_alone)
{
    DC_AUTO(close_reader) struct reader r = {0};
    DC_AUTO(dc_chain_index_done) struct dc_chain_index index = {0};
    struct dc_base_versions versions = {0};
    struct dc_err why_not = {0}, err = {0};

    open_reader(&r, "/later/disk" DC_CHAIN_ENDING, b->key);
    assert_int_equal(dc_base_index_read(&r.top, "day", &index, &versions, &why_not, &err), 0);
    assert_int_equal(dc_base_objects_check(&r.top, &index, &versions, &why_not, &err), 0);
    assert_string_equal(why_not.msg, "");
    dc_autofree char *table =
        dc_chain_table_reference(index.objects[index.n_objects - 1].reference, &err);
    const struct memory_version *stored =
        memory_bucket_find(&t.bucket, table + strlen(".."), "");

    assert_non_null(stored);
    assert_true(b->key || strstr(stored->data.data, get_index_etag()));
    /* The index, the data, the table, the marker and the ETag list. */
    if (is_alone)
        assert_int_equal(count_objects("/day/", false), 5);
}

/* Returns the backup's time in milliseconds. */
static int64_t check_listing(const struct backup *b, const char *key)
{
    DC_AUTO(close_reader) struct reader r = {0};

    read_catalogue(&r, key);
    const struct dc_backup *day = dc_catalogue_find(&r.catalogue, "day");
    assert_string_equal(dc_backup_state_name(day), b->key && !key ? "needs-key" : "complete");
    assert_int_equal(day->encrypted, b->key != NULL);
    assert_string_equal(dc_json_str(day->pushes, "disk.source"), b->name);
    assert_false(day->needs_unknown);
    assert_int_equal(json_array_size(day->needs), b->base != NULL);
    assert_true(!b->base || dc_json_strings_contain(day->needs, b->base));
    return day->record.clock_ms;
}

static int64_t check_backup(const struct backup *b, bool is_alone)
{
    check_blocks(b, is_alone);
    (void)check_listing(b, NULL);
    return check_listing(b, b->key);
}

/* --- Replacing --- */

static void push_old_backup(const struct scenario *s)
{
    reset_bucket(s->has_versions, s->has_locks);
    if (s->old.base)
        push(s->old.base, &(struct backup){"base", .key = s->old.key});
    if (s->new.base)
        push(s->new.base, &(struct backup){"base", .key = s->new.key});
    if (s->was_replaced)
        push("day", &(struct backup){"base", .key = s->old.key});
    push("day", &s->old);
}

enum aftermath { REPEAT_THE_PUSH, DELETE_THE_BACKUP };

/* Returns false if the push has fewer requests than `nth`. */
static bool interrupt_replacement(const struct scenario *s, unsigned nth, bool is_killed,
                                  enum aftermath next)
{
    push_old_backup(s);
    const int64_t old_ms = check_listing(&s->old, NULL);
    dc_autofree char *old_index = strdup(get_index_etag());

    while (dc_clock_wall_ms() == old_ms)
        (void)poll(NULL, 0, 1);
    fail_request(nth, is_killed);
    const bool has_failed = try_push("day", &s->new).kind != DC_OK, was_hit = t.requests >= nth;
    const bool is_new = strcmp(get_index_etag(), old_index) != 0, has_sent = t.parts > 0;
    const struct backup *stored = is_new ? &s->new : &s->old;

    fail_request(0, false);
    assert_true(is_new || has_failed);
    assert_int_equal(check_backup(stored, !has_failed) != old_ms, is_new);
    if (next == DELETE_THE_BACKUP) {
        assert_int_equal(prune("day", stored->key, 0), 0);
        assert_int_equal(count_objects("/day/", true), 0);
        return was_hit;
    }
    push("day", &s->new);
    assert_true(check_backup(&s->new, true) > old_ms);
    if (is_killed && !is_new && has_sent && !s->new.key)
        assert_int_equal(t.parts, 0);
    return was_hit;
}

static void one_backup_survives_each_failed_request(void **state)
{
    const struct scenario *s = *state;
    unsigned nth = 1;

    while (interrupt_replacement(s, nth, true, REPEAT_THE_PUSH))
        (void)interrupt_replacement(s, nth++, false,
                                    s->has_locks ? REPEAT_THE_PUSH : DELETE_THE_BACKUP);
    assert_true(nth > 20);
}

static const struct backup old = {.name = "old"}, new = {.name = "new"};

static void push_competitor(void)
{
    push("day", &(struct backup){.name = "base"});
}

TEST(a_push_that_was_overtaken_leaves_the_winner_intact)
{
    reset_bucket(false, false);
    push("day", &old);
    t.before_completion = push_competitor;
    assert_int_not_equal(try_push("day", &new).kind, DC_OK);
    (void)check_backup(&(struct backup){.name = "base"}, true);
}

struct racer {
    const char *directory;
    struct backup backup;
    struct dc_err err;
};

static void *run_second_racer(void *arg)
{
    struct racer *r = arg;

    racer = 1;
    (void)sem_wait(&race.turn[1]);
    if (dc_loop_new(&racer_loop, &r->err) == 0)
        r->err = try_push(r->directory, &r->backup);
    dc_loop_free(racer_loop);
    race.is_running[1] = false;
    (void)sem_post(&race.turn[0]);
    return NULL;
}

/* Returns false if the first push ends within its head start. */
static bool run_race(struct racer *first, struct racer *second, unsigned head_start)
{
    pthread_t thread;

    race = (struct race){.is_running = {true, true}, .head_start = head_start};
    assert_int_equal(sem_init(&race.turn[0], 0, 0) | sem_init(&race.turn[1], 0, 0), 0);
    assert_int_equal(pthread_create(&thread, NULL, run_second_racer, second), 0);
    first->err = try_push(first->directory, &first->backup);
    const bool has_overlapped = race.head_start == 0;
    race.head_start = 0;
    race.is_running[0] = false;
    (void)sem_post(&race.turn[1]);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_true(first->err.kind == DC_OK || second->err.kind == DC_OK);
    return has_overlapped;
}

TEST(one_of_two_overlapping_pushes_stores_its_backup)
{
    for (unsigned replaces = 0; replaces < 2; replaces++) {
        unsigned head_start = 0;

        for (bool has_overlapped = true; has_overlapped; head_start++) {
            struct racer r[] = {{"day", .backup = new}, {"day", .backup.name = "base"}};

            reset_bucket(false, false);
            if (replaces)
                push("day", &old);
            has_overlapped = run_race(&r[0], &r[1], head_start);
            const bool second_won = r[1].err.kind == DC_OK;
            const struct dc_err *lost = &r[!second_won].err;
            assert_true(lost->kind == DC_OK || strstr(lost->msg, "another"));
            (void)check_backup(&r[second_won].backup, false);
        }
        assert_true(head_start > 15);
    }
}

TEST(a_backup_survives_the_overlapping_replacement_of_its_base)
{
    for (unsigned first = 0; first < 2; first++) {
        unsigned head_start = 0;

        for (bool has_overlapped = true; has_overlapped; head_start++) {
            struct racer r[] = {{"day", .backup = {"new", .base = "a"}}, {"a", .backup = old}};

            reset_bucket(false, false);
            push("a", &(struct backup){.name = "base"});
            has_overlapped = run_race(&r[first], &r[!first], head_start);
            if (r[0].err.kind == DC_OK)
                check_blocks(&r[0].backup, false);
        }
        assert_true(head_start > 15);
    }
}

static void overwrite_new_data(void)
{
    (void)memory_bucket_put(&t.bucket, "/day/disk" DC_CHAIN_SECOND ".zst", "other", 5);
}

TEST(data_that_another_push_overwrote_replaces_nothing)
{
    reset_bucket(false, false);
    push("day", &old);
    t.before_table = overwrite_new_data;
    assert_int_equal(try_push("day", &new).kind, DC_CHANGED);
    (void)check_backup(&old, false);
}

static void push_dependant(void)
{
    push("later", &(struct backup){.name = "new", .base = "day"});
}

TEST(a_backup_that_becomes_a_base_meanwhile_is_kept)
{
    reset_bucket(false, false);
    push("day", &old);
    t.before_completion = push_dependant;
    assert_int_equal(try_push("day", &new).kind, DC_EXISTS);
    (void)check_backup(&old, false);
}

TEST(credentials_that_may_not_delete_can_replace)
{
    reset_bucket(false, false);
    t.denies_deletes = true;
    for (unsigned i = 0; i < 3; i++) {
        push("day", i % 2 ? &new : &old);
        (void)check_backup(i % 2 ? &new : &old, false);
    }
}

static enum dc_err_kind push_without_reading(const struct backup *b, bool may_list)
{
    t.denies_reads = t.denies_deletes = true;
    t.denies_lists = !may_list;
    const enum dc_err_kind kind = try_push("day", b).kind;

    t.denies_reads = t.denies_deletes = t.denies_lists = false;
    return kind;
}

TEST(write_only_credentials_replace_nothing)
{
    for (unsigned i = 0; i < 2 * (OVERWRITES_DENIED + 1); i++) {
        const struct backup incremental = {.name = "old", .base = "a"};

        push_old_backup(&(struct scenario){.old = incremental});
        t.condition = i / 2;
        const bool is_refused_by_store = t.condition == OVERWRITES_DENIED && i % 2 == 0;
        assert_int_equal(push_without_reading(&new, i % 2),
                         is_refused_by_store ? DC_DENIED : DC_EXISTS);
        (void)check_backup(&incremental, false);
        assert_int_equal(count_objects("/day/disk.zst", true), 0);
    }
}

TEST(write_only_credentials_use_a_new_name_if_an_old_backup_would_be_found)
{
    for (unsigned i = 0; i < 2 * (OVERWRITES_DENIED + 1); i++) {
        const bool may_list = i % 2;

        reset_bucket(false, false);
        t.condition = i / 2;
        if (!may_list && t.condition != CONDITION_WORKS && t.condition != OVERWRITES_DENIED) {
            assert_int_equal(push_without_reading(&new, may_list), DC_EXISTS);
            assert_int_equal(t.parts, 0);
            continue;
        }
        assert_int_equal(push_without_reading(&new, may_list), DC_OK);
        assert_int_not_equal(push_without_reading(&old, may_list), DC_OK);
        (void)check_backup(&new, false);
        assert_int_equal(prune("day", NULL, 0), 0);
        assert_int_equal(count_objects("/day/", true), 0);
    }
}

static void cut_connection(void)
{
    fail_request(1, true);
}

TEST(write_only_credentials_can_repeat_an_interrupted_upload)
{
    reset_bucket(false, false);
    t.before_completion = cut_connection;
    assert_int_equal(push_without_reading(&new, false), DC_TIMEOUT);
    fail_request(0, false);
    assert_int_equal(push_without_reading(&new, false), DC_OK);
    (void)check_backup(&new, false);
}

TEST(credentials_that_may_not_list_need_no_conditional_writes)
{
    for (unsigned condition = 0; condition < OVERWRITES_DENIED; condition++) {
        reset_bucket(false, false);
        t.condition = condition;
        t.denies_lists = true;
        push("day", &new);
        t.denies_lists = false;
        (void)check_backup(&new, true);
    }
}

TEST(an_unreadable_index_keeps_its_data)
{
    const struct backup sealed = {.name = "old", .key = KEY};

    reset_bucket(false, false);
    push("day", &sealed);
    push("day", &sealed);
    memory_bucket_erase(&t.bucket, "/day/disk" DC_BACKUP_ETAGS);
    assert_int_equal(try_push("day", &(struct backup){"new", .key = OTHER_KEY}).kind,
                     DC_EXISTS);
    check_blocks(&sealed, false);
}

static void record_damage(void)
{
    dc_autofree char *text =
        dc_asprintf("decant-drill 1\ntried %lld\nsuspect 0\ndamage rotten\nend\n",
                    (long long)(dc_clock_wall_ms() / 1000));

    (void)memory_bucket_put(&t.bucket, "/day/" DC_BACKUP_DRILL_FILE, text, strlen(text));
}

static void record_damage_a_second_later(void)
{
    (void)poll(NULL, 0, (int)(1001 - dc_clock_wall_ms() % 1000));
    record_damage();
    DC_AUTO(close_reader) struct reader r = {0};
    read_catalogue(&r, NULL);
    assert_string_equal(dc_backup_state_name(&r.catalogue.backups[0]), "complete");
    assert_string_equal(r.catalogue.backups[0].drill.damage, "rotten");
}

TEST(a_test_during_the_upload_describes_only_the_old_backup)
{
    DC_AUTO(close_reader) struct reader r = {0};

    reset_bucket(false, false);
    push("day", &old);
    t.before_completion = record_damage_a_second_later;
    push("day", &new);
    read_catalogue(&r, NULL);
    assert_true(dc_backup_is_good(&r.catalogue, &r.catalogue.backups[0]));
}

/* --- Pruning --- */

static bool interrupt_prune(bool has_versions, unsigned nth)
{
    reset_bucket(has_versions, false);
    push("a", &old);
    push("b", &(struct backup){.name = "old", .base = "a"});
    push("b", &(struct backup){.name = "old", .base = "a"});
    push("day", &old);
    const bool has_failed = prune(NULL, NULL, nth) != 0;

    assert_int_equal(prune(NULL, NULL, 0), 0);
    assert_int_equal(count_objects("/a/", true) + count_objects("/b/", true), 0);
    (void)check_backup(&old, true);
    return has_failed;
}

TEST(the_next_prune_finishes_a_killed_one)
{
    for (unsigned has_versions = 0; has_versions < 2; has_versions++) {
        unsigned nth = 1;

        while (interrupt_prune(has_versions, nth))
            nth++;
        assert_true(nth > 20);
    }
}

/* --- Setup --- */

/* The disks have two blocks, and differ in the first. */
static int create_disks(void **state)
{
    static const char *const names[] = {"base", "old", "new"};
    static char data[513 * DC_KIB] = {[512 * DC_KIB] = 1};

    (void)state;
    assert_non_null(mkdtemp(disks));
    for (size_t i = 0; i < DC_LEN(names); i++) {
        dc_autofree char *path = dc_asprintf("%s/%s", disks, names[i]);

        memcpy(data, names[i], strlen(names[i]) + 1);
        t_write_file(path, data, sizeof data);
    }
    return dc_loop_new(&t.loop, &(struct dc_err){0});
}

static int remove_disks(void **state)
{
    dc_autofree char *command = dc_asprintf("rm -r %s", disks);

    (void)state;
    memory_bucket_done(&t.bucket);
    dc_loop_free(t.loop);
    return t_run(command);
}

int main(void)
{
    static struct scenario scenarios[] = {
        {"full backups", .old = {.name = "old"}, .new = {.name = "new"}},
        {"a second replacement, with gzip", .old = {.name = "old"},
         .new = {"new", .is_gzip = true}, .was_replaced = true},
        {"another base, with versions", .old = {"old", .base = "a"},
         .new = {"new", .base = "b"}, .has_versions = true},
        {"encryption is added", .old = {.name = "old"}, .new = {"new", .key = KEY}},
        {"encryption is dropped, with versions", .old = {"old", .base = "a", .key = KEY},
         .new = {.name = "new"}, .has_versions = true},
        {"another key and base", .old = {"old", .base = "a", .key = KEY},
         .new = {"new", .base = "b", .key = OTHER_KEY}, .was_replaced = true},
        {"locks", .old = {.name = "old"}, .new = {"new", .base = "b"}, .has_versions = true,
         .has_locks = true},
    };

    for (size_t i = 0; i < DC_LEN(scenarios); i++)
        t_add_test((struct CMUnitTest){.name = scenarios[i].name,
                                       .test_func = one_backup_survives_each_failed_request,
                                       .initial_state = &scenarios[i]});
    dc_log_set_threshold(DC_LOG_ERROR);
    return t_run_tests(create_disks, remove_disks);
}

// SPDX-License-Identifier: Apache-2.0
/* catalogue/bucket_tables.c - runs the scripts of the rows, and injects the faults. */
#include "unit/catalogue/bucket_tables.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/text.h"
#include "chain/index.h"
#include "chain/manifests_header.h"
#include "lib/fault.h"

enum { TEXT_SIZE = 4096, DATA_BYTES = 1000 };

/* Monday begins at the Unix time 345600, and Tuesday at 432000. */
static const char *const days[][2] = {{"Mon", "db-19700105-000000"},
                                      {"Tue", "db-19700106-000000"},
                                      {"Wed", "db-19700107-000000"},
                                      {"Thu", "db-19700108-000000"},
                                      {"Fri", "db-19700109-000000"}};

/* Returns a new string with the backups' names in place of the days, or the reverse. */
static char *translate_days(const char *text, bool to_names)
{
    char *result = strdup(text);

    for (size_t i = 0; i < DC_LEN(days); i++)
        for (const char *at, *from = days[i][!to_names]; (at = strstr(result, from));) {
            dc_autofree char *old = result;

            result = dc_asprintf("%.*s%s%s", (int)(at - old), old, days[i][to_names],
                                 at + strlen(from));
        }
    return result;
}

/* --- Settings and results --- */

const char *bucket_get(const struct bucket *b, const char *key, const char *otherwise)
{
    return bucket_has(b, key) ? json_string_value(json_object_get(b->settings, key))
                              : otherwise;
}

bool bucket_has(const struct bucket *b, const char *key)
{
    return json_object_get(b->settings, key) != NULL;
}

int64_t bucket_get_number(const struct bucket *b, const char *key, int64_t otherwise)
{
    return bucket_has(b, key) ? strtoll(bucket_get(b, key, ""), NULL, 10) : otherwise;
}

void bucket_add(struct bucket *b, bool condition, const char *fmt, ...)
{
    char word[TEXT_SIZE];
    va_list args;

    if (!condition)
        return;
    va_start(args, fmt);
    (void)vsnprintf(word, sizeof word, fmt, args);
    va_end(args);
    t_fault_pause(true);
    assert_true(
        dc_buf_addf(&b->result, "%s%s", b->result.len > 0 && word[0] != ',' ? " " : "", word));
    t_fault_pause(false);
}

void bucket_add_names(struct bucket *b, const char *label, const json_t *names)
{
    const json_t *name;
    size_t i;

    json_array_foreach (names, i, name)
        bucket_add(b, true, "%s%c%s", i == 0 ? label : "", i == 0 ? '=' : ',',
                   json_string_value(name));
}

void bucket_add_directories(struct bucket *b)
{
    const char *last = "";

    for (const struct memory_version *v = b->memory.versions; v; v = v->next) {
        const char *path = v->object.name + 1;
        const size_t len = strcspn(path, "/");

        if (v->object.kind != DC_OBJECT_DATA || strncmp(path, last, len + 1) == 0)
            continue;
        bucket_add(b, true, "%s%.*s", last[0] ? "," : "left=", (int)len, path);
        last = path;
    }
}

/* --- Storing backups --- */

struct new_backup {
    struct bucket *bucket;
    const char *name, *base, *volume;
    bool is_encrypted;
    char data[DC_CHAIN_NAME]; /* The name of the object with its blocks. */
};

/* The object is dated a minute after the time in the backup's name. */
static void put_object(const struct new_backup *n, const char *stem, const char *ending,
                       const void *data, size_t len)
{
    dc_autofree char *path = dc_asprintf("/%s/%s%s", n->name, stem, ending);

    memory_bucket_put(&n->bucket->memory, path, data, len)->object.modified_ms =
        (dc_retention_parse_name_time(n->name) + 60) * 1000;
}

static void put_document(const struct new_backup *n, const char *stem, const char *ending,
                         enum dc_age_kind kind, const char *text)
{
    dc_autobuf struct dc_buf sealed = {0};

    if (!n->is_encrypted) {
        put_object(n, stem, ending, text, strlen(text));
        return;
    }
    assert_int_equal(
        dc_age_seal(BUCKET_KEY, kind, text, strlen(text), &sealed, &(struct dc_err){0}), 0);
    put_object(n, stem, ending, sealed.data, sealed.len);
}

/* The base's data object is the one that has DATA_BYTES. */
static char *make_base_reference(const struct new_backup *n)
{
    dc_autofree char *prefix = dc_asprintf("/%s/%s.", n->base, n->volume);

    for (const struct memory_version *v = n->bucket->memory.versions; v; v = v->next)
        if (dc_starts_with(v->object.name, prefix) && v->object.size == DATA_BYTES)
            return dc_asprintf("..%s", v->object.name);
    return dc_asprintf("..%szst", prefix);
}

static void put_volume(const struct new_backup *n)
{
    static const char zeros[DATA_BYTES];
    dc_autofree char *base = n->base ? make_base_reference(n) : NULL;
    dc_autofree char *etags = dc_asprintf("decant-etags 1\n%s etag\n", base ? base : n->data);
    DC_AUTO(dc_chain_index_done) struct dc_chain_index index = {0};
    dc_autobuf struct dc_buf text = {0};
    struct dc_err err = {0};

    if (base)
        assert_int_equal(dc_chain_add_object(&index, base, DATA_BYTES, &err), 0);
    assert_int_equal(dc_chain_add_object(&index, n->data, DATA_BYTES, &err), 0);
    for (uint32_t i = 0; i < bucket_get_number(n->bucket, "blocks", 2); i++) {
        const struct dc_chain_block block = {.len = 1, .object = i % index.n_objects};

        index.objects[block.object].payload.start = n->is_encrypted ? 200 : 0;
        assert_int_equal(dc_chain_set_block(&index, i, &block, &err), 0);
    }
    assert_int_equal(dc_chain_index_write(&index, &text, &err), 0);
    put_object(n, n->data, "", zeros, sizeof zeros);
    put_object(n, n->volume, DC_BACKUP_ETAGS, etags, strlen(etags));
    put_document(n, n->volume, DC_CHAIN_ENDING, DC_AGE_INDEX,
                 bucket_get(n->bucket, "index", text.data));
}

static void put_backup(struct bucket *b, const char *name, const char *base, bool is_pushed)
{
    struct new_backup n = {
        b, name, base, bucket_get(b, "volume", "disk"), bucket_has(b, "encrypted"), ""};
    const char *manifests = n.is_encrypted ? DC_BACKUP_MANIFESTS_AGE : DC_BACKUP_MANIFESTS;
    dc_autobuf struct dc_buf marker = DC_BUF(TEXT_SIZE);

    (void)snprintf(n.data, sizeof n.data, "%s%s%s", n.volume, base ? DC_CHAIN_CHANGES : ".zst",
                   n.is_encrypted ? DC_AGE_ENDING : "");
    dc_marker_begin(&marker, is_pushed ? DC_PUSH_OWNER : bucket_get(b, "owner", "us"), "");
    if (!is_pushed)
        dc_marker_add_line(&marker, DC_MARKER_OBJECT, manifests);
    (void)dc_buf_addf(
        &marker,
        "\nobject %s" DC_CHAIN_ENDING "\nobject %s" DC_BACKUP_ETAGS "\nobject %s\ntime %lld",
        n.volume, n.volume, n.data, (long long)dc_retention_parse_name_time(name) + 10);
    dc_marker_add_line(&marker, "\nsince ", base ? base : "");
    dc_marker_add_line(&marker, "\nsource ", is_pushed ? "sda" : "");
    assert_int_equal(dc_marker_end(&marker, &(struct dc_err){0}), 0);
    put_object(&n, is_pushed ? n.volume : "", is_pushed ? DC_BACKUP_PUSH : DC_BACKUP_OWNER,
               marker.data, marker.len);
    put_volume(&n);

    dc_autofree char *text = dc_asprintf(
        DC_MANIFESTS_SEPARATOR "kind: Import\nurl: /%s" DC_CHAIN_ENDING "\n", n.volume);
    if (!is_pushed)
        put_document(&n, manifests, "", DC_AGE_TEXT, text);
}

/* --- Scripts --- */

static void edit_object(struct bucket *b, const char *path, char *change)
{
    const struct memory_version *v = memory_bucket_find(&b->memory, path, "");
    const char *old = strsep(&change, "|"), *at = v && old ? strstr(v->data.data, old) : NULL;

    if (!at || !change) {
        fail_msg("cannot edit %s", path);
        return;
    }
    const int64_t modified_ms = v->object.modified_ms;
    dc_autofree char *text = dc_asprintf("%.*s%s%s", (int)(at - v->data.data), v->data.data,
                                         change, at + strlen(old));
    memory_bucket_put(&b->memory, path, text, strlen(text))->object.modified_ms = modified_ms;
}

static void change_object(struct bucket *b, const char *verb, const char *path, int64_t number)
{
    struct memory_version *v = memory_bucket_find(&b->memory, path, "");

    if (strcmp(verb, "erase") == 0)
        memory_bucket_erase(&b->memory, path);
    else if (strcmp(verb, "hide") == 0)
        memory_bucket_put(&b->memory, path, "", 0)->object.kind = DC_OBJECT_DELETE_MARKER;
    else if (strcmp(verb, "size") == 0)
        v->object.size = (uint64_t)number;
    else if (strcmp(verb, "date") == 0)
        v->object.modified_ms = number * 1000;
    else if (strcmp(verb, "lock") == 0)
        v->lock.until_s = number;
    else if (strcmp(verb, "archive") == 0)
        v->object.is_archived = true;
    else if (strcmp(verb, "legal-hold") == 0)
        v->has_legal_hold = true;
    else if (strcmp(verb, "no-etag") == 0)
        v->object.etag[0] = '\0';
    else
        fail_msg("unknown step: %s", verb);
}

static void change_objects(struct bucket *b, const char *verb, const char *glob, int64_t number)
{
    dc_autojson json_t *paths = json_object();
    const char *path;
    json_t *unused;

    for (const struct memory_version *v = b->memory.versions; v; v = v->next)
        if (fnmatch(glob, v->object.name, 0) == 0)
            assert_true(dc_json_put(paths, v->object.name, json_true()));
    if (json_object_size(paths) == 0)
        fail_msg("no object matches %s", glob);
    json_object_foreach (paths, path, unused)
        change_object(b, verb, path, number);
}

static void run_step(struct bucket *b, char *rest)
{
    const bool is_setting = rest[strcspn(rest, " =")] != ' ';
    const char *verb = strsep(&rest, " =");

    if (is_setting) {
        assert_true(dc_json_put(b->settings, verb, json_string(rest ? rest : "")));
        b->memory.has_versions = b->memory.has_locks = bucket_has(b, "versions");
        return;
    }
    const char *first = strsep(&rest, " ");
    dc_autofree char *path = dc_asprintf("/%s", first);

    if (strcmp(verb, "export") == 0 || strcmp(verb, "push") == 0) {
        put_backup(b, first, rest, strcmp(verb, "push") == 0);
    } else if (strcmp(verb, "put") == 0) {
        (void)memory_bucket_put(&b->memory, path, rest ? rest : "", rest ? strlen(rest) : 0);
    } else if (strcmp(verb, "edit") == 0) {
        edit_object(b, path, rest);
    } else if (strcmp(verb, "fail") == 0) {
        dc_autofree char *request = dc_asprintf("%s /%s", first, strsep(&rest, " "));

        assert_true(dc_json_put(b->failures, request, json_string(rest)));
    } else {
        change_objects(b, verb, path, rest ? strtoll(rest, NULL, 10) : 0);
    }
}

void bucket_run_script(struct bucket *b, const char *script)
{
    t_fault_pause(true);
    dc_autofree char *text = translate_days(script, true);

    for (char *rest = text, *step; (step = strsep(&rest, ";"));)
        run_step(b, step + strspn(step, " "));
    b->top.key = bucket_get(b, "key", NULL);
    b->top.reads_oldest_version = bucket_has(b, "oldest");
    t_fault_pause(false);
}

/* --- The store --- */

static int fail_with(const char *kind_name, struct dc_err *err)
{
    enum dc_err_kind kind = DC_OK;

    while (strcmp(dc_err_name(kind), kind_name) != 0)
        assert_true(++kind <= DC_TIMEOUT);
    return kind == DC_OK ? -1 : dc_fail(err, kind, 0, "refused");
}

static int admit_request(const struct dc_store_call *c, const char *path, struct dc_err *err)
{
    static const char *const ops[DC_STORE_OPS] = {[DC_STORE_STAT] = "stat",
                                                  [DC_STORE_READ] = "read",
                                                  [DC_STORE_WRITE] = "write",
                                                  [DC_STORE_DELETE] = "delete",
                                                  [DC_STORE_LIST] = "list",
                                                  [DC_STORE_LIST_VERSIONS] = "list-versions",
                                                  [DC_STORE_LIST_UPLOADS] = "list-uploads",
                                                  [DC_STORE_GET_LOCK] = "get-lock",
                                                  [DC_STORE_GET_HOLD] = "get-hold"};
    struct bucket *b =
        dc_container_of((struct memory_bucket *)c->store->access.arg, struct bucket, memory);
    char request[TEXT_SIZE];
    const char *glob;
    json_t *kind;

    b->reads += c->op == DC_STORE_READ;
    if (++b->requests == b->timeout_at) {
        b->may_ignore_timeout = fnmatch(bucket_get(b, "optional", ""), path, 0) == 0;
        return fail_with("TIMEOUT", err);
    }
    (void)snprintf(request, sizeof request, "%s%s %s", ops[c->op] ? ops[c->op] : "other",
                   c->op == DC_STORE_DELETE && c->version[0] ? "-version" : "", path);
    json_object_foreach (b->failures, glob, kind)
        if (fnmatch(glob, request, 0) == 0)
            return fail_with(json_string_value(kind), err);
    return 0;
}

/* The store's own allocations must not fail. Those during a read are the caller's. */
static void start_request(struct dc_store_call *c)
{
    t_fault_pause(c->op != DC_STORE_READ);
    memory_store.start(c);
    t_fault_pause(false);
}

static bool is_never_stopped(void *arg)
{
    (void)arg;
    return false;
}

/* --- Running rows --- */

enum fault { NO_FAULT, TIMEOUT, NO_MEMORY, FAULTS };

struct test {
    const struct bucket_table *table;
    enum fault fault;
    char name[200];
};

enum verdict { PASSED, FAILED, NO_MORE_FAULTS };

static enum verdict run_action(const struct test *t, const struct bucket_row *row, unsigned nth,
                               struct bucket *b)
{
    struct dc_err err = {0};

    b->timeout_at = t->fault == TIMEOUT ? nth : 0;
    t_fault_arm(t->fault == NO_MEMORY && bucket_has(b, "low-memory") ? (long)nth - 1 : -1);
    const int rc = t->table->action(b, &err);
    const bool lacked_memory = t_fault_disarm();
    const bool timed_out = t->fault == TIMEOUT && b->requests >= nth;

    assert_int_equal(rc, err.kind == DC_OK ? 0 : -1);
    if ((lacked_memory && err.kind == DC_NO_MEMORY) || b->may_ignore_timeout ||
        (timed_out && err.kind == DC_TIMEOUT && b->requests == nth))
        return PASSED;
    bucket_add(b, rc != 0, "error=%s", dc_err_name(err.kind));
    dc_autofree char *result = translate_days(b->result.data ? b->result.data : "", false);
    if (!timed_out && strcmp(result, row->expected) == 0)
        return lacked_memory ? PASSED : NO_MORE_FAULTS;
    print_error("%s (run %u)\n got      %s\n expected %s\n", row->name, nth, result,
                timed_out ? "error=TIMEOUT, and no further request" : row->expected);
    return FAILED;
}

static enum verdict run_row(const struct test *t, const struct bucket_row *row, unsigned nth)
{
    dc_autojson json_t *settings = json_object(), *failures = json_object();
    struct bucket b = {.memory.admit = admit_request,
                       .settings = settings,
                       .failures = failures,
                       .result = DC_BUF(TEXT_SIZE)};
    const struct dc_source_spec spec = {.url = "/object"};
    const struct dc_store_access access = {
        .spec = &spec, .stopped = is_never_stopped, .arg = &b.memory};
    struct dc_store_type type = memory_store;

    type.start = start_request;
    assert_int_equal(dc_store_open_as(&type, &access, &b.top.store, &(struct dc_err){0}), 0);
    bucket_run_script(&b, t->table->script);
    bucket_run_script(&b, row->script);

    const enum verdict verdict = run_action(t, row, nth, &b);
    dc_catalogue_done(&b.catalogue);
    dc_store_close(&b.top.store);
    memory_bucket_done(&b.memory);
    dc_buf_free(&b.result);
    return verdict;
}

static void run_table(void **state)
{
    const struct test *t = *state;
    bool passed = true;

    for (size_t i = 0; i < t->table->n; i++) {
        enum verdict verdict = PASSED;

        for (unsigned nth = 1; verdict == PASSED; nth++)
            verdict = run_row(t, &t->table->rows[i], nth);
        passed &= verdict != FAILED;
    }
    assert_true(passed);
}

/* The slower tests with faults come last, because most mutants fail before them. */
void bucket_register_table(const struct bucket_table *table, int position)
{
    static const char *const endings[FAULTS] = {"", ", with timeouts", ", with little memory"};
    static struct test tests[T_MAX_TESTS + 1]; /* t_register_test() refuses the last one. */
    static size_t n_tests;

    json_set_alloc_funcs(malloc, free);
    for (int fault = 0; fault < FAULTS; fault++) {
        struct test *t = &tests[n_tests++];

        *t = (struct test){.table = table, .fault = (enum fault)fault};
        (void)snprintf(t->name, sizeof t->name, "%s%s", table->name, endings[fault]);
        t_register_test(
            fault, position,
            (struct CMUnitTest){.name = t->name, .test_func = run_table, .initial_state = t});
    }
}

// SPDX-License-Identifier: Apache-2.0
/* unit/files/test_files_layers.c - layers of an image on a disk that fails or is full, and their probe. tests/cli/files-layers has the real registry. */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <zstd.h>

#include "archive/safe_paths.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/system/memory.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "decant/fill.h"
#include "decant/loop.h"
#include "files/layer_merge.h"
#include "files/resume_point.h"
#include "lib/dir_fixture.h"
#include "lib/http_server.h"
#include "lib/tar.h"
#include "lib/test.h"
#include "net/loop.h"

#define LARGE (49 * DC_MIB)
enum { LAYERS_MAX = 40 };

/* --- The disk --- */

/* Renames that succeed before one fails; saving a journal is one too. */
static atomic_int renames_left = -1;
static atomic_int rename_error;

int __real_renameat(int from, const char *name, int to, const char *new_name);
int __wrap_renameat(int from, const char *name, int to, const char *new_name);
int __wrap_syncfs(int fd);

int __wrap_syncfs(int fd)
{
    (void)fd;
    return 0;
}

/* The disk is full only while it contains the copy of a layer. */
int __wrap_renameat(int from, const char *name, int to, const char *new_name)
{
    const bool counts = rename_error != ENOSPC || faccessat(to, "blob", F_OK, 0) == 0;

    errno = rename_error;
    return counts && renames_left-- == 0 ? -1 : __real_renameat(from, name, to, new_name);
}

/* --- The clock --- */

static bool skips_minutes;

void __real_dc_loop_timer_arm(struct dc_loop *loop, struct dc_loop_timer *t, uint64_t ms);
void __wrap_dc_loop_timer_arm(struct dc_loop *loop, struct dc_loop_timer *t, uint64_t ms);

void __wrap_dc_loop_timer_arm(struct dc_loop *loop, struct dc_loop_timer *t, uint64_t ms)
{
    __real_dc_loop_timer_arm(loop, t, skips_minutes && ms == 120000 ? 50 : ms);
}

/* --- A registry with one image --- */

struct run {
    char path[FIXTURE_DIR];
    int dir;
    struct dc_loop *loop;
    struct t_tar layers[LAYERS_MAX];
    size_t n_layers;
    bool ignores_ranges;
    struct dc_buf manifest;
    /* A response that tests may set, one for each layer, and the manifest. */
    struct t_reply script[LAYERS_MAX + 2];
    char patterns[LAYERS_MAX][DC_SHA256_HEX + 2];
    unsigned connections;
    struct dc_memory_account account;
    uint64_t memory_limit;
    _Atomic uint64_t memory_peak;
    unsigned most_connections;
    size_t requests_to_go; /* So many requests end the wait that `hold_after` causes. */
    struct t_server *server;
    char *url;
    const char *const *exclude;
    struct dc_source_info info;
    bool is_done;
    struct dc_fill_progress progress;
    struct dc_err err;
};

static bool may_use_memory(struct dc_memory_account *account, uint64_t bytes)
{
    struct run *r = dc_container_of(account, struct run, account);

    if (bytes > r->memory_limit)
        return false;
    r->memory_peak = DC_MAX((uint64_t)r->memory_peak, bytes);
    return true;
}

static int begin_test(void **state)
{
    struct run *r = calloc(1, sizeof *r);

    assert_non_null(r);
    fixture_dir(r->path);
    r->dir = open(r->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    r->manifest = (struct dc_buf)DC_BUF(DC_MIB);
    r->account.may_use = may_use_memory;
    r->memory_limit = UINT64_MAX;
    renames_left = -1;
    skips_minutes = false;
    *state = r;
    return dc_loop_new(&r->loop, &r->err);
}

static int end_test(void **state)
{
    struct run *r = *state;

    if (r->server)
        t_server_stop(r->server);
    dc_loop_free(r->loop);
    dc_close_at(&r->dir);
    fixture_remove(r->path);
    for (size_t i = 0; i < r->n_layers; i++)
        free(r->layers[i].data);
    dc_buf_free(&r->manifest);
    free(r->url);
    free(r);
    return 0;
}

static void add_file(struct run *r, size_t layer, const char *name, uint64_t size)
{
    t_tar_add(&r->layers[layer], &(struct t_tar_entry){.name = name, .size = size});
    r->n_layers = layer + 1;
}

static void start_registry(struct run *r)
{
    char hex[DC_SHA256_HEX];

    if (r->server)
        t_server_stop(dc_steal(r->server));
    memset(r->script, 0, sizeof r->script);
    dc_buf_reset(&r->manifest);
    (void)dc_buf_adds(&r->manifest,
                      "{\"schemaVersion\":2,\"config\":{\"mediaType\":"
                      "\"application/vnd.oci.image.config.v1+json\"},\"layers\":[");
    for (size_t i = 0; i < r->n_layers; i++) {
        assert_int_equal(dc_sha256_hex(r->layers[i].data, r->layers[i].len, hex, &r->err), 0);
        (void)dc_buf_addf(&r->manifest, "{\"digest\":\"sha256:%s\",\"size\":%zu}%s", hex,
                          r->layers[i].len, i + 1 < r->n_layers ? "," : "]}");
        (void)snprintf(r->patterns[i], sizeof r->patterns[i], "*%s*", hex);
        r->script[i + 1] = (struct t_reply){.for_requests = r->patterns[i],
                                            .body = r->layers[i].data,
                                            .len = r->layers[i].len,
                                            .ignore_range = r->ignores_ranges};
    }
    r->script[r->n_layers + 1] = (struct t_reply){
        .for_requests = "*/manifests/*", .body = r->manifest.data, .len = r->manifest.len};
    r->server = t_server_start(r->script, DC_LEN(r->script));
    free(r->url);
    r->url = dc_asprintf(
        "docker%s", strchr(t_server_url(r->server, "/set:1?platform=&tls=off&disk="), ':'));
}

/* --- Fills --- */

static void on_progress(void *arg, const struct dc_fill_progress *p)
{
    struct run *r = arg;

    assert_in_range(p->durable, r->progress.durable, p->written);
    assert_true(p->written >= r->progress.written && p->pulled >= r->progress.pulled);
    r->most_connections = DC_MAX(r->most_connections, p->connections);
    r->progress = *p;
}

static void on_filled(void *arg, const struct dc_fill_progress *p, const struct dc_err *err)
{
    struct run *r = arg;

    on_progress(r, p);
    r->is_done = true;
    r->err = *err;
}

static enum dc_err_kind await_end(struct run *r)
{
    struct dc_err err = {0};

    for (r->is_done = false; !r->is_done;) {
        assert_int_equal(dc_loop_step(r->loop, 100, &err), 0);
        if (t_server_requests(r->server) >= r->requests_to_go)
            t_server_go(r->server);
    }
    return r->err.kind;
}

static enum dc_err_kind run_fill(struct run *r)
{
    const struct dc_fill_spec spec = {.source = {.kind = DC_SOURCE_FILES,
                                                 .url = r->url,
                                                 .exclude = r->exclude,
                                                 .memory = &r->account},
                                      .connections = r->connections,
                                      .target = DC_TARGET_DIRECTORY,
                                      .target_path = r->path};
    const struct dc_fill_events events = {.progress = on_progress, .done = on_filled, .arg = r};
    struct dc_fill *fill = NULL;

    dc_err_clear(&r->err);
    r->progress = (struct dc_fill_progress){0};
    assert_int_equal(dc_fill_start(r->loop, &spec, &events, &fill, &r->err), 0);
    return await_end(r);
}

static size_t count_merged(const struct run *r)
{
    dc_autofree char *text = NULL;
    struct resume_point point = {0};
    struct dc_err err = {0};

    assert_int_equal(dc_file_read(r->dir, ".decant-files/journal", DC_MIB, &text, &err), 0);
    assert_true(!text || resume_point_parse(text, &point));
    return point.layers.n;
}

/* Checks the reported and the actual files, and empties the target. */
static void take_files(struct run *r, uint64_t files, uint64_t bytes)
{
    struct tree_size found = {0};

    assert_string_equal(r->err.msg, "");
    assert_int_equal(tree_size_add(r->dir, ".", &found, &r->err), 0);
    assert_int_equal(found.files, files);
    assert_int_equal(found.bytes, bytes);
    assert_int_equal(r->progress.files_done, files);
    assert_int_equal(r->progress.image, bytes);
    assert_int_equal(tree_clear(r->dir, NULL, &r->err), 0);
}

/* Each size is a bit of its own, so their sum tells which files there are. */
TEST_WITH(interrupted_merge_resumes_from_any_point, begin_test, end_test)
{
    static const char *const names[2][6] = {
        {"kept", "changed", "gone/a", "opaque/a", "was-dir/a", "was-file"},
        {"changed", "opaque/b", "was-dir", "was-file/a", ".wh.gone", "opaque/.wh..wh..opq"}};
    struct run *r = *state;
    size_t merged = 0;

    for (size_t i = 0; i < 12; i++)
        add_file(r, i / 6, names[i / 6][i % 6], UINT64_C(1) << i);
    rename_error = EIO;
    for (int nth = 0;; nth++) {
        start_registry(r);
        renames_left = nth;
        if (run_fill(r) == DC_OK)
            break;
        assert_int_equal(r->err.kind, DC_DEVICE);
        assert_true(count_merged(r) >= merged);
        merged = count_merged(r);
        (void)run_fill(r);
        assert_false(r->progress.restarted);
        assert_int_equal(r->progress.pulled, (merged < 1 ? r->layers[0].len : 0) +
                                                 (merged < 2 ? r->layers[1].len : 0));
        take_files(r, 5, 1 + 64 + 128 + 256 + 512);
    }
    assert_int_equal(merged, 2);
}

TEST_WITH(a_layer_without_ranges_takes_one_request, begin_test, end_test)
{
    struct run *r = *state;

    add_file(r, 0, "large", LARGE);
    r->ignores_ranges = true;
    start_registry(r);
    assert_int_equal(run_fill(r), DC_OK);
    assert_int_equal(t_server_requests(r->server), 2);
    take_files(r, 1, LARGE);
}

TEST_WITH(a_copy_gives_way_whenever_the_disk_is_full, begin_test, end_test)
{
    struct run *r = *state;
    int nth = 0;

    add_file(r, 0, "large", LARGE);
    rename_error = ENOSPC;
    while (renames_left < 0) {
        start_registry(r);
        renames_left = nth++;
        assert_int_equal(run_fill(r), DC_OK);
        assert_in_range(r->progress.durable, LARGE, r->layers[0].len);
        take_files(r, 1, LARGE);
    }
    assert_true(nth > 2);
    assert_int_equal(r->progress.pulled, r->layers[0].len);
}

/* --- Probes --- */

static void on_probed(void *arg, const struct dc_source_info *info, const struct dc_err *err)
{
    struct run *r = arg;

    r->is_done = true;
    r->info = *info;
    r->err = *err;
}

static enum dc_err_kind run_probe(struct run *r, uint64_t bytes)
{
    const struct dc_source_spec spec = {.kind = DC_SOURCE_FILES,
                                        .url = r->url,
                                        .exclude = r->exclude,
                                        .memory = &r->account,
                                        .probe_bytes = bytes};
    const struct dc_probe_events events = {.done = on_probed, .arg = r};
    struct dc_probe *probe = NULL;

    dc_err_clear(&r->err);
    assert_int_equal(dc_probe_start(r->loop, &spec, &events, &probe, &r->err), 0);
    return await_end(r);
}

/* Draws from so few names that they collide. */
static void draw_layer(struct t_tar *tar, unsigned *seed)
{
    static const char *const folders[] = {"", "a/", "b/", "a/a/", "a/b/", "b/a/"};
    static const char *const names[] = {"a", "b",     "c",     "c",
                                        "d", ".wh.a", ".wh.c", ".wh..wh..opq"};
    char name[32], before[32] = "a";

    tar->len = 0;
    for (unsigned i = 0; i < 4; i++) {
        const char type = "000000125"[rand_r(seed) % 9];
        const char *folder = folders[rand_r(seed) % 6];

        (void)snprintf(name, sizeof name, "%s%s", folder, names[rand_r(seed) % 8]);
        t_tar_add(
            tar, &(struct t_tar_entry){.name = name,
                                       .type = type,
                                       .link = type == '1' || type == '2' ? before : NULL,
                                       .size = type == '0' ? (uint64_t)rand_r(seed) % 999 : 0});
        memcpy(before, name, sizeof name);
    }
}

TEST_WITH(probe_and_fill_agree, begin_test, end_test)
{
    static const char *const patterns[][2] = {{NULL}, {"*a"}, {"a/b/"}, {"*c"}};
    struct run *r = *state;
    unsigned seed = 1, taken = 0;

    r->n_layers = 2;
    for (unsigned i = 0; i < 100; i++) {
        draw_layer(&r->layers[0], &seed);
        draw_layer(&r->layers[1], &seed);
        r->exclude = patterns[i % DC_LEN(patterns)];
        start_registry(r);
        const bool is_taken = run_probe(r, DC_GIB) == DC_OK;
        dc_err_clear(&r->err);
        start_registry(r);
        assert_int_equal(run_fill(r) == DC_OK, is_taken);
        if (is_taken)
            take_files(r, r->info.files, r->info.virtual_bytes);
        taken += is_taken;
        dc_err_clear(&r->err);
        t_server_stop(dc_steal(r->server));
    }
    assert_true(taken > 10);
}

TEST_WITH(room_is_for_deleted_files_and_not_for_links, begin_test, end_test)
{
    struct run *r = *state;

    add_file(r, 0, "a", 1000);
    t_tar_add(&r->layers[0], &(struct t_tar_entry){.name = "b", .type = '1', .link = "a"});
    add_file(r, 0, "c", 200);
    add_file(r, 1, ".wh.c", 0);
    add_file(r, 1, "d/e", 30);
    start_registry(r);
    assert_int_equal(run_probe(r, DC_GIB), DC_OK);
    assert_int_equal(r->info.virtual_bytes, 2030);
    assert_int_equal(r->info.room_bytes, 1230 + 5 * (16 * DC_KIB));
}

static void expect_no_figures(struct run *r, uint64_t bytes)
{
    assert_int_equal(run_probe(r, bytes), DC_OK);
    assert_int_equal(r->info.files + r->info.virtual_bytes + r->info.room_bytes, 0);
    assert_true(r->info.validator[0]);
}

TEST_WITH(past_a_limit_nothing_is_known, begin_test, end_test)
{
    struct run *r = *state;
    char name[100];

    add_file(r, 0, "a", 1);
    start_registry(r);
    expect_no_figures(r, r->layers[0].len - 1);
    assert_int_equal(t_server_requests(r->server), 1);

    start_registry(r);
    r->script[1].stall = skips_minutes = true;
    expect_no_figures(r, DC_GIB);
    skips_minutes = false;

    for (unsigned i = 0; i < 40000; i++) {
        (void)snprintf(name, sizeof name, "%080u/1/2/3/4/5/6/7/8/9", i);
        add_file(r, 1, name, 0);
    }
    start_registry(r);
    expect_no_figures(r, DC_GIB);
    r->exclude = (const char *[]){"*9", NULL}; /* they might replace what is below */
    start_registry(r);
    expect_no_figures(r, DC_GIB);
}

/* --- Prefetching --- */

/* Adds a layer with one file. No two ranges have the same content, so the digest detects a mix-up. */
static void add_layer(struct run *r, uint64_t size)
{
    const size_t layer = r->n_layers;
    char name[16];

    (void)snprintf(name, sizeof name, "%zu", layer);
    add_file(r, layer, name, size);
    for (uint64_t at = 0; at + sizeof at <= size; at += 1000)
        memcpy(r->layers[layer].data + T_TAR_BLOCK + at, &at, sizeof at);
}

static size_t count_requests(struct run *r, const char *pattern)
{
    size_t n = 0;

    for (size_t i = 0; t_server_request(r->server, i); i++)
        n += fnmatch(pattern, t_server_request(r->server, i), 0) == 0;
    return n;
}

static uint64_t count_served_bytes(const struct run *r)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < r->n_layers; i++)
        bytes += r->layers[i].len;
    return bytes;
}

static void expect_fill(struct run *r, uint64_t files, uint64_t bytes)
{
    (void)run_fill(r);
    take_files(r, files, bytes);
    assert_int_equal(r->account.used, 0);
}

static void expect_probe(struct run *r, uint64_t files, uint64_t bytes)
{
    assert_int_equal(run_probe(r, DC_GIB), DC_OK);
    assert_int_equal(r->info.files, files);
    assert_int_equal(r->info.virtual_bytes, bytes);
}

/* The registry sends the manifest, and then holds all responses until it has this many more requests. */
static void start_holding_registry(struct run *r, size_t requests)
{
    start_registry(r);
    r->script[0].hold_after = r->manifest.len + 200;
    r->requests_to_go = 1 + requests;
}

TEST_WITH(layers_are_requested_together_within_the_connection_limit, begin_test, end_test)
{
    struct run *r = *state;

    for (unsigned i = 0; i < LAYERS_MAX; i++)
        add_layer(r, 1000);
    start_holding_registry(r, 16);
    expect_probe(r, LAYERS_MAX, LAYERS_MAX * 1000);
    assert_int_equal(t_server_requests(r->server), 1 + LAYERS_MAX);
    for (r->connections = 1; r->connections <= 25; r->connections *= 5) {
        start_holding_registry(r, r->connections);
        expect_fill(r, LAYERS_MAX, LAYERS_MAX * 1000);
        assert_int_equal(t_server_requests(r->server), 1 + LAYERS_MAX);
        assert_in_range(t_server_connections(r->server), r->connections, r->connections + 1);
        assert_in_range(r->most_connections, 0, r->connections);
        assert_int_equal(r->progress.pulled, count_served_bytes(r));
    }
}

TEST_WITH(a_layer_is_split_into_ranges_and_a_repeated_one_is_not_requested, begin_test,
          end_test)
{
    struct run *r = *state;

    add_layer(r, 2500000);
    add_file(r, 1, ".wh.0", 0);
    t_tar_bytes(&r->layers[r->n_layers++], r->layers[0].data, r->layers[0].len);
    start_registry(r);
    expect_fill(r, 1, 2500000);
    assert_int_equal(count_requests(r, "*Range: *"), 3);
    assert_int_equal(t_server_requests(r->server), 1 + 3 + 1);
    assert_int_equal(r->progress.pulled, r->layers[0].len + r->layers[1].len);
}

TEST_WITH(the_start_of_a_large_layer_is_prefetched, begin_test, end_test)
{
    struct run *r = *state;

    add_layer(r, 1000);
    add_layer(r, LARGE);
    add_layer(r, 1000);
    r->memory_limit = 8 * DC_MIB;
    start_holding_registry(r, 2);
    expect_fill(r, 3, LARGE + 2000);
    assert_int_equal(r->progress.pulled, count_served_bytes(r));
    assert_int_equal(count_requests(r, "*Range: bytes=0-*"), 1);
    start_holding_registry(r, 2);
    expect_probe(r, 3, LARGE + 2000);
    assert_int_equal(count_requests(r, "*Range: bytes=0-*"), 1);
}

TEST_WITH(the_error_of_a_later_layer_waits_for_its_turn, begin_test, end_test)
{
    struct run *r = *state;

    for (unsigned i = 0; i < 4; i++)
        add_layer(r, 1000);
    start_registry(r);
    r->script[0] = (struct t_reply){.for_requests = r->patterns[2], .status = 404};
    assert_int_equal(run_fill(r), DC_NOT_FOUND);
    assert_int_equal(count_merged(r), 2);
    assert_int_equal(r->account.used, 0);
    r->script[0].for_requests = NULL;
    expect_fill(r, 4, 4000);
    assert_int_equal(r->progress.pulled, r->layers[2].len + r->layers[3].len);

    start_registry(r);
    r->layers[3].data[T_TAR_BLOCK]++;
    assert_int_equal(run_fill(r), DC_CORRUPT);
    assert_int_equal(count_requests(r, r->patterns[3]), 1);
}

TEST_WITH(layers_arrive_although_ranges_fail, begin_test, end_test)
{
    static const char zeros[3 * DC_MIB];
    struct run *r = *state;

    add_layer(r, 2500000);
    const char *data = r->layers[0].data;
    const size_t len = r->layers[0].len;
    const struct t_reply faults[] = {
        {.for_requests = "*Range: *", .status = 400},
        {.for_requests = "*Range: bytes=[1-9]*", .status = 403},
        {.for_requests = "*Range: bytes=[1-9]*",
         .body = data,
         .len = len,
         .ignore_range = true},
        {.for_requests = "*Range: bytes=[1-9]*", .body = zeros, .len = len},
    };

    for (size_t i = 0; i < DC_LEN(faults); i++) {
        start_registry(r);
        r->script[0] = faults[i];
        expect_probe(r, 1, 2500000);
        expect_fill(r, 1, 2500000);
    }
}

/* A pull-through cache fetches the whole layer for each of them. */
TEST_WITH(only_one_range_of_a_layer_is_requested_if_it_is_ignored, begin_test, end_test)
{
    struct run *r = *state;

    add_layer(r, 2500000);
    add_layer(r, 2500000);
    r->ignores_ranges = true;
    start_registry(r);
    expect_fill(r, 2, 5000000);
    assert_int_equal(count_requests(r, "*Range: bytes=[1-9]*"), 0);
    assert_in_range(t_server_requests(r->server), 1 + 3, 1 + 4);
}

TEST_WITH(prefetching_leaves_the_memory_to_a_decoder, begin_test, end_test)
{
    struct run *r = *state;

    add_layer(r, 4 * DC_MIB);
    add_layer(r, 6 * DC_MIB);
    struct t_tar *tar = &r->layers[0];
    char *packed = malloc(tar->len);
    assert_non_null(packed);
    tar->len = ZSTD_compress(packed, tar->len, tar->data, tar->len, 3);
    free(tar->data);
    tar->data = packed;
    r->connections = 1;
    start_registry(r);
    expect_fill(r, 2, 10 * DC_MIB);

    /* That is enough for some pieces too, but not together with the decoder. */
    r->memory_limit = r->memory_peak + DC_MIB;
    r->connections = 0;
    expect_fill(r, 2, 10 * DC_MIB);
    assert_true(count_requests(r, r->patterns[0]) > 2);
    expect_probe(r, 2, 10 * DC_MIB);
}

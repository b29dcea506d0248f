// SPDX-License-Identifier: Apache-2.0
/*
 * The options of a fill: connections, engines, read-back, the tail, preallocation and other
 * sources.
 */
#include "pipeline/fixture.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "lib/tool.h"

#define DEVICE_BYTES (8 * DC_MIB)
#define ETAG         "\"one\""
#define RANGES       "Accept-Ranges: bytes\r\n"

#define IMAGE_SECTORS (T_PLACE_BYTES / 512 * 512)

static void digest_of(const void *data, size_t len, char *ret)
{
    struct dc_digest *d = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_digest_new("sha256", &d, &err), 0);
    assert_int_equal(dc_digest_add(d, data, len, &err), 0);
    assert_int_equal(dc_digest_finish(d, ret, &err), 0);
    dc_digest_free(d);
}

static struct dc_fill_spec file_spec(const struct t_place *p, const char *url)
{
    return (struct dc_fill_spec){.id = "test",
                                 .source = {.kind = DC_SOURCE_HTTP, .url = url},
                                 .target = DC_TARGET_FILE,
                                 .target_path = p->path,
                                 .retry_max_ms = 1};
}

/*
 * A server that limits each connection gets several, also with a checksum, unless the image is
 * too small to gain from them. All rows last longer than the first rate measurement, because a
 * fast server may look slow on a busy machine.
 */
TEST_WITH(slow_servers_get_several_connections, t_place_open, t_place_close)
{
    enum { LEN = 64 * 1024 * 1024 + 5, SMALL = 15 * 1024 * 1024 + 5 };
    static const struct {
        const char *name;
        size_t len;
        unsigned pace_ms, connections;
        const char *checksum;
        bool several;
    } rows[] = {
        {"a large image", LEN, 4, 0, NULL, true},
        {"one connection is requested", LEN, 4, 1, NULL, false},
        {"a large image with a checksum", LEN, 4, 0, "md5", true},
        {"a small image", SMALL, 8, 0, NULL, false},
    };
    const struct t_place *p = *state;
    char *image = t_image_new(LEN, true);

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct t_reply reply = {.body = image,
                                      .len = rows[i].len,
                                      .etag = ETAG,
                                      .headers = RANGES,
                                      .fragment = 64 * 1024,
                                      .pace_ms = rows[i].pace_ms};
        struct t_server *s = t_server_start(&reply, 1);
        struct dc_fill_spec spec = file_spec(p, t_server_url(s, "/disk.img"));
        struct t_fill t;

        print_message("%s\n", rows[i].name);
        spec.connections = rows[i].connections;
        spec.checksum = rows[i].checksum;
        t_fill_run(&t, &spec, DC_OK);
        assert_true(t_same(p->path, image, rows[i].len, rows[i].len));
        assert_int_equal(t_server_requests(s) > 1, rows[i].several);
        assert_int_equal(t.progress.retries, 0);
        t_server_stop(s);
    }
    free(image);
}

/*
 * The first connection can deliver everything, so errors on the others must not fail the fill.
 */
TEST_WITH(one_connection_is_enough, t_place_open, t_place_close)
{
    enum { LEN = 48 * 1024 * 1024 + 5 };
    const struct t_place *p = *state;
    char *image = t_image_new(LEN, true);
    const struct t_reply base = {.body = image, .len = LEN, .etag = ETAG, .headers = RANGES};
    struct t_reply others[] = {base, base, base};

    others[0].silent = true;
    others[1].status = 403;
    others[2].ignore_range = true;
    for (size_t i = 0; i < DC_LEN(others); i++) {
        struct t_reply script[] = {base, others[i]};

        script[0].fragment = 64 * 1024;
        script[0].pace_ms = 4;
        struct t_server *s = t_server_start(script, 2);
        const struct dc_fill_spec spec = file_spec(p, t_server_url(s, "/disk.img"));
        struct t_fill t;

        t_fill_run(&t, &spec, DC_OK);
        assert_true(t_same(p->path, image, LEN, LEN));
        assert_true(t_server_requests(s) > 1);
        t_server_stop(s);
    }
    free(image);
}

/* All connections break at once. Those that were only trials must not use up the retries. */
TEST_WITH(download_survives_a_server_restart, t_place_open, t_place_close)
{
    enum { LEN = 96 * 1024 * 1024, OPEN = 4, EACH = 1024 * 1024 };
    const struct t_place *p = *state;
    char *image = t_image_new(LEN, true);
    const struct t_reply base = {.body = image, .len = LEN, .etag = ETAG, .headers = RANGES};
    struct t_reply script[OPEN + 1];
    struct t_fill t;

    for (size_t i = 0; i < DC_LEN(script); i++)
        script[i] = base;
    for (size_t i = 0; i < OPEN; i++) {
        script[i].fragment = 64 * 1024;
        script[i].pace_ms = 8;
    }
    struct t_server *s = t_server_start(script, DC_LEN(script));
    struct dc_fill_spec spec = file_spec(p, t_server_url(s, "/disk.img"));
    spec.retry_max_ms = 0;
    t_fill_start(&t, &spec);
    while (!t.ended && t_server_requests(s) < OPEN)
        t_fill_turn(&t, 10);
    for (uint64_t sent = t_server_sent(s); !t.ended && t_server_sent(s) < sent + EACH * OPEN;)
        t_fill_turn(&t, 10);
    t_server_leave(s);
    while (!t.ended && t_server_requests(s) < 3 * OPEN) /* until every connection has retried */
        t_fill_turn(&t, 10);
    t_server_return(s);
    if (!t.ended)
        t_fill_wait(&t);
    if (t.err.kind != DC_OK)
        fail_msg("%s", t.err.msg);
    assert_true(t_same(p->path, image, LEN, LEN));
    t_server_stop(s);
    free(image);
}

/* Parts of two versions are never put together: the first response is read to its end. */
TEST_WITH(a_change_is_seen_by_every_connection, t_place_open, t_place_close)
{
    enum { LEN = 64 * 1024 * 1024 };
    const struct t_place *p = *state;
    char *image = t_image_new(LEN, true);
    const struct t_reply base = {.body = image,
                                 .len = LEN,
                                 .etag = ETAG,
                                 .headers = RANGES,
                                 .fragment = 64 * 1024,
                                 .pace_ms = 4};
    /* The stream, the range test, one part of this version, and the others. */
    struct t_reply script[] = {base, base, base, base};
    struct t_reply *changed = &script[DC_LEN(script) - 1];
    struct t_server *s = t_server_start(script, DC_LEN(script));
    const struct dc_fill_spec spec = file_spec(p, t_server_url(s, "/disk.img"));
    struct t_fill t;

    char *two = malloc(LEN);
    assert_non_null(two);
    memcpy(two, image, LEN);
    two[0]++;
    two[LEN - 1]++;
    changed->etag = "\"two\"";
    changed->body = two;
    changed->pace_ms = 0;
    t_fill_run(&t, &spec, DC_OK);
    assert_true(t_same(p->path, image, LEN, LEN));
    assert_true(t_server_requests(s) >= DC_LEN(script));
    assert_int_equal(t.progress.retries, 0);
    t_server_stop(s);
    free(two);
    free(image);
}

TEST_WITH(both_engines_fill_and_read_back, t_place_open, t_place_close)
{
    static const enum dc_engine engines[] = {DC_ENGINE_AUTO, DC_ENGINE_URING,
                                             DC_ENGINE_THREADS};
    const struct t_place *p = *state;
    const struct t_reply reply = {.body = p->image, .len = T_PLACE_BYTES};

    for (size_t i = 0; i < DC_LEN(engines); i++) {
        if (engines[i] == DC_ENGINE_URING && !t_has_io_uring()) {
            report_skipped_without("io_uring");
            continue;
        }
        struct t_server *s = t_server_start(&reply, 1);
        struct dc_fill_spec spec = file_spec(p, t_server_url(s, "/disk.img"));
        struct t_device d;
        struct t_fill t;

        spec.engine = engines[i];
        spec.verify = true;
        t_fill_run(&t, &spec, DC_OK);
        assert_true(t_same(p->path, p->image, T_PLACE_BYTES, T_PLACE_BYTES));
        assert_true(t.progress.verified >= T_PLACE_BYTES);
        if (!t_device_open(&d, DEVICE_BYTES, 4096))
            skip_without("a loop device");
        spec.target = DC_TARGET_DEVICE;
        spec.target_path = d.path;
        t_fill_run(&t, &spec, DC_OK);
        assert_true(t_same(d.path, p->image, T_PLACE_BYTES, DEVICE_BYTES));
        assert_int_equal(t.progress.verified, DEVICE_BYTES);
        t_device_close(&d);
        t_server_stop(s);
    }
}

/* This holds whether the image ends in data or zeros, and inside a block or at its end. */
TEST_WITH(data_after_the_image_can_be_kept, t_place_open, t_place_close)
{
    static const size_t sizes[] = {1, 511, 512, 4096, 4097, 3 * 1024 * 1024 + 777, 0};
    static const unsigned blocks[] = {512, 4096};
    char *garbage = malloc(DEVICE_BYTES), *got = malloc(DEVICE_BYTES);
    char *image = t_image_new(4 * DC_MIB, true);

    memset(garbage, 0xa5, DEVICE_BYTES);
    for (size_t i = 0; i < 2 * DC_LEN(sizes); i++) {
        size_t len = sizes[i / 2];
        struct t_device d;

        if (!t_device_open(&d, DEVICE_BYTES, blocks[i % 2]))
            skip_without("a loop device");
        if (len == 0) { /* ends in zeros */
            len = 2 * DC_MIB + 100;
            memset(image + DC_MIB, 0, len - DC_MIB);
        }
        const struct t_reply reply = {.body = image, .len = len};
        struct t_server *s = t_server_start(&reply, 1);
        struct dc_fill_spec spec = {
            .source = {.kind = DC_SOURCE_HTTP, .url = t_server_url(s, "/disk.img")},
            .target = DC_TARGET_DEVICE,
            .target_path = d.path,
            .keep_tail = true,
            .verify = true};
        struct t_fill t;

        t_fill_run(&t, &spec, DC_OK);
        int fd = open(d.path, O_RDONLY);
        assert_int_equal(pread(fd, got, DEVICE_BYTES, 0), DEVICE_BYTES);
        close(fd);
        assert_memory_equal(got, image, len);
        assert_memory_equal(got + len, garbage + len, DEVICE_BYTES - len);
        t_server_stop(s);
        t_device_close(&d);
    }
    free(image);
    free(garbage);
    free(got);
}

TEST_WITH(space_is_preallocated, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    const struct t_reply reply = {.body = p->image, .len = T_PLACE_BYTES};
    struct t_server *s = t_server_start(&reply, 1);
    struct dc_fill_spec spec = file_spec(p, t_server_url(s, "/disk.img"));
    struct stat st;
    struct t_fill t;

    spec.preallocate = true;
    t_fill_run(&t, &spec, DC_OK);
    assert_true(t_same(p->path, p->image, T_PLACE_BYTES, T_PLACE_BYTES));
    assert_int_equal(stat(p->path, &st), 0);
    assert_true((uint64_t)st.st_blocks * 512 >= T_PLACE_BYTES);
    spec.preallocate = false;
    t_fill_run(&t, &spec, DC_OK);
    assert_int_equal(stat(p->path, &st), 0);
    assert_true((uint64_t)st.st_blocks * 512 < T_PLACE_BYTES); /* it has holes */
    t_server_stop(s);
}

TEST_WITH(zeros_and_streams_are_sources, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    struct dc_fill_spec spec = file_spec(p, "zeros");
    struct t_device d;
    struct t_fill t;
    int pipe_fds[2];

    if (!t_device_open(&d, DEVICE_BYTES, 512))
        skip_without("a loop device");
    spec.source.kind = DC_SOURCE_BLANK;
    spec.source.blank_bytes = 5000;
    spec.target = DC_TARGET_DEVICE;
    spec.target_path = d.path;
    t_fill_run(&t, &spec, DC_OK);
    assert_true(t_same(d.path, "", 0, DEVICE_BYTES));
    assert_int_equal(t.progress.image, 5000);
    t_device_dirty(&d);

    assert_int_equal(pipe(pipe_fds), 0);
    assert_int_equal(write(pipe_fds[1], p->image, 60000), 60000);
    close(pipe_fds[1]);
    spec.source = (struct dc_source_spec){
        .kind = DC_SOURCE_STREAM, .url = "standard input", .fd = pipe_fds[0]};
    spec.checksum = "sha256";
    t_fill_run(&t, &spec, DC_OK);
    assert_true(t_same(d.path, p->image, 60000, DEVICE_BYTES));
    assert_int_equal(t.progress.pulled, 60000);
    close(pipe_fds[0]);
    t_device_close(&d);
}

/* Several clusters of data in an odd order, and a checksum of the file as it is served. */
TEST_WITH(qcow2_is_filled_with_and_without_a_checksum, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    char raw[128], qcow2[128], command[512], want[DC_DIGEST_TEXT];
    static const char *const options[] = {"", "-c", "-o cluster_size=512", "-o extended_l2=on"};

    snprintf(raw, sizeof raw, "%s/raw", p->dir);
    snprintf(qcow2, sizeof qcow2, "%s/qcow2", p->dir);
    t_write_file(raw, p->image, IMAGE_SECTORS);
    for (size_t i = 0; i < DC_LEN(options); i++) {
        snprintf(command, sizeof command, "qemu-img convert -f raw -O qcow2 %s %s %s",
                 options[i], raw, qcow2);
        if (t_run(command) != 0)
            skip_without("qemu-img");
        size_t len = 0;
        char *file = t_read_file(qcow2, &len);
        const struct t_reply reply = {
            .body = file, .len = len, .etag = ETAG, .headers = RANGES};
        struct t_server *s = t_server_start(&reply, 1);
        struct dc_fill_spec spec = file_spec(p, t_server_url(s, "/disk.qcow2"));
        struct t_fill t;

        t_fill_run(&t, &spec, DC_OK);
        assert_true(t_same(p->path, p->image, IMAGE_SECTORS, IMAGE_SECTORS));
        digest_of(file, len, want);
        spec.checksum = want;
        t_fill_run(&t, &spec, DC_OK);
        assert_true(t_same(p->path, p->image, IMAGE_SECTORS, IMAGE_SECTORS));
        assert_string_equal(t.progress.digest, want);
        t_server_stop(s);

        /*
         * The same without range support, announced or not: one pass, with a small spill file.
         */
        struct t_reply stream = {.body = file, .len = len, .ignore_range = true};
        for (int lies = 0; lies < 2; lies++) {
            stream.etag = lies ? ETAG : NULL;
            stream.headers = lies ? RANGES : NULL;
            s = t_server_start(&stream, 1);
            spec.source.url = t_server_url(s, "/disk.qcow2");
            t_fill_run(&t, &spec, DC_OK);
            assert_true(t_same(p->path, p->image, IMAGE_SECTORS, IMAGE_SECTORS));
            assert_string_equal(t.progress.digest, want);
            t_server_stop(s);
        }
        free(file);
    }
    unlink(raw);
    unlink(qcow2);
}

TEST_WITH(invalid_fill_specs_are_refused, t_place_open, t_place_close)
{
    static const struct {
        struct dc_fill_spec change;
        const char *says;
    } rows[] = {
        {{.target = DC_TARGET_DIRECTORY, .preallocate = true}, "only files"},
        {{.target = DC_TARGET_FILE, .keep_tail = true}, "only to block devices"},
        {{.target = DC_TARGET_FILE, .zero_limit = 1}, "multiple of 4096"},
        {{.target = DC_TARGET_DIRECTORY, .journal_path = "j"}, "resumed"},
        {{.target = DC_TARGET_DIRECTORY, .verify = true, .source = {.kind = DC_SOURCE_FILES}},
         "read back"},
        {{.target = DC_TARGET_FILE, .format = "qed"}, "qed"},
        {{.target = DC_TARGET_FILE, .checksum = "crc"}, "crc"},
        {{.target = DC_TARGET_FILE, .memory_bytes = 1000}, "memory"},
        {{.target = (enum dc_target_kind)9}, "kind 9"},
        {{.target = DC_TARGET_FILE, .journal_path = "j", .source = {.kind = DC_SOURCE_STREAM}},
         "stream"},
    };
    const struct t_place *p = *state;

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_fill_spec spec = rows[i].change;
        struct dc_err err = {0};
        struct t_fill t;

        spec.target_path = p->path;
        spec.source.url = "http://127.0.0.1:1/x";
        assert_int_equal(t_fill_try(&t, &spec, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        assert_non_null(strstr(err.msg, rows[i].says));
    }
}

// SPDX-License-Identifier: Apache-2.0
/*
 * pipeline/test_fill_footer.c - fixed VHD images, which are recognised by their last bytes,
 * from servers with and without range support.
 */
#include "pipeline/fixture.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/flat_make.h"
#include "lib/test.h"
#include "source/fed_source.h"

#define ETAG "\"v1\""

/* Checks that the target contains the disk and nothing after it. */
static void disk_is_there(const char *path, const char *disk, size_t bytes)
{
    struct stat st = {0};
    char *got = malloc(bytes);
    FILE *f = fopen(path, "r");

    assert_non_null(f);
    assert_int_equal(fstat(fileno(f), &st), 0);
    assert_int_equal(st.st_size, bytes);
    assert_int_equal(fread(got, 1, bytes, f), bytes);
    assert_memory_equal(got, disk, bytes);
    fclose(f);
    free(got);
}

TEST_WITH(footers_are_left_out, t_place_open, t_place_close)
{
    static const struct {
        const char *what, *blocks;
        uint32_t less;
        struct t_reply first, then; /* without the file */
    } rows[] = {
        {"ranges", "abcdefghi.k", 0, {.etag = ETAG}, {.etag = ETAG}},
        {"ranges, small", "ab.d", 3 * 512, {.etag = ETAG}, {.etag = ETAG}},
        {"no ranges", "a.c", 0, {.ignore_range = true}, {.ignore_range = true}},
        {"no ranges, odd", "a.c", 512, {.ignore_range = true}, {.ignore_range = true}},
        {"no length",
         "a.c",
         0,
         {.ignore_range = true, .chunked = true},
         {.ignore_range = true}},
        {"no length, odd",
         "a.c",
         512,
         {.ignore_range = true, .chunked = true},
         {.chunked = true}},
        {"ranges in words alone",
         "abcdefghi.k",
         0,
         {.etag = ETAG, .headers = "Accept-Ranges: bytes\r\n"},
         {.etag = ETAG, .ignore_range = true}},
    };
    const struct t_place *p = *state;

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct t_flat_ways layout = {.format = T_VHD_FIXED,
                                           .blocks = rows[i].blocks,
                                           .block_bytes = DC_MIB,
                                           .less = rows[i].less};
        struct t_reply script[] = {rows[i].first, rows[i].then};
        struct t_flat f;
        struct t_fill t;

        print_message("%s\n", rows[i].what);
        t_flat_new(&f, &layout);
        for (size_t k = 0; k < DC_LEN(script); k++) {
            script[k].body = f.file;
            script[k].len = f.len;
        }
        struct t_server *s = t_server_start(script, 2);
        const struct dc_fill_spec spec = {
            .source = {.kind = DC_SOURCE_HTTP, .url = t_server_url(s, "/x.vhd")},
            .target = DC_TARGET_FILE,
            .target_path = p->path,
            /* If the length is typical of a raw image, the footer is expected to be data. */
            .max_bytes = f.len % DC_MIB == 0 ? f.len : f.size,
            .verify = true};
        t_fill_run(&t, &spec, DC_OK);
        t_server_stop(s);
        disk_is_there(p->path, f.volume, f.size);
        t_flat_free(&f);
    }
}

struct upload {
    struct dc_fed_source *in;
    const struct t_flat *f;
    struct dc_err err;
};

static void *send_all(void *arg)
{
    struct upload *u = arg;
    struct dc_fed_source_state state = {0};
    int rc = 0;

    while (rc == 0 && state.wanted < u->f->len && !state.closed)
        rc = dc_fed_source_put(u->in, state.wanted, u->f->file + state.wanted,
                               u->f->len - state.wanted, 5000, &state, &u->err);
    if (rc == 0)
        (void)dc_fed_source_end(u->in, &u->err);
    return NULL;
}

/* An upload cannot seek back, whether or not its length is known. */
TEST_WITH(uploads_end_before_the_footer, t_place_open, t_place_close)
{
    const struct t_place *p = *state;

    for (unsigned i = 0; i < 4; i++) {
        const struct t_flat_ways layout = {.format = T_VHD_FIXED,
                                           .blocks = "ab.c",
                                           .block_bytes = DC_MIB,
                                           .less = i & 1 ? 1024 : 0};
        struct t_flat f;

        t_flat_new(&f, &layout);
        const struct dc_fed_source_start start = {
            .buffer_bytes = 65536, .total = i & 2 ? f.len : 0, .validator = "v"};
        struct upload u = {.f = &f};
        struct t_fill t;
        pthread_t thread;

        assert_int_equal(dc_fed_source_new(&start, &u.in, &u.err), 0);
        const struct dc_fill_spec spec = {
            .source = {.kind = DC_SOURCE_INLET, .url = "u", .inlet = u.in},
            .target = DC_TARGET_FILE,
            .target_path = p->path,
            .max_bytes = i & 1 ? f.len : f.size};
        assert_int_equal(pthread_create(&thread, NULL, send_all, &u), 0);
        t_fill_run(&t, &spec, DC_OK);
        pthread_join(thread, NULL);
        assert_int_equal(u.err.kind, DC_OK);
        dc_fed_source_free(u.in);
        disk_is_there(p->path, f.volume, f.size);
        t_flat_free(&f);
    }
}

/* A raw image that begins with a fixed VHD, such as a disk to which a VHD was written. */
TEST_WITH(footers_inside_are_data, t_place_open, t_place_close)
{
    const struct t_flat_ways layout = {
        .format = T_VHD_FIXED, .blocks = "ab", .block_bytes = DC_MIB};
    const struct t_place *p = *state;
    struct t_flat f;
    struct t_fill t;

    t_flat_new(&f, &layout);
    size_t len = f.len + DC_MIB - 512;
    char *disk = calloc(1, len);
    memcpy(disk, f.file, f.len);
    for (int ranges = 0; ranges < 2; ranges++) {
        const struct t_reply reply = {.body = disk,
                                      .len = len,
                                      .etag = ETAG,
                                      .ignore_range = !ranges,
                                      .chunked = !ranges};

        t_place_fill(p, &reply, 1, DC_OK, &t);
        disk_is_there(p->path, disk, len);
    }
    free(disk);
    t_flat_free(&f);
}

TEST_WITH(a_missing_footer_is_reported, t_place_open, t_place_close)
{
    const struct t_place *p = *state;

    for (int ranges = 0; ranges < 2; ranges++) {
        const struct t_reply reply = {
            .body = p->image, .len = 2 * DC_MIB, .etag = ETAG, .ignore_range = !ranges};
        struct t_server *s = t_server_start(&reply, 1);
        const struct dc_fill_spec spec = {
            .source = {.kind = DC_SOURCE_HTTP, .url = t_server_url(s, "/x")},
            .format = "vhd",
            .target = DC_TARGET_FILE,
            .target_path = p->path};
        struct t_fill t;

        t_fill_run(&t, &spec, DC_BAD_INPUT);
        assert_non_null(strstr(t.err.msg, "the source is raw, expected vhd"));
        t_server_stop(s);
    }
}

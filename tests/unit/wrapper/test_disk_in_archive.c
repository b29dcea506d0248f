// SPDX-License-Identifier: Apache-2.0
/*
 * unit/wrapper/test_disk_in_archive.c - the disk in a tar or zip is the same by range, as a
 * stream, and in fragments of any size.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decode/decode.h"
#include "lib/pack.h"
#include "lib/puller.h"
#include "lib/stages.h"
#include "lib/tar.h"
#include "lib/test.h"
#include "source/source.h"
#include "wrapper/disk_in_archive.h"

enum { BYTES = 700 * 1024 + 512, HOLE = 64 * 1024 };

static char disk[BYTES]; /* with a hole at HOLE, as long as that, and one at its end */

/* --- Archives --- */

static int disk_make(void **state)
{
    uint32_t n = 1;

    (void)state;
    for (size_t i = 0; i < BYTES - HOLE; i++)
        disk[i] = i / HOLE == 1 ? 0 : (char)((n = n * 1664525 + 1013904223) >> 24);
    for (size_t i = 3 * HOLE; i < 4 * HOLE;
         i += 4 + i % 23) /* like the end of a file in a streamed zip */
        memcpy(disk + i, "PK\7\10", 4);
    return 0;
}

static void add_big(struct t_tar *t, const char *name)
{
    t_tar_add(t, &(struct t_tar_entry){.name = name, .size = 300000});
}

static struct t_tar tar_plain(void)
{
    struct t_tar t = {0};

    add_big(&t, "README");
    t_tar_add(&t, &(struct t_tar_entry){.name = "a/", .type = '5', .text = ""});
    t_tar_add(&t, &(struct t_tar_entry){.name = "a/disk.img", .size = BYTES});
    memcpy(t.data + t.len - (BYTES + 511) / 512 * 512, disk, BYTES);
    add_big(&t, "NEWS");
    t_tar_end(&t);
    return t;
}

/* As GNU tar writes it with --sparse-version=0.1, without the holes. */
static struct t_tar tar_sparse(void)
{
    struct t_tar t = {0};
    char map[100], size[20];
    size_t rest = BYTES - 3 * HOLE;

    (void)snprintf(map, sizeof map, "0,%d,%d,%zu,%d,0", HOLE, 2 * HOLE, rest, BYTES);
    (void)snprintf(size, sizeof size, "%d", BYTES);
    t_tar_pax(&t, "GNU.sparse.size", size, strlen(size));
    t_tar_pax(&t, "GNU.sparse.map", map, strlen(map));
    t_tar_add(&t, &(struct t_tar_entry){.name = "disk.raw", .size = HOLE + rest});
    char *to = t.data + t.len - (HOLE + rest + 511) / 512 * 512;
    memcpy(to, disk, HOLE);
    memcpy(to + HOLE, disk + 2 * HOLE, rest);
    t_tar_end(&t);
    return t;
}

static void put(struct t_tar *t, uint64_t n, size_t bytes)
{
    t_tar_bytes(t, &n, bytes); /* little-endian, as this machine */
}

struct zipped {
    const char *name;
    struct t_packed data;
    uint64_t off;
    unsigned method;
};

/* What both headers of a file have in common, from the flags on. */
static void zip_fields(struct t_tar *t, const struct zipped *z, bool sized)
{
    put(t, sized ? 0 : 8, 2);
    put(t, z->method, 2);
    put(t, 0, 4);
    put(t, 0, 4); /* the CRC is compared by another stage */
    put(t, sized ? z->data.len : 0, 4);
    put(t, sized ? (z->method ? BYTES : z->data.len) : 0, 4);
    put(t, strlen(z->name), 2);
    put(t, 0, 2);
}

static struct t_tar zip_make(struct zipped *z, size_t n, bool sized)
{
    struct t_tar t = {0};

    for (size_t i = 0; i < n; i++) {
        z[i].off = t.len;
        put(&t, 0x04034b50, 4);
        put(&t, 20, 2);
        zip_fields(&t, &z[i], sized);
        t_tar_bytes(&t, z[i].name, strlen(z[i].name));
        t_tar_bytes(&t, z[i].data.data, z[i].data.len);
        if (!sized) { /* both widths of a descriptor */
            put(&t, 0x08074b50, 8);
            put(&t, z[i].data.len, i == 0 ? 4 : 8);
            put(&t, z[i].data.len, i == 0 ? 4 : 8);
        }
    }
    uint64_t at = t.len;
    for (size_t i = 0; i < n; i++) {
        put(&t, 0x02014b50, 4);
        put(&t, 20, 2);
        put(&t, 20, 2);
        zip_fields(&t, &z[i], true);
        t_tar_bytes(&t, NULL, 10);
        put(&t, z[i].off, 4);
        t_tar_bytes(&t, z[i].name, strlen(z[i].name));
    }
    uint64_t len = t.len - at;
    put(&t, 0x06054b50, 4);
    t_tar_bytes(&t, NULL, 8);
    put(&t, len, 4);
    put(&t, at, 4);
    put(&t, 3, 2);
    t_tar_bytes(&t, "hey", 3); /* a comment */
    return t;
}

static struct t_tar zip_of(unsigned method, bool sized)
{
    static uint8_t readme[300000];
    struct zipped z[] = {{"README", {readme, sizeof readme}, 0, 0}, {.name = "disk.img"}};

    z[1].method = method;
    if (method == 93)
        t_pack_zstd(&z[1].data, disk, BYTES);
    else
        t_pack_add(&z[1].data, disk, BYTES);
    struct t_tar t = zip_make(z, 2, sized);
    free(z[1].data.data);
    return t;
}

/* --- Reading --- */

struct way {
    bool ranges, whole;
    size_t fragment;
    unsigned keeps;
};

static struct dc_stage *begin(const struct t_tar *t, const struct way *way, const char *format,
                              struct t_ears *ears, struct dc_source **ret, struct dc_err *err)
{
    const struct dc_source_memory memory = {.data = t->data,
                                            .len = t->len,
                                            .fragment = way->fragment,
                                            .wait_every = 5,
                                            .keeps = way->keeps};
    const struct dc_wrapper_options options = {.format = format,
                                               .by_range = way->ranges ? t->len : 0,
                                               .whole = way->whole,
                                               .memory_bytes = DC_MIB,
                                               .loop = ears->loop,
                                               .waker = t_ears_waker(ears)};
    struct dc_archive_member *found = NULL;
    struct dc_stage *top = NULL;
    enum dc_pull got;

    assert_int_equal(dc_source_memory_open(ears->loop, &memory, options.waker, ret, err), 0);
    assert_int_equal(dc_wrapper_open(&(*ret)->st, &options, &top, err), 0);
    while ((got = dc_wrapper_find_disk(top, &found, err)) == DC_PULL_WAIT)
        assert_int_equal(dc_loop_step(ears->loop, 1000, &(struct dc_err){0}), 0);
    if (got == DC_PULL_FAIL)
        return top;
    const struct dc_codec *codec =
        found->unpacked > found->stored ? dc_decode_find("zstd") : NULL;
    const struct dc_decode_options unpack = {
        .memory_bytes = 8 * DC_MIB, .loop = ears->loop, .waker = options.waker};
    if (codec)
        assert_int_equal(dc_decode_open(top, codec, &unpack, &top, err), 0);
    return top;
}

static void comes_out(const struct t_tar *t, const struct way *way, const char *format)
{
    const struct t_puller how = {.cap = 40000, .spare = 2, .keep = way->keeps > 0};
    struct t_puller pull = how;
    struct t_pulled p = {0};
    struct dc_err err = {0};
    struct dc_source *src = NULL;
    struct t_ears ears;

    t_ears_open(&ears);
    pull.ears = &ears;
    struct dc_stage *top = begin(t, way, format, &ears, &src, &err);
    assert_string_equal(err.msg, "");
    t_pull(top, &pull, &p);
    if (p.last != DC_PULL_END || p.len != BYTES)
        fail_msg("%s, %d %d %zu %u: %zu bytes, %s", format, way->ranges, way->whole,
                 way->fragment, way->keeps, p.len, p.err.msg);
    assert_memory_equal(p.data, disk, BYTES);
    if (!way->ranges || way->whole)
        assert_true(src->pulled >= t->len); /* also what is behind the disk */
    else if (t->len > BYTES + 300000)
        assert_true(src->pulled < t->len);
    dc_stage_close(top);
    t_pull_end(&p);
    t_ears_close(&ears);
}

static void in_every_way(struct t_tar t, const char *format, bool stream)
{
    static const size_t fragments[] = {0, 509, 4096};

    for (unsigned i = 0; i < 3 * 2 * 2 * 2; i++) {
        const struct way way = {.ranges = i & 1,
                                .whole = i & 2,
                                .keeps = i & 4 ? 3 : 0,
                                .fragment = fragments[i / 8]};

        if (way.ranges || stream)
            comes_out(&t, &way, format);
    }
    free(t.data);
}

TEST(disk_is_read_from_plain_and_sparse_tars)
{
    in_every_way(tar_plain(), "tar", true);
    in_every_way(tar_sparse(), "tar", true);
}

TEST(disk_is_read_from_every_kind_of_zip)
{
    in_every_way(zip_of(0, true), "zip", true);
    in_every_way(zip_of(93, true), "zip", true);
    in_every_way(zip_of(0, false), "zip", true);
}

TEST(any_range_of_the_disk_can_be_read)
{
    static const uint64_t places[][2] = {{0, 10},
                                         {HOLE - 5, 10},
                                         {HOLE + 1, 100},
                                         {2 * HOLE - 1, 2},
                                         {BYTES - 600, 600},
                                         {BYTES, 5},
                                         {3 * HOLE + 77, UINT64_MAX}};
    struct t_tar made[] = {tar_plain(), tar_sparse()};

    for (size_t i = 0; i < 2 * DC_LEN(places); i++) {
        const uint64_t *place = places[i / 2];
        const struct way way = {.ranges = true};
        struct t_ears ears;
        struct dc_source *src = NULL;
        struct dc_err err = {0};

        t_ears_open(&ears);
        struct dc_stage *top = begin(&made[i % 2], &way, "tar", &ears, &src, &err);
        assert_true(dc_stage_can_seek(top));
        assert_int_equal(dc_stage_seek(top, place[0], place[1], &err), 0);
        const struct t_puller pull = {.cap = 4096, .spare = 1, .ears = &ears};
        struct t_pulled p = {0};
        t_pull(top, &pull, &p);
        assert_int_equal(p.last, DC_PULL_END);
        assert_int_equal(p.len, DC_MIN(place[1], BYTES - place[0]));
        assert_memory_equal(p.data, disk + place[0], p.len);
        dc_stage_close(top);
        t_pull_end(&p);
        t_ears_close(&ears);
    }
    free(made[0].data);
    free(made[1].data);
}

/* The first failure, in the search or later. */
static struct dc_err fails(const struct t_tar *t, const char *format, bool ranges)
{
    const struct way way = {.ranges = ranges};
    struct dc_err err = {0};
    struct dc_source *src = NULL;
    struct t_ears ears;

    t_ears_open(&ears);
    struct dc_stage *top = begin(t, &way, format, &ears, &src, &err);
    if (err.kind == DC_OK) {
        const struct t_puller pull = {.cap = 40000, .spare = 1, .ears = &ears};
        struct t_pulled p = {0};

        t_pull(top, &pull, &p);
        err = p.err;
        dc_stage_close(top);
        t_pull_end(&p);
    } else {
        dc_stage_close(top);
    }
    t_ears_close(&ears);
    return err;
}

TEST(ambiguous_or_unreadable_archives_are_refused)
{
    struct t_tar two = {0}, plain = tar_plain(), unsized = zip_of(0, false),
                 zip = zip_of(0, true);
    struct dc_err err;

    add_big(&two, "a.img");
    add_big(&two, "b.img");
    t_tar_end(&two);
    for (int ranges = 0; ranges < 2; ranges++) {
        err = fails(&two, "tar", ranges);
        assert_int_equal(err.kind, DC_UNSUPPORTED);
        assert_non_null(strstr(err.msg, "a.img, b.img"));
        for (size_t len = 700; len < plain.len - 400000; len += 99999) {
            const struct t_tar cut = {.data = plain.data, .len = len};

            assert_int_equal(fails(&cut, "tar", ranges).kind, DC_CORRUPT);
        }
        const struct t_tar cut = {.data = zip.data, .len = zip.len / 2};
        assert_int_equal(fails(&cut, "zip", ranges).kind, DC_CORRUPT);
    }
    unsized.len /= 2;
    err = fails(&unsized, "zip", false);
    assert_int_equal(err.kind, DC_CORRUPT);
    assert_non_null(strstr(err.msg, "ranges"));
    zip.data[6] = 1; /* flags the first file, which is not the disk */
    assert_int_equal(fails(&zip, "zip", false).kind, DC_OK);
    zip.data[30 + 6 + 300000 + 6] = 1;
    err = fails(&zip, "zip", false);
    assert_non_null(strstr(err.msg, "disk.img in the zip is encrypted"));
    free(two.data);
    free(plain.data);
    free(unsized.data);
    free(zip.data);
}

int main(void)
{
    return t_run_tests(disk_make, NULL);
}

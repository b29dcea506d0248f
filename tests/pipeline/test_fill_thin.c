// SPDX-License-Identifier: Apache-2.0
/*
 * pipeline/test_fill_thin.c - on devices without a zeroing command, zeros are written only
 * where needed.
 */
#include "lib/test.h"
#include "pipeline/share_fixture.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/time/clock.h"

#define DEVICE_BYTES (32 * DC_MIB)
#define BYTES        (12 * DC_MIB)
#define DATA_BYTES   (3 * DC_MIB) /* every fourth MiB */
#define GRANULE      (64 * DC_KIB)

enum { MEMBERS = 4 };

static char *image;
static uint64_t before[MEMBERS];

/* Even members write through io_uring where that is allowed, odd ones with threads. */
static void open_scene(struct t_share *s, const struct t_reply *r)
{
    t_share_open(s, r, 1);
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct t_member *m = &s->member[i];

        assert_true(t_device_open_thin(&m->device, DEVICE_BYTES));
        m->spec.target = DC_TARGET_DEVICE;
        m->spec.target_path = m->device.path;
        m->spec.engine = i % 2 ? DC_ENGINE_THREADS : DC_ENGINE_AUTO;
        before[i] = t_device_written(&m->device);
    }
}

static uint64_t count_written(const struct t_share *s, unsigned i)
{
    return t_device_written(&s->member[i].device) - before[i];
}

/* Writes one byte into each of several granules, starting at `from`. */
static void leave_garbage(struct t_share *s, unsigned i, uint64_t from, uint64_t step,
                          unsigned n)
{
    const struct t_device *d = &s->member[i].device;

    for (unsigned k = 0; k < n; k++)
        assert_int_equal(pwrite(d->fd, "g", 1, (off_t)(from + k * step)), 1);
    assert_int_equal(fsync(d->fd), 0);
    before[i] = t_device_written(d);
}

TEST(blank_volume_stays_thin_and_reads_as_zeros)
{
    const struct t_reply r = t_share_reply(image, BYTES);
    struct t_share s;

    open_scene(&s, &r);
    for (unsigned i = 0; i < 2; i++) {
        const struct dc_fill_spec spec = {
            .id = "blank",
            .source = {.kind = DC_SOURCE_BLANK, .blank_bytes = BYTES},
            .target = DC_TARGET_DEVICE,
            .target_path = s.member[i].device.path,
            .engine = s.member[i].spec.engine};
        struct t_fill t;

        t_fill_run(&t, &spec, DC_OK);
        assert_int_equal(count_written(&s, i), 0);
        t_device_dirty(&s.member[i].device);
        t_fill_run(&t, &spec, DC_OK);
        assert_true(t_same(spec.target_path, image, 0, DEVICE_BYTES));
    }
    t_share_close(&s);
}

TEST(holes_and_tail_stay_thin_in_all_sharing_fills)
{
    struct t_reply r = t_share_reply(image, BYTES);
    struct t_share s;

    r.hold_after = 6 * DC_MIB;
    open_scene(&s, &r);
    for (unsigned i = 0; i < MEMBERS; i++) {
        leave_garbage(&s, i, DC_MIB + 77, 2 * GRANULE, 5);
        leave_garbage(&s, i, 10 * DC_MIB - 1, 11 * DC_MIB, 3);
    }
    t_share_start(&s, 0);
    t_share_start(&s, 1);
    t_share_until(&s, 0, 5 * DC_MIB);
    t_share_start(&s, 2);
    t_share_start(&s, 3);
    t_share_until(&s, 3, 1);
    t_share_wait(&s);
    t_share_check_all(&s, MEMBERS, image, BYTES);
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_string_equal(s.member[i].progress.shared_with, i == 0 ? "" : "fill-0");
        assert_in_range(count_written(&s, i), DATA_BYTES + 8 * GRANULE,
                        DATA_BYTES + 16 * GRANULE);
    }
    t_share_close(&s);
}

/*
 * Holes and tail are written although they read as zeros, by the leader, a follower and a late
 * member.
 */
TEST(preallocation_writes_holes_and_tail)
{
    struct t_reply r = t_share_reply(image, BYTES);
    struct t_share s;

    r.hold_after = 6 * DC_MIB;
    open_scene(&s, &r);
    for (unsigned i = 0; i < MEMBERS; i++)
        s.member[i].spec.preallocate = i < 3;
    t_share_start(&s, 0);
    t_share_start(&s, 1);
    t_share_until(&s, 0, 5 * DC_MIB);
    t_share_start(&s, 2);
    t_share_start(&s, 3);
    t_share_until(&s, 3, 1);
    t_share_wait(&s);
    t_share_check_all(&s, MEMBERS, image, BYTES);
    for (unsigned i = 0; i < MEMBERS; i++)
        assert_int_equal(count_written(&s, i) >= DEVICE_BYTES, i < 3);
    t_share_close(&s);
}

TEST(old_data_on_the_whole_device_is_overwritten)
{
    const struct t_reply r = t_share_reply(image, BYTES - 777);
    struct t_share s;

    open_scene(&s, &r);
    for (unsigned i = 0; i < MEMBERS; i++)
        t_device_dirty(&s.member[i].device);
    t_share_start_all(&s, MEMBERS, 0);
    t_share_wait(&s);
    t_share_check_all(&s, MEMBERS, image, BYTES - 777);
    t_share_close(&s);
}

TEST(resumed_fill_stays_thin)
{
    struct t_reply r = t_share_reply(image, BYTES);
    const uint64_t end = dc_clock_ns() + 60 * DC_NS_PER_S;
    struct t_share s;

    r.hold_after = 6 * DC_MIB;
    open_scene(&s, &r);
    leave_garbage(&s, 0, 2 * DC_MIB, 8 * DC_MIB, 4);
    t_share_start(&s, 0);
    while (s.member[0].progress.durable < 5 * DC_MIB && dc_clock_ns() < end)
        t_share_turn(&s, 20);
    dc_fill_cancel(s.member[0].fill);
    t_share_wait_held(&s);
    t_share_failed(&s, 0, DC_CANCELLED);
    s.member[0].err = (struct dc_err){0};
    s.member[0].started = s.member[0].ended = false;
    t_share_start(&s, 0);
    t_share_wait(&s);
    t_share_check(&s, 0, image, BYTES);
    assert_true(s.member[0].progress.resumed > 0);
    assert_in_range(count_written(&s, 0), DATA_BYTES, DATA_BYTES + 2 * DC_MIB);
    t_share_close(&s);
}

int main(void)
{
    struct t_device first;

    if (!t_device_open_thin(&first, DC_MIB)) {
        print_message("skipped: needs mounts and loop devices\n");
        return 77;
    }
    t_device_close(&first);
    image = t_image_new(BYTES, false);
    for (uint64_t at = 0; at < BYTES; at += 4 * DC_MIB)
        memset(image + at + DC_MIB, 0, 3 * DC_MIB);
    int failed = t_run_tests(NULL, NULL);
    free(image);
    return failed;
}

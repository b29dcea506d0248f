// SPDX-License-Identifier: Apache-2.0
/*
 * pipeline/test_fill_share_faults.c - fills that share a download, and storage that fails, hangs,
 * or is slow for one of them.
 *
 * operation that fails     of the reader                    of a follower
 * write, flush             it fails; the others start anew  it fails, alone
 * read (to share)          that follower reads for itself   -
 * write that hangs         all wait: it is the reader's     passed over, and served later
 */
#include "lib/test.h"
#include "pipeline/share_fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/time/clock.h"

#define BYTES (8 * DC_MIB + 777)

static char *image;

enum call { CALL_WRITE, CALL_READ, CALL_FLUSH, CALLS };

/* Set before the fills start, and read by the sinks' threads. */
static struct {
    _Atomic ino_t ino[CALLS]; /* inode of the file whose calls are affected */
    _Atomic int after[CALLS]; /* number of calls that succeed first */
    _Atomic int times;        /* total number of calls to affect */
    _Atomic int nap_ms;       /* if not 0, the calls sleep this long instead of failing */
    _Atomic bool awake;       /* ends the sleep early */
    _Atomic int came;         /* number of calls that have failed or slept */
} faulty;

ssize_t __real_pread(int fd, void *buf, size_t len, off_t off);
ssize_t __wrap_pread(int fd, void *buf, size_t len, off_t off);
ssize_t __real_pwrite(int fd, const void *buf, size_t len, off_t off);
ssize_t __wrap_pwrite(int fd, const void *buf, size_t len, off_t off);
int __real_fdatasync(int fd);
int __wrap_fdatasync(int fd);

static bool fails(int fd, enum call call)
{
    struct stat st;

    if (faulty.ino[call] == 0 || fstat(fd, &st) != 0 || st.st_ino != faulty.ino[call] ||
        faulty.after[call]-- > 0 || faulty.times-- <= 0)
        return false;
    faulty.came++;
    if (faulty.nap_ms > 0) {
        for (int ms = 0; ms < faulty.nap_ms && !faulty.awake; ms += 10)
            nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
        return false;
    }
    errno = EIO;
    return true;
}

ssize_t __wrap_pread(int fd, void *buf, size_t len, off_t off)
{
    return fails(fd, CALL_READ) ? -1 : __real_pread(fd, buf, len, off);
}

ssize_t __wrap_pwrite(int fd, const void *buf, size_t len, off_t off)
{
    return fails(fd, CALL_WRITE) ? -1 : __real_pwrite(fd, buf, len, off);
}

int __wrap_fdatasync(int fd)
{
    return fails(fd, CALL_FLUSH) ? -1 : __real_fdatasync(fd);
}

/* Creates the member's target file, and arms the fault for it. */
static void spoil(struct t_share *s, unsigned i, enum call call, int after)
{
    struct stat st;
    int fd = open(s->member[i].path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    assert_true(fd >= 0);
    assert_int_equal(fstat(fd, &st), 0);
    close(fd);
    faulty.after[call] = after;
    faulty.ino[call] = st.st_ino;
}

static void scene_open(struct t_share *s, struct t_reply *r, unsigned pace_ms)
{
    memset(&faulty, 0, sizeof faulty);
    faulty.times = 1;
    *r = (struct t_reply){.body = image,
                          .len = BYTES,
                          .etag = "\"one\"",
                          .fragment = 32 * 1024,
                          .pace_ms = pace_ms};
    t_share_open(s, r, 1);
    /* spoil() identifies a target by its inode before the fill starts. */
    for (unsigned i = 0; i < T_MEMBERS; i++)
        s->member[i].spec.in_place = true;
    for (unsigned i = 0; i < T_MEMBERS; i++)
        s->member[i].spec.engine = DC_ENGINE_THREADS;
}

static void write_fails(unsigned which, enum call call, int after)
{
    struct t_reply r;
    struct t_share s;

    scene_open(&s, &r, 3);
    spoil(&s, which, call, after);
    t_share_start_all(&s, 4, 0);
    t_share_wait(&s);
    assert_int_equal(faulty.came, 1);
    for (unsigned i = 0; i < 4; i++) {
        if (i == which)
            t_share_failed(&s, i, DC_DEVICE);
        else
            t_share_check(&s, i, image, BYTES);
    }
    assert_true(t_server_sent(s.web) <= (which == 0 ? 2 : 1) * (BYTES + BYTES / 20));
    t_share_close(&s);
}

TEST(failed_write_ends_only_its_own_fill)
{
    for (unsigned which = 0; which < 3; which += 2) {
        write_fails(which, CALL_WRITE, 0);
        write_fails(which, CALL_WRITE, 20);
    }
}

/* The flush fails at a checkpoint, or at the end. */
TEST(failed_flush_ends_only_its_own_fill)
{
    write_fails(2, CALL_FLUSH, 0);
    write_fails(0, CALL_FLUSH, 0);
}

/* A late follower cannot copy the missed data from the leader's target. */
TEST(follower_recovers_if_the_leaders_target_is_unreadable)
{
    struct t_reply r;
    struct t_share s;

    scene_open(&s, &r, 3);
    r.hold_after = BYTES - DC_MIB;
    spoil(&s, 0, CALL_READ, 0);
    t_share_start_all(&s, 2, 0);
    t_share_until(&s, 0, 2 * DC_MIB);
    t_share_start(&s, 2);
    t_share_wait(&s);
    assert_int_equal(faulty.came, 1);
    for (unsigned i = 0; i < 3; i++)
        t_share_check(&s, i, image, BYTES);
    assert_string_equal(s.member[2].progress.shared_with, "");
    assert_int_equal(s.member[2].progress.pulled, BYTES);
    assert_string_equal(s.member[1].progress.shared_with, "fill-0");
    t_share_close(&s);
}

TEST(failed_catch_up_write_ends_only_its_own_fill)
{
    struct t_reply r;
    struct t_share s;

    scene_open(&s, &r, 3);
    r.hold_after = BYTES - DC_MIB;
    t_share_start_all(&s, 2, 0);
    t_share_until(&s, 0, 4 * DC_MIB);
    spoil(&s, 2, CALL_WRITE, 0);
    t_share_start(&s, 2);
    t_share_wait(&s);
    t_share_check(&s, 0, image, BYTES);
    t_share_check(&s, 1, image, BYTES);
    t_share_failed(&s, 2, DC_DEVICE);
    t_share_close(&s);
}

TEST(hanging_write_does_not_stall_the_other_fills)
{
    struct t_reply r;
    struct t_share s;

    scene_open(&s, &r, 0);
    faulty.nap_ms = 60000;
    faulty.times = 4; /* block all threads of the sink, or the others would do the work */
    spoil(&s, 1, CALL_WRITE, 3);
    uint64_t since = dc_clock_ns();
    t_share_start_all(&s, 3, 0);
    /* The other members still receive the data that the hanging one misses. */
    while (!s.member[1].ended && s.member[2].progress.written < BYTES / 65536 * 65536 &&
           dc_clock_ns() - since < 50 * DC_NS_PER_S)
        t_share_turn(&s, 100);
    assert_true(dc_clock_ns() - since < 50 * DC_NS_PER_S);
    faulty.awake = true;
    t_share_wait(&s);
    assert_int_equal(faulty.came, 4);
    for (unsigned i = 0; i < 3; i++)
        t_share_check(&s, i, image, BYTES);
    assert_true(t_server_sent(s.web) <= BYTES + BYTES / 20);
    t_share_close(&s);
}

TEST(hanging_flush_does_not_stall_the_other_fills)
{
    struct t_reply r;
    struct t_share s;

    scene_open(&s, &r, 8); /* two seconds: there is a checkpoint in the middle */
    faulty.nap_ms = 4000;
    spoil(&s, 1, CALL_FLUSH, 0);
    uint64_t since = dc_clock_ns();
    t_share_start_all(&s, 3, 0);
    while (!s.member[2].ended && dc_clock_ns() - since < 20 * DC_NS_PER_S)
        t_share_turn(&s, 100);
    t_share_wait(&s);
    assert_int_equal(faulty.came, 1);
    for (unsigned i = 0; i < 3; i++)
        t_share_check(&s, i, image, BYTES);
    assert_true(t_server_sent(s.web) <= BYTES + BYTES / 20);
    t_share_close(&s);
}

static int make(void **state)
{
    (void)state;
    image = t_image_new(BYTES, true);
    return 0;
}

static int unmake(void **state)
{
    (void)state;
    free(image);
    return 0;
}

int main(void)
{
    return t_run_tests(make, unmake);
}

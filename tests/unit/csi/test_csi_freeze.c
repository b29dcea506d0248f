// SPDX-License-Identifier: Apache-2.0
/* unit/csi/test_csi_freeze.c - a frozen volume always has its recovery marker. */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <string.h>

#include "csi/copy/snapshot_copy.h"
#include "lib/test.h"
#include "snap_fixture.h"

static struct snap_bench bench;
static char id[DC_VOLUME_ID];
static bool frozen, thaw_fails;
static struct dc_freeze *begins_after_thaw;

static enum dc_err_kind begin_freeze(struct dc_freeze *f)
{
    struct dc_err err = {0};

    *f = (struct dc_freeze){
        .store = bench.store, .device = -1, .mount = open(bench.dir, O_RDONLY | O_CLOEXEC)};
    memcpy(f->id, id, sizeof id);
    assert_int_equal(dc_store_open_image(bench.store, id, &f->image, &err), 0);
    if (dc_freeze_begin(f, &err) != 0)
        dc_freeze_done(f);
    return err.kind;
}

int __wrap_ioctl(int fd, unsigned long request, ...);
int __wrap_ioctl(int fd, unsigned long request, ...)
{
    (void)fd;
    if (request == FIFREEZE && !frozen) {
        frozen = true;
        return 0;
    }
    if (request == FITHAW && !thaw_fails) {
        frozen = false;
        if (begins_after_thaw)
            (void)begin_freeze(dc_steal(begins_after_thaw));
        return 0;
    }
    errno = request == FIFREEZE ? EBUSY : EIO;
    return -1;
}

static bool has_marker(void)
{
    return snap_there(&bench, "volumes", id, "/frozen");
}

TEST(marker_survives_other_copies)
{
    static struct dc_freeze first, second;

    fixture_dir(bench.dir);
    snap_open(&bench);
    snap_volume(&bench, "volume", "text", id);
    assert_int_equal(begin_freeze(&first), DC_OK);
    assert_true(has_marker());
    assert_int_equal(begin_freeze(&second), DC_BUSY);
    assert_true(has_marker());

    /* A copy starts between the thaw and the removal of the marker. */
    begins_after_thaw = &second;
    dc_freeze_done(&first);
    assert_int_equal(has_marker(), frozen);
    dc_freeze_done(&second);

    /* A failed thaw leaves the marker for the next start of the driver. */
    assert_int_equal(begin_freeze(&first), DC_OK);
    thaw_fails = true;
    dc_freeze_done(&first);
    assert_int_equal(begin_freeze(&second), DC_BUSY);
    assert_true(has_marker());

    /* After a manual thaw, the leftover marker does not block copies. */
    frozen = thaw_fails = false;
    assert_int_equal(begin_freeze(&first), DC_OK);
    dc_freeze_done(&first);
    assert_false(has_marker());

    /* The driver must not thaw what an administrator has frozen. */
    frozen = true;
    assert_int_equal(begin_freeze(&first), DC_BUSY);
    assert_false(has_marker());
    snap_close(&bench);
    fixture_remove(bench.dir);
}

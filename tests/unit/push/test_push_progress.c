// SPDX-License-Identifier: Apache-2.0
/* Verifying a large object can take days, so a push has to report that as progress. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "age/primitives.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "lib/test.h"
#include "lib/tool.h"
#include "push/push.h"

enum { DISK_BYTES = 700000 };
static char directory[] = "/tmp/decant-progress-XXXXXX";

static bool never_stops(void *arg)
{
    (void)arg;
    return false;
}

static void record_progress(void *arg, const struct dc_push_progress *p)
{
    *(struct dc_push_progress *)arg = *p;
}

/* Returns the last progress that was reported. */
static struct dc_push_progress back_up(const char *day, const char *base)
{
    dc_autofree char *disk = dc_asprintf("%s/disk", directory);
    dc_autofree char *url = dc_asprintf("%s/%s/disk.decant-chain", directory, day);
    struct dc_push_progress last = {0};
    struct dc_push_spec spec = {.path = disk,
                                .format = DC_EXPORT_ZSTD,
                                .to = {.kind = DC_SOURCE_FILE, .url = url},
                                .changes_since = base,
                                .read_back = DC_READ_BACK_SAMPLE,
                                .stopped = never_stops,
                                .progress = record_progress,
                                .arg = &last};
    struct dc_push_result result;
    struct dc_err err = {0};

    assert_int_equal(dc_loop_new(&spec.loop, &err), 0);
    if (dc_push_to_bucket(&spec, &result, &err) != 0)
        fail_msg("%s", err.msg);
    dc_loop_free(spec.loop);
    return last;
}

TEST(verifying_the_new_object_and_an_unknown_base_is_progress)
{
    static char data[DISK_BYTES];
    struct dc_err err = {0};

    assert_non_null(mkdtemp(directory));
    dc_autofree char *disk = dc_asprintf("%s/disk", directory);
    dc_autofree char *etags = dc_asprintf("%s/monday/disk.decant-etags", directory);
    dc_autofree char *cleanup = dc_asprintf("rm -r %s", directory);
    assert_int_equal(dc_age_random(data, sizeof data, &err), 0);
    t_write_file(disk, data, sizeof data);

    assert_in_range(back_up("monday", NULL).checked, DISK_BYTES, DISK_BYTES + 1000);
    assert_int_equal(back_up("tuesday", "monday").base_checked, 0);
    assert_int_equal(unlink(etags), 0);
    assert_in_range(back_up("wednesday", "monday").base_checked, DISK_BYTES, DISK_BYTES + 1000);
    assert_int_equal(t_run(cleanup), 0);
}

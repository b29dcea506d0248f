// SPDX-License-Identifier: Apache-2.0
/* The progress that a push reports, while it sends and while it verifies. */
#include <poll.h>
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
static char *directory;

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
static struct dc_push_progress push_reporting_to(
    void (*report)(void *, const struct dc_push_progress *), const char *day, const char *base)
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
                                .progress = report,
                                .arg = &last};
    struct dc_push_result result;
    struct dc_err err = {0};

    assert_int_equal(dc_loop_new(&spec.loop, &err), 0);
    if (dc_push_to_bucket(&spec, &result, &err) != 0)
        fail_msg("%s", err.msg);
    dc_loop_free(spec.loop);
    return last;
}

static struct dc_push_progress back_up(const char *day, const char *base)
{
    return push_reporting_to(record_progress, day, base);
}

/* Verifying a large object can take days. */
TEST(verifying_the_new_object_and_an_unknown_base_is_progress)
{
    static char data[DISK_BYTES];
    struct dc_err err = {0};
    char template[] = "/tmp/decant-progress-XXXXXX";

    assert_non_null(directory = mkdtemp(template));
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

static uint64_t part_bytes, largest_lead;

/* Acts as a slow store, so that the reader gets ahead. */
static void measure_lead(void *arg, const struct dc_push_progress *p)
{
    if (part_bytes == 0)
        part_bytes = p->sent;
    if (p->disk > p->sent + largest_lead)
        largest_lead = p->disk - p->sent;
    if (p->checked == 0)
        (void)poll(NULL, 0, 50);
    record_progress(arg, p);
}

/* `decant backup --wait` estimates the total from both numbers. */
TEST(parts_that_are_not_stored_yet_are_no_progress)
{
    char template[] = "/tmp/decant-progress-XXXXXX";

    assert_non_null(directory = mkdtemp(template));
    dc_autofree char *create =
        dc_asprintf("dd if=/dev/urandom of=%s/disk bs=1M count=96 status=none", directory);
    dc_autofree char *cleanup = dc_asprintf("rm -r %s", directory);
    assert_int_equal(t_run(create), 0);
    const struct dc_push_progress last = push_reporting_to(measure_lead, "monday", NULL);

    assert_int_equal(t_run(cleanup), 0);
    assert_int_equal(last.disk, last.disk_size);
    assert_in_range(largest_lead, 0, part_bytes * 3 / 2);
}

// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_volume_plan.c - when a snapshot succeeds, and when it deletes its parts. */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "lib/test.h"
#include "snapshots/plan.h"

/*
 * `state` is "PHASE AGE VOLUMES", and `ending` is the end of the condition's message. The
 * deadlines are 10 s to take the volume snapshots and 20 s for them to be ready. A volume is:
 *
 *   -  missing    p  pending    c  cut    r  ready    x  ready and being deleted
 *   l  lost       y  pending and being deleted
 *
 * A capital letter adds an error. A final ! adds an API error, and a final + uses a group.
 */
struct row {
    const char *state, *decision, *ending;
};

static struct dc_ws_volume make_volume(char letter)
{
    const int is = tolower(letter);

    return (struct dc_ws_volume){.name = "v",
                                 .exists = !strchr("-l", is),
                                 .deleting = strchr("xy", is),
                                 .was_cut = strchr("crxl", is),
                                 .cut = strchr("crx", is),
                                 .ready = strchr("rx", is),
                                 .error = isupper(letter) ? "broken" : ""};
}

static bool check_row(const struct row *row)
{
    static const char *const actions[] = {[DC_WS_NO_ACTION] = "",
                                          [DC_WS_BEGIN] = " begin",
                                          [DC_WS_REFUSE] = " refuse",
                                          [DC_WS_CREATE] = " create",
                                          [DC_WS_DELETE] = " delete"};
    static const char *const phases[] = {"new", "running", "succeeded", "failed"};
    struct dc_ws_volume volumes[3];
    struct dc_ws_observed o = {.volumes = volumes,
                               .deadline_s = 10,
                               .ready_deadline_s = 20,
                               .refusal = strchr(row->state, '!') ? "denied" : "",
                               .group.used = strchr(row->state, '+'),
                               .reason = "Same",
                               .message = "same"};
    struct dc_ws_plan p;
    char *letters, got[100];

    for (size_t i = 0; i < DC_LEN(phases); i++)
        if (dc_starts_with(row->state, phases[i]))
            o.phase = (enum dc_ws_phase)i;
    o.age_s = strtol(strchr(row->state, ' '), &letters, 10);
    while (!strchr("!+", *++letters))
        volumes[o.n_volumes++] = make_volume(*letters);
    volumes[o.n_volumes] = make_volume('l'); /* Must not be read. */
    dc_ws_plan_volumes(&o, &p);
    (void)snprintf(got, sizeof got, "%s:%s%s%s%s %d", phases[p.phase], p.reason,
                   p.cut ? " cut" : "", p.ready ? " ready" : "", actions[p.action],
                   (int)p.wait_s);
    if (strcmp(got, row->decision) == 0 && dc_ends_with(p.message, row->ending))
        return true;
    print_error("%s: %s: %s\n", row->state, got, p.message);
    return false;
}

static void check_rows(const struct row *rows, size_t n)
{
    bool passed = true;

    for (size_t i = 0; i < n; i++)
        passed &= check_row(&rows[i]);
    assert_true(passed);
}

TEST(success_needs_every_volume_snapshot_to_be_ready)
{
    static const struct row rows[] = {
        {"running 30 rr", "succeeded:Ready cut ready 0", "complete"},
        {"running 19 Rc", "running:NotReadyYet cut 1", "have been taken"},
        {"running 19 rC", "running:NotReadyYet cut 1", "error: broken"},
        {"running 9 rY", "running:InProgress 1", "are taken"},
        {"running 9 p-!", "running:InProgress create 1", "error: denied"},
        {"succeeded 30 rr", "succeeded:Ready cut ready 0", "complete"},
        {"succeeded 30 rx", "succeeded:VolumeSnapshotMissing cut 0", "restored completely"},
        {"succeeded 30 rc", "succeeded:VolumeSnapshotMissing cut 0", "restored completely"},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(only_a_failed_snapshot_deletes_its_volume_snapshots)
{
    static const struct row rows[] = {
        {"new 10 -", "new: begin 0", ""},
        {"new 9 -!", "new: begin 0", ""},
        {"new 10 -!", "new:DeadlineExceeded refuse 0", "denied"},
        {"running 1 rx", "failed:VolumeSnapshotMissing delete 0",
         "VolumeSnapshot v was deleted; create the snapshot again"},
        {"running 1 l+", "failed:VolumeSnapshotMissing 0", "again"},
        {"running 10 rp", "failed:DeadlineExceeded delete 0", "csi-snapshotter"},
        {"running 20 rP", "failed:DeadlineExceeded delete 0", "10 s; latest error: broken"},
        {"running 20 rc", "failed:DeadlineExceeded cut delete 0", "csi-snapshotter"},
        {"running 20 rC", "failed:DeadlineExceeded cut delete 0", "20 s; latest error: broken"},
        {"failed 30 r", "failed:Same delete 0", "same"},
        {"failed 30 x", "failed:Same 0", "same"},
    };

    check_rows(rows, DC_LEN(rows));
}

// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_plan.c - what happens next to a WorkloadSnapshot, and what it says. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "snapshots/plan.h"

static const char *const actions[] = {[DC_WS_NO_ACTION] = "rest",
                                      [DC_WS_BEGIN] = "begin",
                                      [DC_WS_CREATE] = "create",
                                      [DC_WS_DELETE] = "delete"};

/*
 * Each letter is a volume: "-" has no VolumeSnapshot, "w" waits, "e" has an error, "c" is cut, "r" is ready,
 * "d" is being deleted; in upper case, the status says that it was cut.
 */
static size_t make_volumes(const char *letters, struct dc_ws_volume *ret)
{
    size_t n = strlen(letters);

    for (size_t i = 0; i < n; i++) {
        char state = letters[i];
        bool was_cut = state == 'R' || state == 'C' || state == 'X' || state == 'D';
        char is = was_cut ? (char)(state == 'X' ? '-' : state + 'a' - 'A') : state;

        ret[i] = (struct dc_ws_volume){.name = "vs",
                                       .exists = is != '-',
                                       .deleting = is == 'd',
                                       .was_cut = was_cut,
                                       .cut = is == 'c' || is == 'r' || is == 'd',
                                       .ready = is == 'r' || is == 'd',
                                       .error = is == 'e' ? "driver is away" : ""};
    }
    return n;
}

TEST(each_state_gets_the_expected_action_and_phase)
{
    static const struct {
        const char *phase, *volumes;
        int64_t age_s;
        const char *action, *next, *reason, *text;
    } rows[] = {
        {"", "", 0, "begin", "", "", ""},
        {"InProgress", "--", 0, "create", "InProgress", "InProgress", "0 of 2"},
        {"InProgress", "w-", 0, "create", "InProgress", "InProgress", "0 of 2"},
        {"InProgress", "cw", 9, "rest", "InProgress", "InProgress",
         "1 of 2 volume snapshots are taken"},
        {"InProgress", "ce", 9, "rest", "InProgress", "InProgress", "driver is away"},
        {"InProgress", "Cr", 900, "rest", "InProgress", "NotReadyYet",
         "1 of 2 volume snapshots are ready"},
        {"InProgress", "Cr", 3600, "delete", "Failed", "DeadlineExceeded",
         "volume snapshots became ready within 3600 s"},
        {"InProgress", "rR", 3600, "rest", "Succeeded", "Ready", "complete"},
        {"InProgress", "rR", 900, "rest", "Succeeded", "Ready", "complete"},
        {"InProgress", "ce", 300, "delete", "Failed", "DeadlineExceeded", "driver is away"},
        {"InProgress", "--", 300, "rest", "Failed", "DeadlineExceeded", "csi-snapshotter"},
        {"InProgress", "Xr", 9, "delete", "Failed", "VolumeSnapshotMissing", "vs was deleted"},
        {"InProgress", "Dw", 9, "delete", "Failed", "VolumeSnapshotMissing", "vs was deleted"},
        {"Failed", "rw", 900, "delete", "Failed", "Before", "as before"},
        {"Failed", "d-", 900, "rest", "Failed", "Before", "as before"},
        {"Failed", "", 900, "rest", "Failed", "Before", "as before"},
        {"Succeeded", "RR", 900, "rest", "Succeeded", "Ready", "complete"},
        {"Succeeded", "RX", 900, "rest", "Succeeded", "VolumeSnapshotMissing", "vs"},
        {"Succeeded", "RD", 900, "rest", "Succeeded", "VolumeSnapshotMissing", "vs"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_ws_volume volumes[4];
        const struct dc_ws_observed o = {.phase = dc_ws_parse_phase(rows[i].phase),
                                         .volumes = volumes,
                                         .n_volumes = make_volumes(rows[i].volumes, volumes),
                                         .age_s = rows[i].age_s,
                                         .deadline_s = 300,
                                         .ready_deadline_s = 3600,
                                         .refusal = "",
                                         .reason = "Before",
                                         .message = "as before"};
        struct dc_ws_plan p;

        dc_ws_plan_next(&o, &p);
        assert_string_equal(actions[p.action], rows[i].action);
        assert_string_equal(dc_ws_phase_name(p.phase), rows[i].next);
        assert_string_equal(p.reason, rows[i].reason);
        assert_non_null(strstr(p.message, rows[i].text));
        assert_int_equal(p.ready, strcmp(p.reason, "Ready") == 0);
    }
}

TEST(a_waiting_snapshot_is_checked_again_at_its_deadline)
{
    struct dc_ws_volume volume;
    struct dc_ws_observed o = {.phase = DC_WS_IN_PROGRESS,
                               .volumes = &volume,
                               .n_volumes = make_volumes("w", &volume),
                               .age_s = 60,
                               .deadline_s = 300,
                               .ready_deadline_s = 3600,
                               .refusal = "the quota is used up"};
    struct dc_ws_plan p;

    dc_ws_plan_next(&o, &p);
    assert_int_equal(p.wait_s, 240);
    assert_non_null(strstr(p.message, "quota"));
    (void)make_volumes("c", &volume);
    dc_ws_plan_next(&o, &p);
    assert_int_equal(p.wait_s, 3540);
}

TEST(an_unreadable_source_is_retried_until_the_deadline)
{
    struct dc_ws_observed o = {.age_s = 299, .deadline_s = 300, .refusal = "too large"};
    struct dc_ws_plan p;

    dc_ws_plan_next(&o, &p);
    assert_int_equal(p.action, DC_WS_BEGIN);
    o.age_s = 300;
    dc_ws_plan_next(&o, &p);
    assert_int_equal(p.action, DC_WS_REFUSE);
    assert_string_equal(p.reason, "DeadlineExceeded");
    assert_non_null(strstr(p.message, "too large"));
}

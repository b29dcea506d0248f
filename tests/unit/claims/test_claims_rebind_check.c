// SPDX-License-Identifier: Apache-2.0
/* claims/apply/rebind_check.c: which live objects stop a rebind. */
#include "claims/apply/rebind_check.h"
#include "lib/test.h"
#include "observe_fixture.h"

#define OBJECT(metadata, spec) "{'metadata':{" metadata "},'spec':{" spec "}}"
#define LIST(metadata)         "{'items':[" OBJECT(metadata, "") "]}"
#define SAME                   "'uid':'a','generation':1"
#define DELETED                SAME ",'deletionTimestamp':'2026-01-01T00:00:00Z'"

#define EXPECT(passes, expectation, was_observed, result, text)                             \
    do {                                                                                    \
        dc_autojson json_t *seen = (was_observed) ? observe_parse(OBJECT(SAME, "")) : NULL; \
        dc_autojson json_t *live = observe_parse(text);                                     \
        const struct dc_rebind_check check = {.expects = DC_EXPECT_##expectation,           \
                                              .observed = seen};                            \
        const struct dc_answer answer = {.answer = DC_KUBE_##result, .body = live};         \
        assert_int_equal(dc_rebind_check_passes(&check, &answer, "pv"), passes);            \
    } while (0)

TEST(the_pvc_must_still_want_this_volume)
{
    EXPECT(true, FREE, true, DONE, OBJECT(SAME, ""));
    EXPECT(true, FREE, true, DONE, OBJECT(SAME, "'volumeName':'pv'"));
    EXPECT(false, FREE, true, DONE, OBJECT(SAME, "'volumeName':'other'"));
    EXPECT(false, FREE, true, DONE, OBJECT("'uid':'b'", ""));
    EXPECT(false, FREE, true, DONE, OBJECT(DELETED, ""));
    EXPECT(false, FREE, false, NOT_FOUND, "{}");
    EXPECT(false, UNKNOWN, true, DONE, OBJECT(SAME, ""));
}

TEST(the_writer_must_be_gone)
{
    EXPECT(true, GONE, false, NOT_FOUND, "{}");
    EXPECT(false, GONE, false, DONE, OBJECT(DELETED, ""));
    EXPECT(false, GONE, false, DENIED, "{}");
}

TEST(the_source_must_be_unchanged)
{
    EXPECT(true, UNCHANGED, true, DONE, LIST(SAME));
    EXPECT(false, UNCHANGED, true, DONE, LIST("'uid':'b','generation':1"));
    EXPECT(false, UNCHANGED, true, DONE, LIST("'uid':'a','generation':2"));
    EXPECT(false, UNCHANGED, true, DONE, LIST(DELETED));
    EXPECT(false, UNCHANGED, true, DONE, "{'items':[]}");
    EXPECT(false, UNCHANGED, true, NOT_FOUND, "{}");
    EXPECT(true, UNCHANGED, false, DONE, "{'items':[]}");
    EXPECT(true, UNCHANGED, false, NOT_FOUND, "{}");
    EXPECT(false, UNCHANGED, false, DONE, LIST(SAME));
    EXPECT(false, UNCHANGED, false, DENIED, "{}");
}

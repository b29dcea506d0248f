// SPDX-License-Identifier: Apache-2.0
/* unit/attach/test_attach_csi_errors.c - how a plugin's status codes are interpreted. */
#include "attach/node_plugin.h"
#include "base/num.h"
#include "lib/test.h"

TEST(grpc_codes_are_classified_as_by_kubelet)
{
    static const enum dc_csi_outcome want[] = {
        DC_CSI_DONE,      DC_CSI_UNCERTAIN, DC_CSI_FINAL,   DC_CSI_FINAL,     DC_CSI_UNCERTAIN,
        DC_CSI_ABSENT,    DC_CSI_FINAL,     DC_CSI_FINAL,   DC_CSI_UNCERTAIN, DC_CSI_FINAL,
        DC_CSI_UNCERTAIN, DC_CSI_FINAL,     DC_CSI_UNKNOWN, DC_CSI_FINAL,     DC_CSI_UNCERTAIN,
        DC_CSI_FINAL,     DC_CSI_FINAL,
    };

    for (size_t i = 0; i < DC_LEN(want); i++) {
        assert_int_equal(dc_csi_outcome((int)i), want[i]);
        assert_int_equal(dc_csi_status_to_error_kind((int)i) == DC_OK, i == 0);
    }
    assert_int_equal(dc_csi_outcome(99), DC_CSI_FINAL);
}

/* A driver's NOT_FOUND and INVALID_ARGUMENT must not be blamed on the user's image. */
TEST(driver_errors_never_blame_the_source)
{
    for (int code = 1; code <= 16; code++) {
        enum dc_err_kind kind = dc_csi_status_to_error_kind(code);
        assert_true(kind != DC_NOT_FOUND && kind != DC_BAD_INPUT && kind != DC_CORRUPT &&
                    kind != DC_REMOTE && kind != DC_FENCED);
    }
}

#define MODE(name) CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__MODE__##name

TEST(access_modes_map_to_csi_modes)
{
    static const struct {
        const char *mode;
        int plain, multi;
    } cases[] = {
        {NULL, MODE(SINGLE_NODE_WRITER), MODE(SINGLE_NODE_MULTI_WRITER)},
        {"", MODE(SINGLE_NODE_WRITER), MODE(SINGLE_NODE_MULTI_WRITER)},
        {"ReadWriteOnce", MODE(SINGLE_NODE_WRITER), MODE(SINGLE_NODE_MULTI_WRITER)},
        {"ReadWriteOncePod", MODE(SINGLE_NODE_WRITER), MODE(SINGLE_NODE_SINGLE_WRITER)},
        /* Its users read, but a fill writes. */
        {"ReadOnlyMany", MODE(SINGLE_NODE_WRITER), MODE(SINGLE_NODE_MULTI_WRITER)},
        {"ReadWriteMany", MODE(MULTI_NODE_MULTI_WRITER), MODE(MULTI_NODE_MULTI_WRITER)},
    };
    Csi__V1__VolumeCapability__AccessMode__Mode got;
    struct dc_err err = {0};

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        assert_int_equal(dc_csi_access_mode(cases[i].mode, false, &got, &err), 0);
        assert_int_equal(got, cases[i].plain);
        assert_int_equal(dc_csi_access_mode(cases[i].mode, true, &got, &err), 0);
        assert_int_equal(got, cases[i].multi);
    }
    assert_int_equal(dc_csi_access_mode("RWO", false, &got, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
}

TEST(each_step_implies_what_may_be_staged_or_published)
{
    static const struct {
        enum dc_csi_step step;
        const char *name;
        bool published, staged;
    } cases[] = {
        {DC_CSI_OPENED, "opened", false, false},
        {DC_CSI_STAGING, "staging", false, true},
        {DC_CSI_STAGED, "staged", false, true},
        {DC_CSI_PUBLISHING, "publishing", true, true},
        {DC_CSI_PUBLISHED, "published", true, true},
        {DC_CSI_UNPUBLISHING, "unpublishing", true, true},
        {DC_CSI_UNPUBLISHED, "unpublished", false, true},
        {DC_CSI_UNSTAGING, "unstaging", false, true},
        {DC_CSI_UNSTAGED, "unstaged", false, false},
    };
    enum dc_csi_step got;

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        for (int s = DC_CSI_STAGING_UNKNOWN; s <= DC_CSI_STAGING_YES; s++) {
            const struct dc_csi_progress r = {cases[i].step, (enum dc_csi_staging)s};
            bool staged = cases[i].staged && s != DC_CSI_STAGING_NO;
            assert_int_equal(dc_csi_maybe_published(&r), cases[i].published);
            assert_int_equal(dc_csi_maybe_staged(&r), staged);
            assert_int_equal(dc_csi_needs_driver(&r), cases[i].published || staged);
        }
        assert_string_equal(dc_csi_step_name(cases[i].step), cases[i].name);
        assert_true(dc_csi_step_parse(cases[i].name, &got));
        assert_int_equal(got, cases[i].step);
    }
    assert_false(dc_csi_step_parse("", &got));
    assert_false(dc_csi_step_parse("stag", &got));
}

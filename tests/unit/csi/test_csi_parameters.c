// SPDX-License-Identifier: Apache-2.0
/* unit/csi/test_csi_parameters.c - which StorageClass parameters the driver warns about. */
#include "base/num.h"
#include "csi/parameters.h"
#include "lib/test.h"
#include "rpc/msg.h"

TEST(only_values_that_endanger_data_are_harmful)
{
    static const struct {
        char *key, *value;
        bool is_harmful;
    } rows[] = {
        {"restores", "lossy", true},
        {"restores", "archive", true},
        {"restores", "refused", true},
        {"restores", "exact", false},
        {"readOnlyRestores", "view", true},
        {"readOnlyRestores", "copy", false},
        {"oldData", "true", true},
        {"oldData", "false", false},
        {"snapshotLifetime", "volume", true},
        {"snapshotLifetime", "own", false},
        {"restoreMs", "1", true},
        {"restoreMs", "0", false},
        {"directory", "shared", true},
        {"changedBlocks", "omits-first", true},
        {"changedBlocks", "omits-discards", true},
        {"changedBlocks", "ends-early", true},
        {"changedBlocks", "fails", false},
        {"changedBlocks", "disabled", false},
        {"sizeStep", "1Gi", false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_msg_entry entry = {.key = rows[i].key, .value = rows[i].value};
        const struct dc_msg_entry *entries[] = {&entry};
        struct dc_parameters parameters;

        assert_int_equal(dc_parameters_parse(1, entries, &parameters, &(struct dc_err){0}), 0);
        assert_string_equal(dc_parameters_list_harmful(&parameters).names,
                            rows[i].is_harmful ? rows[i].key : "");
    }
}

TEST(all_harmful_parameters_are_listed)
{
    const struct dc_parameters parameters = {.restores = DC_RESTORES_LOSSY,
                                             .creates_views = true,
                                             .old_data = true,
                                             .directory = "shared",
                                             .owns_snapshots = true,
                                             .changed_blocks = DC_CHANGES_ENDS_EARLY,
                                             .delay_ms[DC_DELAY_RESTORE] = 1};

    assert_string_equal(
        dc_parameters_list_harmful(&parameters).names,
        "restores,readOnlyRestores,oldData,directory,snapshotLifetime,restoreMs,changedBlocks");
}

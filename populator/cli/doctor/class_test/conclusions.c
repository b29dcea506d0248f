// SPDX-License-Identifier: Apache-2.0
/* cli/doctor/class_test/conclusions.c - the decisions of a StorageClass test. */
#include "cli/doctor/class_test/conclusions.h"

#include <string.h>

#include "kube/object.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/traits.h"
#include "shared/snapshot_metadata/delta_report.h"

enum class_test_copy class_test_judge_copy(const char *original, const char *copy)
{
    if (strcmp(original, copy) != 0)
        return CLASS_TEST_LOSSY;
    return strstr(original, "owners") ? CLASS_TEST_NO_LOSS_SEEN : CLASS_TEST_EXACT;
}

enum dc_exactness class_test_judge_exactness(enum class_test_copy writable,
                                             enum class_test_copy read_only)
{
    if (writable == CLASS_TEST_LOSSY)
        return read_only == CLASS_TEST_EXACT ? DC_EXACT_WHEN_READ_ONLY : DC_LOSSY;
    return writable == CLASS_TEST_EXACT ? DC_EXACT : DC_EXACTNESS_UNKNOWN;
}

bool class_test_may_trust_lifetime(const json_t *class, const json_t *csi_drivers,
                                   size_t snapshot_classes)
{
    const struct dc_storage_traits traits = dc_class_traits(class, csi_drivers);

    if (traits.snapshots_outlive_volume)
        return true;
    return snapshot_classes == 1 && !traits.sources.outlive_volume &&
           !dc_json_annotation(class, DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME) &&
           !dc_json_annotation(dc_find_csi_driver(class, csi_drivers),
                               DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME);
}

bool class_test_may_delete(const json_t *volume, const json_t *class, const json_t *csi_drivers,
                           enum dc_storage measured)
{
    const bool is_isolated = dc_driver_isolates_volumes(
        dc_json_text_or_empty(class, "provisioner"), dc_find_csi_driver(class, csi_drivers));

    if (measured == DC_STORAGE_SHARED ||
        !dc_json_annotation(volume, DC_ANNOTATION_PROVISIONED_BY) ||
        dc_json_annotation(volume, DC_ANNOTATION_BOUND_BY_CONTROLLER))
        return false;
    return measured == DC_STORAGE_PRIVATE || dc_volume_is_private(volume, class, is_isolated);
}

enum class_test_result class_test_judge_direct_mode(enum dc_err_kind block,
                                                    enum dc_err_kind filesystem,
                                                    bool upload_passed)
{
    if (block == DC_CORRUPT || filesystem == DC_CORRUPT)
        return upload_passed ? CLASS_TEST_UNSAFE : CLASS_TEST_UNDECIDED;
    if (block == DC_UNSUPPORTED || filesystem == DC_UNSUPPORTED)
        return CLASS_TEST_SKIPPED;
    return block == DC_OK && filesystem == DC_OK ? CLASS_TEST_SAFE : CLASS_TEST_UNDECIDED;
}

enum class_test_result class_test_judge_changes(const json_t *ranges, uint64_t volume_bytes,
                                                struct dc_test_change *ret_missed)
{
    for (unsigned i = 0; i < DC_TEST_CHANGES; i++) {
        const struct dc_test_change c = dc_test_change_get(volume_bytes, i);

        if (dc_delta_report_count(ranges, c.offset, c.offset + c.bytes) != c.bytes) {
            *ret_missed = c;
            return CLASS_TEST_UNSAFE;
        }
    }
    return CLASS_TEST_SAFE;
}

enum dc_trait class_test_judge_safety(enum dc_trait known, enum class_test_result result)
{
    if (result == CLASS_TEST_UNSAFE)
        return DC_TRAIT_NO;
    return result == CLASS_TEST_SAFE && known == DC_TRAIT_UNKNOWN ? DC_TRAIT_YES
                                                                  : DC_TRAIT_UNKNOWN;
}

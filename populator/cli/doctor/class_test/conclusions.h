// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/conclusions.h - decides which storage traits the results of a
 * StorageClass test establish.
 *
 * Recorded traits let Decant delete volumes, so they need the same care as a deletion
 * (invariant I23).
 */
#pragma once
#include "base/volume/permit.h"
#include "base/volume/test_changes.h"
#include "runtime/storage/drivers.h"

/* Whether the test files kept their metadata when the CSI driver restored or cloned them. */
enum class_test_copy {
    CLASS_TEST_NOT_TRIED,
    CLASS_TEST_REFUSED,
    CLASS_TEST_LOSSY,
    /* Nothing was lost, but the test could not give the original files an owner. */
    CLASS_TEST_NO_LOSS_SEEN,
    CLASS_TEST_EXACT,
};

/*
 * Decides whether a copy has kept all file metadata. The arguments list the kinds of metadata
 * that are missing in the original and in the copy.
 */
enum class_test_copy class_test_judge_copy(const char *original, const char *copy);

enum dc_exactness class_test_judge_exactness(enum class_test_copy writable,
                                             enum class_test_copy read_only);

/*
 * Whether one successful restore after the source volume's deletion is enough to conclude that
 * snapshots outlive their volume. It is not if the driver table or an annotation denies that,
 * because storage may delete snapshots later, or if the driver has other VolumeSnapshotClasses.
 */
bool class_test_may_trust_lifetime(const json_t *class, const json_t *csi_drivers,
                                   size_t snapshot_classes);

/*
 * Whether the PV of one of the test's PVCs may be deleted, whatever its reclaim policy. If not,
 * it must be retained. `measured` is what the test has found out about the StorageClass so far.
 */
bool class_test_may_delete(const json_t *volume, const json_t *class, const json_t *csi_drivers,
                           enum dc_storage measured);

/* The result of testing direct mode, duplicate PVs or changed block tracking. */
enum class_test_result {
    CLASS_TEST_SKIPPED,
    CLASS_TEST_UNDECIDED,
    CLASS_TEST_UNSAFE,
    CLASS_TEST_SAFE,
};

/*
 * Combines the results of direct mode for both volume modes. A failure counts against direct
 * mode only if the StorageClass has passed the upload check, and so can be populated at all.
 */
enum class_test_result class_test_judge_direct_mode(enum dc_err_kind block,
                                                    enum dc_err_kind filesystem,
                                                    bool upload_passed);

/*
 * Decides whether the `ranges` of a delta report contain every byte that the test has changed.
 * If not, `*ret_missed` is the first change that they lack.
 */
enum class_test_result class_test_judge_changes(const json_t *ranges, uint64_t volume_bytes,
                                                struct dc_test_change *ret_missed);

/*
 * Returns the value to record for a safety trait, or DC_TRAIT_UNKNOWN for none. A test that
 * passes never overrides what is known or declared, since the harm may need other conditions.
 */
enum dc_trait class_test_judge_safety(enum dc_trait known, enum class_test_result result);

// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/conclusions.h - what the observations of a StorageClass test justify.
 * Recorded traits let Decant delete volumes, so they need the same care as a deletion (I23).
 */
#pragma once
#include "base/volume/permit.h"
#include "runtime/storage/drivers.h"

/* What happened to the test files in one kind of copy by the driver. */
enum class_test_copy {
    CLASS_TEST_NOT_TRIED,
    CLASS_TEST_REFUSED,
    CLASS_TEST_LOSSY,
    /* Nothing was lost, but the test could not give the original files an owner. */
    CLASS_TEST_NO_LOSS_SEEN,
    CLASS_TEST_EXACT,
};

/* The arguments list the kinds of metadata that the original and its copy lack. */
enum class_test_copy class_test_judge_copy(const char *original, const char *copy);

enum dc_exactness class_test_judge_exactness(enum class_test_copy writable,
                                             enum class_test_copy read_only);

/*
 * Whether one restore after a deletion shows that snapshots outlive their volume. It does not
 * overrule a statement to the contrary, because storage may delete snapshots later. Nor does it
 * speak for the driver's other VolumeSnapshotClasses.
 */
bool class_test_may_trust_lifetime(const json_t *class, size_t snapshot_classes);

/*
 * Whether the PV of one of the test's PVCs may be deleted, whatever its reclaim policy. If not,
 * it must be retained. `measured` is what the test has found out about the StorageClass so far.
 */
bool class_test_may_delete(const json_t *volume, const json_t *class, enum dc_storage measured);

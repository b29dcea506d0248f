// SPDX-License-Identifier: Apache-2.0
/* runtime/move_names.h - names and annotations of PVCs that are moved, or copied unused. */
#pragma once
#include "runtime/names.h"

/* The policy decant-snapshot-copies rejects pods that use a PVC whose name starts with this. */
#define DC_WS_COPY_PREFIX "decant-snapshot-copy-"

/*
 * While the PVC of an exact Clone has this annotation, its source counts as in use. The volume
 * is provisioned, but nothing is copied.
 */
#define DC_ANNOTATION_COPY_PAUSED DC_PREFIX "copy-paused"

/*
 * On the PVC of an exact Clone: Decant chose its size, so its PV may be larger. The value is a
 * JSON object, with the "bytes" and "inodes" that the source's files take if they are known.
 */
#define DC_ANNOTATION_SOURCE_USAGE DC_PREFIX "source-usage"
/* On the WorkloadRestore of a move: a JSON object with such a value for each measured PVC. */
#define DC_WR_ANNOTATION_MEASURED_USAGE DC_PREFIX "measured-usage"
/*
 * On a temporary PVC and its PV: the volume is larger than the PVC requests, so that the files
 * fit. The value is the number of attempts that ran out of space.
 */
#define DC_ANNOTATION_ENLARGED DC_PREFIX "enlarged"

/*
 * Protects a PVC from deletion. The value lists the fields in which the PVC may differ from its
 * manifest, as in "spec.storageClassName,spec.accessModes". An empty value protects nothing.
 */
#define DC_WR_ANNOTATION_MOVED "protection.decant.dev/moved"
/* On a Namespace: "OWNER-UID=PVC" for each owner of such a PVC, separated by commas. */
#define DC_WR_ANNOTATION_PROTECTED_OWNERS DC_PREFIX "protected-owners"

/* On a PV: what has been restored to its PVC, latest first and separated by commas. */
#define DC_WR_ANNOTATION_RESTORED_FROM DC_PREFIX "restored-from"

/*
 * On a PV: the UID of the replaced PVC. A PV that an administrator has given to another PVC is
 * left alone.
 */
#define DC_WR_ANNOTATION_REPLACED DC_PREFIX "replaced-claim-uid"

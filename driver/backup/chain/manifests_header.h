// SPDX-License-Identifier: Apache-2.0
/*
 * chain/manifests_header.h - the comment header at the top of a backup's manifests.
 *
 *   # This backup is partial. It lacks these volumes: data, logs
 *   # Free-form comments for whoever finds the backup
 *   # Not captured: VOLUME: WHY
 *   # Left out of VOLUME: WHAT
 *   # Not in this backup: OBJECT: WHY
 *   # Losses: LiveFiles,ObjectsMissing
 *   # Checksum of what follows: sha256:HEX
 *   #unbound: A PVC THAT HAD NO VOLUME, AS JSON
 *   ---
 *   YAML documents
 *
 * The first line appears only if a PVC is missing. There is one "Not in this backup" line per
 * omitted object. "Losses" is the verdict of chain/losses.h, or "none"; releases up to 0.6.0
 * omit that line. The checksum covers all bytes after its line. Version 0.1.0 wrote no
 * checksum.
 *
 * An unbound PVC is in a comment, because releases up to 0.6.0 take a backup for damaged if a
 * PVC among its documents has no Import.
 */
#pragma once
#include "decant/err.h"

#define DC_MANIFESTS_PARTIAL    "# This backup is partial. It lacks these volumes: "
#define DC_MANIFESTS_LEFT_OUT   "# Left out of "
#define DC_MANIFESTS_OMITTED    "# Not in this backup: "
#define DC_MANIFESTS_LOSSES     "# Losses: "
#define DC_MANIFESTS_NO_LOSSES  "none"
#define DC_MANIFESTS_CHECKSUM   "# Checksum of what follows: sha256:"
#define DC_MANIFESTS_UNCAPTURED "# Not captured: "
#define DC_MANIFESTS_UNBOUND    "#unbound: "
#define DC_MANIFESTS_SEPARATOR  "---\n"

/* How WHY begins if the user has asked for the omitted object. */
#define DC_OMITTED_ABSENT    "it does not exist"
#define DC_OMITTED_DENIED    "Decant is not allowed to "
#define DC_OMITTED_TOO_LARGE "including it would make the manifests exceed "
#define DC_OMITTED_TOO_MANY  "only the first "

/*
 * Warnings ("indications") that are recorded with a backup. In order: the storage's snapshots
 * lose file metadata; it is unknown whether they do; the CSI driver copied the files one by one
 * while they were in use.
 */
#define DC_INDICATION_LOSSY      "MetadataNotPreserved"
#define DC_INDICATION_UNTESTED   "UntestedStorage"
#define DC_INDICATION_LIVE_FILES "LiveFiles"

/* Flags a backup whose volumes were snapshotted one after another while in use. */
#define DC_INDICATION_SEPARATE "SeparateSnapshots"
#define DC_SEPARATE_TEXT                                                                   \
    "its volumes were captured at different moments while in use, and may not match each " \
    "other"

/* Flags a backup whose replicas were stopped in turn. That was asked for, so it is no loss. */
#define DC_INDICATION_ROLLING "Rolling"
#define DC_ROLLING_TEXT                                                                     \
    "its replicas were stopped one at a time, so their volumes were captured at different " \
    "times"

/*
 * Verifies the checksum and sets *ret to the first document. Fails with DC_CORRUPT without
 * quoting the text.
 */
int dc_manifests_check_head(const char *text, const char **ret, struct dc_err *err);

// SPDX-License-Identifier: Apache-2.0
/*
 * shared/snapshot_metadata/delta_report.h - how the StorageClass test learns which blocks a
 * driver reports as changed. The command cannot reach the driver's service from outside the
 * cluster, so it annotates a VolumeSnapshot, and the controller answers in another annotation:
 *
 *     {"changed": [[START, END], ...]}    ascending byte ranges, as a backup would read them
 *     {"error": TEXT, "reason": REASON}   see dc_err_reason()
 */
#pragma once
#include "base/text/json.h"
#include "runtime/names.h"
#include "shared/snapshot_metadata/block_map.h"

/* The name of an earlier VolumeSnapshot of the same volume, in the same namespace. */
#define DC_ANNOTATION_CHANGES_SINCE DC_PREFIX "report-changes-since"
#define DC_ANNOTATION_CHANGES       DC_PREFIX "reported-changes"

/* Keeps the annotation small. The test makes only a few changes. */
#define DC_DELTA_REPORT_RANGES_MAX 1024

/* Returns the annotation's value for a map or, if that is NULL, for `failure`. Never NULL. */
char *dc_delta_report_format(const struct dc_block_map *map, const struct dc_err *failure);

/*
 * Returns the array of ranges, as a new reference. For an error report, fails with
 * DC_UNSUPPORTED if the driver does not track this volume, and otherwise with DC_REMOTE.
 */
int dc_delta_report_parse(const char *text, json_t **ret_ranges, struct dc_err *err);

/* Returns how many of the bytes from `start` up to `end` are in the ranges. */
uint64_t dc_delta_report_count(const json_t *ranges, uint64_t start, uint64_t end);

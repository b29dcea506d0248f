// SPDX-License-Identifier: Apache-2.0
/*
 * push/incremental/capture.h - decides whether a push may skip what seems unchanged since its
 * base. Does no I/O.
 *
 * Timestamps and changed block tracking are only evidence, so each backup also reads a part of
 * the seemingly unchanged data. See reference/unchanged-data.md.
 */
#pragma once
#include "chain/table.h"

/* Every block is read again within this many backups. */
#define DC_CAPTURE_TURNS 30u
/*
 * A snapshot without a freeze can have a file's new timestamps with its old data. A write to a
 * dirty page of a mapping sets no timestamp. So only older timestamps are trusted.
 */
#define DC_CAPTURE_MARGIN_S (15 * 60)

/* What changed block tracking reports for a device. See ChangedBlocks in decant.proto. */
struct dc_changed_units {
    uint64_t base_snapshot; /* 0 if nothing is known. */
    uint64_t capacity, unit_bytes;
    const uint8_t *bitmap;
    size_t len;
};

/* Returns an ID of struct dc_capture, which is 0 for an empty text. */
uint64_t dc_capture_hash_id(const char *text);

/* These return why the push has to read everything, or NULL if nothing speaks against it. */
const char *dc_capture_judge_files(const struct dc_capture *now, const struct dc_capture *base);
const char *dc_capture_judge_disk(const struct dc_capture *now,
                                  const struct dc_table_head *base,
                                  const struct dc_changed_units *changes,
                                  uint64_t device_bytes);

/* Returns whether any later change of this file of the base must have changed its ctime. */
bool dc_capture_is_settled(const struct dc_capture *base, const struct dc_table_entry *e);

/*
 * Returns the turn that follows the base's. After a full backup it depends on the date, so that
 * it also advances for backups that all have the same base.
 */
uint32_t dc_capture_choose_turn(const struct dc_capture *now, const struct dc_capture *base,
                                bool is_base_full);

// SPDX-License-Identifier: Apache-2.0
/*
 * node/clone/tree_scan.h - computes the size and checksums of a directory tree in a background
 * thread.
 */
#pragma once
#include "node/fill/tree_checksum.h"

struct dc_tree_scan;

/* `directory` must outlive the scan. Without `reads_data`, no file is opened. */
int dc_tree_scan_start(const char *directory, bool reads_data, struct dc_tree_scan **ret,
                       struct dc_err *err);
/* Returns true once the scan has ended, or false after the timeout. */
bool dc_tree_scan_wait(struct dc_tree_scan *scan, unsigned timeout_ms);
uint64_t dc_tree_scan_get_bytes_read(const struct dc_tree_scan *scan);
uint64_t dc_tree_scan_count_listed_files(const struct dc_tree_scan *scan);
/* Call only after the scan has ended. */
int dc_tree_scan_get_result(const struct dc_tree_scan *scan, struct dc_tree_summary *ret,
                            struct dc_err *err);
/* Cancels and frees `*scan`, if it is not NULL, and sets it to NULL. */
void dc_tree_scan_free_at(struct dc_tree_scan **scan);

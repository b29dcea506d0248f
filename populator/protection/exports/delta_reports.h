// SPDX-License-Identifier: Apache-2.0
/*
 * exports/delta_reports.h - answers the StorageClass test's requests for changed blocks, with
 * the client, the account and the network path that backups use. See
 * shared/snapshot_metadata/delta_report.h.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_ex_delta_report_reconciler;

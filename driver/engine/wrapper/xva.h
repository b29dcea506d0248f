// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/xva.h - reads one disk of an XVA, the export format of XenServer, XCP-ng and Xen
 * Orchestra. An XVA is a tar that contains:
 *
 *   ova.xml                  the VM and its disks, as an XML-RPC value
 *   Ref:7/00000000           the first block of disk Ref:7, usually 1 MiB
 *   Ref:7/00000000.xxhash    the block's XXH64 (or .checksum, with its SHA-1)
 *   Ref:7/00000005           a later block
 *
 * Omitted numbers are blocks of zeros, and the last block is always present. An empty block is
 * a keep-alive, which uses up a number but is not part of the disk. Source: stream_vdi.ml and
 * export.ml in xapi-project/xen-api.
 */
#pragma once
#include "wrapper/member_iterator.h"

struct xva;

int xva_new(struct xva **ret, struct dc_err *err);
void xva_free(struct xva *x); /* Accepts NULL. */

/*
 * Reads ova.xml and selects the disk. `wanted` is its directory name or label, or NULL for the
 * only disk. On DC_PULL_SPAN, `*ret` has its name and size. Fails with DC_UNSUPPORTED or
 * DC_NOT_FOUND, listing the available disks.
 */
enum dc_pull xva_find(struct xva *x, struct wrapper_files *f, struct wrapper_reader *r,
                      const char *wanted, struct dc_archive_member *ret, struct dc_err *err);
/* Implements `dc_stage_ops.pull`. Returns DC_PULL_END only at the end of the tar. */
enum dc_pull xva_pull(struct xva *x, struct wrapper_files *f, struct wrapper_reader *r,
                      struct dc_span *span, struct dc_err *err);

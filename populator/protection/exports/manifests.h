// SPDX-License-Identifier: Apache-2.0
/*
 * exports/manifests.h - the claims and the workload as another cluster needs them: without what is only true on this one. Pure.
 *
 * For a download, decant-gateway adds where each claim gets its data. NULL, unless said otherwise: out of memory.
 */
#pragma once
#include <stdint.h>

#include "base/text/buf.h"
#include "base/text/json.h"

/* What an agent takes in one call: StoreObject in proto/decant.proto. */
#define DC_EX_MANIFESTS_MAX ((size_t)960 * 1024)

/* Add labels or annotations to metadata, but ours, and those for which a controller deletes the object. False: out of memory. */
bool dc_ex_copy_marks(json_t *metadata, const char *member, json_t *from);

/* A claim that is filled at once, by an Import of the same name. claim: its spec. */
json_t *dc_ex_claim_define(const char *name, const json_t *claim);
/* All claims of a WorkloadSnapshot, the instance type and preference of a machine, and the workload last. */
json_t *dc_ex_workload_define(const json_t *snapshot);

/*
 * The field `exact` of an Import of a volume at this destination, or of its raw download (NULL); without the owners of a disk.img.
 * size: of the disk.
 */
json_t *dc_ex_exact_make(const json_t *destination, bool is_tree, uint64_t size);
/*
 * The document beside the volumes in a bucket: an Import and a claim for each, and the workload. It has the names of Secrets and
 * ConfigMaps, not what is in them. export: with all volumes in its status. From malloc; DC_UNSUPPORTED: it is too long.
 */
char *dc_ex_manifests_make(const json_t *export, struct dc_err *err);
/* The same after objects, which are YAML documents. left_out: texts for its first lines. */
char *dc_ex_manifests_make_with(const json_t *export, const struct dc_buf *objects,
                                const json_t *left_out, struct dc_err *err);

// SPDX-License-Identifier: Apache-2.0
/*
 * exports/manifests/manifests.h - pure functions that build PVC and workload manifests without
 * cluster-specific fields.
 *
 * For a download, decant-gateway adds each PVC's data source. Unless stated otherwise, a NULL
 * result means that a recorded object is malformed.
 */
#pragma once
#include <stdint.h>

#include "base/text/buf.h"
#include "base/text/json.h"

/* The size limit of one StoreObject call (proto/decant.proto). */
#define DC_EX_MANIFESTS_MAX ((size_t)960 * 1024)

/*
 * Copies labels or annotations to metadata[member], except Decant's own and those that would
 * make a controller prune the object.
 */
void dc_ex_copy_portable_metadata(json_t *metadata, const char *member, json_t *from);

/*
 * Builds a PVC modelled on `claim` that is populated immediately from an Import of the same
 * name.
 */
json_t *dc_ex_build_pvc_manifest(const char *name, const json_t *claim);
/*
 * Builds an array of a WorkloadSnapshot's manifests: the PVCs, a VM's ControllerRevisions, and
 * finally the workload.
 */
json_t *dc_ex_build_workload_manifests(const json_t *snapshot);

/*
 * Builds spec.exact for an Import from this destination, or from a raw download if it is NULL.
 * `size` is the disk's size. The ownership of disk.img is not included.
 */
json_t *dc_ex_build_exact_spec(const json_t *destination, bool is_tree, uint64_t size);
/*
 * Builds a backup's manifests.yaml: an Import and a PVC for each volume, and the workload.
 * Secrets and ConfigMaps are only referenced. The export's status must list all volumes. The
 * caller frees the result. Fails with DC_UNSUPPORTED if it is too large.
 */
char *dc_ex_manifests_make(const json_t *export, struct dc_err *err);
/*
 * Like dc_ex_manifests_make(), but prepends the YAML documents in `objects`, and lists the
 * strings in `left_out` in the header comment.
 */
char *dc_ex_manifests_make_with(const json_t *export, const struct dc_buf *objects,
                                const json_t *left_out, struct dc_err *err);

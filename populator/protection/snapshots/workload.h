// SPDX-License-Identifier: Apache-2.0
/* snapshots/workload.h - the claims in which a workload keeps its data. Pure functions over objects of the API. */
#pragma once
#include "base/buf.h"
#include "base/json.h"
#include "kube/resource.h"

#define DC_WS_VOLUMES 256 /* in one snapshot: its record has to fit into an object of the API */

/* On a claim of KubeVirt: the name of the virtual machine whose TPM and UEFI variables it has. */
#define DC_WS_LABEL_STATE_OF "persistent-state-for"

/* spec.source.kind of a WorkloadSnapshot. False: none of the kinds that the CRD allows. */
bool dc_ws_kind(const json_t *source, enum dc_kube_kind *ret);
#define DC_WS_SOURCE_SIZE 320
/* For people: "StatefulSet db", or "the selector". */
const char *dc_ws_source_text(const json_t *source, char ret[DC_WS_SOURCE_SIZE]);

#define DC_WS_SELECTOR_SIZE 65536 /* more than the CRD allows */
/* A LabelSelector as a query has it, "app=db,tier in (a,b)"; nothing selects all. False: out of memory. */
bool dc_ws_selector_text(const json_t *selector, struct dc_buf *ret);

/* Both owned. */
struct dc_ws_volumes {
    json_t *claims;   /* their names, each once; some may not exist                       */
    json_t *excluded; /* [{"name", "reason", "message"}]: volumes that cannot be claims   */
};
/*
 * source: of the WorkloadSnapshot; workload: the object that it names, NULL for a selector; claims: those of the
 * namespace, or those that are selected. False: out of memory, and nothing is owned.
 */
bool dc_ws_find_volumes(const json_t *source, const json_t *workload, const json_t *claims,
                        struct dc_ws_volumes *ret);
void dc_ws_volumes_done(struct dc_ws_volumes *v);

/* Whether a pod that is running, or about to, uses a claim with this name. */
bool dc_ws_pod_uses(const json_t *pod, const char *claim);

// SPDX-License-Identifier: Apache-2.0
/* snapshots/workload.h - the claims in which a workload keeps its data, and what else it needs. Pure functions over objects of the API. */
#pragma once
#include "base/text/buf.h"
#include "base/text/json.h"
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

/*
 * The dataSourceRef that the claim's manifest may have, and that cannot be changed. NULL: it has
 * none, or it is the claim of a DataVolume.
 */
json_t *dc_ws_declared_source(const json_t *claim);

/* Whether a pod that is running, or about to, uses a claim with this name. */
bool dc_ws_pod_uses(const json_t *pod, const char *claim);

/* Pods without those in which this machine runs: it is not frozen through them. machine NULL: all. NULL: out of memory. */
json_t *dc_ws_pods_beside(const json_t *pods, const json_t *machine);

/* --- Secrets, ConfigMaps and ServiceAccounts --- */

#define DC_WS_REFERENCES 256

/*
 * Only names are recorded: a Secret in a status could be read by all who may see snapshots.
 * Of the pods that a workload names or is, or of a virtual machine: [{"kind", "name"}], each once, without those that are
 * optional. At most DC_WS_REFERENCES. NULL: out of memory.
 */
json_t *dc_ws_find_references(const json_t *workload);
/* With the optional ones, which have "optional": true. */
json_t *dc_ws_find_all_references(const json_t *workload);
/* Add those that a ServiceAccount gives its pods. False: out of memory. */
bool dc_ws_add_pull_secrets(json_t *references, const json_t *account);

/* --- The instance type and the preference of a virtual machine --- */

/*
 * KubeVirt runs a machine by copies of both, in ControllerRevisions that are deleted with the machine. The originals may
 * have changed since, or be gone, so the copies are recorded.
 */

/* The members of a machine's spec that name them: "instancetype", "preference". */
#define DC_WS_MATCHERS 2
const char *dc_ws_matcher(size_t i);

/* The ControllerRevision by which the machine runs; NULL: none. Borrowed. */
const char *dc_ws_revision_name(const json_t *machine, const char *matcher);

/*
 * Record them in status.revisions, or say in an indication that one could not be. found: ControllerRevisions by their
 * names. False: out of memory.
 */
bool dc_ws_add_revisions(json_t *status, const json_t *machine, const json_t *found);

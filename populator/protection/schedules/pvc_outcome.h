// SPDX-License-Identifier: Apache-2.0
/*
 * schedules/pvc_outcome.h - decides what a snapshot, a backup or a restore does with one PVC.
 *
 * A snapshot lists a captured PVC in status.volumes, and any other in status.excludedVolumes,
 * with a reason from which the outcome follows.
 */
#pragma once
#include "base/text/json.h"

/* With the value "true", excludes a PVC from every source that does not specify it by name. */
#define DC_LABEL_EXCLUDE "protection.decant.dev/exclude-from-backup"

enum dc_pvc_outcome {
    DC_PVC_CAPTURED, /* A snapshot contains it, and a restore replaces it. */
    DC_PVC_NO_DATA,  /* It was never bound, or never created. */
    DC_PVC_EXCLUDED, /* It is left alone on purpose. */
    DC_PVC_MISSING,  /* Its data is lacking. Only this outcome makes a backup partial. */
};

/* Reasons for DC_PVC_NO_DATA. */
#define DC_PVC_NEVER_BOUND   "ClaimNeverBound"
#define DC_PVC_NEVER_CREATED "ClaimNeverCreated"
/* Reasons for DC_PVC_EXCLUDED. */
#define DC_PVC_LABELLED  "ExcludedByLabel"
#define DC_PVC_EPHEMERAL "EphemeralVolume"
/* One of Decant's own PVCs, which is never listed. */
#define DC_PVC_TEMPORARY   "TemporaryClaim"
#define DC_PVC_DELETED     "ClaimDeleted"
#define DC_PVC_SHARED      "SharedVolume"
#define DC_PVC_NOT_A_CLAIM "NotAClaim"
/* Some reasons for DC_PVC_MISSING. Any reason that is not listed above has that outcome. */
#define DC_PVC_NOT_FOUND "ClaimNotFound"
#define DC_PVC_NOT_READY "ClaimNotReady"

/* How the user asked for the PVC. */
enum dc_pvc_request {
    DC_PVC_BY_SELECTOR, /* Includes a whole namespace. */
    DC_PVC_BY_WORKLOAD, /* A StatefulSet, Deployment or VM uses it. */
    DC_PVC_BY_POD,      /* The source is a pod, which includes its ephemeral volumes. */
    DC_PVC_BY_NAME,     /* Nothing excludes such a PVC. */
};

/* For a live PVC, `claim` and `request` are enough to find out whether it is excluded. */
struct dc_pvc_facts {
    const json_t *claim; /* NULL if the PVC does not exist. */
    enum dc_pvc_request request;

    /* An earlier snapshot or backup of the same source has data under the PVC's name. */
    bool had_data;
    /* It is known that no unfinished pod uses the PVC. */
    bool is_unused;
    /* For a restore, the PV that it would take from the PVC. Otherwise NULL. */
    const json_t *replaced_volume;
};

/* The strings are static, and NULL for DC_PVC_CAPTURED. The message calls the PVC "it". */
struct dc_pvc_verdict {
    enum dc_pvc_outcome outcome;
    const char *reason, *message;
};

/*
 * A PVC that is judged DC_PVC_CAPTURED is bound. A snapshot still lists it as missing if its
 * storage cannot capture it.
 */
struct dc_pvc_verdict dc_judge_pvc(const struct dc_pvc_facts *facts);

/* Whether dc_judge_pvc() excludes the live PVC for this reason from a whole namespace. */
bool dc_pvc_is_excluded_as(const json_t *claim, const char *reason);

/* Returns how a snapshot's spec.source, or a restore's spec.target, asks for the named PVC. */
enum dc_pvc_request dc_get_pvc_request(const json_t *source, const char *name);

/* Returns the outcome of an item of a snapshot's status.excludedVolumes. */
enum dc_pvc_outcome dc_get_recorded_outcome(const json_t *excluded);

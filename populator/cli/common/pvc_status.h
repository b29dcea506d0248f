// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/pvc_status.h - the progress of PVCs that Decant populates, as data and as text.
 *
 * Only the functions that take a session or print do I/O.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/buf.h"
#include "base/text/json.h"
#include "cli/common/cluster_session.h"
#include "cli/common/text_output.h"
#include "cli/options.h"
#include "decant/err.h"
#include "runtime/progress_state.h"

/*
 * Age up to which a PVC may lack a status before that counts as a problem. The controller
 * should report within two seconds.
 */
#define CLI_FIRST_REPORT_S 30

/* The status of one PVC. Strings are borrowed from the API objects, and are "" if absent. */
struct cli_claim {
    const char *ns, *name;
    /*
     * The Population's phase; "Waiting" before the Population exists, and "Bound" after it is
     * deleted.
     */
    const char *phase;
    double percent;       /* From 0 to 100, or negative if unknown. */
    uint64_t done, total; /* In bytes. `total` is 0 if unknown. */
    uint64_t rate;        /* Bytes per second, or 0 if unknown. */
    const char *node;
    const char *reason, *message, *last_error;
    const char *left_out; /* What the volume lacks of its source, or NULL. */
    int64_t waiting_s;    /* Age of the PVC, or -1 if unknown. */
    int64_t failing_s;    /* Time since status.failingSince, or -1 if the PVC is not failing. */
    /* status.lastProgressTime by the controller's clock, or 0. It changes with any progress. */
    int64_t progress_s;
    enum dc_state state;
    const json_t *pvc;    /* NULL if only the Population exists. */
    const json_t *source; /* NULL unless cli_claim_list_add_sources() has found it. */
};

/*
 * Read the status from a PVC and its Population, one of which may be NULL. Returns false if
 * there is nothing to show, as for a PVC that Decant does not populate.
 */
bool cli_claim_read(const json_t *claim, const json_t *population, int64_t now_ms,
                    struct cli_claim *ret);

/* Return the content record of a populated PVC as a new reference, or NULL if there is none. */
json_t *cli_read_content(const json_t *claim);

bool cli_claim_is_done(const struct cli_claim *c);
bool cli_claim_has_failed(const struct cli_claim *c);
/* Whether data is being written to the PVC. */
bool cli_claim_is_copying(const struct cli_claim *c);
/* Whether the PVC is unfinished and idle, waiting for a user's action or for time to pass. */
bool cli_claim_is_waiting(const struct cli_claim *c);
/* Estimate the seconds remaining at the current rate. Returns false if there is no estimate. */
bool cli_claim_eta(const struct cli_claim *c, uint64_t *ret_s);

/* Fail if the provisioner has rejected the PVC's immutable volume mode or access mode. */
int cli_check_provisioning(const struct cli_session *s, const struct cli_claim *c,
                           struct dc_err *err);

/* Describe an unfinished PVC for cli_wait(). */
void cli_describe_claim(struct cli_session *s, const struct cli_claim *c, struct dc_buf *state);

/* qsort() comparator: unfinished PVCs first, then by namespace and name. */
int cli_compare_claims(const void *a, const void *b);

/* Parse a rate such as "96.0 MiB/s" into bytes per second. Returns 0 if it is invalid. */
uint64_t cli_parse_rate(const char *s);

/* Return the status as a new JSON object, or NULL if a text is not valid UTF-8. */
json_t *cli_claim_json(const struct cli_claim *c);

/* --- Lists of PVCs --- */

/* Return a new JSON object that maps "namespace/name" to each of the objects. */
json_t *cli_index_by_name(const json_t *objects);

/* Selects the PVCs to show. Strings are borrowed. */
struct cli_scope {
    const char *ns;   /* NULL for all namespaces. */
    const char *name; /* Name of a PVC, or NULL for all. */
};

struct cli_claim_list {
    struct cli_claim *claims; /* The entries borrow their strings from the API objects. */
    size_t n;
    json_t *protection; /* Result of cli_list_protection(), or NULL. */
    /* Results of cli_list_kept_volumes(), or NULL. */
    json_t *kept_volumes, *retained_volumes;
};

/*
 * Build a sorted list from arrays of PVCs and Populations, which must outlive it. PVCs that
 * Decant does not populate are omitted.
 */
struct cli_claim_list cli_claim_list_make(const json_t *claims, const json_t *populations,
                                          int64_t now_ms);
/*
 * Link the PVCs to their Imports, or to their Clones of DataSources, to detect outdated ones.
 * `sources` has the objects of this kind, and must outlive the list.
 */
void cli_claim_list_add_sources(struct cli_claim_list *s, enum dc_kube_kind kind,
                                const json_t *sources);
void cli_claim_list_done(struct cli_claim_list *s);

/*
 * Print the list to standard output, fitted to the terminal's width. Fails with DC_INTERNAL on
 * a write error.
 */
int cli_claim_list_print(const struct cli_claim_list *s, const struct cli_scope *place,
                         enum cli_output output, struct dc_err *err);

/* --- Snapshots, schedules, backups and restores: status_protection.c --- */

#define CLI_PROTECTION_KINDS 3
extern const enum dc_kube_kind cli_protection_kinds[CLI_PROTECTION_KINDS];
/*
 * Append the health of an object of one of cli_protection_kinds to `items`. Add the kinds in
 * their order, because `manual_schedules`, a JSON object that starts empty, carries the
 * schedules' names over to their exports.
 */
void cli_add_protection_item(json_t *items, json_t *manual_schedules, enum dc_kube_kind kind,
                             const json_t *object);
/*
 * Set *ret to a new array with the health of the snapshots, exports and restores in `ns`, or in
 * all namespaces if that is NULL.
 */
int cli_list_protection(struct cli_session *s, const char *ns, json_t **ret,
                        struct dc_err *err);
void cli_format_protection(const struct cli_text *how, const json_t *items, struct dc_buf *out);

/* --- PVs that wait for an administrator: kept_volumes.c --- */

/*
 * Set ret->kept_volumes to the PVs that Decant has kept for a namespace, unless the user may
 * not read them. If `ns` is NULL, list all, and set ret->retained_volumes to the PVs that are
 * in use with a Retain policy that Decant has set.
 */
int cli_list_kept_volumes(struct cli_session *s, const char *ns, struct cli_claim_list *ret,
                          struct dc_err *err);
void cli_format_kept_volumes(const struct cli_text *how, const json_t *items,
                             struct dc_buf *out);

/* --- Text output: status_table.c --- */

/*
 * Format a table of PVCs with progress bars, the reason below each waiting PVC, and a summary.
 */
void cli_format_status_table(const struct cli_text *how, const struct cli_claim *claims,
                             size_t n, struct dc_buf *out);
/* Format the status of one PVC as a single line. */
void cli_format_status_line(const struct cli_text *how, const struct cli_claim *c,
                            struct dc_buf *out);

/* --- Detecting PVCs that were bound without being populated --- */

/*
 * Whether there is evidence that a Bound PVC was not populated, as when Kubernetes binds it to
 * an existing PV. Most users may not read the PV, so the Population is used if `volume` is
 * NULL. Both may be NULL.
 */
bool cli_claim_is_unpopulated(const json_t *claim, const json_t *volume,
                              const json_t *population);

/*
 * Read the PV or Population of a Bound PVC, and fail with DC_PRECONDITION if it shows that the
 * PVC was not populated.
 */
int cli_check_populated(struct cli_session *s, const json_t *claim, struct dc_err *err);
/* Print what a populated PVC lacks of its source, such as owners, if there is anything. */
void cli_warn_of_left_out(const struct cli_session *s, const struct cli_claim *c);

// SPDX-License-Identifier: Apache-2.0
/*
 * exports/manifests/related_objects.h - collects the objects selected by spec.include, just
 * before a backup's manifests are stored.
 *
 * The order is: the schedule, Services, ServiceAccounts, Secrets and ConfigMaps. They are kept
 * only in memory, never in a status. An object that cannot be included is reported, and does
 * not fail the backup. The admission policy decant-export-additions has checked that the user
 * who set spec.include may read them.
 */
#pragma once
#include "base/text/buf.h"
#include "exports/controller.h"

struct dc_ex_application {
    /*
     * {"kind", "name", "optional"} for each object still to read. NULL before collection
     * starts.
     */
    json_t *wanted;
    /* The continue token for listing Services: "" for the first page, NULL when done. */
    char *page;
    unsigned pages;          /* The number of pages listed so far. */
    struct dc_buf documents; /* The collected objects as YAML. */
    json_t *left_out;        /* Omitted objects, as strings such as "Secret NAME: REASON". */
    size_t unnamed;          /* The number of omitted objects that did not fit in `left_out`. */
};
/* Wipes the documents, frees everything, and resets `a` for reuse. */
void dc_ex_application_done(struct dc_ex_application *a);

/*
 * Continues collecting objects. The export's status must list all volumes. Returns true when
 * done; otherwise adds a request to `out` or records a failure.
 */
bool dc_ex_gather_application(struct dc_view *v, const json_t *export,
                              struct dc_ex_application *a, struct dc_ex_failure *failure,
                              struct dc_outcome *out);
/* Handles the response to a DC_EX_STEP_APPLICATION request. */
void dc_ex_handle_object_response(const struct dc_view *v, const json_t *export,
                                  struct dc_ex_application *a, struct dc_ex_failure *failure);

/*
 * Checks manifests that are already in the bucket and differ from ours. Returns true if they
 * have the same volumes and checksums, which means that a previous controller process stored
 * them. In that case, a->left_out is taken from them.
 */
bool dc_ex_accept_manifests(const json_t *export, const struct dc_buf *text,
                            struct dc_ex_application *a);
/*
 * Reports in a scheduled export's status which objects its latest backup lacks. `child` is the
 * VolumeExport that stores that backup.
 */
void dc_ex_report_application(const json_t *export, const json_t *child,
                              struct dc_outcome *out);

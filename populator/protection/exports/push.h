// SPDX-License-Identifier: Apache-2.0
/*
 * exports/push.h - a VolumeExport with a destination: agents store its volumes there, and nobody downloads them.
 *
 *     the claim can be exported -> the login is read -> an agent stores the volume -> status.push says that all is there
 *         -> after spec.ttlDuration the export is deleted
 *
 * Of a WorkloadSnapshot, the folder is reserved first; the manifests are stored when all volumes are there, and this is the end.
 */
#pragma once
#include "agents/source.h"
#include "exports/volume.h"

/* What is true of all its volumes. Times are in seconds since 1970. */
struct dc_ex_pushing {
    bool has_login;
    int64_t expires_s; /* DC_EX_NEVER before the end */

    /* Of several volumes, which are complete with the manifests. */
    bool of_several;
    bool needs_folder;   /* it is not known to be the export's own      */
    bool unmarked;       /* ... or only by probes: released_agent.h     */
    bool all_stored;     /* the status says so of each volume           */
    const char *missing; /* a claim that the snapshot lacks; NULL: none */
    int64_t complete_s;  /* when the manifests were there; 0: not yet   */
    json_t *left_out;    /* the objects that they lack; borrowed        */
};

/* Pure. For one volume, of which the first goes on with the manifests; and the status, by the plans of all. */
void dc_ex_plan_push(const struct dc_ex_observed *o, const struct dc_ex_pushing *p,
                     bool is_first, struct dc_ex_plan *ret);
void dc_ex_report_push(const struct dc_ex_export *x, const struct dc_ex_pushing *p,
                       struct dc_outcome *out);

/* What an agent is told, but for the volume. It borrows from all arguments, and stays where it is. */
struct dc_ex_push_request {
    Decant__V1alpha1__StartExportRequest request;
    Decant__V1alpha1__PushExport push;
    Decant__V1alpha1__ChainExport chain;
    Decant__V1alpha1__Destination destination;
    struct dc_source_message to;
};
/* chain: destination is that of its index. */
void dc_ex_push_request(const json_t *destination, bool chain,
                        const struct dc_credentials *login,
                        const struct dc_server_settings *plain, struct dc_ex_push_request *ret);
/* The agent's answer: how far it is, or that all is there. */
void dc_ex_note_transfer(struct dc_ex_memory *m, const Decant__V1alpha1__ExportStatus *status,
                         int64_t now_s);

// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/stop_checks.h - the checks that every operation passes before it stops a workload.
 * Dry runs, which differ between the operations, cover permissions and admission.
 */
#pragma once
#include "workloads/stop.h"

#define DC_STOP_TEXT_SIZE 640
/* The reason for refusing a workload that would not come back as it was. */
#define DC_STOP_WOULD_CHANGE "WouldChange"

struct dc_stop_verdict {
    enum dc_stop_result {
        DC_STOP_PROCEED,
        DC_STOP_QUEUE, /* Wait for a turn; see turns.h. */
        DC_STOP_WAIT,  /* The cause may end by itself. */
        DC_STOP_REFUSE,
    } result;
    /* A static reason for a refusal, or else NULL. */
    const char *reason;
    /* With DC_STOP_PROCEED, a warning or "". Otherwise, the cause and its remedy. */
    char message[DC_STOP_TEXT_SIZE];
    /*
     * The workload has other PVCs or writers than were recorded or, with DC_STOP_WAIT, may have
     * them after the wait. A snapshot then provisions no copies, and begins again.
     */
    bool is_outdated;
};

/* Records a problem. Of two equally severe results, the later counts. */
__attribute__((format(printf, 4, 5))) void dc_stop_report(struct dc_stop_verdict *verdict,
                                                          enum dc_stop_result result,
                                                          const char *reason, const char *fmt,
                                                          ...);

/* What a restore will replace. */
struct dc_swap {
    /* Arrays of the PVCs that it replaces, of its temporary PVCs, and of the final PVCs. */
    const json_t *old_claims, *copies, *new_claims;
    /* The new PVs by PVC name. The value is JSON null while a PV is unknown. */
    const json_t *volumes;
};

/*
 * `swap` is NULL for a snapshot. The controller must watch PVCs, PVs, Nodes and both kinds of
 * operations, and for a swap also VolumeSnapshots, CSIDrivers and ResourceQuotas. A restore
 * checks again after the stop, before it replaces anything.
 */
void dc_stop_check(struct dc_view *v, const struct dc_stop *stop, const struct dc_swap *swap,
                   struct dc_stop_verdict *ret);

/* Runs only the checks for other pods that use the PVCs, which need no cache. */
void dc_stop_check_pods(const struct dc_stop *stop, const struct dc_swap *swap,
                        struct dc_stop_verdict *ret);

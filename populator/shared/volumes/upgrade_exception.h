// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/upgrade_exception.h - what a schedule may go on doing because it has
 * succeeded under 0.6.0 or earlier, although a new schedule would be refused:
 *
 *   route        read untested storage through a duplicate PV or in direct mode, if no reader
 *                pod can run in the namespace
 *   destination  reach its bucket, although NetworkPolicies deny that
 *
 * The record is status.upgradeExceptions of a scheduled WorkloadSnapshot or VolumeExport, which
 * users cannot write. Every status that this version writes has the record, so a schedule whose
 * status lacks it comes from an earlier release. From then on, the record only shrinks. Names,
 * labels and owner references only help to find a schedule: its status must confirm the child.
 */
#pragma once
#include "runtime/frame/reconciler.h"

/*
 * On the PV of a copy whose source was read under the exception: why no reader pod could run.
 * An export reports the same in status.servers[].keptRoute.
 */
#define DC_ANNOTATION_KEPT_ROUTE "protection.decant.dev/kept-route"

/* On a schedule, with the value "true": ends its exceptions. */
#define DC_ANNOTATION_END_EXCEPTIONS "protection.decant.dev/end-upgrade-exceptions"

/* The conditions of a schedule that needs an exception. They are absent otherwise. */
#define DC_ROUTE_KEPT           "RouteKept"
#define DC_DESTINATION_KEPT     "DestinationKept"
#define DC_EXCEPTION_CONDITIONS DC_ROUTE_KEPT, DC_DESTINATION_KEPT

/* In the record: the exception for the destination has yet to be tested. */
#define DC_DESTINATION_UNTESTED "Untested"

/*
 * Returns the record of a schedule, or the one that it is about to get. The view owns it. The
 * controller must watch WorkloadSnapshots and StorageClasses.
 */
const json_t *dc_get_upgrade_exceptions(struct dc_view *v, const json_t *schedule);

/*
 * Whether an export may read the PV on the route of 0.6.0. `owner` is the export's
 * dc_ex_find_owner().
 */
bool dc_export_keeps_route(struct dc_view *v, const json_t *owner, const json_t *pv);
/* The same for `claim`, a PVC that is being populated from a Clone of the PV `source`. */
bool dc_clone_keeps_route(struct dc_view *v, const json_t *claim, const json_t *source);

/*
 * Returns the peer that the host in the export's URL may resolve to regardless of
 * NetworkPolicies, or NULL. That is the peer which was denied first after the upgrade, because
 * the user may be able to point the host name elsewhere. `owner` is as above.
 */
const char *dc_export_get_kept_peer(const json_t *owner);

/* What a schedule has found out about its exceptions. All members may be zero. */
struct dc_exception_findings {
    /* The volumes of the latest child that has succeeded, each with an optional keptRoute. */
    const json_t *volumes;
    const json_t *run; /* That child, unless it lacks a PVC. */
    /* The bucket was reached without the exception. */
    bool is_destination_allowed;
    /* The peer that NetworkPolicies deny, and the error. */
    const char *denied_peer, *denial;
};

/* Adds the updated record and its conditions to out->status, and records events. */
void dc_report_upgrade_exceptions(struct dc_view *v, const json_t *schedule,
                                  const struct dc_exception_findings *findings,
                                  struct dc_outcome *out);

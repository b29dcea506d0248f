// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/download_renewal.h - keeps a VolumeExport that decant download has created from
 * expiring during the download.
 *
 * A long lifetime from the start would keep the volume attached for weeks after a crash. So the
 * command raises spec.ttlDuration in the background, and the export expires soon after it ends.
 */
#pragma once
#include "cli/common/cluster_session.h"
#include "runtime/names.h"

/* Marks the exports that downloads may renew. All others keep the lifetime that they have. */
#define CLI_ANNOTATION_RENEWABLE DC_KUBE_GROUP "/renewed-by-download"

/* Initialise it with zeros. */
struct cli_renewal {
    struct cli_session *session;
    json_t *export; /* Owned. NULL unless it is being renewed. */
    /* Unix times: the expiry, and the one that `call` requests. */
    int64_t expires_s, requested_s;
    struct dc_loop_timer timer;
    struct dc_kube_call *call;
};

/* Start renewing the export, if it has the marker, whenever the session's loop runs. */
void cli_renewal_start(struct cli_renewal *r, struct cli_session *s, json_t *export);
void cli_renewal_stop(struct cli_renewal *r);
/* Whether the export is valid although its status may still say that it has expired. */
bool cli_renewal_outdates_status(const struct cli_renewal *r, const json_t *export);

/*
 * Stop renewing, and make the export last long enough for somebody else to read `bytes` over a
 * slow link. Returns the new expiry, or 0 if the export was not changed.
 */
int64_t cli_renewal_hand_over(struct cli_renewal *r, uint64_t bytes);

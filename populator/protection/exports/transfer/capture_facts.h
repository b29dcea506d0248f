// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/capture_facts.h - decides what an agent is told about the origin of a volume
 * that it backs up (VolumeCapture in decant.proto), and whether the CSI driver is asked for the
 * changed blocks. Whatever is in doubt stays empty, and the agent then reads everything.
 */
#pragma once
#include "base/crypto/digest.h"
#include "runtime/frame/view.h"

/* The IDs are digests, so that their length is bounded and the bucket learns no CSI handles. */
struct dc_ex_origin {
    char source_id[DC_SHA256_HEX], snapshot_id[DC_SHA256_HEX]; /* "" if unknown. */
    int64_t time_s;                                            /* 0 if unknown. */
};

/* Strings are static, or borrowed from the view. */
struct dc_ex_capture_facts {
    struct dc_ex_origin origin;
    const char *driver; /* Of the VolumeSnapshot, or NULL. */

    /* Why a driver with changed block tracking is not asked, or NULL. */
    const char *obstacle;
    /* The rest is set only if the driver is to be asked. */
    const char *base_handle, *target_name;
    char base_snapshot_id[DC_SHA256_HEX];
    int64_t capacity_bytes; /* 0 if unknown. */
};

/*
 * `snapshot` is the export's WorkloadSnapshot, and `copy` the PVC from which its volume
 * `claim_name` is read. Both may be NULL.
 */
struct dc_ex_capture_facts dc_ex_observe_capture(struct dc_view *v, const json_t *export,
                                                 const json_t *snapshot, const char *claim_name,
                                                 const json_t *copy);

/*
 * Returns a VolumeSnapshot's content if that is ready and bound to it, and otherwise NULL.
 * Accepts NULL.
 */
const json_t *dc_ex_find_ready_content(struct dc_view *v, const json_t *snapshot);

// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/push.h - a VolumeExport with a destination, to which node agents upload its
 * volumes.
 *
 * Once the PVC is ready and the credentials are loaded, an agent uploads the volume, and
 * status.push records completion. The export is deleted spec.ttlDuration later. For a
 * WorkloadSnapshot, the prefix is reserved first, and the manifests are stored last. In
 * between, each volume is copied, uploaded and deleted independently of the others.
 */
#pragma once
#include "exports/reader/volume.h"
#include "exports/transfer/captures.h"
#include "shared/source_spec/source_spec.h"

/* State shared by all volumes of a push. Times are Unix seconds. */
struct dc_ex_pushing {
    bool has_credentials;
    bool has_reader;   /* Some volume has a reader pod, or a request for one. */
    int64_t expires_s; /* DC_EX_NEVER until the push is complete. */

    /* For a WorkloadSnapshot, whose backup is complete only with its manifests. */
    bool is_workload;
    bool awaits_verdict;  /* See dc_ex_awaits_live_verdict(). */
    const char *obstacle; /* Why the manifests can never be stored, or NULL. */
    bool needs_prefix;    /* Ownership of the prefix has yet to be confirmed. */
    bool all_stored;      /* The status shows every volume as uploaded or skipped. */
    const char *missing;  /* A PVC that the backup lacks, or NULL. */
    const char
        *volume_error;  /* Why that PVC could not be read, or NULL if the snapshot lacks it. */
    int64_t complete_s; /* When the manifests were stored, or 0. */
    json_t *left_out;   /* The objects omitted from the manifests (borrowed). */
    unsigned losses;    /* The verdict in the stored manifests; see chain/losses.h. */

    /* The last attempt to load the credentials or to reserve the prefix has failed. */
    bool has_bucket_failed;
    bool can_copy_again; /* The snapshot is still there. */
    bool has_copy;       /* One of the export's temporary PVCs exists, or is being deleted. */
    /* A temporary PVC of another export or of a drill, or NULL. */
    const char *quota_holder;
    const struct dc_ex_capture *captures; /* One for each volume, or NULL. */
};

/*
 * dc_ex_plan_push() plans one volume; the first volume also stores the manifests.
 * dc_ex_report_push() builds the status from all plans. Both are pure.
 */
void dc_ex_plan_push(const struct dc_ex_observed *o, const struct dc_ex_pushing *p,
                     bool is_first, struct dc_ex_plan *ret);
void dc_ex_report_push(const struct dc_ex_export *x, const struct dc_ex_pushing *p,
                       struct dc_outcome *out);

/* Begins a new plan that releases the volume, and then deletes its temporary PVC. */
void dc_ex_plan_cleanup(const struct dc_ex_observed *o, struct dc_ex_plan *ret);

/*
 * A StartExport request without its volume. It borrows from the arguments of
 * dc_ex_push_request() and points into itself, so it must not be moved.
 */
struct dc_ex_push_request {
    Decant__V1alpha1__StartExportRequest request;
    Decant__V1alpha1__PushExport push;
    Decant__V1alpha1__ChainExport chain;
    Decant__V1alpha1__Destination destination;
    struct dc_source_message to;
};
/*
 * Builds the request. With `chain`, `destination` is the location of the volume's block index.
 */
void dc_ex_push_request(const json_t *destination, bool chain,
                        const struct dc_credentials *credentials,
                        const struct dc_server_settings *plain, struct dc_ex_push_request *ret);
/* Records the progress or completion that the agent reported. */
void dc_ex_record_transfer(struct dc_ex_memory *m, const Decant__V1alpha1__ExportStatus *status,
                           int64_t now_s);

/* Finds out whether the volume at `index` is uploaded, and records that in volume->observed. */
void dc_ex_observe_transfer(const json_t *export, unsigned index, struct dc_ex_volume *volume);

// SPDX-License-Identifier: Apache-2.0
/* exports/backups/sync_request.h - tells an agent which backups it may adopt and delete. */
#pragma once
#include "exports/backups/bucket_sync.h"
#include "runtime/schedule/schedule.h"

/* A SyncBackups request, and the memory that it points to. */
struct dc_ex_sync_request {
    Decant__V1alpha1__SyncBackupsRequest message;
    Decant__V1alpha1__Retention retention;
    Decant__V1alpha1__Backup *known;
    uint32_t periods[DC_PERIODS];
    int64_t changes_s[DC_ZONE_CHANGES];
    int32_t offsets_s[DC_ZONE_CHANGES];
    char owner_name[DC_EX_OWNER_NAME_SIZE];
};

/*
 * Builds the request from the export's new `status`, except for the marker and the summary.
 * Strings are borrowed. Free it with dc_ex_sync_request_done().
 */
void dc_ex_build_sync_request(const struct dc_ex_syncing *s, const json_t *status,
                              struct dc_ex_sync_request *r);
void dc_ex_sync_request_done(struct dc_ex_sync_request *r);

/* Returns true if spec.adoptFrom has not been applied yet. */
bool dc_ex_wants_adoption(const json_t *export);
/*
 * While adoption is pending, returns a UID in spec.adoptFrom whose VolumeExport still exists in
 * this cluster, or NULL.
 */
const char *dc_ex_find_living_owner(struct dc_view *v, const json_t *export);
/*
 * Returns true if the export may take over the backups in spec.adoptFrom: it owns the URL, and
 * their previous VolumeExports do not exist in this cluster.
 */
bool dc_ex_may_adopt(const struct dc_ex_syncing *s);
/*
 * Returns true if the retention rules may be acted on. A call that adopts backups deletes none,
 * so that they are reported first.
 */
bool dc_ex_may_expire(const struct dc_ex_syncing *s);

// SPDX-License-Identifier: Apache-2.0
/* restores/backup_listing.c - creates, checks and deletes the Import that lists a backup. */
#include "restores/backup.h"

#include <stdio.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "bucket/object_url.h"
#include "restores/objects.h"
#include "restores/restores.h"
#include "runtime/progress_state.h"
#include "runtime/storage/destroy.h"
#include "shared/source_spec/backup_source.h"

/*
 * Only the location and the credentials are taken over. An Import's ifNone: Empty would replace
 * the user's data with an empty volume.
 */
json_t *dc_wr_build_backup_spec(const json_t *restore, const struct dc_wr_findings *f,
                                struct dc_ws_refusal *r)
{
    const char *export = dc_json_str(restore, "spec.backup.exportName");
    const char *name =
        export ? export : dc_json_text_or_empty(restore, "spec.backup.importName");
    const json_t *spec =
        json_object_get(dc_wr_find_by_name(export ? f->exports : f->imports, name), "spec");
    const json_t *bucket = dc_json_at(spec, export ? "destination.s3" : "backup");
    const char *key =
        dc_json_str(spec, export ? "destination.encryption.secretRef" : "decryption.secretRef");

    if (!bucket) {
        (void)dc_ws_refuse(r, "BackupNotFound", "%s %s %s", export ? "VolumeExport" : "Import",
                           name,
                           spec ? "does not reference the backups of a schedule"
                                : "does not exist in this namespace");
        return NULL;
    }
    dc_autofree char *url =
        dc_xcheck(dc_object_url_resolve(dc_json_text_or_empty(bucket, "url")));
    json_t *import =
        json_pack("{s{ss sO* sO* sO* sO sO sb}}", "backup", "url", url, "secretRef",
                  json_object_get(bucket, "secretRef"), "serviceAccountName",
                  json_object_get(bucket, "serviceAccountName"), "certConfigMap",
                  json_object_get(bucket, "certConfigMap"), "schedule",
                  dc_json_at(spec, export ? "source.name" : "backup.schedule"), "name",
                  dc_json_at(restore, "spec.backup.name"), "allowMixed", true);

    if (key)
        (void)dc_json_put(import, "decryption", json_pack("{ss}", "secretRef", key));
    return import;
}

const char *dc_wr_format_listing_name(const json_t *restore, char ret[DC_WR_LISTING_NAME_SIZE])
{
    (void)snprintf(ret, DC_WR_LISTING_NAME_SIZE, "restore-%s", dc_uid(restore));
    return ret;
}

const json_t *dc_wr_find_listing(const json_t *restore, const json_t *imports)
{
    char name[DC_WR_LISTING_NAME_SIZE];

    return dc_wr_find_by_name(imports, dc_wr_format_listing_name(restore, name));
}

json_t *dc_wr_build_listing(const json_t *restore, const struct dc_wr_findings *f)
{
    char name[DC_WR_LISTING_NAME_SIZE];
    struct dc_ws_refusal ignored;
    json_t *metadata =
        json_pack("{ss ss s{ss} so}", "name", dc_wr_format_listing_name(restore, name),
                  "namespace", dc_namespace(restore), "labels", DC_WR_LABEL_UID,
                  dc_uid(restore), "ownerReferences", dc_wr_build_owner_references(restore));

    return dc_assemble_object(DC_KUBE_IMPORT, metadata,
                              dc_wr_build_backup_spec(restore, f, &ignored));
}

static const json_t *find_failed_probe(const json_t *listing)
{
    return dc_json_has_condition(listing, "Probed") ? NULL
                                                    : dc_json_condition(listing, "Probed");
}

const char *dc_wr_get_listing_error(const json_t *listing)
{
    return dc_json_str(find_failed_probe(listing), "message");
}

/*
 * Users can edit Imports, so the status counts only if it describes the restore's own backup.
 * The API server has added defaults to the spec.
 */
static bool is_of_backup(const json_t *listing, const json_t *spec)
{
    return dc_backup_is_listing(listing) && dc_json_int(listing, "metadata.generation") == 1 &&
           json_equal(dc_json_at(listing, "spec.backup.url"), dc_json_at(spec, "backup.url")) &&
           json_equal(dc_json_at(listing, "spec.backup.name"), dc_json_at(spec, "backup.name"));
}

/* A restore must not start by surprise when somebody repairs its backup or its credentials. */
static bool should_stop_waiting(const json_t *listing, bool is_overdue)
{
    const char *reason = dc_json_str(find_failed_probe(listing), "reason");

    return reason && (is_overdue || dc_claim_reason_needs_user(reason) ||
                      strcmp(reason, "InvalidSource") == 0);
}

enum dc_wr_listing dc_wr_check_listing(const json_t *restore, const struct dc_wr_findings *f,
                                       bool is_overdue, struct dc_ws_refusal *r)
{
    dc_autojson json_t *spec = dc_wr_build_backup_spec(restore, f, r);
    const json_t *listing = dc_wr_find_listing(restore, f->imports);

    if (!spec)
        return DC_WR_LISTING_REFUSED;
    if (!listing)
        return DC_WR_LISTING_MISSING;
    if (!is_of_backup(listing, spec))
        (void)dc_ws_refuse(
            r, "CopyFailed",
            "Import %s, which reads the backup, was modified. Create the restore again",
            dc_name(listing));
    else if (should_stop_waiting(listing, is_overdue))
        (void)dc_ws_refuse(
            r, "CopyFailed",
            "nothing was changed, because backup %s cannot be read. Create the "
            "restore again after you have fixed the cause. The last attempt reported: %s",
            dc_json_str(restore, "spec.backup.name"), dc_wr_get_listing_error(listing));
    else if (!dc_json_has_condition(listing, "Probed"))
        return DC_WR_LISTING_AWAITED;
    else if (!dc_json_at(listing, "status.backup.volumes"))
        (void)dc_ws_refuse(r, "Refused",
                           "the CRD of Imports is older than the controller; ask an "
                           "administrator to upgrade Decant's CRDs");
    else
        return DC_WR_LISTING_READY;
    return DC_WR_LISTING_REFUSED;
}

/* --- Deleting the listing --- */

static bool select_listing(const struct dc_runtime_config *config, const json_t *import)
{
    (void)config;
    return dc_backup_is_listing(import) && dc_json_label(import, DC_WR_LABEL_UID) &&
           !dc_json_is_deleting(import);
}

/* Otherwise the listing of a failed restore would poll the bucket until that is deleted. */
static void delete_used_listing(struct dc_view *v, const json_t *listing, void *state,
                                struct dc_outcome *out)
{
    const json_t *restore =
        dc_view_by_uid(v, DC_KUBE_WORKLOADRESTORE,
                       dc_json_text_or_empty(dc_find_owner(listing, "WorkloadRestore"), "uid"));

    (void)state;
    if (dc_json_at(restore, "status.phase"))
        dc_destroy(out, DC_KUBE_IMPORT, listing,
                   dc_labelled_by(restore, DC_WR_LABEL_UID, dc_uid(restore)));
}

const struct dc_reconciler dc_wr_listing_reconciler = {
    .kind = DC_KUBE_IMPORT,
    .selects = select_listing,
    .log_key = "import",
    .reconcile = delete_used_listing,
};

// SPDX-License-Identifier: Apache-2.0
/* exports/backups/ambiguity.c - compares a schedule's Imports with its VolumeExports. */
#include "exports/backups/ambiguity.h"

#include <stdio.h>
#include <string.h>

#include "shared/source_spec/backup_source.h"

#define CONDITION "Unambiguous"
#define TEXT_SIZE 1000

static bool is_same_prefix(const char *a, const char *b)
{
    for (; *a && *a == *b; a++)
        b++;
    return !a[strspn(a, "/")] && !b[strspn(b, "/")];
}

static bool reads_any_export(const json_t *import, const json_t *exports)
{
    const json_t *export;
    size_t i;

    json_array_foreach (exports, i, export)
        if (is_same_prefix(dc_json_text_or_empty(import, "spec.backup.url"),
                           dc_json_text_or_empty(export, "spec.destination.s3.url")))
            return true;
    return false;
}

/* Writes a message to `ret` and returns the condition reason, or NULL if nothing is wrong. */
static const char *check_imports(struct dc_view *v, const json_t *export, char ret[TEXT_SIZE])
{
    const char *ns = dc_namespace(export), *schedule = dc_json_str(export, "spec.source.name");
    const json_t *imports = dc_backup_list_imports(v, ns, schedule), *import;
    size_t i;

    json_array_foreach (imports, i, import) {
        const char *field = dc_json_at(import, "spec.backup.name") ? "name" : "asOf";

        if (dc_find_owner(import, "WorkloadRestore"))
            continue;
        if (json_object_get(dc_json_at(import, "spec.backup"), field)) {
            (void)snprintf(ret, TEXT_SIZE,
                           "Import %s selects a fixed backup, so a lost PVC would get old "
                           "data. Remove its spec.backup.%s when the restore is done",
                           dc_name(import), field);
            return "ImportPinned";
        }
        if (!reads_any_export(import, dc_backup_list_exports(v, ns, schedule))) {
            (void)snprintf(ret, TEXT_SIZE,
                           "Import %s reads this schedule's backups from another url. Set its "
                           "spec.backup.url to the url of this VolumeExport",
                           dc_name(import));
            return "ImportURLDiffers";
        }
    }
    return NULL;
}

void dc_ex_report_ambiguity(struct dc_view *v, const json_t *export, const char *in_bucket,
                            struct dc_outcome *out)
{
    const json_t *before = dc_json_condition(export, CONDITION);
    char buffer[TEXT_SIZE] = "restores select the latest backup of this export";

    if (!dc_json_str(export, "status.lastBackupTime"))
        return;
    if (!in_bucket)
        in_bucket = dc_json_text_is(before, "reason", "HistorySplit")
                        ? dc_json_text_or_empty(before, "message")
                        : "";
    const char *reason = in_bucket[0] ? "HistorySplit" : check_imports(v, export, buffer);
    const char *message = in_bucket[0] ? in_bucket : buffer;

    dc_set_condition(out, v, export, CONDITION, !reason, reason ? reason : CONDITION, message);
    if (reason && !dc_json_text_is(before, "reason", reason))
        dc_add_event(out, DC_KUBE_WARNING, reason, "%s", message);
}

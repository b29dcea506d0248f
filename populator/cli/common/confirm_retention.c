// SPDX-License-Identifier: Apache-2.0
/* cli/common/confirm_retention.c - lists what changed rules would delete, and asks. */
#include "cli/common/confirm_retention.h"

#include <stdio.h>

#include "cli/common/confirm.h"
#include "copy/report.h"
#include "kube/object.h"
#include "schedules/retention_change.h"

/* Without retention, the status lists only this many backups. */
#define LISTED_WITHOUT_RULES 100

static int confirm_deletion(const struct cli_settings *s, const json_t *export,
                            const json_t *names, struct dc_err *err)
{
    const bool may_be_more =
        !dc_json_at(export, "spec.snapshotsToKeep") && !dc_json_at(export, "spec.retention") &&
        json_array_size(dc_json_at(export, "status.snapshots")) >= LISTED_WITHOUT_RULES;
    char consequence[100];
    const json_t *name;
    size_t i;

    copy_print_line(stderr,
                    "These backups will be deleted, each once no other backup depends on it:");
    json_array_foreach (names, i, name)
        copy_print_line(stderr, "  %s", json_string_value(name));
    (void)snprintf(consequence, sizeof consequence, "this deletes %zu %s%s",
                   json_array_size(names), json_array_size(names) == 1 ? "backup" : "backups",
                   may_be_more ? " and any older ones" : "");
    return cli_confirm(s, consequence, err);
}

int cli_confirm_retention(const struct cli_settings *s, const json_t *export, json_t *patch,
                          struct dc_err *err)
{
    const json_t *status = json_object_get(export, "status"),
                 *applied = json_object_get(status, "appliedRetention");
    dc_autojson json_t *spec = json_deep_copy(json_object_get(export, "spec"));
    dc_autojson json_t *before = dc_describe_retention(spec, status);
    char confirmation[DC_CONFIRMATION_SIZE];

    if (!dc_json_at(patch, "spec.snapshotsToKeep") && !dc_json_at(patch, "spec.retention"))
        return 0;
    const bool is_patched =
        json_object_update_recursive(spec, json_object_get(patch, "spec")) == 0;
    dc_autojson json_t *rules = dc_describe_retention(spec, status),
                       *names = dc_list_expiring_backups(rules, status);

    if (!is_patched || !dc_make_confirmation(export, rules, confirmation))
        return dc_fail(
            err, DC_CORRUPT, 0,
            "cannot tell which backups this deletes, because VolumeExport %s is incomplete",
            dc_name(export));
    if (!dc_is_retention_tightened(applied ? applied : before, rules) ||
        json_array_size(names) == 0)
        return 0;
    if (confirm_deletion(s, export, names, err) != 0)
        return -1;
    (void)dc_json_put(dc_json_object_at(dc_json_object_at(patch, "metadata"), "annotations"),
                      DC_ANNOTATION_CONFIRM_DELETION, json_string(confirmation));
    return 0;
}

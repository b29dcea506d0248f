// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/list_from_status.c - describes the backups in a VolumeExport's status.
 *
 * The fields are defined in deploy/crds/volumeexports.yaml.
 */
#include "cli/protect/backups/list_from_status.h"

#include "catalogue/catalogue.h"
#include "chain/manifests_header.h"
#include "kube/object.h"
#include "schedules/snapshot_losses.h"

static enum dc_backup_state get_state(const json_t *entry)
{
    if (dc_json_text_is(entry, "access", "Newer"))
        return DC_BACKUP_NEWER;
    if (dc_json_str(entry, "damage"))
        return DC_BACKUP_DAMAGED;
    if (dc_json_str(entry, "access"))
        return dc_json_text_is(entry, "access", "KeyMissing") ? DC_BACKUP_NEEDS_KEY
                                                              : DC_BACKUP_UNREADABLE;
    return json_array_size(json_object_get(entry, "missingVolumes")) > 0 ? DC_BACKUP_PARTIAL
                                                                         : DC_BACKUP_COMPLETE;
}

static json_t *describe_entry(const json_t *export, const json_t *entry)
{
    const char *stored = dc_json_text_or_empty(entry, "completionTime");
    const char *captured = dc_json_str(entry, "captureTime");
    const char *base = dc_json_str(entry, "changesSince");
    const struct dc_backup backup = {.state = get_state(entry),
                                     .losses =
                                         dc_losses_from_json(json_object_get(entry, "losses"))};

    return json_pack("{ss ss ss ss ss sb sb sI so ss? ss? ss? sb sb sO? ss?}", "name",
                     dc_json_text_or_empty(entry, "name"), "schedule",
                     dc_json_text_or_empty(export, "spec.source.name"), "state",
                     dc_backup_state_name(&backup), "time", captured ? captured : stored,
                     "stored", stored, "held", dc_json_str(entry, "hold") != NULL, "encrypted",
                     dc_json_at(export, "spec.destination.encryption") != NULL, "bytes",
                     (json_int_t)dc_json_int(entry, "storedBytes"), "builds_on",
                     json_pack("[s*]", base), "problem", dc_json_str(entry, "damage"), "key",
                     dc_json_str(entry, "key"), "restored", dc_json_str(entry, "restoreTime"),
                     "suspect", dc_json_bool(entry, "suspect"), "from_status", true, "losses",
                     json_object_get(entry, "losses"), "indications",
                     dc_json_bool(entry, "liveFiles") ? DC_INDICATION_LIVE_FILES : NULL);
}

json_t *backups_list_from_status(const json_t *export, const char *name)
{
    json_t *items = json_array();
    const json_t *entry;
    size_t i;

    json_array_foreach (dc_json_at(export, "status.snapshots"), i, entry)
        if (!name || dc_json_text_is(entry, "name", name))
            (void)json_array_append_new(items, describe_entry(export, entry));
    return items;
}

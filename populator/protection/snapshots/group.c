// SPDX-License-Identifier: Apache-2.0
/* snapshots/group.c - see group.h. */
#include "snapshots/group.h"

#include <stdio.h>
#include <string.h>

#include "snapshots/objects.h"
#include "snapshots/snapshot_class.h"

#define NOTE_DEFAULT "groupsnapshot.storage.kubernetes.io/is-default-class"

const char *dc_ws_group_label(const json_t *snapshot, char ret[DC_WS_GROUP_LABEL_SIZE])
{
    (void)snprintf(ret, DC_WS_GROUP_LABEL_SIZE, DC_WS_LABEL_GROUP "%.*s", DC_UID_SIZE - 1,
                   dc_json_text_or_empty(snapshot, "metadata.uid"));
    return ret;
}

/* --- Whether there will be one --- */

static json_t *make_refusal(const char *reason, json_t *message)
{
    return json_pack("{sb ss so}", "used", false, "reason", reason, "message", message);
}

/* Of all volumes; NULL: they have several. */
static const char *find_driver(const json_t *volumes, const json_t *found)
{
    const char *driver = NULL;
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume) {
        const char *claim = dc_json_text_or_empty(volume, "claimName");
        const char *own =
            dc_json_text_or_empty(json_object_get(found, claim), "spec.csi.driver");

        if (driver && strcmp(driver, own) != 0)
            return NULL;
        driver = own;
    }
    return driver;
}

json_t *dc_ws_group_choose(const json_t *snapshot, const json_t *volumes,
                           const struct dc_ws_findings *f)
{
    const char *driver = find_driver(volumes, f->volumes), *class;
    size_t count;

    if (json_array_size(volumes) < 2)
        return make_refusal("OneVolume", json_string("there is only one volume"));
    if (!f->group_classes)
        return make_refusal("NoVolumeGroupSnapshots",
                            json_string("the cluster has no VolumeGroupSnapshots "
                                        "(" DC_GROUP_SNAPSHOTS "/v1)"));
    if (!driver)
        return make_refusal("SeveralDrivers",
                            json_string("the volumes belong to several drivers"));
    class = dc_ws_find_class(f->group_classes, driver, NOTE_DEFAULT, &count);
    if (!class && count == 0)
        return make_refusal("NoGroupSnapshotClass",
                            json_sprintf("there is no VolumeGroupSnapshotClass of the driver "
                                         "%s; if it supports them, create one",
                                         driver));
    if (!class)
        return make_refusal(
            "SeveralGroupSnapshotClasses",
            json_sprintf("the driver %s has %zu VolumeGroupSnapshotClasses; set the "
                         "annotation " NOTE_DEFAULT ": \"true\" on one of them",
                         driver, count));
    return json_pack(
        "{sb so ss}", "used", true, "name",
        json_sprintf("workloadsnapshot-%s", dc_json_text_or_empty(snapshot, "metadata.uid")),
        "volumeGroupSnapshotClassName", class);
}

/* --- The object, and the claims that it takes --- */

json_t *dc_ws_group_make(const json_t *snapshot)
{
    const json_t *group = dc_json_at(snapshot, "status.volumeGroupSnapshot");
    const struct dc_kube_resource *r = dc_kube_resource(DC_KUBE_GROUPSNAPSHOT);
    char label[DC_WS_GROUP_LABEL_SIZE];

    return json_pack("{ss ss so s{ss s{s{s{ss}}}}}", "apiVersion", r->api_version, "kind",
                     r->kind, "metadata",
                     dc_ws_owned_metadata(snapshot, dc_json_text_or_empty(group, "name")),
                     "spec", "volumeGroupSnapshotClassName",
                     dc_json_text_or_empty(group, "volumeGroupSnapshotClassName"), "source",
                     "selector", "matchLabels", dc_ws_group_label(snapshot, label), "true");
}

json_t *dc_ws_group_label_patch(const json_t *snapshot, bool add)
{
    char label[DC_WS_GROUP_LABEL_SIZE];

    return json_pack("{s{s{so}}}", "metadata", "labels", dc_ws_group_label(snapshot, label),
                     add ? json_string("true") : json_null());
}

/* --- Its VolumeSnapshots --- */

/* Anybody can add the owner to an older VolumeSnapshot of the claim, but that one has a class. */
static bool is_member(const json_t *snapshot, const json_t *group)
{
    return !dc_json_str(snapshot, "spec.volumeSnapshotClassName") &&
           dc_json_find(dc_json_at(snapshot, "metadata.ownerReferences"), "uid",
                        dc_json_text_or_empty(group, "metadata.uid")) != NULL;
}

void dc_ws_group_find_members(json_t *volumes, const json_t *group, const json_t *all)
{
    const json_t *snapshot;
    size_t i;

    json_array_foreach (all, i, snapshot) {
        const char *claim =
            dc_json_text_or_empty(snapshot, "spec.source.persistentVolumeClaimName");
        const char *name = dc_json_text_or_empty(snapshot, "metadata.name");
        json_t *size = dc_json_at(snapshot, "status.restoreSize");
        json_t *volume = dc_json_find(volumes, "claimName", claim);

        if (!volume || !is_member(snapshot, group) ||
            !dc_json_bool(snapshot, "status.readyToUse") ||
            !dc_json_put(volume, "volumeSnapshotName", json_string(name)))
            continue;
        if (size)
            (void)json_object_set(volume, "restoreSize", size);
        (void)json_object_del(volume, "volumeSnapshotClassName");
    }
}

bool dc_ws_group_is_named(const json_t *volumes)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume)
        if (json_object_get(volume, "volumeSnapshotClassName"))
            return false;
    return true;
}

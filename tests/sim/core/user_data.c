// SPDX-License-Identifier: Apache-2.0
/*
 * sim/core/user_data.c - checks in every run that users get the right data, and keep it.
 *
 * When the controller gives a PV to a user's PVC, its content must come from that PVC's source.
 * Once a PVC is Bound, only the scenario may change or give up its data. These records are not in
 * the simulated etcd, so they survive its restore.
 */
#include <string.h>

#include "base/time/clock.h"
#include "runtime/names.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/snapshot_trust.h"
#include "sim/core/core.h"
#include "sim/neighbours/neighbours.h"
#include "sim/neighbours/storage.h"

#define VOLUMES_NS "decant-volumes"
#define POLICY     "spec.persistentVolumeReclaimPolicy"

/* By the handle of a volume: {uid, name, content} of the PVC that was last bound to it. */
static json_t *owned;
/* The keys are "SOURCE CONTENT", for everything that a URL, Upload or location has held. */
static json_t *versions;
/* Maps each location and each content to the location where its history began. */
static json_t *origins;
/* The contents that the controller has taken a snapshot of. */
static json_t *snapshotted;
/* Like `versions`, with each content as a lossy restore would return it. */
static json_t *lossy_versions;

void sim_user_data_begin(void)
{
    owned = sim_keep(json_object());
    versions = sim_keep(json_object());
    lossy_versions = sim_keep(json_object());
    origins = sim_keep(json_object());
    snapshotted = sim_keep(json_object());
}

/* Known content is a copy, and brings its history. New content continues that of its location. */
static void record_origin(const char *source, const char *content)
{
    json_t *origin = json_object_get(origins, content);

    if (!origin)
        origin = json_object_get(origins, source);
    if (!origin)
        origin = sim_keep(json_string(source));
    json_object_set(origins, source, origin);
    json_object_set(origins, content, origin);
}

const char *sim_get_history(const char *content)
{
    return content && json_object_get(snapshotted, content)
               ? json_string_value(json_object_get(origins, content))
               : NULL;
}

void sim_record_version(const char *source, const char *content)
{
    if (content && content[0])
        record_origin(source, content);
    if (!content)
        return;
    json_object_set_new(versions, sim_text("%s %s", source, content), json_true());
    json_object_set_new(lossy_versions, sim_text("%s %s", source, sim_strip_metadata(content)),
                        json_true());
}

static bool has_held(const char *source, const char *content)
{
    return json_object_get(versions, sim_text("%s %s", source, content)) != NULL;
}

void sim_expect_content(const char *handle, const char *content)
{
    json_t *record = json_object_get(owned, handle);

    if (record)
        sim_put(record, "content", json_string(content));
}

/* --- The right content --- */

/* Returns the URL, Upload or location that the PVC must get its data from, or NULL if unknown. */
static const char *find_source(const json_t *claim)
{
    const char *ns = sim_namespace(claim), *name = dc_claim_source_name(claim);

    if (strcmp(dc_claim_source_kind(claim), "Upload") == 0)
        return sim_text("%s/%s", ns, name);
    if (strcmp(dc_claim_source_kind(claim), "Import") == 0)
        return dc_json_str(sim_get(DC_KUBE_IMPORT, ns, name), "spec.http.url");
    const json_t *ref = dc_json_at(sim_get(DC_KUBE_CLONE, ns, name), "spec.source");
    const char *other_ns = dc_json_str(ref, "namespace");
    const json_t *origin =
        sim_get(dc_json_text_is(ref, "kind", "VolumeSnapshot") ? DC_KUBE_SNAPSHOT : DC_KUBE_PVC,
                other_ns ? other_ns : ns, dc_json_str(ref, "name"));

    return sim_get_location(sim_get_handle(origin));
}

static void check_new_content(const json_t *volume)
{
    const json_t *ref = dc_json_at(volume, "spec.claimRef");
    const json_t *claim =
        sim_get(DC_KUBE_PVC, dc_json_str(ref, "namespace"), dc_json_str(ref, "name"));
    const json_t *earlier = json_object_get(owned, sim_get_handle(volume));
    const char *content = sim_content(volume);

    /* After a restore of etcd, users get their own volume back, or one that they accept. */
    if (!claim || !dc_json_text_is(ref, "uid", sim_uid(claim)) ||
        dc_json_text_is(earlier, "uid", sim_uid(claim)) ||
        dc_json_annotation(claim, DC_ANNOTATION_ACCEPT_VOLUME))
        return;
    const char *source = find_source(claim);

    sim_require(!sim_is_view(sim_get_handle(volume)) ||
                    dc_json_label(claim, DC_LABEL_TEMPORARY),
                "wrong content: PVC %s gets a view", sim_name(claim));
    /* A loss of metadata is acceptable only if Decant states it (I23). */
    if (source && content && dc_json_annotation(volume, DC_ANNOTATION_NOT_PRESERVED) &&
        json_object_get(lossy_versions, sim_text("%s %s", source, content)))
        return;
    sim_require(content && (source ? has_held(source, content) : content[0] != '\0'),
                "wrong content: PVC %s gets '%s', which is not from %s", sim_name(claim),
                content ? content : "(deleted storage)", source ? source : "its source");
}

/* Returns the VolumeSnapshot for an entry of a snapshot's or restore's status.volumes. */
static const json_t *get_volume_snapshot(const json_t *owner, const json_t *entry)
{
    return sim_get(DC_KUBE_SNAPSHOT, sim_namespace(owner),
                   dc_json_str(entry, "volumeSnapshotName"));
}

/* When a snapshot or restore succeeds, each PVC has held the content of its VolumeSnapshot. */
static void check_success(const struct sim_change *change)
{
    const json_t *after = change->after, *entry;
    size_t i;

    if (!dc_json_text_is(after, "status.phase", "Succeeded") ||
        dc_json_text_is(change->before, "status.phase", "Succeeded"))
        return;
    json_array_foreach (dc_json_at(after, "status.volumes"), i, entry) {
        const json_t *claim =
            sim_get(DC_KUBE_PVC, sim_namespace(after), dc_json_str(entry, "claimName"));
        /* Where the PVC keeps its name, do not rely on the restore's own record. */
        const json_t *source = sim_get(DC_KUBE_WORKLOADSNAPSHOT, sim_namespace(after),
                                       dc_json_str(after, "spec.snapshotName"));
        const json_t *original = dc_json_find(dc_json_at(source, "status.volumes"), "claimName",
                                              dc_json_text_or_empty(entry, "claimName"));
        const char *content =
            sim_content(get_volume_snapshot(after, original ? original : entry));

        if (content)
            json_object_set_new(snapshotted, content, json_true());
        /* The scenario may have deleted either of them. */
        if (claim && content && content[0])
            sim_require(sim_get_handle(claim) &&
                            has_held(sim_get_location(sim_get_handle(claim)), content),
                        "wrong content: %s has succeeded, but PVC %s never had '%s'",
                        sim_name(after), sim_name(claim), content);
    }
}

/* --- No data lost --- */

static bool is_deletion(const struct sim_change *change)
{
    return change->before && !dc_json_is_deleting(change->before) &&
           (!change->after || dc_json_is_deleting(change->after));
}

/* Returns the restore that has begun to replace this PVC, or NULL. */
static const json_t *find_replacing_restore(const json_t *claim)
{
    sim_each (restore, DC_KUBE_WORKLOADRESTORE, sim_namespace(claim))
        if (dc_json_bool(restore, "status.replacing") &&
            dc_json_find(dc_json_at(restore, "status.volumes"), "replacedUID", sim_uid(claim)))
            return restore;
    return NULL;
}

static bool gives_up_data(const struct sim_change *deletion)
{
    const json_t *claim = deletion->before;
    const json_t *volume = sim_get(DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));

    if (dc_json_annotation(volume, DC_PREFIX "undo-snapshot-uid"))
        return false;
    if (strcmp(deletion->by, "test") == 0)
        return !dc_volume_is_retained(volume) ||
               sim_count(DC_KUBE_WORKLOADRESTORE, sim_namespace(claim)) > 0;
    if (find_replacing_restore(claim))
        return dc_json_text_is(find_replacing_restore(claim), "spec.undo.policy", "Never");
    /* The controller may delete the PVCs that it manages. */
    return strcmp(deletion->by, "controller") != 0 ||
           dc_json_at(claim, "metadata.ownerReferences") ||
           dc_json_label(claim, DC_LABEL_TEMPORARY) ||
           dc_json_label(claim, "cdi.kubevirt.io/dataImportCron");
}

static void follow_claim(const struct sim_change *change)
{
    const json_t *claim = change->after ? change->after : change->before;
    const char *handle = sim_get_handle(claim);

    if (!handle || strcmp(sim_namespace(claim), VOLUMES_NS) == 0)
        return;
    const bool is_owner =
        dc_json_text_is(json_object_get(owned, handle), "uid", sim_uid(claim));

    if (is_owner && is_deletion(change) && gives_up_data(change))
        sim_expect_content(handle, NULL);
    if (!is_owner && dc_json_text_is(change->after, "status.phase", "Bound") &&
        !dc_json_is_deleting(claim))
        json_object_set_new(owned, handle,
                            json_pack("{ss ss ss*}", "uid", sim_uid(claim), "name",
                                      sim_name(claim), "content", sim_content_at(handle)));
}

static void follow_volume(const struct sim_change *change)
{
    const json_t *before = change->before, *after = change->after;

    if (strcmp(change->by, "controller") == 0 &&
        dc_json_text_is(before, "spec.claimRef.namespace", VOLUMES_NS) &&
        dc_json_at(after, "spec.claimRef") &&
        !dc_json_text_is(after, "spec.claimRef.namespace", VOLUMES_NS))
        check_new_content(after);
    /* An administrator frees the PV. */
    if (strcmp(change->by, "test") == 0 &&
        (is_deletion(change) ||
         (dc_volume_is_retained(before) && dc_json_text_is(after, POLICY, "Delete"))))
        sim_expect_content(sim_get_handle(before), NULL);
}

/* The controller never deletes a snapshot that is on hold, or a published golden image. */
static void check_retention(enum dc_kube_kind kind, const json_t *deleted)
{
    const char *ns = sim_namespace(deleted);
    const json_t *cron = sim_get(DC_KUBE_IMPORTCRON, ns,
                                 dc_json_label(deleted, "cdi.kubevirt.io/dataImportCron"));
    const json_t *source =
        sim_get(DC_KUBE_DATASOURCE, ns, dc_json_str(cron, "spec.managedDataSource"));
    const char *path =
        kind == DC_KUBE_SNAPSHOT ? "spec.source.snapshot.name" : "spec.source.pvc.name";
    const json_t *data =
        kind == DC_KUBE_DATAVOLUME ? sim_get(DC_KUBE_PVC, ns, sim_name(deleted)) : deleted;

    sim_require(!dc_json_bool(deleted, "spec.hold"), "data lost: %s was on hold",
                sim_name(deleted));
    sim_require(!dc_json_text_is(source, path, sim_name(deleted)) || !sim_content(data),
                "data lost: a DataSource points to %s", sim_name(deleted));
}

/*
 * The old volumes are given up when a user deletes their undo snapshot, or when it expires.
 * Deleting the CRD gives up nothing, and neither does deleting a held snapshot's namespace.
 */
static void follow_undo_snapshot(const json_t *undo, bool by_controller)
{
    const int64_t ttl_s = dc_json_int(undo, "spec.ttlSeconds");
    int64_t created_ms = 0, now_ms = 0;

    (void)dc_clock_parse(dc_json_str(undo, "metadata.creationTimestamp"), &created_ms);
    (void)dc_clock_parse(sim_timestamp(), &now_ms);
    if (by_controller && (ttl_s == 0 || now_ms < created_ms + ttl_s * 1000))
        return;
    if (dc_json_bool(undo, "spec.hold") ||
        dc_json_is_deleting(sim_crd(DC_KUBE_WORKLOADSNAPSHOT)))
        return;
    for (size_t i = 0; i < json_array_size(dc_json_at(undo, "status.volumes")); i++) {
        const json_t *entry = json_array_get(dc_json_at(undo, "status.volumes"), i);
        const json_t *volume = sim_get(DC_KUBE_PV, NULL, dc_json_str(entry, "volumeName"));

        if (volume &&
            (dc_json_text_is(volume, "spec.claimRef.uid", dc_json_str(entry, "claimUID")) ||
             dc_json_text_is(volume, "spec.claimRef.name", dc_json_str(entry, "copyName"))))
            sim_expect_content(sim_get_handle(volume), NULL);
    }
}

void sim_follow_user_data(const struct sim_change *change)
{
    const bool by_controller = strcmp(change->by, "controller") == 0;

    if (by_controller && is_deletion(change))
        check_retention(change->kind, change->before);
    if (by_controller &&
        (change->kind == DC_KUBE_WORKLOADSNAPSHOT || change->kind == DC_KUBE_WORKLOADRESTORE))
        check_success(change);
    if (change->kind == DC_KUBE_WORKLOADSNAPSHOT && is_deletion(change) &&
        dc_json_at(change->before, "spec.undo"))
        follow_undo_snapshot(change->before, by_controller);
    if (change->kind == DC_KUBE_PVC)
        follow_claim(change);
    else if (change->kind == DC_KUBE_PV && change->before)
        follow_volume(change);
}

void sim_check_user_data(void)
{
    const char *handle;
    json_t *record;

    json_object_foreach (owned, handle, record) {
        const char *expected = dc_json_text_or_empty(record, "content"),
                   *content = sim_content_at(handle);

        sim_require(!expected[0] || (content && strcmp(content, expected) == 0),
                    "data lost: PVC %s had '%s' in %s, which now has '%s'",
                    dc_json_str(record, "name"), expected, handle,
                    content ? content : "(deleted storage)");
    }
}

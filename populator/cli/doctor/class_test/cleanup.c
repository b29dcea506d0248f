// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/cleanup.c - deletes the objects of a StorageClass test, and checks for
 * leftovers.
 */
#include <stdio.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "base/text/json.h"
#include "cli/doctor/class_test/class_test.h"
#include "kube/object.h"

/* csi-provisioner makes this many attempts in about 15 seconds. */
#define DELETION_TRIES 5

static int delete_object(struct class_test *p, enum dc_kube_kind kind, const char *ns,
                         const char *name, struct dc_err *err)
{
    const struct dc_kube_request request = {.verb = DC_KUBE_DELETE,
                                            .ref = {kind, ns, name, NULL}};
    dc_autojson json_t *body = NULL;
    const enum dc_kube_answer answer = cli_send_request(p->session, &request, &body, err);

    if (answer == DC_KUBE_NOT_FOUND)
        dc_err_clear(err);
    return answer == DC_KUBE_DONE || answer == DC_KUBE_NOT_FOUND ? 0 : -1;
}

static bool is_test_object_name(const struct class_test *p, const char *role, const char *name)
{
    char prefix[CLASS_TEST_NAME_SIZE];

    class_test_make_name(p, role, prefix);
    return name && strncmp(name, prefix, strlen(prefix)) == 0;
}

/* The kinds of objects that a test could leave behind. */
static const struct leftover_kind {
    enum dc_kube_kind kind;
    /*
     * JSON paths of the owning PVC's or snapshot's name (NULL to use Decant's label), and of
     * the deletion policy (NULL if there is none).
     */
    const char *owner, *policy;
} leftover_kinds[] = {
    {DC_KUBE_PVC, NULL, NULL},
    {DC_KUBE_POD, NULL, NULL},
    {DC_KUBE_PV, "spec.claimRef.name", "spec.persistentVolumeReclaimPolicy"},
    {DC_KUBE_SNAPSHOTCONTENT, "spec.volumeSnapshotRef.name", "spec.deletionPolicy"},
};

/*
 * Return false and set `err` if an object of this kind should have been deleted but still
 * exists. Objects with the policy Retain are added to p->retained.
 */
static bool are_objects_deleted(struct class_test *p, const struct leftover_kind *t,
                                const char *role, struct dc_err *err)
{
    const struct dc_kube_request list = {
        .ref = {t->kind, t->owner ? NULL : p->volumes_ns, NULL, NULL}};
    dc_autojson json_t *objects = NULL;
    const enum dc_kube_answer answer = cli_list(p->session, &list, &objects, err);
    const char *kind = dc_kube_resource(t->kind)->kind;
    const json_t *object;
    size_t i;

    if (answer != DC_KUBE_DONE && answer != DC_KUBE_NOT_FOUND)
        return false;
    dc_err_clear(err);
    json_array_foreach (objects, i, object) {
        if (!(p->discarded && dc_json_is_same_object(object, p->discarded)) &&
            !is_test_object_name(p, role,
                                 t->owner ? dc_json_str(object, t->owner)
                                          : dc_json_label(object, DC_LABEL_CLAIM_NAME)))
            continue;
        if (!t->policy || !dc_json_text_is(object, t->policy, "Retain")) {
            (void)dc_fail(err, DC_BUSY, 0, "%s %s is still there", kind, dc_name(object));
            return false;
        }
        (void)json_array_append_new(p->retained, json_sprintf("%s/%s", kind, dc_name(object)));
    }
    return true;
}

/* Whether the test took the VolumeSnapshot, or Decant did for one of its clones or exports. */
static bool is_test_snapshot(const struct class_test *p, const json_t *snapshot)
{
    const char *origin = dc_json_annotation(snapshot, DC_ANNOTATION_ORIGIN);
    const json_t *entry;
    size_t i;

    json_array_foreach (p->created, i, entry) {
        const char *uid = json_string_value(json_array_get(entry, 2));

        if (origin && uid && strcmp(origin, uid) == 0)
            return true;
    }
    return is_test_object_name(p, "",
                               dc_json_str(snapshot, "spec.source.persistentVolumeClaimName"));
}

/* A finalizer can keep a VolumeSnapshot whose content is retained, deleted or never created. */
static bool are_snapshots_deleted(struct class_test *p, const char *ns, struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {DC_KUBE_SNAPSHOT, ns, NULL, NULL}};
    dc_autojson json_t *snapshots = NULL;
    const enum dc_kube_answer answer = cli_list(p->session, &list, &snapshots, err);
    const json_t *snapshot;
    size_t i;

    if (answer != DC_KUBE_DONE && answer != DC_KUBE_NOT_FOUND)
        return false;
    dc_err_clear(err);
    json_array_foreach (snapshots, i, snapshot)
        if (is_test_snapshot(p, snapshot)) {
            (void)dc_fail(err, DC_BUSY, 0, "VolumeSnapshot %s/%s is still there", ns,
                          dc_name(snapshot));
            return false;
        }
    return true;
}

static int set_reclaim_policy(struct class_test *p, const json_t *volume, const char *policy,
                              struct dc_err *err)
{
    dc_autojson json_t *patched = NULL;
    dc_autojson json_t *patch = json_pack("{s{ss} s{ss}}", "metadata", "uid", dc_uid(volume),
                                          "spec", "persistentVolumeReclaimPolicy", policy);
    const struct dc_kube_request request = {
        .verb = DC_KUBE_MERGE_PATCH, .ref = dc_ref_of(DC_KUBE_PV, volume), .body = patch};

    if (!dc_json_text_is(volume, "spec.persistentVolumeReclaimPolicy", policy) &&
        cli_send_request(p->session, &request, &patched, err) == DC_KUBE_NOT_FOUND)
        dc_err_clear(err);
    return err->kind == DC_OK ? 0 : -1;
}

static enum dc_storage get_measured_storage(const struct class_test *p)
{
    if (p->shares_storage)
        return DC_STORAGE_SHARED;
    return p->is_private ? DC_STORAGE_PRIVATE : DC_STORAGE_UNKNOWN;
}

/*
 * Whether the PV belongs to the test. The PV of the discarded attempt counts only in the final
 * cleanup, and only if it was found to share no storage with the next attempt.
 */
static bool is_test_volume(const struct class_test *p, const char *role, const json_t *volume)
{
    if (!role[0] && p->attempts_are_separate && dc_json_is_same_object(volume, p->discarded))
        return true;
    return dc_json_text_is(volume, "spec.claimRef.namespace", p->ns) &&
           is_test_object_name(p, role, dc_json_str(volume, "spec.claimRef.name"));
}

static int set_reclaim_policies(struct class_test *p, const char *role, struct dc_err *err)
{
    const struct dc_kube_request list = {.ref.kind = DC_KUBE_PV};
    dc_autojson json_t *volumes = NULL;
    const json_t *volume;
    size_t i;

    if (cli_list(p->session, &list, &volumes, err) != DC_KUBE_DONE)
        return -1;
    json_array_foreach (volumes, i, volume) {
        if (!is_test_volume(p, role, volume))
            continue;
        const bool deletes =
            class_test_may_delete(volume, p->class, p->csi_drivers, get_measured_storage(p));

        if (set_reclaim_policy(p, volume, deletes ? "Delete" : "Retain", err) != 0)
            return -1;
    }
    return 0;
}

/* Fail if the driver refuses to delete the PV, as some do while it has snapshots. */
static int check_deletion_events(struct class_test *p, const char *volume, struct dc_err *err)
{
    dc_autofree char *fields =
        dc_xasprintf("involvedObject.name=%s,reason=VolumeFailedDelete", volume);
    const struct dc_kube_request list = {.ref = {DC_KUBE_EVENT, "default", NULL, NULL},
                                         .field_selector = fields};
    dc_autojson json_t *events = NULL;
    const json_t *event;
    size_t i;

    (void)cli_list(p->session, &list, &events, &(struct dc_err){0});
    json_array_foreach (events, i, event) {
        const char *message = dc_json_text_or_empty(event, "message");

        /* Not our text: drivers use various gRPC codes for this. */
        if (strcasestr(message, "snapshot") && !class_test_is_transient_error(message) &&
            dc_json_int(event, "count") >= DELETION_TRIES)
            return dc_fail(err, DC_UNSUPPORTED, 0, "%s", message);
    }
    return 0;
}

static int poll_volume_deletion(struct class_test *p, const char *name, struct dc_err *err)
{
    dc_autojson json_t *volume = NULL;

    if (class_test_get_object(p, DC_KUBE_PV, NULL, name, &volume, err) != 0)
        return err->kind == DC_NOT_FOUND;
    if (check_deletion_events(p, name, err) != 0)
        return -1;
    (void)dc_fail(err, DC_BUSY, 0, "PV %s is still there", name);
    return 0;
}

int class_test_delete_pvc(struct class_test *p, const char *role, struct dc_err *err)
{
    dc_autojson json_t *claim = NULL;
    char name[CLASS_TEST_NAME_SIZE];

    if (class_test_get_object(p, DC_KUBE_PVC, p->ns, class_test_make_name(p, role, name),
                              &claim, err) != 0 &&
        err->kind != DC_NOT_FOUND)
        return -1;
    dc_err_clear(err);
    if (set_reclaim_policies(p, role, err) != 0 ||
        delete_object(p, DC_KUBE_PVC, p->ns, name, err) != 0)
        return -1;
    const char *volume = dc_json_str(claim, "spec.volumeName");

    return volume ? class_test_await(p, poll_volume_deletion, volume, err) : 0;
}

/*
 * VolumeAttachments need no separate check, because a provisioner never deletes an attached
 * volume.
 */
static int poll_leftovers(struct class_test *p, const char *role, struct dc_err *err)
{
    (void)json_array_clear(p->retained);
    /* A PV can appear after its PVC was deleted. */
    if (set_reclaim_policies(p, role, err) != 0)
        return 0;
    for (size_t i = 0; i < DC_LEN(leftover_kinds); i++)
        if (!are_objects_deleted(p, &leftover_kinds[i], role, err))
            return 0;
    return are_snapshots_deleted(p, p->ns, err) && are_snapshots_deleted(p, p->volumes_ns, err);
}

static int delete_created(struct class_test *p, bool namespaced, struct dc_err *err)
{
    for (size_t i = json_array_size(p->created); i-- > 0;) {
        const json_t *entry = json_array_get(p->created, i);
        const enum dc_kube_kind kind =
            (enum dc_kube_kind)json_integer_value(json_array_get(entry, 0));

        if (dc_kube_resource(kind)->namespaced == namespaced &&
            delete_object(p, kind, namespaced ? p->ns : NULL, dc_name(json_array_get(entry, 1)),
                          err) != 0)
            return -1;
    }
    return 0;
}

/*
 * Delete the StorageClasses and the namespace last, because provisioners need their Secrets to
 * delete a volume.
 */
int class_test_clean_up(struct class_test *p, struct dc_err *err)
{
    struct dc_err later = {0};

    if (set_reclaim_policies(p, "", err) != 0 || delete_created(p, true, err) != 0)
        return dc_wrap(err, "the objects %s-* stay, most in namespace %s", p->id, p->ns);
    const int rc = class_test_await(p, poll_leftovers, "", err);

    (void)snprintf(
        p->success_message, sizeof p->success_message,
        "no volume, snapshot, temporary PVC or worker pod is left%s",
        json_array_size(p->retained) > 0 ? " except those with the reclaim policy Retain" : "");
    return delete_created(p, false, rc == 0 ? err : &later) == 0 ? rc : -1;
}

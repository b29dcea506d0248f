// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/duplicate_pv.c - checks that a volume survives the deletion of a second
 * PV for its storage. A driver may react later, so passing does not show that this is safe.
 */
#include "base/text/json.h"
#include "cli/doctor/class_test/class_test.h"
#include "kube/object.h"
#include "runtime/storage/traits.h"

#define ROLE "duplicated"
/* How long the driver gets to react to the deletion. */
#define REACTION_MS 5000

/* A volume that the driver has unregistered fails only when it is attached again. */
static int poll_detach(struct class_test *p, const char *volume, struct dc_err *err)
{
    const struct dc_kube_request list = {.ref.kind = DC_KUBE_VOLUMEATTACHMENT};
    dc_autojson json_t *attachments = NULL;

    if (cli_list(p->session, &list, &attachments, err) != DC_KUBE_DONE)
        return -1;
    if (!dc_json_find(attachments, "spec.source.persistentVolumeName", volume))
        return 1;
    (void)dc_fail(err, DC_BUSY, 0, "PV %s is still attached", volume);
    return 0;
}

/* The PV references a PVC that does not exist, so it becomes Released, as after a copy. */
static json_t *make_duplicate(const struct class_test *p, const json_t *original)
{
    dc_autojson json_t *spec = json_deep_copy(json_object_get(original, "spec"));

    if (json_object_update_new(spec, json_pack("{ss ss s{ss ss ss}}",
                                               "persistentVolumeReclaimPolicy", "Retain",
                                               "storageClassName", "", "claimRef", "namespace",
                                               p->ns, "name", "deleted", "uid", p->id)) != 0)
        return NULL;
    return json_pack("{sO}", "spec", spec);
}

/* Deletes the duplicate once it is Released, and waits until it is gone. */
static int poll_removal(struct class_test *p, const char *role, struct dc_err *err)
{
    char name[CLASS_TEST_NAME_SIZE];
    const struct dc_kube_request deletion = {
        .verb = DC_KUBE_DELETE,
        .ref = {DC_KUBE_PV, NULL, class_test_make_name(p, role, name), NULL}};
    dc_autojson json_t *volume = NULL, *deleted = NULL;

    if (class_test_get_object(p, DC_KUBE_PV, NULL, name, &volume, err) != 0)
        return err->kind == DC_NOT_FOUND;
    if (dc_json_text_is(volume, "status.phase", "Released"))
        (void)cli_send_request(p->session, &deletion, &deleted, err);
    return 0;
}

static int create_and_delete_duplicate(struct class_test *p, struct dc_err *err)
{
    dc_autojson json_t *original = NULL;

    if (class_test_get_pv(p, ROLE, &original, err) != 0 ||
        class_test_await(p, poll_detach, dc_name(original), err) != 0 ||
        class_test_create_object(p, DC_KUBE_PV, ROLE, make_duplicate(p, original), err) != 0 ||
        class_test_await(p, poll_removal, ROLE, err) != 0)
        return -1;
    return cli_pause(p->session, REACTION_MS, err);
}

/* A timeout counts only if the volume is its cause, which is then copied to `err`. */
static bool is_volume_harmed(struct class_test *p, struct dc_err *err)
{
    return err->kind == DC_CORRUPT ||
           (err->kind == DC_TIMEOUT &&
            (class_test_find_event(p, ROLE, "FailedAttachVolume", err) ||
             class_test_find_event(p, ROLE, "FailedMount", err)));
}

int class_test_check_duplicate(struct class_test *p, struct dc_err *err)
{
    if (dc_class_traits(p->class, p->csi_drivers).safe_duplicates == DC_TRAIT_NO)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "Decant creates no duplicate PVs on this storage");
    if (class_test_create_pvc(p, &(struct class_test_pvc){.role = ROLE}, err) != 0 ||
        class_test_run_pod(p, ROLE, "write-tree", err) != 0 ||
        create_and_delete_duplicate(p, err) != 0)
        return -1;
    if (class_test_run_pod(p, ROLE, "check-tree", err) == 0)
        return pass_with(
            p, "a volume was still readable %d s after a duplicate of its PV was deleted",
            REACTION_MS / 1000);
    if (!is_volume_harmed(p, err))
        return -1;
    class_test_conclude(p, DC_ANNOTATION_SAFE_DUPLICATES, "false",
                        "otherwise clones, exports and moves can destroy their source");
    err->kind = DC_CORRUPT;
    return dc_wrap(err, "the volume is unreadable after a duplicate of its PV was deleted");
}

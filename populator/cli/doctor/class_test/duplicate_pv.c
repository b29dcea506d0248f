// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/duplicate_pv.c - reads a volume through a duplicate PV, as a worker pod
 * does, and checks that the volume survives the deletion of that PV.
 */
#include "base/text/json.h"
#include "cli/doctor/class_test/class_test.h"
#include "kube/object.h"
#include "runtime/storage/traits.h"

/* The role of the original PVC, and of the duplicate PV. */
#define ROLE "duplicated"
/* The role of the duplicate's PVC. */
#define READER_ROLE "second"
/* How long the driver gets to react to the deletion. */
#define REACTION_MS 10000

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

static json_t *make_duplicate(const struct class_test *p, const json_t *original)
{
    dc_autojson json_t *spec = json_deep_copy(json_object_get(original, "spec"));
    char claim[CLASS_TEST_NAME_SIZE];

    if (json_object_update_new(
            spec, json_pack("{ss ss s{ss ss}}", "persistentVolumeReclaimPolicy", "Retain",
                            "storageClassName", "", "claimRef", "namespace", p->ns, "name",
                            class_test_make_name(p, READER_ROLE, claim))) != 0)
        return NULL;
    return json_pack("{sO}", "spec", spec);
}

static json_t *make_reader_pvc(const json_t *original, const char *duplicate)
{
    return json_pack("{s{ss ss sO s{sO}}}", "spec", "storageClassName", "", "volumeName",
                     duplicate, "accessModes", dc_json_at(original, "spec.accessModes"),
                     "resources", "requests", dc_json_at(original, "spec.capacity"));
}

static int delete_reader_pvc(struct class_test *p, struct dc_err *err)
{
    char name[CLASS_TEST_NAME_SIZE];
    const struct dc_kube_request deletion = {
        .verb = DC_KUBE_DELETE,
        .ref = {DC_KUBE_PVC, p->ns, class_test_make_name(p, READER_ROLE, name), NULL}};
    dc_autojson json_t *deleted = NULL;

    return cli_send_request(p->session, &deletion, &deleted, err) == DC_KUBE_DONE ? 0 : -1;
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

static int use_and_delete_duplicate(struct class_test *p, struct dc_err *err)
{
    dc_autojson json_t *original = NULL;
    char duplicate[CLASS_TEST_NAME_SIZE];

    (void)class_test_make_name(p, ROLE, duplicate);
    if (class_test_get_pv(p, ROLE, &original, err) != 0 ||
        class_test_await(p, poll_detach, dc_name(original), err) != 0 ||
        class_test_create_object(p, DC_KUBE_PV, ROLE, make_duplicate(p, original), err) != 0 ||
        class_test_create_object(p, DC_KUBE_PVC, READER_ROLE,
                                 make_reader_pvc(original, duplicate), err) != 0 ||
        class_test_run_pod(p, READER_ROLE, "check-tree", err) != 0 ||
        delete_reader_pvc(p, err) != 0 ||
        class_test_await(p, poll_detach, duplicate, err) != 0 ||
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

static enum class_test_result try_duplicate(struct class_test *p, struct dc_err *err)
{
    if (class_test_create_pvc(p, &(struct class_test_pvc){.role = ROLE}, err) != 0 ||
        class_test_run_pod(p, ROLE, "write-tree", err) != 0)
        return CLASS_TEST_UNDECIDED;
    if (use_and_delete_duplicate(p, err) != 0) {
        (void)dc_wrap(err, "read through a duplicate PV");
        return err->kind == DC_CORRUPT ? CLASS_TEST_UNSAFE : CLASS_TEST_UNDECIDED;
    }
    if (class_test_run_pod(p, ROLE, "check-tree", err) == 0)
        return CLASS_TEST_SAFE;
    if (!is_volume_harmed(p, err))
        return CLASS_TEST_UNDECIDED;
    err->kind = DC_CORRUPT;
    (void)dc_wrap(err, "the volume is unreadable after a duplicate of its PV was deleted");
    return CLASS_TEST_UNSAFE;
}

int class_test_check_duplicate(struct class_test *p, struct dc_err *err)
{
    const enum dc_trait known = dc_class_traits(p->class, p->csi_drivers).safe_duplicates;

    if (known == DC_TRAIT_NO)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "Decant creates no duplicate PVs on this storage");
    const enum class_test_result result = try_duplicate(p, err);

    class_test_conclude_safety(
        p, DC_ANNOTATION_SAFE_DUPLICATES, known, result,
        result == CLASS_TEST_SAFE
            ? "volumes are then read without a snapshot or a reader pod"
            : "otherwise clones, exports and moves can destroy their source");
    if (result != CLASS_TEST_SAFE)
        return -1;
    return pass_with(p,
                     "a volume was read through a duplicate of its PV, and was intact %d s "
                     "after that was deleted",
                     REACTION_MS / 1000);
}

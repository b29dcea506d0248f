// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/second_attempt.c - provokes a second attempt to populate a PVC, and
 * compares the PVs.
 */
#include <string.h>

#include "base/text/json.h"
#include "cli/doctor/class_test/class_test.h"
#include "kube/object.h"

#define WRONG_CHECKSUM "sha256:0000000000000000000000000000000000000000000000000000000000000000"

static int find_first_volume(struct class_test *p, const char *role, struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {DC_KUBE_PVC, p->volumes_ns, NULL, NULL}};
    dc_autojson json_t *claims = NULL;
    char name[CLASS_TEST_NAME_SIZE];
    const json_t *claim;
    size_t i;

    if (cli_list(p->session, &list, &claims, err) != DC_KUBE_DONE)
        return -1;
    json_array_foreach (claims, i, claim) {
        const char *owner = dc_json_label(claim, DC_LABEL_CLAIM_NAME);
        const char *volume = dc_json_str(claim, "spec.volumeName");

        if (owner && volume && strcmp(owner, class_test_make_name(p, role, name)) == 0)
            return class_test_get_object(p, DC_KUBE_PV, NULL, volume, &p->discarded, err);
    }
    return dc_fail(err, DC_PRECONDITION, 0, "the first attempt has no PV");
}

static int remove_checksum(struct class_test *p, const char *role, struct dc_err *err)
{
    dc_autojson json_t *patch = json_pack("{s{sn}}", "spec", "checksum"), *patched = NULL;
    char name[CLASS_TEST_NAME_SIZE];
    const struct dc_kube_request request = {
        .verb = DC_KUBE_MERGE_PATCH,
        .ref = {DC_KUBE_UPLOAD, p->ns, class_test_make_name(p, role, name), NULL},
        .body = patch};

    return cli_send_request(p->session, &request, &patched, err) == DC_KUBE_DONE ? 0 : -1;
}

static int check_discarded(struct class_test *p, const char *role, struct dc_err *err)
{
    dc_autojson json_t *volume = NULL;

    (void)role;
    if (class_test_get_object(p, DC_KUBE_PV, NULL, dc_name(p->discarded), &volume, err) != 0)
        return err->kind == DC_NOT_FOUND;
    return dc_json_text_is(volume, "status.phase", "Released") &&
           dc_json_text_is(volume, "spec.persistentVolumeReclaimPolicy", "Retain");
}

int class_test_discard_first_attempt(struct class_test *p, const char *role, struct dc_err *err)
{
    if (class_test_create_object(p, DC_KUBE_UPLOAD, role,
                                 json_pack("{s{ss}}", "spec", "checksum", WRONG_CHECKSUM),
                                 err) != 0 ||
        class_test_create_pvc(p, &(struct class_test_pvc){.role = role, .source = "Upload"},
                              err) != 0)
        return -1;
    if (class_test_upload(p, role, "disk.img", err) == 0)
        return dc_fail(err, DC_CORRUPT, 0, "an upload with a wrong checksum was accepted");
    if (err->kind != DC_CORRUPT)
        return -1;
    dc_err_clear(err);
    if (find_first_volume(p, role, err) != 0 || remove_checksum(p, role, err) != 0)
        return -1;
    return class_test_await(p, check_discarded, role, err);
}

int class_test_compare_attempts(struct class_test *p, const char *role, struct dc_err *err)
{
    static const char *const locations[] = {"spec.csi.volumeHandle", "spec.hostPath.path",
                                            "spec.local.path", "spec.nfs.path"};
    dc_autojson json_t *volume = NULL;

    if (class_test_get_pv(p, role, &volume, err) != 0)
        return -1;
    for (size_t i = 0; i < DC_LEN(locations); i++) {
        const char *location = dc_json_str(volume, locations[i]);

        if (location && dc_json_text_is(p->discarded, locations[i], location))
            return dc_fail(err, DC_CORRUPT, 0,
                           "both attempts used %s, so deleting the first PV can delete the "
                           "data of the second. Put the name of the PV into that path",
                           location);
    }
    return 0;
}

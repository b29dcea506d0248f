// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/changed_blocks.c - tests changed block tracking. A pod changes a Block
 * volume between two snapshots, and the driver has to report every one of these changes.
 */
#include <inttypes.h>

#include "base/volume/test_changes.h"
#include "cli/doctor/class_test/class_test.h"
#include "kube/object.h"
#include "shared/snapshot_metadata/delta_report.h"

#define VOLUME "tracked"
#define BASE   "tracked-base"
#define TARGET "tracked-target"

static int require_service(struct class_test *p, struct dc_err *err)
{
    const enum dc_kube_kind versions[] = {DC_KUBE_METADATASERVICE,
                                          DC_KUBE_METADATASERVICE_ALPHA};

    for (size_t i = 0; i < DC_LEN(versions); i++) {
        dc_autojson json_t *service = NULL;

        if (cli_get_optional(p->session, versions[i],
                             dc_json_text_or_empty(p->class, "provisioner"), &service,
                             err) != 0)
            return -1;
        if (service)
            return 0;
    }
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the driver has no SnapshotMetadataService, so backups read whole disks");
}

static int change_between_snapshots(struct class_test *p, uint64_t *ret_volume_bytes,
                                    struct dc_err *err)
{
    const struct class_test_pvc claim = {.role = VOLUME, .block = true};

    if (class_test_create_pvc(p, &claim, err) != 0 ||
        class_test_run_pod(p, VOLUME, "prepare-changes", err) != 0 ||
        class_test_take_snapshot(p, BASE, VOLUME, err) != 0 ||
        class_test_run_pod(p, VOLUME, "apply-changes", err) != 0)
        return -1;
    if (!dc_parse_u64(p->success_message, ret_volume_bytes) ||
        *ret_volume_bytes < DC_TEST_CHANGES_MIN_BYTES)
        return dc_fail(err, DC_DEVICE, 0, "the test pod has not reported the volume's size");
    return class_test_take_snapshot(p, TARGET, VOLUME, err);
}

static int poll_report(struct class_test *p, const char *role, struct dc_err *err)
{
    dc_autojson json_t *snapshot = NULL;
    char name[CLASS_TEST_NAME_SIZE];

    if (class_test_get_object(p, DC_KUBE_SNAPSHOT, p->ns, class_test_make_name(p, role, name),
                              &snapshot, err) != 0)
        return 0;
    const char *report = dc_json_annotation(snapshot, DC_ANNOTATION_CHANGES);

    if (report)
        return dc_delta_report_parse(report, &p->changed_ranges, err) == 0 ? 1 : -1;
    (void)dc_fail(err, DC_BUSY, 0, "the controller has not reported the changed blocks");
    return 0;
}

static int request_report(struct class_test *p, struct dc_err *err)
{
    char base[CLASS_TEST_NAME_SIZE], target[CLASS_TEST_NAME_SIZE];
    dc_autojson json_t *patched = NULL;
    dc_autojson json_t *patch =
        json_pack("{s{s{ss}}}", "metadata", "annotations", DC_ANNOTATION_CHANGES_SINCE,
                  class_test_make_name(p, BASE, base));
    const struct dc_kube_request request = {
        .verb = DC_KUBE_MERGE_PATCH,
        .ref = {DC_KUBE_SNAPSHOT, p->ns, class_test_make_name(p, TARGET, target), NULL},
        .body = patch};

    return cli_send_request(p->session, &request, &patched, err) == DC_KUBE_DONE
               ? class_test_await(p, poll_report, TARGET, err)
               : -1;
}

int class_test_check_changed_blocks(struct class_test *p, struct dc_err *err)
{
    const enum dc_trait known =
        dc_class_traits(p->class, p->csi_drivers).changed_block_tracking;
    uint64_t volume_bytes = 0;

    if (known == DC_TRAIT_NO)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the storage has changed-block-tracking: false");
    if (p->lacks_block || p->lacks_snapshots)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the class has no snapshots of Block volumes");
    if (class_test_require_exports(p, err) != 0 || require_service(p, err) != 0 ||
        change_between_snapshots(p, &volume_bytes, err) != 0 || request_report(p, err) != 0)
        return -1;
    dc_autojson json_t *ranges = dc_steal(p->changed_ranges);
    struct dc_test_change missed;
    const enum class_test_result result =
        class_test_judge_changes(ranges, volume_bytes, &missed);

    class_test_conclude_safety(p, DC_ANNOTATION_CHANGED_BLOCK_TRACKING, known, result,
                               result == CLASS_TEST_SAFE
                                   ? "backups of Block volumes then read only what has changed"
                                   : "otherwise backups can miss changes");
    if (result != CLASS_TEST_SAFE)
        return dc_fail(err, DC_CORRUPT, 0, "the driver does not report %s at offset %" PRIu64,
                       missed.name, missed.offset);
    return pass_with(p, "the driver reports all %d changes, within %" PRIu64 "%% of the volume",
                     DC_TEST_CHANGES,
                     (dc_delta_report_count(ranges, 0, volume_bytes) * 100 - 1) / volume_bytes +
                         1);
}

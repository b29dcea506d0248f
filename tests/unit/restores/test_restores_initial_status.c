// SPDX-License-Identifier: Apache-2.0
/* test_restores_initial_status.c - what a new restore is to do, and what is refused. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "restores/objects.h"
#include "restores/restores.h"
#include "runtime/names.h"

#define VOLUME(claim)                                                                  \
    "{\"claimName\":\"" claim "\",\"volumeSnapshotName\":\"vs-" claim "\",\"claim\":{" \
    "\"spec\":{\"storageClassName\":\"old\"}}}"
#define SNAPSHOT(source, volumes, workload) \
    "{\"spec\":{\"source\":{" source        \
    "}},\"status\":{\"readyToUse\":true,\"volumes\":[" volumes "]" workload "}}"
#define SET "\"kind\":\"StatefulSet\",\"name\":\"db\""
#define OF_SET                                                                             \
    SNAPSHOT(                                                                              \
        SET, VOLUME("data-db-0") "," VOLUME("logs"),                                       \
        ",\"workload\":{\"metadata\":{\"name\":\"db\"},\"spec\":{\"replicas\":3,"          \
        "\"volumeClaimTemplates\":[{\"metadata\":{\"name\":\"data\"}}],\"template\":{"     \
        "\"spec\":{\"volumes\":[{\"name\":\"l\",\"persistentVolumeClaim\":{\"claimName\":" \
        "\"logs\"}}]}}}}")
#define OF_CLAIMS                                                  \
    SNAPSHOT("\"kind\":\"PersistentVolumeClaim\",\"selector\":{}", \
             VOLUME("a") "," VOLUME("b"), "")
#define WITH_LOST_B                                                                          \
    "{\"status\":{\"conditions\":[{\"type\":\"Ready\",\"reason\":\"SourceVolumeDeleted\"}]," \
    "\"volumes\":[" VOLUME("a") ",{\"claimName\":\"b\",\"deletedWithVolume\":true,"          \
                                "\"volumeSnapshotName\":\"vs-b\",\"claim\":{\"spec\":{}}}]}}"
#define RUNS        "{\"spec\":{\"replicas\":2}}"
#define STOPPED     "{\"spec\":{\"replicas\":0}}"
#define CLAIM(name) "[{\"metadata\":{\"name\":\"" name "\"},\"spec\":{}}]"
#define POD                                                                   \
    "[{\"metadata\":{\"name\":\"p\"},\"spec\":{\"volumes\":[{\"name\":\"v\"," \
    "\"persistentVolumeClaim\":{\"claimName\":\"a\"}}]},\"status\":{\"phase\":\"Running\"}}]"

static json_t *parse(const char *text)
{
    struct dc_err err = {0};
    json_t *j = NULL;

    if (text)
        assert_int_equal(dc_json_parse(text, strlen(text), &j, &err), 0);
    return j;
}

struct row {
    const char *name;
    const char *target, *more, *snapshot, *workload, *claims, *pods, *other;
    const char *expected; /* The names of the PVCs, or the reason of a refusal. */
};

static json_t *begin(const struct row *r, struct dc_ws_refusal *refusal)
{
    dc_autojson json_t *restore =
        json_pack("{s{ss} s{so ss}}", "metadata", "uid", "u", "spec", "target",
                  parse(r->target), "snapshotName", "monday");
    dc_autojson json_t *more = parse(r->more), *snapshot = parse(r->snapshot);
    dc_autojson json_t *workload = parse(r->workload), *pods = parse(r->pods ? r->pods : "[]");
    dc_autojson json_t *claims = parse(r->claims ? r->claims : "[]");
    dc_autojson json_t *others = parse(r->other);
    const struct dc_wr_findings f = {.snapshot = snapshot,
                                     .workload = workload,
                                     .claims = claims,
                                     .pods = pods,
                                     .restores = others};

    if (more)
        assert_int_equal(json_object_update(json_object_get(restore, "spec"), more), 0);
    return dc_wr_build_initial_status(restore, &f, "2026-01-31T12:00:00Z", refusal);
}

TEST(each_target_gets_its_pvc_names_or_a_refusal)
{
#define COPY       "{\"kind\":\"StatefulSet\",\"name\":\"copy\"}"
#define PVC(name)  "{\"kind\":\"PersistentVolumeClaim\",\"name\":\"" name "\"}"
#define ALL_CLAIMS "\"kind\":\"PersistentVolumeClaim\""
#define AT_WORK    "\"phase\":\"InProgress\""
#define FAILED     "\"phase\":\"Failed\""
#define OTHER(target, status, claim)                                                        \
    "[{\"metadata\":{\"uid\":\"o\"},\"spec\":{\"target\":{" target "}},\"status\":{" status \
    ",\"volumes\":[{\"claimName\":\"" claim "\"}]}}]"
    static const struct row rows[] = {
        {"a stopped StatefulSet", "{" SET "}", NULL, OF_SET, STOPPED, CLAIM("data-db-0"), NULL,
         NULL, "data-db-0 logs "},
        {"a deleted StatefulSet", "{" SET "}", NULL, OF_SET, NULL, NULL, NULL, NULL,
         "data-db-0 logs "},
        {"a running StatefulSet that may be stopped", "{" SET "}",
         "{\"targetReadinessPolicy\":\"StopTarget\"}", OF_SET, RUNS, NULL, NULL, NULL,
         "data-db-0 logs "},
        {"a new name", COPY, NULL, OF_SET, NULL, NULL, NULL, NULL, "data-copy-0 copy-logs "},
        {"one PVC of several", PVC("a"), NULL, OF_CLAIMS, NULL, CLAIM("a"), NULL, NULL, "a "},
        {"all PVCs", "{\"kind\":\"PersistentVolumeClaim\"}", NULL, OF_CLAIMS, NULL, NULL, NULL,
         NULL, "a b "},
        {"the only PVC under a new name", PVC("new"), NULL, SNAPSHOT(SET, VOLUME("a"), ""),
         NULL, NULL, NULL, NULL, "new "},
        {"another restore has failed", "{" SET "}", NULL, OF_SET, STOPPED, NULL, NULL,
         OTHER(SET, FAILED, "logs"), "data-db-0 logs "},
        {"another restore uses other PVCs", "{" ALL_CLAIMS "}", NULL, OF_CLAIMS, NULL, NULL,
         NULL, OTHER(ALL_CLAIMS, AT_WORK, "c"), "a b "},
        {"another PVC's snapshot is lost", PVC("a"), NULL, WITH_LOST_B, NULL, NULL, NULL, NULL,
         "a "},
        /* Refused. */
        {"the snapshot was deleted with its volume", "{" ALL_CLAIMS "}", NULL, WITH_LOST_B,
         NULL, NULL, NULL, NULL, "SnapshotNotReady"},
        {"no snapshot", "{" SET "}", NULL, NULL, NULL, NULL, NULL, NULL, "SnapshotNotFound"},
        {"the snapshot is not ready", "{" SET "}", NULL, "{\"status\":{}}", NULL, NULL, NULL,
         NULL, "SnapshotNotReady"},
        {"another kind", "{\"kind\":\"Deployment\",\"name\":\"db\"}", NULL, OF_SET, NULL, NULL,
         NULL, NULL, "WrongKind"},
        {"a running StatefulSet", "{" SET "}", NULL, OF_SET, RUNS, NULL, NULL, NULL,
         "TargetRuns"},
        {"the new name is taken", COPY, NULL, OF_SET, STOPPED, NULL, NULL, NULL,
         "TargetExists"},
        {"a new PVC name is taken", COPY, NULL, OF_SET, NULL, CLAIM("data-copy-0"), NULL, NULL,
         "ClaimExists"},
        {"another restore has the same target", "{" SET "}", NULL, OF_SET, STOPPED, NULL, NULL,
         OTHER(SET, AT_WORK, "z"), "RestoreInProgress"},
        {"the same target with an explicit API group", "{" SET "}", NULL, OF_SET, STOPPED, NULL,
         NULL, OTHER("\"apiGroup\":\"apps\"," SET, AT_WORK, "z"), "RestoreInProgress"},
        {"another restore uses one of the PVCs", "{" SET "}", NULL, OF_SET, STOPPED, NULL, NULL,
         OTHER(ALL_CLAIMS, AT_WORK, "logs"), "RestoreInProgress"},
        {"a failed restore still has the target stopped", "{" SET "}", NULL, OF_SET, STOPPED,
         NULL, NULL, OTHER(SET, FAILED ",\"stopped\":true", "logs"), "RestoreInProgress"},
        {"a PVC that the snapshot lacks", PVC("c"), NULL, OF_CLAIMS, NULL, NULL, NULL, NULL,
         "ClaimNotInSnapshot"},
        {"a pod uses the PVC", PVC("a"), NULL, OF_CLAIMS, NULL, CLAIM("a"), POD, NULL,
         "TargetRuns"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autobuf struct dc_buf names = DC_BUF(1024);
        struct dc_ws_refusal refusal;
        dc_autojson json_t *status = begin(&rows[i], &refusal);
        const json_t *volume;
        size_t j;

        print_message("%s\n", rows[i].name);
        json_array_foreach (json_object_get(status, "volumes"), j, volume)
            dc_buf_addf(&names, "%s ", dc_json_text_or_empty(volume, "claimName"));
        assert_string_equal(status ? names.data : refusal.reason, rows[i].expected);
    }
}

/* It gets another name and StorageClass, and does not run. */
TEST(the_workload_definition_is_adapted_to_its_target)
{
    static const struct row row = {
        .target = COPY, .more = "{\"storageClassName\":\"new\"}", .snapshot = OF_SET};
    struct dc_ws_refusal refusal;
    dc_autojson json_t *status = begin(&row, &refusal);
    const json_t *volume = json_array_get(json_object_get(status, "volumes"), 0);
    const json_t *pod_volume =
        json_array_get(dc_json_at(status, "workload.spec.template.spec.volumes"), 0);

    assert_string_equal(dc_json_text_or_empty(volume, "claim.spec.storageClassName"), "new");
    assert_string_equal(dc_json_text_or_empty(volume, "copyName"), "restore-u-0");
    assert_string_equal(dc_json_text_or_empty(status, "workload.metadata.name"), "copy");
    assert_int_equal(dc_json_int(status, "workload.spec.replicas"), 0);
    assert_string_equal(dc_json_text_or_empty(pod_volume, "persistentVolumeClaim.claimName"),
                        "copy-logs");
}

/* Each volume goes to the node of its original, or of another PVC of its pod. */
TEST(new_volumes_are_placed_near_the_pvcs_of_their_pod)
{
    static const struct row row = {
        .target = COPY,
        .snapshot = SNAPSHOT(SET,
                             VOLUME("data-db-0") "," VOLUME("data-db-1") "," VOLUME(
                                 "wal-db-1") "," VOLUME("shared-7"),
                             ",\"workload\":{\"metadata\":{},\"spec\":{"
                             "\"volumeClaimTemplates\":[{\"metadata\":{\"name\":\"data\"}},"
                             "{\"metadata\":{\"name\":\"wal\"}}]}}"),
        .claims = "[{\"metadata\":{\"name\":\"wal-db-1\"},\"status\":{\"phase\":\"Bound\"}}]"};
    static const char *const expected[][2] = {
        {"u/0", NULL}, {"u/1", "wal-db-1"}, {"u/1", "wal-db-1"}, {"u/0", NULL}};
    dc_autojson json_t *restore = parse("{\"metadata\":{\"uid\":\"u\"}}");
    struct dc_ws_refusal refusal;
    dc_autojson json_t *status = begin(&row, &refusal);

    for (size_t i = 0; i < DC_LEN(expected); i++) {
        dc_autojson json_t *copy = dc_wr_build_temporary_pvc(
            restore, json_array_get(json_object_get(status, "volumes"), i));

        assert_string_equal(dc_json_annotation(copy, DC_ANNOTATION_PLACEMENT), expected[i][0]);
        if (expected[i][1])
            assert_string_equal(dc_json_annotation(copy, DC_ANNOTATION_NEAR_CLAIM),
                                expected[i][1]);
        else
            assert_null(dc_json_annotation(copy, DC_ANNOTATION_NEAR_CLAIM));
    }
}

/* Nothing may prune it, populate it, or mistake it for the original VM's state. */
TEST(a_copy_keeps_no_metadata_that_other_controllers_act_on)
{
    static const struct row row = {
        .target = PVC("mine"),
        .snapshot = SNAPSHOT(
            ALL_CLAIMS,
            "{\"claimName\":\"image\",\"claim\":{\"spec\":{},\"metadata\":{\"labels\":{\"app\":"
            "\"db\","
            "\"cdi.kubevirt.io/dataImportCron\":\"debian\",\"populator.cdi.kubevirt.io/"
            "upload-target\":\"true\","
            "\"applyset.kubernetes.io/"
            "part-of\":\"s\",\"persistent-state-for\":\"vm1\"},\"annotations\":{\"note\":\"n\","
            "\"k8s.io/CloneRequest\":\"a/b\",\"cdi.kubevirt.io/"
            "storage.populatedFor\":\"image\"}}}}",
            "")};
    dc_autojson json_t *expected =
        parse("{\"labels\":{\"app\":\"db\"},\"annotations\":{\"note\":\"n\"}}");
    struct dc_ws_refusal refusal;
    dc_autojson json_t *status = begin(&row, &refusal);

    assert_true(json_equal(
        dc_json_at(json_array_get(json_object_get(status, "volumes"), 0), "claim.metadata"),
        expected));
}

#define MACHINE "\"apiGroup\":\"kubevirt.io\",\"kind\":\"VirtualMachine\",\"name\":"
#define RUNNING_MACHINE \
    "{\"kind\":\"VirtualMachine\",\"spec\":{\"runStrategy\":\"%s\"},\"status\":{%s}}"
#define OF_MACHINE                                                                            \
    "{\"spec\":{\"source\":{" MACHINE                                                         \
    "\"vm1\"}},\"status\":{\"readyToUse\":true,\"volumes\":["                                 \
    "{\"claimName\":\"root\",\"volumeSnapshotName\":\"vs\",\"claim\":{\"metadata\":{"         \
    "\"labels\":{\"persistent-state-for\":\"vm1\"},\"annotations\":{"                         \
    "\"cdi.kubevirt.io/storage.populatedFor\":\"root\"}},\"spec\":{}}}],\"workload\":{"       \
    "\"kind\":\"VirtualMachine\",\"metadata\":{\"name\":\"vm1\"},\"spec\":{\"running\":true," \
    "\"dataVolumeTemplates\":[{\"metadata\":{\"name\":\"root\"}}],\"template\":{\"spec\":{"   \
    "\"domain\":{\"devices\":{\"interfaces\":[{\"name\":\"default\",\"macAddress\":\"m\"}]}," \
    "\"firmware\":{\"uuid\":\"1\"}},\"volumes\":[{\"name\":\"r\",\"dataVolume\":{\"name\":"   \
    "\"root\"}},{\"name\":\"d\",\"memoryDump\":{\"claimName\":\"dump\"}}]}}}}}}"

/* The copy is stopped, references its own PVCs, and has no identity of the original. */
TEST(a_vm_can_be_restored_under_another_name)
{
    static const struct row row = {.target = "{" MACHINE "\"copy\"}", .snapshot = OF_MACHINE};
    struct dc_ws_refusal refusal;
    dc_autojson json_t *status = begin(&row, &refusal);
    dc_autojson json_t *expected = parse(
        "{\"kind\":\"VirtualMachine\",\"metadata\":{\"name\":\"copy\"},\"spec\":{\"running\":"
        "false,\"dataVolumeTemplates\":[{\"metadata\":{\"name\":\"copy-root\"}}],\"template\":{"
        "\"spec\":{\"domain\":{\"devices\":{\"interfaces\":[{\"name\":\"default\"}]},"
        "\"firmware\":"
        "{}},\"volumes\":[{\"name\":\"r\",\"dataVolume\":{\"name\":\"copy-root\"}}]}}}}");
    dc_autojson json_t *claim =
        parse("{\"metadata\":{\"labels\":{\"persistent-state-for\":\"copy\"},\"annotations\":{"
              "\"cdi.kubevirt.io/storage.populatedFor\":\"copy-root\"}},\"spec\":{}}");
    const json_t *volume = json_array_get(json_object_get(status, "volumes"), 0);

    assert_true(json_equal(json_object_get(status, "workload"), expected));
    assert_true(json_equal(json_object_get(volume, "claim"), claim));
    assert_int_equal(dc_json_int(status, "replicas"), 0);
}

TEST(a_running_vm_is_restored_only_with_stop_target)
{
    static const struct {
        const char *strategy, *status, *policy, *expected; /* run strategy, or the reason */
    } rows[] = {
        {"Halted", "", "FailImmediate", "Halted"},
        {"Always", "", "FailImmediate", "TargetRuns"},
        {"Manual", "", "FailImmediate", "Manual"},
        {"Manual", "\"created\":true", "FailImmediate", "TargetRuns"},
        {"Always", "\"created\":true", "StopTarget", "Always"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autofree char *machine =
            dc_asprintf(RUNNING_MACHINE, rows[i].strategy, rows[i].status);
        dc_autofree char *policy =
            dc_asprintf("{\"targetReadinessPolicy\":\"%s\"}", rows[i].policy);
        const struct row row = {.target = "{" MACHINE "\"vm1\"}",
                                .more = policy,
                                .snapshot = OF_MACHINE,
                                .workload = machine};
        struct dc_ws_refusal refusal;
        dc_autojson json_t *status = begin(&row, &refusal);

        assert_string_equal(status ? dc_json_text_or_empty(status, "runStrategy")
                                   : refusal.reason,
                            rows[i].expected);
    }
}

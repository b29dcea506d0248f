// SPDX-License-Identifier: Apache-2.0
/* test_schedules_pvc_outcome.c - the outcome of each kind of PVC, for each kind of source. */
#include "lib/scene.h"
#include "lib/test.h"

#include "runtime/cache_names.h"
#include "runtime/names.h"
#include "schedules/pvc_outcome.h"

#define BASE                                                                   \
    "c.kind=PersistentVolumeClaim c.metadata.name=job-v c.spec.volumeName=pv " \
    "c.status.phase=Bound s.kind=WorkloadSnapshot "                            \
    "s.spec.source={'kind':'PersistentVolumeClaim','selector':{}} "
#define OF_SET         "s.spec.source={'kind':'StatefulSet','name':'db'} "
#define OF_POD         "s.spec.source={'kind':'Pod','name':'job'} "
#define OF_PVC         "s.spec.source={'kind':'PersistentVolumeClaim','name':'job-v'} "
#define ABSENT         "c.kind=null "
#define PENDING        "c.spec.volumeName=null c.status.phase=Pending "
#define HAD_DATA       "s.hadData=true "
#define UNUSED         "s.unused=true "
#define LABELLED       "c#" DC_LABEL_EXCLUDE "='true' "
#define EPHEMERAL      "c.metadata.ownerReferences=[{'kind':'Pod','name':'job','controller':true}] "
#define REPLACES(mode) "pv.kind=PersistentVolume pv.spec.accessModes=['" mode "'] "

static void judge_pvc(struct scene *s)
{
    static const char *const names[] = {"captured", "no-data", "excluded", "missing"};
    const json_t *snapshot = scene_get(s, "s");
    const struct dc_pvc_verdict verdict = dc_judge_pvc(&(struct dc_pvc_facts){
        .claim = scene_get(s, "c"),
        .request = dc_get_pvc_request(dc_json_at(snapshot, "spec.source"), "job-v"),
        .had_data = dc_json_bool(snapshot, "hadData"),
        .is_unused = dc_json_bool(snapshot, "unused"),
        .replaced_volume = scene_get(s, "pv")});

    scene_add(s, true, "%s", names[verdict.outcome]);
    if (!verdict.reason)
        return;
    dc_autojson json_t *item = json_pack("{ss}", "reason", verdict.reason);

    scene_add(s, true, "%s", verdict.reason);
    assert_non_null(verdict.message);
    assert_int_equal(dc_get_recorded_outcome(item), verdict.outcome);
}

static const struct scene_case only_a_pvc_that_has_or_had_data_can_be_missing[] = {
    {"bound", "", "captured"},
    {"bound, and in an earlier backup", HAD_DATA, "captured"},
    {"waits for its first consumer", PENDING, "no-data ClaimNeverBound"},
    {"Pending, and specified by name", PENDING OF_PVC, "no-data ClaimNeverBound"},
    {"Pending, but in an earlier backup", PENDING HAD_DATA, "missing ClaimNotReady"},
    {"waits for an existing PV", "c.status.phase=Pending", "missing ClaimNotReady"},
    {"its PV is lost", "c.status.phase=Lost", "missing ClaimNotReady"},
    {"a replica that was never created", OF_SET ABSENT, "no-data ClaimNeverCreated"},
    {"absent, but in an earlier backup", OF_SET ABSENT HAD_DATA, "missing ClaimNotFound"},
    {"absent, and specified by name", OF_PVC ABSENT, "missing ClaimNotFound"},
    {"Terminating while in use", "c" DELETING, "missing ClaimNotReady"},
    {"Terminating and unused", "c" DELETING UNUSED, "excluded ClaimDeleted"},
    {"Terminating, and a workload needs it", OF_SET "c" DELETING UNUSED,
     "missing ClaimNotReady"},
    {"unused", UNUSED, "captured"},
};
SCENE_TEST(only_a_pvc_that_has_or_had_data_can_be_missing, BASE, judge_pvc);

static const struct scene_case exclusions_depend_on_the_source[] = {
    {"the label in a namespace", LABELLED, "excluded ExcludedByLabel"},
    {"the label in a workload", LABELLED OF_SET, "excluded ExcludedByLabel"},
    {"the label in a pod", LABELLED OF_POD, "excluded ExcludedByLabel"},
    {"the label on a Pending PVC with data", LABELLED PENDING HAD_DATA,
     "excluded ExcludedByLabel"},
    {"the label on the source itself", LABELLED OF_PVC, "captured"},
    {"the label on a listed PVC", LABELLED OF_SET "s.spec.source.names=['job-v']", "captured"},
    {"the label with another value", "c#" DC_LABEL_EXCLUDE "='false'", "captured"},
    {"Velero's label", "c#" DC_LABEL_NO_BACKUP "='true'", "captured"},
    {"ephemeral in a namespace", EPHEMERAL, "excluded EphemeralVolume"},
    {"ephemeral in a workload", EPHEMERAL OF_SET, "excluded EphemeralVolume"},
    {"ephemeral in its pod", EPHEMERAL OF_POD, "captured"},
    {"ephemeral, and specified by name", EPHEMERAL OF_PVC, "captured"},
    {"a pod owns it without controlling it",
     EPHEMERAL "c.metadata.ownerReferences.0.controller=false", "captured"},
    {"a removed replica's pod controls it", EPHEMERAL "c.metadata.ownerReferences.0.name=joy",
     "captured"},
    {"its owner's name is only a prefix", EPHEMERAL "c.metadata.ownerReferences.0.name=jo",
     "captured"},
    {"a temporary PVC", "c#" DC_LABEL_TEMPORARY "=x", "excluded TemporaryClaim"},
    {"the PVC of an import", "c#" DC_LABEL_CLAIM_UID "=x", "excluded TemporaryClaim"},
    {"a cached volume", "c#" DC_LABEL_CACHE "=spare", "excluded TemporaryClaim"},
    {"the PVC of an export", "c#app.kubernetes.io/managed-by=" DC_CONTROLLER,
     "excluded TemporaryClaim"},
    {"a workload uses a temporary PVC", OF_SET "c#" DC_LABEL_TEMPORARY "=x", "captured"},
};
SCENE_TEST(exclusions_depend_on_the_source, BASE, judge_pvc);

static const struct scene_case a_restore_leaves_static_shared_volumes_alone[] = {
    {"ReadWriteMany", REPLACES("ReadWriteMany"), "excluded SharedVolume"},
    {"ReadOnlyMany", REPLACES("ReadOnlyMany") OF_SET, "excluded SharedVolume"},
    {"ReadWriteOnce", REPLACES("ReadWriteOnce"), "captured"},
    {"provisioned", REPLACES("ReadWriteMany") "pv@" DC_ANNOTATION_PROVISIONED_BY "=nfs",
     "captured"},
    {"specified by name", REPLACES("ReadWriteMany") OF_PVC, "captured"},
};
SCENE_TEST(a_restore_leaves_static_shared_volumes_alone, BASE, judge_pvc);

TEST(a_live_pvc_is_excluded_for_one_reason)
{
    dc_autojson json_t *claim =
        json_pack("{s{s{ss}} s{ss} s{ss}}", "metadata", "labels", DC_LABEL_EXCLUDE, "true",
                  "spec", "volumeName", "pv", "status", "phase", "Bound");

    assert_true(dc_pvc_is_excluded_as(claim, DC_PVC_LABELLED));
    assert_false(dc_pvc_is_excluded_as(claim, DC_PVC_EPHEMERAL));
    assert_int_equal(json_object_del(claim, "metadata"), 0);
    assert_false(dc_pvc_is_excluded_as(claim, DC_PVC_LABELLED));
}

TEST(an_unknown_reason_means_missing)
{
    dc_autojson json_t *unknown = json_pack("{ss}", "reason", "NoCSIDriver"),
                       *host_path = json_pack("{ss}", "reason", "NotAClaim");

    assert_int_equal(dc_get_recorded_outcome(unknown), DC_PVC_MISSING);
    assert_int_equal(dc_get_recorded_outcome(host_path), DC_PVC_EXCLUDED);
}

// SPDX-License-Identifier: Apache-2.0
/* test_cli_move.c - what decant move checks before a move, and prints after it. */
#include <string.h>

#include "cli/protect/restores/move_edits.h"
#include "cli/protect/space_checks.h"
#include "lib/scene.h"
#include "lib/test.h"
#include "shared/volumes/quota.h"

#define SPEC "{'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':'1Gi'}}} "
#define PVC(key, name)                                                                      \
    key ".kind=PersistentVolumeClaim " key ".metadata.name=" name " " key ".spec=" SPEC key \
        ".spec.storageClassName=fast " key ".status.phase=Bound "
#define MOVED(key) key "@" DC_WR_ANNOTATION_MOVED "=spec.storageClassName "
#define TEMPLATE   "db.spec.volumeClaimTemplates."
#define GROW       "r.spec.move.size='2Gi' "

/* Lists the last word of each line. */
static void describe_edits(struct scene *s)
{
    dc_autojson json_t *claims = scene_list(s, DC_KUBE_PVC);
    const struct dc_wr_findings f = {.workload = scene_get(s, "db"), .claims = claims};
    struct dc_ws_refusal refusal = {0};
    dc_autojson json_t *status =
        dc_wr_build_initial_status(scene_get(s, "r"), &f, "", &refusal);
    char text[2000] = "", *rest = text;
    FILE *out = fmemopen(text, sizeof text, "w");

    assert_non_null(status);
    cli_print_move_edits(out, scene_get(s, "r"), status, &f, true, "recreate");
    fclose(out);
    for (const char *line; (line = strsep(&rest, "\n")) && line[0];)
        scene_add(s, strchr("U ", line[0]), "%s", strrchr(line, ' ') + 1);
}

static const struct scene_case the_edits_include_those_of_earlier_moves[] = {
    {"nothing changes", "", ""},
    {"a new size", GROW, "data: \"2Gi\" recreate"},
    {"a new size after a move to another class", GROW MOVED("a"),
     "data: \"fast\" \"2Gi\" recreate"},
    {"the template has the old class", MOVED("a") TEMPLATE "0.spec.storageClassName=slow",
     "data: \"fast\" recreate"},
    {"the template has the new class", MOVED("a") TEMPLATE "0.spec.storageClassName=fast", ""},
    {"another PVC was moved earlier", GROW MOVED("b"), "data: \"2Gi\" wal: \"fast\" recreate"},
    {"all PVCs of two replicas", GROW PVC("c", "data-db-1") "r.spec.claimNames=null",
     "data: \"2Gi\" wal: \"2Gi\" recreate"},
    {"a PVC without a workload",
     GROW MOVED("a") "db=null r.spec.target={'kind':'PersistentVolumeClaim'}",
     "data-db-0: \"fast\" \"2Gi\""},
};

SCENE_TEST(the_edits_include_those_of_earlier_moves,
           "r.kind=WorkloadRestore r.spec={'move':{},'claimNames':['data-db-0']} "
           "r.spec.target={'kind':'StatefulSet','name':'db'} db.kind=StatefulSet "
           "db.apiVersion=apps/v1 "
           "db.spec.volumeClaimTemplates=[{'metadata':{'name':'data'}},{'metadata':{'name'"
           ":'wal'}}] " TEMPLATE "0.spec=" SPEC TEMPLATE "1.spec=" SPEC PVC("a", "data-db-0")
               PVC("b", "wal-db-0"),
           describe_edits);

static void describe_quota(struct scene *s)
{
    dc_autojson json_t *claims = scene_list(s, DC_KUBE_PVC);
    dc_autojson json_t *quotas = scene_list(s, DC_KUBE_RESOURCEQUOTA);
    struct dc_err err = {0};

    scene_add(s,
              dc_check_quotas_for_changes(quotas, &(struct dc_claim_changes){.created = claims},
                                          &err) != 0,
              "exceeded");
}

#define QUOTA(resource, used, hard) \
    "q.status.used={'" resource "':'" used "'} q.spec.hard={'" resource "':'" hard "'} "
#define OF_FAST "fast.storageclass.storage.k8s.io/requests.storage"

static const struct scene_case all_copies_must_fit_into_a_quota_together[] = {
    {"no limit", "", ""},
    {"room for two more PVCs", QUOTA("persistentvolumeclaims", "2", "4"), ""},
    {"room for only one", QUOTA("persistentvolumeclaims", "2", "3"), "exceeded"},
    {"enough storage", QUOTA("requests.storage", "2Gi", "4Gi"), ""},
    {"the quota is already exceeded", QUOTA("requests.storage", "5Gi", "4Gi"), "exceeded"},
    {"a quota with another scope",
     QUOTA("requests.storage", "5Gi", "4Gi") "q.spec.scopes=['VolumeAttributesClass']", ""},
    {"both PVCs exceed the quota of their class", QUOTA(OF_FAST, "0", "1Gi"), "exceeded"},
    {"only one PVC has that class", QUOTA(OF_FAST, "0", "1Gi") "b.spec.storageClassName=slow",
     ""},
};

SCENE_TEST(all_copies_must_fit_into_a_quota_together,
           "q.kind=ResourceQuota " PVC("a", "a") PVC("b", "b"), describe_quota);

static void describe_usage(struct scene *s)
{
    scene_add(s, true, "%uMi",
              (unsigned)(cli_estimate_used_bytes(s->objects, scene_get(s, "a")) / DC_MIB));
}

static const struct scene_case statistics_count_only_for_the_volumes_own_file_system[] = {
    {"a file system of the PVC's size", "", "448Mi"},
    {"no more than the file system's overhead", "pods.1.volume.0.usedBytes=40000000", "0Mi"},
    {"a PVC in another namespace", "pods.1.volume.0.pvcRef.namespace=other", "0Mi"},
    {"the file system is larger than the PVC", "a.status.capacity.storage='900Mi'", "0Mi"},
    {"the file system is much smaller", "a.status.capacity.storage='2Gi'", "0Mi"},
};

SCENE_TEST(statistics_count_only_for_the_volumes_own_file_system,
           PVC("a", "a") "a.status.capacity.storage='1Gi' "
                         "pods=[{},{'volume':[{'pvcRef':{'name':'a','namespace':'n'},"
                         "'capacityBytes':1073741824,'usedBytes':536870912}]}] ",
           describe_usage);

// SPDX-License-Identifier: Apache-2.0
/* test_cli_move.c - what decant move checks before a move, and prints after it. */
#include <string.h>

#include "cli/protect/move_edits.h"
#include "cli/protect/space_checks.h"
#include "lib/scene.h"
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
    cli_print_move_edits(out, scene_get(s, "r"), status, &f, "recreate");
    fclose(out);
    for (const char *line; (line = strsep(&rest, "\n")) && line[0];)
        scene_add(s, strchr("U ", line[0]), "%s", strrchr(line, ' ') + 1);
}

static void the_edits_include_those_of_earlier_moves(void **state)
{
    static const struct scene_row rows[] = {
        {"", ""},
        {GROW, "data: \"2Gi\" recreate"},
        {GROW MOVED("a"), "data: \"fast\" \"2Gi\" recreate"},
        {MOVED("a") TEMPLATE "0.spec.storageClassName=slow", "data: \"fast\" recreate"},
        {MOVED("a") TEMPLATE "0.spec.storageClassName=fast", ""},
        {GROW MOVED("b"), "data: \"2Gi\" wal: \"fast\" recreate"},
        {GROW PVC("c", "data-db-1") "r.spec.claimNames=null",
         "data: \"2Gi\" wal: \"2Gi\" recreate"},
        {GROW MOVED("a") "db=null r.spec.target={'kind':'PersistentVolumeClaim'}",
         "data-db-0: \"fast\" \"2Gi\""},
    };

    (void)state;
    scene_check("r.kind=WorkloadRestore r.spec={'move':{},'claimNames':['data-db-0']} "
                "r.spec.target={'kind':'StatefulSet','name':'db'} db.kind=StatefulSet "
                "db.apiVersion=apps/v1 "
                "db.spec.volumeClaimTemplates=[{'metadata':{'name':'data'}},{'metadata':{'name'"
                ":'wal'}}] " TEMPLATE "0.spec=" SPEC TEMPLATE
                "1.spec=" SPEC PVC("a", "data-db-0") PVC("b", "wal-db-0"),
                rows, DC_LEN(rows), describe_edits);
}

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

static void all_copies_must_fit_into_a_quota_together(void **state)
{
    static const struct scene_row rows[] = {
        {"", ""},
        {QUOTA("persistentvolumeclaims", "2", "4"), ""},
        {QUOTA("persistentvolumeclaims", "2", "3"), "exceeded"},
        {QUOTA("requests.storage", "2Gi", "4Gi"), ""},
        {QUOTA("requests.storage", "5Gi", "4Gi"), "exceeded"},
        {QUOTA("requests.storage", "5Gi", "4Gi") "q.spec.scopes=['VolumeAttributesClass']", ""},
        {QUOTA(OF_FAST, "0", "1Gi"), "exceeded"},
        {QUOTA(OF_FAST, "0", "1Gi") "b.spec.storageClassName=slow", ""},
    };

    (void)state;
    scene_check("q.kind=ResourceQuota " PVC("a", "a") PVC("b", "b"), rows, DC_LEN(rows),
                describe_quota);
}

static void describe_usage(struct scene *s)
{
    scene_add(s, true, "%uMi",
              (unsigned)(cli_estimate_used_bytes(s->objects, scene_get(s, "a")) / DC_MIB));
}

static void statistics_count_only_for_the_volumes_own_file_system(void **state)
{
    static const struct scene_row rows[] = {
        {"", "448Mi"},
        {"pods.1.volume.0.usedBytes=40000000", "0Mi"},
        {"pods.1.volume.0.pvcRef.namespace=other", "0Mi"},
        {"a.status.capacity.storage='900Mi'", "0Mi"},
        {"a.status.capacity.storage='2Gi'", "0Mi"},
    };

    (void)state;
    scene_check(PVC("a", "a") "a.status.capacity.storage='1Gi' "
                              "pods=[{},{'volume':[{'pvcRef':{'name':'a','namespace':'n'},"
                              "'capacityBytes':1073741824,'usedBytes':536870912}]}] ",
                rows, DC_LEN(rows), describe_usage);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_edits_include_those_of_earlier_moves),
        cmocka_unit_test(all_copies_must_fit_into_a_quota_together),
        cmocka_unit_test(statistics_count_only_for_the_volumes_own_file_system),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

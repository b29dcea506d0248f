// SPDX-License-Identifier: Apache-2.0
/* test_cli_backup_names.c - the arguments that refer to schedules, exports and backups. */
#include "cli/common/backup_names.h"
#include "lib/scene.h"

#define SPEC ".spec={'source':{'kind':'WorkloadSnapshot','name':'db'},'destination':{'s3':{}}} "
#define OBJECTS                                                                  \
    "db.kind=WorkloadSnapshot "                                                  \
    "db.spec={'schedule':'@daily','source':{'kind':'StatefulSet','name':'pg'}} " \
    "db-1.kind=WorkloadSnapshot "                                                \
    "db-1.status={'schedule':{'uid':'db'},'volumes':[{'claimName':'data'}]} "    \
    "east.kind=VolumeExport east.status.snapshots=[{'name':'db-1'}] east" SPEC
#define WEST "west.kind=VolumeExport west" SPEC

static void describe_matches(struct scene *s)
{
    const char *argument = dc_json_str(s->objects, "arg");
    dc_autojson json_t *snapshots = scene_list(s, DC_KUBE_WORKLOADSNAPSHOT),
                       *exports = scene_list(s, DC_KUBE_VOLUMEEXPORT);
    dc_autojson json_t *matches = cli_match_backups(argument, snapshots, exports);
    const json_t *match;
    size_t i;

    scene_add(s, argument && !cli_is_backup_reference(argument), "location");
    json_array_foreach (matches, i, match)
        scene_add(s, true, "%s:%s:%s", dc_json_str(match, "schedule"),
                  dc_name(json_object_get(match, "export")),
                  dc_json_text_or_empty(match, "backup"));
    scene_add(s,
              cli_require_one_match(matches, "export.metadata.name", "volumeexport",
                                    &(struct dc_err){0}) != 0,
              "ambiguous");
}

static void every_printed_name_is_accepted(void **state)
{
    static const struct scene_row rows[] = {
        {"", "db:east:"},
        {"east=null", ""},
        {"arg=east", "db:east:"},
        {"arg=vex/east", "db:east:"},
        {"arg=vex/db", ""},
        {"arg=db db=null", "db:east:"},
        {"arg=schedule/db", "db:east:"},
        {"arg=db-1", "db:east:db-1"},
        {"arg=backup/db-1", "db:east:db-1"},
        {"arg=wsnap/db-1", "db:east:db-1"},
        {"arg=sts/pg", "db:east:"},
        {"arg=sts/pg east=null", "db::"},
        {"arg=deploy/pg", ""},
        {"arg=pvc/data", "db:east:"},
        {"arg=pvc/other", ""},
        {"arg=ns/n", ""},
        {"arg=namespace/n db.spec.source={'selector':{}}", "db:east:"},
        {"arg=s3://db", "location"},
        {"arg=./db", "location"},
        {WEST "arg=db", "db:east: db:west: ambiguous"},
        {WEST "arg=db west.metadata.name=db", "db:db:"},
        {WEST "arg=db-1", "db:east:db-1"},
        {WEST "west.metadata.ownerReferences=[{'kind':'VolumeExport'}]", "db:east:"},
    };

    (void)state;
    scene_check(OBJECTS, rows, DC_LEN(rows), describe_matches);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_printed_name_is_accepted)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}

// SPDX-License-Identifier: Apache-2.0
/* test_cli_backup_names.c - the arguments that refer to schedules, exports and backups. */
#include "cli/common/backup_names.h"
#include "lib/scene.h"
#include "lib/test.h"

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

static const struct scene_case every_printed_name_is_accepted[] = {
    {"no argument", "", "db:east:"},
    {"no argument and no export", "east=null", ""},
    {"an export's name", "arg=east", "db:east:"},
    {"an export with its kind", "arg=vex/east", "db:east:"},
    {"a schedule given as an export", "arg=vex/db", ""},
    {"a deleted schedule", "arg=db db=null", "db:east:"},
    {"a schedule with its kind", "arg=schedule/db", "db:east:"},
    {"a backup's name", "arg=db-1", "db:east:db-1"},
    {"a backup with its kind", "arg=backup/db-1", "db:east:db-1"},
    {"a backup given as a snapshot", "arg=wsnap/db-1", "db:east:db-1"},
    {"the workload", "arg=sts/pg", "db:east:"},
    {"a workload without an export", "arg=sts/pg east=null", "db::"},
    {"a workload of another kind", "arg=deploy/pg", ""},
    {"a PVC of the workload", "arg=pvc/data", "db:east:"},
    {"another PVC", "arg=pvc/other", ""},
    {"a namespace without a schedule for all PVCs", "arg=ns/n", ""},
    {"a namespace with one", "arg=namespace/n db.spec.source={'selector':{}}", "db:east:"},
    {"a URL", "arg=s3://db", "location"},
    {"a path", "arg=./db", "location"},
    {"a schedule with two exports", WEST "arg=db", "db:east: db:west: ambiguous"},
    {"an export with the schedule's name wins", WEST "arg=db west.metadata.name=db", "db:db:"},
    {"a backup in only one of two exports", WEST "arg=db-1", "db:east:db-1"},
    {"a child export is ignored",
     WEST "west.metadata.ownerReferences=[{'kind':'VolumeExport'}]", "db:east:"},
};

SCENE_TEST(every_printed_name_is_accepted, OBJECTS, describe_matches);

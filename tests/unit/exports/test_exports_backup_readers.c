// SPDX-License-Identifier: Apache-2.0
/* test_exports_backup_readers.c - which PVCs pause a schedule, and which only keep a backup. */
#include "lib/scene.h"
#include "lib/test.h"

#include "chain/lineage.h"
#include "exports/backups/backup_readers.h"
#include "runtime/names.h"

#define CLAIM(name)                                                                            \
    name ".kind=PersistentVolumeClaim " name ".spec.dataSourceRef={'apiGroup':'" DC_KUBE_GROUP \
         "','kind':'Import','name':'i'} "
#define CHOSE(name, backup) name "@" DC_ANNOTATION_LINEAGE "='line=x from=" backup "' "
#define BOUND(name) \
    CLAIM(name) name ".spec.volumeName=pv pv.kind=PersistentVolume " CHOSE("pv", "monday")
#define RESTORE                                                            \
    "job.metadata.ownerReferences=[{'kind':'WorkloadRestore','uid':'r'}] " \
    "r.kind=WorkloadRestore r.status.volumes=[{'copyName':'job'}] "
#define BASE                                                   \
    "e.kind=VolumeExport e.spec.source.name=db i.kind=Import " \
    "i.spec.backup={'schedule':'db','volume':'data'} " CLAIM("job")

static void find_readers(struct scene *s)
{
    const struct dc_ex_backup_readers r = dc_ex_find_backup_readers(s->view, scene_get(s, "e"));
    const json_t *name;
    size_t i;

    scene_add(s, r.recovering, "paused by %s", dc_name(r.recovering));
    json_array_foreach (r.copied, i, name)
        scene_add(s, true, "keeps %s", json_string_value(name));
}

static const struct scene_case only_a_recovery_pauses_backups[] = {
    {"a queued copy", "", ""},
    {"a PVC that gets its own data back", CLAIM("data"), "paused by data"},
    {"its Import specifies no volume", "i.spec.backup.volume=null", "paused by job"},
    {"it is bound", BOUND("data"), ""},
    {"it is being deleted", CLAIM("data") "data" DELETING, ""},
    {"it reads another schedule", CLAIM("data") "i.spec.backup.schedule=web", ""},
    {"a restore replaces the original", RESTORE, "paused by job"},
    {"a restore creates a PVC beside it", RESTORE "r.status.volumes.0.originalName=data", ""},
    {"a copy has chosen its backup", CHOSE("job", "friday"), "keeps friday"},
    {"its Import specifies one", "i.spec.backup.name=friday", "keeps friday"},
    {"a queued copy may follow a bound one", BOUND("done"), "keeps monday"},
    {"one that has chosen does not", BOUND("done") CHOSE("job", "friday"), "keeps friday"},
    {"another one has yet to choose", BOUND("done") CLAIM("early") CHOSE("job", "friday"),
     "keeps friday keeps monday"},
    {"all copies are bound", BOUND("job"), ""},
};

SCENE_TEST(only_a_recovery_pauses_backups, BASE, find_readers);

// SPDX-License-Identifier: Apache-2.0
/*
 * unit/exports/test_exports_delta_reports.c - which snapshots the controller compares on
 * request, and how it reports the result.
 */
#include "lib/scene.h"

#include "exports/delta_reports.h"
#include "shared/snapshot_metadata/delta_report.h"

static void reconcile_target(struct scene *s)
{
    const struct dc_reconciler *r = &dc_ex_delta_report_reconciler;

    if (r->selects(s->view->config, scene_get(s, "target")))
        r->reconcile(s->view, scene_get(s, "target"), NULL, &s->out);
    scene_add(s, true, s->out.job ? "asks" : "waits");
}

#define SNAPSHOT(name)                                                                         \
    name ".kind=VolumeSnapshot " name ".status.boundVolumeSnapshotContentName=" name "C " name \
         "C.kind=VolumeSnapshotContent " name "C.spec.driver=d " name                          \
         "C.spec.volumeSnapshotRef.uid=" name " " name                                         \
         "C.status={'readyToUse':true,'snapshotHandle':'h'} "
#define ANNOTATIONS(more) \
    "target.metadata.annotations={'" DC_ANNOTATION_CHANGES_SINCE "':'base'" more "} "

static const struct scene_case only_a_users_own_snapshots_are_compared[] = {
    {"both are ready", "", "asks"},
    {"nothing is requested", "target.metadata.annotations={}", "waits"},
    {"the report exists", ANNOTATIONS(",'" DC_ANNOTATION_CHANGES "':'{}'"), "waits"},
    {"the target is being deleted", "target" DELETING, "waits"},
    {"the base is in another namespace", "base.metadata.namespace=other", "waits"},
    {"the base claims another's content", "baseC.spec.volumeSnapshotRef.uid=other", "waits"},
    {"the target claims another's content", "targetC.spec.volumeSnapshotRef.uid=other",
     "waits"},
    {"the base has another driver", "baseC.spec.driver=other", "waits"},
    {"the base has no handle", "baseC.status.snapshotHandle=null", "waits"},
    {"the target is not ready", "targetC.status.readyToUse=false", "waits"},
};

SCENE_TEST(only_a_users_own_snapshots_are_compared,
           SNAPSHOT("base") SNAPSHOT("target") ANNOTATIONS(""), reconcile_target);

TEST(a_report_lists_the_units_that_a_backup_would_read)
{
    struct dc_block_map map = {0};
    dc_autojson json_t *ranges = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_block_map_set_capacity(&map, 4 * DC_MIB + 512, &err), 0);
    assert_int_equal(dc_block_map_add_range(&map, 0, 1, &err), 0);
    assert_int_equal(dc_block_map_add_range(&map, 2 * DC_MIB - 1, 2, &err), 0);
    assert_int_equal(dc_block_map_add_range(&map, 4 * DC_MIB + 511, 1, &err), 0);
    dc_autofree char *text = dc_delta_report_format(&map, &err);

    dc_block_map_done(&map);
    assert_string_equal(text, "{\"changed\":[[0,524288],[1572864,2621440],[4194304,4194816]]}");
    assert_int_equal(dc_delta_report_parse(text, &ranges, &err), 0);
    assert_int_equal(dc_delta_report_count(ranges, 524287, 1572866), 3);
}

static enum dc_err_kind convey_error(const struct dc_block_map *map, enum dc_err_kind kind)
{
    dc_autofree char *text =
        dc_delta_report_format(map, &(struct dc_err){.kind = kind, .msg = "cut off \xc3"});
    struct dc_err err = {0};
    json_t *ranges;

    assert_int_equal(dc_delta_report_parse(text, &ranges, &err), -1);
    return err.kind;
}

TEST(an_error_is_never_taken_for_missing_changes)
{
    struct dc_block_map map = {0};
    struct dc_err err = {0};

    assert_int_equal(convey_error(NULL, DC_UNSUPPORTED), DC_UNSUPPORTED);
    assert_int_equal(convey_error(NULL, DC_FENCED), DC_UNSUPPORTED);
    assert_int_equal(convey_error(NULL, DC_PRECONDITION), DC_UNSUPPORTED);
    assert_int_equal(convey_error(NULL, DC_CORRUPT), DC_REMOTE);
    assert_int_equal(dc_block_map_set_capacity(&map, 2 * DC_GIB, &err), 0);
    for (int64_t i = 0; i <= DC_DELTA_REPORT_RANGES_MAX; i++)
        assert_int_equal(dc_block_map_add_range(&map, i << 20, 1, &err), 0);
    assert_int_equal(convey_error(&map, DC_OK), DC_REMOTE);
    dc_block_map_done(&map);
}

// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_objects.c - VolumeSnapshots, and the status of a WorkloadSnapshot. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "snapshots/objects.h"

#define BEFORE "2026-01-31T12:00:00Z"
#define CUT    "2026-01-31T12:00:05Z"

static json_t *parse(const char *text)
{
    struct dc_err err = {0};
    json_t *j = NULL;

    assert_int_equal(dc_json_parse(text, strlen(text), &j, &err), 0);
    return j;
}

static json_t *make_snapshot(void)
{
    return parse(
        "{\"metadata\":{\"name\":\"s\",\"namespace\":\"n\",\"uid\":\"u\"},\"status\":{"
        "\"phase\":\"InProgress\",\"readyToUse\":false,\"volumes\":[{\"claimName\":\"a\","
        "\"volumeSnapshotName\":\"vs-a\",\"volumeSnapshotClassName\":\"x\",\"error\":"
        "\"old\"},{\"claimName\":\"b\"}],\"conditions\":[{\"type\":\"Ready\",\"status\":"
        "\"False\",\"reason\":\"InProgress\",\"message\":\"m\",\"lastTransitionTime\":"
        "\"" BEFORE "\"}]}}");
}

TEST(a_volume_snapshot_is_owned_by_its_workload_snapshot)
{
    dc_autojson json_t *snapshot = make_snapshot();
    dc_autojson json_t *vs = dc_ws_build_volume_snapshot(
        snapshot, json_array_get(dc_json_at(snapshot, "status.volumes"), 0));
    dc_autojson json_t *expected = parse(
        "{\"apiVersion\":\"snapshot.storage.k8s.io/v1\",\"kind\":\"VolumeSnapshot\","
        "\"metadata\":{\"name\":\"vs-a\",\"namespace\":\"n\",\"labels\":{"
        "\"protection.decant.dev/snapshot\":\"s\",\"protection.decant.dev/snapshot-uid\":"
        "\"u\"},\"ownerReferences\":[{\"apiVersion\":\"protection.decant.dev/v1alpha1\","
        "\"kind\":\"WorkloadSnapshot\",\"name\":\"s\",\"uid\":\"u\"}]},\"spec\":{"
        "\"volumeSnapshotClassName\":\"x\",\"source\":{\"persistentVolumeClaimName\":\"a\"}}}");

    assert_true(json_equal(vs, expected));
}

TEST(the_status_follows_the_volumes)
{
    dc_autojson json_t *snapshot = make_snapshot();
    dc_autojson json_t *ready = parse("{\"status\":{\"readyToUse\":true,\"creationTime\":\"" CUT
                                      "\",\"restoreSize\":\"1Gi\"}}");
    dc_autojson json_t *broken =
        parse("{\"status\":{\"readyToUse\":false,\"creationTime\":\"" BEFORE
              "\",\"error\":{\"message\":\"away\"}}}");
    const json_t *volumes[] = {ready, broken};
    const struct dc_ws_plan plan = {.phase = DC_WS_IN_PROGRESS, .cut = true};
    dc_autojson json_t *status = dc_ws_build_status(snapshot, volumes, &plan);
    dc_autojson json_t *expected =
        parse("{\"phase\":\"InProgress\",\"readyToUse\":false,\"creationTime\":\"" CUT
              "\",\"volumes\":[{\"claimName\":\"a\",\"volumeSnapshotName\":\"vs-a\","
              "\"volumeSnapshotClassName\":\"x\",\"readyToUse\":true,\"creationTime\":\"" CUT
              "\",\"restoreSize\":\"1Gi\"},{\"claimName\":\"b\",\"readyToUse\":false,"
              "\"creationTime\":\"" BEFORE "\",\"error\":\"away\"}],\"conditions\":[{\"type\":"
              "\"Ready\",\"status\":\"False\",\"reason\":\"InProgress\",\"message\":\"m\","
              "\"lastTransitionTime\":\"" BEFORE "\"}]}");

    assert_true(json_equal(status, expected));
    /* The input is unchanged, and a second call gives the same result. */
    assert_string_equal(dc_json_text_or_empty(snapshot, "status.creationTime"), "");
    (void)json_object_set(snapshot, "status", status);
    dc_autojson json_t *again = dc_ws_build_status(snapshot, volumes, &plan);
    assert_true(json_equal(again, status));
}

/* The time of a snapshot is still known after its VolumeSnapshot is gone. */
TEST(a_volume_that_is_gone_cannot_be_read)
{
    dc_autojson json_t *snapshot =
        parse("{\"status\":{\"volumes\":[{\"claimName\":\"a\",\"readyToUse\":true,"
              "\"creationTime\":\"" CUT "\"}]}}");
    const json_t *volumes[] = {NULL};
    const struct dc_ws_plan plan = {
        .phase = DC_WS_SUCCEEDED, .cut = true, .reason = "VolumeSnapshotMissing"};
    dc_autojson json_t *status = dc_ws_build_status(snapshot, volumes, &plan);
    const json_t *volume = json_array_get(json_object_get(status, "volumes"), 0);

    assert_false(dc_json_bool(volume, "readyToUse"));
    assert_string_equal(dc_json_text_or_empty(volume, "creationTime"), CUT);
    assert_string_equal(dc_json_text_or_empty(status, "creationTime"), CUT);
}

/* Its name is kept, so that it can be deleted. */
TEST(the_status_records_an_abandoned_group)
{
    dc_autojson json_t *status = parse("{\"volumeGroupSnapshot\":{\"used\":true,\"name\":\"g\","
                                       "\"volumeGroupSnapshotClassName\":\"x\"}}");
    dc_autojson json_t *expected =
        parse("{\"volumeGroupSnapshot\":{\"used\":false,\"name\":\"g\",\"reason\":"
              "\"GroupSnapshotFailed\",\"message\":\"why\"}}");
    const struct dc_ws_plan plan = {.group_reason = "GroupSnapshotFailed", .group_text = "why"};

    assert_true(dc_ws_record_plan_in_status(status, &plan, 0));
    assert_true(json_equal(status, expected));
}

// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_group.c - whether there is one VolumeGroupSnapshot of all volumes, and what becomes of its VolumeSnapshots. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "snapshots/objects.h"

static json_t *parse(const char *text)
{
    struct dc_err err = {0};
    json_t *j = NULL;

    assert_int_equal(dc_json_parse(text, strlen(text), &j, &err), 0);
    return j;
}

#define CLASS(name, driver, more) \
    "{\"metadata\":{\"name\":\"" name "\"" more "},\"driver\":\"" driver "\"}"
#define DEFAULT \
    ",\"annotations\":{\"groupsnapshot.storage.kubernetes.io/is-default-class\":\"true\"}"
#define TWO "[{\"claimName\":\"a\"},{\"claimName\":\"b\"}]"

TEST(a_group_snapshot_is_chosen_or_its_absence_explained)
{
    static const struct {
        const char *volumes, *classes, *reason,
            *text; /* If `reason` is "", there is a group of the class `text`. */
    } rows[] = {
        {"[{\"claimName\":\"a\"}]", "[" CLASS("x", "d", "") "]", "OneVolume", "only one"},
        {TWO, NULL, "NoVolumeGroupSnapshots", "groupsnapshot.storage.k8s.io/v1"},
        {TWO, "[]", "NoGroupSnapshotClass", "for the driver d"},
        {TWO, "[" CLASS("x", "other", "") "]", "NoGroupSnapshotClass", "for the driver d"},
        {"[{\"claimName\":\"a\"},{\"claimName\":\"far\"}]", "[" CLASS("x", "d", "") "]",
         "SeveralDrivers", "several drivers"},
        {TWO, "[" CLASS("x", "d", "") "," CLASS("y", "d", "") "]",
         "SeveralGroupSnapshotClasses", "has 2 VolumeGroupSnapshotClasses"},
        {TWO, "[" CLASS("x", "d", "") "," CLASS("z", "other", "") "]", "", "x"},
        {TWO, "[" CLASS("x", "d", "") "," CLASS("y", "d", DEFAULT) "]", "", "y"},
    };
    dc_autojson json_t *snapshot = parse("{\"metadata\":{\"uid\":\"u\"}}");
    dc_autojson json_t *found = parse("{\"a\":{\"spec\":{\"csi\":{\"driver\":\"d\"}}},"
                                      "\"b\":{\"spec\":{\"csi\":{\"driver\":\"d\"}}},"
                                      "\"far\":{\"spec\":{\"csi\":{\"driver\":\"other\"}}}}");

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *volumes = parse(rows[i].volumes);
        dc_autojson json_t *classes = rows[i].classes ? parse(rows[i].classes) : NULL;
        const struct dc_ws_findings f = {.volumes = found, .group_classes = classes};
        dc_autojson json_t *group = dc_ws_group_choose(snapshot, volumes, &f);
        bool used = !rows[i].reason[0];

        assert_int_equal(dc_json_bool(group, "used"), used);
        assert_string_equal(dc_json_text_or_empty(group, "reason"), rows[i].reason);
        assert_string_equal(dc_json_text_or_empty(group, "name"),
                            used ? "workloadsnapshot-u" : "");
        assert_non_null(strstr(
            dc_json_text_or_empty(group, used ? "volumeGroupSnapshotClassName" : "message"),
            rows[i].text));
    }
}

/* A patch adds the label to the PVCs, and another removes it. */
TEST(a_group_selects_its_pvcs_by_label)
{
    dc_autojson json_t *snapshot =
        parse("{\"metadata\":{\"name\":\"s\",\"namespace\":\"n\",\"uid\":\"u\"},\"status\":{"
              "\"volumeGroupSnapshot\":{\"used\":true,\"name\":\"g\","
              "\"volumeGroupSnapshotClassName\":\"x\"}}}");
    dc_autojson json_t *expected = parse(
        "{\"apiVersion\":\"groupsnapshot.storage.k8s.io/v1\",\"kind\":\"VolumeGroupSnapshot\","
        "\"metadata\":{\"name\":\"g\",\"namespace\":\"n\",\"labels\":{"
        "\"protection.decant.dev/snapshot\":\"s\",\"protection.decant.dev/snapshot-uid\":"
        "\"u\"},\"ownerReferences\":[{\"apiVersion\":\"protection.decant.dev/v1alpha1\","
        "\"kind\":\"WorkloadSnapshot\",\"name\":\"s\",\"uid\":\"u\"}]},\"spec\":{"
        "\"volumeGroupSnapshotClassName\":\"x\",\"source\":{\"selector\":{\"matchLabels\":{"
        "\"protection.decant.dev/group-u\":\"true\"}}}}}");
    dc_autojson json_t *on =
        parse("{\"metadata\":{\"labels\":{\"protection.decant.dev/group-u\":\"true\"}}}");
    dc_autojson json_t *off =
        parse("{\"metadata\":{\"labels\":{\"protection.decant.dev/group-u\":null}}}");
    dc_autojson json_t *group = dc_ws_build_group_snapshot(snapshot);
    dc_autojson json_t *add = dc_ws_group_label_patch(snapshot, true);
    dc_autojson json_t *remove = dc_ws_group_label_patch(snapshot, false);

    assert_true(json_equal(group, expected));
    assert_true(json_equal(add, on) && json_equal(remove, off));
}

#define MEMBER(name, claim, owner, ready)                                                    \
    "{\"metadata\":{\"name\":\"" name "\",\"ownerReferences\":[{\"uid\":\"" owner            \
    "\"}]},\"spec\":{\"source\":{\"persistentVolumeClaimName\":\"" claim "\"}},\"status\":{" \
    "\"readyToUse\":" ready ",\"restoreSize\":\"1Gi\"}}"

TEST(the_snapshots_of_a_group_are_found_by_their_owner)
{
    dc_autojson json_t *volumes =
        parse("[{\"claimName\":\"a\",\"volumeSnapshotName\":\"ours\","
              "\"volumeSnapshotClassName\":\"x\"},{\"claimName\":\"b\",\"volumeSnapshotName\":"
              "\"ours\",\"volumeSnapshotClassName\":\"x\"}]");
    dc_autojson json_t *group = parse("{\"metadata\":{\"uid\":\"g\"}}");
    dc_autojson json_t *first = parse("[" MEMBER("of-another", "b", "h", "true") "," MEMBER(
        "sa", "a", "g", "true") "," MEMBER("sb", "b", "g", "false") "," MEMBER("sc", "c", "g",
                                                                               "true") "]");
    dc_autojson json_t *second = parse("[" MEMBER("sb", "b", "g", "true") "]");
    dc_autojson json_t *expected =
        parse("[{\"claimName\":\"a\",\"volumeSnapshotName\":\"sa\",\"restoreSize\":\"1Gi\"},{"
              "\"claimName\":\"b\",\"volumeSnapshotName\":\"sb\",\"restoreSize\":\"1Gi\"}]");

    dc_ws_group_find_members(volumes, group, first);
    assert_false(dc_ws_group_has_all_members(volumes));
    dc_ws_group_find_members(volumes, group, second);
    assert_true(dc_ws_group_has_all_members(volumes));
    assert_true(json_equal(volumes, expected));
}

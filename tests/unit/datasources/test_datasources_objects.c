// SPDX-License-Identifier: Apache-2.0
/* test_datasources_objects.c - the status of a DataSource, and the labels that it gets from its image. */
#include <string.h>

#include "datasources/datasources.h"
#include "lib/test.h"

static void expect_json(const json_t *got, const char *want)
{
    dc_autojson json_t *expected = json_loads(want, 0, NULL);

    assert_non_null(expected);
    if (!json_equal(got, expected)) {
        char *text = dc_json_text(got);

        fail_msg("expected %s, got %s", want, text ? text : "nothing");
    }
}

#define CONDITION(status, reason, since, heard)                                                \
    "\"conditions\":[{\"type\":\"Ready\",\"status\":\"" status "\",\"reason\":\"" reason       \
    "\",\"message\":\"m\",\"lastTransitionTime\":\"" since "\",\"lastHeartbeatTime\":\"" heard \
    "\"}]"

TEST(the_status_keeps_condition_times_until_they_change)
{
    struct dc_ds_plan p = {.reason = "NotFound", .message = "m", .origin = {0}};

    dc_autojson json_t *first = dc_ds_status_make(&p, NULL, "t1");
    expect_json(first, "{\"source\":{}," CONDITION("False", "NotFound", "t1", "t1") "}");

    p.reason = "SnapshotNotReady";
    p.origin = (struct dc_ds_ref){DC_DS_SNAPSHOT, "n", "a"};
    dc_autojson json_t *second = dc_ds_status_make(&p, first, "t2");
    expect_json(second,
                "{\"source\":{\"snapshot\":{\"namespace\":\"n\",\"name\":\"a\"}}," CONDITION(
                    "False", "SnapshotNotReady", "t1", "t2") "}");
    dc_autojson json_t *same = dc_ds_status_make(&p, second, "t3");
    assert_true(json_equal(same, second));

    p.ready = true;
    p.reason = "Ready";
    p.origin.kind = DC_DS_CLAIM;
    dc_autojson json_t *third = dc_ds_status_make(&p, second, "t4");
    expect_json(third, "{\"source\":{\"pvc\":{\"namespace\":\"n\",\"name\":\"a\"}}," CONDITION(
                           "True", "Ready", "t4", "t4") "}");
}

TEST(a_datasource_gets_the_labels_of_its_image)
{
    dc_autojson json_t *origin = json_loads(
        "{\"metadata\":{\"labels\":{\"instancetype.kubevirt.io/default-preference\":\"fedora\","
        "\"kubevirt.io/a\":\"b\",\"test.kubevirt.io/old\":\"new\",\"test.kubevirt.io/"
        "same\":\"s\","
        "\"app\":\"x\",\"notkubevirt.io/a\":\"x\",\"kubevirt.io.example.org/"
        "a\":\"x\",\"kubevirt.io\":"
        "\"x\",\"cdi.kubevirt.io/dataImportCron\":\"x\",\"populator.cdi.kubevirt.io/"
        "managed-by\":\"x\"}}}",
        0, NULL);
    dc_autojson json_t *ds =
        json_loads("{\"metadata\":{\"labels\":{\"test.kubevirt.io/old\":\"o\","
                   "\"test.kubevirt.io/same\":\"s\"}}}",
                   0, NULL);

    dc_autojson json_t *labels = dc_ds_labels_make(ds, origin);
    expect_json(labels, "{\"instancetype.kubevirt.io/default-preference\":\"fedora\","
                        "\"kubevirt.io/a\":\"b\",\"test.kubevirt.io/old\":\"new\"}");
    assert_null(dc_ds_labels_make(origin, origin));
    assert_null(dc_ds_labels_make(ds, NULL));
}

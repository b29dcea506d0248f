// SPDX-License-Identifier: Apache-2.0
/* cli/doctor/check_rollouts.c: which unready pods stall the update of a DaemonSet on ten nodes. */
#include <string.h>

#include "base/num.h"
#include "cli/doctor/check.h"
#include "kube/yaml_parse.h"
#include "lib/test.h"

#define PENDING "status: {phase: Pending}"
#define READY(is, since)                                                    \
    "spec: {nodeName: a}, status: {conditions: [{type: Ready, status: '" is \
    "', lastTransitionTime: '1970-01-01T00:" since ":00Z'}]}"
#define ROLLING(limit) "type: RollingUpdate, rollingUpdate: {" limit "}"

TEST(stalled_updates_are_reported)
{
    static const struct {
        const char *strategy, *owner, *pod;
        unsigned updated, wrong, notes;
    } cases[] = {
        {ROLLING("maxUnavailable: 1"), "set", PENDING, 1, 1, 0},
        {ROLLING("maxUnavailable: 1"), "set", PENDING, 10, 0, 1},
        {ROLLING("maxUnavailable: 1"), "other", PENDING, 1, 0, 0},
        {ROLLING("maxUnavailable: 2"), "set", PENDING, 1, 0, 0},
        {ROLLING("maxUnavailable: '10%'"), "set", PENDING, 1, 1, 0},
        {ROLLING("maxUnavailable: '11%'"), "set", PENDING, 1, 0, 0},
        {ROLLING("maxSurge: 2"), "set", PENDING, 1, 0, 0},
        {"type: OnDelete", "set", PENDING, 1, 0, 0},
        {ROLLING("maxUnavailable: 1"), "set", READY("False", "01"), 1, 1, 0},
        {ROLLING("maxUnavailable: 1"), "set", READY("False", "09"), 1, 0, 0},
        {ROLLING("maxUnavailable: 1"), "set", READY("True", "01"), 1, 0, 0},
    };
    static struct cli_observation s = {.now_ms = 600000, .stuck_after_s = 300};
    static struct cli_findings f;

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        dc_autofree char *text =
            dc_asprintf("sets: [{metadata: {uid: set}, spec: {updateStrategy: {%s}}, status: "
                        "{desiredNumberScheduled: 10, updatedNumberScheduled: %u}}]\n"
                        "pods: [{metadata: {creationTimestamp: '1970-01-01T00:00:01Z', "
                        "ownerReferences: [{uid: %s, controller: true}]}, %s}]",
                        cases[i].strategy, cases[i].updated, cases[i].owner, cases[i].pod);
        dc_autojson json_t *cluster = NULL;
        struct dc_err err = {0};

        assert_int_equal(dc_yaml_parse(text, strlen(text), &cluster, &err), 0);
        s.list[CLI_DAEMONSETS].body = json_object_get(cluster, "sets");
        s.list[CLI_PODS].body = json_object_get(cluster, "pods");
        cli_check_rollouts(&s, &f);
        if (cli_findings_count(&f, CLI_WRONG) != cases[i].wrong ||
            cli_findings_count(&f, CLI_NOTE) != cases[i].notes)
            fail_msg("%zu findings for %s", f.n, text);
        cli_findings_done(&f);
    }
}

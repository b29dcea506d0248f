// SPDX-License-Identifier: Apache-2.0
/* test_exports_route.c - how a new attempt reads its volume. */
#include "lib/scene.h"
#include "lib/test.h"

#include "exports/reader/route.h"

#define IS(fact) dc_json_bool(s->objects, fact)

#define AGENT "allowed=true agent=true "

static void choose(struct scene *s)
{
    const struct dc_ex_route_facts facts = {
        .permitted = {.mode = IS("listed") ? DC_MODE_LISTED : DC_MODE_KNOWN,
                      .duplicate_pv = IS("duplicates"),
                      .read_lock = IS("harmful")},
        .allows_agent = IS("allowed"),
        .has_agent = IS("agent"),
        .needs_attach = IS("attach"),
        .has_template = !IS("templateless"),
        .is_copy = IS("copy"),
        .allows_snapshot = IS("snapshots"),
        .has_snapshot = IS("begun"),
        .snapshot_failed = IS("failed"),
        .device_clone_failed = IS("uncloned"),
        .reader_failed = IS("blocked")};

    scene_add(s, true, "%s", dc_ex_route_name(dc_ex_choose_route(&facts)));
}

TEST(a_reader_pod_is_used_where_nothing_cheaper_works)
{
    static const struct scene_case rows[] = {
        {"nothing else is permitted", "", "ReaderPod"},
        {"a blocked reader without an alternative", "blocked=true", "ReaderPod"},
        {"a duplicate is permitted", "duplicates=true", "DuplicatePV"},
        {"its device cannot be cloned", "duplicates=true uncloned=true", "ReaderPod"},
        {"nor can a reader run", "duplicates=true uncloned=true blocked=true", "DuplicatePV"},
        {"an agent is better than a duplicate", AGENT "duplicates=true", "Agent"},
        {"no agent is ready", "allowed=true duplicates=true", "DuplicatePV"},
        {"a listed driver waits for its agent", "allowed=true listed=true duplicates=true",
         "Agent"},
        {"the same without duplicates", "allowed=true listed=true", "Agent"},
        {"a listed driver that needs Secrets", "listed=true", "ReaderPod"},
        {"no worker pod can replace the agent", "allowed=true templateless=true", "Agent"},
        {"an agent is better than a snapshot", AGENT "snapshots=true", "Agent"},
        {"a snapshot denies no pods", AGENT "attach=true snapshots=true", "Snapshot"},
        {"no pod needs a copy", AGENT "attach=true snapshots=true copy=true", "Agent"},
        {"the agent follows a failed snapshot", AGENT "attach=true snapshots=true failed=true",
         "Agent"},
        {"a user's PVC with snapshots", "snapshots=true", "Snapshot"},
        {"the snapshot has failed", "snapshots=true failed=true", "ReaderPod"},
        {"both have failed", "snapshots=true failed=true blocked=true", "Snapshot"},
        {"a copy is not copied again", "snapshots=true copy=true", "ReaderPod"},
        {"unless no reader can run", "snapshots=true copy=true blocked=true", "Snapshot"},
        {"or that has begun", "snapshots=true copy=true begun=true", "Snapshot"},
        {"or that is the storage's usual route", "snapshots=true copy=true harmful=true",
         "Snapshot"},
    };

    scene_check("", rows, DC_LEN(rows), choose);
}

// SPDX-License-Identifier: Apache-2.0
/*
 * test_datasources_plan.c - what a DataSource resolves to, and the reasons that CDI's clients
 * compare.
 */
#include <string.h>

#include "base/num.h"
#include "datasources/datasources.h"
#include "lib/test.h"

#define CLAIM                    \
    {                            \
        DC_DS_CLAIM, "n", "disk" \
    }
#define SNAPSHOT                    \
    {                               \
        DC_DS_SNAPSHOT, "n", "snap" \
    }
#define POINTER                        \
    {                                  \
        DC_DS_DATASOURCE, "n", "other" \
    }

static const struct {
    const char *name;
    struct dc_ds_observed o;
    const char *reason;
    const char *origin;  /* The origin's name, or "". */
    const char *message; /* A substring of the message. */
} rows[] = {
    {"no source", {.referenced = {0}}, "NoSource", "", "expected pvc, snapshot or dataSource"},
    {"the PVC is missing",
     {.referenced = CLAIM},
     "NotFound",
     "disk",
     "PVC n/disk does not exist"},
    {"a ready PVC",
     {.referenced = CLAIM, .origin = {true, true, "", false}},
     "Ready",
     "disk",
     ""},
    {"a PVC without a volume",
     {.referenced = CLAIM, .origin = {true, false, "", false}},
     "Pending",
     "disk",
     "no volume yet"},
    /*
     * A PVC that is being populated shows the phase of its DataVolume, which may exist first.
     */
    {"the PVC is being populated",
     {.referenced = CLAIM, .origin = {true, false, "ImportInProgress", false}},
     "ImportInProgress",
     "disk",
     "phase ImportInProgress"},
    {"the DataVolume failed without a PVC",
     {.referenced = CLAIM, .origin = {false, false, "Failed", false}},
     "Failed",
     "disk",
     "phase Failed"},
    /* The DataVolume's phase may lag behind its PVC in either direction. */
    {"the PVC is ready before its DataVolume",
     {.referenced = CLAIM, .origin = {true, true, "ImportInProgress", false}},
     "Ready",
     "disk",
     ""},
    {"the DataVolume succeeded without a PVC",
     {.referenced = CLAIM, .origin = {false, false, "Succeeded", false}},
     "Pending",
     "disk",
     ""},
    {"the snapshot is missing",
     {.referenced = SNAPSHOT},
     "NotFound",
     "snap",
     "VolumeSnapshot n/snap does not exist"},
    {"the snapshot is not ready",
     {.referenced = SNAPSHOT, .origin = {true, false, "", false}},
     "SnapshotNotReady",
     "snap",
     ""},
    {"a ready snapshot",
     {.referenced = SNAPSHOT, .origin = {true, true, "", false}},
     "Ready",
     "snap",
     ""},
    /* A DataSource may reference one other, in the same namespace. */
    {"the referenced DataSource is missing",
     {.referenced = POINTER},
     "NotFound",
     "",
     "DataSource n/other does not exist"},
    {"a reference to a ready PVC",
     {.referenced = POINTER,
      .next_exists = true,
      .next = CLAIM,
      .origin = {true, true, "", false}},
     "Ready",
     "disk",
     ""},
    {"a reference to a missing snapshot",
     {.referenced = POINTER, .next_exists = true, .next = SNAPSHOT},
     "NotFound",
     "snap",
     ""},
    {"the referenced DataSource is empty",
     {.referenced = POINTER, .next_exists = true},
     "NoSource",
     "",
     "DataSource other is empty"},
    {"a reference to a reference",
     {.referenced = POINTER, .next_exists = true, .next = {DC_DS_DATASOURCE, "n", "third"}},
     "MaxReferenceDepthReached",
     "",
     "third"},
    {"a reference to itself",
     {.referenced = {DC_DS_DATASOURCE, "n", "self"}, .next_exists = true, .next = POINTER},
     "SelfReference",
     "",
     ""},
    {"a reference to another namespace",
     {.referenced = {DC_DS_DATASOURCE, "m", "self"}, .next_exists = true, .next = CLAIM},
     "CrossNamespaceReference",
     "",
     "in namespace m; expected a DataSource in n"},
};

TEST(each_state_has_its_condition_reason)
{
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_ds_observed o = rows[i].o;
        struct dc_ds_plan p;

        o.self = (struct dc_ds_ref){DC_DS_DATASOURCE, "n", "self"};
        if (!o.origin.phase)
            o.origin.phase = "";
        dc_ds_plan_next(&o, &p);
        if (strcmp(p.reason, rows[i].reason) != 0 ||
            strcmp(p.origin.name, rows[i].origin) != 0 || !strstr(p.message, rows[i].message) ||
            p.ready != (strcmp(p.reason, "Ready") == 0))
            fail_msg("%s: %s, \"%s\": %s", rows[i].name, p.reason, p.origin.name, p.message);
    }
}

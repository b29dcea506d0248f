// SPDX-License-Identifier: Apache-2.0
/*
 * test_datasources_observe.c - the objects that a DataSource references, and when they count as
 * present.
 */
#include <string.h>

#include "base/num.h"
#include "datasources/datasources.h"
#include "lib/test.h"
#include "lib/view_fixture.h"

#define OBJECT(name, more) \
    "{\"metadata\":{\"name\":\"" name "\",\"namespace\":\"n\",\"uid\":\"" name "\"" more "}}"
#define STATUS(name, status)                                                   \
    "{\"metadata\":{\"name\":\"" name "\",\"namespace\":\"n\",\"uid\":\"" name \
    "\"},\"status\":{" status "}}"
#define SOURCE(name, source)                                                   \
    "{\"metadata\":{\"name\":\"" name "\",\"namespace\":\"n\",\"uid\":\"" name \
    "\"},\"spec\":{"                                                           \
    "\"source\":{" source "}}}"
#define PVC      "\"pvc\":{\"namespace\":\"\",\"name\":\"disk\"}"
#define SNAPSHOT "\"snapshot\":{\"name\":\"snap\"}"
#define POINTER  "\"dataSource\":{\"name\":\"other\"}"
#define BOUND    STATUS("disk", "\"phase\":\"Bound\"")
#define DELETED  ",\"deletionTimestamp\":\"2026-01-01T00:00:00Z\""

/* Does nothing if the object is NULL. */
static void put_object(struct dc_view *v, enum dc_kube_kind kind, const char *object)
{
    if (object)
        view_put(v, kind, json_loads(object, 0, NULL));
}

TEST(the_referenced_objects_decide_the_ready_reason)
{
    static const struct {
        const char *name;
        const char *source, *other, *claim, *snapshot, *dv;
        const char *reason, *origin; /* namespace/name */
    } rows[] = {
        {"no source", "", NULL, NULL, NULL, NULL, "NoSource", "/"},
        {"the PVC is missing", PVC, NULL, NULL, NULL, NULL, "NotFound", "n/disk"},
        {"a bound PVC", PVC, NULL, BOUND, NULL, NULL, "Ready", "n/disk"},
        {"an unbound PVC", PVC, NULL, OBJECT("disk", ""), NULL, NULL, "Pending", "n/disk"},
        {"the PVC is being deleted", PVC, NULL, OBJECT("disk", DELETED), NULL, NULL, "NotFound",
         "n/disk"},
        {"a DataVolume without a PVC", PVC, NULL, NULL, NULL, OBJECT("disk", ""), "Pending",
         "n/disk"},
        {"the DataVolume is importing", PVC, NULL, NULL, NULL,
         STATUS("disk", "\"phase\":\"ImportInProgress\""), "ImportInProgress", "n/disk"},
        {"the DataVolume is being deleted", PVC, NULL, NULL, NULL, OBJECT("disk", DELETED),
         "NotFound", "n/disk"},
        {"the PVC is in another namespace", "\"pvc\":{\"namespace\":\"m\",\"name\":\"disk\"}",
         NULL, BOUND, NULL, NULL, "NotFound", "m/disk"},
        {"the snapshot is not ready", SNAPSHOT, NULL, NULL, OBJECT("snap", ""), NULL,
         "SnapshotNotReady", "n/snap"},
        {"a ready snapshot", SNAPSHOT, NULL, NULL, STATUS("snap", "\"readyToUse\":true"), NULL,
         "Ready", "n/snap"},
        {"the referenced DataSource is missing", POINTER, NULL, BOUND, NULL, NULL, "NotFound",
         "/"},
        {"a reference to another DataSource", POINTER, SOURCE("other", PVC), BOUND, NULL, NULL,
         "Ready", "n/disk"},
        {"a reference to a reference", POINTER, SOURCE("other", POINTER), BOUND, NULL, NULL,
         "MaxReferenceDepthReached", "/"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_view *v = view_begin();
        dc_autojson json_t *ds = json_loads(SOURCE("self", ""), 0, NULL);
        char source[128], origin[64];
        struct dc_ds_observation s;
        struct dc_ds_plan p;

        (void)snprintf(source, sizeof source, "{%s}", rows[i].source);
        (void)json_object_set_new(dc_json_at(ds, "spec"), "source",
                                  json_loads(source, 0, NULL));
        put_object(v, DC_KUBE_DATASOURCE, rows[i].other);
        put_object(v, DC_KUBE_PVC, rows[i].claim);
        put_object(v, DC_KUBE_SNAPSHOT, rows[i].snapshot);
        put_object(v, DC_KUBE_DATAVOLUME, rows[i].dv);
        dc_ds_observe(v, ds, &s);
        dc_ds_plan_next(&s.observed, &p);
        (void)snprintf(origin, sizeof origin, "%s/%s", p.origin.ns, p.origin.name);
        if (strcmp(p.reason, rows[i].reason) != 0 || strcmp(origin, rows[i].origin) != 0)
            fail_msg("%s: %s, %s", rows[i].name, p.reason, origin);
        view_end(v);
    }
}

// SPDX-License-Identifier: Apache-2.0
/*
 * test_datavolumes_observe.c - who owns a PVC, the size of a new one, and what was reported
 * earlier.
 */
#include <string.h>

#include "base/num.h"
#include "datavolumes/observe.h"
#include "lib/test.h"
#include "lib/view_fixture.h"

#define DV(annotations, spec)                                                            \
    "{\"metadata\":{\"name\":\"d\",\"namespace\":\"n\",\"uid\":\"u-1\",\"annotations\":" \
    "{" annotations "}},\"spec\":{" spec "},\"status\":{\"phase\":\"ImportInProgress\"}}"
#define BLANK "\"source\":{\"blank\":{}},\"pvc\":{\"resources\":{\"requests\":{\"storage\":1}}}"
#define HTTP  "\"source\":{\"http\":{\"url\":\"http://h/a\"}},\"storage\":{}"
#define CLAIM(uid, more) \
    "{\"metadata\":{\"name\":\"d\",\"namespace\":\"n\",\"uid\":\"" uid "\"" more "}}"
#define OWNER(uid)       ",\"ownerReferences\":[{\"controller\":true,\"uid\":\"" uid "\"}]"
#define NOTE(key, value) ",\"annotations\":{\"cdi.kubevirt.io/" key "\":\"" value "\"}"
#define IMPORT(status)                                                                        \
    "{\"metadata\":{\"name\":\"datavolume-u-1\",\"namespace\":\"n\",\"uid\":\"i-1\"}," status \
    "}"
#define PROBED "\"conditions\":[{\"type\":\"Probed\",\"status\":\"True\"}]"
#define PROBLEM(reason)                                                              \
    "\"conditions\":[{\"type\":\"Probed\",\"status\":\"False\",\"reason\":\"" reason \
    "\",\"message\":\"why\"}]"

struct world {
    struct dc_view *view;
    struct dc_dv_state state;
    struct dc_dv_observation seen;
};

/* Does nothing if the text is NULL. */
static void put_object(struct world *w, enum dc_kube_kind kind, const char *text)
{
    if (text)
        view_put(w->view, kind, json_loads(text, 0, NULL));
}

static void observe_world(struct world *w)
{
    dc_dv_observe(w->view, dc_view_get(w->view, DC_KUBE_DATAVOLUME, "n", "d"), &w->state,
                  &w->seen);
}

static void begin_world(struct world *w, const char *dv, const char *claim, const char *import)
{
    *w = (struct world){.view = view_begin()};
    put_object(w, DC_KUBE_DATAVOLUME, dv);
    put_object(w, DC_KUBE_PVC, claim);
    put_object(w, DC_KUBE_IMPORT, import);
    observe_world(w);
}

TEST(the_owner_of_an_existing_pvc_is_determined)
{
    static const char plain[] = DV("", BLANK);
    static const char adopts[] = DV("\"cdi.kubevirt.io/allowClaimAdoption\":\"true\"", BLANK);
    static const struct {
        const char *name;
        const char *dv, *claim;
        enum dc_dv_owner owner;
    } rows[] = {
        {"no PVC", plain, NULL, DC_DV_NO_CLAIM},
        {"its own PVC", plain, CLAIM("c", OWNER("u-1")), DC_DV_OWN},
        /* It belongs to an earlier DataVolume with that name. */
        {"another owner", plain, CLAIM("c", OWNER("u-2")), DC_DV_FOREIGN},
        {"another owner, although adoption is allowed", adopts, CLAIM("c", OWNER("u-2")),
         DC_DV_FOREIGN},
        {"no owner", plain, CLAIM("c", ""), DC_DV_FOREIGN},
        {"no owner, and adoption is allowed", adopts, CLAIM("c", ""), DC_DV_ADOPTABLE},
        {"created for this DataVolume, but without an owner", adopts,
         CLAIM("c", NOTE("createdForDataVolume", "u-1")), DC_DV_FOREIGN},
        {"created for an earlier DataVolume", adopts,
         CLAIM("c", NOTE("createdForDataVolume", "u-0")), DC_DV_ADOPTABLE},
        {"populated for this name", plain, CLAIM("c", NOTE("storage.populatedFor", "d")),
         DC_DV_ADOPTABLE},
        {"populated for another name", plain, CLAIM("c", NOTE("storage.populatedFor", "e")),
         DC_DV_FOREIGN},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct world w;

        begin_world(&w, rows[i].dv, rows[i].claim, NULL);
        if (w.seen.observed.claim.owner != rows[i].owner)
            fail_msg("%s: %d", rows[i].name, (int)w.seen.observed.claim.owner);
        view_end(w.view);
    }
}

TEST(the_image_size_comes_from_the_imports_status)
{
    static const struct {
        const char *import;
        enum dc_dv_size size;
        uint64_t bytes;
    } rows[] = {
        {NULL, DC_DV_SIZE_PROBING, 0},
        {IMPORT("\"status\":{}"), DC_DV_SIZE_PROBING, 0},
        {IMPORT("\"status\":{" PROBED "}"), DC_DV_SIZE_UNREPORTED, 0},
        {IMPORT("\"status\":{\"virtualSize\":4096," PROBED "}"), DC_DV_SIZE_KNOWN, 4096},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct world w;

        begin_world(&w, DV("", HTTP), NULL, rows[i].import);
        assert_int_equal(w.seen.observed.size, rows[i].size);
        assert_int_equal(w.seen.defaults.bytes, rows[i].bytes);
        view_end(w.view);
    }
}

/* Some drivers do not report the size of a snapshot. */
TEST(a_snapshot_without_a_size_uses_that_of_its_pvc)
{
#define SNAPSHOT(noted, status)                                                               \
    "{\"metadata\":{\"name\":\"s\",\"namespace\":\"n\",\"uid\":\"s\",\"annotations\":{" noted \
    "},\"creationTimestamp\":\"2026-01-02T00:00:00Z\"},\"spec\":{\"source\":{"                \
    "\"persistentVolumeClaimName\":\"c\"}},\"status\":{" status "}}"
#define TAKEN_OF(since)                                                                      \
    "{\"metadata\":{\"name\":\"c\",\"namespace\":\"n\",\"uid\":\"c\",\"creationTimestamp\":" \
    "\"" since "\"},\"status\":{\"capacity\":{\"storage\":\"2Ki\"}}}"
#define READY "\"readyToUse\":true"
#define NOTED "\"" DC_DV_ANNOTATION_SOURCE_SIZE "\":\"1Ki\""
    static const struct {
        const char *name;
        const char *snapshot;
        enum dc_dv_size size;
        uint64_t bytes;
        const char *claim;
    } rows[] = {
        {"a restore size", SNAPSHOT("", "\"restoreSize\":\"4Ki\""), DC_DV_SIZE_KNOWN, 4096,
         NULL},
        {"a restore size of 0", SNAPSHOT("", "\"restoreSize\":\"0\""), DC_DV_SIZE_OF_ORIGIN, 0,
         NULL},
        {"no restore size", SNAPSHOT("", ""), DC_DV_SIZE_OF_ORIGIN, 0, NULL},
        {"the restore size exceeds the annotation", SNAPSHOT(NOTED, "\"restoreSize\":\"4Ki\""),
         DC_DV_SIZE_KNOWN, 4096, NULL},
        {"an annotation and a restore size of 0", SNAPSHOT(NOTED, "\"restoreSize\":\"0\""),
         DC_DV_SIZE_KNOWN, 1024, NULL},
        {"only an annotation", SNAPSHOT(NOTED, ""), DC_DV_SIZE_KNOWN, 1024, NULL},
        {"the size of the source PVC", SNAPSHOT("", READY), DC_DV_SIZE_KNOWN, 2048,
         TAKEN_OF("2026-01-01T00:00:00Z")},
        {"the annotation overrides the source PVC", SNAPSHOT(NOTED, READY), DC_DV_SIZE_KNOWN,
         1024, TAKEN_OF("2026-01-01T00:00:00Z")},
        {"the source PVC exceeds the restore size", SNAPSHOT("", "\"restoreSize\":\"620\""),
         DC_DV_SIZE_KNOWN, 2048, TAKEN_OF("2026-01-01T00:00:00Z")},
        {"the annotation exceeds the restore size", SNAPSHOT(NOTED, "\"restoreSize\":\"620\""),
         DC_DV_SIZE_KNOWN, 1024, NULL},
        {"the PVC is newer than the snapshot", SNAPSHOT("", READY), DC_DV_SIZE_UNREPORTED, 0,
         TAKEN_OF("2026-01-03T00:00:00Z")},
        {"the source PVC is gone", SNAPSHOT("", READY), DC_DV_SIZE_UNREPORTED, 0, NULL},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct world w;
        struct dc_dv_plan plan;

        print_message("%s\n", rows[i].name);
        begin_world(&w, DV("", "\"source\":{\"snapshot\":{\"name\":\"s\"}},\"storage\":{}"),
                    NULL, NULL);
        put_object(&w, DC_KUBE_SNAPSHOT, rows[i].snapshot);
        put_object(&w, DC_KUBE_PVC, rows[i].claim);
        observe_world(&w);
        if (w.seen.observed.size != rows[i].size || w.seen.defaults.bytes != rows[i].bytes)
            fail_msg("%s: %d, %llu", rows[i].name, w.seen.observed.size,
                     (unsigned long long)w.seen.defaults.bytes);
        dc_dv_plan_next(&w.seen.observed, &plan);
        assert_int_equal(plan.step == DC_DV_FAILED, rows[i].size == DC_DV_SIZE_UNREPORTED);
        assert_int_equal(strstr(plan.bound.message, "VolumeSnapshot does not report") != NULL,
                         rows[i].size == DC_DV_SIZE_UNREPORTED);
        view_end(w.view);
    }
}

TEST(a_snapshot_has_the_volume_mode_of_its_content)
{
    struct world w;

    begin_world(&w, DV("", "\"source\":{\"snapshot\":{\"name\":\"s\"}},\"storage\":{}"), NULL,
                NULL);
    put_object(
        &w, DC_KUBE_SNAPSHOT,
        SNAPSHOT("", "\"restoreSize\":\"64Mi\",\"boundVolumeSnapshotContentName\":\"c\""));
    observe_world(&w);
    assert_int_equal(w.seen.observed.size, DC_DV_SIZE_OF_ORIGIN);
    put_object(&w, DC_KUBE_SNAPSHOTCONTENT,
               "{\"metadata\":{\"name\":\"c\"},\"spec\":{\"sourceVolumeMode\":\"Block\"}}");
    observe_world(&w);
    assert_int_equal(w.seen.observed.size, DC_DV_SIZE_KNOWN);
    dc_autojson json_t *spec = dc_dv_storage_spec_make(w.seen.dv, &w.seen.defaults);

    assert_false(dc_json_text_is(spec, "volumeMode", "Block"));
    assert_int_equal(dc_json_int(spec, "resources.requests.storage"), 78 << 20);
    view_end(w.view);
}

/* A server may come back, but a missing file does not. */
TEST(only_a_permanent_probe_error_fails_the_datavolume)
{
    static const struct {
        const char *import;
        enum dc_phase phase;
    } rows[] = {
        {IMPORT("\"status\":{}"), DC_PHASE_NONE},
        {IMPORT("\"status\":{" PROBLEM("SourceUnreachable") "}"), DC_PHASE_Resolving},
        {IMPORT("\"status\":{" PROBLEM("NoAgent") "}"), DC_PHASE_Resolving},
        {IMPORT("\"status\":{" PROBLEM("SourceNotFound") "}"), DC_PHASE_Failed},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct world w;

        begin_world(&w, DV("", HTTP), NULL, rows[i].import);
        assert_int_equal(w.seen.observed.population.phase, rows[i].phase);
        assert_string_equal(w.seen.observed.population.last_error,
                            rows[i].phase == DC_PHASE_NONE ? "" : "why");
        view_end(w.view);
    }
}

/* Version 0.1 wrote no status.error, so its errors are classified by the condition. */
TEST(an_error_is_classified_by_its_fields_not_its_text)
{
#define FAILED(reason, message, more)                                                        \
    "{\"metadata\":{\"name\":\"d\",\"namespace\":\"n\",\"uid\":\"p\",\"ownerReferences\":[{" \
    "\"uid\":\"c\"}]},\"status\":{\"phase\":\"Failed\",\"conditions\":[{\"type\":"           \
    "\"Populated\","                                                                         \
    "\"reason\":\"" reason "\",\"message\":\"" message "\"}]" more "}}"
#define ERROR(reason, more) \
    ",\"error\":{\"reason\":\"" reason "\",\"message\":\"why\"," more "}"
#define OLD_CHECKSUM "the checksum of the source is md5:0, expected md5:1"
    static const struct {
        const char *name;
        /* The reason of the condition Running, and the start of its message. */
        const char *population, *reason, *message;
        enum dc_dv_action action;
    } rows[] = {
        {"an HTTP status",
         FAILED("SourceNotFound", "why; advice",
                ERROR("SourceNotFound", "\"remedy\":\"CorrectSource\",\"httpStatus\":410")),
         "Error",
         "Unable to connect to http data source: expected status code 200, got 410. Status: "
         "410 Gone: why; fix the source",
         DC_DV_PAUSE},
        {"a checksum that differs",
         FAILED(
             "SourceCorrupt", "why; advice",
             ERROR("SourceCorrupt", "\"remedy\":\"CorrectContent\",\"checksumDiffers\":true")),
         "ChecksumError",
         "Unable to process data: checksum validation failed: checksum mismatch: why; create "
         "the DataVolume again",
         DC_DV_REST},
        {"only the text mentions a checksum",
         FAILED("SourceCorrupt", OLD_CHECKSUM,
                ERROR("SourceCorrupt", "\"remedy\":\"CorrectContent\"")),
         "Error", "Unable to process data: why; fix the source", DC_DV_PAUSE},
        {"an HTTP status from version 0.1",
         FAILED("SourceNotFound", "h/a answers 404 (not found); check the url", ""), "Error",
         "Unable to connect to http data source: expected status code 200, got 404. Status: "
         "404 Not Found: h/a answers 404",
         DC_DV_PAUSE},
        {"a checksum error from version 0.1", FAILED("SourceCorrupt", OLD_CHECKSUM, ""),
         "ChecksumError",
         "Unable to process data: checksum validation failed: checksum mismatch: " OLD_CHECKSUM,
         DC_DV_REST},
        {"a PVC that is too small, from version 0.1", FAILED("ClaimTooSmall", "why", ""),
         "Error",
         "DataVolume too small to contain image: why; create the DataVolume again with a "
         "larger size",
         DC_DV_PAUSE},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_dv_plan plan;
        struct world w;

        print_message("%s\n", rows[i].name);
        begin_world(&w, DV("", HTTP), CLAIM("c", OWNER("u-1")), NULL);
        put_object(&w, DC_KUBE_POPULATION, rows[i].population);
        observe_world(&w);
        dc_dv_plan_next(&w.seen.observed, &plan);
        assert_string_equal(plan.running.reason, rows[i].reason);
        assert_memory_equal(plan.running.message, rows[i].message, strlen(rows[i].message));
        assert_int_equal(plan.action, rows[i].action);
        view_end(w.view);
    }
}

/* A new controller continues from the stored phase, but a new PVC starts over. */
TEST(the_stored_phase_counts_only_for_the_same_pvc)
{
    struct world w;

    begin_world(&w, DV("", BLANK), CLAIM("c-1", OWNER("u-1")), NULL);
    assert_int_equal(w.seen.observed.before, DC_DV_RUNNING);
    put_object(&w, DC_KUBE_PVC, CLAIM("c-2", OWNER("u-1")));
    observe_world(&w);
    assert_int_equal(w.seen.observed.before, DC_DV_PENDING);
    view_end(w.view);
}

#define REFERENCE(ns) \
    "\"sourceRef\":{\"kind\":\"DataSource\",\"name\":\"s\"" ns "},\"storage\":{}"
#define IN(ns) ",\"namespace\":\"" ns "\""
#define ORIGIN(ns, name, size)                                                         \
    "{\"metadata\":{\"name\":\"" name "\",\"namespace\":\"" ns "\",\"uid\":\"" ns name \
    "\"},\"status\":{\"phase\":\"Bound\",\"capacity\":{\"storage\":\"" size "\"}}}"
#define DATASOURCE(ns, pvc)                                                                   \
    "{\"metadata\":{\"name\":\"s\",\"namespace\":\"" ns "\",\"uid\":\"s-" ns "\"},\"spec\":{" \
    "\"source\":{\"pvc\":{" pvc "}}}}"
#define CLONE(source)                                                                  \
    "{\"metadata\":{\"name\":\"datavolume-u-1\",\"namespace\":\"n\",\"uid\":\"c-1\"}," \
    "\"spec\":{\"source\":{\"kind\":\"PersistentVolumeClaim\"," source "}}}"

TEST(source_ref_is_resolved_only_within_permitted_namespaces)
{
    static const char here[] = DV("", REFERENCE("")), there[] = DV("", REFERENCE(IN("g")));
    static const struct {
        const char *name;
        const char *dv, *datasource, *clone;
        enum dc_dv_reference reference;
        const char *origin;
        uint64_t bytes;
    } rows[] = {
        {"no DataSource", here, NULL, NULL, DC_DV_REFERENCE_WAITS, "", 0},
        {"the DataSource is in the wrong namespace", there, DATASOURCE("n", "\"name\":\"a\""),
         NULL, DC_DV_REFERENCE_WAITS, "", 0},
        {"the DataSource's PVC is missing", there, DATASOURCE("g", "\"name\":\"none\""), NULL,
         DC_DV_REFERENCE_WAITS, "", 0},
        {"a PVC in the DataSource's namespace", there, DATASOURCE("g", "\"name\":\"a\""), NULL,
         DC_DV_REFERENCE_KNOWN, "g/a", 4096},
        {"a PVC in the DataVolume's namespace", there,
         DATASOURCE("g", "\"name\":\"b\"" IN("n")), NULL, DC_DV_REFERENCE_KNOWN, "n/b", 8192},
        {"a PVC in a namespace that is not referenced", here,
         DATASOURCE("n", "\"name\":\"a\"" IN("g")), NULL, DC_DV_REFERENCE_FORBIDDEN, "", 0},
        /* The Clone keeps the resolved source, whatever happens to the DataSource. */
        {"the DataSource is gone", there, NULL, CLONE("\"name\":\"a\"" IN("g")),
         DC_DV_REFERENCE_KNOWN, "g/a", 4096},
        {"the DataSource is unchanged", there, DATASOURCE("g", "\"name\":\"a\""),
         CLONE("\"name\":\"a\"" IN("g")), DC_DV_REFERENCE_KNOWN, "g/a", 4096},
        {"the DataSource has changed", there, DATASOURCE("g", "\"name\":\"a\""),
         CLONE("\"name\":\"b\""), DC_DV_REFERENCE_CHANGED, "n/b", 8192},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char origin[16] = "";
        struct world w;

        begin_world(&w, rows[i].dv, ORIGIN("g", "a", "4Ki"), NULL);
        put_object(&w, DC_KUBE_PVC, ORIGIN("n", "b", "8Ki"));
        put_object(&w, DC_KUBE_DATASOURCE, rows[i].datasource);
        put_object(&w, DC_KUBE_CLONE, rows[i].clone);
        observe_world(&w);
        if (w.seen.origin.kind != DC_DS_NOTHING)
            (void)snprintf(origin, sizeof origin, "%s/%s", w.seen.origin.ns,
                           w.seen.origin.name);
        if (w.seen.observed.reference.state != rows[i].reference ||
            strcmp(origin, rows[i].origin) != 0 || w.seen.defaults.bytes != rows[i].bytes)
            fail_msg("%s: %d, %s, %s", rows[i].name, (int)w.seen.observed.reference.state,
                     origin, w.seen.why);
        view_end(w.view);
    }
}

/* Clients compare it with the StorageProfile. */
TEST(the_clone_type_is_reported_in_cdis_terms)
{
#define CLASS(strategy)                                               \
    "{\"metadata\":{\"name\":\"sc\",\"uid\":\"sc\",\"annotations\":{" \
    "\"cdi.kubevirt.io/clone-strategy\":\"" strategy "\"}},\"provisioner\":\"a.b\"}"
#define POPULATION(strategy)                                                                 \
    "{\"metadata\":{\"name\":\"d\",\"namespace\":\"n\",\"uid\":\"p\",\"ownerReferences\":[{" \
    "\"uid\":\"c\"}]},\"status\":{\"strategy\":\"" strategy "\"}}"
    static const struct {
        const char *class, *population, *clone_type;
    } rows[] = {
        {CLASS("snapshot"), POPULATION("csi"), "snapshot"},
        {CLASS("csi-clone"), POPULATION("csi"), "csi-clone"},
        {CLASS("csi-clone"), POPULATION("copy"), "copy"},
        {NULL, POPULATION("csi"), "snapshot"},
        {CLASS("snapshot"), NULL, ""},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct world w;

        begin_world(&w,
                    DV("", "\"source\":{\"pvc\":{\"name\":\"a\"}},"
                           "\"pvc\":{\"storageClassName\":\"sc\"}"),
                    CLAIM("c", OWNER("u-1")), NULL);
        put_object(&w, DC_KUBE_STORAGECLASS, rows[i].class);
        put_object(&w, DC_KUBE_POPULATION, rows[i].population);
        observe_world(&w);
        assert_string_equal(w.seen.clone_type, rows[i].clone_type);
        view_end(w.view);
    }
}

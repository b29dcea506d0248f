// SPDX-License-Identifier: Apache-2.0
/* test_datavolumes_observe.c - whose a claim is, how large a new one is to be, and what was reported before. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "datavolumes/observe.h"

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
    struct dc_kube_cache *datavolumes, *claims, *imports, *clones, *datasources, *others;
    struct dc_dv_caches caches;
    struct dc_dv_entry entry;
    struct dc_dv_observation seen;
};

static struct dc_kube_cache *make_cache(enum dc_kube_kind kind)
{
    static const struct dc_kube_cache_events nobody;
    struct dc_kube_cache *cache;
    struct dc_err err = {0};

    assert_int_equal(dc_kube_cache_new(kind, NULL, &nobody, &cache, &err), 0);
    return cache;
}

/* NULL: there is none. */
static void put_object(struct dc_kube_cache *cache, const char *text)
{
    struct dc_err err = {0};

    if (!text)
        return;
    dc_autojson json_t *object = json_loads(text, 0, NULL);
    assert_non_null(object);
    assert_int_equal(dc_kube_cache_put(cache, object, &err), 0);
}

static void begin_world(struct world *w, const char *dv, const char *claim, const char *import)
{
    *w = (struct world){.datavolumes = make_cache(DC_KUBE_DATAVOLUME),
                        .claims = make_cache(DC_KUBE_PVC),
                        .imports = make_cache(DC_KUBE_IMPORT),
                        .clones = make_cache(DC_KUBE_CLONE),
                        .datasources = make_cache(DC_KUBE_DATASOURCE),
                        .others = make_cache(DC_KUBE_STORAGECLASS),
                        .entry = {.uid = "u-1"}};
    w->caches = (struct dc_dv_caches){
        .datavolumes = w->datavolumes,
        .claims = w->claims,
        .populations = w->others,
        .of_class = {w->others, w->others, w->others},
        .snapshots = w->others,
        .datasources = w->datasources,
        .sources = {w->imports, w->clones, w->others},
    };
    put_object(w->datavolumes, dv);
    put_object(w->claims, claim);
    put_object(w->imports, import);
    dc_dv_observe(&w->caches, &w->entry, &w->seen);
}

static void end_world(struct world *w)
{
    dc_kube_cache_free(w->datavolumes);
    dc_kube_cache_free(w->claims);
    dc_kube_cache_free(w->imports);
    dc_kube_cache_free(w->clones);
    dc_kube_cache_free(w->datasources);
    dc_kube_cache_free(w->others);
}

static void whose_a_claim_is(void **state)
{
    static const char plain[] = DV("", BLANK);
    static const char adopts[] = DV("\"cdi.kubevirt.io/allowClaimAdoption\":\"true\"", BLANK);
    static const struct {
        const char *dv, *claim;
        enum dc_dv_owner owner;
    } rows[] = {
        {plain, NULL, DC_DV_NO_CLAIM},
        {plain, CLAIM("c", OWNER("u-1")), DC_DV_OWN},
        {plain, CLAIM("c", OWNER("u-2")),
         DC_DV_FOREIGN}, /* of an earlier DataVolume of that name */
        {adopts, CLAIM("c", OWNER("u-2")), DC_DV_FOREIGN},
        {plain, CLAIM("c", ""), DC_DV_FOREIGN},
        {adopts, CLAIM("c", ""), DC_DV_ADOPTABLE},
        {adopts, CLAIM("c", NOTE("createdForDataVolume", "u-1")), DC_DV_FOREIGN},
        {adopts, CLAIM("c", NOTE("createdForDataVolume", "u-0")), DC_DV_ADOPTABLE},
        {plain, CLAIM("c", NOTE("storage.populatedFor", "d")), DC_DV_ADOPTABLE},
        {plain, CLAIM("c", NOTE("storage.populatedFor", "e")), DC_DV_FOREIGN},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct world w;

        begin_world(&w, rows[i].dv, rows[i].claim, NULL);
        if (w.seen.observed.claim.owner != rows[i].owner)
            fail_msg("row %zu: %d", i, (int)w.seen.observed.claim.owner);
        end_world(&w);
    }
}

static void size_of_an_image(void **state)
{
    static const struct {
        const char *import;
        enum dc_dv_size size;
        uint64_t bytes;
    } rows[] = {
        {NULL, DC_DV_SIZE_ASKED, 0},
        {IMPORT("\"status\":{}"), DC_DV_SIZE_ASKED, 0},
        {IMPORT("\"status\":{" PROBED "}"), DC_DV_SIZE_UNTOLD, 0},
        {IMPORT("\"status\":{\"virtualSize\":4096," PROBED "}"), DC_DV_SIZE_KNOWN, 4096},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct world w;

        begin_world(&w, DV("", HTTP), NULL, rows[i].import);
        assert_int_equal(w.seen.observed.size, rows[i].size);
        assert_int_equal(w.seen.defaults.bytes, rows[i].bytes);
        end_world(&w);
    }
}

/* Some drivers do not tell the size of a snapshot. */
static void size_of_a_snapshot(void **state)
{
#define SNAPSHOT(noted, status)                                                               \
    "{\"metadata\":{\"name\":\"s\",\"namespace\":\"n\",\"uid\":\"s\",\"annotations\":{" noted \
    "},\"creationTimestamp\":\"2026-01-02T00:00:00Z\"},\"spec\":{\"source\":{"                \
    "\"persistentVolumeClaimName\":\"c\"}},\"status\":{" status "}}"
#define TAKEN_OF(since)                                                                      \
    "{\"metadata\":{\"name\":\"c\",\"namespace\":\"n\",\"uid\":\"c\",\"creationTimestamp\":" \
    "\"" since "\"},\"status\":{\"capacity\":{\"storage\":\"2Ki\"}}}"
#define READY "\"readyToUse\":true"
#define NOTED "\"" DC_DV_NOTE_SOURCE_SIZE "\":\"1Ki\""
    static const struct {
        const char *snapshot;
        enum dc_dv_size size;
        uint64_t bytes;
        const char *claim;
    } rows[] = {
        {SNAPSHOT("", "\"restoreSize\":\"4Ki\""), DC_DV_SIZE_KNOWN, 4096, NULL},
        {SNAPSHOT("", "\"restoreSize\":\"0\""), DC_DV_SIZE_OF_ORIGIN, 0, NULL},
        {SNAPSHOT("", ""), DC_DV_SIZE_OF_ORIGIN, 0, NULL},
        {SNAPSHOT(NOTED, "\"restoreSize\":\"4Ki\""), DC_DV_SIZE_KNOWN, 4096, NULL},
        {SNAPSHOT(NOTED, "\"restoreSize\":\"0\""), DC_DV_SIZE_KNOWN, 1024, NULL},
        {SNAPSHOT(NOTED, ""), DC_DV_SIZE_KNOWN, 1024, NULL},
        {SNAPSHOT("", READY), DC_DV_SIZE_KNOWN, 2048, TAKEN_OF("2026-01-01T00:00:00Z")},
        {SNAPSHOT(NOTED, READY), DC_DV_SIZE_KNOWN, 1024, TAKEN_OF("2026-01-01T00:00:00Z")},
        /* Another claim of that name. */
        {SNAPSHOT("", READY), DC_DV_SIZE_UNTOLD, 0, TAKEN_OF("2026-01-03T00:00:00Z")},
        {SNAPSHOT("", READY), DC_DV_SIZE_UNTOLD, 0, NULL},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct world w;
        struct dc_dv_plan plan;

        begin_world(&w, DV("", "\"source\":{\"snapshot\":{\"name\":\"s\"}},\"storage\":{}"),
                    NULL, NULL);
        put_object(w.others, rows[i].snapshot);
        put_object(w.claims, rows[i].claim);
        dc_dv_observe(&w.caches, &w.entry, &w.seen);
        if (w.seen.observed.size != rows[i].size || w.seen.defaults.bytes != rows[i].bytes)
            fail_msg("row %zu: %d, %llu", i, w.seen.observed.size,
                     (unsigned long long)w.seen.defaults.bytes);
        dc_dv_plan_next(&w.seen.observed, &plan);
        assert_int_equal(plan.step == DC_DV_FAILED, rows[i].size == DC_DV_SIZE_UNTOLD);
        assert_int_equal(strstr(plan.bound.message, "VolumeSnapshot does not tell") != NULL,
                         rows[i].size == DC_DV_SIZE_UNTOLD);
        end_world(&w);
    }
}

/* Why there is no size yet: a server may come back, a missing file does not. */
static void problem_of_an_image(void **state)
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

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct world w;

        begin_world(&w, DV("", HTTP), NULL, rows[i].import);
        assert_int_equal(w.seen.observed.population.phase, rows[i].phase);
        assert_string_equal(w.seen.observed.population.last_error,
                            rows[i].phase == DC_PHASE_NONE ? "" : "why");
        end_world(&w);
    }
}

/* A new controller goes on from the phase that is there; a new claim begins anew. */
static void what_was_reported(void **state)
{
    struct dc_err err = {0};
    struct world w;

    (void)state;
    begin_world(&w, DV("", BLANK), CLAIM("c-1", OWNER("u-1")), NULL);
    assert_int_equal(w.seen.observed.before, DC_DV_RUNNING);
    dc_autojson json_t *gone = json_loads(CLAIM("c-1", ""), 0, NULL);
    assert_int_equal(dc_kube_cache_drop(w.claims, gone, &err), 0);
    put_object(w.claims, CLAIM("c-2", OWNER("u-1")));
    dc_dv_observe(&w.caches, &w.entry, &w.seen);
    assert_int_equal(w.seen.observed.before, DC_DV_PENDING);
    end_world(&w);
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

/* What sourceRef leads to, and where to: not to a namespace for which nobody was asked. */
static void references(void **state)
{
    static const char here[] = DV("", REFERENCE("")), there[] = DV("", REFERENCE(IN("g")));
    static const struct {
        const char *dv, *datasource, *clone;
        enum dc_dv_reference reference;
        const char *origin;
        uint64_t bytes;
    } rows[] = {
        {here, NULL, NULL, DC_DV_REFERENCE_WAITS, "", 0},
        {there, DATASOURCE("n", "\"name\":\"a\""), NULL, DC_DV_REFERENCE_WAITS, "", 0},
        {there, DATASOURCE("g", "\"name\":\"none\""), NULL, DC_DV_REFERENCE_WAITS, "", 0},
        {there, DATASOURCE("g", "\"name\":\"a\""), NULL, DC_DV_REFERENCE_KNOWN, "g/a", 4096},
        {there, DATASOURCE("g", "\"name\":\"b\"" IN("n")), NULL, DC_DV_REFERENCE_KNOWN, "n/b",
         8192},
        {here, DATASOURCE("n", "\"name\":\"a\"" IN("g")), NULL, DC_DV_REFERENCE_FORBIDDEN, "",
         0},
        /* The Clone has what was found, whatever becomes of the DataSource. */
        {there, NULL, CLONE("\"name\":\"a\"" IN("g")), DC_DV_REFERENCE_KNOWN, "g/a", 4096},
        {there, DATASOURCE("g", "\"name\":\"a\""), CLONE("\"name\":\"a\"" IN("g")),
         DC_DV_REFERENCE_KNOWN, "g/a", 4096},
        {there, DATASOURCE("g", "\"name\":\"a\""), CLONE("\"name\":\"b\""),
         DC_DV_REFERENCE_CHANGED, "n/b", 8192},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char origin[16] = "";
        struct world w;

        begin_world(&w, rows[i].dv, ORIGIN("g", "a", "4Ki"), NULL);
        put_object(w.claims, ORIGIN("n", "b", "8Ki"));
        put_object(w.datasources, rows[i].datasource);
        put_object(w.clones, rows[i].clone);
        dc_dv_observe(&w.caches, &w.entry, &w.seen);
        if (w.seen.origin.kind != DC_DS_NOTHING)
            (void)snprintf(origin, sizeof origin, "%s/%s", w.seen.origin.ns,
                           w.seen.origin.name);
        if (w.seen.observed.reference.state != rows[i].reference ||
            strcmp(origin, rows[i].origin) != 0 || w.seen.defaults.bytes != rows[i].bytes)
            fail_msg("row %zu: %d, %s, %s", i, (int)w.seen.observed.reference.state, origin,
                     w.seen.why);
        end_world(&w);
    }
}

/* Clients compare it with the StorageProfile. */
static void how_it_was_cloned(void **state)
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

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct world w;

        begin_world(&w,
                    DV("", "\"source\":{\"pvc\":{\"name\":\"a\"}},"
                           "\"pvc\":{\"storageClassName\":\"sc\"}"),
                    CLAIM("c", OWNER("u-1")), NULL);
        put_object(w.others, rows[i].class);
        put_object(w.others, rows[i].population);
        dc_dv_observe(&w.caches, &w.entry, &w.seen);
        assert_string_equal(w.seen.clone_type, rows[i].clone_type);
        end_world(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(whose_a_claim_is),    cmocka_unit_test(size_of_an_image),
        cmocka_unit_test(problem_of_an_image), cmocka_unit_test(what_was_reported),
        cmocka_unit_test(references),          cmocka_unit_test(size_of_a_snapshot),
        cmocka_unit_test(how_it_was_cloned),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

// SPDX-License-Identifier: Apache-2.0
/*
 * unit/claims/test_claims_made_from.c - whose data hidden objects have, as the plan sees it: noted, or traced
 * where an older release made them; and which snapshot is for U when its Clone names another source.
 */
#include "observe_fixture.h"

#include "claims/clone.h"

#define GROUP "populator.cdi.kubevirt.io/"
#define OURS  "'labels':{'" GROUP "managed-by':'decant-controller'}"

/* U asks for the Clone `copy` of claim `golden` in namespace theirs; its volume is `theirs-1`. */
static const char user[] =
    "{'metadata':{'namespace':'ns','name':'disk','uid':'u-1','resourceVersion':'10'},'spec':{"
    "'volumeMode':'Block','storageClassName':'fast','resources':{'requests':{'storage':'1Gi'}},"
    "'dataSourceRef':{'apiGroup':'populator.cdi.kubevirt.io','kind':'Clone','name':'copy'}}}";
static const char other_user[] =
    "{'metadata':{'namespace':'ns','name':'more','uid':'u-2','resourceVersion':'10'},'spec':{"
    "'dataSourceRef':{'apiGroup':'populator.cdi.kubevirt.io','kind':'Clone','name':'copy-2'}}}";
static const char clone[] =
    "{'kind':'Clone','metadata':{'namespace':'ns','name':'copy','uid':'s-1','generation':1,"
    "'resourceVersion':'1'},'spec':{'source':{'kind':'PersistentVolumeClaim','name':'golden',"
    "'namespace':'theirs'}}}";
static const char golden[] =
    "{'metadata':{'namespace':'theirs','name':'golden','uid':'g-2','resourceVersion':'1'},"
    "'spec':{'volumeName':'theirs-1'},'status':{'phase':'Bound'}}";
static const char theirs[] =
    "{'metadata':{'name':'theirs-1','uid':'v-9','resourceVersion':'1'},'spec':{'csi':{'driver':"
    "'csi.example'},'claimRef':{'uid':'g-2'}}}";

struct clone_world {
    struct observe_world *w;
    struct dc_kube_cache *extra[5];
};

static int setup(void **state)
{
    static const enum dc_kube_kind kinds[] = {DC_KUBE_SNAPSHOT, DC_KUBE_SNAPSHOTCONTENT,
                                              DC_KUBE_SNAPSHOTCLASS, DC_KUBE_REFERENCEGRANT,
                                              DC_KUBE_POD};
    const struct dc_kube_cache_events nobody = {0};
    struct clone_world *c = calloc(1, sizeof *c);
    struct dc_err err = {0};
    void *world = NULL;

    assert_int_equal(observe_setup(&world), 0);
    c->w = world;
    for (size_t i = 0; i < DC_LEN(kinds); i++)
        assert_int_equal(dc_kube_cache_new(kinds[i], NULL, &nobody, &c->extra[i], &err), 0);
    c->w->caches.snapshots = c->extra[0];
    c->w->caches.contents = c->extra[1];
    c->w->caches.snapshot_classes = c->extra[2];
    c->w->caches.grants = c->extra[3];
    c->w->caches.users = c->extra[4];
    c->w->caches.snapshots_known = c->w->caches.grants_known = true;
    observe_put(c->w->claims, user);
    observe_put(c->w->claims, golden);
    observe_put(c->w->clones, clone);
    observe_put(c->w->volumes, theirs);
    *state = c;
    return 0;
}

static int teardown(void **state)
{
    struct clone_world *c = *state;
    void *world = c->w;

    (void)observe_teardown(&world);
    for (size_t i = 0; i < DC_LEN(c->extra); i++)
        dc_kube_cache_free(c->extra[i]);
    free(c);
    return 0;
}

static void grant(struct clone_world *c, const char *name, const char *since)
{
    char text[640];

    (void)snprintf(text, sizeof text,
                   "{'metadata':{'namespace':'theirs','name':'%s','uid':'%s','resourceVersion':"
                   "'1','creationTimestamp':'%s'},'spec':{'from':[{'group':'','kind':"
                   "'PersistentVolumeClaim','namespace':'ns'}],'to':[{'group':'','kind':"
                   "'PersistentVolumeClaim'}]}}",
                   name, name, since);
    observe_put(c->extra[3], text);
}

/* Our snapshot, for U and u-2, of the claim with that UID; its content has no handle yet. */
static void snapshot(struct clone_world *c, const char *name, const char *origin, bool taken)
{
    char text[640];

    (void)snprintf(text, sizeof text,
                   "{'metadata':{'namespace':'hidden','name':'%s','uid':'%s','resourceVersion':"
                   "'1'," OURS ",'annotations':{'" GROUP "for':'u-1 u-2','" GROUP
                   "origin':'%s'}},'spec':{'source':{'persistentVolumeClaimName':'x'}}}",
                   name, name, origin);
    observe_put(c->extra[0], text);
    (void)snprintf(
        text, sizeof text,
        "{'metadata':{'name':'snapcontent-%s','uid':'c-%s','resourceVersion':'1'," OURS
        "},'spec':{'source':{'volumeHandle':'h'}},'status':{%s}}",
        name, name, taken ? "'snapshotHandle':'s'" : "");
    observe_put(c->extra[1], text);
}

/* P with this in its note of S and in its spec. */
static void hidden(struct clone_world *c, const char *how, const char *spec)
{
    char text[1024];

    (void)snprintf(
        text, sizeof text,
        "{'metadata':{'namespace':'hidden','name':'prime-u-1','uid':'p-1',"
        "'resourceVersion':'20','creationTimestamp':'2026-01-01T00:00:05Z','labels':{"
        "'" GROUP "managed-by':'decant-controller','" GROUP "claim-uid':'u-1'},"
        "'annotations':{'" GROUP "source':'{\\\"uid\\\":\\\"s-1\\\",\\\"generation"
        "\\\":1,\\\"clone\\\":{%s},\\\"spec\\\":{\\\"source\\\":{\\\"kind\\\":"
        "\\\"PersistentVolumeClaim\\\",\\\"name\\\":\\\"golden\\\",\\\"namespace\\\":"
        "\\\"theirs\\\"}}}'}},'spec':{%s},'status':{'phase':'Pending'}}",
        how, spec);
    observe_put(c->w->claims, text);
}

#define NOTE(key, value) "\\\"" key "\\\":\\\"" value "\\\""

static void assert_origin(struct clone_world *c, const char *expected)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};

    observe_entry(c->w, &s);
    assert_string_equal(s.observed.hidden.origin, expected);
}

static void noted(void **state)
{
    hidden(*state, NOTE("way", "csi") "," NOTE("origin", "g-1"),
           "'dataSource':{'name':'clone-u-1'}");
    snapshot(*state, "clone-u-1", "g-2", true);
    assert_origin(*state, "g-1");
}

/* Made by the driver from a snapshot; without that nothing is known. */
static void traced_by_snapshot(void **state)
{
    hidden(*state, NOTE("way", "csi"), "'dataSource':{'name':'clone-u-1'}");
    assert_origin(*state, "");
    snapshot(*state, "clone-u-1", "g-1", true);
    assert_origin(*state, "g-1");
}

static void traced_by_volume(void **state)
{
    hidden(*state, NOTE("way", "copy") "," NOTE("volume", "theirs-1"), "");
    assert_origin(*state, "g-2");
}

static void traced_by_twin(void **state)
{
    struct clone_world *c = *state;

    observe_put(
        c->w->volumes,
        "{'metadata':{'name':'decant-source-u-1','uid':'t','resourceVersion':'1','labels':{"
        "'" GROUP "managed-by':'decant-controller','" GROUP "claim-uid':'u-1'},"
        "'annotations':{'" GROUP "twin-of':'theirs-1'}},'spec':{'claimRef':{'uid':'x'}}}");
    hidden(c, NOTE("way", "copy") "," NOTE("volume", "decant-source-u-1"), "");
    assert_origin(c, "g-2");
}

/* Copied from a volume that was made from a snapshot of the claim before this one. */
static void traced_by_restored(void **state)
{
    struct clone_world *c = *state;

    observe_put(c->w->claims, "{'metadata':{'namespace':'hidden','name':'source-u-1','uid':'t',"
                              "'resourceVersion':'1'," OURS "},'spec':{'volumeName':'restored',"
                              "'dataSource':{'name':'clone-u-1'}}}");
    observe_put(c->w->volumes,
                "{'metadata':{'name':'restored','uid':'r','resourceVersion':'1'},"
                "'spec':{'claimRef':{'uid':'t'}}}");
    snapshot(c, "clone-u-1", "g-1", true);
    hidden(c, NOTE("way", "copy") "," NOTE("volume", "restored"), "");
    assert_origin(c, "g-1");
}

/* Only a grant from before P can have been for what P has, when that is gone. */
static void covered(void **state)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};
    struct clone_world *c = *state;

    hidden(c, NOTE("way", "csi"), "");
    observe_entry(c->w, &s);
    assert_false(s.observed.origin.granted || s.observed.origin.covered);
    assert_string_equal(s.observed.origin.uid, "g-2");
    dc_observation_done(&s);
    grant(c, "late", "2026-01-01T00:00:06Z");
    observe_entry(c->w, &s);
    assert_true(s.observed.origin.granted && !s.observed.origin.covered);
    dc_observation_done(&s);
    grant(c, "early", "2026-01-01T00:00:05Z");
    observe_entry(c->w, &s);
    assert_true(s.observed.origin.granted && s.observed.origin.covered);
    assert_string_equal(dc_json_str(s.grant, "metadata.name"), "early");
}

/* The snapshot is of the claim that was called golden before. */
static void of_earlier_source(void **state)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};
    struct clone_world *c = *state;

    grant(c, "all", "2026-01-01T00:00:00Z");
    snapshot(c, "old", "g-1", true);
    (void)snprintf(c->w->e->shared_snapshot, sizeof c->w->e->shared_snapshot, "old");
    observe_entry(c->w, &s);
    assert_true(s.observed.shared_snapshot.exists && s.observed.shared_snapshot.other &&
                !s.observed.shared_snapshot.shared);

    /* While the driver takes it, it cannot be deleted: U goes on with its own. */
    dc_observation_done(&s);
    snapshot(c, "slow", "g-1", false);
    (void)snprintf(c->w->e->shared_snapshot, sizeof c->w->e->shared_snapshot, "slow");
    observe_entry(c->w, &s);
    assert_false(s.observed.shared_snapshot.exists || s.observed.shared_snapshot.other);
    assert_string_equal(c->w->e->shared_snapshot, "");
    dc_observation_done(&s);
    snapshot(c, "new", "g-2", false);
    (void)snprintf(c->w->e->shared_snapshot, sizeof c->w->e->shared_snapshot, "slow");
    observe_entry(c->w, &s);
    assert_string_equal(c->w->e->shared_snapshot, "new");
    assert_true(s.observed.shared_snapshot.exists && !s.observed.shared_snapshot.other);
}

/* Others need a snapshot as long as their Clone names what it is of, and may. */
static void shared(void **state)
{
    static const struct {
        const char *source;
        bool shared;
    } rows[] = {{"'name':'golden','namespace':'theirs'", true},
                {"'name':'silver','namespace':'theirs'", false},
                {"'name':'golden','namespace':'secret'", false},
                {"'name':'golden'", false}};
    struct clone_world *c = *state;

    grant(c, "all", "2026-01-01T00:00:00Z");
    observe_put(c->w->claims, other_user);
    observe_put(c->w->claims, "{'metadata':{'namespace':'secret','name':'golden','uid':'g-2',"
                              "'resourceVersion':'1'}}");
    observe_put(c->w->claims, golden);
    snapshot(c, "both", "g-2", true);
    (void)snprintf(c->w->e->shared_snapshot, sizeof c->w->e->shared_snapshot, "both");
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_observation_done) struct dc_observation s = {0};
        char text[512];

        (void)snprintf(
            text, sizeof text,
            "{'kind':'Clone','metadata':{'namespace':'ns','name':'copy-2','uid':'s-2',"
            "'resourceVersion':'%zu'},'spec':{'source':{'kind':"
            "'PersistentVolumeClaim',%s}}}",
            i + 2, rows[i].source);
        observe_put(c->w->clones, text);
        observe_entry(c->w, &s);
        if (s.observed.shared_snapshot.shared != rows[i].shared)
            fail_msg("row %zu", i);
    }
}

/* Another claim's turn makes one for U as well: its second half is left to that, too. */
static void left_to_another(void **state)
{
    struct clone_world *c = *state;
    struct dc_entry *e = c->w->e;
    struct dc_observation s = {0};

    (void)snprintf(e->shared_snapshot, sizeof e->shared_snapshot, "both");
    for (int i = 0; i < 3; i++) {
        if (i == 1)
            observe_put(c->extra[0], "{'metadata':{'namespace':'hidden','name':'both','uid':"
                                     "'both','resourceVersion':'1'," OURS "}}");
        if (i == 2)
            snapshot(c, "both", "g-2", true);
        e->shared_ms = 1;
        observe_entry(c->w, &s);
        assert_int_equal(s.observed.shared_snapshot.exists, i > 0);
        assert_int_equal(s.observed.shared_snapshot.busy, i < 2);
        dc_observation_done(&s);
        e->shared_ms = 0;
        observe_entry(c->w, &s);
        assert_false(s.observed.shared_snapshot.busy);
        dc_observation_done(&s);
    }
}

/* Which VolumeSnapshotClass, and why none. */
static void snapshot_classes(void **state)
{
    static const char defaults[] =
        ",'annotations':{'snapshot.storage.kubernetes.io/is-default-class':'true'}";
    static const struct {
        const char *name, *notes, *parameters, *chosen, *classless;
    } rows[] = {
        {"b", "", "{}", "b", ""},
        {"a", "", "{}", "a", ""}, /* the first by name, as it makes no difference */
        {"c", "", "{'pool':'x'}", "", "several VolumeSnapshotClasses"},
        {"d", defaults, "{'pool':'y'}", "d", ""},
        {"e", defaults, "{'pool':'z'}", "", "several VolumeSnapshotClasses"},
    };
    struct clone_world *c = *state;

    grant(c, "all", "2026-01-01T00:00:00Z");
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_observation_done) struct dc_observation s = {0};
        char text[512];

        (void)snprintf(text, sizeof text,
                       "{'metadata':{'name':'%s','uid':'%s','resourceVersion':'1'%s},'driver':"
                       "'csi.example','parameters':%s}",
                       rows[i].name, rows[i].name, rows[i].notes, rows[i].parameters);
        observe_put(c->extra[2], text);
        observe_entry(c->w, &s);
        assert_string_equal(s.observed.origin.snapshot_class, rows[i].chosen);
        if (!strstr(s.observed.origin.classless, rows[i].classless))
            fail_msg("row %zu: %s", i, s.observed.origin.classless);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(noted),
                                       TEST(traced_by_snapshot),
                                       TEST(traced_by_volume),
                                       TEST(traced_by_twin),
                                       TEST(traced_by_restored),
                                       TEST(covered),
                                       TEST(of_earlier_source),
                                       TEST(shared),
                                       TEST(left_to_another),
                                       TEST(snapshot_classes)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}

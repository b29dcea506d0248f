// SPDX-License-Identifier: Apache-2.0
/*
 * unit/claims/test_claims_made_from.c - which source the data of temporary objects comes from.
 * It is recorded, or traced for objects of older releases. Also tests which snapshot a PVC uses
 * when its Clone changes its source.
 */
#include "observe_fixture.h"

#include "lib/test.h"
#include "observe/clone.h"
#include "observe/snapshot.h"

#define GROUP "populator.cdi.kubevirt.io/"
#define OURS  "'labels':{'" GROUP "managed-by':'decant-controller'}"

/*
 * The PVC uses the Clone `copy` of the PVC `golden` in the namespace theirs, whose PV is
 * `theirs-1`.
 */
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

static int setup(void **state)
{
    assert_int_equal(observe_setup(state), 0);
    struct observe_world *w = *state;
    observe_put(w, DC_KUBE_PVC, user);
    observe_put(w, DC_KUBE_PVC, golden);
    observe_put(w, DC_KUBE_CLONE, clone);
    observe_put(w, DC_KUBE_PV, theirs);
    return 0;
}

static void grant(struct observe_world *w, const char *name, const char *since)
{
    char text[640];

    (void)snprintf(text, sizeof text,
                   "{'metadata':{'namespace':'theirs','name':'%s','uid':'%s','resourceVersion':"
                   "'1','creationTimestamp':'%s'},'spec':{'from':[{'group':'','kind':"
                   "'PersistentVolumeClaim','namespace':'ns'}],'to':[{'group':'','kind':"
                   "'PersistentVolumeClaim'}]}}",
                   name, name, since);
    observe_put(w, DC_KUBE_REFERENCEGRANT, text);
}

/*
 * Adds Decant's snapshot of the PVC with the UID `origin`, shared with the PVC u-2. Its content
 * has no handle yet.
 */
static void snapshot(struct observe_world *w, const char *name, const char *origin, bool taken)
{
    char text[640];

    (void)snprintf(text, sizeof text,
                   "{'metadata':{'namespace':'hidden','name':'%s','uid':'%s','resourceVersion':"
                   "'1'," OURS ",'annotations':{'" GROUP "for':'u-1 u-2','" GROUP
                   "origin':'%s'}},'spec':{'source':{'persistentVolumeClaimName':'x'}}}",
                   name, name, origin);
    observe_put(w, DC_KUBE_SNAPSHOT, text);
    (void)snprintf(
        text, sizeof text,
        "{'metadata':{'name':'snapcontent-%s','uid':'c-%s','resourceVersion':'1'," OURS
        "},'spec':{'source':{'volumeHandle':'h'}},'status':{%s}}",
        name, name, taken ? "'snapshotHandle':'s'" : "");
    observe_put(w, DC_KUBE_SNAPSHOTCONTENT, text);
}

/* Adds the temporary PVC, with `how` in its source annotation and `spec` in its spec. */
static void hidden(struct observe_world *w, const char *how, const char *spec)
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
    observe_put(w, DC_KUBE_PVC, text);
}

#define NOTE(key, value) "\\\"" key "\\\":\\\"" value "\\\""

static void assert_origin(struct observe_world *w, const char *expected)
{
    struct dc_observation s = {0};

    observe_entry(w, &s);
    assert_string_equal(s.observed.temporary_pvc.origin, expected);
}

TEST_WITH(the_source_uid_comes_from_the_annotation, setup, observe_teardown)
{
    hidden(*state, NOTE("way", "csi") "," NOTE("origin", "g-1"),
           "'dataSource':{'name':'clone-u-1'}");
    snapshot(*state, "clone-u-1", "g-2", true);
    assert_origin(*state, "g-1");
}

/* The driver restored the volume from a snapshot. Without that, the source is unknown. */
TEST_WITH(the_source_uid_is_traced_through_the_snapshot, setup, observe_teardown)
{
    hidden(*state, NOTE("way", "csi"), "'dataSource':{'name':'clone-u-1'}");
    assert_origin(*state, "");
    snapshot(*state, "clone-u-1", "g-1", true);
    assert_origin(*state, "g-1");
}

TEST_WITH(the_source_uid_is_traced_through_the_source_pv, setup, observe_teardown)
{
    hidden(*state, NOTE("way", "copy") "," NOTE("volume", "theirs-1"), "");
    assert_origin(*state, "g-2");
}

TEST_WITH(the_source_uid_is_traced_through_a_duplicate_pv, setup, observe_teardown)
{
    struct observe_world *w = *state;

    observe_put(
        w, DC_KUBE_PV,
        "{'metadata':{'name':'decant-source-u-1','uid':'t','resourceVersion':'1','labels':{"
        "'" GROUP "managed-by':'decant-controller','" GROUP "claim-uid':'u-1'},"
        "'annotations':{'" GROUP "twin-of':'theirs-1'}},'spec':{'claimRef':{'uid':'x'}}}");
    hidden(w, NOTE("way", "copy") "," NOTE("volume", "decant-source-u-1"), "");
    assert_origin(w, "g-2");
}

/* The volume is copied from a restored snapshot of an earlier PVC. */
TEST_WITH(the_source_uid_is_traced_through_a_restored_volume, setup, observe_teardown)
{
    struct observe_world *w = *state;

    observe_put(w, DC_KUBE_PVC,
                "{'metadata':{'namespace':'hidden','name':'source-u-1','uid':'t',"
                "'resourceVersion':'1'," OURS "},'spec':{'volumeName':'restored',"
                "'dataSource':{'name':'clone-u-1'}}}");
    observe_put(w, DC_KUBE_PV,
                "{'metadata':{'name':'restored','uid':'r','resourceVersion':'1'},"
                "'spec':{'claimRef':{'uid':'t'}}}");
    snapshot(w, "clone-u-1", "g-1", true);
    hidden(w, NOTE("way", "copy") "," NOTE("volume", "restored"), "");
    assert_origin(w, "g-1");
}

/* A newer grant cannot have covered the data that the temporary PVC already has. */
TEST_WITH(only_a_grant_older_than_the_temporary_pvc_covers_a_deleted_source, setup,
          observe_teardown)
{
    struct dc_observation s = {0};
    struct observe_world *w = *state;

    hidden(w, NOTE("way", "csi"), "");
    observe_entry(w, &s);
    assert_false(s.observed.origin.granted || s.observed.origin.was_granted_before);
    assert_string_equal(s.observed.origin.uid, "g-2");
    grant(w, "late", "2026-01-01T00:00:06Z");
    observe_entry(w, &s);
    assert_true(s.observed.origin.granted && !s.observed.origin.was_granted_before);
    grant(w, "early", "2026-01-01T00:00:05Z");
    observe_entry(w, &s);
    assert_true(s.observed.origin.granted && s.observed.origin.was_granted_before);
    assert_string_equal(dc_json_str(s.grant, "metadata.name"), "early");
}

/* The snapshot is of an earlier PVC named golden. */
TEST_WITH(a_snapshot_of_an_earlier_pvc_with_the_same_name_is_not_used, setup, observe_teardown)
{
    struct dc_observation s = {0};
    struct observe_world *w = *state;

    grant(w, "all", "2026-01-01T00:00:00Z");
    snapshot(w, "old", "g-1", true);
    (void)snprintf(w->e->snapshot.name, sizeof w->e->snapshot.name, "old");
    observe_entry(w, &s);
    assert_true(s.observed.shared_snapshot.exists && s.observed.shared_snapshot.is_outdated &&
                !s.observed.shared_snapshot.shared);

    /* It cannot be deleted while the driver is taking it, so the PVC continues with its own. */
    snapshot(w, "slow", "g-1", false);
    (void)snprintf(w->e->snapshot.name, sizeof w->e->snapshot.name, "slow");
    observe_entry(w, &s);
    assert_false(s.observed.shared_snapshot.exists || s.observed.shared_snapshot.is_outdated);
    assert_string_equal(w->e->snapshot.name, "");
    snapshot(w, "new", "g-2", false);
    (void)snprintf(w->e->snapshot.name, sizeof w->e->snapshot.name, "slow");
    observe_entry(w, &s);
    assert_string_equal(w->e->snapshot.name, "new");
    assert_true(s.observed.shared_snapshot.exists && !s.observed.shared_snapshot.is_outdated);
}

/* Other PVCs need it while their Clone references its source and has permission. */
TEST_WITH(a_snapshot_is_kept_while_other_clones_need_it, setup, observe_teardown)
{
    static const struct {
        const char *name;
        const char *source;
        bool shared;
    } rows[] = {
        {"the same source", "'name':'golden','namespace':'theirs'", true},
        {"another PVC", "'name':'silver','namespace':'theirs'", false},
        {"a namespace without a grant", "'name':'golden','namespace':'secret'", false},
        {"a PVC in the Clone's own namespace", "'name':'golden'", false},
    };
    struct observe_world *w = *state;

    grant(w, "all", "2026-01-01T00:00:00Z");
    observe_put(w, DC_KUBE_PVC, other_user);
    observe_put(w, DC_KUBE_PVC,
                "{'metadata':{'namespace':'secret','name':'golden','uid':'g-3',"
                "'resourceVersion':'1'}}");
    snapshot(w, "both", "g-2", true);
    (void)snprintf(w->e->snapshot.name, sizeof w->e->snapshot.name, "both");
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_observation s = {0};
        char text[512];

        (void)snprintf(
            text, sizeof text,
            "{'kind':'Clone','metadata':{'namespace':'ns','name':'copy-2','uid':'s-2',"
            "'resourceVersion':'%zu'},'spec':{'source':{'kind':"
            "'PersistentVolumeClaim',%s}}}",
            i + 2, rows[i].source);
        observe_put(w, DC_KUBE_CLONE, text);
        observe_entry(w, &s);
        if (s.observed.shared_snapshot.shared != rows[i].shared)
            fail_msg("%s", rows[i].name);
    }
}

/* Another PVC's reconcile creates the shared snapshot, and also its content. */
TEST_WITH(a_snapshot_that_another_pvc_is_creating_is_awaited, setup, observe_teardown)
{
    struct observe_world *w = *state;
    struct dc_entry *e = w->e;
    struct dc_observation s = {0};

    (void)snprintf(e->snapshot.name, sizeof e->snapshot.name, "both");
    for (int i = 0; i < 3; i++) {
        if (i == 1)
            observe_put(w, DC_KUBE_SNAPSHOT,
                        "{'metadata':{'namespace':'hidden','name':'both','uid':"
                        "'both','resourceVersion':'1'," OURS "}}");
        if (i == 2)
            snapshot(w, "both", "g-2", true);
        e->snapshot.promised_ms = 1;
        observe_entry(w, &s);
        assert_int_equal(s.observed.shared_snapshot.exists, i > 0);
        assert_int_equal(s.observed.shared_snapshot.busy, i < 2);
        e->snapshot.promised_ms = 0;
        observe_entry(w, &s);
        assert_false(s.observed.shared_snapshot.busy);
    }
}

TEST_WITH(the_volume_snapshot_class_is_chosen_or_its_absence_explained, setup, observe_teardown)
{
    static const char defaults[] =
        ",'annotations':{'snapshot.storage.kubernetes.io/is-default-class':'true'}";
    static const struct {
        const char *name, *notes, *parameters, *chosen, *classless;
    } rows[] = {
        {"b", "", "{}", "b", ""},
        {"a", "", "{}", "a", ""}, /* The first by name, since they are equivalent. */
        {"c", "", "{'pool':'x'}", "", "several VolumeSnapshotClasses"},
        {"d", defaults, "{'pool':'y'}", "d", ""},
        {"e", defaults, "{'pool':'z'}", "", "several VolumeSnapshotClasses"},
    };
    struct observe_world *w = *state;

    grant(w, "all", "2026-01-01T00:00:00Z");
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_observation s = {0};
        char text[512];

        (void)snprintf(text, sizeof text,
                       "{'metadata':{'name':'%s','uid':'%s','resourceVersion':'1'%s},'driver':"
                       "'csi.example','parameters':%s}",
                       rows[i].name, rows[i].name, rows[i].notes, rows[i].parameters);
        observe_put(w, DC_KUBE_SNAPSHOTCLASS, text);
        observe_entry(w, &s);
        assert_string_equal(s.observed.origin.snapshot_class, rows[i].chosen);
        if (!strstr(s.observed.origin.snapshot_class_problem, rows[i].classless))
            fail_msg("row %zu: %s", i, s.observed.origin.snapshot_class_problem);
    }
}

// SPDX-License-Identifier: Apache-2.0
/* unit/cli/test_cli_storage.c - what doctor concludes about storage, and what it warns of. */
#include <stdlib.h>

#include "cli/common/storage_warnings.h"
#include "cli/doctor/check.h"
#include "cli/doctor/class_test/conclusions.h"
#include "cli/doctor/storage_traits.h"
#include "lib/scene.h"
#include "lib/test.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/traits.h"
#include "runtime/storage/views.h"

#define BASE                                                                           \
    "class={'kind':'StorageClass','provisioner':'unlisted'} pv.kind=PersistentVolume " \
    "pv@" DC_ANNOTATION_PROVISIONED_BY "=unlisted"
#define DRIVER(name)          "class.provisioner=" name " "
#define DECLARE(trait, value) "class@" DC_ANNOTATION_##trait "='" value "' "
#define DRIVER_DECLARES(trait, value) \
    "unlisted.kind=CSIDriver unlisted@" DC_ANNOTATION_##trait "='" value "' "

TEST(exactness_needs_an_exact_copy)
{
    assert_int_equal(class_test_judge_copy("", ""), CLASS_TEST_EXACT);
    assert_int_equal(class_test_judge_copy("ACLs", "ACLs"), CLASS_TEST_EXACT);
    assert_int_equal(class_test_judge_copy("ACLs", "owners, ACLs"), CLASS_TEST_LOSSY);
    assert_int_equal(class_test_judge_copy("owners", "owners"), CLASS_TEST_NO_LOSS_SEEN);
    assert_int_equal(class_test_judge_exactness(CLASS_TEST_LOSSY, CLASS_TEST_EXACT),
                     DC_EXACT_WHEN_READ_ONLY);
    for (enum class_test_copy other = 0; other < CLASS_TEST_EXACT; other++) {
        assert_int_equal(class_test_judge_exactness(CLASS_TEST_EXACT, other), DC_EXACT);
        assert_int_equal(class_test_judge_exactness(CLASS_TEST_LOSSY, other), DC_LOSSY);
        if (other != CLASS_TEST_LOSSY)
            assert_int_equal(class_test_judge_exactness(other, CLASS_TEST_EXACT),
                             DC_EXACTNESS_UNKNOWN);
    }
}

TEST(direct_mode_is_safe_only_if_both_volume_modes_pass)
{
    static const struct {
        enum dc_err_kind one, other;
        enum class_test_result result, result_without_upload;
    } rows[] = {
        {DC_OK, DC_OK, CLASS_TEST_SAFE, CLASS_TEST_SAFE},
        {DC_OK, DC_TIMEOUT, CLASS_TEST_UNDECIDED, CLASS_TEST_UNDECIDED},
        {DC_OK, DC_UNSUPPORTED, CLASS_TEST_SKIPPED, CLASS_TEST_SKIPPED},
        {DC_OK, DC_CORRUPT, CLASS_TEST_UNSAFE, CLASS_TEST_UNDECIDED},
        {DC_UNSUPPORTED, DC_CORRUPT, CLASS_TEST_UNSAFE, CLASS_TEST_UNDECIDED},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const enum dc_err_kind one = rows[i].one, other = rows[i].other;

        assert_int_equal(class_test_judge_direct_mode(one, other, true), rows[i].result);
        assert_int_equal(class_test_judge_direct_mode(other, one, true), rows[i].result);
        assert_int_equal(class_test_judge_direct_mode(one, other, false),
                         rows[i].result_without_upload);
    }
}

TEST(one_missing_byte_fails_changed_block_tracking)
{
    /* Each round shortens another range, and the last round none. */
    for (unsigned lacking = 0; lacking <= DC_TEST_CHANGES; lacking++) {
        dc_autojson json_t *ranges = json_array();
        struct dc_test_change missed = {.offset = 1};

        for (unsigned i = 0; i < DC_TEST_CHANGES; i++) {
            const struct dc_test_change c = dc_test_change_get(DC_GIB, i);

            json_array_append_new(ranges,
                                  json_pack("[II]", (json_int_t)c.offset,
                                            (json_int_t)(c.offset + c.bytes) - (i == lacking)));
        }
        assert_int_equal(class_test_judge_changes(ranges, DC_GIB, &missed),
                         lacking < DC_TEST_CHANGES ? CLASS_TEST_UNSAFE : CLASS_TEST_SAFE);
        if (lacking < DC_TEST_CHANGES)
            assert_int_equal(missed.offset, dc_test_change_get(DC_GIB, lacking).offset);
    }
}

TEST(a_passed_test_overrides_nothing)
{
    for (enum dc_trait known = 0; known <= DC_TRAIT_YES; known++) {
        assert_int_equal(class_test_judge_safety(known, CLASS_TEST_SAFE),
                         known == DC_TRAIT_UNKNOWN ? DC_TRAIT_YES : DC_TRAIT_UNKNOWN);
        assert_int_equal(class_test_judge_safety(known, CLASS_TEST_UNSAFE), DC_TRAIT_NO);
        assert_int_equal(class_test_judge_safety(known, CLASS_TEST_UNDECIDED),
                         DC_TRAIT_UNKNOWN);
        assert_int_equal(class_test_judge_safety(known, CLASS_TEST_SKIPPED), DC_TRAIT_UNKNOWN);
    }
}

static void add_trusted_counts(struct scene *s)
{
    dc_autojson json_t *drivers = scene_list(s, DC_KUBE_CSIDRIVER);

    for (size_t classes = 1; classes <= 2; classes++)
        scene_add(s, class_test_may_trust_lifetime(scene_get(s, "class"), drivers, classes),
                  "%zu", classes);
}

static const struct scene_case one_restore_does_not_overrule_a_known_trait[] = {
    {"an unknown driver", "", "1"},
    {"snapshots are known to outlive volumes", DRIVER("ebs.csi.aws.com"), "1 2"},
    {"snapshots are known to need them", DRIVER("driver.longhorn.io"), ""},
    {"the class declares that they do", DECLARE(SNAPSHOTS_OUTLIVE_VOLUME, "false"), ""},
    {"the driver declares that they do", DRIVER_DECLARES(SNAPSHOTS_OUTLIVE_VOLUME, "false"),
     ""},
    {"the driver declares that they outlive volumes",
     DRIVER_DECLARES(SNAPSHOTS_OUTLIVE_VOLUME, "true"), "1 2"},
};

SCENE_TEST(one_restore_does_not_overrule_a_known_trait, BASE, add_trusted_counts);

static void add_deletions(struct scene *s)
{
    const json_t *volume = scene_get(s, "pv"), *class = scene_get(s, "class");
    dc_autojson json_t *drivers = scene_list(s, DC_KUBE_CSIDRIVER);

    scene_add(s, class_test_may_delete(volume, class, drivers, DC_STORAGE_PRIVATE), "private");
    scene_add(s, class_test_may_delete(volume, class, drivers, DC_STORAGE_UNKNOWN), "unknown");
    scene_add(s, class_test_may_delete(volume, class, drivers, DC_STORAGE_SHARED), "shared");
}

static const struct scene_case only_new_private_volumes_are_deleted[] = {
    {"an unknown driver", "", "private"},
    {"a driver with private volumes", DRIVER("ebs.csi.aws.com"), "private unknown"},
    {"the CSIDriver declares them", DRIVER_DECLARES(PRIVATE, "true"), "private unknown"},
    {"a static PV", "pv@" DC_ANNOTATION_PROVISIONED_BY "=null", ""},
    {"a PV that Kubernetes has matched", "pv@" DC_ANNOTATION_BOUND_BY_CONTROLLER "=yes", ""},
};

SCENE_TEST(only_new_private_volumes_are_deleted, BASE, add_deletions);

static void add_warnings(struct scene *s)
{
    const struct cli_storage_warnings w = cli_find_storage_warnings(
        scene_get(s, "class"), NULL, dc_json_bool(s->objects, "block"));

    for (size_t i = 0; i < w.n; i++)
        scene_add(s, true, "%.20s%s", w.item[i].text, w.item[i].needs_test ? "?" : "!");
}

static const struct scene_case warnings_about_unknown_storage_suggest_the_class_test[] = {
    {"an unknown driver", "", "Decant does not know?"},
    {"with Retain", "class.reclaimPolicy=Retain",
     "each backup may leav? Decant does not know?"},
    {"with Retain and Block", "class.reclaimPolicy=Retain block=true", "Decant does not know?"},
    {"a known driver with Retain", DRIVER("ebs.csi.aws.com") "class.reclaimPolicy=Retain", ""},
    {"CephFS", DRIVER("cephfs.csi.ceph.com"), ""},
    {"no CSI driver", DRIVER("rancher.io/local-path"), ""},
    {"lossy snapshots", DRIVER("nfs.csi.k8s.io"), "the storage does not!"},
    {"snapshots are declared unrestorable", DECLARE(SNAPSHOTS_RESTORABLE, "false"),
     "it has no snapshots !"},
    {"snapshots are declared restorable", DECLARE(SNAPSHOTS_RESTORABLE, "true"),
     "Decant does not know?"},
    {"and exact when read-only",
     DECLARE(SNAPSHOTS_RESTORABLE, "true") DECLARE(EXACT_RESTORES, "read-only"), ""},
};

SCENE_TEST(warnings_about_unknown_storage_suggest_the_class_test, BASE, add_warnings);

static void add_leftovers(struct scene *s)
{
    dc_autofree struct cli_findings *f = calloc(1, sizeof *f);
    struct cli_observation o = {
        .volumes_ns = "decant-volumes",
        .list = {[CLI_VOLUMES].body = scene_list(s, DC_KUBE_PV),
                 [CLI_POPULATIONS].body = scene_list(s, DC_KUBE_POPULATION),
                 [CLI_CLAIMS].body = scene_list(s, DC_KUBE_PVC),
                 [CLI_CLASSES].body = scene_list(s, DC_KUBE_STORAGECLASS)}};

    cli_check_views(&o, f);
    cli_check_test_leftovers(&o, f);
    for (size_t i = 0; i < f->n; i++)
        scene_add(s, true, "%.25s%s", f->item[i].text,
                  f->item[i].level == CLI_WRONG ? "!" : "");
    cli_findings_done(f);
    for (size_t i = 0; i < CLI_LISTS; i++)
        cli_api_call_done(&o.list[i]);
}

static const struct scene_case leftovers_of_a_killed_class_test_are_reported[] = {
    {"a user's PVC", "data.kind=PersistentVolumeClaim", ""},
    {"two PVCs of a test",
     "decant-proof-1-a.kind=PersistentVolumeClaim "
     "decant-proof-1-b.kind=PersistentVolumeClaim",
     "namespace n contains PVCs"},
    {"a StorageClass of a test", "decant-proof-1-a.kind=StorageClass",
     "StorageClass decant-proof"},
};

SCENE_TEST(leftovers_of_a_killed_class_test_are_reported, BASE, add_leftovers);

#define PATH(key, path) \
    key ".kind=PersistentVolume " key ".spec.csi.volumeAttributes.subvolumePath='" path "' "
#define LOSSY DECLARE(EXACT_RESTORES, "false")

static const struct scene_case views_of_earlier_versions_are_reported[] = {
    {"an ordinary read-only PV", "", ""},
    {"a subvolume of its own", LOSSY PATH("pv", "/v/a/1"), ""},
    {"a view whose source exists", PATH("pv", "/v/a/") PATH("source", "/v/a/1"),
     "PVC n/data is a read-only"},
    {"a view whose source is gone", PATH("pv", "/v/a/") PATH("other", "/v/b/1"),
     "PVC n/data is a read-only!"},
    {"a view with an empty path", PATH("pv", "") PATH("other", "/v/b/1"),
     "PVC n/data is a read-only!"},
    {"a view that Decant tracks", PATH("pv", "/v/a/") "pv@" DC_ANNOTATION_VIEW_OF "=source",
     ""},
    {"a temporary view", PATH("pv", "/v/a/") "pv.spec.claimRef.namespace=decant-volumes", ""},
    {"a restore on lossy storage", LOSSY, "PVC n/data is probably a "},
    {"a copy on lossy storage", LOSSY "data.status.strategy=copy", ""},
    {"a writable PV", LOSSY "pv.spec.accessModes=['ReadWriteOnce']", ""},
    {"a PV whose loss is recorded", LOSSY "pv@" DC_ANNOTATION_NOT_PRESERVED "=links", ""},
};

SCENE_TEST(views_of_earlier_versions_are_reported,
           BASE " pv.status.phase=Bound pv@" DC_ANNOTATION_POPULATED "=yes "
                "pv.spec={'storageClassName':'class','accessModes':['ReadOnlyMany']} "
                "pv.spec.claimRef={'namespace':'n','name':'data','uid':'u'} "
                "data={'kind':'Population','status':{'strategy':'csi'}} "
                "data.metadata.ownerReferences=[{'uid':'u'}]",
           add_leftovers);

static json_t *make_annotated(const char *key, const char *value)
{
    return json_pack("{s{s{ss}}}", "metadata", "annotations", key, value);
}

TEST(only_a_measurement_replaces_a_trait_of_the_driver)
{
    const char *key = DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME;
    dc_autojson json_t *class = make_annotated(key, "false"),
                       *driver = make_annotated(key, "true");
    dc_autojson json_t *silent_driver = json_object();
    dc_autojson json_t *advice =
        json_pack("[{ss ss sb}]", "annotation", key, "value", "false", "measured", true);
    dc_autojson json_t *declared = cli_select_driver_annotations(class, NULL, silent_driver);
    dc_autojson json_t *overridden = cli_select_driver_annotations(class, NULL, driver);
    dc_autojson json_t *measured = cli_select_driver_annotations(class, advice, driver);

    assert_string_equal(json_string_value(json_object_get(declared, key)), "false");
    assert_non_null(overridden);
    assert_int_equal(json_object_size(overridden), 0);
    assert_string_equal(json_string_value(json_object_get(measured, key)), "false");
}

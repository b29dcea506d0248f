// SPDX-License-Identifier: Apache-2.0
/* unit/cli/test_cli_storage.c - what doctor concludes about storage, and what it warns of. */
#include <stdlib.h>

#include "cli/common/storage_warnings.h"
#include "cli/doctor/check.h"
#include "cli/doctor/class_test/conclusions.h"
#include "lib/scene.h"
#include "runtime/storage/traits.h"
#include "runtime/storage/views.h"

#define BASE                                                                           \
    "class={'kind':'StorageClass','provisioner':'unlisted'} pv.kind=PersistentVolume " \
    "pv@" DC_ANNOTATION_PROVISIONED_BY "=unlisted"
#define DRIVER(name)          "class.provisioner=" name " "
#define DECLARE(trait, value) "class@" DC_ANNOTATION_##trait "='" value "' "
#define DRIVER_DECLARES(trait, value) \
    "unlisted.kind=CSIDriver unlisted@" DC_ANNOTATION_##trait "='" value "' "

static void exactness_needs_an_exact_copy(void **state)
{
    (void)state;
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

static void add_trusted_counts(struct scene *s)
{
    dc_autojson json_t *drivers = scene_list(s, DC_KUBE_CSIDRIVER);

    for (size_t classes = 1; classes <= 2; classes++)
        scene_add(s, class_test_may_trust_lifetime(scene_get(s, "class"), drivers, classes),
                  "%zu", classes);
}

static void one_restore_does_not_overrule_a_known_trait(void **state)
{
    static const struct scene_row rows[] = {
        {"", "1"},
        {DRIVER("ebs.csi.aws.com"), "1 2"},
        {DRIVER("driver.longhorn.io"), ""},
        {DECLARE(SNAPSHOTS_OUTLIVE_VOLUME, "false"), ""},
        {DRIVER_DECLARES(SNAPSHOTS_OUTLIVE_VOLUME, "false"), ""},
        {DRIVER_DECLARES(SNAPSHOTS_OUTLIVE_VOLUME, "true"), "1 2"},
    };

    (void)state;
    scene_check(BASE, rows, DC_LEN(rows), add_trusted_counts);
}

static void add_deletions(struct scene *s)
{
    const json_t *volume = scene_get(s, "pv"), *class = scene_get(s, "class");

    scene_add(s, class_test_may_delete(volume, class, DC_STORAGE_PRIVATE), "private");
    scene_add(s, class_test_may_delete(volume, class, DC_STORAGE_UNKNOWN), "unknown");
    scene_add(s, class_test_may_delete(volume, class, DC_STORAGE_SHARED), "shared");
}

static void only_new_private_volumes_are_deleted(void **state)
{
    static const struct scene_row rows[] = {
        {"", "private"},
        {DRIVER("ebs.csi.aws.com"), "private unknown"},
        {"pv@" DC_ANNOTATION_PROVISIONED_BY "=null", ""},
        {"pv@" DC_ANNOTATION_BOUND_BY_CONTROLLER "=yes", ""},
    };

    (void)state;
    scene_check(BASE, rows, DC_LEN(rows), add_deletions);
}

static void add_warnings(struct scene *s)
{
    const struct cli_storage_warnings w = cli_find_storage_warnings(
        scene_get(s, "class"), NULL, dc_json_bool(s->objects, "block"));

    for (size_t i = 0; i < w.n; i++)
        scene_add(s, true, "%.20s%s", w.item[i].text, w.item[i].needs_test ? "?" : "!");
}

static void warnings_about_unknown_storage_suggest_the_class_test(void **state)
{
    static const struct scene_row rows[] = {
        {"", "Decant does not know?"},
        {"class.reclaimPolicy=Retain", "each backup may leav? Decant does not know?"},
        {"class.reclaimPolicy=Retain block=true", "Decant does not know?"},
        {DRIVER("ebs.csi.aws.com") "class.reclaimPolicy=Retain", ""},
        {DRIVER("cephfs.csi.ceph.com"), ""},
        {DRIVER("rancher.io/local-path"), ""},
        {DRIVER("nfs.csi.k8s.io"), "the storage does not!"},
        {DECLARE(SNAPSHOTS_RESTORABLE, "false"), "it has no snapshots !"},
        {DECLARE(SNAPSHOTS_RESTORABLE, "true"), "Decant does not know?"},
        {DECLARE(SNAPSHOTS_RESTORABLE, "true") DECLARE(EXACT_RESTORES, "read-only"), ""},
    };

    (void)state;
    scene_check(BASE, rows, DC_LEN(rows), add_warnings);
}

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

static void leftovers_of_a_killed_class_test_are_reported(void **state)
{
    static const struct scene_row rows[] = {
        {"data.kind=PersistentVolumeClaim", ""},
        {"decant-proof-1-a.kind=PersistentVolumeClaim "
         "decant-proof-1-b.kind=PersistentVolumeClaim",
         "namespace n contains PVCs"},
        {"decant-proof-1-a.kind=StorageClass", "StorageClass decant-proof"},
    };

    (void)state;
    scene_check(BASE, rows, DC_LEN(rows), add_leftovers);
}

#define PATH(key, path) \
    key ".kind=PersistentVolume " key ".spec.csi.volumeAttributes.subvolumePath='" path "' "
#define LOSSY DECLARE(EXACT_RESTORES, "false")

static void views_of_earlier_versions_are_reported(void **state)
{
    static const struct scene_row rows[] = {
        {"", ""},
        {LOSSY PATH("pv", "/v/a/1"), ""},
        {PATH("pv", "/v/a/") PATH("source", "/v/a/1"), "PVC n/data is a read-only"},
        {PATH("pv", "/v/a/") PATH("other", "/v/b/1"), "PVC n/data is a read-only!"},
        {PATH("pv", "") PATH("other", "/v/b/1"), "PVC n/data is a read-only!"},
        {PATH("pv", "/v/a/") "pv@" DC_ANNOTATION_VIEW_OF "=source", ""},
        {PATH("pv", "/v/a/") "pv.spec.claimRef.namespace=decant-volumes", ""},
        {LOSSY, "PVC n/data is probably a "},
        {LOSSY "data.status.strategy=copy", ""},
        {LOSSY "pv.spec.accessModes=['ReadWriteOnce']", ""},
        {LOSSY "pv@" DC_ANNOTATION_NOT_PRESERVED "=links", ""},
    };

    (void)state;
    scene_check(BASE " pv.status.phase=Bound pv@" DC_ANNOTATION_POPULATED "=yes "
                     "pv.spec={'storageClassName':'class','accessModes':['ReadOnlyMany']} "
                     "pv.spec.claimRef={'namespace':'n','name':'data','uid':'u'} "
                     "data={'kind':'Population','status':{'strategy':'csi'}} "
                     "data.metadata.ownerReferences=[{'uid':'u'}]",
                rows, DC_LEN(rows), add_leftovers);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(exactness_needs_an_exact_copy),
        cmocka_unit_test(one_restore_does_not_overrule_a_known_trait),
        cmocka_unit_test(only_new_private_volumes_are_deleted),
        cmocka_unit_test(warnings_about_unknown_storage_suggest_the_class_test),
        cmocka_unit_test(leftovers_of_a_killed_class_test_are_reported),
        cmocka_unit_test(views_of_earlier_versions_are_reported),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

// SPDX-License-Identifier: Apache-2.0
/* test_profiles_traits.c - how parameters and annotations change the traits of a driver. */
#include "base/num.h"
#include "lib/test.h"
#include "runtime/storage/snapshot_trust.h"
#include "runtime/storage/traits.h"

#define EBS     "ebs.csi.aws.com"
#define RBD     "rook-ceph.rbd.csi.ceph.com"
#define AZURE   "disk.csi.azure.com"
#define VSPHERE "csi.vsphere.vmware.com"
#define CEPHFS  "rook-ceph.cephfs.csi.ceph.com"
#define NFS     "nfs.csi.k8s.io"
#define UNKNOWN "csi.example.org"

static struct dc_storage_traits with_annotation(const char *driver, const char *key,
                                                const char *value)
{
    dc_autojson json_t *class = json_pack("{ss s{s{ss}}}", "provisioner", driver, "metadata",
                                          "annotations", key, value);

    return dc_class_traits(class, NULL);
}

static struct dc_storage_traits with_parameter(const char *driver, const char *key,
                                               const char *value)
{
    dc_autojson json_t *class =
        json_pack("{ss s{ss}}", "provisioner", driver, "parameters", key, value);

    return dc_class_traits(class, NULL);
}

TEST(unknown_storage_gets_safe_values)
{
    const struct dc_storage_traits t = dc_class_traits(NULL, NULL);

    assert_int_equal(t.lifetime, DC_LIFETIME_UNKNOWN);
    assert_int_equal(t.new_space, DC_SPACE_UNKNOWN);
    assert_false(t.snapshots_outlive_volume || t.snapshots_cross_zones || t.restores_at_once);
    assert_int_equal(t.block_modes | t.filesystem_modes | t.max_snapshots, 0);
}

TEST(valid_annotations_override)
{
    assert_int_equal(with_annotation(UNKNOWN, DC_ANNOTATION_OUTLIVES_NODES, "True").lifetime,
                     DC_OUTLIVES_NODES);
    assert_int_equal(with_annotation(EBS, DC_ANNOTATION_OUTLIVES_NODES, "false").lifetime,
                     DC_LOST_WITH_NODE);
    assert_int_equal(with_annotation(EBS, DC_ANNOTATION_ZEROED, "true").new_space,
                     DC_SPACE_ZEROS);
    assert_int_equal(with_annotation(EBS, DC_ANNOTATION_ZEROED, "false").new_space,
                     DC_SPACE_ERASED);
    assert_int_equal(with_annotation(RBD, DC_ANNOTATION_ZEROED, "false").new_space,
                     DC_SPACE_UNKNOWN);
    assert_int_equal(
        with_annotation(EBS, DC_ANNOTATION_ACCESS_MODES, "[rwop, ReadOnlyMany]").block_modes,
        DC_RWO | DC_ROX);
    assert_int_equal(with_annotation(VSPHERE, DC_ANNOTATION_MAX_SNAPSHOTS, "32").max_snapshots,
                     32);
    assert_int_equal(with_annotation(VSPHERE, DC_ANNOTATION_MAX_SNAPSHOTS, "0").max_snapshots,
                     0);
    assert_int_equal(with_annotation(EBS, DC_ANNOTATION_SNAPSHOTS_CROSS_ZONES, "false")
                         .snapshots_cross_zones,
                     false);
    assert_int_equal(with_annotation(UNKNOWN, DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME, "true")
                         .snapshots_outlive_volume,
                     true);
    assert_int_equal(
        with_annotation(EBS, DC_ANNOTATION_BACKGROUND_RESTORES, "true").restores_at_once,
        false);
    assert_int_equal(with_annotation(EBS, DC_ANNOTATION_EXACT_RESTORES, "false").exact_restores,
                     DC_LOSSY);
}

static const char *find_dependent_snapshots(const char *driver, const char *outlive)
{
    return with_annotation(driver, DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME, outlive)
        .dependent_snapshots;
}

TEST(only_a_source_or_an_annotation_shows_that_snapshots_go_with_their_volume)
{
    assert_null(find_dependent_snapshots(UNKNOWN, ""));
    assert_string_equal(find_dependent_snapshots(UNKNOWN, "false"), "");
    assert_string_equal(find_dependent_snapshots("driver.longhorn.io", "false"), "snap://");
    assert_null(find_dependent_snapshots("driver.longhorn.io", "true"));
}

TEST(invalid_annotations_are_ignored)
{
    assert_int_equal(with_annotation(EBS, DC_ANNOTATION_OUTLIVES_NODES, "no").lifetime,
                     DC_OUTLIVES_NODES);
    assert_int_equal(
        with_annotation(EBS, DC_ANNOTATION_ACCESS_MODES, "ROX,Read").filesystem_modes, DC_RWO);
    assert_int_equal(with_annotation(VSPHERE, DC_ANNOTATION_MAX_SNAPSHOTS, "-1").max_snapshots,
                     3);
    assert_int_equal(
        with_annotation(VSPHERE, DC_ANNOTATION_MAX_SNAPSHOTS, "4294967297").max_snapshots, 3);
    assert_int_equal(with_annotation(UNKNOWN, DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME, "yes")
                         .snapshots_outlive_volume,
                     false);
}

static json_t *make_drivers(const char *name, const char *key, const char *value)
{
    return json_pack("[{s{ss s{ss}}}]", "metadata", "name", name, "annotations", key, value);
}

TEST(csi_driver_declares_traits_of_its_classes_and_pvs)
{
    dc_autojson json_t *drivers = make_drivers(UNKNOWN, DC_ANNOTATION_SAFE_DUPLICATES, "false");
    dc_autojson json_t *class = json_pack("{ss}", "provisioner", UNKNOWN);
    dc_autojson json_t *other_class = json_pack("{ss}", "provisioner", EBS);
    dc_autojson json_t *volume = json_pack("{s{s{ss}}}", "spec", "csi", "driver", UNKNOWN);

    assert_int_equal(dc_class_traits(class, NULL).safe_duplicates, DC_TRAIT_UNKNOWN);
    assert_int_equal(dc_class_traits(class, drivers).safe_duplicates, DC_TRAIT_NO);
    assert_int_equal(dc_class_traits(other_class, drivers).safe_duplicates, DC_TRAIT_UNKNOWN);
    /* A PV keeps its driver's traits when its StorageClass is deleted or replaced. */
    assert_int_equal(dc_volume_traits(volume, NULL, drivers).safe_duplicates, DC_TRAIT_NO);
    assert_int_equal(dc_volume_traits(volume, other_class, drivers).safe_duplicates,
                     DC_TRAIT_NO);
    assert_int_equal(dc_former_volume_traits(UNKNOWN, false, NULL, drivers).safe_duplicates,
                     DC_TRAIT_NO);
}

TEST(storage_class_overrides_csi_driver)
{
    static const struct {
        const char *name, *annotation, *encrypted;
        enum dc_new_space expected;
    } rows[] = {
        {"no annotation", NULL, NULL, DC_SPACE_ZEROS},
        {"valid annotation", "false", NULL, DC_SPACE_UNKNOWN},
        {"invalid annotation", "no", NULL, DC_SPACE_ZEROS},
        {"encryption parameter", NULL, "true", DC_SPACE_ERASED},
    };
    dc_autojson json_t *drivers = make_drivers(RBD, DC_ANNOTATION_ZEROED, "true");

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *class =
            json_pack("{ss s{s{ss*}} s{ss*}}", "provisioner", RBD, "metadata", "annotations",
                      DC_ANNOTATION_ZEROED, rows[i].annotation, "parameters", "encrypted",
                      rows[i].encrypted);

        if (dc_class_traits(class, drivers).new_space != rows[i].expected)
            fail_msg("%s", rows[i].name);
    }
}

TEST(csi_driver_overrides_the_table_except_for_block_metadata)
{
    dc_autojson json_t *drivers = make_drivers(EBS, DC_ANNOTATION_EXACT_RESTORES, "false");

    assert_int_equal(dc_former_volume_traits(EBS, false, NULL, drivers).exact_restores,
                     DC_LOSSY);
    assert_int_equal(dc_former_volume_traits(EBS, true, NULL, drivers).exact_restores,
                     DC_EXACT);
}

TEST(class_parameters_change_a_drivers_traits)
{
    assert_int_equal(with_parameter(AZURE, "maxShares", "1").block_modes, DC_RWO);
    assert_int_equal(with_parameter(AZURE, "maxshares", "2").block_modes,
                     DC_RWO | DC_ROX | DC_RWX);
    assert_int_equal(with_parameter(AZURE, "maxShares", "2").filesystem_modes, DC_RWO);
    assert_int_equal(
        with_parameter("pd.csi.storage.gke.io", "type", "hyperdisk-balanced").filesystem_modes,
        0);
    assert_int_equal(with_parameter(RBD, "encrypted", "true").new_space, DC_SPACE_ERASED);
}

TEST(volumes_keep_their_own_driver)
{
    dc_autojson json_t *class = json_pack("{ss}", "provisioner", "kubernetes.io/aws-ebs");
    dc_autojson json_t *volume = json_pack("{s{s{ss}}}", "spec", "csi", "driver", "topolvm.io");
    const struct dc_storage_traits in_tree = dc_volume_traits(NULL, class, NULL);

    assert_int_equal(dc_volume_traits(volume, class, NULL).lifetime, DC_LOST_WITH_NODE);
    assert_int_equal(in_tree.lifetime, DC_OUTLIVES_NODES);
    assert_false(in_tree.isolates_volumes || in_tree.serves_agents);
}

TEST(only_limits_on_the_count_are_recognised)
{
    assert_true(dc_is_snapshot_limit_error(
        "code = FailedPrecondition desc = volume v reaches the configured maximum (3)"));
    assert_true(dc_is_snapshot_limit_error("Too many snapshots"));
    assert_false(dc_is_snapshot_limit_error("too many snapshots are pending"));
    assert_false(
        dc_is_snapshot_limit_error("code = ResourceExhausted desc = no space for a snapshot"));
}

TEST(a_deleted_class_permits_no_deletion)
{
    dc_autojson json_t *class = json_pack("{ss}", "provisioner", "ebs.csi.aws.com");
    dc_autojson json_t *volume = json_pack("{s{ss s{ss}}}", "spec", "storageClassName", "gp3",
                                           "csi", "driver", "ebs.csi.aws.com");

    assert_true(dc_volume_traits(volume, class, NULL).snapshots_outlive_volume);
    assert_false(dc_volume_traits(volume, NULL, NULL).snapshots_outlive_volume);
}

TEST(snapshots_are_trusted_only_on_evidence)
{
    static const struct {
        const char *driver, *annotation, *value;
        enum dc_snapshot_trust trust;
        bool uses_view;
        enum dc_exactness with_volume, without_volume;
    } rows[] = {
        {UNKNOWN, "", "", DC_SNAPSHOT_UNTRUSTED, false, DC_EXACTNESS_UNKNOWN,
         DC_EXACTNESS_UNKNOWN},
        {UNKNOWN, DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME, "true", DC_SNAPSHOT_UNTRUSTED, false,
         DC_EXACTNESS_UNKNOWN, DC_EXACTNESS_UNKNOWN},
        {UNKNOWN, DC_ANNOTATION_EXACT_RESTORES, "true", DC_SNAPSHOT_NEEDS_VOLUME, false,
         DC_EXACT, DC_EXACT},
        {UNKNOWN, DC_ANNOTATION_EXACT_RESTORES, "false", DC_SNAPSHOT_UNTRUSTED, true, DC_LOSSY,
         DC_LOSSY},
        {UNKNOWN, DC_ANNOTATION_EXACT_RESTORES, "read-only", DC_SNAPSHOT_NEEDS_VOLUME, true,
         DC_EXACT, DC_LOSSY},
        {EBS, "", "", DC_SNAPSHOT_INDEPENDENT, false, DC_EXACT, DC_EXACT},
        {EBS, DC_ANNOTATION_SNAPSHOTS_RESTORABLE, "false", DC_SNAPSHOT_UNTRUSTED, false,
         DC_EXACT, DC_EXACT},
        {VSPHERE, "", "", DC_SNAPSHOT_NEEDS_VOLUME, false, DC_EXACT, DC_EXACT},
        {CEPHFS, "", "", DC_SNAPSHOT_NEEDS_VOLUME, true, DC_EXACT, DC_LOSSY},
        {CEPHFS, DC_ANNOTATION_EXACT_RESTORES, "false", DC_SNAPSHOT_NEEDS_VOLUME, true,
         DC_EXACT, DC_LOSSY},
        {CEPHFS, DC_ANNOTATION_EXACT_RESTORES, "true", DC_SNAPSHOT_INDEPENDENT, false, DC_EXACT,
         DC_EXACT},
        {CEPHFS, DC_ANNOTATION_READ_ONLY_VIEWS, "false", DC_SNAPSHOT_UNTRUSTED, false, DC_LOSSY,
         DC_LOSSY},
        {NFS, "", "", DC_SNAPSHOT_UNTRUSTED, false, DC_LOSSY, DC_LOSSY},
        {NFS, DC_ANNOTATION_EXACT_RESTORES, "false", DC_SNAPSHOT_UNTRUSTED, false, DC_LOSSY,
         DC_LOSSY},
    };
    const struct dc_storage_traits untested = {.exact_restores = DC_EXACT,
                                               .snapshots_outlive_volume = true};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_storage_traits t =
            with_annotation(rows[i].driver, rows[i].annotation, rows[i].value);

        if (dc_judge_snapshots(&t) != rows[i].trust ||
            dc_should_read_through_view(&t, true) != rows[i].uses_view ||
            dc_should_read_through_view(&t, false) ||
            dc_get_best_exactness(&t, true) != rows[i].with_volume ||
            dc_get_best_exactness(&t, false) != rows[i].without_volume)
            fail_msg("%s with %s=%s", rows[i].driver, rows[i].annotation, rows[i].value);
    }
    assert_int_equal(dc_judge_snapshots(&untested), DC_SNAPSHOT_NEEDS_VOLUME);
}

TEST(parameters_limit_snapshots)
{
    assert_int_equal(
        with_parameter("local.csi.openebs.io", "volgroup", "vg").snapshots_restorable,
        DC_TRAIT_NO);
    assert_int_equal(
        with_parameter("local.csi.openebs.io", "thinprovision", "yes").snapshots_restorable,
        DC_TRAIT_YES);
    assert_int_equal(
        dc_former_volume_traits("local.csi.openebs.io", true, NULL, NULL).snapshots_restorable,
        DC_TRAIT_UNKNOWN);
    assert_int_equal(
        with_parameter("io.openebs.csi-mayastor", "thin", "false").snapshots_restorable,
        DC_TRAIT_NO);
    assert_int_equal(with_parameter(CEPHFS, "backingSnapshot", "false").exact_restores,
                     DC_LOSSY);
    assert_int_equal(with_parameter("file.csi.azure.com", "protocol", "nfs").exact_restores,
                     DC_LOSSY);
    assert_int_equal(with_parameter("driver.longhorn.io", "encrypted", "true").new_space,
                     DC_SPACE_ERASED);
    assert_true(with_annotation(UNKNOWN, DC_ANNOTATION_SLOW_RESTORES, "true").restores_slowly);
}

TEST(losses_are_described)
{
    char text[DC_LOSS_TEXT_SIZE];

    assert_null(dc_describe_snapshot_loss(dc_driver_traits(CEPHFS), true, text));
    assert_string_equal(dc_describe_snapshot_loss(dc_driver_traits(CEPHFS), false, text),
                        "the storage does not preserve ACLs, extended attributes or hard links "
                        "when it restores a snapshot of a deleted volume");
    assert_string_equal(dc_describe_snapshot_loss(dc_driver_traits(UNKNOWN), true, text),
                        "the storage may not preserve owners, modes, ACLs, extended attributes "
                        "or hard links when it restores a snapshot");
}

TEST(disks_are_exact)
{
    static const struct {
        const char *driver, *volume_mode, *access_mode, *type;
        enum dc_exactness expected;
    } rows[] = {
        {UNKNOWN, "Block", "ReadWriteMany", "", DC_EXACT},
        {UNKNOWN, "Filesystem", "ReadWriteOnce", "xfs", DC_EXACT},
        {UNKNOWN, "Filesystem", "ReadWriteOnce", "nfs", DC_EXACTNESS_UNKNOWN},
        {UNKNOWN, "Filesystem", "ReadWriteOnce", "", DC_EXACTNESS_UNKNOWN},
        {UNKNOWN, "Filesystem", "ReadWriteMany", "ext4", DC_EXACTNESS_UNKNOWN},
        {NFS, "Filesystem", "ReadWriteOnce", "ext4", DC_LOSSY},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *volume = json_pack(
            "{s{ss s[s] s{ss ss}}}", "spec", "volumeMode", rows[i].volume_mode, "accessModes",
            rows[i].access_mode, "csi", "driver", rows[i].driver, "fsType", rows[i].type);

        assert_int_equal(dc_volume_traits(volume, NULL, NULL).exact_restores, rows[i].expected);
        dc_json_put(dc_json_at(volume, "spec.csi"), "volumeAttributes",
                    json_pack("{ss}", "share", "/data"));
        assert_true(i == 0 || dc_volume_traits(volume, NULL, NULL).exact_restores != DC_EXACT);
    }
}

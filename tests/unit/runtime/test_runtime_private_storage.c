// SPDX-License-Identifier: Apache-2.0
/*
 * test_runtime_private_storage.c - which classes share a place, and what proves the opposite.
 */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/traits.h"

#define NFS "nfs.csi.k8s.io"

TEST(class_parameters_show_whether_storage_is_shared)
{
    static const struct {
        const char *driver, *key, *value;
        bool shares, is_private;
    } cases[] = {
        {NFS, "share", "/export", false, true},
        {NFS, "subDir", "", false, true},
        {NFS, "subDir", "all", true, false},
        {NFS, "subDir", "a", true, false},
        {NFS, "subDir", "${pv.metadata.name", true, false},
        {NFS, "pathPattern", "${.PV.name}", false, true},
        {NFS, "pathPattern", "{{ .PVName }}", false, true},
        {NFS, "containerName", "all", false, true},
        {"csi.example.org", "subDir", "all", true, false},
        {NFS, "subdir", "${pvc.metadata.namespace}", true, false},
        {NFS, "subDir", "${pvc.metadata.namespace}/${pvc.metadata.name}", false, true},
        {"smb.csi.k8s.io", "subDir", "x-${pv.metadata.name}", false, true},
        {"example.org/nfs", "pathPattern", "${.PVC.namespace}/${.PVC.labels.a}", true, false},
        {"example.org/nfs", "pathPattern", "${.PVC.namespace}-${.PVC.name}", false, false},
        {"rancher.io/local-path", "pathPattern", "{{ .PVC.Namespace }}", true, false},
        {"efs.csi.aws.com", "subPathPattern", "${.PVC.namespace}", false, true},
        {"file.csi.azure.com", "shareName", "all", true, false},
        {"csi.example.org", "shareName", "all", false, false},
    };
    char why[128];

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        json_auto_t *volume = json_object();
        json_auto_t *class = json_pack("{s:s, s:{s:s}}", "provisioner", cases[i].driver,
                                       "parameters", cases[i].key, cases[i].value);

        if (dc_class_shares_storage(class, why, sizeof why) != cases[i].shares ||
            dc_volume_is_private(volume, class, false) != cases[i].is_private)
            fail_msg("%s with %s: %s", cases[i].driver, cases[i].key, cases[i].value);
        assert_true(!cases[i].shares || strstr(why, cases[i].value));
    }
}

static json_t *new_declared(const char *word)
{
    return json_pack("{s:{s:{s:s}}}", "metadata", "annotations", DC_ANNOTATION_PRIVATE, word);
}

TEST(block_mode_attachments_and_annotations_show_private_storage)
{
    json_auto_t *yes = new_declared("True"), *no = new_declared("false");
    json_auto_t *block = json_pack("{s:{s:s}}", "spec", "volumeMode", "Block");
    json_auto_t *plain =
        json_pack("{s:{s:s}}", "metadata", "creationTimestamp", "2026-01-01T00:00:00Z");
    json_auto_t *later_class = json_pack("{s:s, s:{s:s}}", "provisioner", NFS, "metadata",
                                         "creationTimestamp", "2026-02-01T00:00:00Z");

    assert_true(dc_volume_is_private(block, NULL, false));
    assert_true(dc_volume_is_private(plain, NULL, true));
    assert_true(dc_volume_is_private(plain, yes, false));
    assert_false(dc_volume_is_private(plain, NULL, false));
    assert_false(dc_volume_is_private(plain, later_class, false));
    assert_false(dc_volume_is_private(block, no, true));
    assert_false(dc_volume_is_private(no, yes, true));
    assert_true(dc_volume_is_private(yes, NULL, false));
    assert_true(dc_volume_is_private(plain, later_class, true));
    assert_true(dc_class_is_private(yes, false));
    /* An administrator's annotation overrides the parameters and the age of a class. */
    assert_int_equal(json_object_update_recursive(later_class, yes), 0);
    assert_true(dc_json_put(later_class, "parameters", json_pack("{ss}", "subDir", "all")));
    assert_true(dc_volume_is_private(plain, later_class, false));
}

TEST(directories_can_collide_by_name_or_namespace)
{
    static const struct {
        const char *name;
        const char *driver, *key, *value, *other_key, *other_value;
        bool named_after_claim, mixes_namespaces;
    } cases[] = {
        {"one directory for all", NFS, "subDir", "all", "a", "", false, true},
        {"only a tag has the namespace", NFS, "subDir", "all", "tag", "${pvc.namespace}", false,
         true},
        {"a directory for each namespace", NFS, "subDir", "${pvc.metadata.namespace}", "a", "",
         false, false},
        {"static PVs ignore the template", "kubernetes.io/no-provisioner", "subDir",
         "${pvc.metadata.namespace}", "a", "", false, true},
        {"a directory for each PVC name", NFS, "subDir", "${pvc.metadata.name}", "a", "", true,
         false},
        {"the PV name makes it unique", NFS, "subDir",
         "${pvc.metadata.name}-${pv.metadata.name}", "a", "", false, false},
        {"EFS without unique directories", "efs.csi.aws.com", "subPathPattern", "all",
         "ensureUniqueDirectory", "false", false, true},
        {"EFS with unique directories", "efs.csi.aws.com", "subPathPattern", "all",
         "ensureUniqueDirectory", "true", false, false},
        {"EFS parameters on another driver", NFS, "subPathPattern", "all",
         "ensureUniqueDirectory", "false", false, false},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        json_auto_t *class =
            json_pack("{ss s{ss ss}}", "provisioner", cases[i].driver, "parameters",
                      cases[i].key, cases[i].value, cases[i].other_key, cases[i].other_value);

        if (dc_class_names_storage_after_claim(class) != cases[i].named_after_claim ||
            dc_class_mixes_namespaces(class, dc_class_traits(class, NULL).tenancy) !=
                cases[i].mixes_namespaces)
            fail_msg("%s", cases[i].name);
    }
}

TEST(disks_need_a_file_system_and_an_attachment)
{
    static const struct {
        const char *name;
        const char *fs_type, *mode;
        bool attaches, is_disk;
    } cases[] = {
        {"ext4", "ext4", "ReadWriteOnce", true, true},
        {"xfs with ReadWriteOncePod", "xfs", "ReadWriteOncePod", true, true},
        {"no attachment", "ext4", "ReadWriteOnce", false, false},
        {"several writers", "ext4", "ReadWriteMany", true, false},
        {"a network file system", "nfs", "ReadWriteOnce", true, false},
        {"no file system type", NULL, "ReadWriteOnce", true, false},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        print_message("%s\n", cases[i].name);
        json_auto_t *driver = json_pack("{s{sb}}", "spec", "attachRequired", cases[i].attaches);
        json_auto_t *volume = json_pack("{s{s{ss*} s[s]}}", "spec", "csi", "fsType",
                                        cases[i].fs_type, "accessModes", cases[i].mode);

        assert_int_equal(dc_volume_is_attached_disk(volume, driver), cases[i].is_disk);
        assert_false(dc_volume_is_attached_disk(volume, NULL));
    }
}

TEST(retained_copies_need_evidence)
{
    static const struct {
        const char *name;
        const char *driver, *policy, *key;
        bool may_keep;
    } cases[] = {
        {"an unlisted driver with Retain", "unlisted", "Retain", "type", true},
        {"the policy is Delete", "unlisted", "Delete", "type", false},
        {"fsType shows a disk", "unlisted", "Retain", "fsType", false},
        {"the CSI parameter shows a disk", "unlisted", "Retain", "csi.storage.k8s.io/fstype",
         false},
        {"a driver that isolates volumes", "ebs.csi.aws.com", "Retain", "type", false},
    };
    json_auto_t *attaches = json_pack("{s{sb}}", "spec", "attachRequired", true);
    json_auto_t *declared = new_declared("true");

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        print_message("%s\n", cases[i].name);
        json_auto_t *class =
            json_pack("{ss ss s{ss}}", "provisioner", cases[i].driver, "reclaimPolicy",
                      cases[i].policy, "parameters", cases[i].key, "ext4");

        assert_int_equal(dc_class_may_keep_copies(class, attaches), cases[i].may_keep);
        assert_false(dc_class_may_keep_copies(class, declared));
    }
}

// SPDX-License-Identifier: Apache-2.0
/* test_profiles_drivers.c - which row of the table belongs to a storage class. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "profiles/profiles.h"
#include "runtime/storage/drivers.h"

TEST(the_first_matching_rule_gives_the_profile_defaults)
{
    static const struct {
        const char *provisioner, *parameters;
        enum dc_driver_match match;
        const char *modes;
    } rows[] = {
        {"csi.decant.dev", "", DC_DRIVER_KNOWN, "OfOb"},
        {"rbd.csi.ceph.com", "\"fstype\":\"nfs\"", DC_DRIVER_KNOWN, "XbObOf"},
        {"rbd.csi.ceph.com.example.org", "", DC_DRIVER_UNKNOWN, NULL},
        {"", "", DC_DRIVER_UNKNOWN, NULL},
        /* The first rule that fits. */
        {"driver.longhorn.io", "", DC_DRIVER_KNOWN, "Ob"},
        {"driver.longhorn.io", "\"migratable\":\"true\",\"fsType\":\"ext4\"", DC_DRIVER_KNOWN,
         "XbOb"},
        {"driver.longhorn.io", "\"migratable\":\"false\",\"fsType\":\"ext4\"", DC_DRIVER_KNOWN,
         "Of"},
        /* Two conditions. */
        {"kubernetes.io/portworx-volume", "\"sharedv4_mount_options\":\"vers=3.0,nolock\"",
         DC_DRIVER_KNOWN, "XfOf"},
        {"kubernetes.io/portworx-volume", "\"sharedv4_mount_options\":\"nolock\"",
         DC_DRIVER_KNOWN, "XbXfObOf"},
        {"vpc.file.csi.ibm.io", "\"profile\":\"dp2\",\"vmState\":\"true\"", DC_DRIVER_KNOWN,
         "Of"},
        {"csi.san.synology.com", "", DC_DRIVER_KNOWN, "XbObOf"},
        {"csi.san.synology.com", "\"protocol\":\"ftp\"", DC_DRIVER_PARAMETERS_UNKNOWN, NULL},
        {"csi.trident.netapp.io", "\"backendType\":\"ontap-nas-economy\"", DC_DRIVER_KNOWN,
         "XfOf"},
        {"csi.trident.netapp.io", "", DC_DRIVER_PARAMETERS_UNKNOWN, NULL},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_profile_defaults *driver;
        char text[256];

        (void)snprintf(text, sizeof text, "{%s}", rows[i].parameters);
        dc_autojson json_t *parameters = json_loads(text, 0, NULL);
        dc_autojson json_t *class =
            json_pack("{ss sO}", "provisioner", rows[i].provisioner, "parameters", parameters);
        if (dc_find_profile_defaults(class, &driver) != rows[i].match)
            fail_msg("%s {%s}", rows[i].provisioner, rows[i].parameters);
        assert_int_equal(driver != NULL, rows[i].modes != NULL);
        if (driver)
            assert_string_equal(driver->modes, rows[i].modes);
    }
}

/* Rook puts a namespace before the names of Ceph. */
TEST(known_drivers_are_recognised_by_name)
{
    static const char *const yes[] = {"rbd.csi.ceph.com", "rook-ceph.rbd.csi.ceph.com",
                                      "openshift-storage.cephfs.csi.ceph.com",
                                      "ebs.csi.aws.com", "topolvm.io"};
    static const char *const no[] = {"",
                                     "csi.ceph.com",
                                     ".rbd.csi.ceph.com",
                                     "xrbd.csi.ceph.com",
                                     "rook.ebs.csi.aws.com",
                                     "nfs.csi.k8s.io",
                                     "rook-ceph.nbd.csi.ceph.com",
                                     "smb.csi.k8s.io",
                                     "driver.longhorn.io"};

    for (size_t i = 0; i < DC_LEN(yes); i++)
        if (!dc_driver_traits(yes[i])->serves_agents)
            fail_msg("%s is not known", yes[i]);
    assert_true(dc_driver_traits(yes[0])->isolates_volumes);
    assert_true(dc_driver_traits("driver.longhorn.io")->isolates_volumes);
    assert_true(dc_driver_traits("csi.decant.dev")->isolates_volumes);
    assert_false(dc_driver_traits("nfs.csi.k8s.io")->isolates_volumes);
    for (size_t i = 0; i < DC_LEN(no); i++)
        if (dc_driver_traits(no[i])->serves_agents)
            fail_msg("'%s' is known", no[i]);
    assert_true(dc_driver_traits("csi.vsphere.vmware.com")->restores_same_size);
    assert_false(dc_driver_traits("ebs.csi.aws.com")->restores_same_size);
    assert_false(dc_driver_traits("csi.unknown.example")->restores_same_size);
    assert_true(dc_driver_traits("rook-ceph.cephfs.csi.ceph.com")->restores_slowly);
    assert_false(dc_driver_traits("topolvm.io")->restores_slowly);
    assert_false(dc_driver_traits("csi.unknown.example")->restores_slowly);
    assert_true(dc_driver_traits("rook-ceph.rbd.csi.ceph.com")->prefers_volume_clones);
    assert_false(dc_driver_traits("cephfs.csi.ceph.com")->prefers_volume_clones);
    assert_false(dc_driver_traits("csi.unknown.example")->prefers_volume_clones);
    assert_int_equal(dc_driver_traits("rbd.csi.ceph.com")->safe_direct_mode, DC_TRAIT_YES);
    assert_int_equal(dc_driver_traits("ebs.csi.aws.com")->safe_direct_mode, DC_TRAIT_UNKNOWN);
    assert_int_equal(dc_driver_traits("csi.unknown.example")->safe_direct_mode,
                     DC_TRAIT_UNKNOWN);
}

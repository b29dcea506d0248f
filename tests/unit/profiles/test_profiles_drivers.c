// SPDX-License-Identifier: Apache-2.0
/* test_profiles_drivers.c - which row of the table belongs to a storage class. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "profiles/profiles.h"

static void rows_of_classes(void **state)
{
    static const struct {
        const char *provisioner, *parameters;
        enum dc_driver_match match;
        const char *key, *modes;
    } rows[] = {
        {"csi.decant.dev", "", DC_DRIVER_KNOWN, "csi.decant.dev", "OfOb"},
        {"rbd.csi.ceph.com", "\"fstype\":\"nfs\"", DC_DRIVER_KNOWN, "rbd.csi.ceph.com",
         "XbObOf"},
        {"rbd.csi.ceph.com.example.org", "", DC_DRIVER_UNKNOWN, NULL, NULL},
        {"", "", DC_DRIVER_UNKNOWN, NULL, NULL},
        /* The first rule that fits. */
        {"driver.longhorn.io", "", DC_DRIVER_KNOWN, "driver.longhorn.io", "Ob"},
        {"driver.longhorn.io", "\"migratable\":\"true\",\"fsType\":\"ext4\"", DC_DRIVER_KNOWN,
         "driver.longhorn.io/migratable", "XbOb"},
        {"driver.longhorn.io", "\"migratable\":\"false\",\"fsType\":\"ext4\"", DC_DRIVER_KNOWN,
         "driver.longhorn.io/fs", "Of"},
        /* Two conditions. */
        {"kubernetes.io/portworx-volume", "\"sharedv4_mount_options\":\"vers=3.0,nolock\"",
         DC_DRIVER_KNOWN, "kubernetes.io/portworx-volume/nfs", "XfOf"},
        {"kubernetes.io/portworx-volume", "\"sharedv4_mount_options\":\"nolock\"",
         DC_DRIVER_KNOWN, "kubernetes.io/portworx-volume", "XbXfObOf"},
        {"vpc.file.csi.ibm.io", "\"profile\":\"dp2\",\"vmState\":\"true\"", DC_DRIVER_KNOWN,
         "vpc.file.csi.ibm.io/dp2-rwo", "Of"},
        {"csi.san.synology.com", "", DC_DRIVER_KNOWN, "csi.san.synology.com/iscsi", "XbObOf"},
        {"csi.san.synology.com", "\"protocol\":\"ftp\"", DC_DRIVER_PARAMETERS_UNKNOWN, NULL,
         NULL},
        {"csi.trident.netapp.io", "\"backendType\":\"ontap-nas-economy\"", DC_DRIVER_KNOWN,
         "csi.trident.netapp.io/ontap-nas", "XfOf"},
        {"csi.trident.netapp.io", "", DC_DRIVER_PARAMETERS_UNKNOWN, NULL, NULL},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_driver_traits *driver;
        char text[256];

        (void)snprintf(text, sizeof text, "{%s}", rows[i].parameters);
        dc_autojson json_t *parameters = json_loads(text, 0, NULL);
        dc_autojson json_t *class =
            json_pack("{ss sO}", "provisioner", rows[i].provisioner, "parameters", parameters);
        if (dc_driver_find(class, &driver) != rows[i].match)
            fail_msg("%s {%s}", rows[i].provisioner, rows[i].parameters);
        assert_int_equal(driver != NULL, rows[i].key != NULL);
        if (driver) {
            assert_string_equal(driver->key, rows[i].key);
            assert_string_equal(driver->modes, rows[i].modes);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(rows_of_classes)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}

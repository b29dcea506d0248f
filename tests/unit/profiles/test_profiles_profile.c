// SPDX-License-Identifier: Apache-2.0
/* test_profiles_profile.c - what people write in a StorageProfile comes before what is known about the driver. */
#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "lib/test.h"
#include "profiles/profiles.h"
#include "runtime/storage/traits.h"

#define CLASS(provisioner, notes)                           \
    "{\"metadata\":{\"name\":\"c\",\"annotations\":{" notes \
    "}},\"provisioner\":\"" provisioner "\"}"
#define SPEC(fields)   "{\"spec\":{" fields "}}"
#define SET(access, m) "{\"accessModes\":[\"" access "\"],\"volumeMode\":\"" m "\"}"
#define MODES(list)    "\"populator.cdi.kubevirt.io/access-modes\":\"" list "\""
#define OWN            SET("ReadWriteMany", "Filesystem")

static json_t *parse(const char *text)
{
    json_t *j = json_loads(text, 0, NULL);

    if (!j)
        fail_msg("not JSON: %s", text);
    return j;
}

TEST(the_profile_status_reports_a_feasible_clone_strategy)
{
    static const struct {
        const char *name;
        const char *class, *profile, *snapshot_class;
        const char *sets, *strategy, *format, *reason;
    } rows[] = {
        {"a known driver", CLASS("ebs.csi.aws.com", ""), SPEC(""), "",
         "[" SET("ReadWriteOnce", "Block") "]", "copy", "pvc", "RecognizedProvisioner"},
        {"the spec's modes, and a VolumeSnapshotClass", CLASS("ebs.csi.aws.com", ""),
         SPEC("\"claimPropertySets\":[" OWN "]"), "s", "[" OWN "]", "snapshot", "pvc",
         "RecognizedProvisioner"},
        {"an unknown driver with the spec's modes", CLASS("no.such.driver", ""),
         SPEC("\"claimPropertySets\":[" OWN "]"), "", "[" OWN "]", "copy", "pvc",
         "UnrecognizedProvisioner"},
        {"unrecognised parameters", CLASS("csi.trident.netapp.io", ""), SPEC(""), "", "[]",
         "copy", "pvc", "UnrecognizedStorageClassParameters"},
        {"a driver that prefers snapshots", CLASS("vpc.file.csi.ibm.io", ""), SPEC(""), "s",
         "[" OWN "," SET("ReadWriteOnce", "Filesystem") "]", "snapshot", "snapshot",
         "RecognizedProvisioner"},
        {"an annotation limits the access modes", CLASS("efs.csi.aws.com", MODES("RWO")),
         SPEC(""), "", "[" SET("ReadWriteOnce", "Filesystem") "]", "copy", "pvc",
         "RecognizedProvisioner"},
        {"an annotation replaces the access modes", CLASS("ebs.csi.aws.com", MODES("RWX")),
         SPEC(""), "", "[" SET("ReadWriteMany", "Block") "]", "copy", "pvc",
         "RecognizedProvisioner"},
        {"an unknown driver with annotated modes", CLASS("no.such.driver", MODES("RWX")),
         SPEC(""), "", "[" OWN "]", "copy", "pvc", "UnrecognizedProvisioner"},
        /* Snapshots need a VolumeSnapshotClass, but an explicit request is kept. */
        {"no VolumeSnapshotClass", CLASS("vpc.file.csi.ibm.io", ""), SPEC(""), "",
         "[" OWN "," SET("ReadWriteOnce", "Filesystem") "]", "copy", "pvc",
         "RecognizedProvisioner"},
        {"the StorageClass requests a strategy",
         CLASS("ebs.csi.aws.com", "\"cdi.kubevirt.io/clone-strategy\":\"csi-clone\""), SPEC(""),
         "", "[" SET("ReadWriteOnce", "Block") "]", "csi-clone", "pvc",
         "RecognizedProvisioner"},
        {"the spec overrides the StorageClass",
         CLASS("ebs.csi.aws.com", "\"cdi.kubevirt.io/clone-strategy\":\"csi-clone\""),
         SPEC("\"cloneStrategy\":\"copy\",\"dataImportCronSourceFormat\":\"snapshot\""), "s",
         "[" SET("ReadWriteOnce", "Block") "]", "copy", "snapshot", "RecognizedProvisioner"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *class = parse(rows[i].class), *profile = parse(rows[i].profile);
        dc_autojson json_t *sets = parse(rows[i].sets);
        dc_autojson json_t *status =
            dc_profile_status_make(class, NULL, profile, NULL, rows[i].snapshot_class, "now");
        const json_t *condition = json_array_get(json_object_get(status, "conditions"), 0);

        print_message("%s\n", rows[i].name);
        assert_non_null(status);
        if (!json_equal(json_object_get(status, "claimPropertySets"), sets))
            fail_msg("%s: sets", rows[i].name);
        assert_string_equal(dc_json_text_or_empty(status, "cloneStrategy"), rows[i].strategy);
        assert_string_equal(dc_json_text_or_empty(status, "dataImportCronSourceFormat"),
                            rows[i].format);
        assert_string_equal(dc_json_text_or_empty(status, "snapshotClass"),
                            rows[i].snapshot_class);
        assert_string_equal(dc_json_text_or_empty(condition, "reason"), rows[i].reason);
        /* Building it again, even later, gives the same status. */
        (void)json_object_set(profile, "status", status);
        dc_autojson json_t *again =
            dc_profile_status_make(class, NULL, profile, NULL, rows[i].snapshot_class, "later");
        assert_true(json_equal(again, status));
    }
}

/* The property sets are those of Ceph. */
TEST(the_property_set_that_fits_the_requested_modes_is_chosen)
{
    static const struct {
        const char *volume, *access;
        int set;
    } rows[] = {
        {NULL, NULL, 0},
        {"Block", NULL, 0},
        {"Filesystem", NULL, 2},
        {NULL, "ReadWriteOnce", 1},
        {"Block", "ReadOnlyMany", -1},
    };
    dc_autojson json_t *class = parse(CLASS("rbd.csi.ceph.com", ""));
    dc_autojson json_t *sets = dc_profile_get_property_sets(class, NULL, NULL);

    assert_int_equal(json_array_size(sets), 3);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *access = rows[i].access ? json_string(rows[i].access) : NULL;

        assert_ptr_equal(dc_profile_choose(sets, rows[i].volume, access),
                         rows[i].set < 0 ? NULL : json_array_get(sets, (size_t)rows[i].set));
    }
}

TEST(csi_driver_declares_access_modes)
{
    dc_autojson json_t *class = parse(CLASS("csi.example.org", ""));
    dc_autojson json_t *drivers =
        json_pack("[{s{ss s{ss}}}]", "metadata", "name", "csi.example.org", "annotations",
                  DC_ANNOTATION_ACCESS_MODES, "RWX");
    dc_autojson json_t *sets = dc_profile_get_property_sets(class, drivers, NULL);

    assert_int_equal(json_array_size(sets), 1);
    assert_true(dc_json_strings_contain(dc_json_at(json_array_get(sets, 0), "accessModes"),
                                        "ReadWriteMany"));
}

TEST(a_profile_can_override_the_minimum_volume_size)
{
    dc_autojson json_t *class = parse(CLASS("hspc.csi.hitachi.com", ""));
    dc_autojson json_t *profile =
        parse("{\"metadata\":{\"annotations\":{\"" DC_CDI_ANNOTATION_MIN_SIZE "\":\"2Gi\"}}}");

    assert_int_equal(dc_profile_min_bytes(NULL, NULL), 0);
    assert_int_equal(dc_profile_min_bytes(class, NULL), DC_GIB);
    assert_int_equal(dc_profile_min_bytes(class, profile), 2 * DC_GIB);
}

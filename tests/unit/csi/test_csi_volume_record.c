// SPDX-License-Identifier: Apache-2.0
/* unit/csi/test_csi_volume_record.c - volume IDs, and the encoding of records. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "csi/store/volume_record.h"
#include "lib/test.h"

TEST(volume_ids_are_stable_and_distinct)
{
    static const char *const names[] = {"pvc-1", "pvc-2", "a/b", "../../etc",
                                        ".",     "\t",    "a/b "};
    char ids[DC_LEN(names)][DC_VOLUME_ID], again[DC_VOLUME_ID];
    struct dc_err err = {0};

    for (size_t i = 0; i < DC_LEN(names); i++) {
        assert_int_equal(dc_volume_id(names[i], ids[i], &err), 0);
        assert_int_equal(dc_volume_id(names[i], again, &err), 0);
        assert_string_equal(ids[i], again);
        assert_true(dc_volume_id_ok(ids[i]));
        for (size_t k = 0; k < i; k++)
            assert_string_not_equal(ids[i], ids[k]);
    }
}

TEST(foreign_volume_ids_are_refused)
{
    static const char *const ids[] = {
        "",
        "vol-",
        "..",
        "vol-0123456789abcdef0123456789abcde",
        "vol-0123456789abcdef0123456789abcdef0",
        "vol-0123456789ABCDEF0123456789abcdef",
        "vol-0123456789abcdef0123456789abcde/",
        "pvc-0123456789abcdef0123456789abcdef",
    };

    for (size_t i = 0; i < DC_LEN(ids); i++)
        assert_false(dc_volume_id_ok(ids[i]));
}

TEST(volume_record_survives_encoding)
{
    const struct dc_volume v = {
        .id = "vol-0123456789abcdef0123456789abcdef",
        .name = "a \"quoted\"/../name\n\xc3\xa4",
        .size = 1ull << 62,
        .capacity = (1ull << 62) - 511,
        .fs = "ext4",
        .formatting = "xfs",
    };
    struct dc_err err = {0};
    struct dc_volume got;

    dc_autofree char *text = dc_volume_encode(&v);
    assert_non_null(text);
    assert_int_equal(dc_volume_decode(text, &got, &err), 0);
    assert_string_equal(got.id, v.id);
    assert_string_equal(got.name, v.name);
    assert_int_equal(got.size, v.size);
    assert_int_equal(got.capacity, v.capacity);
    assert_string_equal(got.fs, v.fs);
    assert_string_equal(got.formatting, v.formatting);
}

TEST(volume_source_survives_encoding_and_is_optional)
{
    const struct dc_volume v = {.id = "vol-0123456789abcdef0123456789abcdef",
                                .name = "n",
                                .size = 1024,
                                .capacity = 1024,
                                .source = "snap-0123456789abcdef0123456789abcdef",
                                .grow = true};
    struct dc_err err = {0};
    struct dc_volume got;

    dc_autofree char *text = dc_volume_encode(&v);
    assert_non_null(text);
    assert_int_equal(dc_volume_decode(text, &got, &err), 0);
    assert_string_equal(got.source, v.source);
    assert_true(got.grow);

    /* Written before there were snapshots. */
    assert_int_equal(dc_volume_decode("{\"version\":1,\"id\":\"v\",\"name\":\"n\",\"size\":1,"
                                      "\"capacity\":1,\"fs\":\"\",\"formatting\":\"\"}",
                                      &got, &err),
                     0);
    assert_string_equal(got.source, "");
    assert_false(got.grow);
}

TEST(snapshot_record_survives_encoding)
{
    const struct dc_snapshot s = {.id = "snap-0123456789abcdef0123456789abcdef",
                                  .name = "a/..\n\xc3\xa4",
                                  .volume = "vol-0123456789abcdef0123456789abcdef",
                                  .group = "group-0123456789abcdef0123456789abcdef",
                                  .size = 1ull << 62,
                                  .capacity = (1ull << 62) - 1,
                                  .taken_ns = 1700000000123456789,
                                  .fs = "xfs",
                                  .formatting = "ext4"};
    struct dc_err err = {0};
    struct dc_snapshot got = {0};

    dc_autofree char *text = dc_snapshot_encode(&s);
    assert_non_null(text);
    assert_int_equal(dc_snapshot_decode(text, &got, &err), 0);
    assert_string_equal(got.id, s.id);
    assert_string_equal(got.name, s.name);
    assert_string_equal(got.volume, s.volume);
    assert_string_equal(got.group, s.group);
    assert_int_equal(got.size, s.size);
    assert_int_equal(got.capacity, s.capacity);
    assert_int_equal(got.taken_ns, s.taken_ns);
    assert_string_equal(got.fs, s.fs);
    assert_string_equal(got.formatting, s.formatting);
    assert_int_equal(dc_snapshot_decode("{\"version\":1}", &got, &err), -1);
    assert_int_equal(err.kind, DC_CORRUPT);
}

TEST(group_record_is_decoded_unless_damaged)
{
#define GROUP "{\"version\":1,\"id\":\"g\",\"name\":\"n\",\"takenNs\":"
    static const char *const damaged[] = {
        "{\"version\":1}",
        GROUP "1,\"members\":[]}",
        GROUP "1,\"members\":[{}]}",
        GROUP "0,\"members\":[{\"volume\":\"v\",\"snapshot\":\"s\"}]}",
    };
    struct dc_group g = {.id = "g", .name = "n", .taken_ns = 1, .n = DC_GROUP_MAX};
    struct dc_err err = {0};
    struct dc_group got;

    for (size_t i = 0; i < g.n; i++) {
        (void)snprintf(g.volumes[i], DC_VOLUME_ID, "v%zu", i);
        (void)snprintf(g.members[i], DC_VOLUME_ID, "s%zu", i);
    }
    dc_autofree char *text = dc_group_encode(&g);
    assert_non_null(text);
    assert_int_equal(dc_group_decode(text, &got, &err), 0);
    assert_int_equal(got.n, g.n);
    assert_memory_equal(got.volumes, g.volumes, sizeof g.volumes);
    assert_memory_equal(got.members, g.members, sizeof g.members);
    for (size_t i = 0; i < DC_LEN(damaged); i++) {
        dc_err_clear(&err);
        assert_int_equal(dc_group_decode(damaged[i], &got, &err), -1);
        assert_int_equal(err.kind, DC_CORRUPT);
    }
}

TEST(group_member_ids_never_collide)
{
    char one[DC_VOLUME_ID], two[DC_VOLUME_ID], other[DC_VOLUME_ID];
    struct dc_err err = {0};

    assert_int_equal(dc_member_id("group-1", "vol-1", one, &err), 0);
    assert_int_equal(dc_member_id("group-1", "vol-1", other, &err), 0);
    assert_string_equal(one, other);
    assert_int_equal(dc_member_id("group-1v", "ol-1", two, &err), 0);
    assert_string_not_equal(one, two);
    assert_int_equal(dc_snapshot_id("group-1vol-1", other, &err), 0);
    assert_string_not_equal(one, other);
    assert_true(dc_id_ok(DC_SNAPSHOT_PREFIX, one));
    assert_false(dc_id_ok(DC_VOLUME_PREFIX, one));
}

TEST(damaged_volume_record_is_refused)
{
#define HEAD "{\"version\":1,\"id\":\"v\",\"name\":\"n\","
    static const char *const texts[] = {
        "",
        "{",
        "[]",
        "{\"version\":2}",
        HEAD "\"size\":1}",
        HEAD "\"size\":-1,\"capacity\":1,\"fs\":\"\",\"formatting\":\"\"}",
        HEAD "\"size\":1,\"capacity\":1,\"fs\":\"123456789\",\"formatting\":\"\"}",
        HEAD "\"size\":1,\"capacity\":1,\"fs\":7,\"formatting\":\"\"}",
    };

    for (size_t i = 0; i < DC_LEN(texts); i++) {
        struct dc_err err = {0};
        struct dc_volume got;

        assert_int_equal(dc_volume_decode(texts[i], &got, &err), -1);
        assert_int_equal(err.kind, DC_CORRUPT);
    }
}

TEST(mount_locations_are_added_and_dropped)
{
    struct dc_csi_location staged = {.path = (char[]){"/s"}, .block = true, .cap = "aa"};
    struct dc_csi_location one = {.path = (char[]){"/one"}, .readonly = true, .cap = "bb"};
    struct dc_csi_location two = {.path = (char[]){"/two"}, .many_targets = true, .cap = "cc"};
    dc_autolocations struct dc_locations p = {0};
    dc_autolocations struct dc_locations got = {0};
    struct dc_err err = {0};

    dc_locations_stage(&p, &staged);
    assert_int_equal(dc_locations_add(&p, &one, &err), 0);
    assert_int_equal(dc_locations_add(&p, &two, &err), 0);
    dc_autofree char *text = dc_locations_encode(&p, "boot-1");
    assert_non_null(text);
    assert_int_equal(dc_locations_decode(text, "boot-1", &got, &err), 0);

    assert_string_equal(got.staged.path, "/s");
    assert_true(got.staged.block);
    assert_string_equal(got.staged.cap, "aa");
    assert_int_equal(got.n, 2);
    assert_true(dc_locations_at(&got, "/one")->readonly);
    assert_true(dc_locations_at(&got, "/two")->many_targets);

    dc_locations_drop(&got, "/one");
    dc_locations_drop(&got, "/none");
    assert_int_equal(got.n, 1);
    assert_null(dc_locations_at(&got, "/one"));
    dc_locations_stage(&got, NULL);
    assert_null(got.staged.path);
}

TEST(mount_locations_of_another_boot_are_ignored)
{
    struct dc_csi_location staged = {.path = (char[]){"/s"}, .cap = "aa"};
    dc_autolocations struct dc_locations p = {0};
    dc_autolocations struct dc_locations got = {0};
    struct dc_err err = {0};

    dc_locations_stage(&p, &staged);
    dc_autofree char *text = dc_locations_encode(&p, "boot-1");
    assert_int_equal(dc_locations_decode(text, "boot-2", &got, &err), 0);
    assert_null(got.staged.path);

    assert_int_equal(dc_locations_decode("{\"version\":1,\"boot\":\"b\",\"published\":[{}]}",
                                         "b", &got, &err),
                     -1);
    assert_int_equal(err.kind, DC_CORRUPT);
}

TEST(number_of_mount_locations_is_limited)
{
    dc_autolocations struct dc_locations p = {0};
    struct dc_err err = {0};
    char path[32];

    for (int i = 0; i < DC_LOCATIONS_MAX; i++) {
        (void)snprintf(path, sizeof path, "/%d", i);
        assert_int_equal(dc_locations_add(&p, &(struct dc_csi_location){.path = path}, &err),
                         0);
    }
    assert_int_equal(
        dc_locations_add(&p, &(struct dc_csi_location){.path = (char[]){"/x"}}, &err), -1);
    assert_int_equal(err.kind, DC_EXHAUSTED);
}

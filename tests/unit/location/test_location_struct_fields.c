// SPDX-License-Identifier: Apache-2.0
/* test_location_struct_fields.c - every member of a spec is packed, copied and compared. */
#include <string.h>

#include "decant/fill.h"
#include "lib/test.h"
#include "location/spec_fields.h"

/* A spec in which only this member is set. */
static struct dc_fill_spec make_spec(const struct dc_spec_field *f)
{
    static const char *const list[] = {"-", "", "+x", NULL};
    const void *pointer = f->type == DC_FIELD_TEXT ? (const void *)"-text" : list;
    struct dc_fill_spec spec = {0};

    if (f->type == DC_FIELD_VALUE)
        memset((char *)&spec + f->at, 1, f->size);
    else
        memcpy((char *)&spec + f->at, &pointer, sizeof pointer);
    return spec;
}

TEST(all_but_handles_survive_packing)
{
    for (const struct dc_spec_field *f = dc_fill_fields; f->size > 0; f++) {
        const struct dc_fill_spec spec = make_spec(f);
        struct dc_buf bytes = DC_BUF(DC_PACKED_MAX);
        struct dc_fill_spec arrived = {0};
        struct dc_err err = {0};

        dc_fields_pack(dc_fill_fields, DC_FIELDS_ALL, &spec, &bytes);
        struct dc_packed packed = {.bytes = bytes.data, .len = bytes.len};
        assert_int_equal(dc_fields_unpack(dc_fill_fields, &packed, 0, &arrived, &err), 0);
        if (dc_fields_same(dc_fill_fields, DC_FIELDS_ALL, &spec, &arrived) !=
            (f->type != DC_FIELD_HANDLE))
            fail_msg("%s", f->name);
        dc_packed_done(&packed);
    }
}

TEST(only_own_members_may_differ_in_a_shared_download)
{
    const struct dc_fill_spec empty = {0};

    for (const struct dc_spec_field *f = dc_fill_fields; f->size > 0; f++) {
        const struct dc_fill_spec spec = make_spec(f);

        if (dc_fields_same(dc_fill_fields, DC_FIELDS_SHARED, &spec, &empty) !=
            (f->role == DC_FIELD_OWN))
            fail_msg("%s", f->name);
    }
    assert_false(dc_source_is_same(&empty.source, &(struct dc_source_spec){.password = ""}));
}

/* A duplicate row would hide a missing one from the compile-time count. */
TEST(field_table_follows_the_struct_order)
{
    for (const struct dc_spec_field *f = dc_fill_fields; f[1].size > 0; f++)
        assert_true(f->at + f->size <= f[1].at);
}

TEST(a_copy_outlives_its_original)
{
    char text[] = "secret";
    const struct dc_source_spec spec = {.password = text, .deny = (const char *[]){text, NULL}};
    struct dc_source_copy copy;
    struct dc_err err = {0};

    assert_int_equal(dc_source_copy_make(&spec, &copy, &err), 0);
    text[0] = '\0';
    assert_string_equal(copy.spec.password, "secret");
    assert_string_equal(copy.spec.deny[0], "secret");
    assert_null(copy.spec.deny[1]);
    assert_null(copy.spec.allow);
    dc_source_copy_done(&copy);
}

// SPDX-License-Identifier: Apache-2.0
/* unit/csi/test_csi_attachment.c - encoding and decoding of attachment records. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "csi/store/store.h"
#include "lib/test.h"

static void add(struct dc_attachments *a, const char *node, bool readonly)
{
    struct dc_attachment at = {.readonly = readonly, .many_nodes = !readonly};
    struct dc_err err = {0};

    (void)snprintf(at.node, sizeof at.node, "%s", node);
    (void)snprintf(at.cap, sizeof at.cap, "digest of %s", node);
    assert_int_equal(dc_attachments_add(a, &at, &err), 0);
}

TEST(attachments_survive_encoding)
{
    struct dc_attachments a = {0}, got;
    struct dc_err err = {0};

    add(&a, "node-a", true);
    add(&a, "node \"b\"/\n", false);
    dc_autofree char *text = dc_attachments_encode(&a);
    assert_int_equal(dc_attachments_decode(text, &got, &err), 0);
    assert_int_equal(got.n, 2);
    for (size_t i = 0; i < 2; i++) {
        assert_string_equal(got.at[i].node, a.at[i].node);
        assert_string_equal(got.at[i].cap, a.at[i].cap);
        assert_string_equal(got.at[i].token, a.at[i].token);
        assert_int_equal(got.at[i].readonly, a.at[i].readonly);
        assert_int_equal(got.at[i].many_nodes, a.at[i].many_nodes);
    }
    assert_int_equal(strlen(got.at[0].token), DC_TOKEN_SIZE - 1);
    assert_string_not_equal(got.at[0].token, got.at[1].token);
}

TEST(attachments_are_found_and_dropped_by_node)
{
    struct dc_attachments a = {0};

    add(&a, "a", false);
    add(&a, "b", false);
    add(&a, "c", false);
    dc_attachments_drop(&a, "x");
    assert_int_equal(a.n, 3);
    dc_attachments_drop(&a, "a");
    assert_int_equal(a.n, 2);
    assert_null(dc_attachment_of(&a, "a"));
    assert_non_null(dc_attachment_of(&a, "b"));
    assert_non_null(dc_attachment_of(&a, "c"));
    dc_attachments_drop(&a, "c");
    dc_attachments_drop(&a, "b");
    assert_int_equal(a.n, 0);
}

TEST(number_of_attachments_is_limited)
{
    struct dc_attachments a = {0}, got;
    struct dc_attachment more = {.node = "more"};
    struct dc_err err = {0};
    char node[16];

    for (int i = 0; i < DC_ATTACHED_MAX; i++) {
        (void)snprintf(node, sizeof node, "n%d", i);
        add(&a, node, false);
    }
    assert_int_equal(dc_attachments_add(&a, &more, &err), -1);
    assert_int_equal(err.kind, DC_EXHAUSTED);
    dc_err_clear(&err);
    dc_autofree char *text = dc_attachments_encode(&a);
    assert_int_equal(dc_attachments_decode(text, &got, &err), 0);
    assert_int_equal(got.n, DC_ATTACHED_MAX);
}

TEST(damaged_record_is_refused)
{
#define LONG       "\"0123456789012345678901234567890123456789\""
#define NODE(name) "{\"node\":\"" name "\",\"capability\":\"c\",\"token\":\"t\"}"
    static const char *const bad[] = {
        "",
        "[]",
        "{}",
        "{\"version\":2,\"nodes\":[]}",
        "{\"version\":1,\"nodes\":[{}]}",
        "{\"version\":1,\"nodes\":[3]}",
        "{\"version\":1,\"nodes\":[" NODE("") "]}",
        "{\"version\":1,\"nodes\":[{\"node\":\"a\",\"capability\":\"c\"}]}",
        "{\"version\":1,\"nodes\":[{\"node\":\"a\",\"capability\":\"c\",\"token\":" LONG "}]}",
    };
    struct dc_attachments got = {.n = 7};
    char many[8192];
    struct dc_err err = {0};

    for (size_t i = 0; i < DC_LEN(bad); i++) {
        assert_int_equal(dc_attachments_decode(bad[i], &got, &err), -1);
        assert_int_equal(err.kind, DC_CORRUPT);
        assert_int_equal(got.n, 7); /* untouched */
        dc_err_clear(&err);
    }
    size_t len = (size_t)snprintf(many, sizeof many, "{\"version\":1,\"nodes\":[" NODE("a"));
    for (int i = 0; i < DC_ATTACHED_MAX; i++)
        len += (size_t)snprintf(many + len, sizeof many - len, "," NODE("a"));
    (void)snprintf(many + len, sizeof many - len, "]}");
    assert_int_equal(dc_attachments_decode(many, &got, &err), -1);
    assert_int_equal(err.kind, DC_CORRUPT);
}

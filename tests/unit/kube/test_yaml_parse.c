// SPDX-License-Identifier: Apache-2.0
/* Converting YAML to JSON, and what is rejected. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/json.h"
#include "kube/yaml_parse.h"
#include "kube/yaml_write.h"
#include "lib/test.h"

TEST(yaml_values_are_converted_to_json)
{
    static const struct {
        const char *yaml, *json;
    } cases[] = {
        {"", "null"},
        {"# only a comment\n", "null"},
        {"a: 1", "{\"a\":1}"},
        {"a: -7\nb: +8\nc: 007", "{\"a\":-7,\"b\":8,\"c\":7}"},
        {"a: 9223372036854775807", "{\"a\":9223372036854775807}"},
        {"a: true\nb: False\nc: yes\nd: off",
         "{\"a\":true,\"b\":false,\"c\":\"yes\",\"d\":\"off\"}"},
        {"a: null\nb: ~\nc:\nd: ''", "{\"a\":null,\"b\":null,\"c\":null,\"d\":\"\"}"},
        {"a: '1'\nb: \"true\"\nc: |\n  x\n  y\n",
         "{\"a\":\"1\",\"b\":\"true\",\"c\":\"x\\ny\\n\"}"},
        {"a: 0x10\nb: 1_000\nc: 1.2.3\nd: .",
         "{\"a\":\"0x10\",\"b\":\"1_000\",\"c\":\"1.2.3\",\"d\":\".\"}"},
        {"a: 1.5\nb: .5\nc: 2e3\nd: 2e\ne: 2e--3",
         "{\"a\":1.5,\"b\":0.5,\"c\":2000.0,\"d\":\"2e\",\"e\":\"2e--3\"}"},
        {"- a\n- [b, {c: d}]\n- []\n- {}", "[\"a\",[\"b\",{\"c\":\"d\"}],[],{}]"},
        {"{\"json\": [1, \"two\", null]}", "{\"json\":[1,\"two\",null]}"},
        {"---\na: 1\n...\n", "{\"a\":1}"},
        {"true: 1\n2: b", "{\"true\":1,\"2\":\"b\"}"},
    };
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct dc_err err = {0};
        dc_autojson json_t *j = NULL;
        int rc = dc_yaml_parse(cases[i].yaml, strlen(cases[i].yaml), &j, &err);

        if (rc != 0)
            fail_msg("%s: %s", cases[i].yaml, err.msg);
        dc_autofree char *text = json_dumps(j, JSON_COMPACT | JSON_ENCODE_ANY);
        assert_string_equal(text, cases[i].json);
    }
}

/* Strings that YAML 1.1 would read as another type are quoted. */
TEST(written_yaml_parses_back_to_the_same_value)
{
    static const struct {
        const char *json, *yaml;
    } cases[] = {
        {"{\"a\":[1,-2.5,true,null,[],{}],\"b c\":{\"app.kubernetes.io/name\":\"x\"}}",
         "---\na:\n- 1\n- -2.5\n- true\n- null\n- []\n- {}\n\"b c\":\n  "
         "app.kubernetes.io/name: x\n"},
        {"{\"no\":\"Yes\",\"n\":\"0x10\",\"v\":\"1\",\"e\":\"\",\"k\":\"a: b\",\"c\":\"a:\"}",
         "---\n\"no\": \"Yes\"\n\"n\": \"0x10\"\nv: \"1\"\ne: \"\"\nk: \"a: b\"\nc: \"a:\"\n"},
        {"{\"pem\":\"-----BEGIN\\nx\\n\",\"url\":\"https://a.b/c\",\"t\":\"\\t\\u0001\\n\"}",
         "---\npem: |\n  -----BEGIN\n  x\nurl: https://a.b/c\nt: \"\\t\\x01\\n\"\n"},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        dc_autojson json_t *j = json_loads(cases[i].json, 0, NULL), *read = NULL;
        dc_autobuf struct dc_buf b = DC_BUF(4096), small = DC_BUF(16);
        struct dc_err err = {0};

        assert_true(dc_yaml_add_document(&b, j));
        assert_string_equal(b.data, cases[i].yaml);
        assert_int_equal(dc_yaml_parse(b.data, b.len, &read, &err), 0);
        assert_true(json_equal(j, read));
        assert_false(dc_yaml_add_document(&small, j));
    }
}

TEST(unsupported_yaml_is_rejected_with_its_line)
{
    static const struct {
        const char *yaml, *why;
    } cases[] = {
        {"a: 1\nb: 2\na: 3", "line 3: key \"a\" appears twice"},
        {"{a: 1, a: 2}", "line 1: key \"a\" appears twice"},
        {"a: &x 1\nb: *x", "line 1: anchors"},
        {"b: *x", "line 1: aliases"},
        {"a: !!binary aGk=", "line 1: tags"},
        {"a: !foo {}", "line 1: tags"},
        {"a: 1\n---\nb: 2", "line 2: a second document"},
        {"[a]: 1", "line 1: a key must be a plain string"},
        {"? {a: 1}\n: 2", "line 1: a key must be a plain string"},
        {"a: 9223372036854775808", "line 1: the number does not fit in 64 bits"},
        {"a: 1e999", "line 1: number out of range"},
        {"a: \"x\\0y\"", "line 1: NUL"},
        {"\"a\\0b\": 1", "line 1: NUL"},
        {"a: [1, 2", "did not find expected"},
        {"a: b: c", "line 1: "},
        {"a:\n\t- b", "line 2: "},
    };
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct dc_err err = {0};
        json_t *j = NULL;

        assert_int_equal(dc_yaml_parse(cases[i].yaml, strlen(cases[i].yaml), &j, &err), -1);
        assert_null(j);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        if (!strstr(err.msg, cases[i].why))
            fail_msg("%s: got \"%s\"", cases[i].yaml, err.msg);
    }
}

/* Parses brackets nested n levels deep. */
static int nested(int n, struct dc_err *err)
{
    char text[256];
    json_t *j = NULL;

    memset(text, '[', (size_t)n);
    memset(text + n, ']', (size_t)n);
    int rc = dc_yaml_parse(text, 2 * (size_t)n, &j, err);
    json_decref(j);
    return rc;
}

TEST(depth_size_and_node_count_are_limited)
{
    struct dc_err err = {0};
    json_t *j = NULL;

    assert_int_equal(nested(DC_YAML_MAX_DEPTH, &err), 0);
    assert_int_equal(nested(DC_YAML_MAX_DEPTH + 1, &err), -1);
    assert_non_null(strstr(err.msg, "too deeply"));

    size_t len = DC_YAML_MAX_BYTES + 1;
    dc_autofree char *text = calloc(1, len);
    memset(text, ' ', len);
    dc_err_clear(&err);
    assert_int_equal(dc_yaml_parse(text, len, &j, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);

    /* "[1,1,...": more values than allowed, in fewer bytes than allowed */
    text[0] = '[';
    for (size_t i = 1; i < 2 * DC_YAML_MAX_NODES + 4; i++)
        text[i] = i % 2 ? '1' : ',';
    text[2 * DC_YAML_MAX_NODES + 4] = ']';
    dc_err_clear(&err);
    assert_int_equal(dc_yaml_parse(text, 2 * DC_YAML_MAX_NODES + 5, &j, &err), -1);
    assert_non_null(strstr(err.msg, "too many values"));
}

TEST(an_unreadable_file_is_reported)
{
    struct dc_err err = {0};
    json_t *j = NULL;

    assert_int_equal(dc_yaml_file("/nonexistent/x", &j, &err), -1);
    assert_int_equal(err.kind, DC_NOT_FOUND);
    dc_err_clear(&err);
    assert_int_equal(dc_yaml_file("/", &j, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
}

TEST(several_documents_are_parsed_into_an_array)
{
    static const char text[] = "# one\n---\na: |\n  ---\n---\n---\n[2]\n",
                      cut[] = "a: 1\n---\n[";
    struct dc_err err = {0};
    dc_autojson json_t *all = NULL;

    assert_int_equal(dc_yaml_parse_all(cut, strlen(cut), &all, &err), -1);
    dc_err_clear(&err);
    assert_int_equal(dc_yaml_parse_all(text, strlen(text), &all, &err), 0);
    dc_autofree char *json = dc_json_text(all);
    assert_string_equal(json, "[{\"a\":\"---\\n\"},[2]]");
}

TEST(a_nul_character_survives_writing_and_parsing)
{
    dc_autojson json_t *map = json_pack("{ss%}", "value", "a\0b", (size_t)3), *all = NULL;
    dc_autobuf struct dc_buf text = DC_BUF(4096);
    struct dc_err err = {0};

    assert_true(dc_yaml_add_document(&text, map));
    assert_int_equal(dc_yaml_parse_all(text.data, text.len, &all, &err), 0);
    assert_true(json_equal(json_array_get(all, 0), map));
}

// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_workload.c - which PVCs a workload keeps its data in. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "workloads/workload.h"

#define VOLUME(claim) "{\"name\":\"v\",\"persistentVolumeClaim\":{\"claimName\":\"" claim "\"}}"
#define SET(spec)                                                          \
    "{\"metadata\":{\"name\":\"db\"},\"spec\":{\"volumeClaimTemplates\":[" \
    "{\"metadata\":{\"name\":\"data\"}}]," spec "}}"

static json_t *parse(const char *text)
{
    struct dc_err err = {0};
    json_t *j = NULL;

    if (text)
        assert_int_equal(dc_json_parse(text, strlen(text), &j, &err), 0);
    return j;
}

/* Formats the PVCs and the excluded volumes as "a,b|x:Reason". */
static void describe(const struct dc_workload_volumes *v, struct dc_buf *ret)
{
    const json_t *item;
    size_t i;

    json_array_foreach (v->claims, i, item)
        dc_buf_addf(ret, "%s%s", i > 0 ? "," : "", json_string_value(item));
    json_array_foreach (v->excluded, i, item)
        dc_buf_addf(ret, "|%s:%s", dc_json_text_or_empty(item, "name"),
                    dc_json_text_or_empty(item, "reason"));
    dc_buf_adds(ret, "");
}

TEST(the_pvcs_of_each_workload_kind_are_found)
{
    static const struct {
        const char *source, *workload, *claims, *expected;
    } rows[] = {
        {"{\"kind\":\"PersistentVolumeClaim\",\"name\":\"a\"}", NULL, "[]", "a"},
        {"{\"kind\":\"PersistentVolumeClaim\",\"selector\":{}}", NULL,
         "[{\"metadata\":{\"name\":\"a\"}},{\"metadata\":{\"name\":\"b\"}}]", "a,b"},
        {"{\"kind\":\"PersistentVolumeClaim\",\"selector\":{}}", NULL,
         "[{\"metadata\":{\"name\":\"a\"}},{\"metadata\":{\"name\":\"drill-1\",\"labels\":{"
         "\"app.kubernetes.io/managed-by\":\"decant-controller\"}}}]",
         "a"},
        {"{\"kind\":\"Pod\",\"name\":\"p\"}",
         "{\"metadata\":{\"name\":\"p\"},\"spec\":{\"volumes\":[" VOLUME("a") "," VOLUME(
             "a") ",{\"name\":\"e\",\"ephemeral\":{}},{\"name\":\"s\",\"secret\":{}},"
                  "{\"name\":\"h\",\"hostPath\":{}}]}}",
         "[]", "a,p-e|h:NotAClaim"},
        {"{\"kind\":\"Deployment\",\"name\":\"web\"}",
         "{\"spec\":{\"template\":{\"spec\":{\"volumes\":[" VOLUME(
             "a") ",{\"name\":\"e\",\"ephemeral\":{}}]}}}}",
         "[]", "a|e:EphemeralVolume"},
        /* The PVCs of current replicas, and of scaled-down ones. */
        {"{\"kind\":\"StatefulSet\",\"name\":\"db\"}", SET("\"replicas\":2"),
         "[{\"metadata\":{\"name\":\"data-db-4\"}},{\"metadata\":{\"name\":\"data-db-x\"}},"
         "{\"metadata\":{\"name\":\"data-db-0-1\"}},{\"metadata\":{\"name\":\"data-db-\"}}]",
         "data-db-0,data-db-1,data-db-4"},
        {"{\"kind\":\"StatefulSet\",\"name\":\"db\"}",
         SET("\"replicas\":1,\"ordinals\":{\"start\":5},\"template\":{\"spec\":{\"volumes\":"
             "[" VOLUME("a") "]}}"),
         "[]", "data-db-5,a"},
        {"{\"kind\":\"StatefulSet\",\"name\":\"db\"}", SET("\"replicas\":0"), "[]", ""},
        /* Disks of any kind, and KubeVirt's TPM state. */
        {"{\"kind\":\"VirtualMachine\",\"name\":\"vm1\"}",
         "{\"metadata\":{\"name\":\"vm1\"},\"spec\":{\"template\":{\"spec\":{\"volumes\":["
         "{\"name\":\"r\",\"dataVolume\":{\"name\":\"root\"}}," VOLUME(
             "a") ","
                  "{\"name\":\"c\",\"cloudInitNoCloud\":{}},{\"name\":\"h\",\"hostDisk\":{}}]}}"
                  "}}",
         "[{\"metadata\":{\"name\":\"tpm\",\"labels\":{\"persistent-state-for\":\"vm1\"}}},"
         "{\"metadata\":{\"name\":\"z\",\"labels\":{\"persistent-state-for\":\"vm2\"}}}]",
         "tpm,root,a|h:NotAClaim"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *source = parse(rows[i].source), *claims = parse(rows[i].claims);
        dc_autojson json_t *workload = parse(rows[i].workload);
        dc_autobuf struct dc_buf text = DC_BUF(4096);
        struct dc_workload_volumes v;

        dc_workload_find_volumes(source, workload, claims, &v);
        describe(&v, &text);
        assert_string_equal(text.data, rows[i].expected);
        dc_workload_volumes_done(&v);
    }
}

TEST(label_selectors_are_converted_to_query_strings)
{
    static const struct {
        const char *selector, *expected;
    } rows[] = {
        {"{\"matchLabels\":{\"app\":\"db\"}}", "app=db"},
        {"{\"matchLabels\":{\"a\":\"b\"},\"matchExpressions\":["
         "{\"key\":\"t\",\"operator\":\"In\",\"values\":[\"x\",\"y\"]},"
         "{\"key\":\"u\",\"operator\":\"NotIn\",\"values\":[\"z\"]},"
         "{\"key\":\"v\",\"operator\":\"Exists\"},{\"key\":\"w\",\"operator\":\"DoesNotExist\"}"
         "]}",
         "a=b,t in (x,y),u notin (z),v,!w"},
    };
    dc_autobuf struct dc_buf nothing = DC_BUF(64);
    dc_autojson json_t *empty = json_object();

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *selector = parse(rows[i].selector);
        dc_autobuf struct dc_buf text = DC_BUF(4096);

        assert_true(dc_workload_selector_text(selector, &text));
        assert_string_equal(text.data, rows[i].expected);
    }
    assert_true(dc_workload_selector_text(empty, &nothing));
    assert_null(nothing.data);
}

TEST(only_an_unfinished_pod_uses_its_pvcs)
{
#define POD(phase) \
    "{\"spec\":{\"volumes\":[" VOLUME("a") "]},\"status\":{\"phase\":\"" phase "\"}}"
    dc_autojson json_t *running = parse(POD("Running")), *over = parse(POD("Succeeded"));

    assert_true(dc_workload_pod_uses_pvc(running, "a"));
    assert_false(dc_workload_pod_uses_pvc(running, "b"));
    assert_false(dc_workload_pod_uses_pvc(over, "a"));
}

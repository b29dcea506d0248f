// SPDX-License-Identifier: Apache-2.0
/*
 * What the cache keeps of a pod depends on its namespace, and not on what else a user puts into
 * it.
 */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "runtime/frame/cached_pod.h"
#include "runtime/names.h"
#include "runtime/process/runtime.h"

#define AGENT     "'app.kubernetes.io/name':'decant-node'"
#define WORKER    "'" DC_LABEL_MANAGED_BY "':'decant-controller'"
#define NAMES(ns) "'name':'p','namespace':'" ns "','uid':'u','resourceVersion':'1'"
#define READY     "{'type':'Ready','status':'True'}"

static char *swap_quotes(char *text)
{
    for (char *quote = text; (quote = strchr(quote, '\''));)
        *quote = '"';
    return text;
}

/* With the PVCs c0, c1 and so on, whose numbers have `digits` digits. */
static json_t *read_pod(const char *ns, const char *labels, int claims, int digits)
{
    static const struct dc_runtime_config config = {.ns = "system", .volumes_ns = "volumes"};
    dc_autobuf struct dc_buf text = DC_BUF(DC_MIB);
    struct dc_err err = {0};
    json_t *pod = NULL;

    dc_buf_addf(
        &text,
        "{'metadata':{" NAMES(
            "%s") ",'labels':{%s},'annotations':{'a':'b'},"
                  "'finalizers':['f']},'spec':{'volumes':[{'name':'other','emptyDir':{}}",
        ns, labels);
    for (int i = 0; i < claims; i++)
        dc_buf_addf(&text, ",{'name':'v%d','persistentVolumeClaim':{'claimName':'c%0*d'}}", i,
                    digits, i);
    dc_buf_adds(&text, "],'nodeName':'n','serviceAccountName':'s','containers':[{'env':[{}],"
                       "'ports':[{'name':'fills'}]}]},'status':{'phase':'Running','podIP':'ip',"
                       "'conditions':[{'type':'Initialized'}," READY "]}}");
    assert_int_equal(dc_read_pod(&config,
                                 (struct dc_json_span){swap_quotes(text.data), text.len}, &pod,
                                 &err),
                     0);
    return pod;
}

/* Takes ownership of `pod`. */
static void assert_pod(json_t *pod, const char *want)
{
    dc_autofree char *text = strdup(want);
    dc_autojson json_t *wanted = json_loads(swap_quotes(text), 0, NULL), *got = pod;

    assert_true(json_equal(got, wanted));
    assert_false(dc_is_whole_pod(got));
}

#define USERS(claims)                                                                      \
    "{'metadata':{" NAMES("team") "},'status':{'phase':'Running'},'spec':{'nodeName':'n'," \
                                  "'claims':[" claims "],'written':[" claims "]}}"

TEST(the_labels_of_users_pods_are_not_cached)
{
    static const char *const labels[] = {"", AGENT, WORKER};

    for (size_t i = 0; i < DC_LEN(labels); i++) {
        assert_null(read_pod("team", labels[i], 0, 1));
        assert_null(read_pod("systems", labels[i], 0, 1));
        assert_pod(read_pod("team", labels[i], 2, 1), USERS("'c0','c1'"));
    }
}

TEST(the_cached_pvc_names_of_a_pod_are_limited)
{
    dc_autojson json_t *most = read_pod("team", "", 256, 63);

    assert_int_equal(json_array_size(dc_json_at(most, "spec.written")), 256);
    assert_pod(read_pod("team", "", 257, 1), USERS("'*'"));
    assert_pod(read_pod("team", "", 65, 252), USERS("'*'"));
}

TEST(our_own_pods_keep_the_fields_that_controllers_read)
{
    dc_autojson json_t *worker = read_pod("volumes", WORKER, 1, 1);

    assert_true(dc_is_whole_pod(worker));
    assert_non_null(dc_json_at(worker, "metadata.annotations"));
    assert_int_equal(json_array_size(dc_json_at(worker, "spec.claims")), 1);
    assert_pod(
        read_pod("system", AGENT ",'a':'b'", 0, 1),
        "{'metadata':{" NAMES(
            "system") ",'labels':{" AGENT "}},'spec':{'nodeName':'n',"
                      "'serviceAccountName':'s','containers':[{'ports':[{'name':'fills'}]}],"
                      "'claims':[],'written':[]},'status':{'phase':'Running','podIP':'ip',"
                      "'conditions':[" READY "]}}");
}

static bool is_reader(const char *name, const char *app, const char *containers)
{
    dc_autofree char *text =
        dc_asprintf("{'metadata':{'name':'%s','namespace':'team','labels':{"
                    "'app.kubernetes.io/name':'%s'}},'spec':{'volumes':[{'name':'v',"
                    "'persistentVolumeClaim':{'claimName':'c'}}],%s}}",
                    name, app, containers);
    static const struct dc_runtime_config config = {.ns = "system", .volumes_ns = "volumes"};
    dc_autojson json_t *pod = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_read_pod(&config,
                                 (struct dc_json_span){swap_quotes(text), strlen(text)}, &pod,
                                 &err),
                     0);
    const char *anchor = dc_get_reader_anchor(pod);

    if (anchor)
        assert_string_equal(anchor, "a");
    return anchor != NULL;
}

#define READS  "[{'volumeMounts':[{'name':'v','readOnly':true}]}]"
#define WRITES "[{'volumeMounts':[{'name':'v'}]}]"

TEST(a_pod_that_can_write_is_never_a_reader)
{
    assert_true(is_reader("decant-reader-a", "decant-reader", "'containers':" READS));
    assert_false(is_reader("decant-reader-a", "other", "'containers':" READS));
    assert_false(is_reader("other", "decant-reader", "'containers':" READS));
    assert_false(is_reader("decant-reader-a", "decant-reader", "'containers':" WRITES));
    assert_false(is_reader("decant-reader-a", "decant-reader",
                           "'containers':" READS ",'ephemeralContainers':" WRITES));
}

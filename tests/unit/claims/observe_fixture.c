// SPDX-License-Identifier: Apache-2.0
/* unit/claims/observe_fixture.c - see observe_fixture.h. */
#include "observe_fixture.h"

#include <stdlib.h>

/* One object of each kind, while the temporary PVC is Bound and its fill is recorded. */
const char observed_claim[] =
    "{'metadata':{'namespace':'ns','name':'disk','uid':'u-1','resourceVersion':'10','"
    "finalizers':"
    "['kubernetes.io/pvc-protection','populator.cdi.kubevirt.io/populate-target-protection'],"
    "'annotations':{'volume.kubernetes.io/storage-provisioner':'csi.example',"
    "'volume.kubernetes.io/selected-node':'node-1'}},'spec':{'volumeMode':'Block',"
    "'storageClassName':'fast','resources':{'requests':{'storage':'1Gi'}},'dataSourceRef':"
    "{'apiGroup':'populator.cdi.kubevirt.io','kind':'Import','name':'image'}}}";
const char observed_hidden[] =
    "{'metadata':{'namespace':'hidden','name':'prime-u-1','uid':'" OBSERVED_HIDDEN_UID
    "','resourceVersion':'20',"
    "'finalizers':['populator.cdi.kubevirt.io/prime-protection'],'labels':{"
    "'populator.cdi.kubevirt.io/managed-by':'decant-controller',"
    "'populator.cdi.kubevirt.io/claim-uid':'u-1'},'annotations':{"
    "'populator.cdi.kubevirt.io/claim':'ns/disk','populator.cdi.kubevirt.io/node':'node-1',"
    "'populator.cdi.kubevirt.io/generation':'3','populator.cdi.kubevirt.io/attempt':'2',"
    "'populator.cdi.kubevirt.io/"
    "source':'{\\\"uid\\\":\\\"s-1\\\",\\\"generation\\\":4,\\\"spec\\\":{"
    "\\\"http\\\":{\\\"url\\\":\\\"http://h/a\\\",\\\"secretRef\\\":\\\"login\\\"}}}'}},"
    "'spec':{'volumeName':'v'},'status':{'phase':'Bound'}}";
const char observed_volume[] =
    "{'metadata':{'name':'v','uid':'v-1','resourceVersion':'30','annotations':{"
    "'pv.kubernetes.io/provisioned-by':'csi.example'}},'spec':{'volumeMode':'Block','capacity':"
    "{'storage':'2Gi'},'persistentVolumeReclaimPolicy':'Delete','csi':{'driver':'csi.example'},"
    "'claimRef':{'uid':'" OBSERVED_HIDDEN_UID "'},"
    "'nodeAffinity':{'required':{'nodeSelectorTerms':[{'matchExpressions':[{'key':'host',"
    "'operator':'In','values':['one']}]}]}}}}";
const char observed_class[] =
    "{'metadata':{'name':'fast','uid':'c-1','resourceVersion':'1'},'provisioner':'csi.example',"
    "'volumeBindingMode':'WaitForFirstConsumer'}";
const char observed_driver[] = "{'metadata':{'name':'csi.example','uid':'d-1',"
                               "'resourceVersion':'1'},'spec':{'attachRequired':false}}";
const char observed_import[] =
    "{'kind':'Import','metadata':{'namespace':'ns','name':'image','uid':'s-1','generation':5,"
    "'resourceVersion':'1'},'spec':{'http':{'url':'http://h/b'}}}";
const char observed_node[] =
    "{'metadata':{'name':'node-1','uid':'n-1','resourceVersion':'1','labels':{'host':'one'}}}";
const char observed_csinode[] =
    "{'metadata':{'name':'node-1','uid':'cn-1','resourceVersion':'1'},'spec':{'drivers':["
    "{'name':'other'},{'name':'csi.example'}]}}";
const char observed_pod[] =
    "{'metadata':{'namespace':'sys','name':'agent','labels':{'app.kubernetes.io/"
    "name':'decant-node'},'uid':'a-1','resourceVersion':'1'},'spec':"
    "{'nodeName':'node-1','containers':[{'ports':[{'name':'fills','containerPort':7000}]}]},"
    "'status':{'podIP':'10.0.0.1','conditions':[{'type':'Ready','status':'True'}]}}";

json_t *observe_parse(const char *text)
{
    char *copy = strdup(text);
    json_t *j;

    for (char *c = copy; *c; c++)
        if (*c == '\'')
            *c = '"';
    j = json_loads(copy, 0, NULL);
    if (!j)
        fail_msg("not JSON: %s", copy);
    free(copy);
    return j;
}

void observe_set(struct observe_world *w, enum dc_kube_kind kind, const json_t *object)
{
    json_t *copy = json_deep_copy(object);

    json_object_del(json_object_get(copy, "metadata"), "resourceVersion");
    view_put(w->view, kind, copy);
}

void observe_put(struct observe_world *w, enum dc_kube_kind kind, const char *text)
{
    dc_autojson json_t *object = observe_parse(text);

    observe_set(w, kind, object);
}

void observe_merge(struct observe_world *w, enum dc_kube_kind kind, const char *ns,
                   const char *name, const char *text)
{
    DC_AUTO(dc_view_close) struct dc_view fresh = dc_open_untracked_view(w->view);
    dc_autojson json_t *object = json_deep_copy(dc_view_get(&fresh, kind, ns, name));
    dc_autojson json_t *change = observe_parse(text);

    assert_int_equal(json_object_update_recursive(object, change), 0);
    observe_set(w, kind, object);
}

void observe_drop(struct observe_world *w, enum dc_kube_kind kind, const json_t *object)
{
    view_drop(w->view, kind, dc_json_str(object, "metadata.namespace"), dc_name(object));
}

void observe_problem(struct observe_world *w, const char *uid, const char *message)
{
    view_put_text(w->view, DC_KUBE_EVENT,
                  "{'metadata':{'namespace':'hidden','name':'%s'},'reason':'FailedMount',"
                  "'message':'%s','involvedObject':{'uid':'%s'}}",
                  uid, message, uid);
}

void observe_select(struct observe_world *w, const char *uid)
{
    for (w->e = w->entries; w->e->uid[0] && strcmp(w->e->uid, uid) != 0; w->e++)
        assert_true(w->e + 1 < w->entries + OBSERVED_ENTRIES);
    (void)snprintf(w->e->uid, sizeof w->e->uid, "%s", uid);
}

int observe_setup(void **state)
{
    static const struct dc_runtime_config config = {.ns = "sys", .volumes_ns = "hidden"};
    static const struct dc_agent_settings agents = {
        .direct_drivers = {.item = {"other", "csi.example"}, .n = 2}};
    struct observe_world *w = calloc(1, sizeof *w);

    w->view = view_begin();
    w->view->config = &config;
    w->view->now_ms = 1000;
    w->observer.agents = &agents;
    observe_select(w, "u-1");
    *state = w;
    return 0;
}

void observed_fill(struct observe_world *w)
{
    observe_put(w, DC_KUBE_PVC, observed_claim);
    observe_put(w, DC_KUBE_PVC, observed_hidden);
    observe_put(w, DC_KUBE_PV, observed_volume);
    observe_put(w, DC_KUBE_STORAGECLASS, observed_class);
    observe_put(w, DC_KUBE_CSIDRIVER, observed_driver);
    observe_put(w, DC_KUBE_IMPORT, observed_import);
    observe_put(w, DC_KUBE_NODE, observed_node);
    observe_put(w, DC_KUBE_CSINODE, observed_csinode);
    observe_put(w, DC_KUBE_POD, observed_pod);
}

int observe_teardown(void **state)
{
    struct observe_world *w = *state;

    for (size_t i = 0; i < OBSERVED_ENTRIES; i++)
        dc_entry_done(&w->entries[i]);
    dc_observer_done(&w->observer);
    view_end(w->view);
    free(w);
    return 0;
}

void observe_entry(struct observe_world *w, struct dc_observation *s)
{
    dc_observe_claim(&w->observer, w->view, w->e, s);
}

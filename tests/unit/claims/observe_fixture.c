// SPDX-License-Identifier: Apache-2.0
/* unit/claims/observe_fixture.c - see observe_fixture.h. */
#include "observe_fixture.h"

#include <stdlib.h>

/* One of each, as they are while P is Bound and its fill is recorded. */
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
    "{'metadata':{'namespace':'sys','name':'agent','uid':'a-1','resourceVersion':'1'},'spec':"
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

static struct dc_kube_cache *cache(enum dc_kube_kind kind)
{
    const struct dc_kube_cache_events nobody = {0};
    struct dc_kube_cache *made = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_kube_cache_new(kind, NULL, &nobody, &made, &err), 0);
    return made;
}

/* As the controller has it, but with as few trees as may be. */
static struct dc_kube_cache *packed(enum dc_kube_kind kind)
{
    struct dc_kube_cache *made = cache(kind);
    struct dc_err err = {0};

    assert_int_equal(dc_kube_cache_pack(made, 4, &err), 0);
    return made;
}

void observe_put(struct dc_kube_cache *c, const char *text)
{
    dc_autojson json_t *object = observe_parse(text);
    struct dc_err err = {0};

    assert_int_equal(dc_kube_cache_put(c, object, &err), 0);
}

int observe_setup(void **state)
{
    struct observe_world *w = calloc(1, sizeof *w);

    w->caches.claims = w->claims = packed(DC_KUBE_PVC);
    w->caches.volumes = w->volumes = packed(DC_KUBE_PV);
    w->caches.classes = w->classes = cache(DC_KUBE_STORAGECLASS);
    w->caches.drivers = w->drivers = cache(DC_KUBE_CSIDRIVER);
    w->caches.imports = w->imports = packed(DC_KUBE_IMPORT);
    w->caches.clones = w->caches.uploads = w->clones = packed(DC_KUBE_CLONE);
    w->caches.attachments = w->attachments = packed(DC_KUBE_VOLUMEATTACHMENT);
    w->caches.nodes = w->nodes = cache(DC_KUBE_NODE);
    w->caches.csinodes = w->csinodes = cache(DC_KUBE_CSINODE);
    w->caches.cdi_configs = w->cdi_configs = cache(DC_KUBE_CDICONFIG);
    w->caches.pods = w->pods = cache(DC_KUBE_POD);
    w->caches.workers = w->workers = cache(DC_KUBE_POD);
    w->caches.templates = w->templates = cache(DC_KUBE_PODTEMPLATE);
    w->caches.users = w->users = cache(DC_KUBE_POD);
    w->caches.placements = &w->placements;
    w->e = dc_entry_get(&w->entries, "u-1");
    *state = w;
    return 0;
}

void observed_fill(struct observe_world *w)
{
    observe_put(w->claims, observed_claim);
    observe_put(w->claims, observed_hidden);
    observe_put(w->volumes, observed_volume);
    observe_put(w->classes, observed_class);
    observe_put(w->drivers, observed_driver);
    observe_put(w->imports, observed_import);
    observe_put(w->nodes, observed_node);
    observe_put(w->csinodes, observed_csinode);
    observe_put(w->pods, observed_pod);
}

int observe_teardown(void **state)
{
    struct observe_world *w = *state;

    dc_entry_free(&w->entries, w->e);
    dc_placements_done(&w->placements);
    dc_kube_cache_free(w->claims);
    dc_kube_cache_free(w->volumes);
    dc_kube_cache_free(w->classes);
    dc_kube_cache_free(w->drivers);
    dc_kube_cache_free(w->imports);
    dc_kube_cache_free(w->clones);
    dc_kube_cache_free(w->attachments);
    dc_kube_cache_free(w->nodes);
    dc_kube_cache_free(w->csinodes);
    dc_kube_cache_free(w->cdi_configs);
    dc_kube_cache_free(w->pods);
    dc_kube_cache_free(w->workers);
    dc_kube_cache_free(w->templates);
    dc_kube_cache_free(w->users);
    free(w);
    return 0;
}

void observe_entry(struct observe_world *w, struct dc_observation *s)
{
    static const struct dc_opt_list drivers = {.item = {"other", "csi.example"}, .n = 2};
    const struct dc_agent_settings agents = {.direct_drivers = drivers};
    const struct dc_observe_config config = {.volumes_ns = "hidden", .agents = &agents};
    struct dc_err err = {0};

    assert_int_equal(dc_observe_claim(&config, &w->caches, w->e, 1000, 7, s, &err), 0);
}

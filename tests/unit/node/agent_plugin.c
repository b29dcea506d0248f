// SPDX-License-Identifier: Apache-2.0
/* agent_plugin.c - a CSI node plugin that can be told to fail: see agent_fixture.h. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "agent_fixture.h"
#include "base/num.h"
#include "proto/csi.pb-c.h"
#include "rpc/msg.h"

static int info(void *service, struct dc_rpc_call *call, const ProtobufCMessage *req,
                ProtobufCMessage *reply, struct dc_err *err)
{
    (void)service, (void)call, (void)req, (void)err;
    ((Csi__V1__GetPluginInfoResponse *)reply)->name = strdup(AGENT_DRIVER);
    return 0;
}

static int probe(void *service, struct dc_rpc_call *call, const ProtobufCMessage *req,
                 ProtobufCMessage *reply, struct dc_err *err)
{
    (void)service, (void)call, (void)req, (void)reply, (void)err;
    return 0;
}

static int capabilities(void *service, struct dc_rpc_call *call, const ProtobufCMessage *req,
                        ProtobufCMessage *reply, struct dc_err *err)
{
    Csi__V1__NodeGetCapabilitiesResponse *r = (Csi__V1__NodeGetCapabilitiesResponse *)reply;
    Csi__V1__NodeServiceCapability *cap = malloc(sizeof *cap);
    Csi__V1__NodeServiceCapability__RPC *rpc = malloc(sizeof *rpc);

    (void)service, (void)call, (void)req, (void)err;
    csi__v1__node_service_capability__init(cap);
    csi__v1__node_service_capability__rpc__init(rpc);
    rpc->type = CSI__V1__NODE_SERVICE_CAPABILITY__RPC__TYPE__STAGE_UNSTAGE_VOLUME;
    cap->type_case = CSI__V1__NODE_SERVICE_CAPABILITY__TYPE_RPC;
    cap->rpc = rpc;
    r->capabilities = malloc(sizeof(void *));
    r->capabilities[0] = cap;
    r->n_capabilities = 1;
    return 0;
}

static bool take_failure(_Atomic int *left)
{
    if (*left <= 0)
        return false;
    (*left)--;
    return true;
}

static void nap(void)
{
    nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
}

/* Returns the name's slot, else a free one, or NULL. */
static char **find(struct volumes *all, const char *name)
{
    char **free_place = NULL;

    for (size_t i = 0; i < DC_LEN(all->name); i++) {
        if (!all->name[i])
            free_place = &all->name[i];
        else if (strcmp(all->name[i], name) == 0)
            return &all->name[i];
    }
    return free_place;
}

static void mark(struct volumes *all, const char *name, bool is, _Atomic int *count)
{
    pthread_mutex_lock(&all->lock);
    char **place = find(all, name);
    assert_non_null(place);
    if ((*place != NULL) != is) {
        free(*place);
        *place = is ? strdup(name) : NULL;
        *count += is ? 1 : -1;
    }
    pthread_mutex_unlock(&all->lock);
}

static bool is_marked(struct volumes *all, const char *name)
{
    pthread_mutex_lock(&all->lock);
    char *const *place = find(all, name);
    bool is = place && *place;
    pthread_mutex_unlock(&all->lock);
    return is;
}

static int stage(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                 ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__NodeStageVolumeRequest *req = (const Csi__V1__NodeStageVolumeRequest *)msg;
    const char *secret = dc_map_get(req->n_secrets, req->secrets, "key");
    struct plugin *p = service;

    (void)reply;
    snprintf(p->secret, sizeof p->secret, "%s", secret ? secret : "");
    p->hanging++;
    while (p->hang_stage && !dc_rpc_cancelled(call))
        nap();
    p->hanging--;
    if (take_failure(&p->fail_stage))
        return dc_fail(err, DC_BAD_INPUT, 0, "told not to stage");
    mark(&p->are_staged, req->volume_id, true, &p->staged);
    p->stages++;
    return 0;
}

static int unstage(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                   ProtobufCMessage *reply, struct dc_err *err)
{
    const char *volume = ((const Csi__V1__NodeUnstageVolumeRequest *)msg)->volume_id;
    struct plugin *p = service;

    (void)call, (void)reply;
    if (take_failure(&p->fail_unstage))
        return dc_fail(err, DC_DENIED, 0, "told not to unstage");
    if (is_marked(&p->are_published, volume))
        return dc_fail(err, DC_PRECONDITION, 0, "still published");
    mark(&p->are_staged, volume, false, &p->staged);
    p->unstages++;
    return 0;
}

/* The plugin publishes plain directories. */
bool __wrap_dc_paths_is_mount(const char *path);
bool __wrap_dc_paths_is_mount(const char *path)
{
    return there(path);
}

static int publish(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                   ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__NodePublishVolumeRequest *req =
        (const Csi__V1__NodePublishVolumeRequest *)msg;
    struct plugin *p = service;
    char file[600];
    int rc;

    (void)call, (void)reply;
    if (!is_marked(&p->are_staged, req->volume_id))
        return dc_fail(err, DC_PRECONDITION, 0, "not staged");
    rc = p->device ? symlink(p->device, req->target_path) : mkdir(req->target_path, 0755);
    if (rc != 0)
        return dc_fail(err, DC_INTERNAL, errno, "publish at %s", req->target_path);
    snprintf(file, sizeof file, "%s.rest-%u", p->kept, (unsigned)p->unpublishes);
    if (p->lasting)
        (void)rename(file, req->target_path);
    snprintf(file, sizeof file, "%s/disk.img", req->target_path);
    if (p->lasting)
        (void)rename(p->kept,
                     p->has_tree ? req->target_path : file); /* the first time there is none */
    mark(&p->are_published, req->volume_id, true, &p->published);
    p->publishes++;
    return 0;
}

static int unpublish(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                     ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__NodeUnpublishVolumeRequest *req =
        (const Csi__V1__NodeUnpublishVolumeRequest *)msg;
    struct plugin *p = service;
    char file[600];

    (void)call, (void)reply, (void)err;
    snprintf(file, sizeof file, "%s/disk.img", req->target_path);
    (void)rename(p->has_tree ? req->target_path : file, p->kept);
    /* An unfinished fill has its work directory next to disk.img. */
    snprintf(file, sizeof file, "%s.rest-%u", p->kept, (unsigned)++p->unpublishes);
    if (remove(req->target_path) != 0)
        (void)rename(req->target_path, file);
    mark(&p->are_published, req->volume_id, false, &p->published);
    return 0;
}

static const struct dc_rpc_method identity[] = {
    {.name = "GetPluginInfo", .unary = info},
    {.name = "Probe", .unary = probe},
    {0},
};
static const struct dc_rpc_method node[] = {
    {.name = "NodeGetCapabilities", .unary = capabilities},
    {.name = "NodeStageVolume", .unary = stage},
    {.name = "NodeUnstageVolume", .unary = unstage},
    {.name = "NodePublishVolume", .unary = publish},
    {.name = "NodeUnpublishVolume", .unary = unpublish},
    {0},
};

void plugin_up(struct agent_fixture *f)
{
    char endpoint[160];
    struct dc_err err = {0};

    snprintf(endpoint, sizeof endpoint, "unix://%s/plugins/" AGENT_DRIVER "/csi.sock",
             f->kubelet);
    f->services[0] =
        (struct dc_rpc_service){&csi__v1__identity__descriptor, identity, &f->plugin};
    f->services[1] = (struct dc_rpc_service){&csi__v1__node__descriptor, node, &f->plugin};
    const struct dc_rpc_server_config config = {.endpoint = endpoint,
                                                .services = f->services,
                                                .n_services = 2,
                                                .workers = 4,
                                                .queue = 64};
    if (dc_rpc_server_start(&config, &f->plugin.server, &err) != 0)
        fail_msg("%s", err.msg);
}

void plugin_down(struct agent_fixture *f)
{
    dc_rpc_server_stop(f->plugin.server, 1000);
    f->plugin.server = NULL;
}

void plugin_has_staged(struct agent_fixture *f, const char *volume)
{
    mark(&f->plugin.are_staged, volume, true, &f->plugin.staged);
}

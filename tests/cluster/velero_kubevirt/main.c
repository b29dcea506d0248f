// SPDX-License-Identifier: Apache-2.0
/*
 * velero_kubevirt - a double of KubeVirt's plugin for Velero, whose modules are not public: what it writes on claims and
 * DataVolumes in a backup, and which claims it does not restore (its pkg/plugin/dv_backup_item_action.go,
 * pvc_backup_item_action.go and pvc_restore_item_action.go). It asks the cluster whether the DataVolume of a claim has
 * succeeded; here this is so if the claim is Bound.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/program/startup.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "proto/go_plugin.pb-c.h"
#include "proto/health.pb-c.h"
#include "proto/velero.pb-c.h"
#include "rpc/msg.h"
#include "rpc/rpc.h"

#define PRE_POPULATED "cdi.kubevirt.io/storage.prePopulated"
#define POPULATED_FOR "cdi.kubevirt.io/storage.populatedFor"
#define IN_PROGRESS   "kvp.kubevirt.io/storage.inprogress"
#define CLAIM_UID     "velero.kubevirt.io/pvc-uid"

static const char *const actions[][2] = {
    {"BackupItemAction", "kubevirt-velero-plugin/backup-datavolume-action"},
    {"RestoreItemAction", "kubevirt-velero-plugin/restore-pvc-action"},
};

static int list_plugins(void *command, struct dc_rpc_call *call, const ProtobufCMessage *req,
                        ProtobufCMessage *reply, struct dc_err *err)
{
    Generated__ListPluginsResponse *r = (Generated__ListPluginsResponse *)reply;

    (void)call, (void)req;
    if (dc_msg_list(DC_LEN(actions), &r->plugins, err) != 0)
        return -1;
    for (size_t i = 0; i < DC_LEN(actions); i++) {
        Generated__PluginIdentifier *id = dc_msg_new(&generated__plugin_identifier__descriptor);

        if (!id)
            return dc_fail(err, DC_NO_MEMORY, 0, "list of plugins");
        r->plugins[r->n_plugins++] = id;
        if (dc_msg_text(&id->command, command, err) != 0 ||
            dc_msg_text(&id->kind, actions[i][0], err) != 0 ||
            dc_msg_text(&id->name, actions[i][1], err) != 0)
            return -1;
    }
    return 0;
}

static int select_kinds(size_t n, Generated__ResourceSelector **ret, struct dc_err *err)
{
    static const char *const kinds[] = {"PersistentVolumeClaim", "DataVolume"};

    *ret = dc_msg_new(&generated__resource_selector__descriptor);
    if (!*ret)
        return dc_fail(err, DC_NO_MEMORY, 0, "selector");
    return dc_msg_texts(kinds, n, &(*ret)->n_includedresources, &(*ret)->includedresources,
                        err);
}

static int backup_applies_to(void *command, struct dc_rpc_call *call,
                             const ProtobufCMessage *req, ProtobufCMessage *reply,
                             struct dc_err *err)
{
    (void)command, (void)call, (void)req;
    return select_kinds(
        2, &((Generated__BackupItemActionAppliesToResponse *)reply)->resourceselector, err);
}

static int restore_applies_to(void *command, struct dc_rpc_call *call,
                              const ProtobufCMessage *req, ProtobufCMessage *reply,
                              struct dc_err *err)
{
    (void)command, (void)call, (void)req;
    return select_kinds(
        1, &((Generated__RestoreItemActionAppliesToResponse *)reply)->resourceselector, err);
}

/* field: annotations or labels. */
static bool set_note(json_t *object, const char *field, const char *key, const char *value)
{
    json_t *metadata = json_object_get(object, "metadata");

    if (!json_object_get(metadata, field) && !dc_json_put(metadata, field, json_object()))
        return false;
    return dc_json_put(json_object_get(metadata, field), key, json_string(value));
}

static bool mark_object(json_t *object)
{
    const char *owner = dc_json_str(
        dc_json_find(dc_json_at(object, "metadata.ownerReferences"), "kind", "DataVolume"),
        "name");
    bool bound = dc_json_text_is(object, "status.phase", "Bound");

    if (dc_json_text_is(object, "kind", "DataVolume"))
        return !dc_json_text_is(object, "status.phase", "Succeeded") ||
               set_note(object, "annotations", PRE_POPULATED,
                        dc_json_str(object, "metadata.name"));
    return set_note(object, "labels", CLAIM_UID, dc_json_str(object, "metadata.uid")) &&
           (!owner ||
            set_note(object, "annotations", bound ? POPULATED_FOR : IN_PROGRESS, owner));
}

static int put_object(const json_t *object, ProtobufCBinaryData *ret, struct dc_err *err)
{
    char *text = dc_json_text(object);

    if (!text)
        return dc_fail(err, DC_NO_MEMORY, 0, "object");
    *ret = (ProtobufCBinaryData){strlen(text), (uint8_t *)text};
    return 0;
}

static int backup_object(void *command, struct dc_rpc_call *call, const ProtobufCMessage *req,
                         ProtobufCMessage *reply, struct dc_err *err)
{
    const ProtobufCBinaryData *item = &((const Generated__ExecuteRequest *)req)->item;
    dc_autojson json_t *object = NULL;

    (void)command, (void)call;
    if (dc_json_parse((const char *)item->data, item->len, &object, err) != 0)
        return -1;
    if (!mark_object(object))
        return dc_fail(err, DC_NO_MEMORY, 0, "object");
    return put_object(object, &((Generated__ExecuteResponse *)reply)->item, err);
}

static int restore_claim(void *command, struct dc_rpc_call *call, const ProtobufCMessage *req,
                         ProtobufCMessage *reply, struct dc_err *err)
{
    const ProtobufCBinaryData *item =
        &((const Generated__RestoreItemActionExecuteRequest *)req)->item;
    Generated__RestoreItemActionExecuteResponse *r =
        (Generated__RestoreItemActionExecuteResponse *)reply;
    dc_autojson json_t *claim = NULL;

    (void)command, (void)call;
    if (dc_json_parse((const char *)item->data, item->len, &claim, err) != 0)
        return -1;
    r->skiprestore = dc_json_annotation(claim, IN_PROGRESS) != NULL;
    return put_object(claim, &r->item, err);
}

static int check_health(void *command, struct dc_rpc_call *call, const ProtobufCMessage *req,
                        ProtobufCMessage *reply, struct dc_err *err)
{
    (void)command, (void)call, (void)req, (void)err;
    ((Grpc__Health__V1__HealthCheckResponse *)reply)->status =
        GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVING;
    return 0;
}

static int shut_down(void *command, struct dc_rpc_call *call, const ProtobufCMessage *req,
                     ProtobufCMessage *reply, struct dc_err *err)
{
    (void)command, (void)call, (void)req, (void)reply, (void)err;
    (void)kill(getpid(), SIGTERM);
    return 0;
}

int main(int argc, char **argv)
{
    static const struct dc_rpc_method lister[] = {
        {.name = "ListPlugins", .unary = list_plugins}, {0}};
    static const struct dc_rpc_method backup[] = {
        {.name = "AppliesTo", .unary = backup_applies_to},
        {.name = "Execute", .unary = backup_object},
        {0}};
    static const struct dc_rpc_method restore[] = {
        {.name = "AppliesTo", .unary = restore_applies_to},
        {.name = "Execute", .unary = restore_claim},
        {0}};
    static const struct dc_rpc_method health[] = {{.name = "Check", .unary = check_health},
                                                  {0}};
    static const struct dc_rpc_method controller[] = {{.name = "Shutdown", .unary = shut_down},
                                                      {0}};
    const struct dc_rpc_service services[] = {
        {&generated__plugin_lister__descriptor, lister, argv[0]},
        {&generated__backup_item_action__descriptor, backup, NULL},
        {&generated__restore_item_action__descriptor, restore, NULL},
        {&grpc__health__v1__health__descriptor, health, NULL},
        {&plugin__grpccontroller__descriptor, controller, NULL}};
    char dir[] = "/tmp/velero-kubevirt-XXXXXX", endpoint[64];
    const struct dc_rpc_server_config config = {.endpoint = endpoint,
                                                .services = services,
                                                .n_services = DC_LEN(services),
                                                .workers = 4,
                                                .max_request = 8u << 20,
                                                .queue = 64};
    struct dc_rpc_server *server;
    struct dc_err err = {0};
    sigset_t stop;
    int sig = 0;

    (void)argc;
    dc_block_stop_signals(&stop);
    dc_rpc_init();
    if (!mkdtemp(dir))
        return 1;
    (void)snprintf(endpoint, sizeof endpoint, "unix://%s/s", dir);
    if (dc_rpc_server_start(&config, &server, &err) != 0) {
        (void)fprintf(stderr, "%s\n", err.msg);
        return 1;
    }
    (void)printf("1|2|unix|%s/s|grpc|\n", dir);
    (void)fflush(stdout);
    while (sig != SIGTERM)
        (void)sigwait(&stop, &sig);
    dc_rpc_server_stop(server, 1000);
    dc_rpc_exit();
    (void)snprintf(endpoint, sizeof endpoint, "%s/s.lock", dir);
    (void)unlink(endpoint);
    (void)rmdir(dir);
    return 0;
}

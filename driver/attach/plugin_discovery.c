// SPDX-License-Identifier: Apache-2.0
/* attach/plugin_discovery.c - finds a driver's node plugin and queries its capabilities. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "attach/node_plugin.h"
#include "decant/cleanup.h"
#include "proto/pluginregistration.pb-c.h"

#define QUERY_TIMEOUT_MS 10000
#define CALL_MS          120000 /* The same as kubelet's csiTimeout. */
/* Short, so that a hung registrar does not prevent finding the driver. */
#define REGISTRY_MS 2000
#define SCHEME      "unix://"

#define ATTACH_BACKOFF_MS 10000
/* Longer than for attaching, because a failed detach leaves the volume in use. */
#define DETACH_BACKOFF_MS 30000

#define STATUS_UNIMPLEMENTED 12 /* From google.golang.org/grpc/codes. */

static void client_free_at(struct dc_rpc_client **client)
{
    dc_rpc_client_free(*client);
}

static void message_free_at(void *msg)
{
    ProtobufCMessage *m = *(ProtobufCMessage **)msg;

    if (m)
        protobuf_c_message_free_unpacked(m, NULL);
}

#define autoclient  DC_AUTO(client_free_at)
#define automessage DC_AUTO(message_free_at)

static int create_client(const char *path, struct dc_rpc_client **ret, struct dc_err *err)
{
    char target[sizeof SCHEME + 512];

    if ((size_t)snprintf(target, sizeof target, SCHEME "%s", path) >= sizeof target)
        return dc_fail(err, DC_BAD_INPUT, 0, "socket path %s is too long", path);
    return dc_rpc_client_new(target, NULL, ret, err);
}

/*
 * Extracts the driver's socket path from a registrar's response. The unix:// prefix is
 * optional.
 */
static bool parse_endpoint(const Pluginregistration__PluginInfo *info, const char *driver,
                           char *ret, size_t size)
{
    const char *path = info->endpoint;

    if (strncmp(path, SCHEME, strlen(SCHEME)) == 0)
        path += strlen(SCHEME);
    return strcmp(info->type, "CSIPlugin") == 0 && strcmp(info->name, driver) == 0 &&
           path[0] == '/' && (size_t)snprintf(ret, size, "%s", path) < size;
}

/*
 * Gets the socket path from the plugin registration socket, as kubelet does. Returns false on
 * failure.
 */
static bool query_registrar(const char *kubelet_dir, const char *driver, char *ret, size_t size)
{
    Pluginregistration__InfoRequest req = PLUGINREGISTRATION__INFO_REQUEST__INIT;
    automessage ProtobufCMessage *reply = NULL;
    autoclient struct dc_rpc_client *client = NULL;
    struct dc_err ignored = {0}; /* The caller falls back to the conventional path. */
    char path[512];

    if ((size_t)snprintf(path, sizeof path, "%s/plugins_registry/%s-reg.sock", kubelet_dir,
                         driver) >= sizeof path ||
        access(path, F_OK) != 0 || create_client(path, &client, &ignored) != 0 ||
        dc_rpc_call(client, &pluginregistration__registration__descriptor, "GetInfo", &req.base,
                    REGISTRY_MS, &reply, NULL, &ignored) != 0)
        return false;
    return parse_endpoint((const Pluginregistration__PluginInfo *)reply, driver, ret, size);
}

static int check_name(struct dc_csi_node *node, struct dc_err *err)
{
    Csi__V1__GetPluginInfoRequest req = CSI__V1__GET_PLUGIN_INFO_REQUEST__INIT;
    automessage ProtobufCMessage *reply = NULL;

    if (dc_rpc_call(node->client, &csi__v1__identity__descriptor, "GetPluginInfo", &req.base,
                    QUERY_TIMEOUT_MS, &reply, NULL, err) != 0)
        return -1;
    const Csi__V1__GetPluginInfoResponse *info = (const Csi__V1__GetPluginInfoResponse *)reply;
    if (strcmp(info->name, node->driver) != 0)
        return dc_fail(err, DC_UNAVAILABLE, 0, "the socket belongs to driver %.63s",
                       info->name);
    return 0;
}

/* A missing `ready` field means ready. See ProbeResponse in the CSI spec. */
static int check_ready(struct dc_csi_node *node, struct dc_err *err)
{
    Csi__V1__ProbeRequest req = CSI__V1__PROBE_REQUEST__INIT;
    automessage ProtobufCMessage *reply = NULL;

    if (dc_rpc_call(node->client, &csi__v1__identity__descriptor, "Probe", &req.base,
                    QUERY_TIMEOUT_MS, &reply, NULL, err) != 0)
        return -1;
    const Csi__V1__ProbeResponse *probe = (const Csi__V1__ProbeResponse *)reply;
    if (probe->ready && !probe->ready->value)
        return dc_fail(err, DC_UNAVAILABLE, 0, "it is still starting");
    return 0;
}

static int ask_capabilities(struct dc_csi_node *node, struct dc_err *err)
{
    Csi__V1__NodeGetCapabilitiesRequest req = CSI__V1__NODE_GET_CAPABILITIES_REQUEST__INIT;
    automessage ProtobufCMessage *reply = NULL;

    if (dc_rpc_call(node->client, &csi__v1__node__descriptor, "NodeGetCapabilities", &req.base,
                    QUERY_TIMEOUT_MS, &reply, NULL, err) != 0)
        return -1;
    const Csi__V1__NodeGetCapabilitiesResponse *r =
        (const Csi__V1__NodeGetCapabilitiesResponse *)reply;
    for (size_t i = 0; i < r->n_capabilities; i++) {
        const Csi__V1__NodeServiceCapability *c = r->capabilities[i];
        if (c->type_case != CSI__V1__NODE_SERVICE_CAPABILITY__TYPE_RPC)
            continue;
        if (c->rpc->type == CSI__V1__NODE_SERVICE_CAPABILITY__RPC__TYPE__STAGE_UNSTAGE_VOLUME)
            node->stages = true;
        if (c->rpc->type ==
            CSI__V1__NODE_SERVICE_CAPABILITY__RPC__TYPE__SINGLE_NODE_MULTI_WRITER)
            node->multi_writer = true;
    }
    return 0;
}

static void node_free_at(struct dc_csi_node **node)
{
    dc_csi_node_free(*node);
}

static bool identify_socket(const char *socket, struct dc_csi_stamp *ret)
{
    struct stat st;

    if (stat(socket, &st) != 0)
        return false;
    *ret = (struct dc_csi_stamp){st.st_dev, st.st_ino, st.st_ctim};
    return true;
}

bool dc_csi_node_is_unchanged(const struct dc_csi_node *node)
{
    const struct dc_csi_stamp *then = &node->stamp;
    struct dc_csi_stamp now;

    return identify_socket(node->socket, &now) && now.dev == then->dev &&
           now.ino == then->ino && now.made.tv_sec == then->made.tv_sec &&
           now.made.tv_nsec == then->made.tv_nsec && dc_rpc_client_connected(node->client);
}

int dc_csi_node_open(const char *kubelet_dir, const char *driver, struct dc_csi_node **ret,
                     struct dc_err *err)
{
    struct dc_err why = {0};

    if (!dc_csi_name_ok(driver))
        return dc_fail(err, DC_BAD_INPUT, 0, "'%.64s' is not a valid name of a CSI driver",
                       driver);
    DC_AUTO(node_free_at) struct dc_csi_node *node = calloc(1, sizeof *node);
    if (!node)
        return dc_fail(err, DC_NO_MEMORY, 0, "client of driver %s", driver);
    (void)snprintf(node->driver, sizeof node->driver, "%s", driver);
    node->call_ms = CALL_MS;
    node->attach_backoff_ms = ATTACH_BACKOFF_MS;
    node->detach_backoff_ms = DETACH_BACKOFF_MS;
    if (!query_registrar(kubelet_dir, driver, node->socket, sizeof node->socket) &&
        (size_t)snprintf(node->socket, sizeof node->socket, "%s/plugins/%s/csi.sock",
                         kubelet_dir, driver) >= sizeof node->socket)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the path of kubelet's directory %.200s is too long", kubelet_dir);
    /*
     * Identify the socket before connecting. If this fails, the connection is just not reused.
     */
    (void)identify_socket(node->socket, &node->stamp);
    if (create_client(node->socket, &node->client, err) != 0)
        return -1;

    if (check_name(node, &why) != 0 || check_ready(node, &why) != 0 ||
        ask_capabilities(node, &why) != 0)
        return dc_fail(err, DC_UNAVAILABLE, 0,
                       "CSI driver %s does not answer on %s: %.200s. Check that its node "
                       "plugin runs on this node, and that kubelet's directory is %s (Helm: "
                       "node.kubeletDir, or decant-agent.kubeletDir in the driver's chart)",
                       driver, node->socket, why.msg, kubelet_dir);
    *ret = dc_steal(node);
    return 0;
}

void dc_csi_reconnect(struct dc_csi_node *node)
{
    struct dc_err ignored = {0}; /* On failure, keep using the old connection. */
    struct dc_rpc_client *fresh;

    if (create_client(node->socket, &fresh, &ignored) != 0)
        return;
    dc_rpc_client_free(node->client);
    node->client = fresh;
}

int dc_csi_node_info(struct dc_csi_node *node, struct dc_csi_info *ret, struct dc_err *err)
{
    Csi__V1__NodeGetInfoRequest req = CSI__V1__NODE_GET_INFO_REQUEST__INIT;
    automessage ProtobufCMessage *reply = NULL;
    struct dc_csi_info info = {0};
    struct dc_err why = {0};
    int status;

    if (dc_rpc_call(node->client, &csi__v1__node__descriptor, "NodeGetInfo", &req.base,
                    QUERY_TIMEOUT_MS, &reply, &status, &why) == 0) {
        const Csi__V1__NodeGetInfoResponse *r = (const Csi__V1__NodeGetInfoResponse *)reply;
        if (r->node_id[0] == '\0' || strlen(r->node_id) > DC_CSI_NODE_ID_MAX)
            return dc_fail(err, DC_UNAVAILABLE, 0,
                           "CSI driver %s reports a node ID of %zu bytes, expected 1 to %d",
                           node->driver, strlen(r->node_id), DC_CSI_NODE_ID_MAX);
        (void)snprintf(info.node_id, sizeof info.node_id, "%s", r->node_id);
        info.volumes_max = r->max_volumes_per_node > 0 ? r->max_volumes_per_node : 0;
    } else if (status != STATUS_UNIMPLEMENTED) {
        return dc_fail(err, DC_UNAVAILABLE, 0,
                       "CSI driver %s cannot report its node ID: %.300s", node->driver,
                       why.msg);
    }
    *ret = info;
    return 0;
}

void dc_csi_node_watch(struct dc_csi_node *node, const struct dc_csi_watch *watch)
{
    node->watch = *watch;
}

void dc_csi_node_free(struct dc_csi_node *node)
{
    if (!node)
        return;
    dc_rpc_client_free(node->client);
    free(node);
}

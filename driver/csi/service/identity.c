// SPDX-License-Identifier: Apache-2.0
/*
 * csi/service/identity.c - the identity service (CSI spec v1.12.0, "Identity Service RPC") and
 * kubelet plugin registration.
 */
#include "base/num.h"
#include "base/system/required_memory.h"
#include "csi/driver.h"
#include "decant/log.h"
#include "proto/pluginregistration.pb-c.h"
#include "rpc/msg.h"

static int get_plugin_info(void *service, struct dc_rpc_call *call, const ProtobufCMessage *req,
                           ProtobufCMessage *reply, struct dc_err *err)
{
    const struct dc_csi_driver *d = service;
    Csi__V1__GetPluginInfoResponse *r = (Csi__V1__GetPluginInfoResponse *)reply;

    (void)call;
    (void)req;
    (void)err;
    r->name = dc_xstrdup(d->name);
    r->vendor_version = dc_xstrdup(DECANT_VERSION);
    return 0;
}

static int get_plugin_capabilities(void *service, struct dc_rpc_call *call,
                                   const ProtobufCMessage *req, ProtobufCMessage *reply,
                                   struct dc_err *err)
{
    static const Csi__V1__PluginCapability__Service__Type types[] = {
        CSI__V1__PLUGIN_CAPABILITY__SERVICE__TYPE__CONTROLLER_SERVICE,
        CSI__V1__PLUGIN_CAPABILITY__SERVICE__TYPE__VOLUME_ACCESSIBILITY_CONSTRAINTS,
        CSI__V1__PLUGIN_CAPABILITY__SERVICE__TYPE__GROUP_CONTROLLER_SERVICE,
        CSI__V1__PLUGIN_CAPABILITY__SERVICE__TYPE__SNAPSHOT_METADATA_SERVICE,
    };
    Csi__V1__GetPluginCapabilitiesResponse *r = (Csi__V1__GetPluginCapabilitiesResponse *)reply;
    Csi__V1__PluginCapability cap = CSI__V1__PLUGIN_CAPABILITY__INIT;
    Csi__V1__PluginCapability__Service svc = CSI__V1__PLUGIN_CAPABILITY__SERVICE__INIT;
    Csi__V1__PluginCapability__VolumeExpansion growth =
        CSI__V1__PLUGIN_CAPABILITY__VOLUME_EXPANSION__INIT;

    (void)service;
    (void)call;
    (void)req;
    (void)err;
    r->capabilities = dc_xcalloc(DC_LEN(types) + 1, sizeof(void *));
    cap.type_case = CSI__V1__PLUGIN_CAPABILITY__TYPE_SERVICE;
    cap.service = &svc;
    for (size_t i = 0; i < DC_LEN(types); i++) {
        svc.type = types[i];
        r->capabilities[r->n_capabilities++] = dc_xcheck(dc_msg_copy(&cap.base));
    }
    growth.type = CSI__V1__PLUGIN_CAPABILITY__VOLUME_EXPANSION__TYPE__ONLINE;
    cap.type_case = CSI__V1__PLUGIN_CAPABILITY__TYPE_VOLUME_EXPANSION;
    cap.volume_expansion = &growth;
    r->capabilities[r->n_capabilities++] = dc_xcheck(dc_msg_copy(&cap.base));
    return 0;
}

static int probe_driver(void *service, struct dc_rpc_call *call, const ProtobufCMessage *req,
                        ProtobufCMessage *reply, struct dc_err *err)
{
    const struct dc_csi_driver *d = service;
    Csi__V1__ProbeResponse *r = (Csi__V1__ProbeResponse *)reply;
    struct dc_err dead = {0};

    (void)call;
    (void)req;
    if (dc_store_check_present(d->store, &dead) != 0)
        return dc_fail(err, DC_PRECONDITION, 0, "%s", dead.msg);
    r->ready = dc_xcheck(dc_msg_new(&google__protobuf__bool_value__descriptor));
    r->ready->value = 1;
    return 0;
}

const struct dc_rpc_method dc_csi_identity_methods[] = {
    {.name = "GetPluginInfo", .unary = get_plugin_info, .quick = true},
    {.name = "GetPluginCapabilities", .unary = get_plugin_capabilities, .quick = true},
    {.name = "Probe", .unary = probe_driver},
    {0},
};

/* --- Registration with kubelet, without a sidecar --- */

/*
 * Kubelet watches plugins_registry for sockets and calls GetInfo on each. It then calls
 * NodeGetInfo on the returned endpoint, updates the CSINode and reports the result. See
 * k8s.io/kubelet v0.36.3, pkg/apis/pluginregistration/v1.
 */

static int get_info(void *service, struct dc_rpc_call *call, const ProtobufCMessage *req,
                    ProtobufCMessage *reply, struct dc_err *err)
{
    static const char *const versions[] = {"1.0.0"}; /* Covers all CSI 1.x versions. */
    const struct dc_csi_driver *d = service;
    Pluginregistration__PluginInfo *r = (Pluginregistration__PluginInfo *)reply;

    (void)call;
    (void)req;
    r->type = dc_xstrdup("CSIPlugin");
    r->name = dc_xstrdup(d->name);
    r->endpoint = dc_xstrdup(d->socket);
    return dc_msg_texts(versions, 1, &r->n_supported_versions, &r->supported_versions, err);
}

static int log_registration(void *service, struct dc_rpc_call *call,
                            const ProtobufCMessage *req, ProtobufCMessage *reply,
                            struct dc_err *err)
{
    const Pluginregistration__RegistrationStatus *status =
        (const Pluginregistration__RegistrationStatus *)req;
    const struct dc_csi_driver *d = service;

    (void)call;
    (void)reply;
    (void)err;
    if (status->plugin_registered)
        dc_log(DC_LOG_INFO, "csi", "registered with kubelet", {"driver", d->name});
    else
        dc_log(DC_LOG_ERROR, "csi", "kubelet refused the driver", {"driver", d->name},
               {"reason", status->error});
    return 0;
}

struct dc_rpc_service dc_csi_registration_service(struct dc_csi_driver *d)
{
    static const struct dc_rpc_method methods[] = {
        {.name = "GetInfo", .unary = get_info},
        {.name = "NotifyRegistrationStatus", .unary = log_registration},
        {0},
    };

    return (struct dc_rpc_service){&pluginregistration__registration__descriptor, methods, d};
}

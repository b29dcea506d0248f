// SPDX-License-Identifier: Apache-2.0
/* csi/controller.c - the controller service. CSI spec v1.12.0, "Controller Service RPC". */
#include "csi/controller.h"

#include "base/num.h"
#include "csi/capability.h"
#include "rpc/msg.h"

static int confirm_capabilities(const Csi__V1__ValidateVolumeCapabilitiesRequest *req,
                                Csi__V1__ValidateVolumeCapabilitiesResponse *r,
                                struct dc_err *err)
{
    Csi__V1__ValidateVolumeCapabilitiesResponse__Confirmed *c =
        dc_msg_new(&csi__v1__validate_volume_capabilities_response__confirmed__descriptor);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "answer of ValidateVolumeCapabilities");
    r->confirmed = c;
    if (dc_msg_list(req->n_volume_capabilities, &c->volume_capabilities, err) != 0)
        return -1;
    for (size_t i = 0; i < req->n_volume_capabilities; i++) {
        void *copy = dc_msg_copy(&req->volume_capabilities[i]->base);
        if (!copy)
            return dc_fail(err, DC_NO_MEMORY, 0, "answer of ValidateVolumeCapabilities");
        c->volume_capabilities[c->n_volume_capabilities++] = copy;
    }
    return 0;
}

/* The volume exists; what it cannot do is an answer, not an error. */
static int validate_capabilities(void *service, struct dc_rpc_call *call,
                                 const ProtobufCMessage *msg, ProtobufCMessage *reply,
                                 struct dc_err *err)
{
    const Csi__V1__ValidateVolumeCapabilitiesRequest *req =
        (const Csi__V1__ValidateVolumeCapabilitiesRequest *)msg;
    Csi__V1__ValidateVolumeCapabilitiesResponse *r =
        (Csi__V1__ValidateVolumeCapabilitiesResponse *)reply;
    const struct dc_csi_driver *d = service;
    struct dc_err why = {0};
    struct dc_volume v;
    bool xfs;

    (void)call;
    if (dc_field_text("volume_id", req->volume_id, err) != 0)
        return -1;
    if (req->n_volume_capabilities == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "volume_capabilities is missing");
    if (dc_store_load(d->store, req->volume_id, &v, err) != 0)
        return -1;
    if (dc_csi_caps(d, req->n_volume_capabilities, req->volume_capabilities, &xfs, &why) != 0)
        return dc_msg_text(&r->message, why.msg, err);
    if (req->n_volume_context > 0 || req->n_mutable_parameters > 0)
        return dc_msg_text(&r->message, "the volume has no context and no mutable parameters",
                           err);
    return confirm_capabilities(req, r, err);
}

static int get_capabilities(void *service, struct dc_rpc_call *call,
                            const ProtobufCMessage *msg, ProtobufCMessage *reply,
                            struct dc_err *err)
{
#define RPC(name) CSI__V1__CONTROLLER_SERVICE_CAPABILITY__RPC__TYPE__##name
    static const struct {
        Csi__V1__ControllerServiceCapability__RPC__Type type;
        bool attach; /* only with --attach-required */
    } claims[] = {
        {RPC(CREATE_DELETE_VOLUME), false},
        {RPC(LIST_VOLUMES), false},
        {RPC(CREATE_DELETE_SNAPSHOT), false},
        {RPC(LIST_SNAPSHOTS), false},
        {RPC(GET_SNAPSHOT), false},
        {RPC(CLONE_VOLUME), false},
        {RPC(GET_CAPACITY), false},
        {RPC(GET_VOLUME), false},
        {RPC(VOLUME_CONDITION), false},
        {RPC(EXPAND_VOLUME), false},
        {RPC(SINGLE_NODE_MULTI_WRITER), false},
        {RPC(PUBLISH_UNPUBLISH_VOLUME), true},
        {RPC(PUBLISH_READONLY), true},
        {RPC(LIST_VOLUMES_PUBLISHED_NODES), true},
    };
#undef RPC
    const struct dc_csi_driver *d = service;
    Csi__V1__ControllerGetCapabilitiesResponse *r =
        (Csi__V1__ControllerGetCapabilitiesResponse *)reply;
    Csi__V1__ControllerServiceCapability cap = CSI__V1__CONTROLLER_SERVICE_CAPABILITY__INIT;
    Csi__V1__ControllerServiceCapability__RPC rpc =
        CSI__V1__CONTROLLER_SERVICE_CAPABILITY__RPC__INIT;

    (void)call;
    (void)msg;
    if (dc_msg_list(DC_LEN(claims), &r->capabilities, err) != 0)
        return -1;
    cap.type_case = CSI__V1__CONTROLLER_SERVICE_CAPABILITY__TYPE_RPC;
    cap.rpc = &rpc;
    for (size_t i = 0; i < DC_LEN(claims); i++) {
        if (claims[i].attach && !d->attach_required)
            continue;
        rpc.type = claims[i].type;
        r->capabilities[r->n_capabilities] = dc_msg_copy(&cap.base);
        if (!r->capabilities[r->n_capabilities])
            return dc_fail(err, DC_NO_MEMORY, 0, "capabilities");
        r->n_capabilities++;
    }
    return 0;
}

const struct dc_rpc_method dc_csi_controller_methods[] = {
    {.name = "CreateVolume", .unary = dc_csi_create_volume},
    {.name = "DeleteVolume", .unary = dc_csi_delete_volume},
    {.name = "ValidateVolumeCapabilities", .unary = validate_capabilities},
    {.name = "ControllerPublishVolume", .unary = dc_csi_controller_publish},
    {.name = "ControllerUnpublishVolume", .unary = dc_csi_controller_unpublish},
    {.name = "ControllerExpandVolume", .unary = dc_csi_controller_expand},
    {.name = "ControllerGetVolume", .unary = dc_csi_get_volume},
    {.name = "ListVolumes", .unary = dc_csi_list_volumes},
    {.name = "CreateSnapshot", .unary = dc_csi_create_snapshot},
    {.name = "DeleteSnapshot", .unary = dc_csi_delete_snapshot},
    {.name = "ListSnapshots", .unary = dc_csi_list_snapshots},
    {.name = "GetSnapshot", .unary = dc_csi_get_snapshot},
    {.name = "GetCapacity", .unary = dc_csi_get_capacity},
    {.name = "ControllerGetCapabilities", .unary = get_capabilities, .quick = true},
    {0},
};

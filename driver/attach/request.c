// SPDX-License-Identifier: Apache-2.0
/*
 * attach/request.c - builds NodeStageVolume and NodePublishVolume requests, as kubelet would.
 */
#include <stdlib.h>
#include <string.h>

#include "attach/node_plugin.h"
#include "decant/cleanup.h"
#include "rpc/msg.h"

/* A PV's "ro" mount option is dropped for populating it, and kept for reading it. */
static bool is_read_only(const char *flag)
{
    return strcmp(flag, "ro") == 0;
}

static int set_mount_flags(const struct dc_csi_volume *volume, size_t *n, char ***ret,
                           struct dc_err *err)
{
    dc_autofree const char **flags = calloc(volume->n_mount_flags + 1, sizeof *flags);
    unsigned kept = 0;

    if (!flags)
        return dc_fail(err, DC_NO_MEMORY, 0, "volume capability");
    for (unsigned i = 0; i < volume->n_mount_flags; i++)
        if (volume->read_only || !is_read_only(volume->mount_flags[i]))
            flags[kept++] = volume->mount_flags[i];
    return dc_msg_texts(flags, kept, n, ret, err);
}

/*
 * Sets the file system type and mount flags, which kubelet sends only for Filesystem volumes.
 */
static int set_mount_access(const struct dc_csi_volume *volume, Csi__V1__VolumeCapability *cap,
                            struct dc_err *err)
{
    cap->mount = dc_msg_new(&csi__v1__volume_capability__mount_volume__descriptor);
    if (!cap->mount)
        return dc_fail(err, DC_NO_MEMORY, 0, "volume capability");
    cap->access_type_case = CSI__V1__VOLUME_CAPABILITY__ACCESS_TYPE_MOUNT;
    if (dc_msg_text(&cap->mount->fs_type, volume->fs_type, err) != 0)
        return -1;
    return set_mount_flags(volume, &cap->mount->n_mount_flags, &cap->mount->mount_flags, err);
}

static int set_block_access(Csi__V1__VolumeCapability *cap, struct dc_err *err)
{
    cap->block = dc_msg_new(&csi__v1__volume_capability__block_volume__descriptor);
    if (!cap->block)
        return dc_fail(err, DC_NO_MEMORY, 0, "volume capability");
    cap->access_type_case = CSI__V1__VOLUME_CAPABILITY__ACCESS_TYPE_BLOCK;
    return 0;
}

/* Stores `*ret` in the request first, so that a partial result is freed with it. */
static int build_capability(const struct dc_csi_node *node, const struct dc_csi_volume *volume,
                            Csi__V1__VolumeCapability **ret, struct dc_err *err)
{
    Csi__V1__VolumeCapability *cap = dc_msg_new(&csi__v1__volume_capability__descriptor);

    if (!cap)
        return dc_fail(err, DC_NO_MEMORY, 0, "volume capability");
    *ret = cap;
    cap->access_mode = dc_msg_new(&csi__v1__volume_capability__access_mode__descriptor);
    if (!cap->access_mode)
        return dc_fail(err, DC_NO_MEMORY, 0, "volume capability");
    if (dc_csi_access_mode(volume->access_mode, node->multi_writer, &cap->access_mode->mode,
                           err) != 0)
        return -1;
    return volume->block ? set_block_access(cap, err) : set_mount_access(volume, cap, err);
}

static int build_stage_request(const struct dc_csi_node *node,
                               const struct dc_csi_volume *volume,
                               const struct dc_csi_paths *paths,
                               Csi__V1__NodeStageVolumeRequest *r, struct dc_err *err)
{
    if (dc_msg_text(&r->volume_id, volume->volume_id, err) != 0 ||
        dc_msg_text(&r->staging_target_path, paths->staging, err) != 0 ||
        build_capability(node, volume, &r->volume_capability, err) != 0 ||
        dc_msg_map(&csi__v1__node_stage_volume_request__publish_context_entry__descriptor,
                   volume->publish_context, &r->n_publish_context, &r->publish_context,
                   err) != 0 ||
        dc_msg_map(&csi__v1__node_stage_volume_request__secrets_entry__descriptor,
                   volume->stage_secrets, &r->n_secrets, &r->secrets, err) != 0)
        return -1;
    return dc_msg_map(&csi__v1__node_stage_volume_request__volume_context_entry__descriptor,
                      volume->volume_context, &r->n_volume_context, &r->volume_context, err);
}

int dc_csi_stage_request(const struct dc_csi_node *node, const struct dc_csi_volume *volume,
                         const struct dc_csi_paths *paths, ProtobufCMessage **ret,
                         struct dc_err *err)
{
    Csi__V1__NodeStageVolumeRequest *r =
        dc_msg_new(&csi__v1__node_stage_volume_request__descriptor);

    if (!r)
        return dc_fail(err, DC_NO_MEMORY, 0, "NodeStageVolume request");
    if (build_stage_request(node, volume, paths, r, err) != 0) {
        protobuf_c_message_free_unpacked(&r->base, NULL);
        return -1;
    }
    *ret = &r->base;
    return 0;
}

/*
 * Merges the pod information into the volume context. It comes last, so it wins for duplicate
 * keys.
 */
static int build_volume_context(const struct dc_csi_volume *volume,
                                Csi__V1__NodePublishVolumeRequest *r, struct dc_err *err)
{
    const struct dc_kvs *own = &volume->volume_context, *pod = &volume->pod_info;
    dc_autofree struct dc_kv *all = calloc((size_t)own->n + pod->n + 1, sizeof *all);

    if (!all)
        return dc_fail(err, DC_NO_MEMORY, 0, "volume context");
    if (own->n > 0)
        memcpy(all, own->v, own->n * sizeof *all);
    if (pod->n > 0)
        memcpy(all + own->n, pod->v, pod->n * sizeof *all);
    return dc_msg_map(&csi__v1__node_publish_volume_request__volume_context_entry__descriptor,
                      (struct dc_kvs){all, own->n + pod->n}, &r->n_volume_context,
                      &r->volume_context, err);
}

static int build_publish_request(const struct dc_csi_node *node,
                                 const struct dc_csi_volume *volume,
                                 const struct dc_csi_paths *paths,
                                 Csi__V1__NodePublishVolumeRequest *r, struct dc_err *err)
{
    /* Kubelet sends a block volume's staging path whether or not the driver stages. */
    const char *staging = node->stages || volume->block ? paths->staging : "";

    r->readonly = volume->read_only;
    if (dc_msg_text(&r->volume_id, volume->volume_id, err) != 0 ||
        dc_msg_text(&r->staging_target_path, staging, err) != 0 ||
        dc_msg_text(&r->target_path, paths->target, err) != 0 ||
        build_capability(node, volume, &r->volume_capability, err) != 0 ||
        dc_msg_map(&csi__v1__node_publish_volume_request__publish_context_entry__descriptor,
                   volume->publish_context, &r->n_publish_context, &r->publish_context,
                   err) != 0 ||
        dc_msg_map(&csi__v1__node_publish_volume_request__secrets_entry__descriptor,
                   volume->publish_secrets, &r->n_secrets, &r->secrets, err) != 0)
        return -1;
    return build_volume_context(volume, r, err);
}

int dc_csi_publish_request(const struct dc_csi_node *node, const struct dc_csi_volume *volume,
                           const struct dc_csi_paths *paths, ProtobufCMessage **ret,
                           struct dc_err *err)
{
    Csi__V1__NodePublishVolumeRequest *r =
        dc_msg_new(&csi__v1__node_publish_volume_request__descriptor);

    if (!r)
        return dc_fail(err, DC_NO_MEMORY, 0, "NodePublishVolume request");
    if (build_publish_request(node, volume, paths, r, err) != 0) {
        protobuf_c_message_free_unpacked(&r->base, NULL);
        return -1;
    }
    *ret = &r->base;
    return 0;
}

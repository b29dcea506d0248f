// SPDX-License-Identifier: Apache-2.0
/*
 * attach/attach.c - what kubelet does with a node plugin, done by us.
 *
 *   attach: make staging -> NodeStageVolume -> make the target's parent -> NodePublishVolume
 *   detach: NodeUnpublishVolume -> remove target -> NodeUnstageVolume -> remove staging
 *
 * Before each call the trail says that it may happen; behind it, what is known then. A call that
 * fails for good has left nothing. After any other failure its opposite is called before the
 * failure is told. Whoever detaches later, in this process or after a crash, does what the trail
 * asks for and no more.
 */
#include "attach/attach.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "attach/node_plugin.h"
#include "attach/paths.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "rpc/msg.h"

static void free_message_at(ProtobufCMessage **msg)
{
    if (*msg)
        protobuf_c_message_free_unpacked(*msg, NULL);
}

#define automessage DC_AUTO(free_message_at)

/*
 * What a call's answer says about the step that was written down before it. Not every driver keeps
 * to what a final failure means: what is to be seen of it counts more.
 */
static void record_outcome(struct dc_csi_trail *trail, enum dc_csi_outcome outcome, bool seen,
                           enum dc_csi_step done, enum dc_csi_step nothing)
{
    if (outcome == DC_CSI_DONE)
        trail->reach.step = done;
    else if (outcome != DC_CSI_UNCERTAIN && !seen)
        trail->reach.step = nothing;
}

static int stage_volume(struct dc_csi_node *node, const struct dc_csi_volume *volume,
                        const struct dc_csi_paths *paths, struct dc_csi_trail *trail,
                        struct dc_err *err)
{
    automessage ProtobufCMessage *req = NULL;
    enum dc_csi_outcome outcome;

    if (!node->stages)
        return 0;
    if (dc_csi_stage_request(node, volume, paths, &req, err) != 0 ||
        dc_paths_make(paths->staging, err) != 0 ||
        dc_csi_trail_to(trail, DC_CSI_STAGING, err) != 0)
        return -1;
    int rc = dc_csi_call(node, "NodeStageVolume", req, node->attach_patience_ms, &outcome, err);
    record_outcome(trail, outcome, dc_paths_is_mount(paths->staging), DC_CSI_STAGED,
                   DC_CSI_OPENED);
    return rc;
}

static int publish_volume(struct dc_csi_node *node, const struct dc_csi_volume *volume,
                          const struct dc_csi_paths *paths, struct dc_csi_trail *trail,
                          struct dc_err *err)
{
    automessage ProtobufCMessage *req = NULL;
    enum dc_csi_step before = trail->reach.step;
    enum dc_csi_outcome outcome;

    if (dc_csi_publish_request(node, volume, paths, &req, err) != 0 ||
        dc_paths_make_parent(paths->target, err) != 0 ||
        dc_csi_trail_to(trail, DC_CSI_PUBLISHING, err) != 0)
        return -1;
    int rc =
        dc_csi_call(node, "NodePublishVolume", req, node->attach_patience_ms, &outcome, err);
    record_outcome(trail, outcome, dc_paths_is_there(paths->target), DC_CSI_PUBLISHED, before);
    return rc == 0 ? dc_csi_trail_to(trail, DC_CSI_PUBLISHED, err) : -1;
}

static int wrong_target(const struct dc_csi_volume *volume, const char *target,
                        const char *what, struct dc_err *err)
{
    return dc_fail(
        err, DC_DEVICE, 0,
        "driver %s published volume %s, but %s is no %s here: its node plugin and this "
        "process must share kubelet's directory, with mount propagation",
        volume->driver, volume->volume_id, target, what);
}

/*
 * Through the path that we gave, never through what the driver may call its device. Open, a device
 * cannot be taken away from under the fill.
 */
static int hold_device(const struct dc_csi_volume *volume, const char *target, int *ret,
                       struct dc_err *err)
{
    struct stat st;

    /* Not before it is known to be a device: opening a fifo waits. */
    if (stat(target, &st) != 0 || !S_ISBLK(st.st_mode))
        return wrong_target(volume, target, "block device", err);
    int fd = open(target, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "open the device at %s", target);
    *ret = fd;
    return 0;
}

static int check_target(const struct dc_csi_volume *volume, const char *target, int *ret_fd,
                        struct dc_err *err)
{
    struct stat st;

    if (volume->block)
        return hold_device(volume, target, ret_fd, err);
    if (stat(target, &st) != 0 || !S_ISDIR(st.st_mode))
        return wrong_target(volume, target, "directory", err);
    /* What is written into a directory below which the volume is not, is lost. */
    if (!dc_paths_is_mount(target))
        return wrong_target(volume, target, "mount point", err);
    *ret_fd = -1;
    return 0;
}

/* A driver that does not know the volume has nothing of it here. */
static int undo_call(struct dc_csi_node *node, const char *method, const ProtobufCMessage *req,
                     bool optional, struct dc_err *err)
{
    enum dc_csi_outcome outcome;

    if (dc_csi_call(node, method, req, node->detach_patience_ms, &outcome, err) == 0)
        return 0;
    if (outcome != DC_CSI_ABSENT && !(optional && outcome == DC_CSI_UNKNOWN))
        return -1;
    const struct dc_field fields[] = {{"fill", node->watch.fill}, {NULL, NULL}};
    dc_log_err(DC_LOG_INFO, "attach", "ignoring: the volume is gone", err, fields);
    dc_err_clear(err);
    return 0;
}

static int unpublish_volume(struct dc_csi_node *node, const char *volume_id, const char *target,
                            struct dc_csi_trail *trail, struct dc_err *err)
{
    Csi__V1__NodeUnpublishVolumeRequest req = CSI__V1__NODE_UNPUBLISH_VOLUME_REQUEST__INIT;

    if (trail->reach.step != DC_CSI_UNPUBLISHING &&
        dc_csi_trail_to(trail, DC_CSI_UNPUBLISHING, err) != 0)
        return -1;
    req.volume_id = (char *)(uintptr_t)volume_id; /* only read */
    req.target_path = (char *)(uintptr_t)target;
    if (undo_call(node, "NodeUnpublishVolume", &req.base, false, err) != 0)
        return dc_wrap(err, "still published at %s", target);
    trail->reach.step = DC_CSI_UNPUBLISHED;
    return 0;
}

static int unstage_volume(struct dc_csi_node *node, const char *volume_id, const char *staging,
                          struct dc_csi_trail *trail, struct dc_err *err)
{
    Csi__V1__NodeUnstageVolumeRequest req = CSI__V1__NODE_UNSTAGE_VOLUME_REQUEST__INIT;

    if (trail->reach.staging == DC_CSI_STAGING_UNKNOWN && !node->stages)
        return 0;
    if (trail->reach.step != DC_CSI_UNSTAGING &&
        dc_csi_trail_to(trail, DC_CSI_UNSTAGING, err) != 0)
        return -1;
    req.volume_id = (char *)(uintptr_t)volume_id; /* only read */
    req.staging_target_path = (char *)(uintptr_t)staging;
    /* A driver that has been replaced by one that does not stage has staged nothing. */
    if (undo_call(node, "NodeUnstageVolume", &req.base, !node->stages, err) != 0)
        return dc_wrap(err, "still staged at %s", staging);
    return 0;
}

static int undo_attachment(struct dc_csi_node *node, const char *volume_id,
                           const struct dc_csi_paths *paths, struct dc_csi_trail *trail,
                           struct dc_err *err)
{
    if (dc_csi_maybe_published(&trail->reach) &&
        unpublish_volume(node, volume_id, paths->target, trail, err) != 0)
        return -1;
    if (dc_paths_remove(paths->target, err) != 0)
        return -1;
    if (trail->shared) {
        trail->reach.step = DC_CSI_UNSTAGED;
        return 0;
    }
    if (dc_csi_maybe_staged(&trail->reach) &&
        unstage_volume(node, volume_id, paths->staging, trail, err) != 0)
        return -1;
    trail->reach.step = DC_CSI_UNSTAGED;
    return dc_paths_remove(paths->staging, err);
}

int dc_csi_attach(struct dc_csi_node *node, const struct dc_csi_volume *volume,
                  const struct dc_csi_paths *paths, struct dc_csi_trail *trail, int *ret_fd,
                  struct dc_err *err)
{
    struct dc_err left = {0};

    trail->reach = (struct dc_csi_reach){DC_CSI_OPENED,
                                         node->stages ? DC_CSI_STAGING_YES : DC_CSI_STAGING_NO};
    if (dc_csi_trail_to(trail, DC_CSI_OPENED, err) == 0 &&
        stage_volume(node, volume, paths, trail, err) == 0 &&
        publish_volume(node, volume, paths, trail, err) == 0 &&
        check_target(volume, paths->target, ret_fd, err) == 0)
        return 0;
    if (undo_attachment(node, volume->volume_id, paths, trail, &left) != 0)
        return dc_wrap(err, "not undone (%.200s)", left.msg);
    return -1;
}

int dc_csi_detach(struct dc_csi_node *node, const char *volume_id,
                  const struct dc_csi_paths *paths, struct dc_csi_trail *trail,
                  struct dc_err *err)
{
    if (undo_attachment(node, volume_id, paths, trail, err) != 0)
        return dc_wrap(err, "detach volume %s", volume_id);
    return 0;
}

// SPDX-License-Identifier: Apache-2.0
/*
 * attach/attach.c - attaches and detaches a volume through a CSI node plugin, as kubelet does.
 *
 *   attach: mkdir staging -> NodeStageVolume -> mkdir target's parent -> NodePublishVolume
 *   detach: NodeUnpublishVolume -> remove target -> NodeUnstageVolume -> remove staging
 *
 * The attach state records each call before it is made, and its outcome afterwards. A call with
 * a final error has had no effect. Any other failed call is undone before the error is
 * returned. A later detach, even after a crash, undoes only what the state records.
 */
#include "attach/attach.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "attach/attach.h"
#include "attach/node_plugin.h"
#include "attach/paths.h"
#include "base/num.h"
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
 * Updates the attach state after a CSI call: to `done` if it succeeded, and back to `nothing`
 * if it certainly had no effect. Some drivers leave a mount behind despite a final error, so
 * the step is not reverted if the caller found one (`seen`).
 */
static void record_outcome(struct dc_csi_attach_state *attach_state,
                           enum dc_csi_outcome outcome, bool seen, enum dc_csi_step done,
                           enum dc_csi_step nothing)
{
    if (outcome == DC_CSI_DONE)
        attach_state->progress.step = done;
    else if (outcome != DC_CSI_UNCERTAIN && !seen)
        attach_state->progress.step = nothing;
}

static int stage_volume(struct dc_csi_node *node, const struct dc_csi_volume *volume,
                        const struct dc_csi_paths *paths,
                        struct dc_csi_attach_state *attach_state, struct dc_err *err)
{
    automessage ProtobufCMessage *req = NULL;
    enum dc_csi_outcome outcome;

    if (!node->stages)
        return 0;
    if (dc_csi_stage_request(node, volume, paths, &req, err) != 0 ||
        dc_paths_make(paths->staging, err) != 0 ||
        dc_csi_record_step(attach_state, DC_CSI_STAGING, err) != 0)
        return -1;
    int rc = dc_csi_call(node, "NodeStageVolume", req, node->attach_backoff_ms, &outcome, err);
    record_outcome(attach_state, outcome, dc_paths_is_mount(paths->staging), DC_CSI_STAGED,
                   DC_CSI_OPENED);
    return rc;
}

static int publish_volume(struct dc_csi_node *node, const struct dc_csi_volume *volume,
                          const struct dc_csi_paths *paths,
                          struct dc_csi_attach_state *attach_state, struct dc_err *err)
{
    automessage ProtobufCMessage *req = NULL;
    enum dc_csi_step before = attach_state->progress.step;
    enum dc_csi_outcome outcome;

    if (dc_csi_publish_request(node, volume, paths, &req, err) != 0 ||
        dc_paths_make_parent(paths->target, err) != 0 ||
        dc_csi_record_step(attach_state, DC_CSI_PUBLISHING, err) != 0)
        return -1;
    int rc =
        dc_csi_call(node, "NodePublishVolume", req, node->attach_backoff_ms, &outcome, err);
    /*
     * Retry once. TopoLVM fails when it tries to chmod a read-only mount
     * (internal/driver/node.go), and succeeds on kubelet's second call, which finds the mount
     * in place.
     */
    if (outcome == DC_CSI_FINAL && volume->read_only && !volume->block &&
        dc_paths_is_mount(paths->target)) {
        dc_err_clear(err);
        rc =
            dc_csi_call(node, "NodePublishVolume", req, node->attach_backoff_ms, &outcome, err);
    }
    record_outcome(attach_state, outcome, dc_paths_exists(paths->target), DC_CSI_PUBLISHED,
                   before);
    return rc == 0 ? dc_csi_record_step(attach_state, DC_CSI_PUBLISHED, err) : -1;
}

static int fail_wrong_target(const struct dc_csi_volume *volume, const char *target,
                             const char *what, struct dc_err *err)
{
    return dc_fail(
        err, DC_DEVICE, 0,
        "driver %s published volume %s, but %s is not a %s here: its node plugin and this "
        "process must share kubelet's directory, with mount propagation",
        volume->driver, volume->volume_id, target, what);
}

/* Opens the device through our target path, so that it cannot disappear during the fill. */
static int hold_device(const struct dc_csi_volume *volume, const char *target, int *ret,
                       struct dc_err *err)
{
    struct stat st;

    /* Check the type first, because opening a FIFO would block. */
    if (stat(target, &st) != 0 || !S_ISBLK(st.st_mode))
        return fail_wrong_target(volume, target, "block device", err);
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
        return fail_wrong_target(volume, target, "directory", err);
    /* Without a mount, data written to the directory would not reach the volume. */
    if (!dc_paths_is_mount(target))
        return fail_wrong_target(volume, target, "mount point", err);
    *ret_fd = -1;
    return 0;
}

/*
 * Makes an unpublish or unstage call. NOT_FOUND counts as success, and so does UNIMPLEMENTED if
 * `optional` is set.
 */
static int undo_call(struct dc_csi_node *node, const char *method, const ProtobufCMessage *req,
                     bool optional, struct dc_err *err)
{
    enum dc_csi_outcome outcome;

    if (dc_csi_call(node, method, req, node->detach_backoff_ms, &outcome, err) == 0)
        return 0;
    if (outcome != DC_CSI_ABSENT && !(optional && outcome == DC_CSI_UNKNOWN))
        return -1;
    const struct dc_field fields[] = {{"fill", node->watch.fill}, {NULL, NULL}};
    dc_log_err(DC_LOG_INFO, "attach", "ignoring the error because the volume no longer exists",
               err, fields);
    dc_err_clear(err);
    return 0;
}

static int unpublish_volume(struct dc_csi_node *node, const char *volume_id, const char *target,
                            struct dc_csi_attach_state *attach_state, struct dc_err *err)
{
    Csi__V1__NodeUnpublishVolumeRequest req = CSI__V1__NODE_UNPUBLISH_VOLUME_REQUEST__INIT;

    if (attach_state->progress.step != DC_CSI_UNPUBLISHING &&
        dc_csi_record_step(attach_state, DC_CSI_UNPUBLISHING, err) != 0)
        return -1;
    req.volume_id = (char *)(uintptr_t)volume_id; /* protobuf-c only reads it. */
    req.target_path = (char *)(uintptr_t)target;
    if (undo_call(node, "NodeUnpublishVolume", &req.base, false, err) != 0)
        return dc_wrap(err, "still published at %s", target);
    attach_state->progress.step = DC_CSI_UNPUBLISHED;
    return 0;
}

static int unstage_volume(struct dc_csi_node *node, const char *volume_id, const char *staging,
                          struct dc_csi_attach_state *attach_state, struct dc_err *err)
{
    Csi__V1__NodeUnstageVolumeRequest req = CSI__V1__NODE_UNSTAGE_VOLUME_REQUEST__INIT;

    if (attach_state->progress.staging == DC_CSI_STAGING_UNKNOWN && !node->stages)
        return 0;
    if (attach_state->progress.step != DC_CSI_UNSTAGING &&
        dc_csi_record_step(attach_state, DC_CSI_UNSTAGING, err) != 0)
        return -1;
    req.volume_id = (char *)(uintptr_t)volume_id; /* protobuf-c only reads it. */
    req.staging_target_path = (char *)(uintptr_t)staging;
    /* Tolerate UNIMPLEMENTED if the driver was replaced by one without staging. */
    if (undo_call(node, "NodeUnstageVolume", &req.base, !node->stages, err) != 0)
        return dc_wrap(err, "still staged at %s", staging);
    return 0;
}

static int undo_attachment(struct dc_csi_node *node, const char *volume_id,
                           const struct dc_csi_paths *paths,
                           struct dc_csi_attach_state *attach_state, struct dc_err *err)
{
    if (dc_csi_maybe_published(&attach_state->progress) &&
        unpublish_volume(node, volume_id, paths->target, attach_state, err) != 0)
        return -1;
    if (dc_paths_remove(paths->target, err) != 0)
        return -1;
    if (attach_state->shared) {
        attach_state->progress.step = DC_CSI_UNSTAGED;
        return 0;
    }
    if (dc_csi_maybe_staged(&attach_state->progress) &&
        unstage_volume(node, volume_id, paths->staging, attach_state, err) != 0)
        return -1;
    attach_state->progress.step = DC_CSI_UNSTAGED;
    return dc_paths_remove(paths->staging, err);
}

int dc_csi_attach(struct dc_csi_node *node, const struct dc_csi_volume *volume,
                  const struct dc_csi_paths *paths, struct dc_csi_attach_state *attach_state,
                  int *ret_fd, struct dc_err *err)
{
    struct dc_err left = {0};

    attach_state->progress = (struct dc_csi_progress){
        DC_CSI_OPENED, node->stages ? DC_CSI_STAGING_YES : DC_CSI_STAGING_NO};
    if (dc_csi_record_step(attach_state, DC_CSI_OPENED, err) == 0 &&
        stage_volume(node, volume, paths, attach_state, err) == 0 &&
        publish_volume(node, volume, paths, attach_state, err) == 0 &&
        check_target(volume, paths->target, ret_fd, err) == 0)
        return 0;
    if (undo_attachment(node, volume->volume_id, paths, attach_state, &left) != 0)
        return dc_wrap(err, "cleanup failed (%.200s)", left.msg);
    return -1;
}

int dc_csi_detach(struct dc_csi_node *node, const char *volume_id,
                  const struct dc_csi_paths *paths, struct dc_csi_attach_state *attach_state,
                  struct dc_err *err)
{
    if (undo_attachment(node, volume_id, paths, attach_state, err) != 0)
        return dc_wrap(err, "detach volume %s", volume_id);
    return 0;
}

/* --- Attach state --- */

static const char *const names[] = {
    [DC_CSI_OPENED] = "opened",           [DC_CSI_STAGING] = "staging",
    [DC_CSI_STAGED] = "staged",           [DC_CSI_PUBLISHING] = "publishing",
    [DC_CSI_PUBLISHED] = "published",     [DC_CSI_UNPUBLISHING] = "unpublishing",
    [DC_CSI_UNPUBLISHED] = "unpublished", [DC_CSI_UNSTAGING] = "unstaging",
    [DC_CSI_UNSTAGED] = "unstaged",
};

const char *dc_csi_step_name(enum dc_csi_step step)
{
    return names[step];
}

bool dc_csi_step_parse(const char *name, enum dc_csi_step *ret)
{
    for (size_t i = 0; i < DC_LEN(names); i++) {
        if (strcmp(names[i], name) != 0)
            continue;
        *ret = (enum dc_csi_step)i;
        return true;
    }
    return false;
}

bool dc_csi_maybe_published(const struct dc_csi_progress *r)
{
    return r->step >= DC_CSI_PUBLISHING && r->step <= DC_CSI_UNPUBLISHING;
}

bool dc_csi_maybe_staged(const struct dc_csi_progress *r)
{
    return r->staging != DC_CSI_STAGING_NO && r->step >= DC_CSI_STAGING &&
           r->step <= DC_CSI_UNSTAGING;
}

bool dc_csi_needs_driver(const struct dc_csi_progress *reach)
{
    return dc_csi_maybe_published(reach) || dc_csi_maybe_staged(reach);
}

int dc_csi_record_step(struct dc_csi_attach_state *attach_state, enum dc_csi_step step,
                       struct dc_err *err)
{
    const struct dc_csi_progress next = {step, attach_state->progress.staging};

    if (attach_state->write && attach_state->write(attach_state->arg, &next, err) != 0)
        return -1;
    attach_state->progress = next;
    return 0;
}

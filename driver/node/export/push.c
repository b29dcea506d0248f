// SPDX-License-Identifier: Apache-2.0
/*
 * node/export/push.c - uploads a volume to a bucket or a container registry.
 *
 * An interrupted upload to a bucket resumes, even on another agent, unless it is encrypted.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/files.h"
#include "base/text/buf.h"
#include "chain/losses.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "export/call_socket.h"
#include "export/disk.h"
#include "location/source_kinds.h"
#include "node/agent.h"
#include "node/export/export.h"
#include "node/export/remote_volume.h"
#include "node/tasks/tasks.h"
#include "node/volume.h"
#include "push/push.h"
#include "push/sandboxed_push.h"

#define MAX_TRIES 10u

struct push_run {
    struct dc_agent *agent;
    struct dc_job *job;
    const struct dc_source_volume *source_volume;
    struct dc_remote_volume *remote; /* NULL unless a reader pod has the volume. */
    struct dc_loop *loop;
    struct dc_bandwidth_share bandwidth;
    struct dc_export_progress progress;
    bool verifies; /* The new object is being read back. */
};

static bool is_stopped(void *arg)
{
    const struct push_run *p = arg;

    return dc_job_cancelled(p->agent->table, p->job);
}

static bool is_abandoned(void *arg)
{
    const struct push_run *p = arg;

    dc_monitor_lock(&p->agent->table->monitor);
    const bool abandoned = p->job->abandoned;
    dc_monitor_unlock(&p->agent->table->monitor);
    return abandoned;
}

static int check_source_volume(void *arg, struct dc_err *err)
{
    const struct push_run *p = arg;

    return p->remote ? dc_remote_volume_check(p->remote, err)
                     : dc_source_volume_check(p->source_volume, err);
}

static int check_after_confirmation(void *arg, struct dc_err *err)
{
    const struct push_run *p = arg;

    if (!dc_job_await_confirmation(p->agent->table, p->job, UINT64_MAX))
        return dc_fail(err, DC_CANCELLED, 0, "the push was cancelled before it was published");
    return check_source_volume(arg, err);
}

static void on_progress(void *arg, const struct dc_push_progress *now)
{
    struct push_run *p = arg;
    struct dc_export_progress *to = &p->progress;
    const bool changes_phase = (now->checked > 0) != p->verifies;
    const uint64_t verified = now->base_checked + now->checked;

    if (now->listed_files > 0) /* A reader pod reports its own listing. */
        dc_job_set_listed_files(p->agent->table, p->job, now->listed_files);
    if (to->size == now->disk_size && to->stored == now->sent && to->read == now->disk &&
        to->verified == verified && strcmp(to->waits, now->wait_reason) == 0)
        return;
    to->size = now->disk_size;
    to->read = now->disk;
    to->stored = now->sent;
    to->resumed = now->resumed;
    to->verified = verified;
    p->verifies = now->checked > 0;
    to->retries = now->retries;
    (void)snprintf(to->waits, sizeof to->waits, "%s", now->wait_reason);
    dc_job_export_progress(p->agent->table, p->job, to);
    if (changes_phase)
        dc_job_set_phase(p->agent->table, p->job,
                         p->verifies ? DECANT__V1ALPHA1__FILL_PHASE__FLUSHING
                                     : DECANT__V1ALPHA1__FILL_PHASE__WRITING);
}

static uint64_t get_rate_limit(void *arg)
{
    struct push_run *p = arg;

    return dc_bandwidth_get_share(&p->agent->bandwidth, &p->bandwidth);
}

static bool is_reading_stopped(void *arg, struct dc_err *err)
{
    (void)err;
    return is_stopped(arg);
}

/*
 * Fails with DC_NOT_EMPTY, and lists the files, if there are any beside disk.img. The sandboxed
 * push cannot do this, because it may not report errors of that kind.
 */
static int require_sole_image(struct push_run *p, const char *path, struct dc_err *err)
{
    const struct dc_export_cancel_hook watch = {.stopped = is_reading_stopped, .arg = p};
    struct dc_tree_opener opener = p->agent->tree_opener;
    struct dc_export_disk disk;

    opener.remote = dc_remote_volume_get_channel(p->remote);
    if (dc_export_disk_open_image(path, &opener, &watch, &disk, err) != 0)
        return -1;
    const bool omits_files =
        !disk.tree &&
        dc_losses_judge(&(struct dc_copy_facts){.left_out = disk.content.left_out});

    dc_export_disk_close(&disk);
    return omits_files ? dc_fail(err, DC_NOT_EMPTY, 0, "%s", disk.content.left_out) : 0;
}

/* The sandboxed process does not learn why a read has failed, so the error comes from here. */
static int push_remote_volume(struct push_run *p, struct dc_push_spec spec,
                              struct dc_push_result *ret, struct dc_err *err)
{
    struct dc_volume_relay server;

    if (dc_volume_relay_start(&server, dc_remote_volume_get_channel(p->remote), err) != 0)
        return -1;
    spec.path = NULL;
    spec.remote_socket = &server.client_fd;
    const int rc = dc_push(&p->agent->sandboxing, &spec, ret, err);
    dc_remote_volume_stop(p->remote);
    dc_volume_relay_stop(&server);
    if (rc != 0 && server.failure.kind != DC_OK &&
        (server.failure.kind != DC_CANCELLED || is_stopped(p)))
        *err = server.failure;
    return rc;
}

static int report_result(struct push_run *p, const struct dc_push_result *result,
                         const char *since, struct dc_err *err)
{
    if (result->full_backup_reason[0])
        dc_log(DC_LOG_WARN, "node",
               "stored a full backup, because the chain cannot be continued",
               {"fill", p->job->record.fill_id}, {"since", since},
               {"error", result->full_backup_reason});
    if (result->read.found_hidden_change)
        dc_log(DC_LOG_WARN, "node",
               "read the whole volume, because data had changed although it seemed unchanged",
               {"fill", p->job->record.fill_id}, {"since", since});
    p->progress.read_summary = result->read;
    p->progress.has_read_summary = result->record.size > 0;
    p->progress.tree = result->tree;
    p->progress.needed_bytes = result->record.space;
    p->progress.needed_inodes = result->record.inodes;
    memcpy(p->progress.digest, result->digest, sizeof result->digest);
    (void)snprintf(p->progress.version, sizeof p->progress.version, "%s", result->version);
    dc_job_export_progress(p->agent->table, p->job, &p->progress);
    return dc_job_set_content(p->agent->table, p->job, &result->content, err);
}

static int check_format(const char *format, enum dc_export_format parsed, bool image,
                        struct dc_err *err)
{
    if (parsed == DC_EXPORT_FORMATS)
        return dc_fail(err, DC_BAD_INPUT, 0, "format %.20s: expected raw, qcow2, gzip or zstd",
                       format);
    if (image && parsed != DC_EXPORT_RAW && parsed != DC_EXPORT_QCOW2)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "format %s: a container image has a raw or qcow2 disk", format);
    return 0;
}

static Decant__V1alpha1__ContentOperation choose_opening(
    const Decant__V1alpha1__StartExportRequest *export, const struct dc_push_spec *spec)
{
    if (export->action_case == DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_LIVE_CHAIN)
        return DECANT__V1ALPHA1__CONTENT_OPERATION__CONTENT_OPEN_LIVE;
    return spec->content == DC_PUSH_IMAGE
               ? DECANT__V1ALPHA1__CONTENT_OPERATION__CONTENT_OPEN_IMAGE
               : DECANT__V1ALPHA1__CONTENT_OPERATION__CONTENT_OPEN;
}

static void take_capture(const Decant__V1alpha1__VolumeCapture *from, struct dc_push_spec *ret)
{
    const Decant__V1alpha1__ChangedBlocks *changes = from->changes;

    ret->capture = (struct dc_capture){.time = DC_MAX(from->time, (int64_t)0),
                                       .source = dc_capture_hash_id(from->source_id),
                                       .snapshot = dc_capture_hash_id(from->snapshot_id)};
    if (changes)
        ret->changes = (struct dc_changed_units){
            .base_snapshot = dc_capture_hash_id(changes->base_snapshot_id),
            .capacity = changes->capacity_bytes,
            .unit_bytes = changes->unit_bytes,
            .bitmap = changes->bitmap.data,
            .len = changes->bitmap.len};
}

static enum dc_read_back_mode choose_read_back(
    const Decant__V1alpha1__StartExportRequest *export)
{
    if (dc_request_get_chain(export))
        return DC_READ_BACK_SAMPLE;
    return export->push->read_back ? DC_READ_BACK_ALL : DC_READ_BACK_NOTHING;
}

static int run_push(struct push_run *p, const struct dc_request *req, struct dc_err *err)
{
    const Decant__V1alpha1__StartExportRequest *export = req->export;
    const Decant__V1alpha1__ChainExport *chain = dc_request_get_chain(export);
    const char *asked = chain ? chain->format : export->push->format;
    const char *since = chain ? chain->changes_since : "";
    bool image = dc_source_has_trait(&req->destination, DC_TRAIT_LAYERS), tree;
    const char *format = asked[0] ? asked : image ? "qcow2" : "zstd";
    struct dc_push_spec spec = {.loop = p->loop,
                                .path = p->job->record.source_volume.paths.target,
                                .format = dc_export_format_parse(format, &tree),
                                .content = DC_PUSH_ANY,
                                .refuses_ambiguous_disk =
                                    !chain && export->push->refuses_ambiguous_disk,
                                .changes_since = since[0] ? since : NULL,
                                .memory_bytes = DC_PUSH_BUFFER_BYTES,
                                .to = req->destination,
                                .read_back = choose_read_back(export),
                                .max_tries = MAX_TRIES,
                                .stopped = is_stopped,
                                .abandoned = is_abandoned,
                                .check = check_source_volume,
                                .get_rate_limit = get_rate_limit,
                                .progress = on_progress,
                                .arg = p};
    struct dc_push_result result;

    if (check_format(format, spec.format, image, err) != 0)
        return -1;
    if (chain && chain->capture)
        take_capture(chain->capture, &spec);
    spec.disk_name = spec.format == DC_EXPORT_RAW ? "disk.img" : "disk.qcow2";
    /* These formats can hold a disk, but not a directory tree. */
    if (image || spec.format == DC_EXPORT_QCOW2)
        spec.content = DC_PUSH_IMAGE;
    if (export->remote &&
        dc_remote_volume_open(p->agent, p->job, export->remote, choose_opening(export, &spec),
                              &p->remote, err) != 0)
        return -1;
    if (spec.content == DC_PUSH_IMAGE && !chain && export->push->requires_all_files &&
        require_sole_image(p, spec.path, err) != 0)
        return -1;
    if (!chain && export->push->needs_confirmation)
        spec.check = check_after_confirmation;
    if (!image)
        spec.lock =
            dc_export_lock_of((chain ? chain->destination : export->push->destination)->bucket);
    p->bandwidth.tenant = p->job->tenant;
    spec.connections = dc_bandwidth_join_push(&p->agent->bandwidth, &p->bandwidth);
    const int rc = p->remote ? push_remote_volume(p, spec, &result, err)
                             : dc_push(&p->agent->sandboxing, &spec, &result, err);
    dc_bandwidth_leave(&p->agent->bandwidth, &p->bandwidth);
    return rc == 0 ? report_result(p, &result, since, err) : -1;
}

int dc_export_push(struct dc_agent *agent, struct dc_job *job, const struct dc_request *req,
                   const struct dc_source_volume *volume, struct dc_err *err)
{
    struct push_run p = {.agent = agent, .job = job, .source_volume = volume};

    dc_job_set_phase(agent->table, job, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    if (dc_loop_new(&p.loop, err) != 0)
        return -1;
    const int rc = run_push(&p, req, err);
    dc_remote_volume_close_at(&p.remote);
    dc_loop_free(p.loop);
    return rc;
}

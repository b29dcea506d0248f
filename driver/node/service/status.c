// SPDX-License-Identifier: Apache-2.0
/*
 * node/service/status.c - converts a job to a FillStatus or ExportStatus message.
 *
 * Each message is assembled from borrowed parts and then deep-copied to the heap.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "node/fill/disk_file_backup.h"
#include "node/service/service.h"
#include "rpc/fill_error.h"
#include "rpc/msg.h"

#define FILL(name)   DECANT__V1ALPHA1__FILL_PHASE__##name
#define EXPORT(name) DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_##name

/* Backing storage for a message under construction. */
struct message_storage {
    struct dc_agent *agent;
    const struct dc_job *job;
    struct dc_job_status now;
    struct dc_volume_content content;
    Decant__V1alpha1__VolumeContent content_message;
    Decant__V1alpha1__ExportQueue queue;
    Decant__V1alpha1__ReadSummary read_summary;
    Decant__V1alpha1__DiskFile disk_file;
    Decant__V1alpha1__FileStat file, directory;
    /* Freed by free_parts(). */
    Decant__V1alpha1__FillError *error;
    Decant__V1alpha1__UploadState *upload;
    char *checkpoint;
};

static char *borrow_text(const char *text)
{
    return (char *)(uintptr_t)text; /* protobuf-c lacks const, but only reads the string. */
}

/* File names can contain any byte, but protobuf strings must be UTF-8. */
static void keep_ascii(char *text)
{
    for (char *at = text; *at; at++)
        if ((unsigned char)*at > 0x7f)
            *at = '?';
}

static void free_parts(struct message_storage *p)
{
    if (p->error)
        decant__v1alpha1__fill_error__free_unpacked(p->error, NULL);
    if (p->upload)
        decant__v1alpha1__upload_state__free_unpacked(p->upload, NULL);
    free(p->checkpoint);
}

/* Copies the job's status into `p`. Returns false if out of memory. */
static bool read_job(struct message_storage *p)
{
    struct dc_err ignored = {0}; /* The only possible error is DC_NO_MEMORY. */

    dc_job_get_status(p->agent->table, p->job, &p->now);
    if (p->now.phase != FILL(FAILED))
        return true;
    p->error = dc_fill_error_new(&p->now.err);
    if (p->error)
        p->error->volume_missing =
            p->now.err.sys == ENOMEDIUM && p->job->refused_by == p->job->record.driver;
    return p->error && dc_msg_text(&p->error->refused_by, p->job->refused_by, &ignored) == 0;
}

/* --- Volume metadata --- */

/*
 * Returns the VolumeContent message, or NULL if there is nothing to report. `note` describes
 * what the fill omitted.
 */
static Decant__V1alpha1__VolumeContent *describe_content(struct message_storage *p,
                                                         const char *note)
{
    struct dc_volume_content *content = &p->content;

    dc_job_get_content(p->agent->table, p->job, content);
    if (!content->known && !note[0])
        return NULL;
    if (!content->known)
        (void)snprintf(content->left_out, sizeof content->left_out, "%s", note);
    keep_ascii(content->left_out);
    decant__v1alpha1__volume_content__init(&p->content_message);
    p->content_message.left_out = content->left_out;
    if (content->has_disk_file) {
        decant__v1alpha1__disk_file__init(&p->disk_file);
        p->disk_file.file = dc_describe_file_stat(&content->file, &p->file);
        p->disk_file.directory = dc_describe_file_stat(&content->directory, &p->directory);
        p->content_message.disk_file = &p->disk_file;
    }
    return &p->content_message;
}

/* --- Export status --- */

static Decant__V1alpha1__ReadSummary *describe_read_summary(struct dc_read_summary *s,
                                                            Decant__V1alpha1__ReadSummary *ret)
{
    keep_ascii(s->full_read_reason);
    decant__v1alpha1__read_summary__init(ret);
    ret->files_read = s->files_read;
    ret->files_changed = s->files_changed;
    ret->files_recent = s->files_recent;
    ret->files_skipped = s->files_skipped;
    ret->bytes_skipped = s->bytes_skipped;
    ret->full_read_reason = s->full_read_reason;
    ret->found_hidden_change = s->found_hidden_change;
    return ret;
}

static void describe_export(struct message_storage *p, Decant__V1alpha1__ExportStatus *ret)
{
    static const Decant__V1alpha1__ExportPhase phases[] = {
        [FILL(ATTACHING)] = EXPORT(ATTACHING), [FILL(WRITING)] = EXPORT(PUSHING),
        [FILL(FLUSHING)] = EXPORT(VERIFYING),  [FILL(RELEASING)] = EXPORT(DETACHING),
        [FILL(SUCCEEDED)] = EXPORT(SUCCEEDED), [FILL(FAILED)] = EXPORT(FAILED),
    };
    struct dc_export_progress *now = &p->now.export;
    const bool serves = p->now.phase == FILL(WRITING) && now->token_digest[0];

    dc_table_describe_push_wait(p->agent->table, p->job, now);
    decant__v1alpha1__export_status__init(ret);
    ret->export_id = borrow_text(p->job->record.fill_id);
    ret->generation = p->job->record.generation;
    ret->phase = serves ? EXPORT(SERVING) : phases[p->now.phase];
    ret->error = p->error;
    ret->size = now->size;
    ret->needed_bytes = now->needed_bytes;
    ret->needed_inodes = now->needed_inodes;
    ret->listed_files = p->now.listed_files;
    if (now->has_read_summary)
        ret->read_summary = describe_read_summary(&now->read_summary, &p->read_summary);
    ret->read_bytes = now->read;
    ret->stored_bytes = now->stored;
    ret->resumed_bytes = now->resumed;
    ret->verified_bytes = now->verified;
    ret->retries = now->retries;
    ret->awaits_confirmation = p->now.unconfirmed_read_ns > 0;
    ret->unconfirmed_read = p->now.unconfirmed_read_ns;
    if (!dc_phase_ended(p->now.phase))
        ret->waits_for = now->waits;
    if (now->queue.is_queued) {
        decant__v1alpha1__export_queue__init(&p->queue);
        p->queue.lacks_memory = now->queue.lacks_memory;
        p->queue.idle_seconds = now->queue.idle_s;
        ret->queue = &p->queue;
    }
    if (!serves && ret->phase != EXPORT(SUCCEEDED))
        return;
    ret->tree = now->tree;
    ret->content = describe_content(p, "");
    ret->digest = now->digest;
    ret->token_digest = now->token_digest;
    ret->version = now->version;
}

Decant__V1alpha1__ExportStatus *dc_export_status_new(struct dc_agent *agent,
                                                     const struct dc_job *job)
{
    DC_AUTO(free_parts) struct message_storage p = {.agent = agent, .job = job};
    Decant__V1alpha1__ExportStatus status;

    if (!read_job(&p))
        return NULL;
    describe_export(&p, &status);
    return dc_msg_copy(&status.base);
}

/* --- Fill status --- */

/* Returns true at most once per DC_CHECKPOINT_LARGE_MS, to rate-limit large checkpoints. */
static bool is_large_checkpoint_due(struct dc_agent *agent)
{
    uint64_t last = atomic_load(&agent->checkpoint_ns), now = dc_clock_ns();

    return (last == 0 || now - last >= DC_CHECKPOINT_LARGE_MS * DC_NS_PER_MS) &&
           atomic_compare_exchange_strong(&agent->checkpoint_ns, &last, now);
}

char *dc_checkpoint_report(struct dc_agent *agent, const struct dc_job *job)
{
    const char *id = job->record.fill_id;
    dc_autofree char *text = job->upload ? dc_upload_checkpoint(agent, job)
                                         : dc_checkpoint_read(agent->state_dir, id, false);

    if (text && strlen(text) > DC_CHECKPOINT_SMALL && !is_large_checkpoint_due(agent))
        return NULL;
    return dc_steal(text);
}

/* Adds the fields that an export lacks. Returns false if out of memory. */
static bool describe_fill(struct message_storage *p, Decant__V1alpha1__FillStatus *ret)
{
    struct dc_fill_progress *now = &p->now.progress;
    const struct dc_job *job = p->job;
    struct dc_err ignored = {0}; /* The only possible error is DC_NO_MEMORY. */
    char note[DC_LEFT_OUT_SIZE];

    ret->total_bytes = now->total;
    ret->image_bytes = now->image;
    ret->pulled_bytes = now->pulled;
    ret->durable_bytes = now->durable;
    ret->verified_bytes = now->verified;
    ret->listed_files = p->now.listed_files;
    ret->total_files = now->files;
    ret->written_files = now->files_done;
    ret->unverified_files = now->files_unverified;
    ret->zero_bytes = DC_MIN(now->zero, now->durable);
    ret->resumed_bytes = now->resumed;
    ret->retries = now->retries;
    ret->shared_with = now->shared_with;
    ret->format = now->format;
    if (ret->phase == FILL(SUCCEEDED)) {
        ret->digest = now->digest;
        ret->content_sum = now->content_sum;
        if (job->labels)
            ret->labels = job->labels;
        (void)snprintf(note, sizeof note, "%s%s%s", now->differences,
                       now->differences[0] && now->note[0] ? "; " : "", now->note);
        ret->content = describe_content(p, note);
        return true;
    }
    if (dc_upload_status(p->agent, job->record.fill_id, &p->upload, &ignored) != 0)
        return false;
    ret->upload = p->upload;
    if (ret->phase == FILL(FAILED)) {
        /*
         * Tell the controller to drop its checkpoint if the upload restarted. See
         * dc_upload_checkpoint().
         */
        bool unused = p->upload && p->upload->volume == DECANT__V1ALPHA1__VOLUME_USE__UNUSED;

        ret->starts_over = p->agent->local_volume && job->upload &&
                           (unused || p->now.err.kind == DC_RESTARTED);
        return true;
    }
    ret->download_waits = now->waits;
    /* Both enums have the same values. */
    ret->waits_for = (Decant__V1alpha1__FillWait)now->waits_for;
    p->checkpoint = p->agent->local_volume ? dc_checkpoint_report(p->agent, job) : NULL;
    if (p->checkpoint)
        ret->checkpoint = p->checkpoint;
    return true;
}

Decant__V1alpha1__FillStatus *dc_fill_status_new(struct dc_agent *agent,
                                                 const struct dc_job *job)
{
    DC_AUTO(free_parts) struct message_storage p = {.agent = agent, .job = job};
    Decant__V1alpha1__FillStatus status = DECANT__V1ALPHA1__FILL_STATUS__INIT;

    if (!read_job(&p))
        return NULL;
    status.fill_id = borrow_text(job->record.fill_id);
    status.generation = job->record.generation;
    status.phase = p.now.phase;
    status.error = p.error;
    status.waiting = p.now.waiting;
    status.awaits_confirmation = p.now.unconfirmed_read_ns > 0;
    status.change = p.now.change;
    status.elapsed_ms = (uint32_t)DC_MIN(p.now.elapsed_ms, UINT32_MAX);
    if (job->kind != DC_JOB_EXPORT && !describe_fill(&p, &status))
        return NULL;
    return dc_msg_copy(&status.base);
}

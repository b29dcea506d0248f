// SPDX-License-Identifier: Apache-2.0
/*
 * node/state/restart_records.c - saves and restores job outcomes across restarts, and removes
 * leftover spill files.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/err.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/system/node_disk.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "node/agent.h"

#define SPILL "spill"

/* --- Fills --- */

static struct dc_fill_log_entry make_log_entry(const char *fill_id)
{
    struct dc_fill_log_entry e = {0};

    (void)snprintf(e.fill_id, sizeof e.fill_id, "%s", fill_id);
    return e;
}

int dc_record_started(struct dc_agent *agent, const struct dc_job *job, struct dc_err *err)
{
    const struct dc_journal_record *rec = &job->record;
    struct dc_fill_log_entry e = make_log_entry(rec->fill_id);

    e.seen = rec->generation;
    memcpy(e.claim, rec->claim, sizeof e.claim);
    memcpy(e.driver, rec->driver, sizeof e.driver);
    memcpy(e.volume_id, rec->volume_id, sizeof e.volume_id);
    return dc_fill_log_add(agent->fill_log, &e, err);
}

int dc_record_cancelled(struct dc_agent *agent, const char *fill_id, int64_t generation,
                        struct dc_err *err)
{
    struct dc_fill_log_entry e = make_log_entry(fill_id);

    e.cancelled = DC_MAX(generation, (int64_t)0);
    return dc_fill_log_add(agent->fill_log, &e, err);
}

int dc_record_released(struct dc_agent *agent, const char *fill_id, int64_t generation,
                       struct dc_err *err)
{
    struct dc_fill_log_entry e = make_log_entry(fill_id);

    e.closed = generation;
    return dc_fill_log_add(agent->fill_log, &e, err);
}

static void record_content(struct dc_agent *agent, const struct dc_job *job,
                           struct dc_fill_log_outcome *o)
{
    const int room = sizeof o->message - sizeof "...";
    struct dc_volume_content content;

    dc_job_get_content(agent->table, job, &content);
    o->content = content.known;
    dc_disk_file_text(&content, o->disk_file);
    (void)snprintf(o->message, sizeof o->message, "%.*s%s", room, content.left_out,
                   strlen(content.left_out) > (size_t)room ? "..." : "");
}

static bool restore_content(struct dc_agent *agent, struct dc_job *job,
                            const struct dc_fill_log_outcome *o)
{
    struct dc_volume_content content = {.known = true};
    struct dc_err ignored = {0}; /* The only possible error is DC_NO_MEMORY. */

    dc_disk_file_parse(o->disk_file, &content);
    (void)snprintf(content.left_out, sizeof content.left_out, "%s", o->message);
    return dc_job_set_content(agent->table, job, &content, &ignored) == 0;
}

/*
 * Exports store their counters in the fields of a fill. An `image` of 0 denotes a directory
 * tree.
 */
static void record_progress(const struct dc_job *job, const struct dc_job_status *v,
                            struct dc_fill_log_outcome *o)
{
    if (job->kind == DC_JOB_EXPORT) {
        o->total = v->export.size;
        o->image = v->export.tree ? 0 : v->export.size;
        o->pulled = v->export.read;
        o->durable = v->export.stored;
        o->resumed = v->export.resumed;
        return;
    }
    o->total = v->progress.total;
    o->image = v->progress.image;
    o->pulled = v->progress.pulled;
    o->durable = v->progress.durable;
    o->zero = v->progress.zero;
    o->resumed = v->progress.resumed;
}

static void restore_progress(const struct dc_job *job, const struct dc_fill_log_outcome *o,
                             struct dc_job_status *v)
{
    if (job->kind == DC_JOB_EXPORT) {
        v->export = (struct dc_export_progress){.size = o->total,
                                                .tree = !o->reason[0] && o->image == 0,
                                                .read = o->pulled,
                                                .stored = o->durable,
                                                .resumed = o->resumed};
        memcpy(v->export.digest, o->digest, sizeof v->export.digest);
        return;
    }
    v->progress = (struct dc_fill_progress){.state = DC_FILL_ENDED,
                                            .total = o->total,
                                            .image = o->image,
                                            .pulled = o->pulled,
                                            .durable = o->durable,
                                            .zero = o->zero,
                                            .resumed = o->resumed};
    memcpy(v->progress.digest, o->digest, sizeof v->progress.digest);
    memcpy(v->progress.content_sum, o->content_sum, sizeof v->progress.content_sum);
}

int dc_record_ended(struct dc_agent *agent, struct dc_job *job, const struct dc_err *how,
                    struct dc_err *err)
{
    struct dc_fill_log_entry e = make_log_entry(job->record.fill_id);
    struct dc_fill_log_outcome *o = &e.outcome;
    struct dc_job_status v;

    dc_job_get_status(agent->table, job, &v);
    e.ended = job->record.generation;
    if (how->kind != DC_OK) {
        const struct dc_err_record error = dc_err_to_record(how);

        (void)snprintf(o->reason, sizeof o->reason, "%s", error.reason);
        (void)snprintf(o->message, sizeof o->message, "%s", error.message);
        (void)snprintf(o->remedy, sizeof o->remedy, "%s", error.remedy);
        o->http_status = (uint64_t)error.http_status;
        o->checksum_differs = error.checksum_differs;
        o->passes = error.temporary;
    } else {
        memcpy(o->digest, job->kind == DC_JOB_EXPORT ? v.export.digest : v.progress.digest,
               sizeof o->digest);
        memcpy(o->content_sum, v.progress.content_sum, sizeof o->content_sum);
        record_content(agent, job, o);
    }
    record_progress(job, &v, o);
    return dc_fill_log_add(agent->fill_log, &e, err);
}

static struct dc_job_status restore_status(const struct dc_job *job,
                                           const struct dc_fill_log_outcome *o)
{
    struct dc_job_status v = {.phase = o->reason[0] ? DECANT__V1ALPHA1__FILL_PHASE__FAILED
                                                    : DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED};
    const struct dc_err_record error = {.reason = o->reason,
                                        .message = o->message,
                                        .remedy = o->remedy,
                                        .http_status = (int)DC_MIN(o->http_status, INT_MAX),
                                        .checksum_differs = o->checksum_differs,
                                        .temporary = o->passes};

    restore_progress(job, o, &v);
    if (o->reason[0])
        dc_err_from_record(&error, &v.err);
    return v;
}

static void restore_fill(void *arg, const struct dc_fill_log_entry *e)
{
    struct dc_journal_record rec = {.generation = e->seen};
    struct dc_agent *agent = arg;

    dc_table_restore_fence(agent->table, e->fill_id, e->seen, DC_MAX(e->cancelled, e->closed));
    if (!dc_fill_log_is_open(e))
        return;
    memcpy(rec.fill_id, e->fill_id, sizeof rec.fill_id);
    memcpy(rec.claim, e->claim, sizeof rec.claim);
    memcpy(rec.driver, e->driver, sizeof rec.driver);
    memcpy(rec.volume_id, e->volume_id, sizeof rec.volume_id);
    struct dc_job *job = dc_job_new(&rec);
    if (!job) {
        dc_log(DC_LOG_ERROR, "node",
               "out of memory while reporting a fill from before the restart",
               {"fill", rec.fill_id}, {"claim", rec.claim});
        return;
    }
    /*
     * Restore clone sources as exports too. They always end with an error, which both kinds
     * report in the same way.
     */
    if (strcmp(rec.driver, DC_NO_TARGET_DRIVER) == 0)
        job->kind = DC_JOB_EXPORT;
    bool ended = e->ended == e->seen &&
                 (!e->outcome.content || restore_content(agent, job, &e->outcome));
    struct dc_job_status status = restore_status(job, &e->outcome);
    dc_table_restore(agent->table, job, ended ? &status : NULL);
    dc_job_unref(agent->table, job);
}

int dc_restore_jobs(struct dc_agent *agent, struct dc_err *err)
{
    return dc_fill_log_open(agent->state_dir, restore_fill, agent, &agent->fill_log, err);
}

/* --- Spill files --- */

static int remove_spill_file(void *arg, const char *name, struct dc_err *err)
{
    const int *dir = arg;

    return unlinkat(*dir, name, 0) == 0 || errno == ENOENT
               ? 0
               : dc_fail(err, DC_DEVICE, errno, "remove %s/%s", SPILL, name);
}

int dc_clear_spill_dir(struct dc_agent *agent, struct dc_err *err)
{
    agent->spill_dir = dc_asprintf("%s/%s", agent->state_dir, SPILL);
    if (!agent->spill_dir)
        return dc_fail(err, DC_NO_MEMORY, 0, "path of %s", SPILL);
    agent->sandboxing.spill_dir = agent->spill_dir;
    if (mkdir(agent->spill_dir, 0700) != 0 && errno != EEXIST)
        return dc_fail(err, dc_file_error_kind(errno), errno, "make %s", agent->spill_dir);
    dc_autoclose int dir =
        open(agent->spill_dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (dir < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s", agent->spill_dir);
    /* A worker pod's files count as its ephemeral storage. */
    if (!dc_agent_is_worker(agent))
        dc_node_disk_mark_directory(dir);
    return dc_dir_each(dir, remove_spill_file, &dir, err);
}

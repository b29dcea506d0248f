// SPDX-License-Identifier: Apache-2.0
/* node/restart_records.c - what an agent leaves to the next one: fills without an answer, and no litter. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/files.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "node/agent.h"

#define SPILL "spill"

/* --- Fills --- */

static struct dc_ledger_entry entry_of(const char *fill_id)
{
    struct dc_ledger_entry e = {0};

    (void)snprintf(e.fill_id, sizeof e.fill_id, "%s", fill_id);
    return e;
}

int dc_left_started(struct dc_agent *agent, const struct dc_job *job, struct dc_err *err)
{
    const struct dc_journal_record *rec = &job->record;
    struct dc_ledger_entry e = entry_of(rec->fill_id);

    e.seen = rec->generation;
    memcpy(e.claim, rec->claim, sizeof e.claim);
    memcpy(e.driver, rec->driver, sizeof e.driver);
    memcpy(e.volume_id, rec->volume_id, sizeof e.volume_id);
    return dc_ledger_add(agent->ledger, &e, err);
}

int dc_left_cancelled(struct dc_agent *agent, const char *fill_id, int64_t generation,
                      struct dc_err *err)
{
    struct dc_ledger_entry e = entry_of(fill_id);

    e.cancelled = DC_MAX(generation, (int64_t)0);
    return dc_ledger_add(agent->ledger, &e, err);
}

int dc_left_released(struct dc_agent *agent, const char *fill_id, int64_t generation,
                     struct dc_err *err)
{
    struct dc_ledger_entry e = entry_of(fill_id);

    e.closed = generation;
    return dc_ledger_add(agent->ledger, &e, err);
}

static void record_content(struct dc_agent *agent, const struct dc_job *job,
                           struct dc_ledger_outcome *o)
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
                            const struct dc_ledger_outcome *o)
{
    struct dc_volume_content content = {.known = true};
    struct dc_err ignored = {0}; /* no memory: the only way to fail */

    dc_disk_file_parse(o->disk_file, &content);
    (void)snprintf(content.left_out, sizeof content.left_out, "%s", o->message);
    return dc_job_set_content(agent->table, job, &content, &ignored) == 0;
}

int dc_left_ended(struct dc_agent *agent, struct dc_job *job, const struct dc_err *how,
                  struct dc_err *err)
{
    struct dc_ledger_entry e = entry_of(job->record.fill_id);
    struct dc_ledger_outcome *o = &e.outcome;
    struct dc_job_view v;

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
        memcpy(o->digest, v.progress.digest, sizeof o->digest);
        record_content(agent, job, o);
    }
    o->total = v.progress.total;
    o->image = v.progress.image;
    o->pulled = v.progress.pulled;
    o->durable = v.progress.durable;
    o->zero = v.progress.zero;
    o->resumed = v.progress.resumed;
    return dc_ledger_add(agent->ledger, &e, err);
}

static struct dc_job_view view_of(const struct dc_ledger_outcome *o)
{
    struct dc_job_view v = {.phase = o->reason[0] ? DECANT__V1ALPHA1__FILL_PHASE__FAILED
                                                  : DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED,
                            .progress = {.state = DC_FILL_ENDED,
                                         .total = o->total,
                                         .image = o->image,
                                         .pulled = o->pulled,
                                         .durable = o->durable,
                                         .zero = o->zero,
                                         .resumed = o->resumed}};
    const struct dc_err_record error = {.reason = o->reason,
                                        .message = o->message,
                                        .remedy = o->remedy,
                                        .http_status = (int)DC_MIN(o->http_status, INT_MAX),
                                        .checksum_differs = o->checksum_differs,
                                        .temporary = o->passes};

    memcpy(v.progress.digest, o->digest, sizeof v.progress.digest);
    if (o->reason[0])
        dc_err_from_record(&error, &v.err);
    return v;
}

static void restore_fill(void *arg, const struct dc_ledger_entry *e)
{
    struct dc_journal_record rec = {.generation = e->seen};
    struct dc_agent *agent = arg;

    dc_table_remember(agent->table, e->fill_id, e->seen, DC_MAX(e->cancelled, e->closed));
    if (!dc_ledger_is_open(e))
        return;
    memcpy(rec.fill_id, e->fill_id, sizeof rec.fill_id);
    memcpy(rec.claim, e->claim, sizeof rec.claim);
    memcpy(rec.driver, e->driver, sizeof rec.driver);
    memcpy(rec.volume_id, e->volume_id, sizeof rec.volume_id);
    struct dc_job *job = dc_job_new(&rec);
    if (!job) {
        dc_log(DC_LOG_ERROR, "node", "no memory to tell of a fill of before the restart",
               {"fill", rec.fill_id}, {"claim", rec.claim});
        return;
    }
    bool ended = e->ended == e->seen &&
                 (!e->outcome.content || restore_content(agent, job, &e->outcome));
    struct dc_job_view view = view_of(&e->outcome);
    dc_table_restore(agent->table, job, ended ? &view : NULL);
    dc_job_unref(agent->table, job);
}

int dc_left_load(struct dc_agent *agent, struct dc_err *err)
{
    return dc_ledger_open(agent->state_dir, restore_fill, agent, &agent->ledger, err);
}

/* --- What fills put aside --- */

static int erase_one(void *arg, const char *name, struct dc_err *err)
{
    const int *dir = arg;

    return unlinkat(*dir, name, 0) == 0 || errno == ENOENT
               ? 0
               : dc_fail(err, DC_DEVICE, errno, "remove %s/%s", SPILL, name);
}

int dc_left_spill(struct dc_agent *agent, struct dc_err *err)
{
    agent->spill_dir = dc_asprintf("%s/%s", agent->state_dir, SPILL);
    if (!agent->spill_dir)
        return dc_fail(err, DC_NO_MEMORY, 0, "path of %s", SPILL);
    if (mkdir(agent->spill_dir, 0700) != 0 && errno != EEXIST)
        return dc_fail(err, dc_file_kind(errno), errno, "make %s", agent->spill_dir);
    dc_autoclose int dir =
        open(agent->spill_dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (dir < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s", agent->spill_dir);
    return dc_dir_each(dir, erase_one, &dir, err);
}

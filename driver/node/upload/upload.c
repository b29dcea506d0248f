// SPDX-License-Identifier: Apache-2.0
/* node/upload/upload.c - the state of uploads, and its handling on the job's thread. */
#include "node/upload/upload.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/crypto/digest.h"
#include "base/error_advice.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/text/buf.h"
#include "base/text/hex.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "node/state/journal.h"
#include "node/upload/upload_priv.h"
#include "rpc/fill_error.h"

/* An upload loses its run slot after its client has been idle for this long. */
#define IDLE_TIMEOUT_NS (15 * DC_NS_PER_S)
#define BUFFER_BYTES    (1u << 20)
#define RESUME_FILE_MAX (4 * DC_FED_SOURCE_HEAD_BYTES)

void dc_uploads_init(struct dc_uploads *all)
{
    *all = (struct dc_uploads){0};
    dc_monitor_init(&all->monitor);
}

static void unref_upload(struct dc_upload *u)
{
    if (--u->refs == 0)
        free(u);
}

void dc_uploads_done(struct dc_uploads *all)
{
    while (all->first) {
        struct dc_upload *u = all->first;

        all->first = u->next;
        u->refs -= u->awaits_next_job; /* No job exists to drop the second reference. */
        unref_upload(u);
    }
    dc_monitor_done(&all->monitor);
}

/* --- The list of uploads, protected by its monitor --- */

static void drop_upload(struct dc_uploads *all, struct dc_upload *u)
{
    struct dc_upload **at = &all->first;

    while (*at != u)
        at = &(*at)->next;
    *at = u->next;
    u->gone = true;
    all->n_done -= u->done;
    unref_upload(u);
}

/* Drops the oldest completed upload. The list is newest first. */
static void drop_oldest_done(struct dc_uploads *all)
{
    struct dc_upload *oldest = NULL;

    for (struct dc_upload *u = all->first; u; u = u->next)
        if (u->done)
            oldest = u;
    if (oldest)
        drop_upload(all, oldest);
}

static bool upload_matches(const struct dc_upload *u, const char *name, const char *fill_id)
{
    return strcmp(u->name, name) == 0 && (!fill_id[0] || strcmp(u->fill_id, fill_id) == 0);
}

struct dc_upload *dc_upload_get(struct dc_uploads *all, const char *name, const char *fill_id)
{
    struct dc_upload *found = NULL;

    dc_monitor_lock(&all->monitor);
    for (struct dc_upload *u = all->first; u; u = u->next)
        if (upload_matches(u, name, fill_id) && (!found || (found->done && !u->done)))
            found = u;
    if (found)
        found->refs++;
    dc_monitor_unlock(&all->monitor);
    return found;
}

void dc_upload_unref(struct dc_uploads *all, struct dc_upload *u)
{
    dc_monitor_lock(&all->monitor);
    unref_upload(u);
    dc_monitor_unlock(&all->monitor);
}

/* --- The resume file: the upload's size and first bytes, as "TOTAL HEX" --- */

static void format_resume_file_name(const struct dc_upload *u, char ret[DC_FILL_ID_MAX + 16])
{
    (void)snprintf(ret, DC_FILL_ID_MAX + 16, "%s" DC_UPLOAD_SUFFIX, u->fill_id);
}

static int open_state_dir(const struct dc_upload *u, struct dc_err *err)
{
    int fd = open(u->agent->state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    return fd >= 0 ? fd : dc_fail(err, DC_DEVICE, errno, "open %s", u->agent->state_dir);
}

static char *format_resume_file(struct dc_fed_source *in)
{
    dc_autobuf struct dc_buf text = DC_BUF(RESUME_FILE_MAX);
    uint8_t head[DC_FED_SOURCE_HEAD_BYTES];
    char hex[2 * sizeof head + 1];
    struct dc_fed_source_state s;
    size_t n = dc_fed_source_copy_head(in, head, sizeof head);

    dc_fed_source_get_state(in, &s);
    if (n == 0 || s.total == 0)
        return NULL; /* Resuming needs both the first bytes and the total size. */
    dc_buf_addf(&text, "%llu %s", (unsigned long long)s.total, dc_hex_encode(head, n, hex));
    return dc_buf_steal(&text);
}

void dc_upload_save_resume_file(struct dc_upload *u, struct dc_fed_source *in)
{
    const struct dc_field fields[] = {{"fill", u->fill_id}, {NULL, NULL}};
    dc_autofree char *text = format_resume_file(in);
    char name[DC_FILL_ID_MAX + 16];
    struct dc_err err = {0};

    if (!text)
        return;
    format_resume_file_name(u, name);
    dc_autoclose int dir = open_state_dir(u, &err);
    if (dir < 0 || dc_file_write(dir, name, text, &err) != 0)
        dc_log_err(DC_LOG_WARN, "node",
                   "cannot save the upload's progress, so it would start over after a restart",
                   &err, fields);
    dc_monitor_lock(&u->agent->uploads.monitor);
    u->resume_file_saved = true;
    dc_monitor_unlock(&u->agent->uploads.monitor);
}

static int decode_hex_digit(char c)
{
    return c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

static bool parse_resume_file(const char *text, uint64_t *ret_total, uint8_t *ret_head)
{
    char *hex;

    *ret_total = strtoull(text, &hex, 10);
    if (*hex != ' ' || strlen(hex + 1) != (size_t)2 * DC_FED_SOURCE_HEAD_BYTES)
        return false;
    hex++;
    for (size_t i = 0; i < DC_FED_SOURCE_HEAD_BYTES; i++) {
        int high = decode_hex_digit(hex[2 * i]), low = decode_hex_digit(hex[2 * i + 1]);

        if (high < 0 || low < 0)
            return false;
        ret_head[i] = (uint8_t)(high << 4 | low);
    }
    return *ret_total >= DC_FED_SOURCE_HEAD_BYTES;
}

/*
 * Loads the saved size and first bytes. Returns the length of `ret_head`, or 0 if the file is
 * missing or invalid.
 */
static size_t load_resume_file(const struct dc_upload *u, uint64_t *ret_total,
                               uint8_t *ret_head)
{
    char name[DC_FILL_ID_MAX + 16];
    dc_autofree char *text = NULL;
    struct dc_err ignored = {0};

    format_resume_file_name(u, name);
    dc_autoclose int dir = open_state_dir(u, &ignored);
    if (dir < 0 || dc_file_read(dir, name, RESUME_FILE_MAX, &text, &ignored) != 0 || !text ||
        !parse_resume_file(text, ret_total, ret_head)) {
        *ret_total = 0;
        return 0;
    }
    return DC_FED_SOURCE_HEAD_BYTES;
}

/* --- Called on the job's thread --- */

/* The caller holds `all->monitor`. */
static struct dc_upload *find_job(const struct dc_uploads *all, const struct dc_job *job)
{
    struct dc_upload *u = all->first;

    while (u && u->job != job)
        u = u->next;
    return u;
}

static struct dc_upload *upload_new(struct dc_agent *agent, struct dc_job *job,
                                    const Decant__V1alpha1__StartFillRequest *msg)
{
    struct dc_uploads *all = &agent->uploads;
    struct dc_upload *u = calloc(1, sizeof *u);

    if (!u)
        return NULL;
    u->agent = agent;
    u->job = job;
    u->refs = 2;
    u->content_type = msg->content_type;
    u->checkpoint_reported = agent->local_volume && msg->checkpoint[0];
    (void)snprintf(u->name, sizeof u->name, "%s", msg->source->upload->upload);
    (void)snprintf(u->fill_id, sizeof u->fill_id, "%s", job->record.fill_id);
    (void)snprintf(u->claim, sizeof u->claim, "%s", job->record.claim);
    (void)snprintf(u->checksum, sizeof u->checksum, "%s", msg->checksum);
    dc_monitor_lock(&all->monitor);
    u->next = all->first;
    all->first = u;
    dc_monitor_unlock(&all->monitor);
    return u;
}

bool dc_upload_await(struct dc_agent *agent, struct dc_job *job, struct dc_request *req)
{
    const char *checkpoint = agent->local_volume ? req->msg->checkpoint : "";
    struct dc_uploads *all = &agent->uploads;
    uint8_t head[DC_FED_SOURCE_HEAD_BYTES];
    struct dc_upload *u;
    struct dc_err ignored = {0};
    uint64_t total;

    if (dc_upload_open(agent, job, req->msg, &u, &ignored) != 0)
        return false; /* The job's thread will retry. */
    if (checkpoint[0])
        dc_checkpoint_write(agent->state_dir, u->fill_id, true, checkpoint);
    bool resumes = load_resume_file(u, &total, head) > 0;
    dc_monitor_lock(&all->monitor);
    bool begun = resumes || u->needs_volume || req->msg->upload_begun;
    u->resumes = job->attach_later && resumes;
    u->needs_volume = job->attach_later && u->needs_volume;
    dc_monitor_unlock(&all->monitor);
    return (job->attach_later || !begun) && dc_table_park(agent->table, job, req);
}

void dc_upload_keep_for_next_job(struct dc_agent *agent, const struct dc_job *job)
{
    struct dc_uploads *all = &agent->uploads;

    dc_monitor_lock(&all->monitor);
    struct dc_upload *u = find_job(all, job);
    if (u) {
        u->job = NULL;
        u->awaits_next_job = true;
    }
    dc_monitor_unlock(&all->monitor);
}

/* Finds an upload kept from an earlier job of this fill. The caller holds `all->monitor`. */
static struct dc_upload *find_kept_upload(const struct dc_uploads *all, const char *fill_id)
{
    struct dc_upload *u = all->first;

    while (u && !(u->awaits_next_job && strcmp(u->fill_id, fill_id) == 0))
        u = u->next;
    return u;
}

void dc_upload_drop(struct dc_agent *agent, const char *fill_id)
{
    dc_monitor_lock(&agent->uploads.monitor);
    struct dc_upload *u = find_kept_upload(&agent->uploads, fill_id);
    if (u)
        u->awaits_next_job = false; /* Keeps other threads from closing it too. */
    dc_monitor_unlock(&agent->uploads.monitor);
    if (u)
        dc_upload_close(u, NULL);
}

void dc_upload_forget(struct dc_agent *agent, const struct dc_job *job)
{
    dc_monitor_lock(&agent->uploads.monitor);
    struct dc_upload *u = find_job(&agent->uploads, job);
    dc_monitor_unlock(&agent->uploads.monitor);
    if (u) /* Safe without the lock, because only this job closes its upload. */
        dc_upload_close(u, NULL);
}

int dc_upload_open(struct dc_agent *agent, struct dc_job *job,
                   const Decant__V1alpha1__StartFillRequest *msg, struct dc_upload **ret,
                   struct dc_err *err)
{
    dc_monitor_lock(&agent->uploads.monitor);
    struct dc_upload *u = find_job(&agent->uploads, job);
    if (!u) {
        u = find_kept_upload(&agent->uploads, job->record.fill_id);
        if (u) {
            u->job = job;
            u->checkpoint_reported = agent->local_volume && msg->checkpoint[0];
        }
    }
    if (u)
        u->awaits_next_job = false;
    dc_monitor_unlock(&agent->uploads.monitor);
    if (!u)
        u = upload_new(agent, job, msg);
    if (!u)
        return dc_fail(err, DC_NO_MEMORY, 0, "upload");
    *ret = u;
    return 0;
}

/*
 * Fails with DC_RESTARTED if a new upload begins while the controller may have the previous
 * one's checkpoint. Otherwise the next worker pod could mix data from both uploads.
 */
static int check_no_stale_checkpoint(struct dc_upload *u, bool goes_on, struct dc_err *err)
{
    struct dc_uploads *all = &u->agent->uploads;

    dc_monitor_lock(&all->monitor);
    bool outdated = u->checkpoint_reported && !goes_on;
    if (outdated)
        u->restart = false;
    dc_monitor_unlock(&all->monitor);
    return outdated ? dc_fail(err, DC_RESTARTED, 0, "another upload begins") : 0;
}

int dc_upload_begin_run(struct dc_upload *u, struct dc_fed_source **ret, struct dc_err *err)
{
    struct dc_uploads *all = &u->agent->uploads;
    uint8_t head[DC_FED_SOURCE_HEAD_BYTES];
    char validator[DC_FILL_ID_MAX + 32];
    struct dc_fed_source_start start = {
        .buffer_bytes = BUFFER_BYTES, .head = head, .validator = validator};
    struct dc_fed_source *in;

    (void)snprintf(validator, sizeof validator, "upload %s", u->fill_id);
    start.head_len = load_resume_file(u, &start.total, head);
    if (check_no_stale_checkpoint(u, start.head_len > 0, err) != 0 ||
        dc_fed_source_new(&start, &in, err) != 0)
        return -1;
    dc_monitor_lock(&all->monitor);
    u->fed_source = in;
    u->run++;
    u->open = true;
    u->active = u->restart = u->client_left = u->needs_volume = u->resumes = false;
    u->last_request_ns = dc_clock_ns(); /* The client that woke the job counts as active. */
    u->resume_file_saved = start.head_len > 0;
    dc_monitor_wake_all(&all->monitor);
    dc_monitor_unlock(&all->monitor);
    *ret = in;
    return 0;
}

/*
 * Returns true for errors that the uploaded data can cause. Meaningful only if data has
 * arrived.
 */
static bool is_content_error(const struct dc_err *err)
{
    switch ((int)err->kind) {
    case DC_BAD_INPUT:
    case DC_NO_SPACE:
    case DC_UNSUPPORTED:
    case DC_CORRUPT:
    case DC_CHANGED:
        return true;
    default:
        return false;
    }
}

static void log_restart(const struct dc_upload *u, const struct dc_err *err)
{
    const struct dc_field fields[] = {
        {"fill", u->fill_id}, {"claim", u->claim}, {"upload", u->name}, {NULL, NULL}};

    if (u->client_left)
        dc_log_fields(DC_LOG_INFO, "node", "no data is arriving: waiting for an upload",
                      fields);
    else if (err->kind == DC_CHANGED)
        dc_log_fields(DC_LOG_INFO, "node", "the sender restarted the upload", fields);
    else
        dc_log_err(DC_LOG_WARN, "node", "the upload was rejected: waiting for another one", err,
                   fields);
}

/* Decides what follows an engine run. Requires the uploads lock. */
static enum dc_upload_next decide_next_step(const struct dc_upload *u, const struct dc_err *err)
{
    if (err->kind == DC_OK || dc_job_cancelled(u->agent->table, u->job))
        return DC_UPLOAD_ENDS;
    if (u->restart)
        return u->client_left ? DC_UPLOAD_AWAITS : DC_UPLOAD_AGAIN;
    return u->active && (is_content_error(err) || err->kind == DC_NO_MEMORY) ? DC_UPLOAD_AWAITS
                                                                             : DC_UPLOAD_ENDS;
}

enum dc_upload_next dc_upload_end_run(struct dc_upload *u, struct dc_err *err)
{
    struct dc_uploads *all = &u->agent->uploads;

    dc_monitor_lock(&all->monitor);
    while (u->users > 0)
        (void)dc_monitor_wait_until(&all->monitor, dc_clock_ns() + DC_NS_PER_S);
    struct dc_fed_source *in = u->fed_source;
    u->fed_source = NULL;
    enum dc_upload_next next = decide_next_step(u, err);
    u->resume_file_saved = u->resume_file_saved && next == DC_UPLOAD_ENDS;
    if (next == DC_UPLOAD_AWAITS && !u->client_left) {
        u->problem = *err;
        dc_err_advise(&u->problem, DC_FOR_UPLOAD);
        u->sender[0] = '\0';
        u->run++; /* Tells waiting calls that this run has ended. */
        dc_monitor_wake_all(&all->monitor);
    }
    u->open = next == DC_UPLOAD_AGAIN;
    if (err->kind == DC_OK) {
        struct dc_fed_source_state last;

        dc_fed_source_get_state(in, &last);
        u->total = last.total > 0 ? last.total : last.wanted;
        dc_err_clear(&u->problem);
    }
    dc_monitor_unlock(&all->monitor);
    dc_fed_source_free(in);
    if (next == DC_UPLOAD_ENDS)
        return next;
    log_restart(u, err);
    dc_err_clear(err);
    dc_progress_forget(u->agent->state_dir, u->fill_id);
    return next;
}

bool dc_upload_check_idle(struct dc_upload *u)
{
    struct dc_uploads *all = &u->agent->uploads;
    struct dc_fed_source_state s;
    struct dc_err why = {0};
    bool rests = false;

    dc_monitor_lock(&all->monitor);
    dc_fed_source_get_state(u->fed_source, &s);
    if (u->users == 0 && !u->restart && !s.ended && !s.closed &&
        dc_clock_ns() - u->last_request_ns > IDLE_TIMEOUT_NS) {
        rests = s.wanted > 0;
        /* Done under the lock, so that a client that resumes acquires a new run slot. */
        if (rests) {
            dc_table_release_run_slot(u->agent->table, u->job);
            u->active = false;
        } else {
            dc_fail(&why, DC_CHANGED, 0, "no data is arriving");
            u->restart = u->client_left = true;
            dc_fed_source_fail(u->fed_source, &why);
        }
    }
    dc_monitor_unlock(&all->monitor);
    return rests;
}

void dc_upload_close(struct dc_upload *u, const char *digest)
{
    struct dc_uploads *all = &u->agent->uploads;

    dc_monitor_lock(&all->monitor);
    u->job = NULL;
    if (digest) {
        (void)snprintf(u->digest, sizeof u->digest, "%s", digest);
        u->done = true;
        if (++all->n_done > DC_UPLOADS_DONE_MAX)
            drop_oldest_done(all);
    } else {
        drop_upload(all, u);
    }
    dc_monitor_wake_all(&all->monitor);
    unref_upload(u);
    dc_monitor_unlock(&all->monitor);
}

/* --- Upload state for the client and the controller --- */

/* Another client may take over after the sender has been idle for this long. */
#define SILENT_NS (5 * DC_NS_PER_S)

bool dc_upload_busy(const struct dc_upload *u)
{
    return u->sender[0] && dc_clock_ns() - u->last_request_ns < SILENT_NS;
}

bool dc_upload_allows_pipelining(const struct dc_upload *u, const struct dc_fed_source_state *s)
{
    return s->ready && s->wanted >= DC_FED_SOURCE_HEAD_BYTES &&
           (u->resume_file_saved || s->total == 0);
}

/* Requires the uploads lock. */
static Decant__V1alpha1__VolumeUse get_volume_use(const struct dc_upload *u)
{
    if (u->awaits_next_job)
        return DECANT__V1ALPHA1__VOLUME_USE__UNUSED;
    if (!u->job || !u->job->attach_later || !dc_table_is_parked(u->agent->table, u->job))
        return DECANT__V1ALPHA1__VOLUME_USE__IN_USE;
    return u->needs_volume || u->resumes ? DECANT__V1ALPHA1__VOLUME_USE__WANTED
                                         : DECANT__V1ALPHA1__VOLUME_USE__NOT_YET;
}

/* Fills in all fields except the strings. Requires the uploads lock. */
static void copy_state(struct dc_upload *u, Decant__V1alpha1__UploadState *ret)
{
    struct dc_fed_source_state s = {0};

    if (u->fed_source)
        dc_fed_source_get_state(u->fed_source, &s);
    ret->offset = u->done ? u->total : s.wanted;
    ret->total = u->done ? u->total : s.total > 0 ? s.total : u->announced;
    ret->ready = (s.ready && !u->restart) || dc_upload_parked(u);
    ret->done = u->done;
    ret->busy = dc_upload_busy(u);
    ret->ahead = dc_upload_allows_pipelining(u, &s);
    ret->accepts_extents = true;
    ret->content_type = u->content_type;
    ret->volume = get_volume_use(u);
    if (u->problem.kind != DC_OK)
        ret->problem = dc_fill_error_new(&u->problem);
}

bool dc_upload_parked(const struct dc_upload *u)
{
    return u->job && !u->resumes && dc_table_is_parked(u->agent->table, u->job);
}

bool dc_upload_state(struct dc_upload *u, Decant__V1alpha1__UploadState *ret)
{
    struct dc_uploads *all = &u->agent->uploads;

    dc_monitor_lock(&all->monitor);
    copy_state(u, ret);
    ret->fill_id = strdup(u->fill_id);
    ret->claim = strdup(u->claim);
    ret->digest = strdup(u->digest);
    ret->checksum = strdup(u->checksum);
    bool ok = (u->problem.kind == DC_OK || ret->problem) && ret->fill_id && ret->claim &&
              ret->digest && ret->checksum;
    dc_monitor_unlock(&all->monitor);
    return ok;
}

int dc_upload_status(struct dc_agent *agent, const char *fill_id,
                     Decant__V1alpha1__UploadState **ret, struct dc_err *err)
{
    struct dc_uploads *all = &agent->uploads;
    struct dc_upload *u;

    *ret = NULL;
    dc_monitor_lock(&all->monitor);
    for (u = all->first; u && (u->done || strcmp(u->fill_id, fill_id) != 0);)
        u = u->next;
    if (u)
        u->refs++;
    dc_monitor_unlock(&all->monitor);
    if (!u)
        return 0;
    Decant__V1alpha1__UploadState *s = malloc(sizeof *s);
    bool ok = false;
    if (s) {
        decant__v1alpha1__upload_state__init(s);
        ok = dc_upload_state(u, s);
    }
    dc_upload_unref(all, u);
    if (ok)
        *ret = s;
    else if (s)
        decant__v1alpha1__upload_state__free_unpacked(s, NULL);
    return ok ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "state of an upload");
}

char *dc_upload_checkpoint(struct dc_agent *agent, const struct dc_job *job)
{
    struct dc_uploads *all = &agent->uploads;
    struct dc_upload *u;

    dc_monitor_lock(&all->monitor);
    for (u = all->first; u && u->job != job;)
        u = u->next;
    unsigned run = u ? u->run : 0;
    bool noted = u && u->resume_file_saved;
    if (noted)
        u->refs++;
    dc_monitor_unlock(&all->monitor);
    if (!noted)
        return NULL;
    dc_autofree char *text = dc_checkpoint_read(agent->state_dir, job->record.fill_id, true);
    dc_monitor_lock(&all->monitor);
    /*
     * If the run changed meanwhile, the two checkpoint files may belong to different uploads.
     */
    bool same = u->run == run && u->resume_file_saved && !u->restart;
    u->checkpoint_reported |= same && text;
    dc_monitor_unlock(&all->monitor);
    dc_upload_unref(all, u);
    return same ? dc_steal(text) : NULL;
}

// SPDX-License-Identifier: Apache-2.0
/* node/disk_export.c - see disk_export.h. */
#include "node/disk_export.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "decant/cleanup.h"
#include "export/digest_file.h"
#include "node/agent.h"

/* How often it looks whether somebody writes the disk, or wants another digest. */
#define LOOK_MS 1000u

void dc_disk_exports_init(struct dc_disk_exports *all)
{
    pthread_mutex_init(&all->lock, NULL);
    pthread_cond_init(&all->free, NULL);
    all->first = NULL;
}

void dc_disk_exports_done(struct dc_disk_exports *all)
{
    pthread_cond_destroy(&all->free);
    pthread_mutex_destroy(&all->lock);
}

/* --- Those that can be read --- */

static void add_export(struct dc_disk_exports *all, struct dc_disk_export *e)
{
    pthread_mutex_lock(&all->lock);
    e->next = all->first;
    all->first = e;
    pthread_mutex_unlock(&all->lock);
}

/* No call finds it any more, or is at it. */
static void remove_export(struct dc_disk_exports *all, const struct dc_disk_export *e)
{
    struct dc_disk_export **at = &all->first;

    pthread_mutex_lock(&all->lock);
    while (*at != e)
        at = &(*at)->next;
    *at = e->next;
    while (e->readers > 0)
        pthread_cond_wait(&all->free, &all->lock);
    pthread_mutex_unlock(&all->lock);
}

struct dc_disk_export *dc_disk_export_take(struct dc_disk_exports *all, const char *fill_id)
{
    struct dc_disk_export *e;

    pthread_mutex_lock(&all->lock);
    for (e = all->first; e && strcmp(e->job->record.fill_id, fill_id) != 0;)
        e = e->next;
    if (e)
        e->readers++;
    pthread_mutex_unlock(&all->lock);
    return e;
}

void dc_disk_export_give_back(struct dc_disk_exports *all, struct dc_disk_export *e)
{
    pthread_mutex_lock(&all->lock);
    e->readers--;
    pthread_cond_broadcast(&all->free);
    pthread_mutex_unlock(&all->lock);
}

int dc_disk_export_state(struct dc_disk_exports *all, const char *fill_id,
                         Decant__V1alpha1__ExportState **ret, struct dc_err *err)
{
    struct dc_disk_export *e = dc_disk_export_take(all, fill_id);
    Decant__V1alpha1__ExportState *state = e ? malloc(sizeof *state) : NULL;

    if (!e)
        return 0;
    if (state) {
        decant__v1alpha1__export_state__init(state);
        state->size = e->exported.disk.size;
        state->tree = e->exported.disk.tar != NULL;
        state->token_digest = strdup(e->req->msg->lend->export->token_digest);
        pthread_mutex_lock(&all->lock);
        state->digest = strdup(e->digest[DC_EXPORT_RAW]);
        pthread_mutex_unlock(&all->lock);
    }
    dc_disk_export_give_back(all, e);
    if (state && state->token_digest && state->digest) {
        *ret = state;
        return 0;
    }
    if (state)
        decant__v1alpha1__export_state__free_unpacked(state, NULL);
    return dc_fail(err, DC_NO_MEMORY, 0, "state of an export");
}

/* --- The job --- */

int dc_disk_export_check(const struct dc_disk_export *e, struct dc_err *err)
{
    struct dc_err ignored = {0}; /* it speaks of copies */

    if (dc_origin_check(e->origin, &ignored) != 0)
        return dc_fail(err, DC_CHANGED, 0, "somebody wrote volume %s while it was exported",
                       e->job->record.origin.volume_id);
    return dc_export_disk_check(&e->exported.disk, err);
}

struct serving {
    struct dc_agent *agent;
    struct dc_disk_export *e;
};

static bool is_stopped(void *arg, struct dc_err *err)
{
    const struct serving *s = arg;

    return dc_job_cancelled(s->agent->table, s->e->job) || dc_disk_export_check(s->e, err) != 0;
}

/* The next file whose digest is wanted; DC_EXPORT_FORMATS: none. */
static enum dc_export_format find_wanted(struct dc_disk_exports *all,
                                         const struct dc_disk_export *e)
{
    unsigned i = 0;

    pthread_mutex_lock(&all->lock);
    while (i < DC_EXPORT_FORMATS && (!e->wanted[i] || e->digest[i][0]))
        i++;
    pthread_mutex_unlock(&all->lock);
    return (enum dc_export_format)i;
}

static int compute_digest(const struct serving *s, enum dc_export_format format,
                          struct dc_err *err)
{
    const struct dc_export_watch watch = {is_stopped, (void *)(uintptr_t)s};
    struct dc_disk_exports *all = &s->agent->disk_exports;
    char digest[DC_DIGEST_TEXT];

    if (dc_exported_digest(&s->e->exported, format, &watch, digest, err) != 0)
        return -1;
    pthread_mutex_lock(&all->lock);
    memcpy(s->e->digest[format], digest, sizeof digest);
    pthread_mutex_unlock(&all->lock);
    return 0;
}

static void wait_a_while(struct dc_table *t, const struct dc_job *job)
{
    pthread_mutex_lock(&t->lock);
    if (!job->cancel)
        dc_table_wait_locked(t, LOOK_MS);
    pthread_mutex_unlock(&t->lock);
}

static int serve(const struct serving *s, struct dc_err *err)
{
    while (!is_stopped((void *)(uintptr_t)s, err)) {
        enum dc_export_format format = find_wanted(&s->agent->disk_exports, s->e);

        if (format == DC_EXPORT_FORMATS)
            wait_a_while(s->agent->table, s->e->job);
        else if (compute_digest(s, format, err) != 0)
            return -1;
    }
    return err->kind != DC_OK ? -1 : dc_fail(err, DC_CANCELLED, 0, "the export has ended");
}

/* Another one for another export, or after anybody may have written the disk. */
static int make_etag(struct dc_disk_export *e, struct dc_err *err)
{
    const struct dc_export_disk *disk = &e->exported.disk;
    dc_autofree char *text =
        dc_asprintf("%s %s %" PRIu64 " %" PRId64 ".%ld", e->job->record.fill_id,
                    e->req->msg->lend->export->version, disk->size,
                    disk->regular ? (int64_t)disk->changed.tv_sec : 0,
                    disk->regular ? disk->changed.tv_nsec : 0);

    if (!text)
        return dc_fail(err, DC_NO_MEMORY, 0, "an export");
    return dc_sha256_hex(text, strlen(text), e->etag, err);
}

int dc_disk_export_run(struct dc_agent *agent, struct dc_job *job, const struct dc_request *req,
                       const struct dc_origin *origin, struct dc_err *err)
{
    struct dc_disk_export e = {.job = job, .origin = origin, .req = req};
    const struct serving s = {agent, &e};
    const struct dc_export_watch watch = {is_stopped, (void *)(uintptr_t)&s};

    e.wanted[DC_EXPORT_RAW] = true;
    if (dc_exported_open(job->record.origin.paths.target, &watch, &e.exported, err) != 0)
        return -1;
    if (make_etag(&e, err) == 0 &&
        dc_job_set_content(agent->table, job, &e.exported.disk.content, err) == 0) {
        add_export(&agent->disk_exports, &e);
        dc_job_phase(agent->table, job, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
        (void)serve(&s, err);
        remove_export(&agent->disk_exports, &e);
    }
    dc_exported_close(&e.exported);
    return -1;
}

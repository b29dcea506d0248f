// SPDX-License-Identifier: Apache-2.0
/* node/upload_state.c - what is told of an upload: to its sender, and with the status of its fill. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "decant/cleanup.h"
#include "node/uploads.h"
#include "node/worker_checkpoint.h"
#include "rpc/fill_error.h"

/* A sender that has said nothing for so long is gone. */
#define SILENT_NS (5 * DC_NS_PER_S)

bool dc_upload_busy(const struct dc_upload *u)
{
    return u->sender[0] && dc_clock_ns() - u->heard_ns < SILENT_NS;
}

bool dc_upload_takes_ahead(const struct dc_upload *u, const struct dc_inlet_state *s)
{
    return s->ready && s->wanted >= DC_INLET_HEAD_BYTES && (u->noted || s->total == 0);
}

/* Under the lock. */
static Decant__V1alpha1__VolumeUse volume_use(const struct dc_upload *u)
{
    if (u->stays)
        return DECANT__V1ALPHA1__VOLUME_USE__UNUSED;
    if (!u->job || !u->job->later || !dc_table_parked(u->agent->table, u->job))
        return DECANT__V1ALPHA1__VOLUME_USE__IN_USE;
    return u->wanted || u->resumes ? DECANT__V1ALPHA1__VOLUME_USE__WANTED
                                   : DECANT__V1ALPHA1__VOLUME_USE__NOT_YET;
}

/* Under the lock, but for the texts. */
static void state_take(struct dc_upload *u, Decant__V1alpha1__UploadState *ret)
{
    struct dc_inlet_state s = {0};

    if (u->inlet)
        dc_inlet_get_state(u->inlet, &s);
    ret->offset = u->done ? u->total : s.wanted;
    ret->total = u->done ? u->total : s.total > 0 ? s.total : u->announced;
    ret->ready = (s.ready && !u->restart) || dc_upload_parked(u);
    ret->done = u->done;
    ret->busy = dc_upload_busy(u);
    ret->ahead = dc_upload_takes_ahead(u, &s);
    ret->content_type = u->content_type;
    ret->volume = volume_use(u);
    if (u->problem.kind != DC_OK)
        ret->problem = dc_fill_error_new(&u->problem);
}

bool dc_upload_parked(const struct dc_upload *u)
{
    return u->job && !u->resumes && dc_table_parked(u->agent->table, u->job);
}

bool dc_upload_state(struct dc_upload *u, Decant__V1alpha1__UploadState *ret)
{
    struct dc_uploads *all = &u->agent->uploads;

    pthread_mutex_lock(&all->lock);
    state_take(u, ret);
    ret->fill_id = strdup(u->fill_id);
    ret->claim = strdup(u->claim);
    ret->digest = strdup(u->digest);
    ret->checksum = strdup(u->checksum);
    bool ok = (u->problem.kind == DC_OK || ret->problem) && ret->fill_id && ret->claim &&
              ret->digest && ret->checksum;
    pthread_mutex_unlock(&all->lock);
    return ok;
}

int dc_upload_status(struct dc_agent *agent, const char *fill_id,
                     Decant__V1alpha1__UploadState **ret, struct dc_err *err)
{
    struct dc_uploads *all = &agent->uploads;
    struct dc_upload *u;

    *ret = NULL;
    pthread_mutex_lock(&all->lock);
    for (u = all->first; u && (u->done || strcmp(u->fill_id, fill_id) != 0);)
        u = u->next;
    if (u)
        u->refs++;
    pthread_mutex_unlock(&all->lock);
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

    pthread_mutex_lock(&all->lock);
    for (u = all->first; u && u->job != job;)
        u = u->next;
    unsigned run = u ? u->run : 0;
    bool noted = u && u->noted;
    if (noted)
        u->refs++;
    pthread_mutex_unlock(&all->lock);
    if (!noted)
        return NULL;
    dc_autofree char *text = dc_checkpoint_read(agent->state_dir, job->record.fill_id, true);
    pthread_mutex_lock(&all->lock);
    /* Else the two files may be of two uploads. */
    bool same = u->run == run && u->noted && !u->restart;
    u->kept |= same && text;
    pthread_mutex_unlock(&all->lock);
    dc_upload_unref(all, u);
    return same ? dc_steal(text) : NULL;
}

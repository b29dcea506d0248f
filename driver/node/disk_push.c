// SPDX-License-Identifier: Apache-2.0
/* node/disk_push.c - see disk_push.h. */
#include "node/disk_push.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "node/agent.h"
#include "node/disk_image.h"
#include "push/push.h"

/* How often it looks whether the export has ended, while nothing comes from the server. */
#define LOOK_MS 500u
/* Pushes of one agent at once, and what each may have: an agent has little memory. */
#define PUSHES_MAX 2u
#define MEMORY     (32 * DC_MIB)
#define MAX_TRIES  10u

struct pushing {
    struct dc_agent *agent;
    struct dc_job *job;
    const struct dc_origin *origin;
    struct dc_loop *loop;
    struct dc_loop_timer look;
    struct dc_fill_progress progress;
    struct dc_volume_content content; /* not known: the push finds it out */
    char *image;                      /* path of a disk.img that is stored alone; owned */
};

static void look_again(struct dc_loop_timer *t)
{
    struct pushing *p = dc_container_of(t, struct pushing, look);

    dc_loop_timer_arm(p->loop, t, LOOK_MS); /* the loop has turned, which is all */
}

static bool is_stopped(void *arg)
{
    const struct pushing *p = arg;

    return dc_job_cancelled(p->agent->table, p->job);
}

static int check_origin(void *arg, struct dc_err *err)
{
    const struct pushing *p = arg;
    struct dc_err ignored = {0}; /* it speaks of copies */

    if (dc_origin_check(p->origin, &ignored) == 0)
        return 0;
    return dc_fail(err, DC_CHANGED, 0, "somebody wrote volume %s while it was exported",
                   p->job->record.origin.volume_id);
}

static void on_progress(void *arg, const struct dc_push_progress *now)
{
    struct pushing *p = arg;
    struct dc_fill_progress *to = &p->progress;

    if (to->durable == now->sent && to->pulled == now->disk &&
        strcmp(to->waits, now->waits) == 0 &&
        (now->checked > 0) == (to->state == DC_FILL_FLUSHING))
        return;
    to->state = now->checked > 0 ? DC_FILL_FLUSHING : DC_FILL_WRITING;
    to->total = to->image = now->disk_size;
    to->pulled = now->disk;
    to->durable = now->sent;
    to->resumed = now->resumed;
    to->retries = now->retries;
    (void)snprintf(to->waits, sizeof to->waits, "%s", now->waits);
    dc_job_progress(p->agent->table, p->job, to);
}

/* --- One at a time, or two --- */

static int take_turn(struct pushing *p, struct dc_err *err)
{
    struct dc_table *t = p->agent->table;

    pthread_mutex_lock(&t->lock);
    while (t->n_pushing == PUSHES_MAX && !p->job->cancel)
        dc_table_wait_locked(t, LOOK_MS);
    bool cancelled = p->job->cancel;
    t->n_pushing += !cancelled;
    pthread_mutex_unlock(&t->lock);
    return cancelled ? dc_fail(err, DC_CANCELLED, 0, "the export has ended") : 0;
}

static void end_turn(struct dc_table *t)
{
    pthread_mutex_lock(&t->lock);
    t->n_pushing--;
    pthread_cond_broadcast(&t->changed);
    pthread_mutex_unlock(&t->lock);
}

/* A qcow2 file or a container image holds a disk and no files: those beside disk.img are named as left out. */
static int choose_disk(struct pushing *p, struct dc_push_spec *spec, struct dc_err *err)
{
    dc_autoclose int dir = open(spec->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct dc_export_image found;

    if (dir < 0) {
        p->content.known = true;
        return errno == ENOTDIR ? 0 : dc_fail(err, DC_DEVICE, errno, "open the volume");
    }
    if (dc_export_image_find(dir, &found, err) != 0)
        return -1;
    if (!found.content.known)
        return 0; /* the push refuses it */
    p->content = found.content;
    spec->path = p->image = dc_asprintf("%s/" DC_IMAGE_NAME, spec->path);
    return p->image ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "path of " DC_IMAGE_NAME);
}

static int run_push(struct pushing *p, const Decant__V1alpha1__Push *push, bool checked,
                    struct dc_err *err)
{
    bool image = push->to->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_REGISTRY, tree;
    const char *format = push->format[0] ? push->format : image ? "qcow2" : "zstd";
    struct dc_push_spec spec = {.loop = p->loop,
                                .path = p->job->record.origin.paths.target,
                                .format = dc_export_format_of(format, &tree),
                                .content = DC_PUSH_ANY,
                                .changes_since =
                                    push->changes_since[0] ? push->changes_since : NULL,
                                .memory_bytes = MEMORY,
                                .read_back = checked,
                                .max_tries = MAX_TRIES,
                                .stopped = is_stopped,
                                .check = check_origin,
                                .progress = on_progress,
                                .arg = p};
    struct dc_push_result result;
    const char **headers = NULL;

    if (spec.format == DC_EXPORT_FORMATS)
        return dc_fail(err, DC_BAD_INPUT, 0, "format %.20s: expected raw, qcow2, gzip or zstd",
                       format);
    if (image && spec.format != DC_EXPORT_RAW && spec.format != DC_EXPORT_QCOW2)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "format %s: a container image has a raw or qcow2 disk", format);
    spec.disk_name = spec.format == DC_EXPORT_RAW ? "disk.img" : "disk.qcow2";
    if ((image || spec.format == DC_EXPORT_QCOW2) && choose_disk(p, &spec, err) != 0)
        return -1;
    if (dc_request_source(push->to, DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT, &spec.to,
                          &headers, err) != 0)
        return -1;
    dc_policy_apply(&p->agent->policy, &spec.to);
    int rc = (image ? dc_push_to_registry : dc_push_to_bucket)(&spec, &result, err);
    free(headers);
    if (rc != 0)
        return -1;
    if (result.new_chain.kind != DC_OK)
        dc_log(DC_LOG_WARN, "node", "all blocks were stored, as the chain cannot be continued",
               {"fill", p->job->record.fill_id}, {"since", push->changes_since},
               {"error", result.new_chain.msg});
    if (result.tree)
        p->progress.image = 0;
    memcpy(p->progress.digest, result.digest, sizeof result.digest);
    dc_job_progress(p->agent->table, p->job, &p->progress);
    return dc_job_set_content(p->agent->table, p->job,
                              p->content.known ? &p->content : &result.content, err);
}

int dc_disk_push_run(struct dc_agent *agent, struct dc_job *job, const struct dc_request *req,
                     const struct dc_origin *origin, struct dc_err *err)
{
    struct pushing p = {.agent = agent, .job = job, .origin = origin, .look.fire = look_again};
    const Decant__V1alpha1__Export *export = req->msg->lend->export;
    const bool checked = !export->push;

    job->pushes = true;
    dc_job_phase(agent->table, job, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    if (take_turn(&p, err) != 0)
        return -1;
    if (dc_loop_new(&p.loop, err) == 0) {
        dc_loop_timer_arm(p.loop, &p.look, LOOK_MS);
        (void)run_push(&p, dc_push_of(export), checked, err);
        dc_loop_timer_disarm(p.loop, &p.look);
        dc_loop_free(p.loop);
    }
    free(p.image);
    end_turn(agent->table);
    return err->kind == DC_OK ? 0 : -1;
}

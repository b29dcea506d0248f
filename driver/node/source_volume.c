// SPDX-License-Identifier: Apache-2.0
/*
 * node/source_volume.c - attaches a volume once for all jobs that read it, and detects writes
 * to it.
 */
#include "node/source_volume.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "attach/fs_journal.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "node/agent.h"
#include "node/metrics.h"
#include "node/volume.h"

struct dc_source_volume_use {
    char driver[DC_NODE_STR_MAX], volume_id[DC_NODE_STR_MAX];
    unsigned jobs;     /* Number of jobs that use the volume. */
    unsigned n_staged; /* Number of jobs that may have it staged. */
    bool replayed;     /* One of the jobs has replayed the file system's journal. */
    bool busy;         /* A CSI call for the volume is in progress. */
    struct dc_source_volume_use *next;
};

void dc_source_volumes_init(struct dc_source_volumes *o)
{
    dc_monitor_init(&o->monitor);
    o->first = NULL;
}

void dc_source_volumes_done(struct dc_source_volumes *o)
{
    dc_monitor_done(&o->monitor);
}

/* --- Sharing a volume between jobs --- */

/*
 * Finds or creates the volume's entry. Returns NULL if out of memory. The caller holds the
 * monitor.
 */
static struct dc_source_volume_use *get_shared_volume(struct dc_source_volumes *all,
                                                      const struct dc_journal_source *rec)
{
    struct dc_source_volume_use *u;

    for (u = all->first; u; u = u->next)
        if (strcmp(u->driver, rec->driver) == 0 && strcmp(u->volume_id, rec->volume_id) == 0)
            return u;
    u = calloc(1, sizeof *u);
    if (!u)
        return NULL;
    memcpy(u->driver, rec->driver, sizeof u->driver);
    memcpy(u->volume_id, rec->volume_id, sizeof u->volume_id);
    u->next = all->first;
    all->first = u;
    return u;
}

static void lock_shared_volume(struct dc_source_volume *o)
{
    struct dc_source_volumes *all = &o->agent->source_volumes;

    dc_monitor_lock(&all->monitor);
    while (o->use->busy)
        dc_monitor_wait(&all->monitor);
    o->use->busy = true;
    o->attach_state.shared = o->use->n_staged > (o->may_be_staged ? 1u : 0u);
    dc_monitor_unlock(&all->monitor);
}

/*
 * Lets other jobs make CSI calls again. `up` tells whether the volume may be staged for this
 * job.
 */
static void unlock_shared_volume(struct dc_source_volume *o, bool up)
{
    struct dc_source_volumes *all = &o->agent->source_volumes;

    dc_monitor_lock(&all->monitor);
    o->use->n_staged += up ? 1u : 0u;
    o->use->n_staged -= o->may_be_staged ? 1u : 0u;
    o->may_be_staged = up;
    o->use->busy = false;
    dc_monitor_wake_all(&all->monitor);
    dc_monitor_unlock(&all->monitor);
}

int dc_source_volume_begin(struct dc_source_volume *o, struct dc_agent *agent,
                           struct dc_job *job, struct dc_err *err)
{
    const struct dc_journal_source *rec = &job->record.source_volume;
    struct dc_source_volumes *all = &agent->source_volumes;

    if (!rec->driver[0])
        return 0;
    dc_monitor_lock(&all->monitor);
    struct dc_source_volume_use *use = get_shared_volume(all, rec);
    if (use)
        use->jobs++;
    dc_monitor_unlock(&all->monitor);
    if (!use)
        return dc_fail(err, DC_NO_MEMORY, 0, "the source volume");
    *o = (struct dc_source_volume){
        .agent = agent, .job = job, .use = use, .device = -1, .sectors_written = UINT64_MAX};
    o->attach_state.progress = rec->attach_progress;
    lock_shared_volume(o);
    /* A recovered job may have the volume staged from before a crash. */
    unlock_shared_volume(o, dc_csi_needs_driver(&rec->attach_progress));
    return 0;
}

void dc_source_volume_end(struct dc_source_volume *o)
{
    struct dc_source_volumes *all = o->use ? &o->agent->source_volumes : NULL;

    dc_close_at(&o->device);
    if (!all)
        return;
    dc_monitor_lock(&all->monitor);
    if (o->may_be_staged) /* The agent is stopping with the volume still attached. */
        o->use->n_staged--;
    if (--o->use->jobs == 0) {
        struct dc_source_volume_use **at = &all->first;

        while (*at != o->use)
            at = &(*at)->next;
        *at = o->use->next;
        free(o->use);
    }
    dc_monitor_unlock(&all->monitor);
    dc_driver_cache_put(o->agent, o->job->record.source_volume.driver, o->node);
    *o = (struct dc_source_volume){.device = -1};
}

/* --- Attaching and detaching --- */

static int record_attach_step(void *arg, const struct dc_csi_progress *reach,
                              struct dc_err *err)
{
    struct dc_source_volume *o = arg;

    o->job->record.source_volume.attach_progress = *reach;
    return dc_journal_step(o->agent->state_dir, &o->job->record, reach->step, err);
}

static int open_driver(struct dc_source_volume *o, struct dc_err *err)
{
    const struct dc_journal_record *rec = &o->job->record;
    bool ignored;

    return dc_driver_cache_take(o->agent, rec->fill_id, rec->source_volume.driver, &o->node,
                                &ignored, err);
}

/*
 * Parses the seventh field, the count of 512-byte sectors written. See
 * Documentation/block/stat.rst in Linux.
 */
static bool parse_sectors_written(const char *line, uint64_t *ret)
{
    char word[24];
    size_t len;

    for (int i = 0; i < 6; i++) {
        line += strspn(line, " ");
        line += strcspn(line, " \n");
    }
    line += strspn(line, " ");
    len = strcspn(line, " \n");
    if (len == 0 || len >= sizeof word)
        return false;
    memcpy(word, line, len);
    word[len] = '\0';
    return dc_parse_u64(word, ret);
}

uint64_t dc_read_sectors_written(int device)
{
    char path[64], line[256] = "";
    uint64_t n;
    struct stat st;

    if (device < 0 || fstat(device, &st) != 0)
        return UINT64_MAX;
    (void)snprintf(path, sizeof path, "/sys/dev/block/%u:%u/stat", major(st.st_rdev),
                   minor(st.st_rdev));
    dc_autoclose int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || read(fd, line, sizeof line - 1) <= 0 || !parse_sectors_written(line, &n))
        return UINT64_MAX;
    return n;
}

int dc_source_volume_attach(struct dc_source_volume *o, const struct dc_csi_volume *volume,
                            struct dc_err *err)
{
    const struct dc_journal_source *rec = &o->job->record.source_volume;

    o->attach_state.write = record_attach_step;
    o->attach_state.arg = o;
    if (open_driver(o, err) != 0)
        return dc_wrap(err, "reach the CSI driver %s of the source volume", rec->driver);
    lock_shared_volume(o);
    o->use->replayed = o->use->replayed && o->attach_state.shared;
    int rc = dc_csi_attach_source(o->node, volume, &rec->paths, &o->attach_state,
                                  &o->use->replayed, &o->device, err);
    unlock_shared_volume(o, dc_csi_needs_driver(&o->attach_state.progress));
    if (rc != 0)
        return dc_wrap(err, "attach source volume %s", rec->volume_id);
    o->sectors_written = dc_read_sectors_written(o->device);
    return 0;
}

int dc_source_volume_open_local(struct dc_source_volume *o, struct dc_job *job,
                                const struct dc_csi_volume *volume, struct dc_err *err)
{
    const char *path = job->record.source_volume.paths.target;

    o->job = job;
    o->sectors_written = UINT64_MAX;
    if (!volume->block)
        return dc_csi_check_journal(volume, path, err);
    o->device = open(path, O_RDONLY | O_CLOEXEC);
    if (o->device < 0)
        return dc_fail(err, DC_DEVICE, errno, "open source volume %s", path);
    o->sectors_written = dc_read_sectors_written(o->device);
    return 0;
}

int dc_source_volume_check(const struct dc_source_volume *o, struct dc_err *err)
{
    if (!o->job || o->sectors_written == UINT64_MAX ||
        o->sectors_written == dc_read_sectors_written(o->device))
        return 0;
    if (o->job->kind == DC_JOB_EXPORT)
        return dc_fail(err, DC_CHANGED, 0, "volume %s was modified while it was exported",
                       o->job->record.source_volume.volume_id);
    return dc_fail(err, DC_CHANGED, 0,
                   "volume %s was modified while it was copied; stop the workload that uses it",
                   o->job->record.source_volume.volume_id);
}

int dc_source_volume_detach(struct dc_source_volume *o, struct dc_err *err)
{
    const struct dc_journal_source *rec = o->use ? &o->job->record.source_volume : NULL;

    if (!rec)
        return 0;
    dc_close_at(&o->device);
    o->attach_state.write = record_attach_step;
    o->attach_state.arg = o;
    if (!o->node && dc_csi_needs_driver(&o->attach_state.progress) && open_driver(o, err) != 0)
        return -1;
    lock_shared_volume(o);
    int rc = dc_csi_detach(o->node, rec->volume_id, &rec->paths, &o->attach_state, err);
    unlock_shared_volume(o, rc != 0 && o->may_be_staged);
    if (rc == 0)
        return 0;
    dc_csi_node_free(o->node); /* Discover the driver again, in case it restarted. */
    o->node = NULL;
    return -1;
}

/* --- Finding disk.img --- */

static int fail_not_a_disk(const char *what, const char *name, struct dc_err *err)
{
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the source file system %s%.64s: it can be copied to a Block volume only if "
                   "it contains just a %s; use a PVC with volumeMode Filesystem",
                   what, name, DC_IMAGE_NAME);
}

static int check_name(int dir, const char *name, bool *found, struct dc_err *err)
{
    struct stat st;

    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || strcmp(name, "lost+found") == 0)
        return 0;
    if (strcmp(name, DC_IMAGE_NAME) != 0)
        return fail_not_a_disk("also has ", name, err);
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(st.st_mode))
        return fail_not_a_disk("has no regular file ", name, err);
    *found = true;
    return 0;
}

int dc_source_volume_find_disk(const char *dir, char **ret, struct dc_err *err)
{
    DC_AUTO(dc_dir_close_at) DIR *d = opendir(dir);
    bool found = false;

    if (!d)
        return dc_fail(err, DC_DEVICE, errno, "open the volume at %s", dir);
    for (const struct dirent *e; (e = readdir(d)) != NULL;)
        if (check_name(dirfd(d), e->d_name, &found, err) != 0)
            return -1;
    if (!found)
        return fail_not_a_disk("has no ", DC_IMAGE_NAME, err);
    *ret = dc_asprintf("%s/%s", dir, DC_IMAGE_NAME);
    return *ret ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "path of %s", DC_IMAGE_NAME);
}

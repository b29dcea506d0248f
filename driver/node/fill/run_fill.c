// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/run_fill.c - sets up the source and target of a fill, and runs or resumes it.
 *
 * A fill keeps a journal in the state directory and resumes from it. If the journal is damaged
 * or describes another source or target, it is removed and the fill starts over.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/ceph_fuse.h"
#include "archive/safe_paths.h"
#include "base/crypto/digest.h"
#include "base/err.h"
#include "base/error_advice.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "chain/names.h"
#include "decant/cleanup.h"
#include "decant/fill.h"
#include "decant/log.h"
#include "export/tree_stream.h"
#include "fill/target_directory.h"
#include "location/source_kinds.h"
#include "node/agent.h"
#include "node/clone/clone.h"
#include "node/clone/exact_copy.h"
#include "node/fill/disk_file_backup.h"
#include "node/fill/fill.h"
#include "node/fill/run_added_space.h"
#include "node/fill/run_engine.h"
#include "node/fill/run_files.h"
#include "node/fill/tree_checksum.h"
#include "node/state/journal.h"
#include "node/tasks/tasks.h"
#include "node/volume.h"
#include "source/source.h"

/*
 * Rewrites a DC_NO_SPACE error to state the required PVC size, including file system overhead.
 */
static void explain_no_space(struct fill_run *r, struct dc_err *err)
{
    char image[DC_SIZE_TEXT], room[DC_SIZE_TEXT], needed[DC_SIZE_TEXT];
    uint64_t max = r->spec.max_bytes;
    struct dc_job_status status;

    dc_job_get_status(r->agent->table, r->job, &status);
    if (err->kind != DC_NO_SPACE || status.progress.image <= max)
        return;
    uint64_t bytes =
        dc_image_get_required_pvc_size(status.progress.image, false, r->capacity, max);
    dc_err_clear(err);
    dc_fail(err, DC_NO_SPACE, 0,
            "the image needs %llu bytes (%s) and the volume's file system has room for %s; use "
            "a PVC of at least %llu bytes (%s)",
            (unsigned long long)status.progress.image,
            dc_size_text(status.progress.image, image), dc_size_text(max, room),
            (unsigned long long)bytes, dc_size_text(bytes, needed));
}

/* Tells a volume that is too small from storage behind it that is full. */
static void classify_no_space(const struct fill_run *r, struct dc_err *err)
{
    if (!dc_volume_is_nearly_full(r->work.volume))
        tree_detect_full_backend(r->work.volume, err);
    dc_volume_classify_no_space(r->work.volume, r->capacity, err);
}

/* --- The target and its name in the journal --- */

/*
 * Builds the target's name for the journal from the driver, volume ID and `part`. Worker pods
 * use the fill ID instead, because the next pod may have the volume at another path.
 */
static int set_journal_target(struct fill_run *r, const char *part, struct dc_err *err)
{
    const struct dc_journal_record *rec = &r->job->record;
    const char *volume = r->agent->local_volume ? rec->fill_id : rec->volume_id;
    dc_autofree char *name = dc_asprintf("%s %s%s", rec->driver, volume, part);

    if (!name)
        return dc_fail(err, DC_NO_MEMORY, 0, "name of the target");
    r->spec.journal_target = r->target;
    if ((size_t)snprintf(r->target, sizeof r->target, "%s", name) < sizeof r->target)
        return 0;
    return dc_sha256_hex(name, strlen(name), r->target, err);
}

/*
 * Identifies disk.img by volume, inode and birth time. The file system ID is not stable: it
 * changes with the device number (XFS) or with each mount (NFS).
 */
static int set_journal_target_file(struct fill_run *r, const char *path, struct dc_err *err)
{
    dc_autoclose int fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, DC_IMAGE_MODE);
    struct statx x = {0};
    char part[80];

    if (fd < 0 || statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &x) != 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "open %s", path);
    (void)snprintf(part, sizeof part, " %s %llu %lld.%09u", DC_IMAGE_NAME,
                   (unsigned long long)x.stx_ino, (long long)x.stx_btime.tv_sec,
                   x.stx_btime.tv_nsec);
    return set_journal_target(r, part, err);
}

static bool is_blank(const struct fill_run *r)
{
    return dc_source_has_trait(&r->spec.source, DC_TRAIT_ZEROS);
}

/* The virtual size of a qcow2 image is rounded up to whole sectors. */
#define SECTOR 512u

/*
 * Compares the image size with the recorded one. Without a checksum, only this detects a
 * truncated or wrong backup.
 */
static int check_size(const struct fill_run *r, struct dc_err *err)
{
    uint64_t size = r->exact ? r->exact->size : 0;
    struct dc_job_status v;

    dc_job_get_status(r->agent->table, r->job, &v);
    if (size == 0 || v.progress.image == size ||
        (r->spec.format && v.progress.image == dc_align_up(size, SECTOR)))
        return 0;
    return dc_fail(err, DC_CORRUPT, 0,
                   "the disk has %llu bytes, but exact.size is %llu; check that the source is "
                   "the backup that was recorded",
                   (unsigned long long)v.progress.image, (unsigned long long)size);
}

static void report_lost_image_owner(struct fill_run *r)
{
    struct dc_job_status v;

    dc_job_get_status(r->agent->table, r->job, &v);
    if (r->exact && geteuid() != 0)
        (void)snprintf(v.progress.note, sizeof v.progress.note,
                       DC_IMAGE_NAME " belongs to user %u, not to its recorded owner: the "
                                     "worker pod does not run as root",
                       (unsigned)geteuid());
    else
        (void)snprintf(v.progress.note, sizeof v.progress.note,
                       "the owner and group of " DC_IMAGE_NAME
                       " were not set, " DC_OWNERS_REFUSED);
    dc_job_set_progress(r->agent->table, r->job, &v.progress);
}

static bool is_cancelled(void *arg)
{
    const struct fill_run *r = arg;

    return dc_job_cancelled(r->agent->table, r->job);
}

/*
 * Preallocates any space that the engine left unallocated. It unpacks archives sparsely, and
 * some file systems lack fallocate(2).
 */
static int allocate_image(struct fill_run *r, const char *dir, struct dc_err *err)
{
    return r->preallocate ? dc_image_allocate(dir, is_cancelled, r, err) : 0;
}

/* Version 0.1.0 recorded no size with a backup. */
static uint64_t find_exact_size(const struct fill_run *r)
{
    struct dc_job_status v;

    dc_job_get_status(r->agent->table, r->job, &v);
    return r->exact->size > 0 ? r->exact->size : v.progress.image;
}

static int finish_file(struct fill_run *r, const char *dir, const char *path,
                       struct dc_err *err)
{
    const Decant__V1alpha1__DiskFile *file = r->exact ? r->exact->disk_file : NULL;
    const bool may_restore =
        file &&
        (geteuid() == 0 || (file->file->uid == geteuid() && file->file->gid == getegid()));
    bool lacks_owner = file && !may_restore;

    if (check_size(r, err) != 0)
        return -1;
    if (r->exact && truncate(path, (off_t)find_exact_size(r)) != 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "set the size of %s", path);
    if (allocate_image(r, dir, err) != 0 ||
        dc_image_set_ownership(path, may_restore ? file->file : NULL, &lacks_owner, err) != 0 ||
        (!file && dc_image_inherit_access(r->work.volume, dir, err) != 0) ||
        (may_restore && ceph_fuse_flush_file(dir, DC_IMAGE_NAME, err) != 0) ||
        dc_work_directory_end(&r->work, err) != 0)
        return -1;
    if (file && geteuid() == 0 &&
        dc_image_set_ownership(dir, file->directory, &lacks_owner, err) != 0)
        return -1;
    if (lacks_owner)
        report_lost_image_owner(r);
    return 0;
}

/*
 * If the image exceeds the requested disk size but not `most`, rounds the file up to a whole
 * MiB.
 */
static int round_up_file_size(const struct fill_run *r, const char *path, uint64_t most,
                              struct dc_err *err)
{
    struct dc_job_status v;

    dc_job_get_status(r->agent->table, r->job, &v);
    if (v.progress.image <= r->spec.file_bytes || v.progress.image > most ||
        truncate(path, (off_t)dc_align_up(v.progress.image, DC_MIB)) == 0)
        return 0;
    return dc_fail(err, dc_file_error_kind(errno), errno, "set the size of %s", path);
}

static int fill_block(struct fill_run *r, struct dc_err *err)
{
    const char *path = r->job->record.paths.target;

    if (is_blank(r) && dc_volume_bytes(path, &r->spec.source.blank_bytes, err) != 0)
        return -1;
    if (is_blank(r) && r->spec.zero_limit > 0)
        r->spec.source.blank_bytes = DC_MIN(r->spec.source.blank_bytes, r->spec.zero_limit);
    r->spec.target = DC_TARGET_DEVICE;
    r->spec.target_path = path;
    if (set_journal_target(r, "", err) != 0 || dc_run_engine(r, err) != 0)
        return -1;
    return check_size(r, err);
}

static int fill_file(struct fill_run *r, bool resume, struct dc_err *err)
{
    const char *dir = r->job->record.paths.target;
    dc_autofree char *path = dc_asprintf("%s/%s", dir, DC_IMAGE_NAME);
    struct dc_image_size space;

    if (!path)
        return dc_fail(err, DC_NO_MEMORY, 0, "path of %s", DC_IMAGE_NAME);
    if (dc_work_directory_begin(&r->work, resume, err) != 0 ||
        dc_image_prepare(path, dir, r->capacity, r->spec.volume_bytes, resume, &space, err) !=
            0)
        return -1;
    if (space.max == 0)
        return dc_fail(err, DC_NO_SPACE, 0, "the file system at %s is full", dir);
    if (set_journal_target_file(r, path, err) != 0)
        return -1;
    r->spec.target = DC_TARGET_FILE;
    r->spec.target_path = path;
    r->spec.file_bytes = r->disk_bytes >= DC_MIB
                             ? DC_MIN(space.file, dc_align_down(r->disk_bytes, DC_MIB))
                             : space.file;
    r->spec.max_bytes = space.max;
    if (r->exact && r->exact->size > 0)
        r->spec.file_bytes = r->exact->size;
    /* A restored sparse file may be larger than the file system. */
    if (r->exact && r->exact->disk_file)
        r->spec.max_bytes = DC_MAX(space.max, dc_align_up(r->exact->size, SECTOR));
    if (is_blank(r) && space.file == 0)
        return dc_fail(err, DC_NO_SPACE, 0,
                       "the file system at %s has no room for a disk; use a larger PVC", dir);
    if (is_blank(r))
        r->spec.source.blank_bytes = r->spec.file_bytes;
    if (dc_run_engine(r, err) == 0)
        return dc_disk_file_backup_complete(r, err) == 0 &&
                       round_up_file_size(r, path, space.file, err) == 0
                   ? finish_file(r, dir, path, err)
                   : -1;
    /* The size of a restored file is not checked in advance, because it may be sparse. */
    if (r->exact)
        classify_no_space(r, err);
    explain_no_space(r, err);
    return -1;
}

static int unpack_tree(struct fill_run *r, struct dc_err *err)
{
    struct dc_tree_summary before = {0};

    if (!r->compares_trees)
        return dc_run_engine(r, err);
    if (dc_exact_copy_check_space(r, &before, err) != 0 || dc_run_engine(r, err) != 0)
        return -1;
    return dc_exact_copy_verify(r, &before, err);
}

/*
 * Unpacks an archive. Only the restore of a backup chain can resume. Otherwise the files of
 * earlier attempts are removed.
 */
static int fill_tree(struct fill_run *r, bool resume, struct dc_err *err)
{
    r->spec.target = DC_TARGET_DIRECTORY;
    r->spec.target_path = r->work.path;
    if (r->files || !dc_source_has_trait(&r->spec.source, DC_TRAIT_SIBLINGS) ||
        !dc_chain_has_blocks(r->spec.source.url, r->spec.source.compression))
        r->spec.journal_path = NULL;
    r->spec.preallocate = false;
    if (r->files) {
        r->spec.owner = r->files->owner[0] ? r->files->owner : NULL;
        r->spec.file_mode = r->files->file_mode;
        r->spec.directory_mode = r->files->directory_mode;
    }
    r->work.limits_access = dc_fill_is_backup(&r->spec.source);
    /* With a reserved target, the engine needs no work directory of its own. */
    if (set_journal_target(r, "", err) != 0)
        return -1;
    if (dc_work_directory_begin(&r->work, resume && r->spec.journal_path, err) != 0 ||
        unpack_tree(r, err) != 0) {
        classify_no_space(r, err);
        return -1;
    }
    if (!r->archive && !r->compares_trees &&
        dc_image_inherit_access(r->work.volume, r->work.path, err) != 0)
        return -1;
    if (!r->archive && allocate_image(r, r->work.path, err) != 0)
        return -1;
    return dc_work_directory_end(&r->work, err);
}

static int run_files(void *arg, const struct dc_fill_spec *spec, struct dc_err *err)
{
    struct fill_run *r = arg;
    const struct dc_fill_spec all = r->spec;

    r->spec = *spec;
    r->spec.source.bytes_per_s = r->bandwidth.own_limit;
    int rc = dc_run_engine(r, err);
    r->spec = all;
    if (rc != 0)
        dc_volume_classify_no_space(r->work.volume, r->capacity, err);
    return rc;
}

static int fill_files(struct fill_run *r, struct dc_err *err)
{
    const struct dc_files_run run = {
        r->agent, r->job, r->files, &r->directories, {run_files, r}};

    return dc_run_files(&run, r->spec, &r->work, err);
}

/* Clones a local directory tree by streaming it as an archive. */
static int copy_tree(struct fill_run *r, struct dc_err *err)
{
    struct dc_tree_stream *pack = NULL;
    struct dc_err own = {0};

    if (dc_tree_stream_start(r->tree, &r->agent->tree_opener, &pack, err) != 0)
        return -1;
    r->spec.source = (struct dc_source_spec){.kind = DC_SOURCE_STREAM,
                                             .url = "the volume",
                                             .fd = dc_tree_stream_fd(pack),
                                             .compression = "none"};
    r->spec.device_nodes = true;
    int rc = fill_tree(r, false, err);
    if (dc_tree_stream_end(pack, &own) == 0)
        return rc;
    *err = own; /* The read error explains why the archive was truncated. */
    return dc_wrap(err, "read the source volume");
}

/* Clones a directory tree that another node streams as an archive. */
static int copy_remote_tree(struct fill_run *r, struct dc_err *err)
{
    r->spec.source.compression = "none";
    return fill_tree(r, false, err);
}

/* --- Resuming and starting over --- */

static int fill_file_system(struct fill_run *r, bool resume, struct dc_err *err)
{
    /* Creating and removing the work directory verifies that the volume is empty. */
    if (r->stays_empty)
        return dc_work_directory_begin(&r->work, false, err) == 0
                   ? dc_work_directory_end(&r->work, err)
                   : -1;
    if (r->files && !r->archive)
        return fill_files(r, err);
    if (r->tree)
        return copy_tree(r, err);
    if (r->remote_tree)
        return copy_remote_tree(r, err);
    return r->archive ? fill_tree(r, resume, err) : fill_file(r, resume, err);
}

/*
 * Removes partial data after a permanent failure, because the storage may be shared. Keeps it
 * if the fill can continue, for example with another upload or new credentials.
 */
static void discard_if_final(struct fill_run *r, const struct dc_err *why)
{
    const struct dc_field fields[] = {{"fill", r->job->record.fill_id}, {NULL, NULL}};
    const enum dc_remedy remedy = dc_err_remedy(why);
    struct dc_err err = {0};

    if (remedy == DC_REMEDY_RETRY || why->kind == DC_DENIED || dc_err_is_disk_full(why) ||
        (r->upload && remedy != DC_REMEDY_STORAGE))
        return;
    if (dc_work_directory_discard(&r->work, &err) != 0)
        dc_log_err(DC_LOG_WARN, "node", "cannot remove the data of a failed fill; continuing",
                   &err, fields);
}

static int fill_volume(struct fill_run *r, bool resume, struct dc_err *err)
{
    const struct dc_journal_record *rec = &r->job->record;

    if (r->block)
        return fill_block(r, err);
    r->work = DC_NO_WORK_DIRECTORY;
    r->work.content = r->files && !r->archive                   ? DC_WORK_FILES
                      : r->archive || r->tree || r->remote_tree ? DC_WORK_ARCHIVE
                                                                : DC_WORK_DISK;
    if (dc_work_directory_open(&r->work, rec->paths.target, r->agent->state_dir, rec->fill_id,
                               err) == 0 &&
        fill_file_system(r, resume, err) != 0)
        discard_if_final(r, err);
    dc_work_directory_close(&r->work);
    return err->kind == DC_OK ? 0 : -1;
}

/*
 * Returns true if a bad journal may have caused the error. Sources fail with the same error
 * kinds, which then costs one extra attempt.
 */
static bool is_journal_wrong(const struct fill_run *r, const struct dc_err *err)
{
    struct dc_job_status v;

    dc_job_get_status(r->agent->table, r->job, &v);
    return (err->kind == DC_PRECONDITION || err->kind == DC_CORRUPT) &&
           v.progress.written == v.progress.resumed;
}

static int start_over(struct fill_run *r, struct dc_err *err)
{
    const struct dc_journal_record *rec = &r->job->record;
    const struct dc_field fields[] = {
        {"fill", rec->fill_id}, {"claim", rec->claim}, {NULL, NULL}};

    dc_log_err(DC_LOG_WARN, "node",
               "the data of an earlier attempt cannot be used: starting over", err, fields);
    dc_err_clear(err);
    if (dc_progress_remove(r->agent->state_dir, rec->fill_id, err) != 0)
        return -1;
    dc_job_set_phase(r->agent->table, r->job, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    return fill_volume(r, false, err);
}

/*
 * Picks the event loop, and a group for sharing the download. Fills are matched by their
 * requested rate limit, because their actual share changes constantly.
 */
static int choose_loop(struct fill_run *r, struct dc_err *err)
{
    struct dc_agent *agent = r->agent;

    r->spec.source.bytes_per_s = r->bandwidth.own_limit;
    if (!dc_source_has_trait(&r->spec.source, DC_TRAIT_WEB) || r->archive || r->files) {
        r->task.loop = dc_loop_threads_next(agent->writers);
        return 0;
    }
    /* A child process can access all its fills' volumes, so namespaces never share one. */
    const char *ns = agent->sandboxing.mode == DC_SANDBOXING_OFF ? "" : r->job->tenant;
    if (dc_shared_download_enter(&agent->shared_downloads, ns, &r->spec, agent->writers,
                                 &r->download, err) != 0)
        return -1;
    r->task.loop = dc_shared_download_loop(r->download);
    r->spec.group = dc_shared_download_group(r->download);
    return 0;
}

static int try_fill(struct fill_run *r, struct dc_err *err)
{
    bool resume = r->spec.journal_path && access(r->spec.journal_path, F_OK) == 0;

    /* For an upload, this phase tells watchers that the fill is ready for data. */
    dc_job_set_phase(r->agent->table, r->job, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    if (fill_volume(r, resume, err) == 0)
        return 0;
    return resume && is_journal_wrong(r, err) ? start_over(r, err) : -1;
}

/*
 * Runs the fill, and queues it again if it is refused memory. An upload cannot be replayed, so
 * its client is told to retry instead.
 */
static int run_fill(struct fill_run *r, struct dc_err *err)
{
    struct dc_table *t = r->agent->table;

    while (try_fill(r, err) != 0) {
        if (err->kind != DC_NO_MEMORY || r->upload || !dc_table_requeue(t, r->job))
            return -1;
        dc_err_clear(err);
        dc_job_set_phase(t, r->job, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
        dc_jobs_schedule(r->agent);
        if (dc_table_await_run_slot(t, r->job, err) != 0)
            return -1;
    }
    return 0;
}

/*
 * Runs the engine again whenever the client restarts its upload. Sets `job->should_park` if the
 * job must go back to waiting for an upload.
 */
static int fill_uploads(struct fill_run *r, const Decant__V1alpha1__StartFillRequest *msg,
                        struct dc_err *err)
{
    enum dc_upload_next next;
    struct dc_job_status v;
    int rc;

    if (dc_upload_open(r->agent, r->job, msg, &r->upload, err) != 0)
        return -1;
    do {
        rc = dc_upload_begin_run(r->upload, &r->spec.source.inlet, err) == 0 ? run_fill(r, err)
                                                                             : -1;
        next = dc_upload_end_run(r->upload, err);
    } while (next == DC_UPLOAD_AGAIN);
    r->job->should_park = next == DC_UPLOAD_AWAITS;
    if (r->job->should_park)
        return dc_fail(err, DC_CANCELLED, 0, "waiting for another upload");
    dc_job_get_status(r->agent->table, r->job, &v);
    dc_upload_close(r->upload, rc == 0 ? v.progress.digest : NULL);
    return rc;
}

static int fill_remote(struct fill_run *r, const Decant__V1alpha1__StartFillRequest *msg,
                       struct dc_err *err)
{
    const Decant__V1alpha1__RemoteSource *from = msg->source->remote;

    r->remote_tree = !r->block && from->mode == DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    /*
     * A reader pod is untrusted, so it gets the limits of an Import. An exact copy of files
     * watches the free space instead, since it must be possible for any source.
     */
    if (!from->reader_endpoint[0])
        r->spec.device_nodes = true;
    else if (!r->compares_trees)
        r->spec.volume_bytes = DC_MAX(r->capacity, msg->volume->provisioned_bytes);
    if (dc_remote_source_open(r->agent, r->job, from, r->remote_tree, &r->remote, err) != 0)
        return -1;
    int rc = run_fill(r, err);
    dc_remote_source_close(r->remote);
    return rc;
}

/*
 * Points the fill at the attached clone source: its device, its directory tree or its disk.img.
 */
static int find_source_volume(struct fill_run *r, const struct dc_request *req, char **ret_disk,
                              struct dc_err *err)
{
    const char *target = r->job->record.source_volume.paths.target;

    r->spec.source.url = target;
    if (req->source_volume.block)
        return 0;
    if (!r->block) {
        r->tree = target;
        return 0;
    }
    if (dc_source_volume_find_disk(target, ret_disk, err) != 0)
        return -1;
    r->spec.source.url = *ret_disk;
    return 0;
}

/*
 * Switches the source to the image that the container runtime pulled for this worker pod, if
 * any.
 */
static int find_image(struct fill_run *r, int *ret, struct dc_err *err)
{
    struct dc_source_spec *source = &r->spec.source;

    if (!r->agent->local_image || !dc_source_has_trait(source, DC_TRAIT_LAYERS))
        return 0;
    if (dc_image_root_open(r->agent->local_image, ret, &r->job->labels, err) != 0)
        return -1;
    source->kind = DC_SOURCE_MOUNTED_IMAGE;
    source->fd = *ret;
    return 0;
}

/*
 * Downloads the checksum file, if any. Every attempt needs it, because a resumed image is still
 * verified as a whole.
 */
static int find_checksum(struct fill_run *r, const struct dc_request *req,
                         char ret[DC_DIGEST_TEXT], struct dc_err *err)
{
    const struct dc_checksum_file file = {&req->source, dc_request_checksum_file(req->msg),
                                          is_cancelled, r};

    if (!file.name)
        return 0;
    r->spec.checksum = ret;
    return dc_checksum_file_read(&r->agent->sandboxing, &file, ret, err);
}

/* --- Content checksum --- */

static bool on_checksum_progress(void *arg, uint64_t bytes)
{
    const struct fill_run *r = arg;
    struct dc_job_status v;

    dc_job_get_status(r->agent->table, r->job, &v);
    v.progress.verified += bytes;
    dc_job_set_progress(r->agent->table, r->job, &v.progress);
    dc_job_set_listed_files(r->agent->table, r->job, v.listed_files + (bytes == 0));
    return !is_cancelled(arg);
}

/*
 * Checksums the volume's files. A read error fails the fill only if `is_needed`, which means
 * that a clone must be verified.
 */
static int checksum_files(struct fill_run *r, bool is_needed, struct dc_err *err)
{
    char sum[DC_CONTENT_SUM_TEXT] = "";
    struct dc_tree_summary summary;
    struct dc_job_status v;

    dc_job_get_status(r->agent->table, r->job, &v);
    const struct dc_tree_sum_spec spec = {.directory = r->job->record.paths.target,
                                          .disk_sum = v.progress.content_sum,
                                          .reads_data = true,
                                          .skips_system_entries = true,
                                          .should_continue = on_checksum_progress,
                                          .arg = r};
    if (dc_tree_summarise(&spec, &summary, err) == 0) {
        dc_tree_summary_write_content_sum(&summary, sum);
    } else {
        if (is_needed || err->kind == DC_CANCELLED)
            return -1;
        dc_log_err(DC_LOG_WARN, "node", "copies of the volume cannot be compared; continuing",
                   err,
                   (const struct dc_field[]){{"fill", r->job->record.fill_id}, {NULL, NULL}});
        dc_err_clear(err);
    }
    dc_job_get_status(r->agent->table, r->job, &v);
    dc_job_set_listed_files(r->agent->table, r->job, 0);
    memcpy(v.progress.content_sum, sum, sizeof sum);
    dc_job_set_progress(r->agent->table, r->job, &v.progress);
    return 0;
}

static int check_content(struct fill_run *r, const char *expected, struct dc_err *err)
{
    struct dc_job_status v;

    if (!r->block && !r->compares_trees && checksum_files(r, expected[0], err) != 0)
        return -1;
    dc_job_get_status(r->agent->table, r->job, &v);
    return dc_content_sum_compare(v.progress.content_sum, expected, err);
}

/* --- Entry point --- */

/*
 * Returns true if no other fill runs, so that this one may use extra memory to decompress
 * faster. Always false in a worker pod with several volumes, whose memory limit has no room for
 * that.
 */
static bool is_only_running_fill(struct dc_agent *agent)
{
    if (agent->local_many)
        return false;
    dc_monitor_lock(&agent->table->monitor);
    unsigned n = agent->table->n_running;
    dc_monitor_unlock(&agent->table->monitor);
    return n <= 1;
}

/*
 * The start of a disk is always zeroed, because programs look for partition tables and file
 * systems there.
 */
#define ALWAYS_ZEROED_BYTES DC_MIB

/*
 * Chooses how to verify an exact copy. The engine verifies a disk by reading it back. Files are
 * instead checksummed on both volumes and compared.
 */
static void require_exact_copy(struct fill_run *r,
                               const Decant__V1alpha1__StartFillRequest *msg)
{
    const bool is_remote = msg->source->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_REMOTE;
    const Decant__V1alpha1__VolumeMode source_mode =
        is_remote ? msg->source->remote->mode : msg->source->volume->volume->mode;

    r->compares_trees = !r->block && source_mode == DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    r->shrinks = msg->shrinks;
    r->spec.verify = !r->compares_trees;
}

static int fill_from_source(struct dc_agent *agent, struct dc_job *job,
                            const struct dc_request *req, struct dc_err *err)
{
    const Decant__V1alpha1__StartFillRequest *msg = req->msg;
    /* A blank source finishes immediately, so it needs no journal. */
    bool blank = dc_source_has_trait(&req->source, DC_TRAIT_ZEROS);
    dc_autofree char *journal = dc_progress_path(agent->state_dir, job->record.fill_id);
    struct fill_run r = {
        .agent = agent,
        .job = job,
        .spec = {.id = job->record.fill_id,
                 .source = req->source,
                 .checksum = msg->checksum[0] ? msg->checksum : NULL,
                 .validator = msg->validator[0] ? msg->validator : NULL,
                 .journal_path = blank ? NULL : journal,
                 .preallocate = msg->preallocate,
                 .device_nodes = msg->device_nodes,
                 .reads_as_zeros = msg->volume->reads_as_zeros,
                 .zero_limit = msg->volume->tail_is_exempt ? ALWAYS_ZEROED_BYTES : 0,
                 .verify = msg->source->exact && msg->source->exact->verify,
                 .sums_content = msg->sums_content || msg->content_sum[0],
                 .memory_bytes = agent->fill_memory,
                 .fast_unpack = is_only_running_fill(agent),
                 .spill_dir = agent->spill_dir},
        .bandwidth = {.tenant = job->tenant, .own_limit = msg->bytes_per_s},
        .archive = dc_request_is_archive(msg->content_type),
        .stays_empty = blank && msg->source->blank->without_disk,
        .exact = msg->source->exact,
        .files = msg->source->files,
        .capacity = msg->volume->capacity_bytes,
        .disk_bytes = msg->volume->disk_bytes,
        .block = req->volume.block,
        .preallocate = msg->preallocate,
    };

    struct dc_disk_file_backup disk_file_backup = {0};
    char checksum[DC_DIGEST_TEXT];
    dc_autofree char *disk = NULL;
    dc_autoclose int image = -1;

    if (!journal)
        return dc_fail(err, DC_NO_MEMORY, 0, "path of the fill's journal");
    /*
     * Clones get no size limit: compression or a missing quota lets a volume hold more than its
     * nominal size.
     */
    if (!dc_source_has_trait(&req->source, DC_TRAIT_VOLUME))
        r.spec.volume_bytes = DC_MAX(r.capacity, msg->volume->provisioned_bytes);
    if (msg->content_type == DECANT__V1ALPHA1__CONTENT_TYPE__EXACT_COPY)
        require_exact_copy(&r, msg);
    if (r.exact && !req->source.compression)
        r.spec.format = r.exact->format;
    if (agent->local_volume && msg->checkpoint[0] &&
        !dc_source_has_trait(&req->source, DC_TRAIT_UPLOAD))
        dc_checkpoint_write(agent->state_dir, job->record.fill_id, false, msg->checkpoint);
    if (req->source_volume.driver && find_source_volume(&r, req, &disk, err) != 0)
        return -1;
    if (find_checksum(&r, req, checksum, err) != 0 || find_image(&r, &image, err) != 0 ||
        dc_disk_file_backup_detect(&disk_file_backup, &r, err) != 0 ||
        choose_loop(&r, err) != 0)
        return -1;
    int rc = dc_source_has_trait(&req->source, DC_TRAIT_UPLOAD)   ? fill_uploads(&r, msg, err)
             : dc_source_has_trait(&req->source, DC_TRAIT_PUSHED) ? fill_remote(&r, msg, err)
                                                                  : run_fill(&r, err);
    dc_shared_download_leave(r.download);
    return rc == 0 && r.spec.sums_content ? check_content(&r, msg->content_sum, err) : rc;
}

int dc_run_fill(struct dc_agent *agent, struct dc_job *job, const struct dc_request *req,
                struct dc_err *err)
{
    if (req->msg->source->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_ADDED_SPACE)
        return dc_run_added_space(agent, job, req->msg, err);
    return fill_from_source(agent, job, req, err);
}

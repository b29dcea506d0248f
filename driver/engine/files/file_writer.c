// SPDX-License-Identifier: Apache-2.0
/*
 * files/file_writer.c - opens a file, writes and hashes each job's data, then verifies the
 * checksum and sets the owner and mode.
 */
#include "files/file_writer.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "base/num.h"
#include "base/system/cgroup.h"
#include "base/system/files.h"
#include "base/text/text.h"

/*
 * Removes from `usual` what `granted` lacks. The group's permissions are dropped if the entry
 * would get group 0 instead of its own, because most containers run with that group.
 */
static mode_t restrict_mode(const struct file_meta *m, mode_t usual, mode_t granted,
                            bool has_root_group)
{
    return usual & granted & (has_root_group || m->gid != (gid_t)-1 ? 0777 : 0707);
}

mode_t file_meta_choose_file_mode(const struct file_meta *m, mode_t mode, bool has_root_group)
{
    const mode_t usual = m->file_mode | (mode & S_IXUSR ? (m->file_mode & 0444) >> 2 : 0);

    return m->keeps_private_files && !(mode & S_IROTH)
               ? restrict_mode(m, usual, mode | S_IRUSR, has_root_group)
               : usual;
}

mode_t file_meta_choose_directory_mode(const struct file_meta *m, mode_t mode,
                                       bool has_root_group)
{
    return m->keeps_private_directories && !(mode & S_IROTH && mode & S_IXOTH)
               ? restrict_mode(m, m->directory_mode, mode | S_IRWXU, has_root_group)
               : m->directory_mode;
}

int file_meta_apply(const struct file_meta *m, int fd, mode_t mode, struct dc_err *err)
{
    if (m->uid != (uid_t)-1 && fchown(fd, m->uid, m->gid) != 0)
        return tree_fail_owner(errno, m->uid, m->gid, err);
    return fchmod(fd, mode) == 0
               ? 0
               : dc_fail(err, tree_target_error_kind(errno), errno, "set its permissions");
}

void written_file_close(struct written_file *f)
{
    dc_close_at(&f->fd);
    file_digest_done(&f->digest);
}

/* --- Digests --- */

static int begin_digest(struct written_file *f, struct dc_err *err)
{
    file_digest_done(&f->digest);
    f->summed = 0;
    return f->entry.digest[0] ? file_digest_init(&f->digest, &f->entry, f->frame, f->parts, err)
                              : 0;
}

static int add_bytes(struct written_file *f, const char *data, size_t len, struct dc_err *err)
{
    f->summed += len;
    return file_digest_add(&f->digest, f->summed - len, data, len, err);
}

static int sum_in_order(struct file_writer *w, struct write_job *job, struct dc_err *err)
{
    struct written_file *f = job->file;

    if (job->off == f->summed && add_bytes(f, job->buf, job->len, err) != 0)
        return -1;
    while (f->summed < job->complete) {
        const size_t len = (size_t)DC_MIN((uint64_t)job->cap, job->complete - f->summed);

        if (w->stop)
            return dc_fail(err, DC_CANCELLED, 0, "the fill was cancelled");
        if (dc_file_read_at(f->fd, job->buf, len, f->summed) < len)
            return dc_fail(err, DC_DEVICE, errno, "read it back");
        if (add_bytes(f, job->buf, len, err) != 0)
            return -1;
    }
    return 0;
}

static int sum_by_backlog(struct file_writer *w, const struct write_job *job,
                          struct dc_err *err)
{
    struct written_file *f = job->file;
    struct md5_chunks *chunks = &w->chunks[f->thread];

    f->summed = md5_backlog_advance(&w->backlog, &f->md5, job->complete, chunks);
    if (job->complete < f->entry.size)
        return 0;
    const int rc = md5_backlog_finish(&w->backlog, &f->md5, &w->stop, chunks, err);
    f->md5.digest = NULL;
    return rc;
}

static int sum_job(struct file_writer *w, struct write_job *job, struct dc_err *err)
{
    struct written_file *f = job->file;

    if (f->entry.digest[0])
        return f->md5.digest ? sum_by_backlog(w, job, err) : sum_in_order(w, job, err);
    f->summed = job->complete;
    return 0;
}

/* --- One job --- */

/*
 * Reopens a partly written file. The earlier run may have completed it after its last
 * checkpoint and made it read-only.
 */
static int reopen_file(struct tree *t, struct written_file *f, struct dc_err *err)
{
    const char *name = NULL;
    struct stat st;
    int dir = -1;

    if (tree_make_parent(t, f->entry.path, &dir, &name, err) != 0)
        return -1;
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(st.st_mode) ||
        (uint64_t)st.st_size != f->entry.size)
        return dc_fail(err, DC_CHANGED, 0, "the part that an earlier run wrote is missing");
    if ((st.st_mode & 0600) != 0600 && fchmodat(dir, name, 0600, 0) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "make it writable");
    f->fd = openat(dir, name, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
    return f->fd >= 0 ? 0
                      : dc_fail(err, tree_target_error_kind(errno), errno,
                                "open the part that an earlier run wrote");
}

static int open_file(struct tree *t, const struct write_job *job, struct dc_err *err)
{
    struct written_file *f = job->file;

    if (begin_digest(f, err) != 0)
        return -1;
    if (f->exists)
        return reopen_file(t, f, err);
    if (tree_make_file(t, f->entry.path, &f->fd, err) != 0)
        return -1;
    if (job->len < f->entry.size && f->entry.size != FILE_SIZE_UNKNOWN &&
        ftruncate(f->fd, (off_t)f->entry.size) != 0)
        return dc_fail(err, tree_target_error_kind(errno == EINVAL ? EFBIG : errno), errno,
                       "set its size to %" PRIu64 " bytes", f->entry.size);
    return 0;
}

/*
 * Adds an MD5 file to the backlog, unless it arrives in one buffer and can be hashed directly.
 */
static void join_backlog(struct file_writer *w, const struct write_job *job)
{
    struct written_file *f = job->file;

    if (!w->chunks || !dc_starts_with(f->entry.digest, "md5:") || f->parts->n > 0 ||
        job->len == f->entry.size)
        return;
    f->md5 = (struct md5_file){.fd = f->fd, .digest = f->digest.content_sum.hash};
    md5_backlog_join(&w->backlog, &f->md5);
}

static int finish_file(struct file_writer *w, struct tree *t, struct write_job *job,
                       struct dc_err *err)
{
    struct written_file *f = job->file;
    const mode_t mode =
        f->frame ? file_meta_choose_file_mode(w->meta, f->frame->mode, f->frame->has_root_group)
                 : w->meta->file_mode;

    if (f->entry.digest[0] && file_digest_compare(&f->digest, err) != 0) {
        job->needs_parts = f->parts->are_guessed;
        if (!job->needs_parts)
            return -1;
        dc_err_clear(err);
        return begin_digest(f, err);
    }
    if (file_meta_apply(w->meta, f->fd, mode, err) != 0)
        return -1;
    file_digest_done(&f->digest);
    page_drop_add(&w->drops[f->thread], f->fd, f->entry.size);
    return tree_close_file(t, &f->fd, err) == 0 ? tree_flush_cached_dir(t, err) : -1;
}

static int run_job(struct file_writer *w, struct tree *t, struct write_job *job,
                   struct dc_err *err)
{
    struct written_file *f = job->file;
    const size_t len = f->text ? strlen(f->text) : job->len;

    if (f->fd < 0) {
        if (open_file(t, job, err) != 0)
            return -1;
        join_backlog(w, job);
    }
    if (dc_file_write_at(f->fd, f->text ? f->text : job->buf, len, job->off) < len)
        return dc_fail(err, tree_target_error_kind(errno), errno,
                       "write its data at byte %" PRIu64, job->off);
    if (sum_job(w, job, err) != 0)
        return -1;
    page_drop_behind(f->fd, f->summed, &f->dropped);
    return job->complete == f->entry.size ? finish_file(w, t, job, err) : 0;
}

/* --- The threads --- */

static void run_thread(void *arg, unsigned index)
{
    struct file_writer *w = arg;
    struct dc_link *link;

    while ((link = dc_channel_take(&w->jobs[index]))) {
        struct write_job *job = dc_container_of(link, struct write_job, link);

        /* Skip jobs after an error, so that the file never counts as complete. */
        if (job->file->err.kind == DC_OK)
            (void)run_job(w, &w->trees[index], job, &job->file->err);
        job->err = job->file->err;
        dc_loop_post(w->loop, &job->completion);
    }
}

int file_writer_open(struct file_writer *w, struct dc_loop *loop, int root,
                     const struct file_meta *meta, struct dc_err *err)
{
    const unsigned threads =
        DC_MIN(DC_MAX(dc_count_processors(), (unsigned)FILE_WRITER_MIN_THREADS),
               (unsigned)FILE_WRITER_MAX_THREADS);

    if (threads == FILE_WRITER_MIN_THREADS)
        /* If this allocation fails, hashing is only slower. */
        w->chunks = aligned_alloc(WRITE_BUFFER_ALIGN, threads * sizeof *w->chunks);
    md5_backlog_init(&w->backlog);
    w->loop = loop;
    w->meta = meta;
    w->threads = (struct dc_threads){.run = run_thread, .arg = w};
    for (unsigned i = 0; i < FILE_WRITER_MAX_THREADS; i++) {
        dc_channel_init(&w->jobs[i]);
        w->trees[i].root = w->trees[i].cached_dir = -1;
    }
    for (unsigned i = 0; i < threads; i++) {
        if (tree_open_below(root, ".", &w->trees[i], err) != 0)
            return -1;
    }
    int rc = dc_threads_start(&w->threads, threads);
    return rc == 0 ? 0 : dc_fail(err, DC_NO_MEMORY, rc, "start a thread for the files");
}

void file_writer_put(struct file_writer *w, struct write_job *job)
{
    (void)dc_channel_put(&w->jobs[job->file->thread], &job->link);
}

void file_writer_close_completed(struct file_writer *w)
{
    for (unsigned i = 0; i < FILE_WRITER_MAX_THREADS; i++)
        page_drop_done(&w->drops[i]);
}

void file_writer_close(struct file_writer *w)
{
    for (unsigned i = 0; i < FILE_WRITER_MAX_THREADS; i++)
        dc_channel_end(&w->jobs[i]);
    dc_threads_join(&w->threads);
    md5_backlog_done(&w->backlog);
    free(w->chunks);
    for (unsigned i = 0; i < FILE_WRITER_MAX_THREADS; i++) {
        dc_channel_done(&w->jobs[i]);
        tree_close(&w->trees[i]);
    }
}

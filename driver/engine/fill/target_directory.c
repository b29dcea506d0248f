// SPDX-License-Identifier: Apache-2.0
/* fill/target_directory.c - decides where an archive is unpacked, and completes the target. */
#include "fill/target_directory.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "archive/safe_paths.h"
#include "base/err.h"
#include "base/error_advice.h"
#include "base/num.h"
#include "base/system/file_system.h"
#include "base/system/files.h"
#include "base/text/buf.h"
#include "base/text/text.h"
#include "chain/names.h"
#include "decant/cleanup.h"
#include "fill/state.h"
#include "location/source_kinds.h"
#include "source/backup/table.h"

#define PREFIX ".decant-restore-"
/* The name of a work directory has this many digits for the source, and for its content. */
enum { HALF = 8, NAME_LEN = sizeof PREFIX - 1 + HALF + HALF };

bool dc_fill_is_backup(const struct dc_source_spec *source)
{
    return source->compression || (source->url && dc_chain_is_index(source->url));
}

static int fail_in_target(const char *doing, const char *name, struct dc_err *err)
{
    return dc_fail(err, tree_target_error_kind(errno), errno, "cannot %s %s in the target",
                   doing, name);
}

static bool has_file(const struct target_directory *d, const char *name)
{
    struct stat st;

    return fstatat(d->work.volume, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode);
}

/* --- Names --- */

/* The user may keep the journal in the target. */
static bool is_journal(const void *fill, const char *name)
{
    const struct dc_fill *f = fill;

    return f->request.spec.journal_path &&
           journal_is_at(f->request.spec.journal_path, f->out.directory.work.volume, name);
}

static bool is_foreign(const void *fill, const char *name)
{
    return fill_directory_is_foreign(fill, name);
}

/* No backup can contain a file that is named after its own hash. */
static int hash_backup(const struct dc_fill *f, char ret[DC_SHA256_HEX], struct dc_err *err)
{
    const char *identity = chain_resume_get_identity(f);
    char text[DC_SHA256_HEX + 32];

    if (identity) {
        memcpy(ret, identity, DC_SHA256_HEX);
        return 0;
    }
    (void)snprintf(text, sizeof text, "%s %" PRIu64, f->request.resource_name,
                   f->source.info.served_bytes);
    return dc_sha256_hex(text, strlen(text), ret, err);
}

/* Sets the names for the work directory `name`. */
static int set_names(struct target_directory *d, const char *name, struct dc_err *err)
{
    (void)snprintf(d->work.name, sizeof d->work.name, "%.*s", NAME_LEN, name);
    (void)snprintf(d->log_name, sizeof d->log_name, "%s.log", d->work.name);
    free(d->work.record);
    d->work.record = dc_asprintf("%s.names", d->work.name);
    return d->work.record ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "name of the work directory");
}

/* --- The log --- */

static int open_log(struct target_directory *d, bool keeps_content, struct dc_err *err)
{
    d->log = openat(d->work.volume, d->log_name,
                    O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC |
                        (keeps_content ? 0 : O_TRUNC),
                    0600);
    return d->log >= 0 ? 0 : fail_in_target("create", d->log_name, err);
}

static int remove_log(struct target_directory *d, struct dc_err *err)
{
    dc_fd_close(&d->log);
    return unlinkat(d->work.volume, d->log_name, 0) == 0 || errno == ENOENT
               ? 0
               : fail_in_target("remove", d->log_name, err);
}

/* Removes the log from a root that has its final permissions and time. */
static int remove_log_in_place(struct target_directory *d, struct dc_err *err)
{
    const int root = d->work.volume;
    struct stat st;

    if (!has_file(d, d->log_name))
        return 0;
    if (fstat(root, &st) != 0)
        return fail_in_target("stat", ".", err);
    /* These calls fail if another user owns the root, whose metadata is then not ours. */
    (void)fchmod(root, (st.st_mode & 07777) | S_IRWXU);
    if (remove_log(d, err) != 0)
        return -1;
    (void)fchmod(root, st.st_mode & 07777);
    (void)futimens(root, (struct timespec[]){{.tv_nsec = UTIME_OMIT}, st.st_mtim});
    return dc_dir_sync(root, err);
}

/* --- Opening --- */

static int discard_work(struct target_directory *d, struct dc_err *err)
{
    return remove_log(d, err) == 0 ? dc_work_directory_discard(&d->work, err) : -1;
}

/*
 * Removes the work directory of a run that read another version of this source, or the same
 * backup under another name. Not if that run had begun to move its files.
 */
static int discard_if_outdated(void *arg, const char *name, struct dc_err *err)
{
    const struct target_directory *d = arg;
    const char *own = d->work.name;
    struct target_directory other = {.work = {.content = DC_WORK_BACKUP,
                                              .is_own = d->work.is_own,
                                              .arg = d->work.arg,
                                              .volume = d->work.volume,
                                              .fd = -1},
                                     .log = -1};

    if (strlen(name) != NAME_LEN || !dc_starts_with(name, PREFIX) ||
        (strncmp(name, own, NAME_LEN - HALF) == 0) ==
            (strcmp(name + NAME_LEN - HALF, own + NAME_LEN - HALF) == 0))
        return 0;
    int rc = set_names(&other, name, err);
    if (rc == 0 && !has_file(d, other.work.record))
        rc = dc_work_directory_begin(&other.work, true, err) == 0 ? discard_work(&other, err)
                                                                  : -1;
    other.work.volume = -1;
    dc_work_directory_close(&other.work);
    return rc;
}

static int open_staged(struct dc_fill *f, struct target_directory *d, struct dc_err *err)
{
    const struct chain_resume *chain = &f->checkpoint.chain;
    const bool resumes = chain->resumed_at > 0 && dc_work_directory_exists(&d->work);

    if (dc_dir_each(d->work.volume, discard_if_outdated, d, err) != 0 ||
        dc_work_directory_begin(&d->work, resumes, err) != 0)
        return -1;
    d->layout = DIRECTORY_STAGED;
    if (!resumes && remove_log(d, err) != 0)
        return -1;
    /* Without the log, there are no checkpoints, and a resumed restore starts over. */
    if (chain->is_tracked)
        (void)open_log(d, resumes, &(struct dc_err){0});
    return 0;
}

static int open_in_place(struct dc_fill *f, struct target_directory *d, const char *log_name,
                         struct dc_err *err)
{
    const struct chain_resume *chain = &f->checkpoint.chain;
    const bool is_reserved = f->request.spec.journal_target != NULL;

    d->has_earlier_files = has_file(d, log_name);
    if (!d->has_earlier_files && dc_work_directory_check_empty(&d->work, err) != 0) {
        /* The agent empties its directory, and tries again. */
        if (is_reserved) {
            err->kind = DC_PRECONDITION;
            f->checkpoint.resumed = 0;
        }
        return -1;
    }
    (void)snprintf(d->log_name, sizeof d->log_name, "%s", log_name);
    d->layout = DIRECTORY_IN_PLACE;
    if (is_reserved && !chain->is_tracked && !d->has_earlier_files)
        return 0;
    if (open_log(d, chain->resumed_at > 0, err) != 0)
        return -1;
    if (d->lacks_room || !chain->is_tracked)
        dc_fd_close(&d->log);
    return 0;
}

static int open_backup(struct dc_fill *f, struct target_directory *d, struct dc_err *err)
{
    char hash[DC_SHA256_HEX], name[NAME_LEN + 1], long_name[sizeof d->log_name];

    if (d->layout == DIRECTORY_STAGED && d->lacks_room && discard_work(d, err) != 0)
        return -1;
    dc_fd_close(&d->log);
    if (hash_backup(f, hash, err) != 0)
        return -1;
    (void)snprintf(name, sizeof name, PREFIX "%.*s%.*s", HALF, f->request.resource_name, HALF,
                   hash);
    (void)snprintf(long_name, sizeof long_name, PREFIX "%.32s", hash);
    d->layout = DIRECTORY_CLOSED;
    dc_fd_close(&d->work.fd);
    if (set_names(d, name, err) != 0)
        return -1;
    return f->request.spec.journal_target || d->lacks_room || has_file(d, long_name)
               ? open_in_place(f, d, long_name, err)
               : open_staged(f, d, err);
}

/* These estimates set no limit, since some file systems hold more than they report. */
static void read_needed_space(struct dc_source *source, struct target_directory *d)
{
    const struct dc_backup_table *t =
        source && source->table ? dc_source_find_table(source, false) : NULL;

    if (!t || t->state != DC_TABLE_PRESENT || t->head.record.kind != DC_BACKUP_FILES)
        return;
    d->needed_bytes = t->head.record.space;
    d->needed_inodes = t->head.record.inodes;
}

int fill_directory_open(struct dc_fill *f)
{
    struct target_directory *d = &f->out.directory;
    struct tree target;

    /* Keep the root open, because unpacking in a sandbox changes the working directory. */
    if (!d->has_root) {
        if (tree_open(f->request.spec.target_path, &target, &f->err) != 0)
            return -1;
        d->work = (struct dc_work_directory){.content = DC_WORK_BACKUP,
                                             .limits_access = true,
                                             .is_own = is_journal,
                                             .arg = f,
                                             .volume = target.root,
                                             .fd = -1};
        d->log = -1;
        d->has_root = true;
    }
    if (!dc_fill_is_backup(&f->request.spec.source)) {
        d->layout = DIRECTORY_MERGED;
        return 0;
    }
    read_needed_space(f->source.readers[0].pipe.source, d);
    if (open_backup(f, d, &f->err) != 0)
        return -1;
    f->out.touched |= f->checkpoint.resumed > 0;
    return 0;
}

int fill_directory_open_sink(struct dc_fill *f, struct dc_archive_options *options)
{
    const struct target_directory *d = &f->out.directory;
    const bool is_staged = d->layout == DIRECTORY_STAGED;

    options->is_volume_copy = d->layout != DIRECTORY_MERGED;
    options->replaces_earlier_run = d->layout == DIRECTORY_IN_PLACE && d->has_earlier_files;
    options->work_directory = is_staged ? d->work.name : NULL;
    options->measures_shortfall = is_staged || d->log >= 0;
    options->log = d->log;
    options->is_foreign = d->layout == DIRECTORY_IN_PLACE ? is_foreign : NULL;
    options->arg = f;
    options->from = f->checkpoint.chain.unpacked;
    return dc_sink_archive_open_below(d->work.volume, is_staged ? d->work.name : ".", options,
                                      &f->out.sink, &f->err);
}

/* --- Ending --- */

/* The journal and the log last until the files are in place, so that a kill costs little. */
int fill_directory_publish(struct dc_fill *f)
{
    struct target_directory *d = &f->out.directory;
    struct dc_err *err = &f->err;

    if (d->layout == DIRECTORY_STAGED &&
        (dc_work_directory_move(&d->work, err) != 0 || checkpoint_discard(f, err) != 0 ||
         remove_log(d, err) != 0 || dc_work_directory_finish(&d->work, err) != 0))
        return -1;
    if (d->layout == DIRECTORY_IN_PLACE &&
        (checkpoint_discard(f, err) != 0 || remove_log_in_place(d, err) != 0))
        return -1;
    d->layout = DIRECTORY_PUBLISHED;
    return dc_sink_archive_check_nodes(f->out.sink, err);
}

bool fill_directory_give_up_overhead(struct dc_fill *f)
{
    struct target_directory *d = &f->out.directory;
    const struct dc_source_spec *source = &f->request.spec.source;

    if (d->lacks_room || !f->out.sink || (f->err.sys != ENOSPC && f->err.sys != EDQUOT) ||
        dc_source_has_trait(source, DC_TRAIT_PIPE) ||
        dc_source_has_trait(source, DC_TRAIT_PUSHED))
        return false;
    const bool failed_to_move = d->layout == DIRECTORY_STAGED && S_ISDIR(d->work.top.st_mode);
    d->lacks_room = failed_to_move || dc_sink_archive_almost_fits(f->out.sink);
    return d->lacks_room;
}

void fill_directory_close(struct dc_fill *f)
{
    struct target_directory *d = &f->out.directory;

    if (!d->has_root)
        return;
    /* If this fails, the next run removes the rest. */
    if (d->layout == DIRECTORY_STAGED && !f->checkpoint.saved)
        (void)discard_work(d, &(struct dc_err){0});
    dc_fd_close(&d->log);
    dc_work_directory_close(&d->work);
}

/* --- Reporting --- */

void fill_directory_explain_no_space(const struct dc_fill *f, struct dc_err *err)
{
    const struct target_directory *d = &f->out.directory;
    char size[DC_SIZE_TEXT];

    if (!dc_err_is_disk_full(err) || d->needed_inodes == 0)
        return;
    dc_err_append(err, "; the files of the backup need about %s and %" PRIu64 " inodes",
                  dc_size_text(d->needed_bytes, size), d->needed_inodes);
    /* For a PVC, the agent and the controller give the advice. */
    if (!f->request.spec.journal_target && f->request.spec.volume_bytes == 0)
        dc_err_append(err, ". Restore it to a file system that has that much free");
}

void fill_directory_report(const struct dc_fill *f, struct dc_fill_progress *p)
{
    const struct target_directory *d = &f->out.directory;
    dc_autobuf struct dc_buf note = DC_BUF(DC_KIB);
    struct dc_archive_counts c;

    dc_sink_archive_counts(f->out.sink, &c);
    const uint64_t reduced = c.access_reduced + d->work.made_private;
    if (c.owners_skipped > 0)
        (void)dc_buf_addf(&note, "; the owners of %" PRIu64 " files were not kept, %s",
                          c.owners_skipped,
                          geteuid() == 0 ? DC_OWNERS_REFUSED : "as only root can set them");
    if (reduced > 0)
        (void)dc_buf_addf(&note,
                          "; the permissions of %" PRIu64
                          " %s were reduced, because an owner, group or ACL could not be set",
                          reduced, reduced == 1 ? "file" : "files");
    if (c.attributes_skipped > 0)
        (void)dc_buf_addf(
            &note,
            "; %" PRIu64
            " extended %s left out, which the file system does not support: %.100s%s",
            c.attributes_skipped,
            c.attributes_skipped == 1 ? "attribute was" : "attributes were", c.first_skipped,
            c.attributes_skipped == 1 ? "" : " and others");
    (void)snprintf(p->note, sizeof p->note, "%s", note.len > 0 ? note.data + strlen("; ") : "");
    /* fill_directory_close() removes everything. */
    if (d->layout == DIRECTORY_STAGED && !f->checkpoint.saved && f->state == FILL_FAILED)
        p->touched = false;
}

int fill_directory_get_tree(const struct dc_fill *f)
{
    const struct target_directory *d = &f->out.directory;

    return d->layout == DIRECTORY_STAGED ? d->work.fd : d->work.volume;
}

bool fill_directory_is_foreign(const struct dc_fill *f, const char *name)
{
    const struct target_directory *d = &f->out.directory;

    return dc_fs_is_system_entry(name) ||
           (d->layout == DIRECTORY_IN_PLACE &&
            (strcmp(name, d->log_name) == 0 || is_journal(f, name)));
}

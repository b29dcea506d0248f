// SPDX-License-Identifier: Apache-2.0
/* archive/unpack_log.c - writes and replays the log of an extraction. */
#include "archive/unpack_log.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "archive/entry_path.h"
#include "archive/xattrs.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"

/* Followed by the seed, and then the records. Version 1 had no seed, and is not continued. */
#define MAGIC        "decant-unpack-log 2\n"
#define FIRST_RECORD (sizeof MAGIC - 1 + sizeof(uint64_t))
/* A smaller file is extracted again. So is one whose header would take 1/256 of its size. */
#define RESUMABLE_FILE_BYTES (4 * DC_MIB)
#define HEADER_SHARE         256
#define RECORD_MAX           (16 * DC_MIB)

/* Followed by the NUL-terminated path and the data. A tar header has no path. */
struct log_record {
    uint32_t path_len, data_len;
    /* For a directory, whose data is its default ACL. */
    uint32_t mode, mtime_ns;
    int64_t mtime_s;
};

struct unpack_log {
    struct tree *tree;
    int fd; /* Borrowed. -1 if there are no more checkpoints. */
    uint64_t bytes, seed;
    struct unpack_log_subject subject; /* Zeroed unless an extraction is running. */

    /* The remaining offsets count from the start of the archive. */
    struct dc_archive_position from; /* Where this run began. */
    struct dc_archive_position
        reached; /* The latest position from which a run could continue. */
    struct dc_archive_position verified; /* The latest one within the verified blocks. */
    struct dc_archive_position durable;
    struct dc_stream_point blocks[2]; /* The last two marked boundaries, oldest first. */

    const char *input; /* The current buffer. */
    uint64_t input_at, input_end;
    char *replayed_header;
    size_t replayed_len;

    bool in_header;
    struct dc_buf header; /* The bytes of the current header that have been collected. */
    struct dc_archive_position entry; /* The position of the current entry. */
    uint64_t content_at;
};

/* --- The file --- */

static int fail_unusable(int sys, struct dc_err *err)
{
    return dc_fail(err, DC_PRECONDITION, sys,
                   "the log or the files of the interrupted restore are missing or damaged");
}

void unpack_log_stop(struct unpack_log *l)
{
    if (l)
        l->fd = -1;
}

uint64_t unpack_log_get_bytes(const struct unpack_log *l)
{
    return l ? l->bytes : 0;
}

uint64_t unpack_log_get_seed(const struct unpack_log *l)
{
    return l ? l->seed : 0;
}

static void append_bytes(struct unpack_log *l, const void *data, size_t len)
{
    if (l->fd < 0 || dc_file_write_at(l->fd, data, len, l->bytes) < len) {
        unpack_log_stop(l);
        return;
    }
    l->bytes += len;
}

static void append_record(struct unpack_log *l, const struct log_record *r, const char *path,
                          const void *data)
{
    append_bytes(l, r, sizeof *r);
    append_bytes(l, path, r->path_len);
    append_bytes(l, data, r->data_len);
}

static void log_directory(void *arg, const char *path, mode_t mode,
                          const struct timespec *mtime, const void *acl, size_t acl_len)
{
    const struct log_record r = {.path_len = (uint32_t)strlen(path) + 1,
                                 .data_len = (uint32_t)acl_len,
                                 .mode = mode,
                                 .mtime_ns = (uint32_t)mtime->tv_nsec,
                                 .mtime_s = mtime->tv_sec};

    append_record(arg, &r, path, acl);
}

static int reopen_log(struct unpack_log *l, struct dc_err *err)
{
    char magic[sizeof MAGIC] = "";
    struct stat st;

    l->bytes = l->from.log_bytes;
    if (fstat(l->fd, &st) != 0)
        return fail_unusable(errno, err);
    if ((uint64_t)st.st_size < l->bytes ||
        dc_file_read_at(l->fd, magic, strlen(MAGIC), 0) == 0 || strcmp(magic, MAGIC) != 0 ||
        dc_file_read_at(l->fd, &l->seed, sizeof l->seed, strlen(MAGIC)) < sizeof l->seed ||
        l->from.entry_at > l->from.stream.at)
        return fail_unusable(0, err);
    return 0;
}

static void begin_log(struct unpack_log *l)
{
    /* A checkpoint relies on syncfs(2). */
    if (l->tree->flushes_each || getrandom(&l->seed, sizeof l->seed, 0) != sizeof l->seed)
        unpack_log_stop(l);
    l->seed &= INT64_MAX;
    l->from.counts.fingerprint = l->seed;
    append_bytes(l, MAGIC, strlen(MAGIC));
    append_bytes(l, &l->seed, sizeof l->seed);
}

int unpack_log_open(struct tree *t, int fd, const struct dc_archive_position *from,
                    struct unpack_log **ret, struct dc_err *err)
{
    struct unpack_log *l = malloc(sizeof *l);

    if (!l)
        return dc_fail(err, DC_NO_MEMORY, 0, "log of the archive");
    *l = (struct unpack_log){.tree = t,
                             .fd = fd,
                             .from = *from,
                             .reached = *from,
                             .verified = *from,
                             .durable = *from,
                             .blocks = {from->stream.point, from->stream.point},
                             .input_at = from->entry_at,
                             .input_end = from->entry_at,
                             .header = DC_BUF(RECORD_MAX)};
    if (from->stream.at > 0 && reopen_log(l, err) != 0) {
        unpack_log_free(l);
        return -1;
    }
    if (from->stream.at == 0)
        begin_log(l);
    *ret = l;
    return 0;
}

void unpack_log_free(struct unpack_log *l)
{
    if (!l)
        return;
    dc_buf_free(&l->header);
    free(l->replayed_header);
    free(l);
}

/* --- Continuing an earlier run --- */

/* The earlier run may have got as far as giving the directory its final metadata. */
static int reopen_directory(struct tree *t, const char *path, bool has_default_acl,
                            struct dc_err *err)
{
    dc_autoclose int fd = -1;
    struct dc_err cause = {0};

    if (tree_unlock_dir(t, path, &cause) != 0 ||
        (has_default_acl && tree_open_dir(t, path, &fd, &cause) != 0))
        return fail_unusable(cause.sys, err);
    if (has_default_acl)
        acl_remove(fd, ACL_DEFAULT);
    return 0;
}

static int load_record(struct unpack_log *l, uint64_t *at, struct dc_err *err)
{
    char path[PATH_MAX];
    struct log_record r;

    if (dc_file_read_at(l->fd, &r, sizeof r, *at) < sizeof r || r.path_len > PATH_MAX ||
        r.data_len > RECORD_MAX)
        return fail_unusable(0, err);
    const bool is_replayed = *at == l->from.header_record;
    const size_t len = (size_t)r.path_len + r.data_len;
    const uint64_t body_at = *at + sizeof r;

    *at = body_at + len;
    if (r.path_len == 0 && !is_replayed)
        return 0;
    dc_autofree char *body = malloc(len + 1);
    if (!body)
        return dc_fail(err, DC_NO_MEMORY, 0, "log of the archive");
    if (dc_file_read_at(l->fd, body, len, body_at) < len)
        return fail_unusable(errno, err);
    if (r.path_len == 0) {
        l->replayed_header = dc_steal(body);
        l->replayed_len = len;
        return 0;
    }
    if (body[r.path_len - 1] != '\0' ||
        entry_path_clean(body[0] ? body : ".", path, &(struct dc_err){0}) != 0)
        return fail_unusable(0, err);
    if (reopen_directory(l->tree, path, r.data_len > 0, err) != 0)
        return -1;
    return deferred_dirs_add(l->subject.deferred, path, r.mode,
                             &(struct timespec){.tv_sec = r.mtime_s, .tv_nsec = r.mtime_ns},
                             body + r.path_len, r.data_len, err);
}

static int load_records(struct unpack_log *l, struct dc_err *err)
{
    const uint64_t replayed = l->from.stream.at - l->from.entry_at;

    for (uint64_t at = FIRST_RECORD; at < l->from.log_bytes;) {
        if (load_record(l, &at, err) != 0)
            return -1;
    }
    return replayed == 0 || (l->replayed_len > 0 && l->replayed_len < replayed)
               ? 0
               : fail_unusable(0, err);
}

int unpack_log_begin(struct unpack_log *l, const struct unpack_log_subject *subject,
                     struct dc_err *err)
{
    if (!l)
        return 0;
    const struct dc_archive_counts *before = &l->from.counts;
    struct unpack_counts *counts = subject->counts;

    l->subject = *subject;
    memcpy(counts->left.first, before->first_skipped, sizeof counts->left.first);
    counts->left.n = before->attributes_skipped;
    counts->left.owners = before->owners_skipped;
    counts->left.reduced = before->access_reduced;
    counts->fingerprint = before->fingerprint;
    counts->bytes = before->bytes;
    counts->entries = *subject->entries_made = before->entries;
    if (load_records(l, err) != 0)
        return -1;
    subject->deferred->on_add = log_directory;
    subject->deferred->arg = l;
    return 0;
}

void unpack_log_end(struct unpack_log *l)
{
    if (l)
        l->subject = (struct unpack_log_subject){0};
}

uint64_t unpack_log_get_written(const struct unpack_log *l)
{
    return l ? l->from.stream.at - DC_MIN(l->from.stream.at, l->content_at) : 0;
}

/* --- Following the input --- */

/* Collects the part of the current header that lies in the current buffer, before `end`. */
static void collect_header(struct unpack_log *l, uint64_t end)
{
    const uint64_t at = l->entry.entry_at + l->header.len;

    if (l->in_header && l->input_at <= at && at < end)
        (void)dc_buf_add(&l->header, l->input + (at - l->input_at), (size_t)(end - at));
}

int unpack_log_read(struct unpack_log *l, const struct unpack_input *input, const char **ret,
                    size_t *ret_len, struct dc_err *err)
{
    static const char zeros[64 * 1024];

    if (!l)
        return input->next(input->arg, ret, ret_len, err);
    collect_header(l, l->input_end);
    l->input_at = l->input_end;
    if (l->input_at >= l->from.stream.at) {
        if (input->next(input->arg, ret, ret_len, err) != 0)
            return -1;
    } else if (l->input_at == l->from.entry_at) {
        *ret = l->replayed_header;
        *ret_len = l->replayed_len;
    } else {
        *ret = zeros;
        *ret_len = (size_t)DC_MIN(l->from.stream.at - l->input_at, (uint64_t)sizeof zeros);
    }
    l->input = *ret;
    l->input_end += *ret_len;
    return 0;
}

static void reach_offset(struct unpack_log *l, uint64_t at)
{
    struct dc_stream_point point = l->reached.stream.point;

    if (at <= l->reached.stream.at)
        return;
    for (size_t i = 0; i < DC_LEN(l->blocks); i++)
        point = l->blocks[i].out <= at ? l->blocks[i] : point;
    l->reached = l->entry;
    l->reached.stream = (struct dc_stream_position){point, at};
}

void unpack_log_begin_header(struct unpack_log *l, uint64_t at)
{
    if (!l)
        return;
    l->in_header = true;
    l->entry = (struct dc_archive_position){.entry_at = l->from.entry_at + at};
    dc_buf_reset(&l->header);
}

void unpack_log_end_header(struct unpack_log *l, uint64_t at, uint64_t end, uint64_t file_bytes)
{
    if (!l)
        return;
    const bool is_collected = l->entry.entry_at == l->from.entry_at + at;

    l->entry.entry_at = l->from.entry_at + at;
    l->content_at = l->from.entry_at + end;
    unpack_counts_read(l->subject.counts, &l->entry.counts);
    reach_offset(l, l->entry.entry_at);
    if (is_collected && file_bytes >= DC_MAX(RESUMABLE_FILE_BYTES, HEADER_SHARE * (end - at))) {
        collect_header(l, DC_MIN(l->content_at, l->input_end));
        if (!l->header.failed && l->header.len >= end - at) {
            l->entry.header_record = l->bytes;
            append_record(l, &(struct log_record){.data_len = (uint32_t)(end - at)}, NULL,
                          l->header.data);
        }
    }
    l->in_header = false;
}

void unpack_log_add_content(struct unpack_log *l, uint64_t bytes, const char *end)
{
    if (!l || l->entry.header_record == 0 || bytes == 0)
        return;
    const uint64_t at = l->content_at + bytes;

    /* libarchive returns pointers into the input, which confirm the offset. */
    if (l->input_at < at && at <= l->input_end && end == l->input + (at - l->input_at))
        reach_offset(l, at);
}

/* --- Checkpoints --- */

void unpack_log_mark_block(struct unpack_log *l, struct dc_stream_point point)
{
    l->verified = l->reached;
    l->blocks[0] = l->blocks[1];
    l->blocks[1] = point;
}

int unpack_log_checkpoint(struct unpack_log *l, struct dc_archive_position *ret,
                          struct dc_err *err)
{
    if (l->fd >= 0 && l->subject.counts && l->verified.stream.at > l->durable.stream.at) {
        if (l->subject.readback && file_readback_compare(l->subject.readback, err) != 0)
            return -1;
        if (syncfs(l->tree->root) != 0)
            return dc_fail(err, tree_target_error_kind(errno), errno,
                           "flush the unpacked files");
        l->durable = l->verified;
        l->durable.log_bytes = l->bytes;
    }
    *ret = l->durable;
    return 0;
}

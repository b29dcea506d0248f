// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/disk_in_archive.c - finds the disk in an archive, delivers it, and checks what
 * follows.
 *
 *   seekable         find -> deliver the disk's range
 *   stream           find -> deliver -> check for other disks
 *   with a checksum  [find by seeking -> rewind ->] deliver -> read the rest
 *   XVA              find -> deliver the blocks -> read the rest
 *   several files    find -> deliver -> [rewind ->] deliver each file -> read the rest
 */
#include "wrapper/disk_in_archive.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/text/normalize_text.h"
#include "decant/cleanup.h"
#include "registry/disk_name.h"
#include "wrapper/archive_reader.h"
#include "wrapper/disk_selection.h"
#include "wrapper/member_content.h"
#include "wrapper/member_iterator.h"
#include "wrapper/ova.h"
#include "wrapper/vmdk_extent_name.h"
#include "wrapper/xva.h"
#include "wrapper/zip.h"

/*
 * The algorithms that VirtualBox and VMware use. Both are computed if the manifest may follow
 * the disk.
 */
static const char *const late_algorithms[] = {"sha1", "sha256"};

/* --- The stage --- */

enum wrapper_state {
    WRAPPER_SEARCHING,
    WRAPPER_LOCATING, /* The disk is known, but not the offset of its content. */
    WRAPPER_DELIVERING,
    WRAPPER_HOLDING,  /* A file has been delivered, and the caller decides how to continue. */
    WRAPPER_CHECKING, /* Checking the remaining files for other disks. */
    WRAPPER_DRAINING, /* Reading the rest of the archive for its checksum. */
    WRAPPER_ENDED,
};

struct wrapper {
    struct dc_stage st;
    enum wrapper_state state;
    const char *format; /* A static string. */
    bool by_range, whole;
    bool has_single_disk;  /* The archive is known to have no other disk. */
    bool stops_after_file; /* Stop at the end of the current file. */
    char *wanted;
    struct wrapper_reader reader;
    struct wrapper_files files;
    struct disk_selection choice;
    struct dc_archive_member *disk;
    dc_wrapper_wants *wants; /* Selects further files of a multi-file disk, or NULL. */
    void *wants_arg;
    struct dc_archive_member *next; /* The last file selected by `wants`. */
    unsigned chunks;                /* Chunks of a chunked disk started so far. */
    uint64_t chunk_off;             /* Offset of the current chunk in the reassembled file. */
    struct wrapper_content content;
    struct ova ova;
    /* Used while `disk->awaits_manifest` is set. */
    struct dc_digest *late_sums[DC_LEN(late_algorithms)];
    struct xva *xva; /* NULL unless the archive is an XVA. */
};

struct dc_archive_member *dc_archive_member_ref(struct dc_archive_member *disk)
{
    if (disk)
        disk->users++;
    return disk;
}

void dc_archive_member_unref(struct dc_archive_member *disk)
{
    if (!disk || --disk->users > 0)
        return;
    dc_tar_sparse_done(&disk->sparse);
    free(disk);
}

static const char *const formats[] = {"tar", "zip"};

static const char *find_known_format(const char *format)
{
    for (size_t i = 0; i < DC_LEN(formats); i++) {
        if (strcmp(formats[i], format) == 0)
            return formats[i];
    }
    return NULL;
}

bool dc_wrapper_supports_format(const char *format)
{
    return find_known_format(format) != NULL;
}

int dc_wrapper_check_name(const char *path, uint64_t bytes, struct dc_err *err)
{
    /* Minimum size of a split VMDK's first extent, if there is a second one. */
    const uint64_t extent = 2047 * DC_MIB;
    const char *slash = strrchr(path, '/');
    struct dc_disk_piece piece;

    if (!dc_name_is_split_piece(path, &piece) ||
        (piece.may_be_whole && dc_name_is_disk(path) && bytes > 0 && bytes < extent))
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "%.150s is named like one of several pieces; %s. If it is a whole disk, "
                   "rename it, or use --format raw (decant copy)",
                   slash ? slash + 1 : path, piece.advice);
}

/* --- Finding the disk --- */

static int begin_late_sums(struct wrapper *w, struct dc_err *err)
{
    w->disk->awaits_manifest = w->ova.has_descriptor && !w->by_range && !w->files.zip &&
                               !w->ova.manifest && w->disk->sparse.kind == DC_TAR_DENSE;
    for (size_t i = 0; w->disk->awaits_manifest && i < DC_LEN(late_algorithms); i++) {
        if (dc_digest_new(late_algorithms[i], &w->late_sums[i], err) != 0)
            return -1;
    }
    return 0;
}

static int add_to_late_sums(struct wrapper *w, const struct dc_span *span, struct dc_err *err)
{
    if (!w->disk || !w->disk->awaits_manifest)
        return 0;
    for (size_t i = 0; i < DC_LEN(late_algorithms); i++) {
        if (dc_digest_add(w->late_sums[i], span->buf, (size_t)span->len, err) != 0)
            return -1;
    }
    return 0;
}

/* Verifies the disk against a manifest that followed it. Called at the end of the archive. */
static int compare_late_sums(struct wrapper *w, struct dc_err *err)
{
    char digest[DC_DIGEST_TEXT];

    if (!w->disk || !w->disk->awaits_manifest)
        return 0;
    w->disk->awaits_manifest = false;
    ova_find_digest(&w->ova, w->disk);
    for (size_t i = 0; i < DC_LEN(late_algorithms); i++) {
        if (dc_digest_finish(w->late_sums[i], digest, err) != 0)
            return -1;
        if (strncmp(digest, w->disk->digest, strlen(late_algorithms[i]) + 1) == 0)
            return dc_file_sum_compare(w->disk, digest, err);
    }
    w->disk->digest[0] = '\0';
    return 0;
}

/* Checks that `file` is readable, and replaces `*kept` with a copy of it. */
static int keep_file(struct wrapper *w, struct dc_archive_member *file,
                     struct dc_archive_member **kept, struct dc_err *err)
{
    if (file->unsupported_reason)
        return dc_fail(err, DC_UNSUPPORTED, 0, "%.200s in the %s is %s", file->name, w->format,
                       file->unsupported_reason);
    if (w->reader.total > 0 &&
        (file->off > w->reader.total || file->stored > w->reader.total - file->off))
        return dc_fail(err, DC_CORRUPT, 0, "the %s ends inside %.200s; fetch it again",
                       w->format, file->name);
    dc_archive_member_unref(*kept);
    *kept = malloc(sizeof **kept);
    if (!*kept)
        return dc_fail(err, DC_NO_MEMORY, 0, "disk in an archive");
    **kept = *file;
    (*kept)->users = 1;
    file->sparse = (struct dc_tar_sparse){0};
    return 0;
}

/* Returns the decompressed size, or 0 if a streamed zip has not given it yet. */
static uint64_t count_unpacked(const struct dc_archive_member *file)
{
    return file->zipped ? file->unpacked : file->bytes;
}

static int handle_file(struct wrapper *w, struct dc_archive_member *file, struct dc_err *err)
{
    bool is_disk = false;

    if (w->wants && w->wants(w->wants_arg, skip_dot_slash(file->name))) {
        w->state = WRAPPER_DELIVERING;
        return keep_file(w, file, &w->next, err);
    }
    if (w->has_single_disk)
        return 0;
    w->choice.may_take_iso = w->by_range && !file->unsupported_reason;
    if (disk_selection_add_file(&w->choice, file->name, count_unpacked(file), &is_disk, err) !=
        0)
        return -1;
    return is_disk ? keep_file(w, file, &w->disk, err)
                   : ova_begin_metadata_file(&w->ova, file, err);
}

/* Examines the archive's next file. Returns DC_PULL_END if there is none. */
static enum dc_pull examine_next_file(struct wrapper *w, struct dc_err *err)
{
    struct dc_archive_member file = {0};
    enum dc_pull got = ova_read(&w->ova, &w->reader, err);

    /* After an early end, files_next() reports where the archive is truncated. */
    if (got == DC_PULL_SPAN || got == DC_PULL_END)
        got = files_next(&w->files, &w->reader, &file, err);
    /* If the user specified the disk by name, tolerate damage later in the archive. */
    if (got == DC_PULL_FAIL && w->disk && w->wanted && !w->wants && err->kind == DC_CORRUPT &&
        w->reader.err.kind == DC_OK) {
        dc_err_clear(err);
        return DC_PULL_END;
    }
    if (got == DC_PULL_SPAN && handle_file(w, &file, err) != 0)
        got = DC_PULL_FAIL;
    if (w->disk)
        w->disk->manifest = w->choice.manifest;
    dc_tar_sparse_done(&file.sparse);
    return got;
}

/* Records whether the selected file may be part of a multi-file VMDK image. */
static void mark_extents(struct wrapper *w)
{
    struct dc_archive_member *disk = w->disk;
    struct dc_extent_name name;
    const bool named = w->wanted && strcmp(skip_dot_slash(w->wanted), w->choice.first) == 0;

    if (w->choice.extent_mode == CHOICE_NO_EXTENTS)
        return;
    disk->may_be_descriptor = dc_name_may_be_vmdk_descriptor(disk->name) &&
                              count_unpacked(disk) <= CHOICE_DESCRIPTOR_MAX;
    disk->may_be_extent = !w->by_range && !named && dc_extent_name_parse(disk->name, &name);
    disk->with_extents = disk->may_be_descriptor && w->choice.extents > 0;
    w->stops_after_file = disk->may_be_descriptor || disk->may_be_extent;
}

static int mark_chunks(struct wrapper *w, struct dc_err *err)
{
    const char *path = skip_dot_slash(w->disk->name);
    size_t stem = 0;
    unsigned number = 0;

    w->disk->chunked =
        dc_chunk_name_parse(path, &stem, &number) && strlen(w->choice.first) == stem;
    if (!w->disk->chunked)
        return 0;
    w->disk->digest[0] = '\0'; /* The checksum covers only this chunk. */
    return w->disk->zipped ? dc_fail(err, DC_UNSUPPORTED, 0, DC_JOIN_CHUNKS, path) : 0;
}

/*
 * Searches for the disk. In a seekable archive, all files are examined before anything is
 * written.
 */
static enum dc_pull search_disk(struct wrapper *w, struct dc_err *err)
{
    enum dc_pull got = DC_PULL_SPAN;

    while (got == DC_PULL_SPAN && (!w->disk || w->by_range))
        got = examine_next_file(w, err);
    if (got == DC_PULL_WAIT || got == DC_PULL_FAIL)
        return got;
    if (disk_selection_check(&w->choice, w->format, err) != 0)
        return DC_PULL_FAIL;
    w->has_single_disk = w->by_range;
    ova_find_digest(&w->ova, w->disk);
    mark_extents(w);
    if (mark_chunks(w, err) != 0 || begin_late_sums(w, err) != 0)
        return DC_PULL_FAIL;
    w->state = WRAPPER_LOCATING;
    return DC_PULL_SPAN;
}

static enum dc_pull search_xva(struct wrapper *w, struct dc_err *err)
{
    struct dc_archive_member disk = {0};
    enum dc_pull got = xva_find(w->xva, &w->files, &w->reader, w->wanted, &disk, err);

    if (got != DC_PULL_SPAN)
        return got;
    w->state = WRAPPER_DELIVERING;
    return keep_file(w, &disk, &w->disk, err) == 0 ? got : DC_PULL_FAIL;
}

/* --- Delivering the disk --- */

static int wrapper_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct wrapper *w = (struct wrapper *)st;

    w->state = WRAPPER_DELIVERING;
    return content_seek(&w->content, off, len, err);
}

static enum dc_pull wrapper_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err);

static void wrapper_close(struct dc_stage *st)
{
    struct wrapper *w = (struct wrapper *)st;

    reader_done(&w->reader);
    files_done(&w->files);
    dc_archive_member_unref(w->disk);
    dc_archive_member_unref(w->next);
    xva_free(w->xva);
    for (size_t i = 0; i < DC_LEN(w->late_sums); i++)
        dc_digest_free(w->late_sums[i]);
    free(w->wanted);
    ova_done(&w->ova);
    free(w);
}

static const struct dc_stage_ops stream_ops = {
    .name = "archive",
    .pull = wrapper_pull,
    .close = wrapper_close,
};

static const struct dc_stage_ops range_ops = {
    .name = "archive",
    .pull = wrapper_pull,
    .seek = wrapper_seek,
    .close = wrapper_close,
};

/* Starts delivering the disk once its offset is known. */
static int begin_disk(struct wrapper *w, struct dc_err *err)
{
    /*
     * A descriptor may be read by range even with `whole`, since a full pass for its extents
     * follows.
     */
    bool ranges = w->by_range && (!w->whole || w->disk->with_extents);

    if (w->disk->chunked && w->by_range) {
        w->state = WRAPPER_CHECKING;
        return dc_wrapper_rewind(&w->st, err);
    }
    w->chunks = w->disk->chunked;
    w->state = WRAPPER_DELIVERING;
    w->content = (struct wrapper_content){.disk = w->disk,
                                          .unsized = &w->files.unsized,
                                          .up = w->st.up,
                                          .reader = ranges ? NULL : &w->reader};
    if (ranges) {
        w->stops_after_file = w->whole;
        w->st.ops = w->disk->deflated ? &stream_ops : &range_ops;
        w->st.keeps = content_is_passthrough(&w->content) ? w->st.up->keeps : 0;
        if (content_seek(&w->content, 0, UINT64_MAX, err) != 0)
            return -1;
        reader_done(&w->reader); /* The seek has released the reader's buffers. */
        return 0;
    }
    if (w->by_range && reader_restart(&w->reader, err) != 0)
        return -1;
    content_begin(&w->content);
    return 0;
}

enum dc_pull dc_wrapper_find_disk(struct dc_stage *st, struct dc_archive_member **ret,
                                  struct dc_err *err)
{
    struct wrapper *w = (struct wrapper *)st;
    enum dc_pull got = DC_PULL_SPAN;

    if (w->state == WRAPPER_SEARCHING)
        got = w->xva ? search_xva(w, err) : search_disk(w, err);
    if (got == DC_PULL_SPAN && w->state == WRAPPER_LOCATING) {
        got = files_locate(&w->files, &w->reader, w->disk, err);
        if (got == DC_PULL_SPAN && begin_disk(w, err) != 0)
            got = DC_PULL_FAIL;
    }
    if (got == DC_PULL_SPAN)
        *ret = w->disk;
    return got;
}

/*
 * Scans the remaining files for other disks. Reading to the end also verifies a compressed
 * archive's checksum. Returns DC_PULL_SPAN on finding another file of the same disk.
 */
static enum dc_pull scan_remaining_files(struct wrapper *w, struct dc_err *err)
{
    enum dc_pull got = DC_PULL_SPAN;

    while (got == DC_PULL_SPAN && w->state == WRAPPER_CHECKING) {
        got = examine_next_file(w, err);
        if (got == DC_PULL_SPAN && disk_selection_check(&w->choice, w->format, err) != 0)
            return DC_PULL_FAIL;
    }
    if (got != DC_PULL_END)
        return got;
    if (compare_late_sums(w, err) != 0)
        return DC_PULL_FAIL;
    w->state = WRAPPER_DRAINING;
    return got;
}

static enum dc_pull drain_archive(struct wrapper *w, struct dc_err *err)
{
    const uint8_t *data = NULL;
    size_t len = 0;

    w->reader.skip = UINT64_MAX;
    enum dc_pull got = reader_peek(&w->reader, &data, &len, err);
    if (got == DC_PULL_END)
        w->state = WRAPPER_ENDED;
    return got;
}

static void finish_disk(struct wrapper *w)
{
    w->state = !w->has_single_disk ? WRAPPER_CHECKING
               : w->whole          ? WRAPPER_DRAINING
                                   : WRAPPER_ENDED;
}

enum dc_pull dc_wrapper_finish(struct dc_stage *st, struct dc_err *err)
{
    struct wrapper *w = (struct wrapper *)st;
    enum dc_pull got = DC_PULL_END;

    if (w->state == WRAPPER_HOLDING)
        finish_disk(w);
    if (w->state == WRAPPER_CHECKING)
        got = scan_remaining_files(w, err);
    if (w->state == WRAPPER_DRAINING)
        got = drain_archive(w, err);
    return got;
}

static bool wants_chunk(void *arg, const char *path)
{
    const struct wrapper *w = arg;
    size_t stem = 0;
    unsigned number = 0;

    return dc_chunk_name_parse(path, &stem, &number) && stem == strlen(w->choice.first) &&
           strncmp(path, w->choice.first, stem) == 0;
}

static enum dc_pull begin_chunk(struct wrapper *w, struct dc_err *err)
{
    struct dc_archive_member *chunk = NULL;
    size_t stem = 0;
    unsigned number = 0;
    enum dc_pull got = dc_wrapper_next_file(&w->st, wants_chunk, w, &chunk, err);

    if (got != DC_PULL_SPAN)
        return got;
    (void)dc_chunk_name_parse(chunk->name, &stem, &number);
    dc_archive_member_unref(chunk);
    if (number == w->chunks++)
        return got;
    (void)dc_fail(err, DC_UNSUPPORTED, 0,
                  "the archive has chunk %u of %.200s where chunk %u should be; check that "
                  "none is missing, and join all pieces in order with cat",
                  number, w->choice.first, w->chunks - 1);
    return DC_PULL_FAIL;
}

/* Delivers the chunks as one stream. Only the image format can detect a missing last chunk. */
static enum dc_pull pull_chunks(struct wrapper *w, struct dc_span *span, struct dc_err *err)
{
    while (w->state == WRAPPER_DELIVERING || w->state == WRAPPER_CHECKING) {
        enum dc_pull got = w->state == WRAPPER_CHECKING ? begin_chunk(w, err) : DC_PULL_SPAN;

        if (got == DC_PULL_SPAN)
            got = content_pull(&w->content, span, err);
        if (got == DC_PULL_SPAN)
            span->off += w->chunk_off;
        if (got != DC_PULL_END)
            return got;
        if (w->state == WRAPPER_DELIVERING) {
            w->chunk_off += w->content.pos;
            w->state = WRAPPER_CHECKING;
        }
    }
    return dc_wrapper_finish(&w->st, err);
}

static enum dc_pull pull_xva(struct wrapper *w, struct dc_span *span, struct dc_err *err)
{
    if (w->state == WRAPPER_DELIVERING) {
        enum dc_pull got = xva_pull(w->xva, &w->files, &w->reader, span, err);

        if (got != DC_PULL_END)
            return got;
        w->state = WRAPPER_DRAINING;
    }
    return dc_wrapper_finish(&w->st, err);
}

static enum dc_pull wrapper_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct wrapper *w = (struct wrapper *)st;

    if (w->xva)
        return pull_xva(w, span, err);
    if (w->disk && w->disk->chunked)
        return pull_chunks(w, span, err);
    if (w->state == WRAPPER_DELIVERING) {
        enum dc_pull got = content_pull(&w->content, span, err);

        if (got == DC_PULL_SPAN && add_to_late_sums(w, span, err) != 0)
            return DC_PULL_FAIL;
        if (got != DC_PULL_END)
            return got;
        w->state = WRAPPER_HOLDING;
    }
    return w->stops_after_file ? DC_PULL_END : dc_wrapper_finish(st, err);
}

/* --- Multi-file disks --- */

/* A stage that forwards the disk and then reads the rest of the archive. */
struct wrapper_rest {
    struct dc_stage st;
    struct dc_stage *wrapper;
};

static enum dc_pull rest_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    enum dc_pull got = dc_stage_pull(st->up, span, err);

    return got == DC_PULL_END ? dc_wrapper_finish(((struct wrapper_rest *)st)->wrapper, err)
                              : got;
}

static void rest_close(struct dc_stage *st)
{
    free(st);
}

int dc_wrapper_confirm_single_file(struct dc_stage *st, struct dc_stage **top,
                                   struct dc_err *err)
{
    static const struct dc_stage_ops ops = {
        .name = "rest of an archive", .pull = rest_pull, .close = rest_close};
    const struct wrapper *w = (struct wrapper *)st;

    if (w->disk->with_extents && (w->whole || !w->wanted))
        return dc_fail(err, DC_UNSUPPORTED, 0, DC_NOT_A_DESCRIPTOR, w->disk->name);
    if (!w->stops_after_file || w->disk->chunked)
        return 0;
    struct wrapper_rest *rest = malloc(sizeof *rest);
    if (!rest)
        return dc_fail(err, DC_NO_MEMORY, 0, "archive");
    *rest = (struct wrapper_rest){{.ops = &ops, .up = *top, .keeps = (*top)->keeps}, st};
    *top = &rest->st;
    return 0;
}

int dc_wrapper_rewind(struct dc_stage *st, struct dc_err *err)
{
    struct wrapper *w = (struct wrapper *)st;

    files_done(&w->files);
    w->files = (struct wrapper_files){.zip = w->files.zip, .at = ZIP_FILES};
    w->reader.reads_content = true;
    st->ops = &stream_ops;
    st->keeps = 0;
    return w->whole ? reader_restart(&w->reader, err) : reader_seek(&w->reader, 0, err);
}

int dc_wrapper_set_disk_path(struct dc_stage *st, const char *path, struct dc_err *err)
{
    struct wrapper *w = (struct wrapper *)st;
    bool is_disk = false;

    return disk_selection_add_file(&w->choice, path, 0, &is_disk, err);
}

enum dc_pull dc_wrapper_next_file(struct dc_stage *st, dc_wrapper_wants *wants, void *arg,
                                  struct dc_archive_member **ret, struct dc_err *err)
{
    struct wrapper *w = (struct wrapper *)st;

    /* A trailing manifest is not checked for multi-file disks. */
    if (w->disk)
        w->disk->awaits_manifest = false;
    w->wants = wants;
    w->wants_arg = arg;
    w->stops_after_file = true;
    w->state = WRAPPER_CHECKING;
    enum dc_pull got = scan_remaining_files(w, err);
    if (got == DC_PULL_END && w->has_single_disk && !w->whole)
        w->state = WRAPPER_ENDED;
    if (got != DC_PULL_SPAN)
        return got;
    ova_find_digest(&w->ova, w->next);
    w->content = (struct wrapper_content){
        .disk = w->next, .unsized = &w->files.unsized, .up = st->up, .reader = &w->reader};
    content_begin(&w->content);
    st->last = DC_PULL_WAIT; /* Clear the previous file's DC_PULL_END. */
    *ret = dc_archive_member_ref(w->next);
    return got;
}

/* --- Opening the archive --- */

static void wrapper_close_at(struct wrapper **w)
{
    if (*w)
        wrapper_close(&(*w)->st);
}

static int wrapper_new(struct dc_stage *up, const struct dc_wrapper_options *options,
                       struct wrapper **ret, struct dc_err *err)
{
    DC_AUTO(wrapper_close_at) struct wrapper *w = calloc(1, sizeof *w);

    if (!w)
        return dc_fail(err, DC_NO_MEMORY, 0, "archive");
    *w = (struct wrapper){.st = {.ops = &stream_ops, .up = up},
                          .format = find_known_format(options->format),
                          .by_range = options->by_range > 0,
                          .whole = options->whole,
                          .reader = {.up = up,
                                     .total = options->by_range,
                                     .memory = options->memory_bytes,
                                     .loop = options->loop,
                                     .waker = options->waker}};
    assert(w->format);
    w->files.zip = strcmp(w->format, "zip") == 0;
    if (options->disk && options->disk[0]) {
        w->wanted = strdup(options->disk);
        if (!w->wanted)
            return dc_fail(err, DC_NO_MEMORY, 0, "archive");
    }
    w->choice.wanted = w->wanted;
    w->choice.ova = &w->ova;
    w->choice.may_take_ova = w->files.zip && w->by_range;
    w->choice.any_file = options->any_file;
    if (options->extents)
        w->choice.extent_mode = w->by_range ? CHOICE_LISTED : CHOICE_STREAMED;
    *ret = dc_steal(w);
    return 0;
}

int dc_wrapper_open(struct dc_stage *up, const struct dc_wrapper_options *options,
                    struct dc_stage **ret, struct dc_err *err)
{
    DC_AUTO(wrapper_close_at) struct wrapper *w = NULL;

    assert(!options->xva || options->by_range == 0);
    if (wrapper_new(up, options, &w, err) != 0 || reader_init(&w->reader, err) != 0 ||
        (options->xva && xva_new(&w->xva, err) != 0))
        return -1;
    *ret = &dc_steal(w)->st;
    return 0;
}

int dc_wrapper_open_known(struct dc_stage *up, const struct dc_wrapper_options *options,
                          struct dc_archive_member *disk, struct dc_stage **ret,
                          struct dc_err *err)
{
    DC_AUTO(wrapper_close_at) struct wrapper *w = NULL;

    if (wrapper_new(up, options, &w, err) != 0 ||
        (options->by_range == 0 && reader_init(&w->reader, err) != 0))
        return -1;
    w->disk = dc_archive_member_ref(disk);
    w->has_single_disk = true;
    if (begin_disk(w, err) != 0)
        return -1;
    *ret = &dc_steal(w)->st;
    return 0;
}

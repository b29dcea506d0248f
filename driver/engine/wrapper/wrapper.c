// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/wrapper.c - find the disk, deliver it, and check what follows it.
 *
 *   by range          find -> deliver its range
 *   stream            find -> deliver -> look for other disks -> end
 *   with a checksum   [find by range, start again ->] deliver -> read the rest -> end
 *
 * Deflated files of a zip are delivered as gzip data, which has the same content with another header.
 */
#include "wrapper/wrapper.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "registry/disk_name.h"
#include "wrapper/choice.h"
#include "wrapper/content.h"
#include "wrapper/files.h"
#include "wrapper/ova_manifest.h"

enum wrapper_state {
    WRAPPER_SEARCHING,
    WRAPPER_LOCATING, /* the disk is known, but not the offset of its content */
    WRAPPER_HANDING_OUT,
    WRAPPER_CHECKING, /* looking for other disks behind it */
    WRAPPER_PASSING,  /* reading the rest, for the checksum */
    WRAPPER_ENDED,
};

struct wrapper {
    struct dc_stage st;
    enum wrapper_state state;
    const char *format; /* static */
    bool by_range, whole;
    bool alone; /* no need to look for other disks behind it */
    char *wanted;
    struct wrapper_reader reader;
    struct wrapper_files files;
    struct wrapper_choice choice;
    struct dc_wrapped *disk;
    struct wrapper_content content;
    char *manifest; /* text of an OVA's, with a NUL; NULL: none has come */
    size_t manifest_bytes, manifest_have;
};

struct dc_wrapped *dc_wrapped_ref(struct dc_wrapped *disk)
{
    if (disk)
        disk->users++;
    return disk;
}

void dc_wrapped_unref(struct dc_wrapped *disk)
{
    if (!disk || --disk->users > 0)
        return;
    dc_tar_sparse_done(&disk->sparse);
    free(disk);
}

static const char *const formats[] = {"tar", "zip"};

static const char *known_format(const char *format)
{
    for (size_t i = 0; i < DC_LEN(formats); i++) {
        if (strcmp(formats[i], format) == 0)
            return formats[i];
    }
    return NULL;
}

bool dc_wrapper_knows(const char *format)
{
    return known_format(format) != NULL;
}

int dc_wrapper_check_name(const char *path, uint64_t bytes, struct dc_err *err)
{
    const uint64_t extent =
        2047 *
        DC_MIB; /* the first one of a split VMDK has this at least, if there is a second */
    const char *slash = strrchr(path, '/');
    struct dc_piece piece;

    if (!dc_name_is_piece(path, &piece) ||
        (piece.may_be_whole && dc_name_is_disk(path) && bytes > 0 && bytes < extent))
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "%.150s is named like one of several pieces; %s. If it is a whole disk, "
                   "rename it, or use --format raw (decant copy)",
                   slash ? slash + 1 : path, piece.advice);
}

/* --- Finding it --- */

/* The reader stands at its content. Of several, the first counts. */
static int begin_manifest(struct wrapper *w, const struct dc_wrapped *file, struct dc_err *err)
{
    if (w->manifest || file->zipped || file->sparse.kind != DC_TAR_DENSE ||
        file->stored > OVA_MANIFEST_MOST)
        return 0;
    w->manifest = calloc(1, (size_t)file->stored + 1);
    w->manifest_bytes = w->manifest ? (size_t)file->stored : 0;
    return w->manifest ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "manifest of an archive");
}

static int take_file(struct wrapper *w, struct dc_wrapped *file, struct dc_err *err)
{
    bool is_disk = false;

    if (choice_add(&w->choice, file->name, &is_disk, err) != 0)
        return -1;
    if (!is_disk && choice_is_manifest(file->name))
        return begin_manifest(w, file, err);
    if (!is_disk || w->disk)
        return 0;
    if (file->refused)
        return dc_fail(err, DC_UNSUPPORTED, 0, "%.200s in the %s is %s", file->name, w->format,
                       file->refused);
    if (w->by_range &&
        (file->off > w->reader.total || file->stored > w->reader.total - file->off))
        return dc_fail(err, DC_CORRUPT, 0, "the %s ends inside %.200s; fetch it again",
                       w->format, file->name);
    w->disk = malloc(sizeof *w->disk);
    if (!w->disk)
        return dc_fail(err, DC_NO_MEMORY, 0, "disk in an archive");
    *w->disk = *file;
    w->disk->users = 1;
    file->sparse = (struct dc_tar_sparse){0};
    return 0;
}

/* SPAN: another file was examined. */
static enum dc_pull look_at_next(struct wrapper *w, struct dc_err *err)
{
    struct dc_wrapped file = {0};
    enum dc_pull got =
        reader_collect(&w->reader, w->manifest, w->manifest_bytes, &w->manifest_have, err);

    if (got == DC_PULL_SPAN || got == DC_PULL_END) /* that tells where the archive is cut */
        got = files_next(&w->files, &w->reader, &file, err);
    /* A disk that was asked for by name, and is whole, can be taken out of an archive that is damaged behind it. */
    if (got == DC_PULL_FAIL && w->disk && w->wanted && err->kind == DC_CORRUPT &&
        w->reader.err.kind == DC_OK) {
        dc_err_clear(err);
        return DC_PULL_END;
    }
    if (got == DC_PULL_SPAN && take_file(w, &file, err) != 0)
        got = DC_PULL_FAIL;
    if (w->disk)
        w->disk->manifest = w->choice.manifest;
    dc_tar_sparse_done(&file.sparse);
    return got;
}

/* By range, all files are examined before anything is written. */
static enum dc_pull search(struct wrapper *w, struct dc_err *err)
{
    enum dc_pull got = DC_PULL_SPAN;

    while (got == DC_PULL_SPAN && (!w->disk || w->by_range))
        got = look_at_next(w, err);
    if (got == DC_PULL_WAIT || got == DC_PULL_FAIL)
        return got;
    if (choice_check(&w->choice, w->format, err) != 0)
        return DC_PULL_FAIL;
    w->alone = w->by_range;
    if (w->manifest && !ova_manifest_find(w->manifest, w->disk->name, w->disk->digest))
        w->disk->digest[0] = '\0';
    w->state = WRAPPER_LOCATING;
    return DC_PULL_SPAN;
}

/* --- Handing it out --- */

static int wrapper_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct wrapper *w = (struct wrapper *)st;

    w->state = WRAPPER_HANDING_OUT;
    return content_seek(&w->content, off, len, err);
}

static enum dc_pull wrapper_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err);

static void wrapper_close(struct dc_stage *st)
{
    struct wrapper *w = (struct wrapper *)st;

    reader_done(&w->reader);
    files_done(&w->files);
    dc_wrapped_unref(w->disk);
    free(w->wanted);
    free(w->manifest);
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

/* The disk is known, and where its content is. */
static int begin_disk(struct wrapper *w, struct dc_err *err)
{
    bool ranges = w->by_range && !w->whole;

    w->state = WRAPPER_HANDING_OUT;
    w->content = (struct wrapper_content){.disk = w->disk,
                                          .unsized = &w->files.unsized,
                                          .up = w->st.up,
                                          .reader = ranges ? NULL : &w->reader};
    if (ranges) {
        w->st.ops = w->disk->deflated ? &stream_ops : &range_ops;
        w->st.keeps = content_passes(&w->content) ? w->st.up->keeps : 0;
        if (content_seek(&w->content, 0, UINT64_MAX, err) != 0)
            return -1;
        reader_done(&w->reader); /* this also returns the buffers */
        return 0;
    }
    if (w->by_range && reader_restart(&w->reader, err) != 0)
        return -1;
    content_begin(&w->content);
    return 0;
}

enum dc_pull dc_wrapper_find(struct dc_stage *st, struct dc_wrapped **ret, struct dc_err *err)
{
    struct wrapper *w = (struct wrapper *)st;
    enum dc_pull got = DC_PULL_SPAN;

    if (w->state == WRAPPER_SEARCHING)
        got = search(w, err);
    if (got == DC_PULL_SPAN && w->state == WRAPPER_LOCATING) {
        got = files_locate(&w->files, &w->reader, w->disk, err);
        if (got == DC_PULL_SPAN && begin_disk(w, err) != 0)
            got = DC_PULL_FAIL;
    }
    if (got == DC_PULL_SPAN)
        *ret = w->disk;
    return got;
}

/* Look for another disk behind this one. For a compressed archive, reading to the end also checks its checksum. */
static enum dc_pull check_others(struct wrapper *w, struct dc_err *err)
{
    enum dc_pull got = DC_PULL_SPAN;

    while (got == DC_PULL_SPAN) {
        got = look_at_next(w, err);
        if (got == DC_PULL_SPAN && choice_check(&w->choice, w->format, err) != 0)
            return DC_PULL_FAIL;
    }
    if (got == DC_PULL_WAIT || got == DC_PULL_FAIL)
        return got;
    w->state = WRAPPER_PASSING;
    return DC_PULL_END;
}

static enum dc_pull pass_rest(struct wrapper *w, struct dc_err *err)
{
    const uint8_t *data = NULL;
    size_t len = 0;

    w->reader.skip = UINT64_MAX;
    enum dc_pull got = reader_get(&w->reader, &data, &len, err);
    if (got == DC_PULL_END)
        w->state = WRAPPER_ENDED;
    return got;
}

static void disk_is_out(struct wrapper *w)
{
    w->state = !w->alone ? WRAPPER_CHECKING : w->whole ? WRAPPER_PASSING : WRAPPER_ENDED;
}

static enum dc_pull wrapper_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct wrapper *w = (struct wrapper *)st;
    enum dc_pull got = DC_PULL_END;

    if (w->state == WRAPPER_HANDING_OUT) {
        got = content_pull(&w->content, span, err);
        if (got == DC_PULL_END)
            disk_is_out(w);
    }
    if (w->state == WRAPPER_CHECKING)
        got = check_others(w, err);
    if (w->state == WRAPPER_PASSING)
        got = pass_rest(w, err);
    return got;
}

/* --- Opening it --- */

static void wrapper_close_at(struct wrapper **w)
{
    if (*w)
        wrapper_close(&(*w)->st);
}

static int wrapper_new(struct dc_stage *up, const struct dc_wrapper_ways *ways,
                       struct wrapper **ret, struct dc_err *err)
{
    DC_AUTO(wrapper_close_at) struct wrapper *w = calloc(1, sizeof *w);

    if (!w)
        return dc_fail(err, DC_NO_MEMORY, 0, "archive");
    *w = (struct wrapper){.st = {.ops = &stream_ops, .up = up},
                          .format = known_format(ways->format),
                          .by_range = ways->by_range > 0,
                          .whole = ways->whole,
                          .reader = {.up = up,
                                     .total = ways->by_range,
                                     .memory = ways->memory_bytes,
                                     .loop = ways->loop,
                                     .waker = ways->waker}};
    assert(w->format);
    w->files.zip = strcmp(w->format, "zip") == 0;
    if (ways->disk && ways->disk[0]) {
        w->wanted = strdup(ways->disk);
        if (!w->wanted)
            return dc_fail(err, DC_NO_MEMORY, 0, "archive");
    }
    w->choice.wanted = w->wanted;
    w->choice.any_file = ways->any_file;
    *ret = dc_steal(w);
    return 0;
}

int dc_wrapper_open(struct dc_stage *up, const struct dc_wrapper_ways *ways,
                    struct dc_stage **ret, struct dc_err *err)
{
    DC_AUTO(wrapper_close_at) struct wrapper *w = NULL;

    if (wrapper_new(up, ways, &w, err) != 0 || reader_init(&w->reader, err) != 0)
        return -1;
    *ret = &dc_steal(w)->st;
    return 0;
}

int dc_wrapper_open_known(struct dc_stage *up, const struct dc_wrapper_ways *ways,
                          struct dc_wrapped *disk, struct dc_stage **ret, struct dc_err *err)
{
    DC_AUTO(wrapper_close_at) struct wrapper *w = NULL;

    if (wrapper_new(up, ways, &w, err) != 0 ||
        (ways->by_range == 0 && reader_init(&w->reader, err) != 0))
        return -1;
    w->disk = dc_wrapped_ref(disk);
    w->alone = true;
    if (begin_disk(w, err) != 0)
        return -1;
    *ret = &dc_steal(w)->st;
    return 0;
}

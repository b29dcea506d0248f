// SPDX-License-Identifier: Apache-2.0
/*
 * fill/vmdk_archive.c - reads a multi-file VMDK image from an archive in one pass.
 *
 *   next file -> extent header -> extent data -> next file
 *   next file -> descriptor -> next file
 *   next file -> rest of the archive -> zero extents
 */
#include "fill/vmdk_archive.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "filter/filter.h"
#include "format/format.h"
#include "wrapper/disk_selection.h"
#include "wrapper/vmdk_extent_name.h"

#define UNPACK "unpack the archive, and use the descriptor"
#define REPACK "pack the descriptor first, or provide the archive as a file or a URL"

enum extents_step { STEP_NEXT, STEP_HEAD, STEP_DATA, STEP_DESCRIPTOR, STEP_REST, STEP_ZEROS };

struct archive_extents {
    struct dc_stage st;
    /* Copy of `st.up`, which is cleared when the wrapper is closed. */
    struct dc_stage *wrapper;
    struct archive_extents_options options;
    struct dc_image_stream_options stream;
    size_t block_bytes;
    enum extents_step step;

    struct dc_vmdk_layout *layout; /* NULL until the descriptor has been read. */
    /* Guessed layout of the extents that preceded the descriptor. */
    struct dc_vmdk_layout *guessed;
    enum {
        ORDER_GOOD,
        ORDER_UNKNOWN, /* An extent could not be placed, so only search for the descriptor. */
        ORDER_SECOND_PASS, /* This pass failed, but the layout is known for a second one. */
    } order;
    bool placed[DC_VMDK_EXTENTS_MAX]; /* Which extents of `layout` have been seen. */
    size_t zeros; /* Next extent to check when emitting the zero extents at the end. */
    /* Path of the descriptor in the archive. */
    char descriptor[DC_TAR_PATH + sizeof DC_VMDK_ENDING];
    size_t directory; /* Length of the directory part of `descriptor`. */

    /* The file that is being read. */
    struct dc_archive_member *file;
    struct dc_stage *top;         /* Last stage that reads the file, or NULL. */
    struct dc_vmdk_extent extent; /* A size of 0 means the whole file. */
    uint64_t given;               /* Bytes read so far, which matters for flat extents. */
    struct dc_buf text;
};

static const char *get_member_path(const struct dc_archive_member *file)
{
    return skip_dot_slash(file->name);
}

/*
 * Records the descriptor's path. Some zips from Windows separate directories with backslashes.
 */
static void set_descriptor(struct archive_extents *a, const char *path, size_t len,
                           const char *ending)
{
    (void)snprintf(a->descriptor, sizeof a->descriptor, "%.*s%s", (int)len, path, ending);
    a->directory = len;
    while (a->directory > 0 && !strchr("/\\", path[a->directory - 1]))
        a->directory--;
}

/* --- The stages of one file --- */

void archive_extents_close_file(struct dc_stage *top, const struct dc_stage *wrapper)
{
    struct dc_stage *first = top;

    if (!top || top == wrapper)
        return;
    while (first->up && first->up != wrapper)
        first = first->up;
    first->up = NULL;
    dc_stage_close(top);
}

static void close_file(struct archive_extents *a)
{
    archive_extents_close_file(a->top, a->wrapper);
    dc_archive_member_unref(a->file);
    a->top = NULL;
    a->file = NULL;
    a->step = STEP_NEXT;
}

static int open_content(struct archive_extents *a, struct dc_err *err)
{
    const struct dc_decode_options *options = &a->options.decode;
    const char *codec = a->file->deflated ? "gzip" : a->file->codec;

    a->top = a->wrapper;
    if (codec && dc_decode_open(a->top, dc_decode_find(codec), options, &a->top, err) != 0)
        return -1;
    if (!dc_file_sum_is_needed(a->file))
        return 0;
    return dc_file_sum_open(a->top, a->file, options->loop, options->waker, &a->top, err);
}

/* --- Placing extents on the disk --- */

/*
 * Returns the index of the first extent called `name` at or after `from`, or `layout->n` if
 * there is none.
 */
static size_t find_extent(const struct dc_vmdk_layout *layout, size_t from, const char *name)
{
    while (from < layout->n &&
           !(layout->extents[from].name && strcmp(layout->extents[from].name, name) == 0))
        from++;
    return from;
}

static bool wants_file(void *arg, const char *path)
{
    const struct archive_extents *a = arg;

    if (!a->layout)
        return dc_extent_name_is_related(path, a->descriptor);
    return strcmp(path, a->descriptor) == 0 ||
           (strncmp(path, a->descriptor, a->directory) == 0 &&
            find_extent(a->layout, 0, path + a->directory) < a->layout->n);
}

static int reject_duplicate(const struct archive_extents *a, struct dc_err *err)
{
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the archive contains %.200s more than once; " UNPACK " that you want",
                   get_member_path(a->file));
}

/*
 * Rejects layouts that cannot be streamed. For example, a target block that spans two extent
 * files would have to be buffered indefinitely.
 */
static int check_layout(const struct archive_extents *a, struct dc_err *err)
{
    for (size_t i = 0; i < a->layout->n; i++) {
        const struct dc_vmdk_extent *x = &a->layout->extents[i];

        if (x->start % a->stream.block != 0)
            return dc_fail(err, DC_UNSUPPORTED, 0,
                           "an extent of the VMDK image begins at byte %" PRIu64
                           ", inside a block of the target; " UNPACK,
                           x->start);
        if (x->name && (x->offset > 0 || find_extent(a->layout, i + 1, x->name) < a->layout->n))
            return dc_fail(
                err, DC_UNSUPPORTED, 0,
                "the VMDK image has extents that start in the middle of %.200s; " UNPACK,
                x->name);
    }
    return 0;
}

static int place_by_layout(struct archive_extents *a, struct dc_err *err)
{
    const size_t i = find_extent(a->layout, 0, get_member_path(a->file) + a->directory);

    if (a->placed[i])
        return reject_duplicate(a, err);
    a->placed[i] = true;
    a->extent = a->layout->extents[i];
    return 0;
}

/*
 * Places the extent after the previous ones, if the number in its name is the next in sequence.
 */
static int place_by_name(struct archive_extents *a, struct dc_err *err)
{
    struct dc_extent_name name = {0};

    (void)dc_extent_name_parse(get_member_path(a->file), &name);
    a->extent = (struct dc_vmdk_extent){.kind = name.sparse ? DC_EXTENT_SPARSE : DC_EXTENT_FLAT,
                                        .start = a->guessed->bytes};
    if (find_extent(a->guessed, 0, get_member_path(a->file) + a->directory) < a->guessed->n)
        return reject_duplicate(a, err);
    if (DC_MAX(name.number, 1u) != a->guessed->n + 1 || a->extent.start % a->stream.block != 0)
        a->order = ORDER_UNKNOWN;
    if (a->order == ORDER_GOOD || a->options.repeatable)
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the extent %.150s comes before its descriptor, and the extents are out of "
                   "order; check that none is missing, and " REPACK,
                   get_member_path(a->file));
}

static int request_second_pass(struct archive_extents *a, struct dc_err *err)
{
    a->order = ORDER_SECOND_PASS;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the descriptor %.150s comes after its extents, and does not list them in "
                   "the order of their names; " REPACK,
                   a->descriptor);
}

static int confirm_guess(struct archive_extents *a, struct dc_err *err)
{
    if (a->order != ORDER_GOOD ||
        (a->options.announced_bytes > 0 && a->options.announced_bytes != a->layout->bytes))
        return request_second_pass(a, err);
    for (size_t i = 0; i < a->guessed->n; i++) {
        const struct dc_vmdk_extent *g = &a->guessed->extents[i];
        const size_t at = find_extent(a->layout, 0, g->name);
        const struct dc_vmdk_extent *x = &a->layout->extents[at];

        if (at == a->layout->n || x->kind != g->kind || x->start != g->start ||
            x->bytes != g->bytes)
            return request_second_pass(a, err);
        a->placed[at] = true;
    }
    return 0;
}

/* --- Steps. Each returns DC_PULL_SPAN when it has made progress. --- */

static int begin_extent(struct archive_extents *a, struct dc_err *err)
{
    if ((a->layout ? place_by_layout : place_by_name)(a, err) != 0)
        return -1;
    if (a->order != ORDER_GOOD) {
        close_file(a);
        return 0;
    }
    a->step = STEP_HEAD;
    a->given = 0;
    if (!a->top && open_content(a, err) != 0)
        return -1;
    return dc_filter_peek_open(a->top, DC_VMDK_SECTOR, &a->top, err);
}

static int begin_file(struct archive_extents *a, struct dc_err *err)
{
    const char *path = get_member_path(a->file);

    if (a->layout ? strcmp(path, a->descriptor) != 0 : !dc_name_may_be_vmdk_descriptor(path))
        return begin_extent(a, err);
    if (a->options.descriptor_seen)
        return reject_duplicate(a, err);
    a->step = STEP_DESCRIPTOR;
    return open_content(a, err);
}

static enum dc_pull take_next_file(struct archive_extents *a, struct dc_err *err)
{
    enum dc_pull got =
        a->file ? DC_PULL_SPAN : dc_wrapper_next_file(a->wrapper, wants_file, a, &a->file, err);

    if (got == DC_PULL_END) {
        a->step = STEP_REST;
        return DC_PULL_SPAN;
    }
    return got == DC_PULL_SPAN && begin_file(a, err) != 0 ? DC_PULL_FAIL : got;
}

static int open_sparse(struct archive_extents *a, const void *head, size_t len,
                       struct dc_err *err)
{
    struct dc_image_head image;

    if (dc_vmdk_extent_parse(head, len, UINT64_MAX, a->extent.bytes, &a->extent.header, err) !=
        0)
        return -1;
    a->extent.bytes = a->extent.header.virtual_bytes;
    dc_vmdk_head_make(&a->extent.header, &image);
    return image_stream_open(a->top, &image, &a->stream, a->options.decode.loop,
                             a->options.decode.waker, &a->top, err);
}

static enum dc_pull read_head(struct archive_extents *a, struct dc_err *err)
{
    const void *head = NULL;
    size_t len = 0;
    enum dc_pull got = dc_filter_peek_head(a->top, &head, &len, err);

    if (got != DC_PULL_SPAN)
        return got;
    a->step = STEP_DATA;
    int rc = a->extent.kind == DC_EXTENT_SPARSE
                 ? open_sparse(a, head, len, err)
                 : dc_format_raw_open(a->top, a->block_bytes, &a->top, err);
    return rc == 0 ? got : DC_PULL_FAIL;
}

static int end_extent(struct archive_extents *a, struct dc_err *err)
{
    const struct dc_vmdk_extent *x = &a->extent;

    if (x->kind == DC_EXTENT_FLAT && a->given < DC_MAX(x->bytes, 1u))
        return dc_fail(err, DC_CORRUPT, 0,
                       "it has only %" PRIu64 " bytes, fewer than the descriptor needs; fetch "
                       "the archive again",
                       a->given);
    if (!a->layout &&
        dc_vmdk_layout_add(a->guessed, x->kind, get_member_path(a->file) + a->directory,
                           x->bytes > 0 ? x->bytes : a->given, 0, err) != 0)
        return -1;
    close_file(a);
    return 0;
}

/*
 * Reads the next span of the current extent. Data beyond the extent's end is read only for
 * checksums, and yields a span of length 0.
 */
static enum dc_pull read_data(struct archive_extents *a, struct dc_span *span,
                              struct dc_err *err)
{
    struct dc_span part = {.buf = span->buf, .cap = span->cap};
    const uint64_t end = a->extent.bytes > 0 ? a->extent.bytes : UINT64_MAX;
    enum dc_pull got = dc_stage_pull(a->top, &part, err);

    if (got == DC_PULL_END)
        return end_extent(a, err) == 0 ? DC_PULL_SPAN : DC_PULL_FAIL;
    if (got != DC_PULL_SPAN)
        return got;
    a->given += part.len;
    span->kind = part.kind;
    span->off = a->extent.start + part.off;
    span->len = part.off < end ? DC_MIN(part.len, end - part.off) : 0;
    return got;
}

int archive_extents_parse(const struct dc_buf *text, const char *path,
                          struct dc_vmdk_layout **ret, struct dc_err *err)
{
    dc_autofree char *copy = strdup(skip_dot_slash(path));

    if (!copy)
        return dc_fail(err, DC_NO_MEMORY, 0, "VMDK descriptor");
    if (dc_vmdk_layout_parse(text->data, text->len, ret, err) != 0)
        return -1;
    (*ret)->path = dc_steal(copy);
    return 0;
}

static int handle_descriptor(struct archive_extents *a, struct dc_err *err)
{
    char digest[DC_SHA256_HEX];

    a->options.descriptor_seen = true;
    if (a->layout) {
        if (dc_sha256_hex(a->text.data, a->text.len, digest, err) != 0)
            return -1;
        if (strcmp(digest, a->layout->digest) == 0)
            return 0;
        return dc_fail(err, DC_CHANGED, 0, "%.200s in the archive has changed", a->descriptor);
    }
    if (archive_extents_parse(&a->text, a->file->name, &a->layout, err) != 0)
        return -1;
    set_descriptor(a, a->layout->path, strlen(a->layout->path), "");
    return check_layout(a, err) == 0 ? confirm_guess(a, err) : -1;
}

static enum dc_pull read_descriptor(struct archive_extents *a, struct dc_err *err)
{
    enum dc_pull got = dc_vmdk_descriptor_read(a->top, &a->text, err);

    if ((got == DC_PULL_END || a->text.len >= DC_IMAGE_HEAD_BYTES) &&
        (a->text.len == 0 || !dc_vmdk_is_descriptor(a->text.data, a->text.len))) {
        dc_err_clear(err);
        (void)dc_fail(err, DC_UNSUPPORTED, 0, DC_NOT_A_DESCRIPTOR, a->descriptor);
        return DC_PULL_FAIL;
    }
    if (got != DC_PULL_END)
        return got;
    if (handle_descriptor(a, err) != 0)
        return DC_PULL_FAIL;
    close_file(a);
    return DC_PULL_SPAN;
}

/*
 * A single flat file needs no descriptor, since it is a raw image. The exception is a numbered
 * file of about 2 GiB, the size at which VMware, VirtualBox and QEMU split disks.
 */
static bool needs_descriptor(const struct archive_extents *a)
{
    const struct dc_vmdk_extent *first = a->guessed->extents;
    struct dc_extent_name name = {0};

    if (a->options.requires_descriptor || a->order != ORDER_GOOD || a->guessed->n != 1)
        return true;
    (void)dc_extent_name_parse(first->name, &name);
    return name.sparse ||
           (name.number > 0 && first->bytes >= 2047 * DC_MIB && first->bytes <= 2 * DC_GIB);
}

static int check_complete(struct archive_extents *a, struct dc_err *err)
{
    if (!a->layout && needs_descriptor(a))
        return dc_fail(err, DC_UNSUPPORTED, 0, DC_NO_DESCRIPTOR, a->descriptor);
    for (size_t i = 0; a->layout && i < a->layout->n; i++) {
        const char *name = a->layout->extents[i].name;

        if (!name || a->placed[i])
            continue;
        /*
         * An extent with an unrelated name may have been skipped before the descriptor was
         * read.
         */
        if (!dc_extent_name_is_related(name, a->descriptor + a->directory))
            a->order = ORDER_SECOND_PASS;
        return dc_fail(
            err, DC_NOT_FOUND, 0,
            "the VMDK descriptor %.150s needs the file %.150s next to it, but the archive has "
            "no such file%s; pack the descriptor, then all of its extents",
            a->descriptor, name, a->order == ORDER_SECOND_PASS ? " after it" : "");
    }
    return 0;
}

static enum dc_pull read_rest(struct archive_extents *a, struct dc_err *err)
{
    enum dc_pull got = dc_wrapper_finish(a->wrapper, err);

    if (got != DC_PULL_END)
        return got;
    a->step = STEP_ZEROS;
    return check_complete(a, err) == 0 ? DC_PULL_SPAN : DC_PULL_FAIL;
}

static enum dc_pull emit_zero_extent(struct archive_extents *a, struct dc_span *span)
{
    if (!a->layout || a->zeros == a->layout->n)
        return DC_PULL_END;
    const struct dc_vmdk_extent *x = &a->layout->extents[a->zeros++];
    span->kind = DC_SPAN_ZERO;
    span->off = x->start;
    span->len = x->kind == DC_EXTENT_ZERO ? x->bytes : 0;
    return DC_PULL_SPAN;
}

static enum dc_pull take_step(struct archive_extents *a, struct dc_span *span,
                              struct dc_err *err)
{
    switch (a->step) {
    case STEP_NEXT:
        return take_next_file(a, err);
    case STEP_HEAD:
        return read_head(a, err);
    case STEP_DATA:
        return read_data(a, span, err);
    case STEP_DESCRIPTOR:
        return read_descriptor(a, err);
    case STEP_REST:
        return read_rest(a, err);
    case STEP_ZEROS:
        break;
    }
    return emit_zero_extent(a, span);
}

/* --- The stage --- */

static enum dc_pull extents_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct archive_extents *a = (struct archive_extents *)st;
    enum dc_pull got = DC_PULL_SPAN;

    if (st->calls == 0 && a->layout && check_layout(a, err) != 0)
        return DC_PULL_FAIL;
    for (span->len = 0; got == DC_PULL_SPAN && span->len == 0;)
        got = take_step(a, span, err);
    if (got == DC_PULL_FAIL && (a->step == STEP_HEAD || a->step == STEP_DATA))
        (void)dc_wrap(err, "the extent %.150s", get_member_path(a->file));
    return got;
}

static void extents_close(struct dc_stage *st)
{
    struct archive_extents *a = (struct archive_extents *)st;

    close_file(a);
    dc_vmdk_layout_unref(a->layout);
    dc_vmdk_layout_unref(a->guessed);
    dc_buf_free(&a->text);
    free(a);
}

static const struct dc_stage_ops extents_ops = {
    .name = "extents in an archive",
    .pull = extents_pull,
    .close = extents_close,
    .scattered = true,
};

int archive_extents_open(struct dc_stage *wrapper,
                         const struct archive_extents_options *options, struct dc_stage **ret,
                         struct dc_err *err)
{
    dc_autofree struct archive_extents *a = calloc(1, sizeof *a);
    struct dc_extent_name name = {0};

    if (!a)
        return dc_fail(err, DC_NO_MEMORY, 0, "extents of a VMDK image");
    if (dc_vmdk_layout_new(&a->guessed, err) != 0)
        return -1;
    a->st = (struct dc_stage){.ops = &extents_ops, .up = wrapper};
    a->wrapper = wrapper;
    a->options = *options;
    a->layout = dc_vmdk_layout_ref(options->layout);
    a->file = dc_archive_member_ref(options->first);
    a->top = options->first_top;
    a->text = DC_BUF(DC_VMDK_DESCRIPTOR_MAX);
    if (a->layout)
        set_descriptor(a, a->layout->path, strlen(a->layout->path), "");
    else if (dc_extent_name_parse(get_member_path(a->file), &name))
        set_descriptor(a, get_member_path(a->file), name.stem, DC_VMDK_ENDING);
    *ret = &dc_steal(a)->st;
    return 0;
}

void archive_extents_begin(struct dc_stage *st, const struct dc_image_stream_options *options,
                           size_t block_bytes)
{
    struct archive_extents *a = (struct archive_extents *)st;

    a->stream = (struct dc_image_stream_options){.block = options->block,
                                                 .memory_bytes = options->memory_bytes};
    a->block_bytes = block_bytes;
}

struct dc_vmdk_layout *archive_extents_get_retry_layout(const struct dc_stage *st)
{
    const struct archive_extents *a = (const struct archive_extents *)st;

    return a->order == ORDER_SECOND_PASS && a->options.repeatable ? a->layout : NULL;
}

// SPDX-License-Identifier: Apache-2.0
/*
 * fill/vmdk_pipeline.c - builds the pipeline for a VMDK image that consists of several files.
 */
#include "fill/vmdk_pipeline.h"

#include <stdio.h>
#include <string.h>

#include "fill/vmdk_archive.h"
#include "filter/filter.h"
#include "location/source_kinds.h"
#include "source/vmdk_extents.h"
#include "wrapper/vmdk_extent_name.h"

bool descriptor_is_wanted(const struct pipeline *p)
{
    return p->mode == PIPELINE_IMAGE ||
           (p->mode == PIPELINE_NAMED && p->required_format == &dc_image_vmdk);
}

/*
 * Returns true if the archive member is a VMDK extent. A file named like a first extent may be
 * a complete disk, so its header is checked too.
 */
static bool is_streamed_extent(const struct pipeline *p, const char *format, const void *head,
                               size_t len)
{
    struct dc_extent_name name;
    struct dc_vmdk_header h;
    struct dc_err ignored = {0};

    if (!p->disk || !p->disk->may_be_extent || !dc_extent_name_parse(p->disk->name, &name))
        return false;
    if (name.number > 1 || (p->wanted && p->wanted[0]))
        return true;
    if (name.sparse)
        return dc_vmdk_parse(head, len, &h, &ignored) == 0 && !h.has_descriptor &&
               !dc_vmdk_is_compressed(&h);
    return strcmp(format, "raw") == 0 || strcmp(format, "text") == 0;
}

bool descriptor_begin(struct pipeline *p, const char *format, const void *head, size_t len)
{
    const enum dc_source_kind kind = p->extents.spec.spec.kind;
    const bool reaches_extents =
        p->disk ? p->disk->may_be_descriptor : dc_kind_has_trait(kind, DC_TRAIT_SIBLINGS);

    if (!descriptor_is_wanted(p))
        return false;
    /* An archive member qualifies only if it has no compression besides the zip's own. */
    if (p->disk && p->n_decoders != p->archive_decoders + (p->disk->deflated || p->disk->codec))
        return false;
    if (is_streamed_extent(p, format, head, len)) {
        p->extents.step = EXTENTS_GUESSING;
    } else if (reaches_extents && dc_vmdk_is_descriptor(head, len)) {
        /* Parsing fails for a descriptor, but still fills in the image details. */
        struct dc_err ignored = {0};

        (void)dc_image_vmdk.parse(head, len, UINT64_MAX, &p->head, &p->source->info.image,
                                  &ignored);
        p->extents.step = EXTENTS_READING_TEXT;
        p->extents.text = DC_BUF(DC_VMDK_DESCRIPTOR_MAX);
    }
    return p->extents.step != EXTENTS_NONE;
}

/* --- Extents in an archive --- */

/* Returns true if the source can be read a second time, unlike a pipe or an upload. */
static bool can_read_again(const struct pipeline *p)
{
    const enum dc_source_kind kind = p->extents.spec.spec.kind;

    return !dc_kind_has_trait(kind, DC_TRAIT_PIPE | DC_TRAIT_PUSHED);
}

static int open_archive_stage(struct pipeline *p, struct archive_extents_options *options,
                              struct dc_err *err)
{
    struct dc_source_info *info = &p->source->info;

    options->layout = p->extents.layout;
    options->decode = pipeline_decode_options(p, p->archive_decoders);
    if (archive_extents_open(p->wrapper, options, &p->extents.stage, err) != 0)
        return -1;
    p->top = p->extents.stage;
    p->peek = p->sum = NULL;
    p->extents.step = EXTENTS_READY;
    info->virtual_bytes = options->layout ? options->layout->bytes : options->announced_bytes;
    p->head =
        (struct dc_image_head){.format = &dc_image_vmdk, .virtual_bytes = info->virtual_bytes};
    (void)snprintf(info->inner, sizeof info->inner, "%s", dc_image_vmdk.name);
    return 0;
}

/*
 * Starts reading extents before the descriptor is known. An unnumbered extent, as ESXi writes,
 * is the whole disk and so gives its size.
 */
static int begin_without_descriptor(struct pipeline *p, struct dc_err *err)
{
    struct dc_extent_name name;
    struct archive_extents_options options = {.first = p->disk,
                                              .requires_descriptor = p->wanted && p->wanted[0],
                                              .first_top = p->top,
                                              .repeatable = can_read_again(p)};

    if (dc_extent_name_parse(p->disk->name, &name) && name.number == 0)
        options.announced_bytes = p->disk->zipped ? p->disk->unpacked : p->disk->bytes;
    return open_archive_stage(p, &options, err);
}

static int follow_in_archive(struct pipeline *p, struct dc_err *err)
{
    struct archive_extents_options options = {.descriptor_seen = !p->wrapper_seeks,
                                              .repeatable =
                                                  !p->wrapper_seeks && can_read_again(p)};

    if (archive_extents_parse(&p->extents.text, p->disk->name, &p->extents.layout, err) != 0)
        return -1;
    archive_extents_close_file(p->top, p->wrapper);
    p->top = p->wrapper;
    if (p->wrapper_seeks && dc_wrapper_rewind(p->wrapper, err) != 0)
        return -1;
    return open_archive_stage(p, &options, err);
}

int descriptor_begin_second_pass(struct pipeline *p, struct dc_err *err)
{
    struct dc_source_info *info = &p->source->info;

    (void)snprintf(info->disk, sizeof info->disk, "%.255s", p->extents.layout->path);
    if (dc_wrapper_set_disk_path(p->wrapper, p->extents.layout->path, err) != 0)
        return -1;
    return open_archive_stage(p, &(struct archive_extents_options){0}, err);
}

/* --- Extents in the descriptor's directory --- */

/*
 * Replaces the descriptor with its extent files as the source. The digest restarts and covers
 * only the extents.
 */
static int replace_source(struct pipeline *p, struct dc_err *err)
{
    struct pipeline_extents *x = &p->extents;
    struct dc_source *files = NULL;
    char algorithm[DC_DIGEST_TEXT];

    if (dc_vmdk_layout_parse(x->text.data, x->text.len, &x->layout, err) != 0 ||
        (p->digest && dc_filter_digest_text(p->digest, 0, x->descriptor_digest, err) != 0) ||
        dc_source_extents_open(p->loop, &x->spec.spec, &x->options, p->waker, x->layout, &files,
                               err) != 0)
        return -1;
    files->info.image = p->source->info.image;
    files->info.virtual_bytes = x->layout->bytes;
    files->retries = p->source->retries;
    (void)snprintf(files->info.format, sizeof files->info.format, "%s", dc_image_vmdk.name);
    dc_stage_close(p->top);
    p->source = files;
    p->top = &files->st;
    p->peek = p->digest = NULL;
    p->n_decoders = 0;
    x->step = EXTENTS_PROBING;
    if (!x->descriptor_digest[0])
        return 0;
    (void)snprintf(algorithm, sizeof algorithm, "%.*s", (int)strcspn(x->descriptor_digest, ":"),
                   x->descriptor_digest);
    if (dc_filter_digest_open(p->top, algorithm, p->loop, p->waker, &p->digest, err) != 0)
        return -1;
    p->top = p->digest;
    return 0;
}

enum dc_pull descriptor_open_extents(struct pipeline *p, struct dc_err *err)
{
    struct pipeline_extents *x = &p->extents;
    enum dc_pull got = DC_PULL_SPAN;

    if (x->step == EXTENTS_GUESSING && begin_without_descriptor(p, err) != 0)
        return DC_PULL_FAIL;
    if (x->step == EXTENTS_READING_TEXT) {
        got = dc_vmdk_descriptor_read(p->top, &x->text, err);
        if (got != DC_PULL_END)
            return got;
        if ((p->disk ? follow_in_archive : replace_source)(p, err) != 0)
            return DC_PULL_FAIL;
        dc_buf_free(&x->text);
    }
    if (x->step != EXTENTS_PROBING)
        return DC_PULL_SPAN;
    got = dc_source_extents_probe(p->source, err);
    if (got == DC_PULL_SPAN) {
        dc_vmdk_head_from_layout(x->layout, &p->head);
        x->step = EXTENTS_READY;
        p->forward_only = false;
    }
    return got;
}

void descriptor_done(struct pipeline *p)
{
    dc_buf_free(&p->extents.text);
    dc_vmdk_layout_unref(p->extents.layout);
    dc_source_copy_done(&p->extents.spec);
}

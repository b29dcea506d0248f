// SPDX-License-Identifier: Apache-2.0
/*
 * fill/prepare.c - the steps before the first write.
 *
 *   read head      detect the source's format
 *   load record    download a backup's table of files, to verify the restore
 *   open target    check that the image fits
 *   read tables    load the allocation tables of a seekable image
 */
#include <stdio.h>
#include <string.h>

#include "base/time/clock.h"
#include "fill/pipeline.h"
#include "fill/readers.h"
#include "fill/state.h"
#include "fill/steps.h"
#include "location/source_kinds.h"
#include "source/http/provable_end.h"

/*
 * Fails early if the user gave the checksum of the VMDK descriptor, which verifies none of the
 * disk's data.
 */
static int check_descriptor_sum(struct dc_fill *f)
{
    const char *sum = f->source.readers[0].pipe.extents.descriptor_digest;

    if (!sum[0] || strcmp(sum, f->request.checksum) != 0)
        return 0;
    return dc_fail(&f->err, DC_BAD_INPUT, 0,
                   "the checksum matches the VMDK descriptor, which contains no data; expected "
                   "the checksum of its extents, concatenated in order");
}

/* Every other format marks its own end, or lists the data that must follow. */
static int check_raw_has_end(struct dc_fill *f)
{
    const struct pipeline *p = &f->source.readers[0].pipe;
    const bool is_raw = p->n_decoders == 0 && !p->wrapper && !p->head.format &&
                        p->mode != PIPELINE_NAMED &&
                        f->request.spec.target != DC_TARGET_DIRECTORY;

    return is_raw && !f->request.checksum[0]
               ? dc_source_require_provable_end(p->source, &f->err)
               : 0;
}

#define GUESSED_BACKUP                                                                         \
    "the backup does not record what it is, and was converted because it looks like an image " \
    "or an archive. If it is a raw disk, restore it again with --compression %s (in an "       \
    "Import, spec.exact)"

void fill_explain_guess(const struct dc_fill *f, struct dc_err *err)
{
    if (f->source.readers[0].pipe.is_guessed_backup &&
        (err->kind == DC_CORRUPT || err->kind == DC_UNSUPPORTED))
        (void)dc_wrap(err, GUESSED_BACKUP ". Converting it failed", f->source.info.format);
}

enum fill_state fill_read_head(struct dc_fill *f)
{
    struct pipeline *p = &f->source.readers[0].pipe;
    const enum dc_pull got = pipeline_detect_format(p, &f->source.info, &f->err);

    f->report.disk_file = p->disk_file;
    if (got == DC_PULL_SPAN && p->is_guessed_backup)
        (void)snprintf(f->report.note, sizeof f->report.note, GUESSED_BACKUP,
                       f->source.info.format);
    switch (got) {
    case DC_PULL_WAIT:
        return FILL_READ_HEAD;
    case DC_PULL_SPAN:
        return check_descriptor_sum(f) == 0 && check_raw_has_end(f) == 0 ? FILL_LOAD_RECORD
                                                                         : FILL_ABORT;
    case DC_PULL_END:
    case DC_PULL_FAIL:
        break;
    }
    return FILL_ABORT;
}

enum fill_state fill_load_record(struct dc_fill *f)
{
    const enum dc_pull got = table_check_load(f);

    return got == DC_PULL_WAIT  ? FILL_LOAD_RECORD
           : got == DC_PULL_END ? FILL_OPEN_TARGET
                                : FILL_ABORT;
}

/* Records the image's size and version, and chooses the order in which to read it. */
static void describe_image(struct dc_fill *f)
{
    const struct pipeline *p = &f->source.readers[0].pipe;
    /*
     * An upload can resume at an offset but cannot seek back, so its tables cannot be read
     * first.
     */
    bool goes_back =
        !dc_source_has_trait(&f->request.spec.source, DC_TRAIT_UPLOAD) || !p->head.format;
    bool seeks = dc_stage_can_seek(p->top) && f->source.info.seekable && goes_back &&
                 p->sum_state != SUM_WHILE_COPYING;
    bool sized = f->source.info.virtual_bytes > 0 &&
                 (p->n_decoders == p->archive_decoders || p->head.format);

    memcpy(f->source.validators, p->source->validators, sizeof f->source.validators);
    f->source.has_weak_version = p->source->has_weak_version;
    f->tables.head = p->head;
    f->source.raw_by_guess = p->raw_by_guess;
    f->source.unpack_bytes = p->unpack_bytes;
    if (!f->source.disk) /* This function is repeated while the target is busy. */
        f->source.disk = dc_archive_member_ref(p->disk);
    if (!f->source.extent_files && !p->extents.stage)
        f->source.extent_files = dc_vmdk_layout_ref(p->extents.step ? p->extents.layout : NULL);
    f->image.state = sized ? IMAGE_SIZED : IMAGE_UNSIZED;
    f->image.bytes = sized ? f->source.info.virtual_bytes : 0;
    if (sized && p->may_have_footer) /* Reduced later if a VHD footer is found. */
        f->image.bytes = pipeline_file_bytes(p);
    if (p->head.format)
        f->ranges.order = seeks ? READ_IMAGE_TABLES : READ_IMAGE_STREAM;
    else
        f->ranges.order = sized && seeks && f->request.spec.target != DC_TARGET_DIRECTORY
                              ? READ_RANGES
                              : READ_STREAM;
}

static int open_format(struct dc_fill *f)
{
    struct reader *c = &f->source.readers[0];

    if (f->ranges.order == READ_IMAGE_STREAM)
        return image_read_stream(f, c, &f->err);
    if (chain_resume_seek(f, &f->err) != 0)
        return -1;
    if (f->out.sink->stream)
        return 0; /* The archive sink takes the bytes unchanged. */
    return pipeline_build(&c->pipe, f->out.options.slot_bytes, f->out.target.zero_granule,
                          &f->err);
}

enum fill_state fill_open_target(struct dc_fill *f)
{
    describe_image(f);
    if (fill_target_open(f) != 0)
        return fill_should_retry_target(f) ? FILL_OPEN_TARGET : FILL_ABORT;
    if (fill_sink_open(f) != 0)
        return FILL_ABORT;
    f->source.readers[0].pipe.source->resumed_bytes = f->checkpoint.resumed;
    sharing_wake(f);
    f->out.synced_ns = dc_clock_ns();
    if (f->ranges.order == READ_IMAGE_TABLES)
        return FILL_READ_TABLES;
    return open_format(f) == 0 && readers_begin(f, &f->err) == 0 ? FILL_WRITE : FILL_ABORT;
}

enum fill_state fill_read_tables(struct dc_fill *f)
{
    switch (image_load_tables(f, &f->err)) {
    case DC_PULL_WAIT:
        return FILL_READ_TABLES;
    case DC_PULL_SPAN:
        return readers_begin(f, &f->err) == 0 ? FILL_WRITE : FILL_ABORT;
    case DC_PULL_END:
    case DC_PULL_FAIL:
        break;
    }
    return FILL_ABORT;
}

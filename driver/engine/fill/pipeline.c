// SPDX-License-Identifier: Apache-2.0
/* fill/pipeline.c - detects the source's format and builds the matching pipeline. */
#include "fill/pipeline.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "age/age.h"
#include "base/num.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "decode/decode.h"
#include "fill/backup_record.h"
#include "fill/vmdk_archive.h"
#include "fill/vmdk_pipeline.h"
#include "filter/filter.h"
#include "format/format.h"
#include "format/image_format.h"
#include "location/source_kinds.h"
#include "registry/disk_name.h"
#include "source/vmdk_extents.h"
#include "wrapper/disk_in_archive.h"

/* --- The disk in a tar, OVA or zip --- */

uint64_t pipeline_file_bytes(const struct pipeline *p)
{
    const struct dc_archive_member *disk = p->disk;

    if (!disk)
        return p->n_decoders == 0 ? DC_MAX(p->source->info.served_bytes, p->served) : 0;
    if (p->n_decoders == p->archive_decoders)
        return disk->deflated || disk->codec || disk->chunked ? 0 : disk->bytes;
    return (disk->deflated || disk->codec) && p->n_decoders == p->archive_decoders + 1
               ? disk->unpacked
               : 0;
}

static struct dc_wrapper_options wrapper_options(const struct pipeline *p, const char *format,
                                                 uint64_t by_range)
{
    return (struct dc_wrapper_options){.format = format,
                                       .disk = p->wanted,
                                       .by_range = by_range,
                                       .any_file = p->mode == PIPELINE_RAW,
                                       .extents = descriptor_is_wanted(p),
                                       .whole = pipeline_reads_all(p),
                                       .memory_bytes = p->unpack_bytes,
                                       .loop = p->loop,
                                       .waker = p->waker};
}

/*
 * Treats a zip that contains an OVA as mere compression, so that the disk is searched for in
 * the OVA.
 */
static void enter_zipped_ova(struct pipeline *p, const char *format)
{
    if (!p->disk || !p->disk->zipped || !dc_name_is_ova(p->disk->name) ||
        strcmp(format, "tar") != 0 || p->mode == PIPELINE_RAW)
        return;
    const size_t len = strlen(p->disk->name);
    if (p->wanted && dc_path_is_under(p->wanted, p->disk->name, len))
        p->wanted += len + (p->wanted[len] == '/');
    dc_archive_member_unref(dc_steal(p->disk));
    p->wrapper = p->sum = NULL;
    p->n_decoders = DC_MAX(p->n_decoders, 1u);
}

bool archive_has_disk(const struct pipeline *p, const char *format)
{
    bool wants = p->mode == PIPELINE_IMAGE || p->mode == PIPELINE_NAMED ||
                 (p->mode == PIPELINE_RAW && p->wanted && p->wanted[0]);

    return wants && !p->wrapper && dc_wrapper_supports_format(format);
}

int archive_begin(struct pipeline *p, const char *format, bool xva, struct dc_err *err)
{
    const struct dc_source_info *info = &p->source->info;
    bool ranges = !xva && p->n_decoders == 0 && !p->forward_only && !p->extents.layout &&
                  info->seekable && dc_stage_can_seek(p->top);
    struct dc_wrapper_options options =
        wrapper_options(p, format, ranges ? info->served_bytes : 0);

    if (xva && p->mode == PIPELINE_NAMED)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the source is an XVA, whose disks are raw; expected %s as requested",
                       p->required_format->name);
    options.xva = xva;
    if (dc_wrapper_open(p->top, &options, &p->wrapper, err) != 0)
        return -1;
    p->top = p->wrapper;
    p->wrapper_seeks = ranges;
    p->archive_decoders = p->n_decoders;
    return p->extents.layout ? descriptor_begin_second_pass(p, err) : 0;
}

bool archive_is_searching(const struct pipeline *p)
{
    return p->wrapper && !p->disk;
}

const char *archive_find_codec(const struct pipeline *p)
{
    return p->disk && p->n_decoders == p->archive_decoders ? p->disk->codec : NULL;
}

int archive_add_sum(struct pipeline *p, struct dc_err *err)
{
    if (!p->disk || p->sum || archive_find_codec(p) || !dc_file_sum_is_needed(p->disk))
        return 0;
    if (dc_file_sum_open(p->top, p->disk, p->loop, p->waker, &p->sum, err) != 0)
        return -1;
    p->top = p->sum;
    return 0;
}

/*
 * Returns true if the checksum can be verified while copying, which avoids a second download.
 * That works for raw images and for the stream-optimized VMDK of an OVA.
 */
static bool can_verify_while_copying(const struct pipeline *p)
{
    return !p->local && !p->sum_first && (!p->head.format || p->head.has_inexact_sizes);
}

enum dc_pull archive_compare_sum(struct pipeline *p, struct dc_err *err)
{
    if (p->sum_state == SUM_UNDECIDED) {
        p->sum_state = SUM_SETTLED;
        if (!p->sum || p->is_probe || p->forward_only || !p->wrapper_seeks ||
            !dc_stage_can_seek(p->top))
            return DC_PULL_SPAN;
        p->sum_state = can_verify_while_copying(p) ? SUM_WHILE_COPYING : SUM_READING;
        if (p->sum_state == SUM_READING && dc_stage_seek(p->top, 0, UINT64_MAX, err) != 0)
            return DC_PULL_FAIL;
    }
    if (p->sum_state != SUM_READING)
        return DC_PULL_SPAN;
    enum dc_pull got = dc_file_sum_read_all(p->sum, err);
    if (got != DC_PULL_END)
        return got;
    p->sum_state = SUM_SETTLED;
    return dc_stage_seek(p->top, 0, UINT64_MAX, err) == 0 ? DC_PULL_SPAN : DC_PULL_FAIL;
}

enum dc_pull archive_find_disk(struct pipeline *p, struct dc_err *err)
{
    struct dc_source_info *info = &p->source->info;
    struct dc_archive_member *disk = NULL;

    if (!archive_is_searching(p))
        return DC_PULL_SPAN;
    enum dc_pull got = dc_wrapper_find_disk(p->wrapper, &disk, err);
    if (got != DC_PULL_SPAN)
        return got;
    p->disk = dc_archive_member_ref(disk);
    (void)snprintf(info->disk, sizeof info->disk, "%.255s", disk->name);
    if (disk->is_xva_disk) { /* An XVA disk is always raw, so skip format detection. */
        info->virtual_bytes = disk->bytes;
        (void)snprintf(info->inner, sizeof info->inner, "raw");
        return got;
    }
    if (archive_add_sum(p, err) != 0 ||
        dc_filter_peek_open(p->top, DC_IMAGE_HEAD_BYTES, &p->peek, err) != 0)
        return DC_PULL_FAIL;
    p->top = p->peek;
    return DC_PULL_SPAN;
}

int archive_enter_disk(struct pipeline *p, struct dc_archive_member *disk, uint64_t served,
                       struct dc_err *err)
{
    const struct dc_wrapper_options options = wrapper_options(p, "tar", served);

    if (!disk)
        return 0;
    if (dc_wrapper_open_known(p->top, &options, disk, &p->wrapper, err) != 0)
        return -1;
    p->top = p->wrapper;
    p->disk = dc_archive_member_ref(disk);
    return 0;
}

/* --- Header data beyond the first bytes --- */

bool pipeline_can_seek_back(const struct pipeline *p)
{
    return !p->forward_only && p->source->info.seekable && dc_stage_can_seek(p->top);
}

/*
 * Reads a header range without seeking, by buffering the image up to `end` for later replay.
 * Used for ranges near the start, unless the source is local or only being probed and can seek.
 */
static enum dc_pull read_header_buffered(struct pipeline *p, uint64_t end, const uint8_t **ret,
                                         size_t *ret_len, struct dc_err *err)
{
    const void *head = NULL;
    size_t len = 0;
    struct dc_stage *made = NULL;

    if (p->peeked < end) {
        if (dc_filter_peek_open(p->top, (size_t)end, &made, err) != 0)
            return DC_PULL_FAIL;
        p->top = p->peek = made;
        p->peeked = end;
    }
    enum dc_pull got = dc_filter_peek_head(p->peek, &head, &len, err);
    if (got == DC_PULL_SPAN) {
        uint64_t off = DC_MIN(p->head.more.off, (uint64_t)len);

        *ret = (const uint8_t *)head + off;
        *ret_len = (size_t)DC_MIN(len - off, (uint64_t)p->head.more.len);
    }
    return got;
}

static enum dc_pull read_header_by_seek(struct pipeline *p, const uint8_t **ret,
                                        size_t *ret_len, struct dc_err *err)
{
    size_t want = p->head.more.len;

    if (!p->range_buf) {
        p->range_buf = malloc(want);
        p->range_len = 0;
        if (!p->range_buf) {
            (void)dc_fail(err, DC_NO_MEMORY, 0, "head of an image");
            return DC_PULL_FAIL;
        }
        if (dc_stage_seek(p->top, p->head.more.off, want, err) != 0)
            return DC_PULL_FAIL;
        p->needs_rewind = true;
    }
    while (p->range_len < want) {
        struct dc_span piece = {.buf = p->range_buf + p->range_len, .cap = want - p->range_len};
        enum dc_pull got = dc_stage_pull(p->top, &piece, err);

        if (got == DC_PULL_END)
            break;
        if (got != DC_PULL_SPAN)
            return got;
        if (piece.kind == DC_SPAN_ZERO)
            memset(piece.buf, 0, (size_t)piece.len);
        p->range_len += (size_t)piece.len;
    }
    *ret = p->range_buf;
    *ret_len = p->range_len;
    return DC_PULL_SPAN;
}

static enum dc_pull read_header_range(struct pipeline *p, const uint8_t **ret, size_t *ret_len,
                                      struct dc_err *err)
{
    uint64_t end = p->head.more.off + p->head.more.len;

    if (pipeline_can_seek_back(p) && (p->is_probe || p->local || end > PIPELINE_HEAD_MAX))
        return read_header_by_seek(p, ret, ret_len, err);
    if (end <= PIPELINE_HEAD_MAX)
        return read_header_buffered(p, end, ret, ret_len, err);
    (void)dc_fail(
        err, DC_UNSUPPORTED, 0,
        "the %s image has its metadata at byte %" PRIu64
        ", too far from its start to be read as a stream; save it as a file and use that, or "
        "convert it with: qemu-img convert -O qcow2",
        p->head.format->name, p->head.more.off);
    return DC_PULL_FAIL;
}

void image_head_drop(struct pipeline *p)
{
    free(p->range_buf);
    p->range_buf = NULL;
}

enum dc_pull image_head_complete(struct pipeline *p, uint64_t file_bytes, struct dc_err *err)
{
    while (p->head.more.len > 0) {
        const uint8_t *bytes = NULL;
        size_t len = 0;
        enum dc_pull got = read_header_range(p, &bytes, &len, err);

        if (got != DC_PULL_SPAN)
            return got;
        int rc = p->head.format->parse_more(bytes, len, file_bytes, &p->head,
                                            &p->source->info.image, err);
        image_head_drop(p);
        if (rc != 0)
            return DC_PULL_FAIL;
    }
    if (p->needs_rewind && !p->is_probe && dc_stage_seek(p->top, 0, UINT64_MAX, err) != 0)
        return DC_PULL_FAIL;
    p->needs_rewind = false;
    return DC_PULL_SPAN;
}

/* --- The stages of a reader --- */

enum { HEAD_BYTES = DC_IMAGE_HEAD_BYTES }; /* Bytes examined for format detection. */
enum { UNPACK_MAX = 2 }; /* More layers of compression indicate a mistake or an attack. */

static int set_stated_compression(struct pipeline *p, const char *name, struct dc_err *err)
{
    p->has_stated_compression = name != NULL;
    if (!name || strcmp(name, "none") == 0)
        return 0;
    if (strcmp(name, "gzip") != 0 && strcmp(name, "zstd") != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "compression %.20s is not known; expected none, gzip or zstd", name);
    p->codec = dc_decode_find(name);
    return 0;
}

static void save_source_name(struct pipeline *p, const struct dc_source_spec *spec)
{
    if (!dc_source_has_trait(spec, DC_TRAIT_SIBLINGS))
        return;
    size_t len = spec->url ? strcspn(spec->url, p->local ? "" : "?#") : 0,
           n = DC_MIN(len, sizeof p->name - 1);
    if (n > 0)
        memcpy(p->name, spec->url + len - n, n);
}

int pipeline_open_source(struct dc_loop *loop, const struct dc_source_spec *spec,
                         const struct dc_source_options *options, struct dc_waker waker,
                         struct dc_vmdk_layout *beside, struct pipeline *ret,
                         struct dc_err *err)
{
    struct pipeline p = {.source = ret->source,
                         .loop = loop,
                         .waker = waker,
                         .forward_only = dc_source_has_trait(spec, DC_TRAIT_UPLOAD),
                         .local = dc_source_has_trait(spec, DC_TRAIT_PATH) &&
                                  !dc_source_has_trait(spec, DC_TRAIT_LAYERS),
                         .memory = spec->memory,
                         .wanted = spec->disk};

    save_source_name(&p, spec);
    if (set_stated_compression(&p, spec->compression, err) != 0)
        return -1;
    if (!p.source &&
        (beside ? dc_source_extents_open(loop, spec, options, waker, beside, &p.source, err)
                : dc_source_open(loop, spec, options, waker, &p.source, err)) != 0)
        return -1;
    p.top = &p.source->st;
    *ret = p;
    return 0;
}

int pipeline_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                  const struct dc_source_options *options, struct dc_waker waker,
                  const char *algorithm, struct pipeline *ret, struct dc_err *err)
{
    const bool of_extents = dc_extents_is_validator(options->validator);
    struct dc_source_options first = *options;
    struct pipeline p = *ret;

    *ret = (struct pipeline){0};
    if (of_extents)
        first.validator = NULL;
    if (pipeline_open_source(loop, spec, &first, waker, NULL, &p, err) != 0)
        return -1;
    p.extents.options = first;
    p.extents.options.validator = NULL; /* The caller owns this string. */
    (void)snprintf(p.extents.expected, sizeof p.extents.expected, "%s",
                   of_extents ? options->validator : "");
    if (dc_source_copy_make(spec, &p.extents.spec, err) != 0) {
        pipeline_close(&p);
        return -1;
    }
    if (algorithm && !spec->key) {
        if (dc_filter_digest_open(p.top, algorithm, loop, waker, &p.digest, err) != 0) {
            pipeline_close(&p);
            return -1;
        }
        p.top = p.digest;
    }
    if (dc_filter_peek_open(p.top, HEAD_BYTES, &p.peek, err) != 0) {
        pipeline_close(&p);
        return -1;
    }
    p.top = p.peek;
    *ret = p;
    return 0;
}

/* Appends a decoder, and a peek stage to inspect its output. */
static int add_decoder(struct pipeline *p, const struct dc_codec *codec, struct dc_err *err)
{
    const struct dc_decode_options options = pipeline_decode_options(p, p->n_decoders);
    struct dc_stage *made = NULL;

    if (p->n_decoders == UNPACK_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the source is compressed more than twice, and only two layers are "
                       "supported; decompress it once before serving it");
    if (dc_decode_open(p->top, codec, &options, &made, err) != 0)
        return -1;
    p->top = p->decoder = made;
    p->n_decoders++;
    if (archive_add_sum(p, err) != 0 ||
        dc_filter_peek_open(p->top, HEAD_BYTES, &made, err) != 0)
        return -1;
    p->top = p->peek = made;
    return 0;
}

static uint64_t image_file_bytes(const struct pipeline *p)
{
    uint64_t bytes = pipeline_file_bytes(p);

    return bytes > 0 ? bytes : UINT64_MAX;
}

/* Parses the image header. Fails if the image is invalid or unsupported. */
static int head_parse(struct pipeline *p, const struct dc_image_format *format,
                      const void *head, size_t len, struct dc_err *err)
{
    struct dc_source_info *info = &p->source->info;
    int rc = format->parse(head, len, image_file_bytes(p), &p->head, &info->image, err);

    if (p->head.virtual_bytes > 0)
        info->virtual_bytes = p->head.virtual_bytes;
    p->head.format = format;
    return rc;
}

/*
 * Arranges to check the end of an apparently raw image, since some formats have only a footer.
 */
static void plan_footer_check(struct pipeline *p)
{
    uint64_t bytes = image_file_bytes(p);

    p->raw_by_guess = true;
    p->may_have_footer = bytes == UINT64_MAX || !pipeline_can_seek_back(p);
    /*
     * A whole number of MiB plus one sector suggests a VHD footer, which needs no room in the
     * volume.
     */
    if (p->may_have_footer && bytes % DC_MIB == DC_IMAGE_TAIL_BYTES && bytes > DC_MIB)
        p->source->info.virtual_bytes = bytes - DC_IMAGE_TAIL_BYTES;
    if (p->may_have_footer)
        return;
    const char *ending = strrchr(p->disk ? p->disk->name : p->name, '.');
    const bool is_vhd =
        p->mode == PIPELINE_NAMED || (ending && strcasecmp(ending, ".vhd") == 0);
    p->head.format = dc_image_format_guess_by_size(bytes, p->local || is_vhd);
    if (p->head.format)
        p->head.more.off = bytes - DC_IMAGE_TAIL_BYTES;
    if (p->head.format)
        p->head.more.len = DC_IMAGE_TAIL_BYTES;
}

static int image_check(struct pipeline *p, const struct dc_source_info *layer, const void *head,
                       size_t len, struct dc_err *err)
{
    const struct dc_image_format *format = dc_image_format_find(layer->format);

    bool raw = strcmp(layer->format, "raw") == 0 && len > 0;

    if (raw)
        p->disk_signature = dc_format_find_disk_signature(head, len);
    if (raw && (p->mode == PIPELINE_IMAGE ||
                (p->mode == PIPELINE_NAMED && p->required_format->may_have_footer)))
        plan_footer_check(p);
    if (p->mode == PIPELINE_NAMED && format != p->required_format && len > 0 &&
        !p->head.format && !p->may_have_footer)
        return dc_fail(err, DC_BAD_INPUT, 0, "the source is %s, expected %s as requested",
                       layer->format, p->required_format->name);
    if (p->mode == PIPELINE_AS_IS || (p->mode == PIPELINE_RAW && len > 0))
        return 0;
    if (format && p->mode != PIPELINE_ARCHIVE)
        return head_parse(p, format, head, len, err);
    if (p->mode == PIPELINE_ARCHIVE && dc_wrapper_supports_format(layer->format))
        return 0;
    if (p->disk && dc_wrapper_supports_format(layer->format))
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "%.200s is a %s archive itself; unpack the outer archive, and use that file",
            p->disk->name, layer->format);
    return dc_format_check(layer, head, len, err);
}

/*
 * Checks only that the source has the stated compression. The content is treated as raw,
 * whatever it looks like.
 */
static int check_stated_compression(struct pipeline *p, const void *head, size_t len,
                                    const struct dc_codec **ret, struct dc_err *err)
{
    struct dc_source_info *info = &p->source->info;

    if (len == 0)
        return dc_fail(err, DC_CORRUPT, 0, "the source is empty; expected a backup");
    if (p->n_decoders > 0) {
        (void)snprintf(info->inner, sizeof info->inner, "raw");
        return 0;
    }
    if (!p->codec) {
        (void)snprintf(info->format, sizeof info->format, "raw");
        info->virtual_bytes = info->served_bytes;
        return 0;
    }
    dc_format_recognise(head, len, info);
    if (dc_age_is_encrypted(head, len))
        return dc_age_fail_without_key(err);
    if (dc_decode_find(info->format) != p->codec)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the source is %s, which does not match the specified compression",
                       info->format);
    *ret = p->codec;
    return 0;
}

/*
 * Identifies one layer, and sets `*ret` to its codec if it is compressed. The outermost layer
 * is reported as the source's format.
 */
static int identify_layer(struct pipeline *p, const void *head, size_t len,
                          const struct dc_codec **ret, struct dc_err *err)
{
    struct dc_source_info *info = &p->source->info, layer = *info;
    bool outermost = p->n_decoders == 0 && !p->disk;

    layer.served_bytes = pipeline_file_bytes(p);
    dc_format_recognise(head, len, &layer);
    if (archive_find_codec(p))
        (void)snprintf(layer.format, sizeof layer.format, "%s", archive_find_codec(p));
    if (descriptor_begin(p, layer.format, head, len)) {
        (void)snprintf(outermost ? info->format : info->inner, sizeof info->format, "vmdk");
        return 0;
    }
    enter_zipped_ova(p, layer.format);
    bool is_archive = archive_has_disk(p, layer.format);
    *ret = p->mode == PIPELINE_AS_IS ? NULL : dc_decode_find(layer.format);
    if (!*ret && !is_archive && (p->mode == PIPELINE_RAW || p->mode == PIPELINE_AS_IS)) {
        (void)snprintf(layer.format, sizeof layer.format, "raw");
        layer.virtual_bytes = layer.served_bytes;
    }
    if (outermost)
        *info = layer;
    else
        (void)snprintf(info->inner, sizeof info->inner, "%s", layer.format);
    if (p->disk && !*ret)
        info->virtual_bytes = layer.virtual_bytes;
    if (is_archive)
        return archive_begin(p, layer.format, dc_wrapper_is_xva(head, len), err);
    if (*ret || image_check(p, &layer, head, len, err) == 0)
        return 0;
    if (!outermost)
        (void)dc_wrap(err, "inside the %s data", info->format);
    return -1;
}

/* Finishes parsing a header that extends beyond the first bytes. */
static enum dc_pull head_complete(struct pipeline *p, struct dc_err *err)
{
    struct dc_source_info *info = &p->source->info;
    enum dc_pull got = image_head_complete(p, image_file_bytes(p), err);

    if (p->head.virtual_bytes > 0)
        info->virtual_bytes = p->head.virtual_bytes;
    if (got == DC_PULL_SPAN && p->head.format) /* A footer may have revealed the format. */
        (void)snprintf(p->n_decoders == 0 && !p->disk ? info->format : info->inner,
                       sizeof info->format, "%s", p->head.format->name);
    if (got == DC_PULL_SPAN && p->mode == PIPELINE_NAMED &&
        p->head.format != p->required_format) {
        (void)dc_fail(err, DC_BAD_INPUT, 0, "the source is raw, expected %s as requested",
                      p->required_format->name);
        got = DC_PULL_FAIL;
    }
    if (got == DC_PULL_FAIL && (p->n_decoders > 0 || p->disk))
        (void)dc_wrap(err, "inside the %s data", info->format);
    return got;
}

/*
 * Removes the digest stage if the source has found the expected checksum to be that of a
 * chain's index. Call before the first decoder is added, while the stage holds no buffers.
 */
static void drop_needless_digest(struct pipeline *p)
{
    if (!p->digest || p->peek->up != p->digest || !p->source->digest[0])
        return;
    p->peek->up = dc_steal(p->digest->up);
    dc_stage_close(dc_steal(p->digest));
}

static enum dc_pull read_head(struct pipeline *p, struct dc_source_info *ret_info,
                              struct dc_err *err)
{
    while (p->head.more.len == 0) {
        const struct dc_codec *codec = NULL;
        const void *head = NULL;
        size_t len = 0;
        enum dc_pull got = archive_find_disk(p, err);

        if (got == DC_PULL_SPAN)
            got = dc_filter_peek_head(p->peek, &head, &len, err);
        if (got == DC_PULL_SPAN)
            got = backup_record_follow(p, head, len, err);
        *ret_info = p->source->info;
        if (got != DC_PULL_SPAN || (p->disk && p->disk->is_xva_disk))
            return got;
        drop_needless_digest(p);
        int rc = (p->has_stated_compression ? check_stated_compression
                                            : identify_layer)(p, head, len, &codec, err);
        *ret_info = p->source->info;
        if (rc != 0)
            return DC_PULL_FAIL;
        if (p->extents.step != EXTENTS_NONE ||
            (!codec && !archive_is_searching(p) && p->head.more.len == 0))
            return DC_PULL_SPAN;
        if (codec && add_decoder(p, codec, err) != 0)
            return DC_PULL_FAIL;
    }
    enum dc_pull got = head_complete(p, err);
    *ret_info = p->source->info;
    return got;
}

enum dc_pull pipeline_detect_format(struct pipeline *p, struct dc_source_info *ret_info,
                                    struct dc_err *err)
{
    const bool begins = p->sum_state == SUM_UNDECIDED && p->extents.step == EXTENTS_NONE;
    enum dc_pull got = begins ? read_head(p, ret_info, err) : DC_PULL_SPAN;

    if (got == DC_PULL_SPAN && p->extents.step != EXTENTS_NONE) {
        got = descriptor_open_extents(p, err);
        *ret_info = p->source->info;
    }
    if (got != DC_PULL_SPAN)
        return got;
    if (p->extents.expected[0] && strcmp(p->extents.expected, p->source->info.validator) != 0) {
        (void)dc_fail(err, DC_CHANGED, 0,
                      "the VMDK descriptor or one of its extents has changed");
        return DC_PULL_FAIL;
    }
    if (p->extents.step != EXTENTS_NONE)
        return got;
    if (p->disk && p->disk->chunked && p->head.format != &dc_image_vmdk) {
        (void)dc_fail(err, DC_UNSUPPORTED, 0, DC_JOIN_CHUNKS, p->disk->name);
        return DC_PULL_FAIL;
    }
    if (begins && p->disk && dc_wrapper_confirm_single_file(p->wrapper, &p->top, err) != 0)
        return DC_PULL_FAIL;
    /*
     * Only the name can reveal one piece of a split raw image. Pieces of other formats fail for
     * lack of a header or an end.
     */
    if (p->raw_by_guess && !p->head.format && !p->disk &&
        dc_wrapper_check_name(p->name, pipeline_file_bytes(p), err) != 0)
        return DC_PULL_FAIL;
    return archive_compare_sum(p, err);
}

int pipeline_resume_decoder(struct pipeline *p, struct dc_stream_position to,
                            struct dc_err *err)
{
    assert(p->top == p->peek && p->peek->up == p->decoder);
    p->peek->up = NULL;
    dc_stage_close(dc_steal(p->peek));
    p->top = p->decoder;
    p->start = to.at;
    return dc_decode_resume(p->decoder, to, err);
}

int pipeline_detect_zeros(struct pipeline *p, size_t block_bytes, size_t granule,
                          struct dc_err *err)
{
    struct dc_stage *made = NULL;

    if (dc_filter_zero_open(p->top, DC_MIN(granule, block_bytes), block_bytes, &made, err) != 0)
        return -1;
    p->top = made;
    return 0;
}

int pipeline_build(struct pipeline *p, size_t block_bytes, size_t granule, struct dc_err *err)
{
    struct dc_stage *made = NULL;

    if (dc_format_raw_open(p->top, block_bytes, &made, err) != 0)
        return -1;
    dc_format_raw_set_start(made, p->start);
    p->top = p->raw = made;
    if (p->raw_by_guess) {
        enum dc_raw_footer footer = !p->may_have_footer         ? DC_FOOTER_NONE
                                    : p->mode == PIPELINE_NAMED ? DC_FOOTER_REQUIRED
                                                                : DC_FOOTER_POSSIBLE;

        if (dc_raw_footer_check_open(p->top, pipeline_file_bytes(p), footer, &made, err) != 0)
            return -1;
        p->top = p->footer = made;
    }
    return pipeline_detect_zeros(p, block_bytes, granule, err);
}

int pipeline_build_image(struct pipeline *p, const struct dc_image_map *map,
                         const struct dc_image_read_options *options, size_t block_bytes,
                         size_t granule, struct dc_err *err)
{
    struct dc_stage *made = NULL;

    /* A single pass over compressed clusters reads synchronously, so the loop would hash it. */
    if (options->whole && dc_image_map_has_compressed(map) &&
        dc_image_map_allows_single_pass(map) &&
        dc_read_ahead_open(p->top, p->unpack_bytes, &p->top, err) != 0)
        return -1;
    if (dc_format_image_open(p->top, map, options, p->loop, p->waker, &made, err) != 0)
        return -1;
    p->top = made;
    return pipeline_detect_zeros(p, block_bytes, granule, err);
}

int pipeline_build_image_stream(struct pipeline *p,
                                const struct dc_image_stream_options *options,
                                size_t block_bytes, size_t granule, struct dc_err *err)
{
    struct dc_stage *made = NULL;

    if (p->extents.stage) {
        archive_extents_begin(p->extents.stage, options, block_bytes);
        return pipeline_detect_zeros(p, block_bytes, granule, err);
    }
    /*
     * Image formats read a stream synchronously, which would leave the threads of the decoder
     * and the digest idle.
     */
    if ((p->n_decoders > 0 || p->digest) && p->top->keeps > 0 &&
        dc_read_ahead_open(p->top, p->unpack_bytes, &p->top, err) != 0)
        return -1;
    if ((p->head.format->stream ? p->head.format->stream : image_stream_open)(
            p->top, &p->head, options, p->loop, p->waker, &made, err) != 0)
        return -1;
    p->top = made;
    return pipeline_detect_zeros(p, block_bytes, granule, err);
}

void pipeline_close_above_source(struct pipeline *p)
{
    struct dc_source *source = p->source;
    struct dc_stage **link = &p->top;

    while (*link != &source->st)
        link = &(*link)->up;
    *link = NULL;
    pipeline_close(p);
    p->source = source;
    p->top = &source->st;
}

void pipeline_close(struct pipeline *p)
{
    image_head_drop(p);
    dc_stage_close(p->top);
    dc_archive_member_unref(p->disk);
    descriptor_done(p);
    *p = (struct pipeline){0};
}

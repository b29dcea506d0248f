// SPDX-License-Identifier: Apache-2.0
/*
 * fill/pipeline.h - the stages of one reader. The first bytes of the source decide which ones
 * are needed.
 */
#pragma once
#include "base/text/buf.h"
#include "decant/progress.h"
#include "decode/decode.h"
#include "format/image_format.h"
#include "format/vmdk_descriptor.h"
#include "location/spec_fields.h"
#include "source/source.h"
#include "wrapper/disk_in_archive.h"

/*
 * Default limit for a decoder's window. xz -9 needs 65 MiB, and zstd --ultra -22 or --long=27
 * needs 129 MiB.
 */
#define PIPELINE_HISTORY (136ull << 20)
/*
 * A streamed image must have its metadata within this many bytes, which are buffered and
 * replayed.
 */
#define PIPELINE_HEAD_MAX (8ull << 20)

enum pipeline_mode {
    PIPELINE_IMAGE,   /* Detect the image format. */
    PIPELINE_RAW,     /* Decompress, then treat as raw. */
    PIPELINE_AS_IS,   /* Copy without decompressing. */
    PIPELINE_NAMED,   /* Require the format in `pipeline.required_format`. */
    PIPELINE_ARCHIVE, /* An archive to unpack into a directory. */
};

/* State for a VMDK image in several files. See fill/vmdk_pipeline.h. */
struct pipeline_extents {
    enum {
        EXTENTS_NONE,
        EXTENTS_READING_TEXT, /* Reading the descriptor. */
        EXTENTS_GUESSING,     /* An extent arrived before the descriptor. */
        EXTENTS_PROBING,      /* Probing the extent files. */
        EXTENTS_READY,
    } step;
    struct dc_source_copy spec; /* The descriptor's source, used to locate the extent files. */
    struct dc_source_options options;
    char expected[256]; /* Required validator of the whole set of files, or "". */
    struct dc_buf text;
    /* Digest of a descriptor outside an archive, or "" if none was computed. */
    char descriptor_digest[DC_DIGEST_TEXT];
    /*
     * NULL until known. A layout from an earlier pass over an archive may be set before the
     * first pipeline_detect_format().
     */
    struct dc_vmdk_layout *layout;
    struct dc_stage *stage; /* The stage that reads extents from an archive, or NULL. */
};

struct pipeline {
    struct dc_source *source; /* NULL until opened, like the stages below. */
    struct dc_stage *digest;  /* Hashes the bytes as served. NULL if no digest is needed. */
    struct dc_stage *peek;    /* Holds the first bytes of the current layer. */
    struct dc_stage *top;     /* The last stage. Closing it closes all others. */
    struct dc_stage *decoder; /* The last decoder, or NULL. */
    struct dc_stage *raw;     /* The stage that regroups a raw image into blocks, or NULL. */
    uint64_t start;           /* Offset of the first byte that `top` delivers. */
    unsigned n_decoders;      /* Number of decoders added so far. */
    /* Memory limit for the decoders. Set before the first pipeline_detect_format(). */
    uint64_t unpack_bytes;
    uint64_t history_bytes;  /* See `dc_decode_options`. Set together with `unpack_bytes`. */
    uint64_t parallel_bytes; /* See `dc_decode_options`. */
    struct dc_memory_account *memory; /* From the source spec. */
    enum pipeline_mode mode;          /* Set before the first pipeline_detect_format(). */
    const struct dc_image_format *required_format; /* The format required by PIPELINE_NAMED. */
    /*
     * The spec or a backup's record states the compression (`codec`, or NULL for none), so the
     * content is raw and `mode` is ignored.
     */
    bool has_stated_compression;
    const struct dc_codec *codec;
    /* The size of the raw disk according to a backup's record, or 0. */
    uint64_t recorded_bytes;
    struct dc_disk_file_record disk_file;
    bool is_guessed_backup; /* A backup without a record looks like an image or an archive. */
    struct dc_image_head head; /* The parsed image header. Its `format` is NULL for raw data. */
    bool forward_only;         /* Never seek back, even if the source can. */
    bool local;                /* The source is a local file, so seeks are free. */
    /*
     * Assumed to be raw because no magic number matched. A trailer may still reveal another
     * format.
     */
    bool raw_by_guess;
    /*
     * The partition table or file system at the start of a raw image, as returned by
     * dc_format_find_disk_signature(). NULL for other formats.
     */
    const char *disk_signature;
    /* The end could not be checked in advance, so a footer may still make this a fixed VHD. */
    bool may_have_footer;
    struct dc_stage *footer; /* The stage that checks for a footer, or NULL. */
    /* Source size known from the first reader, for use before this one gets a response. */
    uint64_t served;
    bool is_probe; /* Only inspect the source. Set before the first pipeline_detect_format(). */
    /* State for reading header data beyond the first bytes. */
    uint64_t peeked; /* Bytes buffered by `peek`, or 0 for the default. */
    /* Buffer for a header range reached by seeking, or NULL. `range_len` bytes are filled. */
    uint8_t *range_buf;
    size_t range_len;
    bool needs_rewind; /* The source must be rewound after the header is read. */
    /* State for a disk inside a tar, OVA or zip. */
    const char *wanted; /* Name of the disk to extract, borrowed from `dc_source_spec`. */
    /* The stage that reads the archive, or NULL if there is no archive. */
    struct dc_stage *wrapper;
    bool wrapper_seeks;             /* The archive is read with random access. */
    struct dc_archive_member *disk; /* The disk in the archive, once found. */
    unsigned archive_decoders;      /* Number of decoders between the source and the archive. */
    /* The stage that verifies the archive's checksum of the disk, or NULL. */
    struct dc_stage *sum;
    enum { SUM_UNDECIDED, SUM_READING, SUM_WHILE_COPYING, SUM_SETTLED } sum_state;
    /*
     * Verify the archive's checksum in a separate pass. Set before the first
     * pipeline_detect_format().
     */
    bool sum_first;
    /*
     * The end of the source's path, or "". Used to recognize split files and the .vhd
     * extension.
     */
    char name[256];
    struct pipeline_extents extents;
    struct dc_loop *loop;
    struct dc_waker waker;
};

/*
 * Returns the options for a decoder with `below` other decoders upstream. Most sources are
 * compressed only once, so the first decoder gets two thirds of the memory.
 */
static inline struct dc_decode_options pipeline_decode_options(const struct pipeline *p,
                                                               unsigned below)
{
    return (struct dc_decode_options){.memory_bytes =
                                          p->unpack_bytes / 3 * (below == 0 ? 2 : 1),
                                      .history_bytes = p->history_bytes,
                                      .parallel_bytes = p->parallel_bytes,
                                      .account = p->memory,
                                      .loop = p->loop,
                                      .waker = p->waker};
}

/*
 * Returns true if the source must be read to its end to verify a checksum. Always true for an
 * encrypted source, which computes the checksum itself instead of using `p->digest`.
 */
static inline bool pipeline_reads_all(const struct pipeline *p)
{
    return p->digest || p->extents.spec.spec.key || p->source->digest[0];
}

/*
 * Opens source -> [digest] -> peek. `algorithm` selects the digest, or is NULL for none. `*ret`
 * must be zeroed, or be left over from pipeline_close_above_source(), in which case its source
 * is reused.
 */
int pipeline_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                  const struct dc_source_options *options, struct dc_waker waker,
                  const char *algorithm, struct pipeline *ret, struct dc_err *err);
/*
 * Opens only the source, for an additional reader that needs no format detection. Call
 * pipeline_build() next. If `beside` is not NULL, the source is a VMDK descriptor and those
 * extents are read instead.
 */
int pipeline_open_source(struct dc_loop *loop, const struct dc_source_spec *spec,
                         const struct dc_source_options *options, struct dc_waker waker,
                         struct dc_vmdk_layout *beside, struct pipeline *ret,
                         struct dc_err *err);
/*
 * Detects the format from the first bytes, adding up to two decoders for compressed content.
 * `*ret_info` describes the outermost layer. It is set on success (DC_PULL_SPAN), and also on
 * failure with DC_UNSUPPORTED.
 */
enum dc_pull pipeline_detect_format(struct pipeline *p, struct dc_source_info *ret_info,
                                    struct dc_err *err);
/*
 * Continues a compressed raw image or tar archive at `to`. Call after its format is detected,
 * and before pipeline_build().
 */
int pipeline_resume_decoder(struct pipeline *p, struct dc_stream_position to,
                            struct dc_err *err);
/*
 * Appends the raw format and zero detection stages. All spans but the last consist of whole
 * blocks.
 */
int pipeline_build(struct pipeline *p, size_t block_bytes, size_t granule, struct dc_err *err);
/* Appends only the zero detection stage. */
int pipeline_detect_zeros(struct pipeline *p, size_t block_bytes, size_t granule,
                          struct dc_err *err);
/*
 * Appends the stages that read an image by its cluster map and detect zeros. `map` must outlive
 * the pipeline.
 */
int pipeline_build_image(struct pipeline *p, const struct dc_image_map *map,
                         const struct dc_image_read_options *options, size_t block_bytes,
                         size_t granule, struct dc_err *err);
/* Like pipeline_build_image(), for an image that can only be read sequentially. */
int pipeline_build_image_stream(struct pipeline *p,
                                const struct dc_image_stream_options *options,
                                size_t block_bytes, size_t granule, struct dc_err *err);
void pipeline_close(struct pipeline *p);
/* Closes every stage but the source, which must not hold any borrowed buffers. */
void pipeline_close_above_source(struct pipeline *p);

/* --- Extracting a disk from a tar, OVA or zip --- */

/* Returns the size of the image file, which may be a member of an archive, or 0 if unknown. */
uint64_t pipeline_file_bytes(const struct pipeline *p);

/*
 * Returns true if a disk should be extracted from a layer of this format. Nested archives are
 * not opened.
 */
bool archive_has_disk(const struct pipeline *p, const char *format);
/* Starts searching the archive. `p->top` becomes the stage that will deliver the disk. */
int archive_begin(struct pipeline *p, const char *format, bool xva, struct dc_err *err);
bool archive_is_searching(const struct pipeline *p);
/*
 * Continues the search. Call again after DC_PULL_WAIT. Returns DC_PULL_SPAN once the disk is
 * found, or if no search is in progress.
 */
enum dc_pull archive_find_disk(struct pipeline *p, struct dc_err *err);
/*
 * Returns the zip compression method that still has to be decoded, or NULL to detect
 * compression from the content.
 */
const char *archive_find_codec(const struct pipeline *p);
/*
 * Adds the stage that verifies the archive's checksum of the disk, if there is one and it
 * applies to the current layer.
 */
int archive_add_sum(struct pipeline *p, struct dc_err *err);
/*
 * Call once the header is parsed. The archive's checksum needs all bytes in order, so this
 * either selects sequential reading or makes a separate pass before anything is written. Call
 * again after DC_PULL_WAIT.
 */
enum dc_pull archive_compare_sum(struct pipeline *p, struct dc_err *err);
/*
 * Opens a disk that another reader has already found. Does nothing if `disk` is NULL. `served`
 * is the archive's size if it is seekable, otherwise 0.
 */
int archive_enter_disk(struct pipeline *p, struct dc_archive_member *disk, uint64_t served,
                       struct dc_err *err);

/* --- Header data beyond the first bytes, such as VHDX metadata --- */

/* Returns true if the pipeline can seek backwards. */
bool pipeline_can_seek_back(const struct pipeline *p);
/*
 * Reads each range that the format requests in `p->head.more`. Call again after DC_PULL_WAIT.
 * On DC_PULL_SPAN, the header is complete and, except in a probe, `p->top` is back at the start
 * of the image.
 */
enum dc_pull image_head_complete(struct pipeline *p, uint64_t file_bytes, struct dc_err *err);
/* Frees the buffer of a partly read header range. */
void image_head_drop(struct pipeline *p);

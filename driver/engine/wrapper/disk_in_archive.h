// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/disk_in_archive.h - a stage that extracts one disk from a tar, OVA, XVA or zip.
 *
 * libarchive is unsuitable here, because it blocks while waiting for data and does not report a
 * member's offset. With the offset, a disk in an uncompressed archive can be read by range.
 */
#pragma once
#include "base/crypto/digest.h"
#include "decant/stage.h"
#include "decode/tar_reader.h"

struct dc_loop;

/* A file in an archive. */
struct dc_archive_member {
    char name[DC_TAR_PATH]; /* Path in the archive, possibly truncated. */
    uint64_t off, stored;   /* Offset and size of the content in the archive. */
    uint64_t bytes;         /* Size as delivered, including holes. */
    uint64_t unpacked;      /* Decompressed size of a zip member. */
    bool zipped, deflated;
    /* Static dc_decode_find() name for a zip method other than deflate, or NULL. */
    const char *codec;
    /* A streamed zip member whose sizes and CRC are unknown until it has been read. */
    bool unsized;
    uint32_t crc; /* CRC-32 of the decompressed content. */
    /* Static reason why the file is unreadable, such as encryption, or NULL. */
    const char *unsupported_reason;
    struct dc_tar_sparse sparse;
    bool manifest;               /* The archive has a manifest with checksums. */
    char digest[DC_DIGEST_TEXT]; /* Checksum from the manifest, or "" if none is known. */
    bool awaits_manifest; /* The file is hashed while streaming, in case a manifest follows. */
    /* The file's possible role in a multi-file VMDK image. */
    bool may_be_descriptor; /* May be the descriptor. */
    bool may_be_extent;     /* May be an extent that precedes its descriptor in a stream. */
    /* Other files are named like its extents, so it must be the descriptor. */
    bool with_extents;
    /*
     * The first chunk of a split file. All chunks are delivered as one stream of unknown
     * length.
     */
    bool chunked;
    bool is_xva_disk; /* The raw disk of an XVA, assembled from many files. */
    unsigned users;
};

/* Reference counting is not thread-safe. Both functions accept NULL. */
struct dc_archive_member *dc_archive_member_ref(struct dc_archive_member *disk);
void dc_archive_member_unref(struct dc_archive_member *disk);

/*
 * Returns true if `format`, as named by dc_format_recognise(), is an archive that may hold a
 * disk.
 */
bool dc_wrapper_supports_format(const char *format);
/* Returns true if `head` is the start of a Xen export (wrapper/xva.h). */
bool dc_wrapper_is_xva(const void *head, size_t len);

/*
 * Fails with DC_UNSUPPORTED if a raw image outside an archive is named like one piece of a
 * split disk. `bytes` is its size, or 0 if unknown.
 */
int dc_wrapper_check_name(const char *path, uint64_t bytes, struct dc_err *err);

struct dc_wrapper_options {
    const char *format; /* "tar" or "zip". */
    const char *disk;   /* The file to extract. NULL or "" selects the only disk. */
    /*
     * Size of a seekable archive, or 0 for a stream. In a stream, a second disk is detected
     * only after the first has been delivered.
     */
    uint64_t by_range;
    bool xva;              /* The tar is an XVA. `by_range` must be 0. */
    bool any_file;         /* Allow `disk` to be named like one piece of a split disk. */
    bool extents;          /* Treat a VMDK descriptor and its extents as one disk. */
    bool whole;            /* Read the whole archive in order, for its checksum. */
    uint64_t memory_bytes; /* Memory budget for buffers. */
    struct dc_loop *loop;  /* Runs `waker`. May be NULL in tests. */
    struct dc_waker waker;
};

/*
 * Opens a stage that reads an archive from `up`, without taking ownership of it. `options` is
 * copied.
 */
int dc_wrapper_open(struct dc_stage *up, const struct dc_wrapper_options *options,
                    struct dc_stage **ret, struct dc_err *err);
/*
 * Finds the disk. Call before the first pull and before adding stages on top. On DC_PULL_SPAN,
 * `*ret` is owned by the stage. Fails with DC_UNSUPPORTED or DC_NOT_FOUND, listing the
 * archive's files, or with DC_CORRUPT if it is truncated.
 */
enum dc_pull dc_wrapper_find_disk(struct dc_stage *st, struct dc_archive_member **ret,
                                  struct dc_err *err);
/*
 * Opens a disk that another reader has already found, either by range or by streaming from the
 * archive's start.
 */
int dc_wrapper_open_known(struct dc_stage *up, const struct dc_wrapper_options *options,
                          struct dc_archive_member *disk, struct dc_stage **ret,
                          struct dc_err *err);

/* --- Multi-file disks --- */

#define DC_JOIN_CHUNKS                                                                         \
    "%.200s is a chunk of a disk, which is supported only for VMDK images in a tar; join all " \
    "pieces in order with cat, and use the result"

/*
 * Call once the disk is known to be a single file. A stream stops after a possible VMDK
 * descriptor or extent, so in that case this adds a stage to `*top` that reads the rest of the
 * archive.
 */
int dc_wrapper_confirm_single_file(struct dc_stage *st, struct dc_stage **top,
                                   struct dc_err *err);
/*
 * Restarts at the archive's first file. Call before dc_wrapper_next_file() if the descriptor
 * was found by seeking.
 */
int dc_wrapper_rewind(struct dc_stage *st, struct dc_err *err);
/*
 * Declares `path` to be the disk, instead of calling dc_wrapper_find_disk(). Call before
 * dc_wrapper_next_file().
 */
int dc_wrapper_set_disk_path(struct dc_stage *st, const char *path, struct dc_err *err);
/*
 * dc_wrapper_next_file() advances to the next file that `wants` accepts. Skipped files must not
 * be other disks. On DC_PULL_SPAN, the stage delivers that file and the caller owns the
 * reference in `*ret`. Returns DC_PULL_END if there is none.
 */
typedef bool dc_wrapper_wants(void *arg, const char *path);
enum dc_pull dc_wrapper_next_file(struct dc_stage *st, dc_wrapper_wants *wants, void *arg,
                                  struct dc_archive_member **ret, struct dc_err *err);
/*
 * Reads the rest of the archive, if needed to verify checksums or to detect other disks.
 * Returns DC_PULL_END when done.
 */
enum dc_pull dc_wrapper_finish(struct dc_stage *st, struct dc_err *err);

/*
 * Verification of an archive member against its zip CRC-32 or its OVA manifest entry.
 *
 * Only a read from start to end is verified, and a mismatch replaces DC_PULL_END with an error.
 * Range reads are not checked.
 */

/* Fails with DC_CORRUPT unless `digest` equals `disk->digest`. */
int dc_file_sum_compare(const struct dc_archive_member *disk, const char *digest,
                        struct dc_err *err);
/*
 * Returns true if the member has a checksum for this stage to verify. The gzip decoder verifies
 * deflated zip members itself.
 */
bool dc_file_sum_is_needed(const struct dc_archive_member *disk);
/*
 * Opens the verifying stage. `up` must deliver the content after zip decompression. `disk` is
 * borrowed, and `waker` runs on `loop`.
 */
int dc_file_sum_open(struct dc_stage *up, const struct dc_archive_member *disk,
                     struct dc_loop *loop, struct dc_waker waker, struct dc_stage **ret,
                     struct dc_err *err);
/*
 * Reads the member only to verify it. Seek to its whole range first, and call again after
 * DC_PULL_WAIT. Returns DC_PULL_END if the checksum matches.
 */
enum dc_pull dc_file_sum_read_all(struct dc_stage *st, struct dc_err *err);

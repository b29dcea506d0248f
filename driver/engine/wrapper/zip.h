// SPDX-License-Identifier: Apache-2.0
/* wrapper/zip.h - parses zip headers and data descriptors. See PKWARE's APPNOTE.TXT 6.3.10. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"
#include "decode/tar_reader.h"
#include "wrapper/archive_reader.h"

/* --- Headers (APPNOTE 4.3) --- */

/*
 * Compression methods (APPNOTE 4.4.5). With the last three, the data is a complete .bz2, .zst
 * or .xz file.
 */
enum {
    ZIP_STORED = 0,
    ZIP_DEFLATED = 8,
    ZIP_DEFLATE64 = 9,
    ZIP_BZIP2 = 12,
    ZIP_ZSTD = 93,
    ZIP_XZ = 95
};

/* Fixed sizes of the headers, and the maximum size including variable-length fields. */
enum { ZIP_LOCAL_BYTES = 30, ZIP_CENTRAL_BYTES = 46, ZIP_HEADER_MAX = 46 + 3 * 65535 };

struct zip_file {
    char name[DC_TAR_PATH]; /* Possibly truncated. */
    unsigned method;
    bool encrypted;
    bool unsized; /* A local header whose CRC and sizes follow the content. */
    uint32_t crc;
    uint64_t stored, bytes; /* Compressed and decompressed size. */
    uint64_t header; /* Offset of the local header, if parsed from the central directory. */
};

#define ZIP_IN_PARTS                                                                       \
    "the source is one of several parts of a zip archive; join them first with: zip -s 0 " \
    "PARTS.zip --out WHOLE.zip"

/* Returns the dc_decode_find() name of a compression method other than Deflate, or NULL. */
const char *zip_find_codec(unsigned method);

enum zip_record { ZIP_LOCAL, ZIP_CENTRAL, ZIP_OTHER };

/* Identifies a header from its first 4 bytes. */
enum zip_record zip_record_of(const uint8_t *at);
/* Returns a header's total size, given its first ZIP_LOCAL_BYTES or ZIP_CENTRAL_BYTES. */
size_t zip_record_bytes(const uint8_t *at);
/* Parses a complete local or central directory header. */
int zip_record_parse(const uint8_t *at, struct zip_file *ret, struct dc_err *err);

/*
 * The tail to read covers the end record with the longest comment, and the Zip64 locator before
 * it.
 */
enum { ZIP_TAIL_BYTES = 65535 + 22 + 20, ZIP_END64_BYTES = 56 };

struct zip_directory {
    uint64_t off, len;
    uint64_t end64; /* Offset of the Zip64 end record that overrides these values, or 0. */
};
/*
 * Finds the end record in a zip's last bytes. Fails with DC_CORRUPT if there is none, and with
 * DC_UNSUPPORTED for a split zip.
 */
int zip_tail_parse(const uint8_t *tail, size_t len, struct zip_directory *ret,
                   struct dc_err *err);
int zip_end64_parse(const uint8_t *at, struct zip_directory *ret, struct dc_err *err);

/*
 * Reading a streamed zip member whose sizes follow its content (APPNOTE 4.3.9, "Data
 * descriptor").
 *
 * The content ends at a descriptor signature whose size field matches the number of bytes read.
 */

/* Initialize to zero at the start of the content. */
struct zip_unsized {
    /* A possible descriptor. After DC_PULL_END, the first bytes of the next header. */
    uint8_t held[24];
    size_t n_held;
    bool ended;
    uint64_t stored;   /* Content bytes read so far. */
    uint64_t unpacked; /* Valid after DC_PULL_END, as is `crc`. */
    uint32_t crc;
};

/*
 * Reads up to `cap` content bytes, or skips them if `to` is NULL. Fails with DC_CORRUPT if the
 * zip ends before the descriptor.
 */
enum dc_pull zip_unsized_read(struct zip_unsized *u, struct wrapper_reader *r, void *to,
                              size_t cap, size_t *ret_len, struct dc_err *err);

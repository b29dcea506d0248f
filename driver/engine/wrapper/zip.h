// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/zip.h - zip archives: their headers, and files whose sizes follow them. Source: PKWARE's APPNOTE.TXT 6.3.10.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"
#include "decode/tar_reader.h"
#include "wrapper/reader.h"

/*
 * Parses the headers of a zip. Pure. Source: PKWARE's APPNOTE.TXT 6.3.10,
 * section 4.3.
 */

/* Methods, APPNOTE 4.4.5. Above 9, the data is a complete file of the tool: .bz2, .zst, .xz. */
enum {
    ZIP_STORED = 0,
    ZIP_DEFLATED = 8,
    ZIP_DEFLATE64 = 9,
    ZIP_BZIP2 = 12,
    ZIP_ZSTD = 93,
    ZIP_XZ = 95
};

/* Sizes of headers without their names and extra fields, and the largest size with them. */
enum { ZIP_LOCAL_BYTES = 30, ZIP_CENTRAL_BYTES = 46, ZIP_HEADER_MOST = 46 + 3 * 65535 };

struct zip_file {
    char name[DC_TAR_PATH]; /* cut when longer */
    unsigned method;
    bool encrypted;
    bool unsized; /* local header: the CRC and the sizes follow the content */
    uint32_t crc;
    uint64_t stored, bytes; /* size in the zip, and unpacked */
    uint64_t header;        /* header in the directory: offset of the local one */
};

#define ZIP_IN_PARTS                                                                       \
    "the source is one of several parts of a zip archive; join them first with: zip -s 0 " \
    "PARTS.zip --out WHOLE.zip"

enum zip_record { ZIP_LOCAL, ZIP_CENTRAL, ZIP_OTHER };

/* The kind of header, from its first 4 bytes. */
enum zip_record zip_record_of(const uint8_t *at);
/* Size of the whole header, from its first ZIP_LOCAL_BYTES or ZIP_CENTRAL_BYTES. */
size_t zip_record_bytes(const uint8_t *at);
/* at: the whole header. */
int zip_record_parse(const uint8_t *at, struct zip_file *ret, struct dc_err *err);

/* Last bytes to read of a zip: the end record with the longest comment, and the Zip64 locator before it. */
enum { ZIP_TAIL_BYTES = 65535 + 22 + 20, ZIP_END64_BYTES = 56 };

struct zip_directory {
    uint64_t off, len;
    uint64_t end64; /* offset of the Zip64 end record, which replaces this one; 0: none */
};
/* DC_CORRUPT: there is no end record. DC_UNSUPPORTED: the zip has several parts. */
int zip_tail_parse(const uint8_t *tail, size_t len, struct zip_directory *ret,
                   struct dc_err *err);
int zip_end64_parse(const uint8_t *at, struct zip_directory *ret, struct dc_err *err);

/*
 * The content of a file in a streamed zip whose sizes follow it: APPNOTE 4.3.9, "Data descriptor".
 *
 * It ends where the signature of a descriptor stands, with the number of bytes that have passed.
 */

/* Zeroed at the start of the content. */
struct zip_unsized {
    uint8_t
        held[24]; /* what may be a descriptor; after END, the first bytes of the next header */
    size_t n_held;
    bool ended;
    uint64_t stored;   /* bytes that have passed */
    uint64_t unpacked; /* after END, and crc too */
    uint32_t crc;
};

/* The next bytes, at most cap; to NULL: they are skipped. DC_CORRUPT: the zip ends before the descriptor. */
enum dc_pull zip_unsized_read(struct zip_unsized *u, struct wrapper_reader *r, void *to,
                              size_t cap, size_t *ret_len, struct dc_err *err);

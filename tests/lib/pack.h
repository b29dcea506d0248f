// SPDX-License-Identifier: Apache-2.0
/* tests/lib/pack.h - compress with the libraries' own encoders. Link with decant_decode. */
#pragma once
#include <stddef.h>
#include <stdint.h>

/* Each call appends a member, frame or stream. The caller frees `data`. */
struct t_packed {
    uint8_t *data;
    size_t len;
};

typedef void t_pack(struct t_packed *p, const void *data, size_t len);

t_pack t_pack_gzip, t_pack_zstd, t_pack_xz, t_pack_bzip2;
/* With every optional field of a header: extra, name, comment, header checksum. */
t_pack t_pack_gzip_fields;
/* Blocks of 64 KiB with sizes in their headers, which allows parallel decompression. */
t_pack t_pack_xz_blocks;
/* These use windows, dictionaries or blocks of 2^log bytes. bzip2 always uses its largest. */
void t_pack_zstd_window(struct t_packed *p, const void *data, size_t len, int log);
void t_pack_xz_dictionary(struct t_packed *p, const void *data, size_t len, int log);

void t_pack_add(struct t_packed *p, const void *bytes, size_t len);
/* These compress one cluster of an image: deflate with a 4 KiB window, or one zstd frame. */
t_pack t_pack_block_deflate, t_pack_block_zlib, t_pack_block_zstd;

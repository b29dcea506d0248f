// SPDX-License-Identifier: Apache-2.0
/*
 * decode/decode.h - stages that unpack what is compressed.
 *
 * Whatever follows the last frame or stream is refused, as is a source that ends before it; but
 * behind gzip and bzip2 data, up to 1 MiB and any zeros are left out, as their own tools do. Failures are DC_CORRUPT, and say at which byte; DC_UNSUPPORTED for what needs more memory
 * than there is, and says how much; and those of the stage above.
 *
 * Buffers that may be kept are unpacked into by a thread; what is borrowed for one pull alone, in that
 * pull.
 */
#pragma once
#include <stdint.h>

#include "base/system/memory.h"
#include "decant/stage.h"

struct dc_codec;
struct dc_loop;

struct dc_decode_options {
    uint64_t memory_bytes;  /* all that it may use                                         */
    uint64_t history_bytes; /* but so much where the head asks for it: xz -9 and zstd --long
                               cannot be unpacked with less; 0: memory_bytes              */
    uint64_t
        parallel_bytes; /* ... or where it is faster: xz in blocks, side by side; 0: memory_bytes */
    struct dc_memory_account *account; /* is asked for windows; NULL: nobody is */
    unsigned threads;     /* where a format can use them; 0: one per processor, up to 4  */
    struct dc_loop *loop; /* where waker runs; NULL, for tests: nobody is woken           */
    struct dc_waker waker;
};

/* How to unpack a format by the name that dc_format_recognise() gives it; NULL: it cannot. */
const struct dc_codec *dc_decode_find(const char *format);

/* Stands on up and does not own it: dc_stage_close() of the top closes all. */
int dc_decode_open(struct dc_stage *up, const struct dc_codec *codec,
                   const struct dc_decode_options *options, struct dc_stage **ret,
                   struct dc_err *err);

/* The checksum of gzip and zip; it begins with 0. */
uint32_t dc_crc32_add(uint32_t crc, const void *data, size_t len);
/* Whether a file with this head is zlib data, whose magic of two bytes alone says little: it has to unpack. */
bool dc_decode_is_zlib(const void *head, size_t len);

/* The last 512 bytes of a DMG begin so; what stands before may be compressed data, or anything else. */
#define DC_DMG_TRAILER "koly\0\0\0\4\0\0\2\0"
#define DC_DMG_REFUSAL                                                                        \
    "the source is a disk image of macOS (DMG); convert it with: qemu-img convert -f dmg -O " \
    "qcow2"

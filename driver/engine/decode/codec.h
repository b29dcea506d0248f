// SPDX-License-Identifier: Apache-2.0
/* decode/codec.h - the interface between decode.c and each compression library. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decode/decode.h"

/* A series of identical frames that contain only zeros. */
struct dc_zero_run {
    size_t frames;
    struct dc_stream_point frame; /* The size of each, before and after decompression. */
};

/*
 * A codec's input and output buffers. Each step advances the pointers and reduces the counts.
 */
struct dc_codec_io {
    const uint8_t *in;
    uint8_t *out;
    size_t in_left, out_left;
    bool last; /* No more input follows. */
    /*
     * With DC_CODEC_BETWEEN, a codec that reads ahead sets this to the input that it has taken
     * after the end of the frame. It is then called again, even without input.
     */
    size_t held_input;
    /*
     * If the caller sets `accepts_zeros`, a step that returns DC_CODEC_BETWEEN may end with a
     * run of zeros, which it does not write.
     */
    bool accepts_zeros;
    struct dc_zero_run zeros;
};

enum dc_codec_status {
    DC_CODEC_INSIDE,   /* Inside a frame or stream, so the input must not end here. */
    DC_CODEC_BETWEEN,  /* Between frames or streams, where the input may end. */
    DC_CODEC_TRAILING, /* The compressed data has ended. Trailing input is skipped. */
    DC_CODEC_FAIL,
};

#define DC_CODEC_MORE_DATA \
    "more compressed data follows the damaged part; get a new copy of the file"

struct dc_codec_limits {
    uint64_t memory;     /* Normal memory limit in bytes. */
    uint64_t max_memory; /* Higher limit, for input that cannot be decompressed with less. */
    uint64_t parallel;   /* Limit when decompressing several blocks in parallel. */
    unsigned threads;
    /* Reservation to grow before any large allocation. Outlives the codec. */
    struct dc_memory_charge *window;
    const void *argument; /* See `dc_decode_options`. */
};

struct dc_codec {
    struct dc_stage_ops stage; /* `stage.name` is the format's name. */
    /* Creates the codec's state. Required. */
    int (*open)(const struct dc_codec_limits *room, void **ret, struct dc_err *err);
    /*
     * Decompresses until the input is used up, the output is full or a frame ends, however
     * small the buffers are. Required. It is called without input only if `io->last` is set or
     * the previous output was full.
     */
    enum dc_codec_status (*step)(void *codec, struct dc_codec_io *io, struct dc_err *err);
    /* Frees the state. Required, and must accept NULL. */
    void (*close)(void *codec);
    bool locates_errors; /* Its error messages say where the damage is. */
};

extern const struct dc_codec dc_codec_bzip2, dc_codec_deflate64, dc_codec_gzip, dc_codec_xz,
    dc_codec_zstd;

/* The functions to use in `dc_codec.stage`. */
enum dc_pull dc_decode_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err);
void dc_decode_close(struct dc_stage *st);

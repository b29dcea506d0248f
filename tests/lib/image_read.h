// SPDX-License-Identifier: Apache-2.0
/* tests/lib/image_read.h - reads an image with block tables from memory, as the engine does. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"
#include "format/image_map.h"

struct t_image_ways {
    /* The most bytes that the source returns for each pull; see lib/stages.h. */
    size_t fragment;
    unsigned wait_every, keeps;
    bool keep;      /* Allow the stage to keep buffers. */
    bool patient;   /* Wait for the wake-up even if the stage has kept the buffer. */
    bool whole;     /* Read the file in a single pass. */
    size_t cap;     /* The buffer size. 0 means 64 KiB. */
    uint32_t block; /* 0 means 512. */
    size_t memory;  /* The memory limit of the block map. 0 means 8 MiB. */
    uint64_t gap;   /* The number of bytes that cost as much to read as a seek. */
    unsigned threads;
    bool stream;    /* Read sequentially, with a spill file in spill_dir. */
    uint64_t spill; /* The size limit of the spill file, or 0 for none. */
    /* NULL means that nothing is durable. */
    bool (*durable)(void *arg, uint64_t off, uint64_t *ret_len);
};

struct t_image_result {
    char *bytes; /* The volume, to be freed. Unwritten bytes are 0xdd. */
    size_t len;
    uint64_t came;   /* The number of bytes received. */
    uint64_t pulled; /* The bytes read from the file, including tables. */
    unsigned maps;   /* The number of guest windows that were mapped. */
    uint64_t data;   /* The bytes received as DATA. */
};

/* Parses the image's header. file_bytes is UINT64_MAX if the size is unknown. */
int t_image_head(const void *file, size_t len, uint64_t file_bytes, struct dc_image_head *ret,
                 struct dc_err *err);
/*
 * Returns 0, or -1 with the error that the engine would report. A violation of the stage
 * contract, such as an overlap, a misaligned span or a lost wake-up, fails the test.
 */
int t_image_read(const void *file, size_t len, const struct t_image_ways *options,
                 struct t_image_result *ret, struct dc_err *err);

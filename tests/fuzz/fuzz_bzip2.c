// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_bzip2.c - decoding blocks in parallel gives the same result as libbz2 alone. The
 * first byte chooses the size of the input's pieces.
 */
#include "base/num.h"
#include "decode/codec.h"
#include "fuzz/fuzz.h"
#include "lib/stages.h"
#include "source/source.h"

#define OUTPUT_MAX (4 * DC_MIB)

struct result {
    enum dc_pull end; /* DC_PULL_SPAN if the output reached its limit. */
    uint64_t bytes;
    uint32_t crc;
};

static struct result decode(const struct dc_source_memory *input, unsigned threads)
{
    const struct dc_decode_options options = {.memory_bytes = 32 * DC_MIB, .threads = threads};
    static char buffer[65536];
    struct dc_span span = {.buf = buffer, .cap = sizeof buffer};
    struct dc_source *source = NULL;
    struct dc_stage *top = NULL;
    struct dc_err err = {0};
    struct result r = {0};

    assert(dc_source_memory_open(NULL, input, (struct dc_waker){0}, &source, &err) == 0);
    assert(dc_decode_open(&source->st, &dc_codec_bzip2, &options, &top, &err) == 0);
    while (r.bytes < OUTPUT_MAX && (r.end = dc_stage_pull(top, &span, &err)) == DC_PULL_SPAN) {
        r.bytes += span.len;
        r.crc = dc_crc32_add(r.crc, buffer, span.len);
    }
    dc_stage_close(top);
    return r;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const unsigned piece = fuzz_choice(&data, &size);
    const struct dc_source_memory input = {.data = data, .len = size, .fragment = piece};
    const struct result serial = decode(&input, 1);
    const struct result parallel = decode(&input, 2);

    assert((serial.end == DC_PULL_END) == (parallel.end == DC_PULL_END));
    assert(serial.end != DC_PULL_END ||
           (serial.bytes == parallel.bytes && serial.crc == parallel.crc));
    return 0;
}

// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_decode.c - compressed data. The first byte selects the decoder and the fragment
 * size.
 */
#include "base/num.h"
#include "decode/codec.h"
#include "fuzz/fuzz.h"
#include "lib/stages.h"
#include "source/source.h"

#define MEMORY (8 * DC_MIB)
/* Stop early, so that decompression bombs do not slow down the fuzzer. */
#define OUTPUT_MAX (1 * DC_MIB)

static const struct dc_codec *const codecs[] = {&dc_codec_gzip, &dc_codec_zstd, &dc_codec_xz,
                                                &dc_codec_bzip2};

static void drain(struct dc_stage *top, size_t cap)
{
    enum dc_pull got = DC_PULL_WAIT;
    struct dc_err err = {0};
    uint64_t at = 0;

    while ((got == DC_PULL_SPAN || got == DC_PULL_WAIT) && at < OUTPUT_MAX) {
        struct dc_span span = {.buf = malloc(cap), .cap = cap};
        void *borrowed = span.buf;

        assert(borrowed);
        got = dc_stage_pull(top, &span, &err);
        if (got == DC_PULL_SPAN) {
            assert(span.off == at && span.kind == DC_SPAN_DATA && span.len <= cap);
            at += span.len;
        }
        free(borrowed);
    }
    if (got == DC_PULL_FAIL)
        assert(err.kind == DC_CORRUPT || err.kind == DC_UNSUPPORTED);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const size_t pieces[] = {0, 1, 7, 4096};
    unsigned choice = fuzz_choice(&data, &size);
    const struct dc_source_memory memory = {
        .data = data, .len = size, .fragment = pieces[choice / 8 % 4]};
    const struct dc_decode_options options = {.memory_bytes = MEMORY, .threads = 1};
    struct dc_source *src = NULL;
    struct dc_stage *top = NULL;
    struct dc_err err = {0};

    assert(dc_source_memory_open(NULL, &memory, (struct dc_waker){0}, &src, &err) == 0);
    const struct dc_codec *codec =
        choice % 8 == 7 ? &dc_codec_deflate64 : codecs[choice % 8 % DC_LEN(codecs)];
    if (dc_decode_open(&src->st, codec, &options, &top, &err) != 0)
        top = &src->st;
    else
        drain(top, choice & 0x20 ? 512 : 65536);
    dc_stage_close(top);
    return 0;
}

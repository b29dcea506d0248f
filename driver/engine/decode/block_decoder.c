// SPDX-License-Identifier: Apache-2.0
/*
 * decode/block_decoder.c - one-shot decompression. The output buffer serves as the history
 * window, so none is allocated.
 */
#include "decode/block_decoder.h"

#include <assert.h>
#include <limits.h>
#include <stdint.h>
#include <stdlib.h>

#include <isa-l/igzip_lib.h>
#include <zstd.h>

#include "base/num.h"
#include "decant/cleanup.h"

struct dc_block_decoder {
    enum dc_block_kind kind;
    void *state; /* The compression library's context. */
};

static int deflate_fail(int rc, bool full, struct dc_err *err)
{
    if (full)
        return dc_fail(err, DC_CORRUPT, 0,
                       "a compressed block decompresses to more bytes than expected");
    return dc_fail(err, DC_CORRUPT, 0, "corrupt deflate data in a compressed block (%d)", rc);
}

/* The functions below decompress at most `out_len` bytes and store the count in `*ret_made`. */

static int isal_run_format(struct inflate_state *s, uint32_t format, const void *in,
                           size_t in_len, void *out, size_t out_len, size_t *ret_made,
                           struct dc_err *err)
{
    isal_inflate_init(s);
    s->crc_flag = format;
    s->next_in = (uint8_t *)(uintptr_t)in; /* ISA-L does not modify the input. */
    s->avail_in = (uint32_t)in_len;
    s->next_out = out;
    s->avail_out = (uint32_t)out_len;
    int rc = isal_inflate_stateless(s);
    if (rc != ISAL_DECOMP_OK)
        return deflate_fail(rc, rc == ISAL_OUT_OVERFLOW, err);
    *ret_made = out_len - s->avail_out;
    return 0;
}

static int isal_run(void *state, const void *in, size_t in_len, void *out, size_t out_len,
                    size_t *ret_made, struct dc_err *err)
{
    return isal_run_format(state, ISAL_DEFLATE, in, in_len, out, out_len, ret_made, err);
}

static int isal_run_zlib(void *state, const void *in, size_t in_len, void *out, size_t out_len,
                         size_t *ret_made, struct dc_err *err)
{
    return isal_run_format(state, ISAL_ZLIB, in, in_len, out, out_len, ret_made, err);
}

static int zstd_run(void *state, const void *in, size_t in_len, void *out, size_t out_len,
                    size_t *ret_made, struct dc_err *err)
{
    size_t frame = ZSTD_findFrameCompressedSize(in, in_len);
    size_t made =
        ZSTD_isError(frame) ? frame : ZSTD_decompressDCtx(state, out, out_len, in, frame);

    if (ZSTD_isError(made))
        return dc_fail(err, DC_CORRUPT, 0, "corrupt zstd data in a compressed block: %s",
                       ZSTD_getErrorName(made));
    *ret_made = made;
    return 0;
}

static void *isal_new(void)
{
    return calloc(1, sizeof(struct inflate_state));
}

static void *zstd_new(void)
{
    return ZSTD_createDCtx();
}

static void zstd_free(void *state)
{
    (void)ZSTD_freeDCtx(state);
}

static const struct {
    void *(*make)(void); /* Returns NULL if out of memory. */
    int (*run)(void *state, const void *in, size_t in_len, void *out, size_t out_len,
               size_t *ret_made, struct dc_err *err);
    void (*free)(void *state);
} kinds[] = {
    [DC_BLOCK_DEFLATE] = {isal_new, isal_run, free},
    [DC_BLOCK_ZLIB] = {isal_new, isal_run_zlib, free},
    [DC_BLOCK_ZSTD] = {zstd_new, zstd_run, zstd_free},
};

int dc_block_decoder_new(enum dc_block_kind kind, struct dc_block_decoder **ret,
                         struct dc_err *err)
{
    dc_autofree struct dc_block_decoder *d = calloc(1, sizeof *d);

    assert(kind < DC_LEN(kinds));
    if (d)
        d->state = kinds[kind].make();
    if (!d || !d->state)
        return dc_fail(err, DC_NO_MEMORY, 0, "decoder of compressed blocks");
    d->kind = kind;
    *ret = dc_steal(d);
    return 0;
}

int dc_block_decoder_run(struct dc_block_decoder *d, const void *in, size_t in_len, void *out,
                         size_t least, size_t most, struct dc_err *err)
{
    size_t made = 0;

    /* ISA-L uses 32-bit lengths. Real blocks are far smaller. */
    if (in_len > UINT32_MAX || most > UINT32_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "a compressed block of %zu bytes (%zu unpacked) is too large", in_len,
                       most);
    if (kinds[d->kind].run(d->state, in, in_len, out, most, &made, err) != 0)
        return -1;
    if (made < least)
        return dc_fail(err, DC_CORRUPT, 0, "a compressed block has %zu bytes instead of %zu",
                       made, least);
    return 0;
}

void dc_block_decoder_free(struct dc_block_decoder *d)
{
    if (!d)
        return;
    kinds[d->kind].free(d->state);
    free(d);
}

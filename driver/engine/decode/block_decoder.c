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

#ifdef DECANT_ISAL
#include <isa-l/igzip_lib.h>
#endif
#include <zlib.h>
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

#ifdef DECANT_ISAL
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
#endif

static int zlib_run(void *state, const void *in, size_t in_len, void *out, size_t out_len,
                    size_t *ret_made, struct dc_err *err)
{
    z_stream *z = state;

    if (inflateReset(z) != Z_OK)
        return dc_fail(err, DC_INTERNAL, 0, "reset of a deflate decoder");
    z->next_in = (Bytef *)(uintptr_t)in; /* zlib does not modify the input. */
    z->avail_in = (uInt)in_len;
    z->next_out = out;
    z->avail_out = (uInt)out_len;
    int rc = inflate(z, Z_FINISH);
    if (rc == Z_MEM_ERROR)
        return dc_fail(err, DC_NO_MEMORY, 0, "deflate decoder");
    if (rc != Z_STREAM_END)
        return deflate_fail(rc, rc == Z_BUF_ERROR && z->avail_out == 0, err);
    *ret_made = out_len - z->avail_out;
    return 0;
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

#ifdef DECANT_ISAL
static void *isal_new(void)
{
    return calloc(1, sizeof(struct inflate_state));
}
#endif

static void *zlib_new_bits(int bits)
{
    dc_autofree z_stream *z = calloc(1, sizeof *z);

    if (!z || inflateInit2(z, bits) != Z_OK)
        return NULL;
    return dc_steal(z);
}

static void *zlib_new_deflate(void)
{
    return zlib_new_bits(-MAX_WBITS); /* A negative value selects raw deflate. */
}

static void *zlib_new(void)
{
    return zlib_new_bits(MAX_WBITS);
}

static void zlib_free(void *state)
{
    (void)inflateEnd(state); /* Fails only for an invalid state. */
    free(state);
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
#ifdef DECANT_ISAL
    [DC_BLOCK_DEFLATE] = {isal_new, isal_run, free},
    [DC_BLOCK_ZLIB] = {isal_new, isal_run_zlib, free},
#else
    [DC_BLOCK_DEFLATE] = {zlib_new_deflate, zlib_run, zlib_free},
    [DC_BLOCK_ZLIB] = {zlib_new, zlib_run, zlib_free},
#endif
    [DC_BLOCK_ZSTD] = {zstd_new, zstd_run, zstd_free},
    [DC_BLOCK_DEFLATE_ZLIB] = {zlib_new_deflate, zlib_run, zlib_free},
    [DC_BLOCK_ZLIB_ZLIB] = {zlib_new, zlib_run, zlib_free},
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

    /* zlib and ISA-L use 32-bit lengths. Real blocks are far smaller. */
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

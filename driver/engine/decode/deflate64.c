// SPDX-License-Identifier: Apache-2.0
/*
 * decode/deflate64.c - decompresses zip method 9, which Windows uses for files of 2 GB or more.
 * None of our libraries supports it.
 *
 * Deflate64 is deflate (RFC 1951) with a 64 KiB window: distance codes 30 and 31 are valid, and
 * length code 285 has 16 extra bits (APPNOTE 5.6). Each function consumes either all the bits
 * it needs or none, so the input may pause anywhere.
 */
#include <stdlib.h>
#include <string.h>

#include "base/error_advice.h"
#include "base/num.h"
#include "decode/codec.h"

enum {
    WINDOW = 65536,
    CODE_BITS = 15,
    END_OF_BLOCK = 256,
    LITERALS = 288,
    DISTANCES = 32,
    CODE_LENGTHS = 19
};

/*
 * Huffman lookup table, indexed by the next `bits` input bits. An entry is (symbol << 4) | code
 * length, or 0 for an invalid code.
 */
struct huffman_table {
    unsigned bits;
    uint16_t entry[1 << CODE_BITS];
};

enum decoder_state {
    AT_BLOCK,
    AT_STORED_LENGTH,
    AT_STORED,
    AT_COUNTS,
    AT_CODE_LENGTHS,
    AT_LENGTHS,
    AT_SYMBOL,
    AT_DISTANCE,
    AT_COPY,
    AT_END
};
enum step_result { MOVED, PAUSED, BROKEN };

struct deflate64 {
    enum decoder_state at;
    bool last_block;
    uint64_t bits, made;
    unsigned n_bits;
    /* Bytes left in the stored block or match, and the match distance. */
    unsigned left, distance;
    unsigned n_literals, n_distances, n_code_lengths, n_read;
    uint8_t lengths[LITERALS + DISTANCES];
    /* `distances` first holds the table for the code lengths. */
    struct huffman_table literals, distances;
    uint8_t window[WINDOW];
};

/* --- Bits and codes --- */

static unsigned take_bits(struct deflate64 *d, unsigned n)
{
    unsigned value = (unsigned)(d->bits & ((1u << n) - 1));

    d->bits >>= n;
    d->n_bits -= n;
    return value;
}

/*
 * Builds a Huffman table (RFC 1951, section 3.2.2). Returns false if the code is
 * oversubscribed.
 */
static bool build_table(struct huffman_table *t, const uint8_t *lengths, unsigned n)
{
    unsigned code = 0;

    t->bits = 1;
    for (unsigned i = 0; i < n; i++)
        t->bits = DC_MAX(t->bits, (unsigned)lengths[i]);
    memset(t->entry, 0, sizeof t->entry[0] << t->bits);
    for (unsigned len = 1; len <= t->bits; len++, code <<= 1) {
        for (unsigned symbol = 0; symbol < n; symbol++) {
            unsigned mirrored = 0;

            if (lengths[symbol] != len)
                continue;
            if (code >> len)
                return false;
            for (unsigned bit = 0; bit < len; bit++)
                mirrored |= (code >> bit & 1) << (len - 1 - bit);
            for (; mirrored < 1u << t->bits; mirrored += 1u << len)
                t->entry[mirrored] = (uint16_t)(symbol << 4 | len);
            code++;
        }
    }
    return true;
}

/* Looks up the next symbol and its code length, without consuming any bits. */
static enum step_result peek_symbol(const struct deflate64 *d, const struct huffman_table *t,
                                    unsigned *ret, unsigned *ret_bits)
{
    unsigned entry = t->entry[d->bits & ((1u << t->bits) - 1)];

    *ret = entry >> 4;
    *ret_bits = entry & 15;
    if (entry == 0)
        return d->n_bits < t->bits ? PAUSED : BROKEN;
    return d->n_bits < *ret_bits ? PAUSED : MOVED;
}

/*
 * Consumes a code and adds its extra bits to `*value`. Returns false if more input is needed.
 */
static bool take_code(struct deflate64 *d, unsigned code_bits, unsigned extra, unsigned *value)
{
    if (d->n_bits < code_bits + extra)
        return false;
    (void)take_bits(d, code_bits);
    *value += take_bits(d, extra);
    return true;
}

static enum step_result enter_state(struct deflate64 *d, enum decoder_state at)
{
    d->at = at;
    return MOVED;
}

/* --- Block headers --- */

static enum step_result build_tables(struct deflate64 *d)
{
    return d->lengths[END_OF_BLOCK] > 0 &&
                   build_table(&d->literals, d->lengths, d->n_literals) &&
                   build_table(&d->distances, d->lengths + d->n_literals, d->n_distances)
               ? enter_state(d, AT_SYMBOL)
               : BROKEN;
}

static enum step_result read_block(struct deflate64 *d)
{
    if (d->last_block)
        return enter_state(d, AT_END);
    if (d->n_bits < 3)
        return PAUSED;
    d->last_block = take_bits(d, 1);
    unsigned type = take_bits(d, 2);
    if (type == 0) {
        (void)take_bits(d, d->n_bits % 8);
        return enter_state(d, AT_STORED_LENGTH);
    }
    if (type != 1)
        return type == 2 ? enter_state(d, AT_COUNTS) : BROKEN;
    d->n_literals = LITERALS; /* Fixed Huffman codes (RFC 1951, section 3.2.6). */
    d->n_distances = DISTANCES;
    memset(d->lengths, 8, LITERALS);
    memset(d->lengths + 144, 9, 256 - 144);
    memset(d->lengths + 256, 7, 280 - 256);
    memset(d->lengths + LITERALS, 5, DISTANCES);
    return build_tables(d);
}

static enum step_result read_stored_length(struct deflate64 *d)
{
    if (d->n_bits < 32)
        return PAUSED;
    d->left = take_bits(d, 16);
    return (d->left ^ take_bits(d, 16)) == 0xffff ? enter_state(d, AT_STORED) : BROKEN;
}

static enum step_result read_counts(struct deflate64 *d)
{
    if (d->n_bits < 14)
        return PAUSED;
    d->n_literals = 257 + take_bits(d, 5);
    d->n_distances = 1 + take_bits(d, 5);
    d->n_code_lengths = 4 + take_bits(d, 4);
    d->n_read = 0;
    memset(d->lengths, 0, CODE_LENGTHS);
    return enter_state(d, AT_CODE_LENGTHS);
}

static enum step_result read_code_length(struct deflate64 *d)
{
    static const uint8_t order[CODE_LENGTHS] = {16, 17, 18, 0, 8,  7, 9,  6, 10, 5,
                                                11, 4,  12, 3, 13, 2, 14, 1, 15};

    if (d->n_read == d->n_code_lengths) {
        d->n_read = 0;
        return build_table(&d->distances, d->lengths, CODE_LENGTHS) ? enter_state(d, AT_LENGTHS)
                                                                    : BROKEN;
    }
    if (d->n_bits < 3)
        return PAUSED;
    d->lengths[order[d->n_read++]] = (uint8_t)take_bits(d, 3);
    return MOVED;
}

/*
 * Reads a code length. Symbol 16 repeats the previous length, and 17 and 18 repeat zero (RFC
 * 1951, section 3.2.7).
 */
static enum step_result read_length(struct deflate64 *d)
{
    const unsigned all = d->n_literals + d->n_distances;
    unsigned symbol, bits;

    if (d->n_read == all)
        return build_tables(d);
    enum step_result move = peek_symbol(d, &d->distances, &symbol, &bits);
    if (move != MOVED)
        return move;
    unsigned times = symbol < 16 ? 1 : symbol < 18 ? 3 : 11;
    if (!take_code(d, bits, symbol < 16 ? 0 : symbol < 18 ? symbol - 14 : 7, &times))
        return PAUSED;
    if (times > all - d->n_read || (symbol == 16 && d->n_read == 0))
        return BROKEN;
    unsigned length = symbol < 16 ? symbol : symbol == 16 ? d->lengths[d->n_read - 1] : 0;
    memset(d->lengths + d->n_read, (int)length, times);
    d->n_read += times;
    return MOVED;
}

/* --- Data --- */

static void put_byte(struct deflate64 *d, struct dc_codec_io *io, unsigned byte)
{
    *io->out++ = d->window[d->made++ % WINDOW] = (uint8_t)byte;
    io->out_left--;
}

static enum step_result read_stored(struct deflate64 *d, struct dc_codec_io *io)
{
    if (d->left == 0)
        return enter_state(d, AT_BLOCK);
    if (d->n_bits < 8 || io->out_left == 0)
        return PAUSED;
    for (; d->left > 0 && d->n_bits >= 8 && io->out_left > 0; d->left--)
        put_byte(d, io, take_bits(d, 8));
    return MOVED;
}

/*
 * Reads a literal or match length. There are four length codes per number of extra bits (RFC
 * 1951, section 3.2.5).
 */
static enum step_result read_symbol(struct deflate64 *d, struct dc_codec_io *io)
{
    unsigned symbol, bits;
    enum step_result move =
        io->out_left > 0 ? peek_symbol(d, &d->literals, &symbol, &bits) : PAUSED;

    if (move != MOVED)
        return move;
    if (symbol <= END_OF_BLOCK) {
        (void)take_bits(d, bits);
        if (symbol == END_OF_BLOCK)
            return enter_state(d, AT_BLOCK);
        put_byte(d, io, symbol);
        return MOVED;
    }
    if (symbol > 285)
        return BROKEN;
    unsigned n = symbol - 257, extra = symbol == 285 ? 16 : n < 8 ? 0 : n / 4 - 1;
    d->left = 3 + (symbol == 285 ? 0 : n < 8 ? n : (4 + n % 4) << extra);
    return take_code(d, bits, extra, &d->left) ? enter_state(d, AT_DISTANCE) : PAUSED;
}

/* Reads a match distance. There are two distance codes per number of extra bits. */
static enum step_result read_distance(struct deflate64 *d)
{
    unsigned symbol, bits;
    enum step_result move = peek_symbol(d, &d->distances, &symbol, &bits);

    if (move != MOVED)
        return move;
    unsigned extra = symbol < 4 ? 0 : symbol / 2 - 1;
    d->distance = 1 + (symbol < 4 ? symbol : (2 + symbol % 2) << extra);
    if (!take_code(d, bits, extra, &d->distance))
        return PAUSED;
    return d->distance <= d->made ? enter_state(d, AT_COPY) : BROKEN;
}

static enum step_result copy_bytes(struct deflate64 *d, struct dc_codec_io *io)
{
    for (; d->left > 0 && io->out_left > 0; d->left--)
        put_byte(d, io, d->window[(d->made - d->distance) % WINDOW]);
    return d->left == 0 ? enter_state(d, AT_SYMBOL) : PAUSED;
}

/* --- The codec --- */

static enum step_result decode_next(struct deflate64 *d, struct dc_codec_io *io)
{
    for (; d->n_bits <= 56 && io->in_left > 0; io->in_left--, d->n_bits += 8)
        d->bits |= (uint64_t)*io->in++ << d->n_bits;
    switch (d->at) {
    case AT_BLOCK:
        return read_block(d);
    case AT_STORED_LENGTH:
        return read_stored_length(d);
    case AT_STORED:
        return read_stored(d, io);
    case AT_COUNTS:
        return read_counts(d);
    case AT_CODE_LENGTHS:
        return read_code_length(d);
    case AT_LENGTHS:
        return read_length(d);
    case AT_SYMBOL:
        return read_symbol(d, io);
    case AT_DISTANCE:
        return read_distance(d);
    case AT_COPY:
        return copy_bytes(d, io);
    case AT_END:
        break;
    }
    return PAUSED;
}

static enum dc_codec_status deflate64_step(void *codec, struct dc_codec_io *io,
                                           struct dc_err *err)
{
    struct deflate64 *d = codec;
    enum step_result move = MOVED;

    while (move == MOVED)
        move = decode_next(d, io);
    if (move == PAUSED)
        return d->at == AT_END ? DC_CODEC_TRAILING : DC_CODEC_INSIDE;
    (void)dc_fail(err, DC_CORRUPT, 0, "corrupt Deflate64 data");
    return DC_CODEC_FAIL;
}

static int deflate64_open(const struct dc_codec_limits *room, void **ret, struct dc_err *err)
{
    if (room->memory < sizeof(struct deflate64))
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "Deflate64 needs %zu bytes of memory, but only %llu are available; " DC_MORE_MEMORY,
            sizeof(struct deflate64), (unsigned long long)room->memory);
    *ret = calloc(1, sizeof(struct deflate64));
    return *ret ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "Deflate64 decoder");
}

const struct dc_codec dc_codec_deflate64 = {
    .stage = {.name = "deflate64", .pull = dc_decode_pull, .close = dc_decode_close},
    .open = deflate64_open,
    .step = deflate64_step,
    .close = free,
};

// SPDX-License-Identifier: Apache-2.0
/* chain/index.c - writes, parses and verifies the index of a backup chain. */
#include "chain/index.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/hex.h"

#define FIRST_WORD "decant-chain"
#define TEXT_MAX   (40 * DC_MIB)
#define WORDS_MAX  5

void dc_chain_index_done(struct dc_chain_index *x)
{
    for (unsigned i = 0; i < x->n_objects; i++) {
        free(x->objects[i].reference);
        free(x->objects[i].version);
    }
    free(x->blocks);
    *x = (struct dc_chain_index){0};
}

int dc_chain_add_object(struct dc_chain_index *x, const char *reference, uint64_t size,
                        struct dc_err *err)
{
    if (x->n_objects == DC_CHAIN_OBJECTS_MAX)
        return dc_fail(err, DC_CORRUPT, 0, "the chain has more than %u objects",
                       DC_CHAIN_OBJECTS_MAX);
    char *copy = strdup(reference);
    if (!copy)
        return dc_fail(err, DC_NO_MEMORY, 0, "index of a chain");
    x->objects[x->n_objects++] = (struct dc_chain_object){.reference = copy, .size = size};
    return 0;
}

int dc_chain_set_version(struct dc_chain_index *x, unsigned i, const char *version,
                         struct dc_err *err)
{
    free(x->objects[i].version);
    x->objects[i].version = version[0] ? strdup(version) : NULL;
    if (version[0] && !x->objects[i].version)
        return dc_fail(err, DC_NO_MEMORY, 0, "index of a chain");
    return 0;
}

int dc_chain_set_block(struct dc_chain_index *x, size_t i, const struct dc_chain_block *block,
                       struct dc_err *err)
{
    if (i == DC_CHAIN_BLOCKS_MAX)
        return dc_fail(err, DC_CORRUPT, 0, "the chain has more than %zu blocks",
                       DC_CHAIN_BLOCKS_MAX);
    if (i == x->capacity) {
        size_t room = DC_MAX(2 * x->capacity, (size_t)256);
        struct dc_chain_block *more = reallocarray(x->blocks, room, sizeof *more);

        if (!more)
            return dc_fail(err, DC_NO_MEMORY, 0, "index of a chain");
        x->blocks = more;
        x->capacity = room;
    }
    x->blocks[i] = *block;
    x->n_blocks = DC_MAX(x->n_blocks, i + 1);
    return 0;
}

/* --- Write --- */

struct index_writer {
    struct dc_buf *text; /* NULL to compute only the checksum. */
    struct dc_digest *digest;
    struct dc_err err;
};

__attribute__((format(printf, 2, 3))) static void write_line(struct index_writer *w,
                                                             const char *format, ...)
{
    char line[DC_CHAIN_LINE];
    va_list args;

    va_start(args, format);
    (void)vsnprintf(line, sizeof line, format, args);
    va_end(args);
    if (w->text)
        (void)dc_buf_adds(w->text, line);
    if (w->err.kind == DC_OK)
        (void)dc_digest_add(w->digest, line, strlen(line), &w->err);
}

static void write_header(struct index_writer *w, const struct dc_chain_index *x)
{
    char key[1 + DC_SHA256_HEX] = "";

    write_line(w, FIRST_WORD " %d\n", x->block_bytes > 0 ? 3 : 2);
    if (x->has_content_key) {
        key[0] = ' ';
        dc_sha256_to_hex(x->content_key, key + 1);
    }
    if (x->block_bytes > 0)
        write_line(w, "block-size %" PRIu64 "%s\n", x->block_bytes, key);
}

static void write_block(struct index_writer *w, const struct dc_chain_index *x, unsigned object,
                        const struct dc_chain_block *b)
{
    char sha256[DC_SHA256_HEX], content[2 + 2 * DC_CHAIN_CONTENT_BYTES] = "";

    dc_sha256_to_hex(b->sha256, sha256);
    if (x->has_content_key) {
        content[0] = ' ';
        (void)dc_hex_encode(b->content, sizeof b->content, content + 1);
    }
    write_line(w, "%u %" PRIu64 " %" PRIu32 " %s%s\n", object, b->off, b->len, sha256, content);
}

/* Writes everything before the "end" line, and returns its checksum in ret. */
static int write_lines(const struct dc_chain_index *x, struct dc_buf *text,
                       char ret[DC_SHA256_HEX], struct dc_err *err)
{
    bool used[DC_CHAIN_OBJECTS_MAX] = {0};
    unsigned number[DC_CHAIN_OBJECTS_MAX] = {0}, n = 0;
    struct index_writer w = {.text = text};
    uint8_t sha256[DC_SHA256_BYTES];
    char hex[DC_SHA256_HEX];

    if (dc_digest_new("sha256", &w.digest, err) != 0)
        return -1;
    write_header(&w, x);
    for (size_t i = 0; i < x->n_blocks; i++)
        used[x->blocks[i].object] = true;
    for (unsigned i = 0; i < x->n_objects; i++) {
        if (!used[i])
            continue;
        number[i] = n++;
        const struct dc_chain_object *o = &x->objects[i];
        write_line(&w, "object %" PRIu64 " %s%s%s\n", o->size, o->reference,
                   o->version ? " " : "", o->version ? o->version : "");
        dc_sha256_to_hex(x->objects[i].payload.key, hex);
        if (x->objects[i].payload.start > 0)
            write_line(&w, "key %" PRIu32 " %s\n", x->objects[i].payload.start, hex);
    }
    for (size_t i = 0; i < x->n_blocks; i++)
        write_block(&w, x, number[x->blocks[i].object], &x->blocks[i]);
    if (w.err.kind == DC_OK && dc_sha256_finish_and_reset(w.digest, sha256, &w.err) == 0)
        dc_sha256_to_hex(sha256, ret);
    dc_digest_free(w.digest);
    if (w.err.kind == DC_OK)
        return 0;
    *err = w.err;
    return -1;
}

int dc_chain_index_write(const struct dc_chain_index *x, struct dc_buf *ret, struct dc_err *err)
{
    char seal[DC_SHA256_HEX];

    *ret = DC_BUF(TEXT_MAX);
    if (write_lines(x, ret, seal, err) != 0)
        return -1;
    return dc_buf_addf(ret, "end %s\n", seal)
               ? 0
               : dc_fail(err, DC_NO_MEMORY, 0, "index of a chain");
}

/* --- Parse --- */

static int fail_bad_line(const struct dc_chain_parser *p, struct dc_err *err)
{
    if (p->lines == 0)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "a file whose name ends in " DC_CHAIN_ENDING
                       " must begin with \"" FIRST_WORD
                       "\" and version 1, 2 or 3; this file is not a backup index, or was "
                       "written by a later version of Decant");
    return dc_fail(err, DC_CORRUPT, 0, "line %zu of the chain's index is damaged",
                   p->lines + 1);
}

/* Parses exactly len bytes of lower-case hex. */
static bool parse_hex(const char *word, uint8_t *ret, size_t len)
{
    return dc_hex_decode(word, ret, len) == len;
}

static bool is_sha256(const char *word)
{
    uint8_t ignored[DC_SHA256_BYTES];

    return parse_hex(word, ignored, sizeof ignored);
}

/* Parses the second line of version 3, which has n words. */
static bool parse_block_size(const struct dc_chain_parser *p, char *const words[WORDS_MAX],
                             size_t n)
{
    struct dc_chain_index *x = p->index;

    x->has_content_key = !p->key;
    return n == (p->key ? 2 : 3) && strcmp(words[0], "block-size") == 0 &&
           dc_parse_u64(words[1], &x->block_bytes) && x->block_bytes > 0 &&
           (p->key || parse_hex(words[2], x->content_key, sizeof x->content_key));
}

/* Parses a "key" line, which applies to the preceding object. */
static bool parse_key(struct dc_chain_index *x, char *const words[WORDS_MAX])
{
    uint64_t start;

    if (x->n_objects == 0 || x->n_blocks > 0 || !dc_parse_u64(words[1], &start) || start == 0 ||
        start > UINT32_MAX)
        return false;
    x->objects[x->n_objects - 1].payload.start = (uint32_t)start;
    return parse_hex(words[2], x->objects[x->n_objects - 1].payload.key, DC_AGE_KEY);
}

/* Returns the plaintext size of an object. */
static uint64_t get_plaintext_size(const struct dc_chain_parser *p,
                                   const struct dc_chain_object *o)
{
    if (!p->key)
        return o->size;
    return o->payload.start > 0 ? dc_age_plain_size(o->payload.start, o->size) : 0;
}

static bool parse_block(const struct dc_chain_parser *p, char *const words[WORDS_MAX],
                        struct dc_chain_block *ret)
{
    const struct dc_chain_index *x = p->index;
    uint64_t object, len, end;

    if (!dc_parse_u64(words[0], &object) || !dc_parse_u64(words[1], &ret->off) ||
        !dc_parse_u64(words[2], &len) || object >= x->n_objects || len == 0 ||
        len > UINT32_MAX || !dc_add(ret->off, len, &end) ||
        end > get_plaintext_size(p, &x->objects[object]))
        return false;
    ret->object = (uint32_t)object;
    ret->len = (uint32_t)len;
    return parse_hex(words[3], ret->sha256, sizeof ret->sha256) &&
           (!x->has_content_key || parse_hex(words[4], ret->content, sizeof ret->content));
}

static int parse_first_line(struct dc_chain_parser *p, struct dc_err *err)
{
    if (p->len == strlen(DC_AGE_MAGIC) - 1 && memcmp(p->line, DC_AGE_MAGIC, p->len) == 0)
        return dc_age_fail_without_key(err);
    p->index->version = !p->key && strcmp(p->line, FIRST_WORD " 1") == 0 ? 1
                        : strcmp(p->line, FIRST_WORD " 2") == 0          ? 2
                        : strcmp(p->line, FIRST_WORD " 3") == 0          ? 3
                                                                         : 0;
    return p->index->version > 0 ? 0 : fail_bad_line(p, err);
}

static int parse_line(struct dc_chain_parser *p, struct dc_err *err)
{
    struct dc_chain_index *x = p->index;
    struct dc_chain_block block = {0};
    char *words[WORDS_MAX], *rest = p->line;
    size_t n = 0;
    uint64_t size;

    if (p->lines == 0)
        return parse_first_line(p, err);
    while (rest && n < WORDS_MAX)
        words[n++] = strsep(&rest, " ");
    if (rest)
        return fail_bad_line(p, err);
    if (x->version == 3 && p->lines == 1)
        return parse_block_size(p, words, n) ? 0 : fail_bad_line(p, err);
    if (strcmp(words[0], "end") == 0 && x->n_blocks > 0 &&
        (x->version == 1 ? n == 1 : n == 2 && is_sha256(words[1]))) {
        (void)snprintf(p->checksum, sizeof p->checksum, "%s", n == 2 ? words[1] : "");
        p->ended = true;
        return 0;
    }
    const bool has_version = n == 4 && x->version > 1 && dc_chain_is_version(words[3]);
    if ((n == 3 || has_version) && strcmp(words[0], "object") == 0 &&
        dc_parse_u64(words[1], &size) && dc_chain_is_reference(words[2]))
        return dc_chain_add_object(x, words[2], size, err) == 0
                   ? dc_chain_set_version(x, x->n_objects - 1, has_version ? words[3] : "", err)
                   : -1;
    if (n == 3 && p->key && strcmp(words[0], "key") == 0 && parse_key(x, words))
        return 0;
    if (n == (x->has_content_key ? 5 : 4) && parse_block(p, words, &block))
        return dc_chain_set_block(x, x->n_blocks, &block, err);
    return fail_bad_line(p, err);
}

static int parse_text(void *arg, const void *text, size_t len, struct dc_err *err)
{
    struct dc_chain_parser *p = arg;

    for (const char *at = text, *end = at + len; at < end;) {
        const char *newline = memchr(at, '\n', (size_t)(end - at));
        const size_t n = (size_t)((newline ? newline : end) - at);

        if (p->ended || n >= sizeof p->line - 1 - p->len || memchr(at, '\0', n))
            return fail_bad_line(p, err);
        memcpy(p->line + p->len, at, n);
        p->len += n;
        if (!newline)
            break;
        at = newline + 1;
        p->line[p->len] = '\0';
        if (parse_line(p, err) != 0)
            return -1;
        p->lines++;
        p->len = 0;
    }
    return 0;
}

int dc_chain_parse(struct dc_chain_parser *p, const void *text, size_t len, struct dc_err *err)
{
    if (!p->key || len == 0)
        return parse_text(p, text, len, err);
    if (!p->reader && dc_age_reader_new(p->key, DC_AGE_INDEX, &p->reader, err) != 0)
        return -1;
    return dc_age_reader_feed(p->reader, text, len, parse_text, p, err);
}

void dc_chain_parser_done(struct dc_chain_parser *p)
{
    dc_age_reader_free(dc_steal(p->reader));
}

/* --- Check --- */

#define GET_ANOTHER "use another copy or version of the index, or another backup"

static int verify_index_checksum(const struct dc_chain_parser *p, struct dc_err *err)
{
    char seal[DC_SHA256_HEX];

    if (write_lines(p->index, NULL, seal, err) != 0)
        return -1;
    if (strcmp(seal, p->checksum) == 0)
        return 0;
    return dc_fail(err, DC_CORRUPT, 0,
                   "the chain's index is damaged: its lines do not match the checksum in its "
                   "last line; " GET_ANOTHER);
}

static int fail_bad_order(const struct dc_chain_index *x, size_t block, struct dc_err *err)
{
    return dc_fail(err, DC_CORRUPT, 0,
                   "the chain's index is damaged: near line %zu, a line is missing, duplicated "
                   "or out of order; " GET_ANOTHER,
                   2 + x->n_objects + block);
}

/*
 * Version 1 has no checksum, so check its structure instead. Each object stores its blocks in
 * disk order without gaps. The last object was written with this index, starts with block 0,
 * and is used in full.
 */
static int check_order(const struct dc_chain_index *x, struct dc_err *err)
{
    const unsigned own = x->n_objects - 1;
    uint64_t next[DC_CHAIN_OBJECTS_MAX] = {0};

    for (size_t i = 0; i < x->n_blocks; i++) {
        const struct dc_chain_block *b = &x->blocks[i];
        bool follows = b->object == own || (i > 0 && b[-1].object == b->object);

        if (b->off < next[b->object] || (follows && b->off != next[b->object]) ||
            (i == 0 && b->object != own))
            return fail_bad_order(x, i, err);
        next[b->object] = b->off + b->len;
    }
    for (unsigned i = 0; i < x->n_objects; i++) {
        if (i == own ? next[i] != x->objects[i].size : next[i] == 0)
            return dc_fail(err, DC_CORRUPT, 0,
                           "the chain's index is damaged: it lacks a line for a block of "
                           "%.200s; " GET_ANOTHER,
                           x->objects[i].reference);
    }
    return 0;
}

int dc_chain_parse_end(struct dc_chain_parser *p, struct dc_err *err)
{
    if (p->reader && dc_age_reader_feed(p->reader, NULL, 0, parse_text, p, err) != 0)
        return -1;
    if (p->lines == 0)
        return fail_bad_line(p, err);
    if (!p->ended)
        return dc_fail(err, DC_CORRUPT, 0, "the chain's index is truncated");
    return p->index->version == 1 ? check_order(p->index, err) : verify_index_checksum(p, err);
}

int dc_chain_compare_earlier(const struct dc_chain_index *x, unsigned object,
                             const struct dc_chain_index *earlier, struct dc_err *err)
{
    const struct dc_chain_object *o = &x->objects[object];
    const unsigned own = earlier->n_objects - 1;
    const char *name = strrchr(o->reference, '/');

    if (!name || strcmp(earlier->objects[own].reference, name + 1) != 0 ||
        earlier->objects[own].size != o->size)
        return 0;
    for (size_t i = 0; i < x->n_blocks; i++) {
        if (x->blocks[i].object == object &&
            (i >= earlier->n_blocks || earlier->blocks[i].object != own ||
             earlier->blocks[i].off != x->blocks[i].off))
            return dc_fail(err, DC_CORRUPT, 0,
                           "the chain's index (up to line %zu) or the index next to %.200s is "
                           "damaged: a line is missing, duplicated or out of order. If the "
                           "second index is the damaged one, move it elsewhere",
                           2 + x->n_objects + i, o->reference);
    }
    return 0;
}

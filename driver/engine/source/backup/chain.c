// SPDX-License-Identifier: Apache-2.0
/*
 * source/backup/chain.c - reads an incremental backup, whose compressed blocks are spread over
 * several objects, as one stream. See chain/index.h.
 *
 * The index is read first. Then a reader fetches the stored bytes (backup/readers.h), and the
 * block check verifies them (backup/block_check.h).
 *
 * Every block is verified against its checksum. The source uses the index's validator. A
 * version 1 index has no checksum of its own, so it is first compared with the indexes of the
 * earlier backups, where those are readable.
 *
 * An encrypted index contains each object's payload key. Decryption then authenticates the
 * blocks, and the objects' headers are not fetched.
 *
 * The download of the table (source/backup/table.h) begins once the index has listed its
 * objects, and runs alongside the rest of the index and the first blocks.
 */
#include "source/backup/chain.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "chain/index.h"
#include "decant/cleanup.h"
#include "decode/decode.h"
#include "location/source_kinds.h"
#include "location/spec_fields.h"
#include "net/http.h"
#include "source/backup/block_check.h"
#include "source/backup/readers.h"
#include "source/backup/table.h"
#include "source/decrypt.h"
#include "source/source.h"

#define INDEX_PIECE (32 * DC_KIB)
/*
 * A probe stops parsing the index after this many blocks and leaves the stored size unknown,
 * because an agent probes many sources at once.
 */
#define PROBE_MAX_BLOCKS 4096u

struct source_chain {
    struct dc_source src;
    struct dc_source_copy spec;
    struct chain_access access;
    bool owns_http;
    bool is_probe;            /* Only the start of the stream is needed. */
    struct chain_cursor from; /* The blocks to deliver. */

    struct dc_source *index_source; /* NULL once the index has been read. */
    struct dc_chain_parser parser;
    struct dc_chain_index index;
    struct stored_checksum checksum; /* Checksum of the index. */

    struct dc_digest *index_digest;

    unsigned compared; /* Number of earlier indexes compared with this one. */
    struct dc_chain_index earlier;
    struct dc_source *earlier_source; /* The earlier index being read, or NULL. */

    struct dc_source *reader; /* NULL until the first block is wanted. */
    struct dc_stage *blocks;  /* The block check, which owns the reader. */
    uint32_t earlier_retries;

    /* The block that was last looked up, and its offset in the stream. */
    size_t found_block;
    uint64_t found_at;
};

static int open_index(const struct source_chain *s, const char *url, struct dc_source **ret,
                      struct dc_err *err)
{
    return chain_open_url(&s->access, url, &s->access.options, s->access.waker, ret, err);
}

/* --- The index --- */

static bool has_enough_for_probe(const struct source_chain *s)
{
    return s->is_probe && s->index.n_blocks >= PROBE_MAX_BLOCKS;
}

/*
 * The expected checksum of an unencrypted chain is either that of its index, which contains
 * those of the blocks, or that of the concatenated blocks, which a later stage verifies.
 */
static int end_index_checksum(struct source_chain *s, struct dc_err *err)
{
    struct dc_err ignored = {0};

    if (s->spec.spec.key)
        return stored_checksum_end(&s->checksum, &s->src, err);
    if (s->checksum.digest && (stored_checksum_end(&s->checksum, &s->src, &ignored) != 0 ||
                               strcmp(s->src.digest, s->checksum.wanted) != 0))
        s->src.digest[0] = '\0';
    stored_checksum_done(&s->checksum);
    return 0;
}

/* Feeds an index to the parser. Returns DC_PULL_END when done. */
static enum dc_pull read_text(struct source_chain *s, struct dc_source *from,
                              struct dc_err *err)
{
    char text[INDEX_PIECE];
    struct dc_span piece = {.buf = text, .cap = sizeof text};

    while (!has_enough_for_probe(s)) {
        enum dc_pull got = chain_pull_bytes(from, &piece, err);

        memcpy(s->src.wait_reason, from->wait_reason, sizeof s->src.wait_reason);
        if (got == DC_PULL_END && dc_chain_parse_end(&s->parser, err) == 0 &&
            end_index_checksum(s, err) == 0)
            break;
        if (got == DC_PULL_WAIT)
            return got;
        if (got != DC_PULL_SPAN ||
            stored_checksum_add(&s->checksum, text, (size_t)piece.len, err) != 0 ||
            dc_digest_add(s->index_digest, text, (size_t)piece.len, err) != 0 ||
            dc_chain_parse(&s->parser, text, (size_t)piece.len, err) != 0)
            return DC_PULL_FAIL;
    }
    return DC_PULL_END;
}

static bool starts_block(struct dc_source *src, uint64_t off)
{
    struct source_chain *s = (struct source_chain *)src;

    if (off < s->found_at)
        s->found_at = s->found_block = 0;
    while (s->found_block < s->index.n_blocks &&
           s->found_at + s->index.blocks[s->found_block].len <= off)
        s->found_at += s->index.blocks[s->found_block++].len;
    return s->found_block < s->index.n_blocks && s->found_at == off;
}

/*
 * Reads the part of the index that a probe does not parse, if there is a table. Only the hash
 * of the whole index shows that the table belongs to it.
 */
static enum dc_pull hash_rest_of_index(struct source_chain *s, struct dc_err *err)
{
    char text[INDEX_PIECE];
    struct dc_span piece = {.buf = text, .cap = sizeof text};
    bool has_head;
    enum dc_pull got;

    if (!table_download_poll(s->src.table, &has_head))
        return DC_PULL_WAIT;
    if (!has_head)
        return DC_PULL_END;
    while ((got = chain_pull_bytes(s->index_source, &piece, err)) == DC_PULL_SPAN)
        if (dc_digest_add(s->index_digest, text, (size_t)piece.len, err) != 0)
            return DC_PULL_FAIL;
    return got;
}

/* Opens each object of a local chain for `on_file`. A missing one fails when it is needed. */
static int announce_objects(const struct source_chain *s, struct dc_err *err)
{
    const struct chain_access *a = &s->access;

    if (!a->options.on_file || !dc_source_has_trait(a->spec, DC_TRAIT_PATH))
        return 0;
    for (unsigned i = 0; i < s->index.n_objects; i++) {
        struct dc_source *object;
        struct dc_err why = {0};

        if (chain_open_object(a, i, a->options, a->waker, &object, &why) == 0)
            dc_stage_close(&object->st);
        else if (why.kind == DC_NO_MEMORY)
            return dc_fail(err, DC_NO_MEMORY, 0, "objects of the chain");
    }
    return 0;
}

static enum dc_pull read_index(struct source_chain *s, struct dc_err *err)
{
    enum dc_pull got = read_text(s, s->index_source, err);
    uint8_t sha256[DC_SHA256_BYTES];

    if (got == DC_PULL_END && s->src.table && has_enough_for_probe(s))
        got = hash_rest_of_index(s, err);
    if (got != DC_PULL_END)
        return got;
    if (announce_objects(s, err) != 0 ||
        dc_sha256_finish_and_reset(s->index_digest, sha256, err) != 0)
        return DC_PULL_FAIL;
    dc_sha256_to_hex(sha256, s->src.index_sha256);
    for (size_t i = 0; s->parser.ended && i < s->index.n_blocks; i++)
        s->src.info.served_bytes += s->index.blocks[i].len;
    dc_source_copy_version(&s->src, s->index_source);
    s->src.has_info = true;
    s->access.has_ranges = s->index_source->info.seekable;
    s->src.starts_block = s->access.has_ranges ? starts_block : NULL;
    dc_stage_close(&dc_steal(s->index_source)->st);
    return DC_PULL_END;
}

/*
 * Opens an earlier backup's index. For "../monday/disk.zst", that is
 * "../monday/disk.decant-chain".
 */
static int open_earlier_index(struct source_chain *s, struct dc_err *err)
{
    const char *object = s->index.objects[s->compared].reference, *dot = strrchr(object, '.');
    dc_autofree char *reference =
        dc_asprintf("%.*s" DC_CHAIN_ENDING, dot ? (int)(dot - object) : 0, object);

    if (!reference)
        return dc_fail(err, DC_NO_MEMORY, 0, "index of a chain");
    if (!dc_chain_is_reference(reference))
        return dc_fail(err, DC_NOT_FOUND, 0, "%.200s has no index", object);
    dc_autofree char *url = dc_chain_object_version_url(s->spec.spec.url, reference, NULL, err);
    s->parser = (struct dc_chain_parser){.index = &s->earlier};
    return url ? open_index(s, url, &s->earlier_source, err) : -1;
}

static void close_earlier_index(struct source_chain *s)
{
    if (s->earlier_source)
        dc_stage_close(&dc_steal(s->earlier_source)->st);
    dc_chain_index_done(&s->earlier);
}

/*
 * Cross-checks a version 1 index against the earlier backups' indexes. Returns DC_PULL_END when
 * done. Missing or damaged ones are skipped, since the restore does not need them.
 */
static enum dc_pull compare_earlier_indexes(struct source_chain *s, struct dc_err *err)
{
    if (s->index.version != 1 || s->is_probe)
        return DC_PULL_END;
    for (; s->compared + 1 < s->index.n_objects; s->compared++) {
        struct dc_err ignored = {0};
        enum dc_pull got = s->earlier_source || open_earlier_index(s, &ignored) == 0
                               ? read_text(s, s->earlier_source, &ignored)
                               : DC_PULL_FAIL;

        if (got == DC_PULL_WAIT)
            return got;
        if (got == DC_PULL_END &&
            dc_chain_compare_earlier(&s->index, s->compared, &s->earlier, err) != 0)
            return DC_PULL_FAIL;
        close_earlier_index(s);
    }
    return DC_PULL_END;
}

/* --- The blocks --- */

static bool is_single_run(struct chain_cursor cursor)
{
    struct chain_run run;

    (void)chain_take_run(&cursor, &run);
    return !chain_take_run(&cursor, &run);
}

static int open_blocks(struct source_chain *s, struct dc_err *err)
{
    const bool is_serial =
        dc_source_has_trait(&s->spec.spec, DC_TRAIT_PATH) || is_single_run(s->from);

    if ((is_serial ? chain_serial_reader_open
                   : chain_scattered_reader_open)(&s->access, s->from, &s->reader, err) != 0)
        return -1;
    if (chain_block_check_open(&s->access, s->from, &s->reader->st, &s->blocks, err) == 0)
        return 0;
    dc_stage_close(&dc_steal(s->reader)->st);
    return -1;
}

static enum dc_pull pull_blocks(struct source_chain *s, struct dc_span *span,
                                struct dc_err *err)
{
    const enum dc_pull got = dc_stage_pull(s->blocks, span, err);

    memcpy(s->src.wait_reason, s->reader->wait_reason, sizeof s->src.wait_reason);
    s->src.retries = s->earlier_retries + s->reader->retries;
    if (got == DC_PULL_SPAN) {
        span->off = s->src.pulled;
        s->src.pulled += span->len;
    }
    return got;
}

/* --- The stage --- */

static enum dc_pull load_index(struct source_chain *s, struct dc_err *err)
{
    const enum dc_pull got = s->index_source ? read_index(s, err) : DC_PULL_END;
    bool has_head;

    if (got != DC_PULL_FAIL && s->src.table && s->index.n_blocks > 0)
        (void)table_download_poll(s->src.table, &has_head);
    return got == DC_PULL_END ? compare_earlier_indexes(s, err) : got;
}

static enum dc_pull chain_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct source_chain *s = (struct source_chain *)st;
    const enum dc_pull got = load_index(s, err);

    if (got != DC_PULL_END)
        return got;
    return s->blocks || open_blocks(s, err) == 0 ? pull_blocks(s, span, err) : DC_PULL_FAIL;
}

static bool ends_block(struct source_chain *s, uint64_t off, uint64_t len)
{
    return len == UINT64_MAX ||
           (!s->is_probe && len > 0 &&
            (len == s->src.info.served_bytes - off || starts_block(&s->src, off + len)));
}

static int chain_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct source_chain *s = (struct source_chain *)st;
    const bool is_at_block = s->src.has_info && starts_block(&s->src, off);
    const size_t first = s->found_block;

    if (!is_at_block || !ends_block(s, off, len))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "a backup chain can only be read in whole blocks");
    dc_stage_close(dc_steal(s->blocks));
    s->reader = NULL;
    s->earlier_retries = s->src.retries;
    s->from.block = first;
    if (!s->is_probe)
        s->from.left = len;
    s->src.pulled = off;
    return 0;
}

static void chain_close(struct dc_stage *st)
{
    struct source_chain *s = (struct source_chain *)st;

    dc_stage_close(s->blocks);
    if (s->index_source)
        dc_stage_close(&s->index_source->st);
    close_earlier_index(s);
    table_download_free(s->src.table);
    if (s->owns_http)
        dc_http_free(s->access.options.http);
    dc_chain_parser_done(&s->parser);
    stored_checksum_done(&s->checksum);
    dc_digest_free(s->index_digest);
    dc_chain_index_done(&s->index);
    dc_source_copy_done(&s->spec);
    free(s);
}

static const struct dc_stage_ops chain_ops = {
    .name = "chain",
    .pull = chain_pull,
    .seek = chain_seek,
    .close = chain_close,
};

static void chain_close_at(struct source_chain **s)
{
    if (*s)
        chain_close(&(*s)->src.st);
}

int dc_source_chain_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                         const struct dc_source_options *options, struct dc_waker waker,
                         struct dc_source **ret, struct dc_err *err)
{
    DC_AUTO(chain_close_at) struct source_chain *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "chain source");
    *s = (struct source_chain){
        .src.st = {.ops = &chain_ops, .keeps = DC_DECODE_KEEPS},
        .access = {.index = &s->index,
                   .spec = &s->spec.spec,
                   .options = *options,
                   .loop = loop,
                   .waker = waker,
                   .owner = &s->src},
        .owns_http = !options->http && dc_source_has_trait(spec, DC_TRAIT_WEB),
        .is_probe = options->head_bytes > 0,
        .from = {.index = &s->index,
                 .left = options->head_bytes ? options->head_bytes : UINT64_MAX},
        .parser.index = &s->index};
    struct dc_source_options *inner = &s->access.options;
    if (options->head_bytes > 0) /* The caller of a probe does its own retries. */
        inner->max_tries = 0;
    inner->head_bytes = inner->total_bytes = 0;
    inner->max_kept_buffers = 0;
    /* The blocks are scattered over many objects, so range requests are essential. */
    inner->ranges = DC_RANGES_TRUSTED;
    inner->outcome = NULL;
    if (dc_source_copy_make(spec, &s->spec, err) != 0 ||
        stored_checksum_init(&s->checksum, options->checksum, err) != 0 ||
        dc_digest_new("sha256", &s->index_digest, err) != 0 ||
        (s->owns_http && dc_http_new(loop, &inner->http, err) != 0) ||
        (options->table_use != DC_TABLE_USE_NONE &&
         table_download_new(&s->access, &s->src.table, err) != 0) ||
        open_index(s, spec->url, &s->index_source, err) != 0)
        return -1;
    inner->validator = inner->checksum = NULL;
    s->parser.key = s->spec.spec.key;
    *ret = &dc_steal(s)->src;
    return 0;
}

/* --- Reading some of the blocks --- */

enum dc_pull dc_source_chain_load_index(struct dc_source *src,
                                        const struct dc_chain_index **ret, struct dc_err *err)
{
    struct source_chain *s = src->st.ops == &chain_ops ? (struct source_chain *)src : NULL;
    const enum dc_pull got = s ? load_index(s, err) : DC_PULL_END;

    if (got == DC_PULL_END)
        *ret = s ? &s->index : NULL;
    return got;
}

char *dc_source_chain_locate_object(const struct dc_source *src, unsigned object,
                                    struct dc_err *err)
{
    const struct source_chain *s = (const struct source_chain *)src;
    const struct dc_chain_object *o = &s->index.objects[object];
    dc_autofree char *url =
        dc_chain_object_version_url(s->spec.spec.url, o->reference, o->version, err);
    char *path =
        url && dc_source_has_trait(&s->spec.spec, DC_TRAIT_PATH) ? realpath(url, NULL) : NULL;

    return path ? path : dc_steal(url);
}

void dc_source_chain_keep_blocks(struct dc_source *src, const bool *is_wanted)
{
    struct source_chain *s = (struct source_chain *)src;
    size_t n = 0;

    assert(!s->index_source && !s->blocks);
    for (size_t i = 0; i < s->index.n_blocks; i++)
        if (is_wanted[i])
            s->index.blocks[n++] = s->index.blocks[i];
    s->index.n_blocks = n;
}

// SPDX-License-Identifier: Apache-2.0
/*
 * source/backup_chain.c - reads an incremental backup, whose compressed blocks are spread over
 * several objects, as one stream. See chain/index.h.
 *
 * The index is read first. Then each run of blocks that are adjacent in one object is fetched
 * with one range request. Short runs are prefetched, so that scattered changes do not cost a
 * round trip each.
 *
 * Every block is verified against its checksum. The source uses the index's validator. A
 * version 1 index has no checksum of its own, so it is first compared with the indexes of the
 * earlier backups, where those are readable.
 *
 * An encrypted index contains each object's payload key. Decryption then authenticates the
 * blocks, and the objects' headers are not fetched.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "chain/index.h"
#include "decant/cleanup.h"
#include "location/source_kinds.h"
#include "location/spec_fields.h"
#include "net/http.h"
#include "source/decrypt.h"
#include "source/source.h"

#define RUNS_MAX 8u
/* Maximum prefetch distance. Servers close connections that are left unread. */
#define PREFETCH_BYTES (8 * DC_MIB)
#define INDEX_PIECE    (32 * DC_KIB)
/*
 * A probe stops reading the index after this many blocks and leaves the size unknown, because
 * an agent probes many sources at once.
 */
#define PROBE_MAX_BLOCKS 4096u

struct source_chain {
    struct dc_source src;
    struct dc_loop *loop;
    struct dc_waker waker;
    struct dc_source_copy spec;
    struct dc_source_options options; /* Options for reading the backup's objects. */
    bool owns_http;
    bool is_probe;      /* Only the start of the stream is needed. */
    uint64_t head_left; /* Bytes left to deliver in a probe. */

    struct dc_source *index_source; /* NULL once the index has been read. */
    struct dc_chain_parser parser;
    struct dc_chain_index index;
    struct stored_checksum checksum; /* Checksum of the index. */

    unsigned compared; /* Number of earlier indexes compared with this one. */
    struct dc_chain_index earlier;
    struct dc_source *earlier_source; /* The earlier index being read, or NULL. */

    struct run {
        struct dc_source *source;
        size_t end; /* One past the run's last block. */
    } runs[RUNS_MAX];
    unsigned n_runs;
    size_t requested;         /* Number of blocks requested so far. */
    uint64_t requested_bytes; /* Total size of the requested blocks. */

    size_t block;         /* Index of the block being delivered. */
    uint64_t block_bytes; /* Bytes of the current block delivered so far. */
    struct dc_digest *digest;
};

static int open_object(const struct source_chain *s, const char *url, struct dc_source **ret,
                       struct dc_err *err)
{
    struct dc_source_spec spec = s->spec.spec;

    spec.url = url;
    return (dc_source_has_trait(&spec, DC_TRAIT_PATH)
                ? dc_source_file_open
                : dc_source_http_open)(s->loop, &spec, &s->options, s->waker, ret, err);
}

/* Pulls from an object, expanding holes into zero bytes. */
static enum dc_pull pull_bytes(struct source_chain *s, struct dc_source *from,
                               struct dc_span *span, struct dc_err *err)
{
    enum dc_pull got = dc_stage_pull(&from->st, span, err);

    if (got == DC_PULL_SPAN && span->kind == DC_SPAN_ZERO)
        memset(span->buf, 0, (size_t)span->len);
    memcpy(s->src.wait_reason, from->wait_reason, sizeof s->src.wait_reason);
    return got;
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
        enum dc_pull got = pull_bytes(s, from, &piece, err);

        if (got == DC_PULL_END && dc_chain_parse_end(&s->parser, err) == 0 &&
            end_index_checksum(s, err) == 0)
            break;
        if (got == DC_PULL_WAIT)
            return got;
        if (got != DC_PULL_SPAN ||
            stored_checksum_add(&s->checksum, text, (size_t)piece.len, err) != 0 ||
            dc_chain_parse(&s->parser, text, (size_t)piece.len, err) != 0)
            return DC_PULL_FAIL;
    }
    return DC_PULL_END;
}

static enum dc_pull read_index(struct source_chain *s, struct dc_err *err)
{
    enum dc_pull got = read_text(s, s->index_source, err);

    if (got != DC_PULL_END)
        return got;
    for (size_t i = 0; s->parser.ended && i < s->index.n_blocks; i++)
        s->src.info.served_bytes += s->index.blocks[i].len;
    dc_source_copy_version(&s->src, s->index_source);
    s->src.has_info = true;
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
    return url ? open_object(s, url, &s->earlier_source, err) : -1;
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

/* --- Runs of adjacent blocks --- */

/*
 * Adds the object's name to `err`. An object that does not match the index is reported as
 * corrupt, because restarting would not help.
 */
static enum dc_pull fail_block(const struct source_chain *s, size_t block, struct dc_err *err)
{
    if (err->kind == DC_CHANGED)
        err->kind = DC_CORRUPT;
    (void)dc_wrap(err, "%.200s, which the chain needs",
                  s->index.objects[s->index.blocks[block].object].reference);
    return DC_PULL_FAIL;
}

static int open_run(struct source_chain *s, struct dc_err *err)
{
    const struct dc_chain_block *blocks = s->index.blocks, *first = &blocks[s->requested];
    const struct dc_chain_object *object = &s->index.objects[first->object];
    dc_autofree char *url =
        dc_chain_object_version_url(s->spec.spec.url, object->reference, object->version, err);
    struct run *run = &s->runs[s->n_runs];
    uint64_t len = 0;

    for (run->end = s->requested; run->end < s->index.n_blocks; run->end++) {
        if (blocks[run->end].object != first->object ||
            blocks[run->end].off != first->off + len)
            break;
        len += blocks[run->end].len;
    }
    s->options.total_bytes = object->size;
    if (!url || open_object(s, url, &run->source, err) != 0)
        return -1;
    s->n_runs++;
    const struct dc_age_range plain = {first->off, first->off + len};
    if ((s->spec.spec.key
             ? source_decrypt_range(&object->payload, object->size, plain, &run->source, err)
             : dc_stage_seek(&run->source->st, first->off, len, err)) != 0)
        return -1;
    s->requested = run->end;
    s->requested_bytes += len;
    return 0;
}

static bool should_prefetch_run(const struct source_chain *s)
{
    const uint64_t ahead = s->requested_bytes - s->src.pulled;

    return s->requested < s->index.n_blocks && s->n_runs < RUNS_MAX &&
           ahead < DC_MIN(PREFETCH_BYTES, s->head_left);
}

static void close_first_run(struct source_chain *s)
{
    s->src.retries += s->runs[0].source->retries;
    dc_stage_close(&s->runs[0].source->st);
    memmove(s->runs, s->runs + 1, --s->n_runs * sizeof *s->runs);
}

/* --- Blocks --- */

/* Hashes data of the current block, and verifies the checksum once the block is complete. */
static int check_bytes(struct source_chain *s, const struct dc_span *span, struct dc_err *err)
{
    const struct dc_chain_block *b = &s->index.blocks[s->block];
    uint8_t sha256[DC_SHA256_BYTES];

    if (!s->spec.spec.key && dc_digest_add(s->digest, span->buf, (size_t)span->len, err) != 0)
        return -1;
    s->block_bytes += span->len;
    if (s->block_bytes < b->len)
        return 0;
    s->block_bytes = 0;
    if (dc_sha256_finish_and_reset(s->digest, sha256, err) != 0)
        return -1;
    if (!s->spec.spec.key && memcmp(sha256, b->sha256, sizeof sha256) != 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the block at byte %" PRIu64 " has another checksum than the index "
                       "says; the object was replaced, or is damaged",
                       b->off);
    s->block++;
    return 0;
}

/*
 * Pulls from the oldest run of blocks. Returns DC_PULL_END at its end, when its connection can
 * be reused.
 */
static enum dc_pull pull_run(struct source_chain *s, struct dc_span *span, struct dc_err *err)
{
    const bool complete = s->block == s->runs[0].end;
    const size_t block = s->block - complete;
    const uint64_t left = s->index.blocks[block].len - s->block_bytes;
    struct dc_span part = {.buf = span->buf,
                           .cap = (size_t)DC_MIN(DC_MIN(left, s->head_left), span->cap)};
    enum dc_pull got = pull_bytes(s, s->runs[0].source, &part, err);

    if (got == DC_PULL_END && !complete)
        (void)dc_fail(err, DC_CORRUPT, 0, "it ends too early");
    else if (got == DC_PULL_SPAN)
        (void)check_bytes(s, &part, err);
    if (err->kind != DC_OK)
        return fail_block(s, block, err);
    if (got != DC_PULL_SPAN)
        return got;
    span->kind = DC_SPAN_DATA;
    span->off = s->src.pulled;
    span->len = part.len;
    s->src.pulled += part.len;
    s->head_left -= part.len;
    return DC_PULL_SPAN;
}

/* --- The stage --- */

static enum dc_pull chain_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct source_chain *s = (struct source_chain *)st;
    enum dc_pull got = s->index_source ? read_index(s, err) : DC_PULL_END;

    if (got == DC_PULL_END)
        got = compare_earlier_indexes(s, err);
    while (got == DC_PULL_END && s->head_left > 0) {
        while (should_prefetch_run(s))
            if (open_run(s, err) != 0)
                return fail_block(s, s->requested, err);
        if (s->n_runs == 0)
            break;
        got = pull_run(s, span, err);
        if (got == DC_PULL_END)
            close_first_run(s);
    }
    return got;
}

static void chain_close(struct dc_stage *st)
{
    struct source_chain *s = (struct source_chain *)st;

    while (s->n_runs > 0)
        close_first_run(s);
    if (s->index_source)
        dc_stage_close(&s->index_source->st);
    close_earlier_index(s);
    if (s->owns_http)
        dc_http_free(s->options.http);
    dc_chain_parser_done(&s->parser);
    stored_checksum_done(&s->checksum);
    dc_digest_free(s->digest);
    dc_chain_index_done(&s->index);
    dc_source_copy_done(&s->spec);
    free(s);
}

static const struct dc_stage_ops chain_ops = {
    .name = "chain",
    .pull = chain_pull,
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
        .src.st.ops = &chain_ops,
        .loop = loop,
        .waker = waker,
        .options = *options,
        .owns_http = !options->http && dc_source_has_trait(spec, DC_TRAIT_WEB),
        .is_probe = options->head_bytes > 0,
        .head_left = options->head_bytes ? options->head_bytes : UINT64_MAX,
        .parser.index = &s->index};
    if (options->head_bytes > 0) /* The caller of a probe does its own retries. */
        s->options.max_tries = 0;
    s->options.head_bytes = s->options.total_bytes = 0;
    s->options.max_kept_buffers = 0;
    /* The blocks are scattered over many objects, so range requests are essential. */
    s->options.ranges = DC_RANGES_TRUSTED;
    s->options.outcome = NULL;
    s->options.buffer_bytes = 2 * options->buffer_bytes / RUNS_MAX;
    if (dc_source_copy_make(spec, &s->spec, err) != 0 ||
        stored_checksum_init(&s->checksum, options->checksum, err) != 0 ||
        dc_digest_new("sha256", &s->digest, err) != 0 ||
        (s->owns_http && dc_http_new(loop, &s->options.http, err) != 0) ||
        open_object(s, spec->url, &s->index_source, err) != 0)
        return -1;
    s->options.validator = s->options.checksum = NULL;
    s->parser.key = s->spec.spec.key;
    *ret = &dc_steal(s)->src;
    return 0;
}

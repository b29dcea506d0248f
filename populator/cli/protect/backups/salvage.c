// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/salvage.c - verifies and decompresses a damaged volume block by block,
 * and returns its tar records.
 */
#include "cli/protect/backups/salvage.h"

#include <stdio.h>
#include <string.h>

#include "age/age.h"
#include "base/err.h"
#include "base/num.h"

#define BLOCK_MAX    (512 * DC_MIB)
#define TAR_MAGIC_AT 257
/* A request takes along the object's next blocks. All objects share the memory for that. */
#define REQUEST_MAX  (8 * DC_MIB)
#define REQUESTS_MAX (64 * DC_MIB)
#define GAP_MAX      (128 * DC_KIB)
#define BLOCKS_AHEAD ((size_t)16 * 1024)

/* --- Reading and verifying blocks --- */

struct reading {
    struct dc_call_range range;
    struct dc_chain_parser parser; /* Used when reading the index. */
    struct dc_buf *bytes;          /* Used when reading an object. */
};

static void end_reading(struct reading *r)
{
    dc_chain_parser_done(&r->parser);
}

static int append_to_block(void *block, const void *data, size_t len, struct dc_err *err)
{
    return dc_buf_add(block, data, len) ? 0
                                        : dc_fail(err, DC_EXHAUSTED, 0, "a block is too large");
}

static int on_range_data(struct dc_call_range *range, const void *data, size_t len,
                         struct dc_err *err)
{
    struct reading *r = dc_container_of(range, struct reading, range);

    return r->bytes ? append_to_block(r->bytes, data, len, err)
                    : dc_chain_parse(&r->parser, data, len, err);
}

static int check_block(const struct dc_buf *is, const struct dc_chain_block *wanted,
                       struct dc_err *err)
{
    char digest[DC_DIGEST_TEXT] = "sha256:";
    uint8_t sha256[DC_SHA256_BYTES];

    if (dc_sha256_hex(is->data, is->len, digest + strlen(digest), err) != 0)
        return -1;
    dc_sha256_bytes(digest, sha256);
    return memcmp(sha256, wanted->sha256, sizeof sha256) == 0
               ? 0
               : dc_fail(err, DC_CORRUPT, 0, "another checksum");
}

static bool is_damage(const struct dc_err *err)
{
    return err->kind == DC_CORRUPT || err->kind == DC_NOT_FOUND || err->kind == DC_CHANGED ||
           dc_err_http_status(err) == 416; /* The object is truncated. */
}

static struct dc_age_range get_stored_range(const struct dc_chain_index *x,
                                            const struct dc_chain_block *b)
{
    const struct dc_chain_object *o = &x->objects[b->object];
    const struct dc_age_range plain = {b->off, b->off + b->len};

    return o->payload.start > 0 ? dc_age_ciphertext_range(&o->payload, o->size, plain) : plain;
}

/* Extend a range of an object over the blocks that are needed soon and lie close behind it. */
static struct dc_age_range extend_range(const struct backups_salvage *s, unsigned object,
                                        struct dc_age_range range)
{
    const struct dc_chain_index *x = &s->index;
    const uint64_t limit = range.at + DC_MIN(REQUEST_MAX, REQUESTS_MAX / x->n_objects);

    for (size_t i = s->next; i < DC_MIN(x->n_blocks, s->next + BLOCKS_AHEAD); i++) {
        if (x->blocks[i].object != object)
            continue;
        const struct dc_age_range more = get_stored_range(x, &x->blocks[i]);
        if (more.at <= range.end + GAP_MAX && more.end <= limit)
            range.end = DC_MAX(range.end, more.end);
    }
    return range;
}

static int download_range(struct backups_salvage *s, unsigned object, struct dc_age_range range,
                          struct dc_err *err)
{
    struct backups_salvage_range *to = &s->ranges[object];
    struct reading r = {.range = {.at = range.at, .end = range.end, .take = on_range_data},
                        .bytes = &to->bytes};
    const char *name = s->index.objects[object].reference;
    const struct dc_store_prefix there =
        dc_chain_is_name(name) ? s->prefix
                               : dc_prefix_locate(&s->prefix, name + strlen("../"), &name);

    dc_buf_free(&to->bytes);
    to->bytes = DC_BUF(BLOCK_MAX);
    to->at = range.at;
    if (dc_prefix_read_range(&there, name, NULL, &r.range, err) == 0)
        return 0;
    to->state = err->kind == DC_NOT_FOUND ? BACKUPS_OBJECT_MISSING : BACKUPS_OBJECT_SHORT;
    return -1;
}

static bool has_range(const struct backups_salvage_range *r, struct dc_age_range wanted)
{
    return r->at <= wanted.at && wanted.end <= r->at + r->bytes.len;
}

static int load_range(struct backups_salvage *s, unsigned object, struct dc_age_range wanted,
                      struct dc_err *err)
{
    const struct backups_salvage_range *r = &s->ranges[object];

    if (!has_range(r, wanted) && r->state == BACKUPS_OBJECT_READABLE &&
        download_range(s, object, extend_range(s, object, wanted), err) != 0 && !is_damage(err))
        return -1;
    dc_err_clear(err);
    if (!has_range(r, wanted) && r->state == BACKUPS_OBJECT_SHORT &&
        download_range(s, object, wanted, err) != 0)
        return -1;
    return has_range(r, wanted) ? 0 : dc_fail(err, DC_CORRUPT, 0, "it is missing or too short");
}

static int load_block(struct backups_salvage *s, const struct dc_chain_block *b,
                      struct dc_err *err)
{
    const struct dc_chain_object *o = &s->index.objects[b->object];
    const struct dc_age_range stored = get_stored_range(&s->index, b);
    const struct backups_salvage_range *r = &s->ranges[b->object];
    const size_t len = (size_t)(stored.end - stored.at);
    struct dc_age_reader *reader;

    if (load_range(s, b->object, stored, err) != 0)
        return -1;
    const char *data = r->bytes.data + (stored.at - r->at);
    if (o->payload.start == 0)
        return append_to_block(&s->block, data, len, err) == 0 ? check_block(&s->block, b, err)
                                                               : -1;
    if (dc_age_reader_new_range(&o->payload, o->size,
                                (struct dc_age_range){b->off, b->off + b->len}, &reader,
                                err) != 0)
        return -1;
    const int rc = dc_age_reader_feed(reader, data, len, append_to_block, &s->block, err);
    dc_age_reader_free(reader);
    return rc;
}

/*
 * Load the next block into s->block. Leave that empty if the block is damaged or none is left.
 */
static int load_next_block(struct backups_salvage *s, struct dc_err *err)
{
    s->used = s->block.len = 0;
    if (s->next == s->index.n_blocks || load_block(s, &s->index.blocks[s->next++], err) == 0)
        return 0;
    if (!is_damage(err))
        return -1;
    dc_err_clear(err);
    s->block.len = 0;
    s->lost++;
    return 0;
}

static enum dc_pull pull_intact_blocks(struct dc_stage *stage, struct dc_span *span,
                                       struct dc_err *err)
{
    struct backups_salvage *s = (struct backups_salvage *)stage;

    if (!s->has_ended && s->used == s->block.len && load_next_block(s, err) != 0)
        return DC_PULL_FAIL;
    s->has_ended = s->block.len == 0;
    if (s->has_ended)
        return DC_PULL_END;
    span->kind = DC_SPAN_DATA;
    span->off = s->off;
    span->len = DC_MIN(span->cap, s->block.len - s->used);
    memcpy(span->buf, s->block.data + s->used, (size_t)span->len);
    s->used += (size_t)span->len;
    s->off += span->len;
    return DC_PULL_SPAN;
}

static void close_run(struct dc_stage *stage)
{
    /* The stage is embedded in struct backups_salvage, so there is nothing to free. */
    (void)stage;
}

/* --- Runs of intact blocks --- */

/* Start decompressing at the next intact block. s->run stays closed if there is none. */
static int start_at_next_intact_block(struct backups_salvage *s, struct dc_err *err)
{
    static const struct dc_stage_ops ops = {
        .name = "salvage", .pull = pull_intact_blocks, .close = close_run};

    backups_volume_close(&s->run);
    do {
        if (load_next_block(s, err) != 0)
            return -1;
    } while (s->block.len == 0 && s->next < s->index.n_blocks);
    s->blocks = (struct dc_stage){.ops = &ops};
    s->has_ended = false;
    s->off = 0;
    if (s->block.len == 0)
        return 0;
    s->run = (struct backups_volume){.store = s->store, .top = &s->blocks};
    return backups_volume_unpack(&s->run, err);
}

/*
 * Return one tar record at a time, so that the tar reader consumes nothing beyond the end of an
 * archive.
 */
int backups_salvage_read(void *arg, const char **ret, size_t *ret_len, struct dc_err *err)
{
    struct backups_salvage *s = arg;

    *ret = s->record;
    *ret_len = s->has_header ? sizeof s->record : 0;
    s->has_header = false;
    while (*ret_len < sizeof s->record && s->run.top) {
        if (s->len == 0 && backups_volume_read(&s->run, &s->data, &s->len, err) != 0)
            return -1;
        if (s->len == 0)
            break;
        const size_t n = DC_MIN(s->len, sizeof s->record - *ret_len);
        memcpy(s->record + *ret_len, s->data, n);
        *ret_len += n;
        s->data += n;
        s->len -= n;
    }
    return 0;
}

int backups_salvage_seek(struct backups_salvage *s, enum backups_header *ret,
                         struct dc_err *err)
{
    const char *record;
    size_t len;

    for (*ret = BACKUPS_IN_SAME_RUN; *ret != BACKUPS_NO_HEADER && !s->has_header;) {
        if (backups_salvage_read(s, &record, &len, err) != 0)
            return -1;
        if (len == sizeof s->record) {
            s->has_header = memcmp(record + TAR_MAGIC_AT, "ustar", sizeof "ustar") == 0;
            continue;
        }
        if (start_at_next_intact_block(s, err) != 0)
            return -1;
        *ret = s->run.top ? BACKUPS_IN_NEW_RUN : BACKUPS_NO_HEADER;
    }
    return 0;
}

int backups_salvage_open(struct backups_store *store, const struct dc_backup *b,
                         const char *volume, struct backups_salvage *ret, struct dc_err *err)
{
    DC_AUTO(end_reading)
    struct reading r = {
        .range = {.end = UINT64_MAX, .take = on_range_data},
        .parser = {.index = &ret->index, .key = b->encrypted ? store->credentials.key : NULL}};
    char name[DC_CHAIN_NAME + sizeof DC_CHAIN_ENDING];

    *ret = (struct backups_salvage){.store = store,
                                    .prefix = dc_catalogue_prefix(&store->catalogue, b),
                                    .block = DC_BUF(BLOCK_MAX)};
    (void)snprintf(name, sizeof name, "%s" DC_CHAIN_ENDING, volume);
    if (dc_prefix_read_range(&ret->prefix, name, NULL, &r.range, err) == 0 &&
        dc_chain_parse_end(&r.parser, err) == 0)
        return 0;
    return dc_wrap(err, "nothing can be salvaged without %s", name);
}

void backups_salvage_close(struct backups_salvage *s)
{
    backups_volume_close(&s->run);
    dc_chain_index_done(&s->index);
    for (size_t i = 0; i < DC_LEN(s->ranges); i++)
        dc_buf_free(&s->ranges[i].bytes);
    dc_buf_free(&s->block);
}

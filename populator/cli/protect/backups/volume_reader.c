// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/volume_reader.c - the pipeline that reads one volume of a backup:
 * download, hash, and optionally decompress.
 */
#include "cli/protect/backups/volume_reader.h"

#include <string.h>

#include "archive/unpack.h"
#include "base/err.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "chain/names.h"
#include "compare/archive_check.h"
#include "compare/stretch_check.h"
#include "decode/decode.h"
#include "filter/filter.h"
#include "location/source_kinds.h"
#include "net/connection_tuner.h"
#include "net/http.h"
#include "source/backup/chain.h"
#include "source/backup/table.h"

#define BUFFER_BYTES DC_MIB
#define STEP_BYTES   (256 * DC_KIB)
#define UNPACK_BYTES (32 * DC_MIB)
/* The limits for parallel requests: their size, and the data that arrives out of order. */
#define PART_BYTES   (8 * DC_MIB)
#define WINDOW_BYTES (64 * DC_MIB)
#define GZIP_MAGIC   "\x1f\x8b"

static void ignore_wake(void *arg)
{
    (void)arg; /* The reader polls again after every event loop iteration. */
}

/* Handle a pull that returned no data. Returns 0 if the caller should pull again. */
static int await_bytes(const struct backups_volume *v, enum dc_pull got, struct dc_err *err)
{
    if (got == DC_PULL_WAIT)
        return dc_store_step(v->store->objects, true, err);
    /* The bucket could be listed, so an object of the backup is missing. */
    if (err->kind == DC_NOT_FOUND)
        err->kind = DC_CORRUPT;
    return -1;
}

static int open_source(struct backups_volume *v, const struct dc_source_spec *spec,
                       struct dc_source_options options, struct dc_err *err)
{
    const struct dc_waker waker = {.wake = ignore_wake};
    enum dc_pull got;

    if (dc_source_has_trait(spec, DC_TRAIT_WEB) &&
        dc_http_new(v->store->loop, &v->http, err) != 0)
        return -1;
    v->ranges = (struct dc_parallel_ranges){.max_connections = dc_connection_limit(0),
                                            .part_bytes = PART_BYTES,
                                            .window_bytes = WINDOW_BYTES,
                                            .account_limit = UINT64_MAX,
                                            .tuner.connections = 1};
    options.http = v->http;
    options.parallel_ranges = v->http ? &v->ranges : NULL;
    if (dc_source_open(v->store->loop, spec, &options, waker, &v->source, err) != 0)
        return -1;
    v->top = &v->source->st;
    v->source->reads_forward = true;
    while ((got = dc_source_chain_load_index(v->source, &v->index, err)) != DC_PULL_END)
        if (await_bytes(v, got, err) != 0)
            return -1;
    return 0;
}

static int open_volume(struct backups_store *store, const struct dc_backup *b,
                       const json_t *volume, enum dc_table_use table_use,
                       struct backups_volume *ret, struct dc_err *err)
{
    const struct dc_waker waker = {.wake = ignore_wake};
    struct dc_source_spec spec = store->credentials.spec;
    struct dc_source_options options;
    const json_t *import = json_object_get(volume, "import");
    dc_autobuf struct dc_buf path = DC_BUF(8192);

    *ret = (struct backups_volume){.store = store};
    if (dc_starts_with(store->url, "http"))
        (void)dc_buf_add_escaped(&path, b->name, "");
    else
        (void)dc_buf_adds(&path, b->name);
    if (!dc_buf_addf(&path, "/%s%s", dc_json_text_or_empty(volume, "object"),
                     backups_get_version_query(store, volume)))
        return dc_fail(err, DC_EXHAUSTED, 0, "the path of a volume's object is too long");
    /*
     * A backup from `decant push` needs no separate checksum: its index has one for itself and
     * for each block.
     */
    if (!b->is_pushed && dc_checksum_parse(dc_json_text_or_empty(import, "spec.checksum"),
                                           ret->checksum, err) != 0) {
        err->kind = DC_CORRUPT;
        return dc_wrap(err, "its checksum in the manifests");
    }
    dc_autofree char *url = dc_chain_object_url(store->url, path.data, err);
    spec.url = url;
    spec.key = b->encrypted ? spec.key : NULL;
    dc_source_options_default(&options);
    options.table_use = table_use;
    options.checksum = b->is_pushed ? NULL : ret->checksum;
    if (!url || open_source(ret, &spec, options, err) != 0)
        return -1;
    /* If the checksum is that of the index, the source has verified it by now. */
    if (!b->encrypted && !b->is_pushed && !ret->source->digest[0] &&
        dc_filter_digest_open(ret->top, "sha256", store->loop, waker, &ret->digest, err) != 0)
        return -1;
    ret->top = ret->digest ? ret->digest : ret->top;

    return 0;
}

int backups_volume_open(struct backups_store *store, const struct dc_backup *b,
                        const json_t *volume, struct backups_volume *ret, struct dc_err *err)
{
    return open_volume(store, b, volume, DC_TABLE_USE_NONE, ret, err);
}

int backups_volume_open_with_table(struct backups_store *store, const struct dc_backup *b,
                                   const json_t *volume, struct backups_volume *ret,
                                   struct dc_err *err)
{
    return open_volume(store, b, volume, DC_TABLE_USE_HEAD, ret, err);
}

json_t *backups_volume_with_index(const json_t *volume)
{
    json_t *copy = dc_xcheck(json_deep_copy(volume));
    dc_autofree char *index =
        dc_xasprintf("%s" DC_CHAIN_ENDING, dc_json_text_or_empty(volume, "name"));

    if (!dc_chain_is_index(dc_json_text_or_empty(volume, "object")))
        dc_json_put(copy, "object", json_string(index));
    return copy;
}

void backups_volume_close(struct backups_volume *v)
{
    dc_stage_close(v->top);
    dc_http_free(v->http);
    free(v->buffer);
    *v = (struct backups_volume){0};
}

static int find_compression(struct backups_volume *v, const char **ret, struct dc_err *err)
{
    const void *head = NULL;
    enum dc_pull got;
    size_t len = 0;

    if (dc_filter_peek_open(v->top, strlen(GZIP_MAGIC), &v->top, err) != 0)
        return -1;
    while ((got = dc_filter_peek_head(v->top, &head, &len, err)) != DC_PULL_SPAN)
        if (await_bytes(v, got, err) != 0)
            return -1;
    *ret = len >= strlen(GZIP_MAGIC) && memcmp(head, GZIP_MAGIC, strlen(GZIP_MAGIC)) == 0
               ? "gzip"
               : "zstd";
    return 0;
}

static struct dc_decode_options get_decode_options(const struct backups_volume *v)
{
    return (struct dc_decode_options){
        .memory_bytes = UNPACK_BYTES, .loop = v->store->loop, .waker.wake = ignore_wake};
}

/* Lets the stages so far work in their own threads. */
static int start_read_ahead(struct backups_volume *v, struct dc_err *err)
{
    if (!v->source)
        return 0;
    if (dc_read_ahead_open(v->top, UNPACK_BYTES, &v->top, err) != 0)
        return -1;
    v->read_ahead = v->top;
    return 0;
}

int backups_volume_unpack(struct backups_volume *v, struct dc_err *err)
{
    const struct dc_decode_options options = get_decode_options(v);
    const char *compression;

    if (find_compression(v, &compression, err) != 0 ||
        dc_decode_open(v->top, dc_decode_find(compression), &options, &v->top, err) != 0)
        return -1;
    return start_read_ahead(v, err);
}

static int compare_checksum(const struct backups_volume *v, struct dc_err *err)
{
    char is[DC_DIGEST_TEXT];

    if (!v->digest || v->source->digest[0]) /* The source has verified it. */
        return 0;
    if (dc_filter_digest_text(v->digest, 0, is, err) != 0)
        return -1;
    if (strcmp(is, v->checksum) == 0)
        return 0;
    return dc_fail(err, DC_CORRUPT, 0, "it has the checksum %s; the manifests expect %s", is,
                   v->checksum);
}

static enum dc_pull pull_span(struct backups_volume *v, struct dc_span *ret, struct dc_err *err)
{
    if (v->top == v->read_ahead)
        return dc_read_ahead_borrow(v->top, ret, err);
    if (!v->buffer)
        v->buffer = dc_xmalloc(BUFFER_BYTES);
    *ret = (struct dc_span){.buf = v->buffer, .cap = BUFFER_BYTES};
    return dc_stage_pull(v->top, ret, err);
}

int backups_volume_read(void *arg, const char **ret, size_t *ret_len, struct dc_err *err)
{
    struct backups_volume *v = arg;
    struct dc_span span = {0};
    enum dc_pull got = DC_PULL_END;

    /* Keep the downloads going while there is enough data for the caller. */
    if (v->source && v->source->pulled - v->stepped_at >= STEP_BYTES) {
        v->stepped_at = v->source->pulled;
        if (dc_store_step(v->store->objects, false, err) != 0)
            return -1;
    }
    while (!v->ended) {
        got = pull_span(v, &span, err);
        if (got == DC_PULL_SPAN)
            break;
        v->ended = got == DC_PULL_END;
        if ((v->ended ? compare_checksum(v, err) : await_bytes(v, got, err)) != 0)
            return -1;
    }
    *ret = got == DC_PULL_SPAN ? span.buf : "";
    *ret_len = got == DC_PULL_SPAN ? (size_t)span.len : 0;
    if (got == DC_PULL_SPAN && span.kind == DC_SPAN_ZERO)
        memset(span.buf, 0, *ret_len);
    v->bytes += *ret_len;
    return 0;
}

int backups_volume_read_rest(struct backups_volume *v, struct dc_err *err)
{
    const char *data;
    size_t len;

    while (!v->ended)
        if (backups_volume_read(v, &data, &len, err) != 0)
            return -1;
    return 0;
}

int backups_volume_verify(struct backups_store *store, const struct dc_backup *b,
                          const json_t *volume, uint64_t *bytes, struct dc_err *err)
{
    DC_AUTO(backups_volume_close) struct backups_volume v = {0};

    if (backups_volume_open(store, b, volume, &v, err) != 0 || start_read_ahead(&v, err) != 0 ||
        backups_volume_read_rest(&v, err) != 0)
        return dc_wrap(err, "volume %s", dc_json_text_or_empty(volume, "name"));
    *bytes += v.bytes;
    return 0;
}

/* --- Comparing --- */

struct comparison {
    struct backups_volume volume;
    struct dc_verified_cache *cache;
    struct dc_table_copy table;
    struct dc_key_builder keys;
    struct dc_stretch_plan plan;
    struct dc_err plan_error;
    bool needs_whole_archive; /* Comparing in stretches has failed, and gives no verdict. */
};

static void comparison_done(struct comparison *c)
{
    backups_volume_close(&c->volume); /* Its threads use the plan. */
    dc_stretch_plan_done(&c->plan);
    dc_key_builder_done(&c->keys);
    dc_table_copy_done(&c->table);
}

/* A checksum of the concatenated blocks can only be verified by reading all of them. */
static bool may_skip_blocks(const struct backups_volume *v)
{
    return !v->digest;
}

/* A plan is made from all entries, so if that succeeds, the table needs no other pass. */
static int validate_table(struct comparison *c, bool lists_files, struct dc_err *problem)
{
    if (c->keys.index && lists_files &&
        dc_stretch_plan_init(&c->plan, &c->table, &c->keys, c->cache,
                             may_skip_blocks(&c->volume), &c->plan_error) == 0)
        return 0;
    return dc_table_copy_validate(&c->table, problem);
}

/* Sets *problem if the volume has no valid table. Fails only if that may change on a retry. */
static int load_table(struct comparison *c, bool *ret_lists_files, struct dc_err *problem,
                      struct dc_err *err)
{
    struct backups_volume *v = &c->volume;
    const struct dc_backup_table *t = NULL;
    enum dc_pull got = DC_PULL_SPAN;

    while (v->source->table && !(t = dc_source_find_table(v->source, true)))
        if (await_bytes(v, DC_PULL_WAIT, err) != 0)
            return -1;
    if (!t || t->state == DC_TABLE_MISSING) {
        (void)dc_fail(problem, DC_NOT_FOUND, 0, "it has no table of files");
        return 0;
    }
    *problem = t->problem;
    while (t->state == DC_TABLE_PRESENT && got != DC_PULL_END && got != DC_PULL_FAIL) {
        got = dc_table_copy_load(&c->table, v->source, problem);
        if (got == DC_PULL_WAIT && await_bytes(v, got, err) != 0)
            return -1;
    }
    const bool lists_files = t->head.sections[DC_TABLE_FILES].len > 0;
    if (got == DC_PULL_END && validate_table(c, lists_files, problem) == 0) {
        *ret_lists_files = lists_files;
        if (!lists_files && t->head.record.kind == DC_BACKUP_FILES)
            (void)dc_fail(problem, DC_UNSUPPORTED, 0,
                          "it has too many files for a table to list");
    }
    if (problem->kind == DC_OK || problem->kind == DC_EXHAUSTED ||
        !dc_err_is_temporary(problem))
        return 0;
    *err = *problem;
    return -1;
}

static int read_unknown_blocks(struct comparison *c, struct dc_err *err)
{
    struct backups_volume *v = &c->volume;
    const struct dc_chain_index *x = v->index;
    dc_autofree struct dc_verified_key *keys = dc_xcalloc(x->n_blocks, sizeof *keys);
    dc_autofree bool *is_wanted = dc_xcalloc(x->n_blocks, sizeof *is_wanted);

    for (size_t i = 0, n = 0; i < x->n_blocks; n += is_wanted[i++]) {
        dc_key_builder_add_block(&c->keys, i);
        keys[n] = dc_key_builder_finish(&c->keys, DC_KEY_BLOCK);
        is_wanted[i] = !may_skip_blocks(v) || !dc_verified_cache_find(c->cache, keys[n], NULL);
    }
    if (c->keys.err.kind != DC_OK) {
        *err = c->keys.err;
        return -1;
    }
    dc_source_chain_keep_blocks(v->source, is_wanted);
    const int rc = start_read_ahead(v, err) == 0 ? backups_volume_read_rest(v, err) : -1;

    /* The source delivers the last byte of a block only if the block is intact. */
    uint64_t left = v->source->pulled;
    for (size_t i = 0; i < x->n_blocks && x->blocks[i].len <= left; left -= x->blocks[i++].len)
        dc_verified_cache_add(c->cache, keys[i], (struct dc_verified_value){0});
    return rc;
}

static int compare_unknown_stretches(struct comparison *c, struct dc_err *err)
{
    struct backups_volume *v = &c->volume;
    const struct unpack_input input = {.next = backups_volume_read, .arg = v};

    *err = c->plan_error;
    if (err->kind == DC_OK) {
        dc_source_chain_keep_blocks(v->source, c->plan.is_wanted);
        if (dc_stretch_decoder_open(v->top, &c->plan, get_decode_options(v), &v->top, err) ==
                0 &&
            start_read_ahead(v, err) == 0 &&
            dc_stretch_check_run(&c->plan, &c->table, &input, err) == 0 &&
            backups_volume_read_rest(v, err) == 0)
            return 0;
    }
    c->needs_whole_archive = err->kind == DC_CORRUPT && v->source->st.last != DC_PULL_FAIL;
    return -1;
}

static int compare_volume(struct comparison *c, struct dc_err *problem, struct dc_err *err)
{
    struct backups_volume *v = &c->volume;
    const struct unpack_input input = {.next = backups_volume_read, .arg = v};
    bool lists_files = false;

    if ((c->cache && v->index &&
         dc_key_builder_init(&c->keys, v->source, v->index, err) != 0) ||
        load_table(c, &lists_files, problem, err) != 0)
        return -1;
    if (c->keys.index)
        return lists_files ? compare_unknown_stretches(c, err) : read_unknown_blocks(c, err);
    if (lists_files ? backups_volume_unpack(v, err) != 0 ||
                          dc_archive_check_run(&c->table, &input, err) != 0
                    : start_read_ahead(v, err) != 0)
        return -1;
    return backups_volume_read_rest(v, err);
}

/* What backups_volume_compare() was called with. */
struct comparison_request {
    struct backups_store *store;
    const struct dc_backup *backup;
    struct dc_verified_cache *cache;
    uint64_t *bytes;
    struct dc_err *table_problem;
};

/* Fails unless reading the blocks of the index is the same as reading all of `object`. */
static int check_index_covers(const struct dc_chain_index *x,
                              const struct dc_listed_object *object, struct dc_err *err)
{
    uint64_t at = 0;
    size_t i = 0;

    while (i < x->n_blocks && x->blocks[i].off == at)
        at += x->blocks[i++].len;
    if (x->n_objects == 1 && strcmp(x->objects[0].reference, object->name) == 0 &&
        i == x->n_blocks && at == object->size)
        return 0;
    return dc_fail(err, DC_CORRUPT, 0, "it does not describe %.200s", object->name);
}

/* `data` is the object that the volume's index must cover, or NULL. */
static int read_and_compare(const struct comparison_request *r, const json_t *volume,
                            const struct dc_listed_object *data, bool *ret_has_differed,
                            struct dc_err *err)
{
    const char *spill_dir = getenv("TMPDIR");

    for (struct dc_verified_cache *cache = r->cache;; cache = NULL) {
        DC_AUTO(comparison_done) struct comparison c = {.cache = cache};
        struct backups_volume *v = &c.volume;

        dc_table_copy_init(&c.table, spill_dir && spill_dir[0] ? spill_dir : NULL,
                           r->backup->encrypted ? r->store->credentials.spec.key : NULL);
        if (open_volume(r->store, r->backup, volume, DC_TABLE_USE_WHOLE, v, err) != 0 ||
            (data && check_index_covers(v->index, data, err) != 0))
            return -1;
        if (compare_volume(&c, r->table_problem, err) == 0) {
            *r->bytes += v->index ? v->source->info.served_bytes : v->bytes;
            return 0;
        }
        if (!c.needs_whole_archive) {
            if (ret_has_differed)
                *ret_has_differed =
                    err->kind == DC_CORRUPT && v->source->st.last != DC_PULL_FAIL;
            return -1;
        }
        dc_err_clear(err);
    }
}

/*
 * The manifests of an unencrypted full backup specify its data object, but only its index leads
 * to the table and identifies the blocks for the cache. A recovery does not read that index, so
 * if it is unusable, the data object alone decides.
 */
static int compare_full_backup(const struct comparison_request *r, const json_t *volume,
                               struct dc_err *err)
{
    const struct dc_backup *b = r->backup;
    dc_autojson json_t *indexed = backups_volume_with_index(volume);
    const struct dc_listed_object *data =
        dc_directory_find(b->objects, dc_json_text_or_empty(volume, "object"));
    struct dc_err why = {0};
    bool has_differed = false;

    if (!data || !dc_directory_find(b->objects, dc_json_text_or_empty(indexed, "object")))
        return read_and_compare(r, volume, NULL, NULL, err);
    if (r->store->settings->oldest_versions)
        (void)dc_fail(&why, DC_UNSUPPORTED, 0, "the manifests record no version of it");
    else if (read_and_compare(r, indexed, data, &has_differed, &why) == 0)
        return 0;
    /* A difference from the table is damage only if the index belongs to this data. */
    if (has_differed) {
        struct dc_err blocks = {0};

        has_differed =
            backups_volume_verify(r->store, b, indexed, &(uint64_t){0}, &blocks) == 0;
        why = has_differed ? why : blocks;
    }
    if (has_differed || why.kind == DC_CANCELLED || dc_err_is_temporary(&why)) {
        *err = why;
        return -1;
    }
    if (read_and_compare(r, volume, NULL, NULL, err) != 0)
        return -1;
    *r->table_problem = why;
    (void)dc_wrap(r->table_problem, "its index cannot be used");
    return 0;
}

int backups_volume_compare(struct backups_store *store, const struct dc_backup *b,
                           const json_t *volume, struct dc_verified_cache *cache,
                           uint64_t *bytes, struct dc_err *table_problem, struct dc_err *err)
{
    const struct comparison_request r = {store, b, cache, bytes, table_problem};
    const int rc = dc_chain_is_index(dc_json_text_or_empty(volume, "object"))
                       ? read_and_compare(&r, volume, NULL, NULL, err)
                       : compare_full_backup(&r, volume, err);

    return rc == 0 ? 0 : dc_wrap(err, "volume %s", dc_json_text_or_empty(volume, "name"));
}

// SPDX-License-Identifier: Apache-2.0
/*
 * push/incremental/base_backup.c - loads and verifies the base backup that an incremental push
 * continues.
 */
#include "push/incremental/base_backup.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "base/num.h"
#include "base/text/text.h"
#include "chain/backup_names.h"
#include "decant/cleanup.h"
#include "push/pending_record.h"
#include "push/store_prefix.h"

#define FIRST_LINE "decant-etags 1\n"
#define TEXT_MAX   (128 * DC_KIB)
/*
 * Total sample size across a chain's objects. This is cheap compared with reading the volume,
 * and covers a small chain completely.
 */
#define SAMPLE_BYTES (64 * DC_MIB)

/* Object i of the base index. */
struct base_object {
    struct dc_chain_index *index; /* Receives the ID of the version that was verified. */
    unsigned i;
};

/* --- Fingerprints --- */

static int get_fingerprint(const struct dc_store_prefix *f, const char *reference,
                           struct dc_object *ret_head, char ret_version[DC_SHA256_HEX],
                           struct dc_err *err)
{
    const char *name;
    const struct dc_store_prefix there = dc_prefix_locate(f, reference, &name);
    char text[sizeof ret_head->etag + sizeof ret_head->modified];

    if (dc_prefix_stat_object(&there, name, ret_head, err) != 0)
        return -1;
    ret_version[0] = '\0';
    (void)snprintf(text, sizeof text, "%s %s", ret_head->etag, ret_head->modified);
    return ret_head->etag[0] ? dc_sha256_hex(text, strlen(text), ret_version, err) : 0;
}

/*
 * Compares version IDs, because Ceph and SeaweedFS change Last-Modified whenever a lock is
 * extended.
 */
static bool has_same_version_id(const struct dc_chain_object *o, const struct dc_object *head)
{
    return o->version && strcmp(o->version, head->version) == 0;
}

/* Finds the fingerprint of an object in a list, in which it is named `reference`. */
static void find_fingerprint(const char *list, const char *reference, char ret[DC_SHA256_HEX])
{
    char start[2 * DC_CHAIN_NAME + 16];

    (void)snprintf(start, sizeof start, "\n%s ", reference);
    const char *line = list && dc_starts_with(list, FIRST_LINE) ? strstr(list, start) : NULL;
    const char *found = line ? line + strlen(start) : "";
    const bool is_whole = strcspn(found, "\n") == DC_SHA256_HEX - 1 && found[DC_SHA256_HEX - 1];

    (void)snprintf(ret, DC_SHA256_HEX, "%.64s", is_whole ? found : "");
}

/* --- Blocks --- */

/* State for verifying one object's blocks, which sort_blocks() has ordered by offset. */
struct block_verifier {
    struct dc_call_range range;
    const struct base_object *object;
    struct dc_digest *digest;
    size_t block; /* The next block to verify, or n_blocks when done. */
    /* For an encrypted object. Its authentication tags replace the block checksums. */
    struct dc_age_reader *reader;
};

/* Returns the first block from index `from` that lies in the object at or after off. */
static size_t find_block(const struct base_object *o, size_t from, uint64_t off)
{
    const struct dc_chain_block *all = o->index->blocks;

    while (from < o->index->n_blocks && (all[from].object != o->i || all[from].off < off))
        from++;
    return from;
}

static int end_block(struct block_verifier *r, const struct dc_chain_block *block,
                     struct dc_err *err)
{
    const struct base_object *o = r->object;
    uint8_t sha256[DC_SHA256_BYTES];

    if (dc_sha256_finish_and_reset(r->digest, sha256, err) != 0)
        return -1;
    if (memcmp(sha256, block->sha256, sizeof sha256) != 0)
        return dc_fail(err, DC_CHANGED, 0,
                       "%.200s was replaced or is damaged: the block at byte %" PRIu64
                       " has a different checksum",
                       o->index->objects[o->i].reference, block->off);
    r->block = find_block(o, r->block + 1, block->off + block->len);
    return 0;
}

static int verify_blocks(struct dc_call_range *range, const void *data, size_t len,
                         struct dc_err *err)
{
    struct block_verifier *r = dc_container_of(range, struct block_verifier, range);

    for (size_t done = 0, n; done < len; done += n) {
        const struct dc_chain_block *block = &r->object->index->blocks[r->block];
        const uint64_t at = range->at + done;
        const bool is_inside = at >= block->off;
        const uint64_t until = is_inside ? block->off + block->len : block->off;

        n = (size_t)DC_MIN(until - at, (uint64_t)(len - done));
        if (is_inside && dc_digest_add(r->digest, (const char *)data + done, n, err) != 0)
            return -1;
        if (is_inside && at + n == until && end_block(r, block, err) != 0)
            return -1;
    }
    return 0;
}

static int discard_plaintext(void *arg, const void *plain, size_t len, struct dc_err *err)
{
    (void)arg, (void)plain, (void)len, (void)err;
    return 0;
}

static int verify_chunks(struct dc_call_range *range, const void *data, size_t len,
                         struct dc_err *err)
{
    struct block_verifier *r = dc_container_of(range, struct block_verifier, range);

    if (len == 0 || dc_age_reader_feed(r->reader, data, len, discard_plaintext, NULL, err) == 0)
        return 0;
    return dc_wrap(err, "%.200s was replaced or is damaged",
                   r->object->index->objects[r->object->i].reference);
}

/* Converts the plaintext range to the range of encrypted chunks that contains it. */
static int convert_to_ciphertext_range(struct block_verifier *r, struct dc_err *err)
{
    const struct dc_chain_object *o = &r->object->index->objects[r->object->i];
    const struct dc_age_range plain = {r->range.at, r->range.end};
    const struct dc_age_range stored = dc_age_ciphertext_range(&o->payload, o->size, plain);

    r->block = find_block(r->object, r->block, plain.end);
    r->range.at = stored.at;
    r->range.end = stored.end;
    r->range.take = verify_chunks;
    dc_age_reader_free(dc_steal(r->reader));
    return dc_age_reader_new_range(&o->payload, o->size, plain, &r->reader, err);
}

/* Verifies the blocks that start within `bytes` of the next block. */
static int read_piece(const struct dc_store_prefix *f, struct block_verifier *r, uint64_t bytes,
                      struct dc_err *err)
{
    const struct dc_chain_index *x = r->object->index;
    struct dc_call_range *range = &r->range;
    const char *name;
    const struct dc_store_prefix there =
        dc_prefix_locate(f, x->objects[r->object->i].reference, &name);

    range->at = range->end = x->blocks[r->block].off;
    for (size_t i = r->block; i < x->n_blocks && x->blocks[i].off - range->at < bytes;
         i = find_block(r->object, i + 1, range->end))
        range->end = x->blocks[i].off + x->blocks[i].len;
    if ((x->objects[r->object->i].payload.start > 0 &&
         convert_to_ciphertext_range(r, err) != 0) ||
        dc_prefix_read_range(&there, name, NULL, range, err) != 0)
        return -1;
    if (range->at < range->end)
        return dc_fail(err, DC_CHANGED, 0, "%s ends after %" PRIu64 " bytes",
                       dc_prefix_object_path(&there, name), range->at);
    return 0;
}

/* Verifies a random range, so that repeated backups eventually find any damage. */
static int read_sample(const struct dc_store_prefix *f, struct block_verifier *r,
                       struct dc_err *err)
{
    const struct base_object *o = r->object;
    const uint64_t size = o->index->objects[o->i].size;
    const uint64_t bytes = SAMPLE_BYTES / o->index->n_objects;
    uint64_t random = 0;

    (void)!getrandom(&random, sizeof random, GRND_NONBLOCK);
    r->block = find_block(o, 0, size > bytes ? random % (size - bytes) : 0);
    return r->block < o->index->n_blocks ? read_piece(f, r, bytes, err) : 0;
}

static int read_all(const struct dc_store_prefix *f, struct block_verifier *r,
                    const struct dc_base_versions *versions, struct dc_err *err)
{
    r->block = find_block(r->object, 0, 0);
    while (r->block < r->object->index->n_blocks) {
        const uint64_t from = r->object->index->blocks[r->block].off;

        if (read_piece(f, r, DC_PREFIX_READ_BYTES, err) != 0)
            return -1;
        if (versions->on_verified)
            versions->on_verified(versions->arg, r->range.end - from);
    }
    return 0;
}

static int compare_offsets(const void *left, const void *right)
{
    const struct dc_chain_block *a = left, *b = right;

    return (a->off > b->off) - (a->off < b->off);
}

/*
 * Returns a malloc'ed copy of the object's blocks, sorted by offset. If files were moved or
 * copied, the index lists blocks out of order and more than once.
 */
static struct dc_chain_block *sort_blocks(const struct base_object *o, size_t *ret_n)
{
    struct dc_chain_block *own = calloc(o->index->n_blocks + 1, sizeof *own);

    *ret_n = 0;
    for (size_t i = 0; own && i < o->index->n_blocks; i++)
        if (o->index->blocks[i].object == o->i)
            own[(*ret_n)++] = o->index->blocks[i];
    if (own)
        qsort(own, *ret_n, sizeof *own, compare_offsets);
    return own;
}

/* Verifies a base object. DC_NOT_FOUND and DC_CHANGED mean that it cannot be used. */
static int check_object(const struct dc_store_prefix *f, const struct base_object *object,
                        struct dc_base_versions *versions, struct dc_err *err)
{
    const struct dc_chain_object *wanted = &object->index->objects[object->i];
    char *version = versions->fingerprints[object->i];
    /* A shallow copy with its own block array. */
    struct dc_chain_index sorted = *object->index;
    dc_autofree struct dc_chain_block *blocks = sort_blocks(object, &sorted.n_blocks);
    struct base_object in_order = *object;
    struct block_verifier r = {.range.take = verify_blocks, .object = &in_order};
    char recorded[DC_SHA256_HEX];
    struct dc_object head;

    memcpy(recorded, version, sizeof recorded);
    if (!blocks)
        return dc_fail(err, DC_NO_MEMORY, 0, "index of a chain");
    sorted.blocks = blocks;
    in_order.index = &sorted;
    if (get_fingerprint(f, wanted->reference, &head, version, err) != 0)
        return -1;
    const bool is_known =
        has_same_version_id(wanted, &head) || (version[0] && strcmp(version, recorded) == 0);
    if (dc_chain_set_version(object->index, object->i, head.version, err) != 0)
        return -1;
    if (head.size != wanted->size)
        return dc_fail(err, DC_CHANGED, 0, "%.200s does not have %" PRIu64 " bytes",
                       wanted->reference, wanted->size);
    if (dc_digest_new("sha256", &r.digest, err) != 0)
        return -1;
    int rc = is_known ? read_sample(f, &r, err) : read_all(f, &r, versions, err);
    dc_digest_free(r.digest);
    dc_age_reader_free(r.reader);
    return rc;
}

/* --- Writing the fingerprint list --- */

/*
 * Checks that an object has not changed during the push, and updates `version` to its current
 * fingerprint.
 */
static int check_object_unchanged(const struct dc_store_prefix *f,
                                  const struct dc_chain_object *o, char version[DC_SHA256_HEX],
                                  struct dc_err *err)
{
    const char *reference = o->reference;
    struct dc_object head;
    char before[DC_SHA256_HEX];

    memcpy(before, version, sizeof before);
    const int rc = get_fingerprint(f, reference, &head, version, err);
    if (rc != 0 && err->kind != DC_NOT_FOUND)
        return -1;
    if (rc == 0 && (has_same_version_id(o, &head) || strcmp(before, version) == 0))
        return 0;
    dc_err_clear(err);
    return dc_fail(err, DC_CHANGED, 0,
                   "%.200s, which the chain needs, was replaced or deleted during the push; "
                   "push it again",
                   reference);
}

int dc_build_etag_list(const struct dc_store_prefix *f, const struct dc_chain_index *index,
                       const struct dc_base_versions *versions, const char *etag,
                       struct dc_buf *ret, struct dc_err *err)
{
    const char *own = index->objects[index->n_objects - 1].reference;
    char version[DC_SHA256_HEX];
    struct dc_object head;

    *ret = DC_BUF(TEXT_MAX);
    (void)dc_buf_adds(ret, FIRST_LINE);
    for (unsigned i = 0; i + 1 < index->n_objects; i++) {
        memcpy(version, versions->fingerprints[i], sizeof version);
        if (check_object_unchanged(f, &index->objects[i], version, err) != 0)
            return -1;
        (void)dc_buf_addf(ret, "%s %s\n", index->objects[i].reference, version);
    }
    int rc = get_fingerprint(f, own, &head, version, err);
    if (rc != 0 && err->kind != DC_DENIED) /* Tolerate write-only credentials. */
        return -1;
    dc_err_clear(err);
    const bool is_known = rc == 0 && dc_etag_is_same(head.etag, etag);
    if (rc == 0 && !is_known && head.etag[0] && etag[0])
        return dc_fail(err, DC_CHANGED, 0,
                       "%.200s was replaced by another command during the push; push it again",
                       own);
    (void)dc_buf_addf(ret, "%s %s\n", own, is_known ? version : "");
    return ret->failed ? dc_fail(err, DC_NO_MEMORY, 0, "versions of a chain") : 0;
}

/* --- Reading the base index --- */

struct index_reading {
    struct dc_call_range range;
    struct dc_chain_parser parser;
    struct dc_digest *digest;
};

static int parse_index(struct dc_call_range *range, const void *data, size_t len,
                       struct dc_err *err)
{
    struct index_reading *r = dc_container_of(range, struct index_reading, range);
    struct dc_chain_parser *parser = &r->parser;

    if (dc_digest_add(r->digest, data, len, err) != 0)
        return -1;
    if (dc_chain_parse(parser, data, len, err) == 0)
        return 0;
    /*
     * A replaced key starts a new chain, so that backups continue. A missing key is an error,
     * so that they are not silently stored unencrypted.
     */
    if (err->kind == DC_DENIED)
        err->kind = parser->key ? DC_CHANGED : DC_PRECONDITION;
    if (err->kind == DC_PRECONDITION)
        (void)dc_wrap(err, "the earlier backup");
    return -1;
}

static void end_reading(struct index_reading *r)
{
    dc_chain_parser_done(&r->parser);
    dc_digest_free(r->digest);
}

static int read_index(const struct dc_store_prefix *f, struct dc_chain_index *ret,
                      char ret_sha256[DC_SHA256_HEX], struct dc_err *err)
{
    DC_AUTO(end_reading)
    struct index_reading r = {.range = {.end = UINT64_MAX, .take = parse_index},
                              .parser = {.index = ret, .key = f->key}};
    uint8_t sha256[DC_SHA256_BYTES];

    if (dc_digest_new("sha256", &r.digest, err) != 0 ||
        dc_prefix_read_range(f, f->store->name, NULL, &r.range, err) != 0 ||
        dc_chain_parse_end(&r.parser, err) != 0 ||
        dc_sha256_finish_and_reset(r.digest, sha256, err) != 0)
        return -1;
    dc_sha256_to_hex(sha256, ret_sha256);
    if (r.parser.reader && dc_age_reader_identity(r.parser.reader) > 0)
        return dc_fail(err, DC_CHANGED, 0, "the key was rotated since then");
    if (ret->n_objects == DC_CHAIN_OBJECTS_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the chain has %u objects, which is the limit",
                       DC_CHAIN_OBJECTS_MAX);
    return 0;
}

/*
 * Turns a plain object name into "../DIRECTORY/NAME", as an index in a sibling directory needs
 * it.
 */
static int make_sibling_reference(char **reference, const char *directory, struct dc_err *err)
{
    if (!dc_chain_is_name(*reference))
        return 0;
    char *longer = dc_asprintf("../%s/%s", directory, *reference);
    if (!longer)
        return dc_fail(err, DC_NO_MEMORY, 0, "index of a chain");
    free(*reference);
    *reference = longer;
    return 0;
}

/* Rejects a base object in the target directory, because this push would overwrite it. */
static int reject_base_in_target(const struct dc_store_prefix *f, const char *reference,
                                 struct dc_err *err)
{
    const char *name;
    const struct dc_store_prefix there = dc_prefix_locate(f, reference, &name);

    if (!dc_ends_with(f->store->path, there.path + strlen("..")) &&
        strcmp(f->store->path, there.path + strlen("../")) != 0)
        return 0;
    return dc_fail(err, DC_CHANGED, 0, "%.200s is in the directory that is being written",
                   reference);
}

int dc_read_etag_list(const struct dc_store_prefix *f, char **ret, struct dc_err *err)
{
    dc_autofree char *name = dc_chain_replace_extension(f->store->name, DC_BACKUP_ETAGS, err);

    if (!name || (dc_prefix_read(f, name, ret, err) != 0 && err->kind != DC_NOT_FOUND &&
                  err->kind != DC_DENIED))
        return -1;
    dc_err_clear(err);
    return dc_pending_resolve(f, f->store->name, *ret, err);
}

static int read_base(const struct dc_store_prefix *f, const char *since,
                     struct dc_chain_index *ret, struct dc_base_versions *ret_versions,
                     struct dc_err *err)
{
    dc_autofree char *index = dc_chain_replace_extension(f->store->name, DC_CHAIN_ENDING, err),
                     *recorded = NULL;

    if (!index || make_sibling_reference(&index, since, err) != 0)
        return -1;
    const char *name;
    const struct dc_store_prefix there = dc_prefix_locate(f, index, &name);
    if (read_index(&there, ret, ret_versions->index_sha256, err) != 0 ||
        dc_read_etag_list(&there, &recorded, err) != 0)
        return -1;
    for (unsigned i = 0; i < ret->n_objects; i++) {
        find_fingerprint(recorded, ret->objects[i].reference, ret_versions->fingerprints[i]);
        if (make_sibling_reference(&ret->objects[i].reference, since, err) != 0 ||
            reject_base_in_target(f, ret->objects[i].reference, err) != 0)
            return -1;
    }
    return 0;
}

static bool is_in_unlisted_prefix(const struct dc_store *store)
{
    const char *path = store->path + store->bucket_len; /* Empty, or it ends with a slash. */
    char name[DC_CHAIN_NAME + 2];

    if (!path[0])
        return false;
    const char *slash = memrchr(path, '/', strlen(path) - 1), *start = slash ? slash + 1 : path;

    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(start, "/"), start);
    return !dc_prefix_is_listed_name(name);
}

/* Empties the index after an error. Returns 0 if the error only means a full backup. */
static int give_up_base(struct dc_chain_index *index, struct dc_err *why_not,
                        struct dc_err *err)
{
    dc_chain_index_done(index);
    if (err->kind != DC_NOT_FOUND && err->kind != DC_CORRUPT && err->kind != DC_CHANGED &&
        err->kind != DC_UNSUPPORTED)
        return -1;
    *why_not = *err;
    dc_err_clear(err);
    return 0;
}

int dc_base_index_read(const struct dc_store_prefix *f, const char *since,
                       struct dc_chain_index *ret, struct dc_base_versions *ret_versions,
                       struct dc_err *why_not, struct dc_err *err)
{
    if (!dc_chain_is_name(since))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "base backup \"%.100s\": expected the name of a directory next to the "
                       "chain's directory, consisting of letters, digits, '.', '-' and '_'",
                       since);
    if (is_in_unlisted_prefix(f->store)) {
        (void)dc_fail(why_not, DC_PRECONDITION, 0,
                      "the target directory is hidden or has an unprintable name, so pruning "
                      "could delete the backup that it would depend on");
        return 0;
    }
    return read_base(f, since, ret, ret_versions, err) == 0 ? 0
                                                            : give_up_base(ret, why_not, err);
}

int dc_base_objects_check(const struct dc_store_prefix *f, struct dc_chain_index *index,
                          struct dc_base_versions *versions, struct dc_err *why_not,
                          struct dc_err *err)
{
    for (unsigned i = 0; i < index->n_objects; i++)
        if (check_object(f, &(struct base_object){index, i}, versions, err) != 0)
            return give_up_base(index, why_not, err);
    return 0;
}

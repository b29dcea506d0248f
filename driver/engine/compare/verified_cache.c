// SPDX-License-Identifier: Apache-2.0
/* compare/verified_cache.c - two hash tables with linear probing, and their keys. */
#include "compare/verified_cache.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "source/backup/chain.h"

#define FIRST_CAPACITY ((size_t)1024)

struct dc_verified_slot {
    struct dc_verified_key key; /* All zeros if the slot is free. */
    struct dc_verified_value value;
};

static bool is_free(const struct dc_verified_slot *s)
{
    return (s->key.words[0] | s->key.words[1]) == 0;
}

/* Returns the key's slot, or the free one where it belongs. The table must have slots. */
static struct dc_verified_slot *find_slot(const struct dc_verified_table *t,
                                          struct dc_verified_key key)
{
    for (uint64_t i = key.words[0];; i++) {
        struct dc_verified_slot *s = &t->slots[i & (t->capacity - 1)];

        if (is_free(s) || memcmp(&s->key, &key, sizeof key) == 0)
            return s;
    }
}

static bool grow_table(struct dc_verified_table *t)
{
    struct dc_verified_table larger = {.capacity = DC_MAX(2 * t->capacity, FIRST_CAPACITY),
                                       .n = t->n};

    larger.slots = calloc(larger.capacity, sizeof *larger.slots);
    if (!larger.slots)
        return false;
    for (size_t i = 0; i < t->capacity; i++)
        if (!is_free(&t->slots[i]))
            *find_slot(&larger, t->slots[i].key) = t->slots[i];
    free(t->slots);
    *t = larger;
    return true;
}

void dc_verified_cache_done(struct dc_verified_cache *c)
{
    free(c->recent.slots);
    free(c->earlier.slots);
    *c = (struct dc_verified_cache){0};
}

void dc_verified_cache_add(struct dc_verified_cache *c, struct dc_verified_key key,
                           struct dc_verified_value value)
{
    if (c->recent.n == DC_VERIFIED_KEYS) {
        free(c->earlier.slots);
        *c = (struct dc_verified_cache){.earlier = c->recent};
    }
    if (c->recent.n == c->recent.capacity / 4 * 3 && !grow_table(&c->recent))
        return;
    struct dc_verified_slot *s = find_slot(&c->recent, key);
    c->recent.n += is_free(s);
    *s = (struct dc_verified_slot){key, value};
}

static const struct dc_verified_slot *find_key(const struct dc_verified_table *t,
                                               struct dc_verified_key key)
{
    const struct dc_verified_slot *s = t->n > 0 ? find_slot(t, key) : NULL;

    return s && !is_free(s) ? s : NULL;
}

bool dc_verified_cache_find(struct dc_verified_cache *c, struct dc_verified_key key,
                            struct dc_verified_value *ret)
{
    const struct dc_verified_slot *recent = find_key(&c->recent, key);
    const struct dc_verified_slot *s = recent ? recent : find_key(&c->earlier, key);

    if (!s)
        return false;
    if (ret)
        *ret = s->value;
    if (!recent)
        dc_verified_cache_add(c, key, s->value);
    return true;
}

/* --- Keys --- */

int dc_key_builder_init(struct dc_key_builder *k, const struct dc_source *source,
                        const struct dc_chain_index *index, struct dc_err *err)
{
    *k = (struct dc_key_builder){.index = index};
    if (dc_digest_new("sha256", &k->digest, err) != 0)
        return -1;
    for (unsigned i = 0; i < index->n_objects; i++) {
        const struct dc_chain_object *o = &index->objects[i];
        const uint64_t numbers[] = {o->size, o->payload.start};
        dc_autofree char *location = dc_source_chain_locate_object(source, i, err);

        if (!location)
            return -1;
        dc_key_builder_add(k, numbers, sizeof numbers);
        dc_key_builder_add(k, o->payload.key, sizeof o->payload.key);
        dc_key_builder_add(k, location, strlen(location));
        k->objects[i] = dc_key_builder_finish(k, DC_KEY_OBJECT);
    }
    return 0;
}

void dc_key_builder_done(struct dc_key_builder *k)
{
    dc_digest_free(dc_steal(k->digest));
}

void dc_key_builder_add(struct dc_key_builder *k, const void *data, size_t len)
{
    if (k->err.kind == DC_OK)
        (void)dc_digest_add(k->digest, data, len, &k->err);
}

void dc_key_builder_add_block(struct dc_key_builder *k, size_t block)
{
    const struct dc_chain_block *b = &k->index->blocks[block];
    const uint64_t *object = k->objects[b->object].words;
    const uint64_t numbers[] = {object[0], object[1], b->off, b->len};

    dc_key_builder_add(k, numbers, sizeof numbers);
    dc_key_builder_add(k, b->sha256, sizeof b->sha256);
}

struct dc_verified_key dc_key_builder_finish(struct dc_key_builder *k, enum dc_key_kind kind)
{
    const uint8_t tag = (uint8_t)kind;
    uint8_t sha256[DC_SHA256_BYTES] = {0};
    struct dc_verified_key key;

    dc_key_builder_add(k, &tag, sizeof tag);
    if (k->err.kind == DC_OK)
        (void)dc_sha256_finish_and_reset(k->digest, sha256, &k->err);
    memcpy(&key, sha256, sizeof key);
    return key;
}

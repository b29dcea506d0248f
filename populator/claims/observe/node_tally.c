// SPDX-License-Identifier: Apache-2.0
/* observe/node_tally.c - counts PVCs by group and node. */
#include "observe/node_tally.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "runtime/names.h"

/* A key is the group's 16 hex digits, followed by a node name of at most 253 bytes. */
#define KEY_SIZE (16 + 254)

/* The number of PVCs of one group on one node. */
struct node_counter {
    struct dc_key_item in_list; /* Must be the first member. */
    unsigned n;
    char key[];
};

struct counted_claim {
    struct dc_key_item in_list; /* Must be the first member. */
    /* The counters that include this PVC. Unused slots are NULL. */
    struct node_counter *count[DC_TALLY_GROUPS];
    char uid[DC_UID_SIZE];
    char node[];
};

/* Computes 64-bit FNV-1a over the three strings, including their terminators. */
uint64_t dc_tally_group(const char *kind, const char *ns, const char *name)
{
    const char *const texts[] = {kind, ns, name};
    uint64_t hash = 14695981039346656037u;

    for (size_t i = 0; i < DC_LEN(texts); i++)
        for (size_t at = 0, len = strlen(texts[i]); at <= len; at++)
            hash = (hash ^ (uint8_t)texts[i][at]) * 1099511628211u;
    return hash | 1;
}

static struct node_counter *find_counter(const struct dc_node_tally *tally, uint64_t group,
                                         const char *node, char ret_key[KEY_SIZE])
{
    (void)snprintf(ret_key, KEY_SIZE, "%016" PRIx64 "%s", group, node);
    return (struct node_counter *)dc_key_list_find(&tally->counts, ret_key);
}

static struct node_counter *increment_counter(struct dc_node_tally *tally, uint64_t group,
                                              const char *node)
{
    char key[KEY_SIZE];
    struct node_counter *count = find_counter(tally, group, node, key);
    size_t size = strlen(key) + 1;

    if (count) {
        count->n++;
        return count;
    }
    count = dc_xmalloc(sizeof *count + size);
    count->n = 1;
    memcpy(count->key, key, size);
    dc_key_list_add(&tally->counts, &count->in_list, count->key);
    return count;
}

static void remove_claim(struct dc_node_tally *tally, struct counted_claim *claim)
{
    for (size_t i = 0; i < DC_TALLY_GROUPS; i++) {
        if (!claim->count[i] || --claim->count[i]->n > 0)
            continue;
        dc_key_list_remove(&tally->counts, &claim->count[i]->in_list);
        free(claim->count[i]);
    }
    dc_key_list_remove(&tally->claims, &claim->in_list);
    free(claim);
}

static struct counted_claim *find_claim(const struct dc_node_tally *tally, const char *uid)
{
    return (struct counted_claim *)dc_key_list_find(&tally->claims, uid);
}

void dc_tally_remove(struct dc_node_tally *tally, const char *uid)
{
    struct counted_claim *claim = find_claim(tally, uid);

    if (claim)
        remove_claim(tally, claim);
}

void dc_tally_put(struct dc_node_tally *tally, const char *uid, const char *node,
                  const struct dc_tally_groups *groups)
{
    size_t size = strlen(node) + 1;

    dc_tally_remove(tally, uid);
    if (strlen(uid) >= DC_UID_SIZE)
        return;
    struct counted_claim *claim = dc_xcalloc(1, sizeof *claim + size);

    (void)snprintf(claim->uid, sizeof claim->uid, "%s", uid);
    memcpy(claim->node, node, size);
    dc_key_list_add(&tally->claims, &claim->in_list, claim->uid);
    for (size_t i = 0; i < DC_TALLY_GROUPS; i++)
        claim->count[i] = groups->id[i] ? increment_counter(tally, groups->id[i], node) : NULL;
}

const char *dc_tally_node(const struct dc_node_tally *tally, const char *uid)
{
    const struct counted_claim *claim = find_claim(tally, uid);

    return claim ? claim->node : "";
}

unsigned dc_tally_count(const struct dc_node_tally *tally, uint64_t group, const char *node)
{
    char key[KEY_SIZE];
    const struct node_counter *count = group ? find_counter(tally, group, node, key) : NULL;

    return count ? count->n : 0;
}

void dc_tally_done(struct dc_node_tally *tally)
{
    while (tally->claims.first)
        remove_claim(tally, (struct counted_claim *)tally->claims.first);
}

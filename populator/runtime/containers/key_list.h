// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/containers/key_list.h - what a controller keeps in memory about its objects: a list,
 * in which each is found by its key, such as a UID.
 *
 *     struct entry { char uid[DC_UID_SIZE]; struct dc_key_item in_list; };
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

/* Embedded by what is listed, which owns the key. */
struct dc_key_item {
    const char *key;
    struct dc_key_item *next, *prev;
};

/* Zero-initialise. Empty, it owns nothing. */
struct dc_key_list {
    void *tree; /* by key */
    struct dc_key_item *first;
    size_t count;
};

/* NULL: none has this key. */
struct dc_key_item *dc_key_list_find(const struct dc_key_list *list, const char *key);
/* Comes first. The key must not be in the list, and stay the same. False: out of memory. */
bool dc_key_list_add(struct dc_key_list *list, struct dc_key_item *item, const char *key);
void dc_key_list_remove(struct dc_key_list *list, struct dc_key_item *item);

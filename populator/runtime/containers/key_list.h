// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/containers/key_list.h - an intrusive list with lookup by a string key such as a UID,
 * for a controller's in-memory state.
 *
 *     struct entry { char uid[DC_UID_SIZE]; struct dc_key_item in_list; };
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

/* A list node, embedded in the struct that owns the key. */
struct dc_key_item {
    const char *key;
    struct dc_key_item *next, *prev;
};

/* A zeroed struct is an empty list. An empty list needs no cleanup. */
struct dc_key_list {
    void *tree; /* tsearch() tree, ordered by key. */
    struct dc_key_item *first;
    size_t count;
};

/* Return the item with this key, or NULL. */
struct dc_key_item *dc_key_list_find(const struct dc_key_list *list, const char *key);
/* Insert an item at the front. Its key must be unique, and must not change. */
void dc_key_list_add(struct dc_key_list *list, struct dc_key_item *item, const char *key);
void dc_key_list_remove(struct dc_key_list *list, struct dc_key_item *item);

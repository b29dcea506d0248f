// SPDX-License-Identifier: Apache-2.0
/* runtime/containers/key_list.c - a doubly linked list, indexed by a tsearch() tree. */
#include "runtime/containers/key_list.h"

#include <search.h>
#include <string.h>

#include "base/system/required_memory.h"

static int compare_keys(const void *a, const void *b)
{
    const struct dc_key_item *x = a, *y = b;

    return strcmp(x->key, y->key);
}

struct dc_key_item *dc_key_list_find(const struct dc_key_list *list, const char *key)
{
    const struct dc_key_item wanted = {.key = key};
    void *const *at = tfind(&wanted, (void *const *)&list->tree, compare_keys);

    return at ? *at : NULL;
}

void dc_key_list_add(struct dc_key_list *list, struct dc_key_item *item, const char *key)
{
    item->key = key;
    dc_xcheck(tsearch(item, &list->tree, compare_keys));
    item->prev = NULL;
    item->next = list->first;
    if (item->next)
        item->next->prev = item;
    list->first = item;
    list->count++;
}

void dc_key_list_remove(struct dc_key_list *list, struct dc_key_item *item)
{
    (void)tdelete(item, &list->tree, compare_keys);
    if (item->prev)
        item->prev->next = item->next;
    else
        list->first = item->next;
    if (item->next)
        item->next->prev = item->prev;
    list->count--;
}

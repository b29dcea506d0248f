// SPDX-License-Identifier: Apache-2.0
/* base/text/text_list.c - tests whether a list contains a string. */
#include "base/text/text_list.h"

#include <string.h>

bool dc_comma_list_contains(const char *list, const char *item)
{
    for (list += strspn(list, ","); *list; list += strspn(list, ",")) {
        const size_t len = strcspn(list, ",");

        if (strncmp(list, item, len) == 0 && !item[len])
            return true;
        list += len;
    }
    return false;
}

bool dc_strings_contain(const char *const *texts, size_t n, const char *text)
{
    for (size_t i = 0; i < n; i++)
        if (strcmp(texts[i], text) == 0)
            return true;
    return false;
}

bool dc_json_strings_contain(const json_t *array, const char *text)
{
    const json_t *item;
    size_t i;

    json_array_foreach (array, i, item)
        if (json_is_string(item) && strcmp(json_string_value(item), text) == 0)
            return true;
    return false;
}

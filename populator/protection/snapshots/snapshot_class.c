// SPDX-License-Identifier: Apache-2.0
/* snapshots/snapshot_class.c - see snapshot_class.h. */
#include "snapshots/snapshot_class.h"

#include <string.h>

static bool is_default(const json_t *class, const char *note)
{
    const char *value = dc_json_annotation(class, note);

    return value && strcmp(value, "true") == 0;
}

const char *dc_ws_find_class(const json_t *classes, const char *driver, const char *note,
                             size_t *ret_count)
{
    const char *any = NULL, *chosen = NULL;
    size_t i, count = 0, defaults = 0;
    const json_t *class;

    json_array_foreach (classes, i, class) {
        if (!dc_json_text_is(class, "driver", driver))
            continue;
        any = dc_json_str(class, "metadata.name");
        count++;
        if (is_default(class, note)) {
            chosen = any;
            defaults++;
        }
    }
    *ret_count = count;
    return count == 1 ? any : defaults == 1 ? chosen : NULL;
}

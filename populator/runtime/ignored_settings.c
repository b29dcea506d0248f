// SPDX-License-Identifier: Apache-2.0
/* runtime/ignored_settings.c - builds the list of settings that Decant ignores. */
#include "runtime/ignored_settings.h"

#include <stdio.h>
#include <string.h>

#include "runtime/condition.h"

#define MORE "more settings have no effect"

bool dc_is_set(const json_t *value)
{
    return json_is_true(value) || json_is_number(value) || json_string_length(value) > 0 ||
           json_array_size(value) > 0 || json_object_size(value) > 0;
}

/*
 * Never truncate an item. Names come from users, and a partial UTF-8 character is invalid in
 * JSON.
 */
void dc_ignored_add(struct dc_ignored *all, const char *prefix, const char *name,
                    const char *why)
{
    const size_t used = strlen(all->text), room = sizeof all->text - sizeof "; " MORE;
    const char *joint = used > 0 ? "; " : "";

    if (all->truncated)
        return;
    int n = snprintf(all->text + used, room - used, "%s%s%s has no effect: %s", joint, prefix,
                     name, why);
    all->truncated = n < 0 || (size_t)n >= room - used;
    if (all->truncated)
        (void)snprintf(all->text + used, sizeof all->text - used, "%s" MORE, joint);
}

static bool is_listed(const char *names, const char *name)
{
    while (*names) {
        size_t length = strcspn(names, " ");

        if (length == strlen(name) && strncmp(names, name, length) == 0)
            return true;
        names += length + (names[length] == ' ');
    }
    return false;
}

void dc_ignored_add_unknown(struct dc_ignored *all, const json_t *object, const char *path,
                            const char *known)
{
    char prefix[128];
    const char *name;
    json_t *value;

    (void)snprintf(prefix, sizeof prefix, "%s.", path);
    json_object_foreach (dc_json_at(object, path), name, value)
        if (dc_is_set(value) && !is_listed(known, name))
            dc_ignored_add(all, prefix, name, "Decant does not know this field");
}

json_t *dc_ignored_report(const struct dc_ignored *all, json_t *status, const json_t *object,
                          const char *now)
{
    if (!status || !all->text[0] ||
        dc_json_append(status, "conditions",
                       dc_condition_make(DC_IGNORED, true, DC_IGNORED, all->text,
                                         dc_json_at(object, "status.conditions"), now)))
        return status;
    json_decref(status);
    return NULL;
}

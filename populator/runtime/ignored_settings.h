// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/ignored_settings.h - collects the settings of an object that Decant ignores, to
 * report them in a condition or an Event.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"

/*
 * Type and reason of the condition, which is present only while True. Also the reason of the
 * Event.
 */
#define DC_IGNORED "SettingsIgnored"

/* A list of ignored settings. A zeroed struct is empty. */
struct dc_ignored {
    char text[2048]; /* Such as "spec.a has no effect: REASON; spec.b has no effect: REASON". */
    bool truncated;  /* The list was truncated. */
};

/*
 * Whether a field is set: not missing, and not null, false, "", [] or {}, which Go writes for
 * unset fields.
 */
bool dc_is_set(const json_t *value);

/* Add an ignored setting, whose name is `prefix` followed by `name`. */
void dc_ignored_add(struct dc_ignored *all, const char *prefix, const char *name,
                    const char *why);
/*
 * Add each set field of the object at `path` that is not in the space-separated list `known`.
 */
void dc_ignored_add_unknown(struct dc_ignored *all, const json_t *object, const char *path,
                            const char *known);

/*
 * Append the condition to `status` if any setting is ignored, and return `status`. `object`
 * supplies the previous timestamps. Frees `status` and returns NULL if the text is not UTF-8.
 */
json_t *dc_ignored_report(const struct dc_ignored *all, json_t *status, const json_t *object,
                          const char *now);

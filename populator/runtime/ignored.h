// SPDX-License-Identifier: Apache-2.0
/* runtime/ignored.h - the settings of an object that have no effect, gathered for its condition or an event. */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"

/* The type of the condition, which is there only while it is True; its reason; and that of the event. */
#define DC_IGNORED "SettingsIgnored"

/* Zeros: there are none. */
struct dc_ignored {
    char text[2048]; /* "spec.a has no effect: why; spec.b has no effect: why" */
    bool full;       /* it ends in words that say so */
};

/* Not one of the values that Go writes for a field that nobody has set: NULL, null, false, "", [], {}. */
bool dc_is_set(const json_t *value);

/* The setting's name is prefix and name together. */
void dc_ignored_add(struct dc_ignored *all, const char *prefix, const char *name,
                    const char *why);
/* Each member of the object at path that is set, and is none of `known`: names with blanks between them. */
void dc_ignored_add_unknown(struct dc_ignored *all, const json_t *object, const char *path,
                            const char *known);

/* Takes status, and returns it with the condition, if there is any. object has the one before. NULL: out of memory. */
json_t *dc_ignored_report(const struct dc_ignored *all, json_t *status, const json_t *object,
                          const char *now);

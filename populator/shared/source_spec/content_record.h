// SPDX-License-Identifier: Apache-2.0
/*
 * shared/source_spec/content_record.h - records what a PVC was populated from.
 *
 * The record is a JSON annotation, which passes from the temporary PVC to the PV, and from
 * there to the user's PVC. Users can edit it, so the controller never bases a decision on it.
 */
#pragma once
#include "base/text/json.h"
#include "runtime/content_names.h"

/*
 * Returns a new string that identifies the data of an Import, Clone or Upload. URLs lose their
 * user information and query, which may contain credentials.
 */
json_t *dc_describe_content_source(const json_t *source);
/* Returns a new string for the version of a resolved Clone of a DataSource, or NULL. */
json_t *dc_describe_clone_version(const json_t *clone);
/* Returns a new record, or NULL if its text is not UTF-8. `version` is "" if it is unknown. */
json_t *dc_make_content_record(const json_t *source, const char *version);
/* Returns the parsed record of a PVC or PV as a new reference, or NULL if it has none. */
json_t *dc_read_content_record(const json_t *object);

enum dc_content_match {
    DC_CONTENT_UNKNOWN,
    DC_CONTENT_CURRENT,
    DC_CONTENT_OTHER_SPEC,    /* The source object specifies other data. */
    DC_CONTENT_OTHER_VERSION, /* The source object's status reports another version. */
};
/* Compares a record with an Import, Clone or Upload. Either may be NULL. */
enum dc_content_match dc_compare_content(const json_t *record, const json_t *source);

// SPDX-License-Identifier: Apache-2.0
/*
 * push/ownership/owner_marker.h - the ownership marker, which records who owns a backup
 * prefix and when the backup started. Does no I/O.
 *
 *   decant-owner 1
 *   owner ID
 *   name TEXT              the owner's display name
 *   object NAME            one line per object that the owner may write
 *   time SECONDS           the start time by the store's clock
 *   clock MILLISECONDS     the writer's own time (optional)
 *   zone NAME              the schedule's time zone
 *   since DIRECTORY        the intended base backup
 *   indications A,B        the snapshot's consistency
 *   lineage VOLUME WORDS   one line per volume (see chain/lineage.h)
 *   end
 *   deleting               only as the last line: a command has begun to delete the backup
 *
 * Versions before 0.3.0 wrote no time, zone or since. Readers skip unknown lines. A new owner
 * preserves everything from the first object line on.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

#define DC_OWNER_SIZE      64
#define DC_OWNER_TEXT      320
#define DC_MARKER_OBJECT   "\nobject "
#define DC_MARKER_LINEAGE  "\nlineage "
#define DC_MARKER_DELETING "deleting\n"
#define DC_MARKER_MAX      ((size_t)960 * 1024)

struct dc_buf;

/*
 * The owner of a prefix. A reservation succeeded if `owner` is the requester and `obstacle`
 * is empty.
 */
struct dc_prefix_owner {
    char owner[DC_OWNER_SIZE], owner_name[DC_OWNER_TEXT]; /* Empty if there is no owner. */
    char obstacle[DC_OWNER_TEXT]; /* The name of a conflicting object, or "". */
};

/*
 * Backup metadata that is stored in the marker so that it survives copying the bucket. Zeroed
 * if absent.
 */
struct dc_prefix_record {
    int64_t time_s;
    int64_t clock_ms; /* The writer's own time, which orders pushes within a second; or 0. */
    char zone[65], since[DC_OWNER_TEXT], indications[200];
};

/*
 * Parses the owner from the marker stored as `name`. A truncated or newer-format marker has no
 * owner, and is reported as a conflicting object.
 */
void dc_marker_parse_owner(const char *mark, const char *name, struct dc_prefix_owner *ret);
void dc_marker_parse_record(const char *mark, struct dc_prefix_record *ret);
bool dc_marker_has_object(const char *mark, const char *name);
/*
 * Gets the start of the names that a deletion has to list. Pushed volumes share a prefix, so
 * for them it is what the marker's name has in common with those of its objects. Otherwise it
 * is "". `mark` may be NULL.
 */
void dc_marker_get_name_filter(const char *mark, const char *name, char ret[DC_OWNER_TEXT]);
bool dc_marker_is_deleting(const char *mark);

/* To build a marker, call these in order, adding the object lines after dc_marker_begin(). */
void dc_marker_begin(struct dc_buf *mark, const char *owner, const char *owner_name);
void dc_marker_add_record(struct dc_buf *mark, const struct dc_prefix_record *record);
int dc_marker_end(struct dc_buf *mark, struct dc_err *err);

/* --- Helpers for any text in this format. A key has the form "\nWORD ". --- */

bool dc_marker_is_complete(const char *text, const char *first_line);
/*
 * Copies the value for key, replacing anything but printable ASCII with '?'. Writes "" if it is
 * missing.
 */
void dc_marker_get_value(const char *text, const char *key, char *ret, size_t size);
/* Returns 0 if the value is missing or invalid. */
int64_t dc_marker_get_time(const char *text, const char *key);
void dc_marker_add_line(struct dc_buf *text, const char *key, const char *value);

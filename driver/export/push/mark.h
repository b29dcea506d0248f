// SPDX-License-Identifier: Apache-2.0
/*
 * push/mark.h - the text that says who owns a folder, and when its backup was begun. Pure.
 *
 *   decant-owner 1
 *   owner ID
 *   name TEXT       for people
 *   object NAME     for each that the owner may write
 *   time SECONDS    by the store's clock; versions before 0.3.0 wrote none of these three
 *   zone NAME       of the schedule
 *   since FOLDER    the backup that it was to continue
 *   indications A,B        how consistent its snapshot is
 *   lineage VOLUME WORDS   for each volume: chain/lineage.h
 *   end
 *
 * Readers skip lines that they do not know, and a new owner keeps all from the first object on.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

#define DC_OWNER_SIZE   64
#define DC_OWNER_TEXT   320
#define DC_MARK_OBJECT  "\nobject "
#define DC_MARK_LINEAGE "\nlineage "
#define DC_MARK_MAX     ((size_t)960 * 1024)

struct dc_buf;

/* It is reserved if owner is the one who asked, and there is no obstacle. */
struct dc_folder_owner {
    char owner[DC_OWNER_SIZE], owner_name[DC_OWNER_TEXT]; /* "": it has none */
    char obstacle[DC_OWNER_TEXT];                         /* an object in the way; "": none */
};

/* What a copy of the bucket would not show otherwise. A zeroed one is none. */
struct dc_folder_record {
    int64_t time_s;
    int64_t clock_ms; /* The writer's own time, which orders pushes within a second; or 0. */
    char zone[65], since[DC_OWNER_TEXT], indications[200];
};

/* name: of its object. A mark that is cut, or of a later version, is in everybody's way. */
void dc_mark_parse_owner(const char *mark, const char *name, struct dc_folder_owner *ret);
void dc_mark_parse_record(const char *mark, struct dc_folder_record *ret);
bool dc_mark_has_object(const char *mark, const char *name);

/* In this order, with the objects after the beginning. */
void dc_mark_begin(struct dc_buf *mark, const char *owner, const char *owner_name);
void dc_mark_add_record(struct dc_buf *mark, const struct dc_folder_record *record);
int dc_mark_end(struct dc_buf *mark, struct dc_err *err);

/* --- For any text of this form. A key is a line break, a word and a space. --- */

bool dc_mark_is_whole(const char *text, const char *first_line);
/* In printable ASCII; "": there is no such line. */
void dc_mark_line(const char *text, const char *key, char *ret, size_t size);
int64_t dc_mark_time(const char *text, const char *key); /* 0: the same, or it is no time */
void dc_mark_add_line(struct dc_buf *text, const char *key, const char *value);

// SPDX-License-Identifier: Apache-2.0
/* fill/backup_record.c - decides how to read a backup chain, given the state of its table. */
#include "fill/backup_record.h"

#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/system/files.h"
#include "format/format.h"
#include "source/backup/table.h"

static bool selects_image(const struct pipeline *p)
{
    return p->mode == PIPELINE_NAMED || (p->wanted && p->wanted[0]);
}

static bool has_explicit_format(const struct pipeline *p)
{
    return p->has_stated_compression || p->mode == PIPELINE_RAW || selects_image(p);
}

static int refuse_files(struct pipeline *p, struct dc_err *err)
{
    (void)snprintf(p->source->info.inner, sizeof p->source->info.inner, "tar");
    return dc_with_problem(
        err, FILES, dc_fail(err, DC_UNSUPPORTED, 0, "the backup contains files, not a disk"));
}

/* --- With a record --- */

static int follow_to_directory(struct pipeline *p, const struct dc_backup_record *r,
                               struct dc_err *err)
{
    if (r->has_disk_file || (r->kind == DC_BACKUP_RAW_DISK && !p->has_stated_compression))
        return dc_with_problem(
            err, DISK,
            dc_fail(err, DC_UNSUPPORTED, 0, "the backup contains a disk, not files"));
    p->has_stated_compression |= r->kind == DC_BACKUP_FILES;
    return 0;
}

static int follow_record(struct pipeline *p, const struct dc_backup_record *r,
                         struct dc_err *err)
{
    struct dc_source_info *info = &p->source->info;

    p->disk_file = (struct dc_disk_file_record){r->has_disk_file, r->file, r->directory};
    if (r->has_disk_file)
        (void)snprintf(info->disk, sizeof info->disk, DC_IMAGE_NAME);
    if (p->mode == PIPELINE_ARCHIVE)
        return follow_to_directory(p, r, err);
    if (r->kind == DC_BACKUP_FILES && !has_explicit_format(p)) {
        info->files = r->entries;
        info->room_bytes = r->space;
        info->virtual_bytes = r->size;
        return refuse_files(p, err);
    }
    if (r->kind == DC_BACKUP_RAW_DISK && !selects_image(p)) {
        p->has_stated_compression = true;
        info->virtual_bytes = p->recorded_bytes = r->size;
    }
    return 0;
}

/* --- Without a record --- */

static int allow_detection(struct pipeline *p, const struct dc_backup_table *t,
                           const char *format, struct dc_err *err)
{
    struct dc_source_info *info = &p->source->info;

    /* An interrupted push may have rewritten the marker, so the content has to agree. */
    if (t->is_marked_as_files && strcmp(format, "tar") == 0)
        return refuse_files(p, err);
    if (t->state != DC_TABLE_UNREADABLE && !t->is_of_version && !t->is_listed) {
        p->is_guessed_backup = strcmp(format, "raw") != 0;
        return 0;
    }
    p->has_stated_compression = strcmp(format, "raw") == 0;
    if (p->has_stated_compression)
        return 0;
    (void)snprintf(info->inner, sizeof info->inner, "%s", format);
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the backup begins like a %s file, but may be a raw disk, and its record "
                   "cannot be read: %.200s. Specify what it is: for a raw disk, --compression "
                   "%s (in an Import, spec.exact), and otherwise %s",
                   format, t->problem.msg, info->format,
                   strcmp(format, "tar") == 0 ? "--content archive" : "its --format");
}

static int follow_table(struct pipeline *p, const struct dc_backup_table *t, const char *format,
                        struct dc_err *err)
{
    if (t->state == DC_TABLE_PRESENT)
        return follow_record(p, &t->head.record, err);
    if (has_explicit_format(p))
        return 0;
    if (t->state == DC_TABLE_NEWER || t->state == DC_TABLE_UNAVAILABLE) {
        *err = t->problem;
        return -1;
    }
    return p->mode == PIPELINE_ARCHIVE ? 0 : allow_detection(p, t, format, err);
}

enum dc_pull backup_record_follow(struct pipeline *p, const void *head, size_t len,
                                  struct dc_err *err)
{
    struct dc_source_info content = {0};

    /* The record describes the layer below the compression of the chain's blocks. */
    if (!p->source->table || p->n_decoders != 1 || p->wrapper)
        return DC_PULL_SPAN;
    dc_format_recognise(head, len, &content);
    const bool detects = p->mode == PIPELINE_IMAGE && !has_explicit_format(p);
    const struct dc_backup_table *t = dc_source_find_table(p->source, detects);
    if (!t)
        return DC_PULL_WAIT;
    return follow_table(p, t, content.format, err) == 0 ? DC_PULL_SPAN : DC_PULL_FAIL;
}

// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/completion_record.c - saves and loads the record of a completed file import:
 *
 *   {"version": 1, "content": HEX, "changed": NS, "files": N, "bytes": N,
 *    "format": TEXT, "validator": TEXT, "unverified": N}
 */
#include "node/fill/completion_record.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/num.h"
#include "base/system/files.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "node/state/journal.h"

#define VERSION 1

/*
 * Returns the mtime of the volume's root directory, or -1. Every attempt changes it by creating
 * a work directory there.
 */
static json_int_t find_change_ns(int volume)
{
    struct stat st;

    return fstat(volume, &st) == 0 ? (json_int_t)((uint64_t)st.st_mtim.tv_sec * DC_NS_PER_S +
                                                  (uint64_t)st.st_mtim.tv_nsec)
                                   : -1;
}

void dc_filled_record_save(const struct dc_filled_record *r, const struct dc_fill_progress *p)
{
    dc_autojson json_t *record =
        json_pack("{si ss sI sI sI ss ss sI}", "version", VERSION, "content", r->content,
                  "changed", find_change_ns(r->volume), "files", (json_int_t)p->files, "bytes",
                  (json_int_t)p->image, "format", p->format, "validator", p->validator,
                  "unverified", (json_int_t)p->files_unverified);
    dc_autofree char *text = record ? dc_json_text(record) : NULL;
    dc_autofree char *name = dc_asprintf("%s" DC_FILLED_SUFFIX, r->fill_id);
    dc_autoclose int dir = open(r->state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct dc_err err = {0};

    if (!text || !name || dir < 0)
        (void)dc_fail(&err, DC_DEVICE, errno, "write to %s", r->state_dir);
    if (err.kind != DC_OK || dc_file_write(dir, name, text, &err) != 0)
        dc_log_err(DC_LOG_WARN, "node",
                   "cannot record that the volume is populated; continuing", &err,
                   (const struct dc_field[]){{"fill", r->fill_id}, {NULL, NULL}});
}

bool dc_filled_record_load(const struct dc_filled_record *r, struct dc_fill_progress *ret)
{
    dc_autofree char *path = dc_asprintf("%s/%s" DC_FILLED_SUFFIX, r->state_dir, r->fill_id);
    const json_int_t changed = find_change_ns(r->volume);
    dc_autofree char *text = NULL;
    dc_autojson json_t *record = NULL;
    struct dc_err ignored = {0};

    if (!path || dc_file_read(AT_FDCWD, path, 4 * DC_KIB, &text, &ignored) != 0 || !text ||
        dc_json_parse(text, strlen(text), &record, &ignored) != 0 ||
        dc_json_int(record, "version") != VERSION ||
        !dc_json_text_is(record, "content", r->content) || changed < 0 ||
        dc_json_int(record, "changed") != changed)
        return false;
    *ret = (struct dc_fill_progress){.state = DC_FILL_ENDED};
    ret->files = ret->files_done = (uint64_t)dc_json_int(record, "files");
    ret->files_unverified = (uint64_t)dc_json_int(record, "unverified");
    ret->total = ret->image = ret->written = ret->durable = ret->resumed =
        (uint64_t)dc_json_int(record, "bytes");
    (void)snprintf(ret->format, sizeof ret->format, "%s",
                   dc_json_text_or_empty(record, "format"));
    (void)snprintf(ret->validator, sizeof ret->validator, "%s",
                   dc_json_text_or_empty(record, "validator"));
    return true;
}

// SPDX-License-Identifier: Apache-2.0
/*
 * node/state/worker_checkpoint.c - converts between a fill's progress files and a text
 * checkpoint that outlives the worker pod.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/system/files.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "node/jobs/table.h"
#include "node/state/journal.h"

#define UPLOAD "upload "

struct state_files {
    int dir;
    char progress[DC_FILL_ID_MAX + sizeof DC_PROGRESS_SUFFIX];
    char upload[DC_FILL_ID_MAX + sizeof DC_UPLOAD_SUFFIX];
};

static void files_close(struct state_files *f)
{
    dc_close_at(&f->dir);
}

static int files_open(const char *dir, const char *fill_id, struct state_files *ret,
                      struct dc_err *err)
{
    (void)snprintf(ret->progress, sizeof ret->progress, "%s" DC_PROGRESS_SUFFIX, fill_id);
    (void)snprintf(ret->upload, sizeof ret->upload, "%s" DC_UPLOAD_SUFFIX, fill_id);
    ret->dir = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return ret->dir >= 0 ? 0 : dc_fail(err, DC_DEVICE, errno, "open %s", dir);
}

char *dc_checkpoint_read(const char *dir, const char *fill_id, bool upload)
{
    DC_AUTO(files_close) struct state_files f = {.dir = -1};
    dc_autofree char *journal = NULL, *note = NULL;
    struct dc_err ignored = {0};

    if (files_open(dir, fill_id, &f, &ignored) != 0 ||
        dc_file_read(f.dir, f.progress, DC_CHECKPOINT_MAX, &journal, &ignored) != 0 || !journal)
        return NULL;
    if (!upload)
        return dc_steal(journal);
    if (dc_file_read(f.dir, f.upload, DC_CHECKPOINT_MAX, &note, &ignored) != 0 || !note)
        return NULL;
    return dc_asprintf("%s" UPLOAD "%s\n", journal, note);
}

static int write_files(const struct state_files *f, bool upload, const char *text,
                       struct dc_err *err)
{
    const char *line = strstr(text, "\n" UPLOAD);

    if (upload != (line != NULL))
        return dc_fail(err, DC_CORRUPT, 0, "it is %s upload's", upload ? "no" : "an");
    size_t len = line ? (size_t)(line + 1 - text) : strlen(text);
    dc_autofree char *journal = strndup(text, len);
    dc_autofree char *note = line ? strdup(line + strlen("\n" UPLOAD)) : NULL;
    if (!journal || (line && !note))
        return dc_fail(err, DC_NO_MEMORY, 0, "checkpoint");
    if (note) {
        note[strcspn(note, "\n")] = '\0';
        if (dc_file_write(f->dir, f->upload, note, err) != 0)
            return -1;
    }
    return dc_file_write(f->dir, f->progress, journal, err);
}

void dc_checkpoint_write(const char *dir, const char *fill_id, bool upload, const char *text)
{
    const struct dc_field fields[] = {{"fill", fill_id}, {NULL, NULL}};
    DC_AUTO(files_close) struct state_files f = {.dir = -1};
    struct dc_err err = {0};

    if (files_open(dir, fill_id, &f, &err) == 0 &&
        (faccessat(f.dir, f.progress, F_OK, 0) == 0 ||
         faccessat(f.dir, f.upload, F_OK, 0) == 0))
        return;
    if (f.dir < 0 || write_files(&f, upload, text, &err) != 0)
        dc_log_err(DC_LOG_WARN, "node", "ignoring an earlier worker's checkpoint", &err,
                   fields);
}

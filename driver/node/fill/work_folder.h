// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/work_folder.h - what in a volume belongs to a fill; nothing else may be there.
 *
 * A new volume need not be empty, or ours alone (I18): many may be one directory of a share. So
 * a fill looks first, and then makes the folder .decant-fill-HASH, which is named by its id.
 * Trees are written into that folder, and moved up once they are complete; disk.img is written
 * beside it. Before the folder goes, the names that the fill leaves are recorded in the state
 * directory, for a try that follows a crash. Nothing else is ever replaced or removed.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

enum dc_work_content {
    DC_WORK_DISK,
    DC_WORK_ARCHIVE, /* a try begins with an empty folder, which stands for the top */
    DC_WORK_FILES,   /* a try goes on with what is in the folder */
};

struct dc_work_folder {
    enum dc_work_content content;
    int volume; /* its top directory, locked */
    int fd;     /* of the folder; -1: not begun, or ended */
    char name[32];
    char *path;   /* of the folder */
    char *record; /* path of the list of names */
};

#define DC_NO_WORK_FOLDER ((struct dc_work_folder){.volume = -1, .fd = -1})

/* Lock the volume at dir; nothing is written. w is DC_NO_WORK_FOLDER with its content set. */
int dc_work_folder_open(struct dc_work_folder *w, const char *dir, const char *state_dir,
                        const char *fill_id, struct dc_err *err);
void dc_work_folder_close(struct dc_work_folder *w);
/* A try has begun and not ended; true, too, if that cannot be told. */
bool dc_work_folder_exists(const struct dc_work_folder *w);

/*
 * Version 0.2.0 has written trees in place, beside a mark. If the volume has that mark and
 * nothing but these names, NULL-terminated: move them into the folder, and remove the mark.
 */
int dc_work_folder_adopt(struct dc_work_folder *w, const char *const *names,
                         struct dc_err *err);
/*
 * Before the first write of each try. DC_NOT_EMPTY names what is neither this fill's nor the
 * storage's own. resumes: the fill has a journal of disk.img.
 */
int dc_work_folder_begin(struct dc_work_folder *w, bool resumes, struct dc_err *err);
/*
 * All is durable: move it to its place, and remove the folder, durably. DC_NOT_EMPTY as above.
 */
int dc_work_folder_end(struct dc_work_folder *w, struct dc_err *err);
/* No try will follow: remove what the fill has written. */
int dc_work_folder_discard(struct dc_work_folder *w, struct dc_err *err);

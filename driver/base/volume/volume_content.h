// SPDX-License-Identifier: Apache-2.0
/*
 * base/volume/volume_content.h - metadata that an export records about a volume. Used by both
 * the agent and the controller.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/progress.h"

/* Room to list a few dozen omitted files. Any others are only counted. */
#define DC_LEFT_OUT_SIZE 1024
/* Stored backups contain these phrases, by which chain/losses.c recognises a loss. */
#define DC_LEFT_OUT_FILES       "files beside disk.img"
#define DC_LEFT_OUT_CHANGING    "files that moved or kept changing"
#define DC_LEFT_OUT_DIRECTORIES "contents of directories"
#define DC_LEFT_OUT_METADATA    " when it restores a snapshot"

struct dc_volume_content {
    /* False if the volume was not inspected, or the agent does not report these fields. */
    bool known;
    bool has_disk_file; /* The exported disk is the disk.img file of a Filesystem volume. */
    struct dc_file_stat file, directory; /* Metadata of disk.img and of its directory. */
    char left_out[DC_LEFT_OUT_SIZE]; /* ASCII description of what the export omits, or "". */
};

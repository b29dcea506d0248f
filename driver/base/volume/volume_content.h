// SPDX-License-Identifier: Apache-2.0
/*
 * base/volume/volume_content.h - what an export records of a volume beside its bytes, as agent
 * and controller keep it.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* Room for some dozen names; the rest is counted. */
#define DC_LEFT_OUT_SIZE 1024

struct dc_file_stat {
    uint32_t uid, gid, mode; /* mode: permissions, set-id and sticky bits */
    uint32_t mtime_ns;
    int64_t mtime_s;
};

struct dc_volume_content {
    bool known;         /* false: nobody has looked, or an agent that does not tell */
    bool has_disk_file; /* the disk is the file disk.img of a file system */
    struct dc_file_stat file, directory; /* of that, and of the directory that holds it */
    char left_out[DC_LEFT_OUT_SIZE];     /* what the export lacks, in ASCII; "": nothing */
};

// SPDX-License-Identifier: Apache-2.0
/* archive/left_out.h - what of a volume an export does not keep: counted, and the first of each kind named. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/volume/volume_content.h"

enum dc_left_kind {
    DC_LEFT_FILE,      /* beside a disk.img that is exported alone */
    DC_LEFT_DIRECTORY, /* what is in it */
    DC_LEFT_ATTRIBUTE,
    DC_LEFT_SOCKET,
    DC_LEFT_KINDS
};

/* Begins as {0}. */
struct dc_left_out {
    struct dc_left_names {
        uint64_t count, named;
        char text
            [280]; /* three kinds of them fit into DC_LEFT_OUT_SIZE, and no export has more */
    } of[DC_LEFT_KINDS];
};

/* l NULL: nobody asks. attribute: NULL for the other kinds. */
void dc_left_out_add(struct dc_left_out *l, enum dc_left_kind kind, const char *attribute,
                     const char *path);
/* "sockets (3): run/a, run/b, ...; attributes (1): trusted.x of f", in ASCII; "": nothing. */
void dc_left_out_text(const struct dc_left_out *l, char ret[DC_LEFT_OUT_SIZE]);

/*
 * Whether name, in the top directory of a volume, is the file system's and no content: an empty lost+found. One that may
 * not be read is too, and is added to l.
 */
bool dc_is_unused_lost_found(int top, const char *name, struct dc_left_out *l);

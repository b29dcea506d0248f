// SPDX-License-Identifier: Apache-2.0
/*
 * archive/omitted_items.h - counts the items that an export omits, and names the first few of
 * each kind.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/volume/volume_content.h"

enum dc_left_kind {
    DC_LEFT_CHANGING,  /* A live backup has missed it, or could not read one version. */
    DC_LEFT_FILE,      /* A file next to a disk.img that is exported alone. */
    DC_LEFT_DIRECTORY, /* The contents of a directory. */
    DC_LEFT_ATTRIBUTE,
    DC_LEFT_SOCKET,
    DC_LEFT_KINDS
};

/* Omitted items by kind. Initialise it to zero. */
struct dc_left_out {
    struct dc_left_names {
        uint64_t count, named;
        /*
         * Sized so that three kinds fit into DC_LEFT_OUT_SIZE. A fourth, which is no loss, may
         * be cut short.
         */
        char text[280];
    } of[DC_LEFT_KINDS];
};

/*
 * Records an omitted item, unless l is NULL. `attribute` is NULL except for DC_LEFT_ATTRIBUTE.
 */
void dc_left_out_add(struct dc_left_out *l, enum dc_left_kind kind, const char *attribute,
                     const char *path);
/*
 * Writes an ASCII summary such as "attributes (1): trusted.x of f; sockets (3): run/a, run/b,
 * ...", or "" if nothing was omitted.
 */
void dc_left_out_text(const struct dc_left_out *l, char ret[DC_LEFT_OUT_SIZE]);

/* Copies such a summary from a reader pod. It goes into manifests, so only ASCII is kept. */
void dc_left_out_copy_text(const void *text, size_t len, char ret[DC_LEFT_OUT_SIZE]);

/*
 * Returns whether `name` in a volume's root is an empty lost+found, which is not user data. An
 * unreadable one also counts, and is recorded in l.
 */
bool dc_is_unused_lost_found(int top, const char *name, struct dc_left_out *l);

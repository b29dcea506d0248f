// SPDX-License-Identifier: Apache-2.0
/*
 * tests/lib/tar.h - write tar archives header by header, also those that no tar would write.
 *
 * Layout: POSIX.1-2017, pax, "ustar Interchange Format" and "pax Extended Header".
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { T_TAR_BLOCK = 512 };

/* A growing archive. The caller frees `data`. */
struct t_tar {
    char *data;
    size_t len, room; /* `room` is the allocated size. */
};

struct t_tar_entry {
    const char *name; /* at most 100 bytes                          */
    char type;        /* 0: a regular file                          */
    const char *link; /* at most 100 bytes; NULL: ""                */
    const char *text; /* The content. If NULL, it is `size` times 'x'. */
    uint64_t size;    /* Used only if `text` is NULL. */
    unsigned mode;    /* 0 means 0644. */
    uint64_t uid, gid;
    uint64_t mtime; /* seconds                                    */
    unsigned major, minor;
    bool v7; /* Omit the ustar magic. */
};

void t_tar_add(struct t_tar *t, const struct t_tar_entry *e);
/* Adds a pax record for the next entry, which can have only one. */
void t_tar_pax(struct t_tar *t, const char *key, const void *value, size_t len);
void t_tar_bytes(struct t_tar *t, const void *bytes, size_t len);
/* Two blocks of zeros. */
void t_tar_end(struct t_tar *t);

// SPDX-License-Identifier: Apache-2.0
/*
 * archive/member_read_ahead.h - announces the files of a virtual tar file that follow the one
 * being read (see read_ahead.h).
 *
 * It follows one sequential reader, and ignores reads elsewhere.
 */
#pragma once
#include <pthread.h>

#include "archive/member_list.h"
#include "archive/read_ahead.h"

/* Returns the first offset of the archive from `off` on that will be read. */
typedef uint64_t member_filter_fn(const void *arg, uint64_t off);

struct member_read_ahead {
    member_filter_fn *filter; /* NULL if everything will be read. */
    const void *filter_arg;

    /* --- Private --- */
    pthread_mutex_t lock;
    const struct tree *root;
    struct read_ahead *loader; /* Created when it is first needed. */
    struct member_reader reader;
    uint32_t current, next; /* The member being read, and the first one not considered yet. */
    /* The announced members that have not been read yet. */
    uint32_t waiting[READ_AHEAD_FILES];
    uint64_t added, taken;
};

/* `root` and `list` are borrowed. */
void member_read_ahead_init(struct member_read_ahead *a, const struct tree *root,
                            const struct member_list *list);
void member_read_ahead_done(struct member_read_ahead *a); /* Accepts a zeroed struct. */
/* Call it before a member is read. Thread-safe, and never waits. */
void member_read_ahead_advance(struct member_read_ahead *a, uint32_t member);

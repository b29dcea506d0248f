// SPDX-License-Identifier: Apache-2.0
/*
 * decant/cleanup.h - local variables that are released at the end of their scope.
 *
 * This header is internal and is not installed.
 */
#pragma once
#include <stdlib.h>
#include <unistd.h>

/*
 * Calls fn(&variable) when the variable goes out of scope. Always initialise the variable in
 * its declaration.
 */
#define DC_AUTO(fn)  __attribute__((cleanup(fn)))
#define dc_autofree  DC_AUTO(dc_free_at)
#define dc_autoclose DC_AUTO(dc_close_at)

static inline void dc_free_at(void *p)
{
    free(*(void **)p);
}

/*
 * Closes `*fd` and sets it to -1. A second call is therefore harmless, and cannot close a
 * descriptor that another thread has opened since.
 */
static inline void dc_close_at(int *fd)
{
    if (*fd >= 0)
        (void)close(*fd); /* No retry: Linux frees the descriptor even on EINTR. */
    *fd = -1;
}

/* Transfers ownership: evaluates to the pointer `p`, and sets `p` to NULL. */
#define dc_steal(p)                  \
    ({                               \
        __typeof__(p) stolen_ = (p); \
        (p) = NULL;                  \
        stolen_;                     \
    })

/* Transfers ownership: evaluates to the file descriptor `*fdp`, and sets `*fdp` to -1. */
#define dc_steal_fd(fdp)  \
    ({                    \
        int fd_ = *(fdp); \
        *(fdp) = -1;      \
        fd_;              \
    })

// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/trim_memory.c - releases memory needed only at startup, and retains memory that is
 * reused.
 *
 * gRPC loads about sixty libraries, and initialising them touches most of their pages: 15 of
 * the 21 MiB of an idle agent. These are clean file pages. Once dropped they stay in the page
 * cache, and fault back in at about a microsecond each.
 */
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "decant/cleanup.h"
#include "rpc/rpc.h"

struct mapping {
    uintptr_t begin, end;
    bool lossless; /* A private, read-only file mapping. */
};

static void file_close(FILE **f)
{
    if (*f)
        (void)fclose(*f); /* Errors do not matter for a read-only file. */
}

/*
 * Parses a mapping's header line in smaps:
 *   55d0c0000000-55d0c0021000 r-xp 00000000 fe:00 1234    /usr/lib/libgrpc.so.29
 */
static bool is_mapping(const char *line, struct mapping *ret)
{
    struct mapping m;
    char *end;

    m.begin = strtoul(line, &end, 16);
    if (end == line || *end != '-')
        return false;
    const char *second = end + 1;
    m.end = strtoul(second, &end, 16);
    if (end == second || *end != ' ')
        return false;
    const char *mode = end + 1;
    m.lossless =
        strcspn(mode, " ") == 4 && mode[1] == '-' && mode[3] == 'p' && strchr(mode, '/');
    *ret = m;
    return true;
}

/* Skips mappings with anonymous pages, such as those that a debugger or uprobe has modified. */
void dc_rpc_release_startup_memory(void)
{
    DC_AUTO(file_close) FILE *f = fopen("/proc/self/smaps", "re");
    struct mapping m = {0};
    char line[4096];

    while (f && fgets(line, sizeof line, f)) {
        if (is_mapping(line, &m) || !m.lossless || strncmp(line, "Anonymous:", 10) != 0)
            continue;
        /* Failure is harmless. */
        if (strcmp(line + strcspn(line, "0123456789"), "0 kB\n") == 0)
            (void)madvise((void *)m.begin, m.end - m.begin, MADV_DONTNEED);
    }
}

/*
 * Each message allocates and frees many 8 KiB slices and one large block. By default, glibc
 * trims the heap and uses mmap() above 128 KiB, so the kernel would map and zero fresh pages
 * for every message.
 */
#define KEEP  (4 << 20)
#define BLOCK (2 << 20) /* Larger than any message. */

void dc_rpc_keep_memory(void)
{
    (void)mallopt(M_TRIM_THRESHOLD, KEEP); /* Failure only costs speed. */
    (void)mallopt(M_MMAP_THRESHOLD, BLOCK);
}

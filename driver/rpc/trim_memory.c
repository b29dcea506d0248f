// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/trim_memory.c - the memory of a process: give back what only the start has needed, keep what is
 * needed again and again.
 *
 * gRPC comes with some sixty libraries, and to bind and to construct them touches most of their
 * pages: 15 of the 21 MiB that an idle agent held, and which it does not look at while it is idle.
 * They are clean pages of files. Unmapped, they stay in the page cache, and what is needed comes
 * back at a microsecond a page.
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
    bool lossless; /* private, of a file, and cannot be written */
};

static void file_close(FILE **f)
{
    if (*f)
        (void)fclose(*f); /* read only: nothing to lose */
}

/* "55d0c0000000-55d0c0021000 r-xp 00000000 fe:00 1234    /usr/lib/libgrpc.so.29" */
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

/*
 * A page that a debugger or a probe has written to counts as anonymous; a mapping with one is left
 * alone.
 */
void dc_rpc_settle(void)
{
    DC_AUTO(file_close) FILE *f = fopen("/proc/self/smaps", "re");
    struct mapping m = {0};
    char line[4096];

    while (f && fgets(line, sizeof line, f)) {
        if (is_mapping(line, &m) || !m.lossless || strncmp(line, "Anonymous:", 10) != 0)
            continue;
        if (strcmp(line + strcspn(line, "0123456789"), "0 kB\n") == 0)
            (void)madvise((void *)m.begin, m.end - m.begin, MADV_DONTNEED); /* or it stays */
    }
}

/*
 * Messages come and go in slices of 8 KiB, all of one at once, and in one piece where they are packed and unpacked. By
 * default the C library gives back what is more than 128 KiB at the end of a heap, and maps each block of that size again:
 * the pages of every message would be cleared and mapped by the kernel again.
 */
#define KEEP  (4 << 20)
#define BLOCK (2 << 20) /* more than any message has */

void dc_rpc_keep_memory(void)
{
    (void)mallopt(M_TRIM_THRESHOLD, KEEP); /* or it stays slower */
    (void)mallopt(M_MMAP_THRESHOLD, BLOCK);
}

// SPDX-License-Identifier: Apache-2.0
/* test_trim_memory.c - clean pages of files go, everything else stays as it is. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/test.h"
#include "rpc/rpc.h"

#define LEN (4u << 20)

static unsigned char *map_file(FILE *f)
{
    assert_non_null(f);
    assert_int_equal(ftruncate(fileno(f), LEN), 0);
    assert_int_equal(pwrite(fileno(f), "file", 4, 0), 4);
    void *p = mmap(NULL, LEN, PROT_READ | PROT_WRITE, MAP_PRIVATE, fileno(f), 0);
    assert_ptr_not_equal(p, MAP_FAILED);
    return p;
}

static void read_only(unsigned char *p)
{
    assert_int_equal(mprotect(p, LEN, PROT_READ), 0);
    for (size_t i = 0; i < LEN; i += 4096)
        (void)*(volatile unsigned char *)(p + i);
}

/* Pages of the process that are files' and resident; those of a tmpfs have a line of their own. */
static long file_kib(void)
{
    FILE *f = fopen("/proc/self/status", "r");
    char line[256];
    long sum = 0;

    assert_non_null(f);
    while (fgets(line, sizeof line, f))
        if (strncmp(line, "RssFile:", 8) == 0 || strncmp(line, "RssShmem:", 9) == 0)
            sum += strtol(strchr(line, ':') + 1, NULL, 10);
    fclose(f);
    return sum;
}

TEST(clean_pages_are_released)
{
    FILE *f = tmpfile();
    unsigned char *p = map_file(f);

    read_only(p);
    long before = file_kib();
    dc_rpc_release_startup_memory();
    assert_true(file_kib() < before - (long)(LEN >> 10) / 2);
    assert_memory_equal(p, "file", 4);
    munmap(p, LEN);
    fclose(f);
}

/* Modified pages of a private mapping have no other copy. */
TEST(modified_pages_are_kept)
{
    FILE *f = tmpfile();
    unsigned char *closed = map_file(f), *open = map_file(f);

    memcpy(closed, "mine", 4);
    memcpy(open + LEN / 2, "mine", 4);
    read_only(closed);
    dc_rpc_release_startup_memory();
    assert_memory_equal(closed, "mine", 4);
    assert_memory_equal(open + LEN / 2, "mine", 4);
    assert_memory_equal(open, "file", 4);
    munmap(closed, LEN);
    munmap(open, LEN);
    fclose(f);
}

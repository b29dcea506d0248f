// SPDX-License-Identifier: Apache-2.0
/* base/system/cgroup.c - reads the limits of cgroups. See cgroups(7). */
#include "base/system/cgroup.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/thread.h"
#include "base/text/text_list.h"
#include "decant/cleanup.h"

/* cgroup v1 reports "no limit" for memory as a number just below 2^63. */
#define NO_LIMIT (UINT64_C(1) << 62)

typedef uint64_t limit_reader(const char *directory);

/* Reads the word at `index` of a file. "max", "-1" and a missing file give NO_LIMIT. */
static uint64_t read_number(const char *directory, const char *file, int index)
{
    char path[PATH_MAX + NAME_MAX], words[2][32];
    uint64_t number = 0;

    (void)snprintf(path, sizeof path, "%s/%s", directory, file);
    FILE *f = fopen(path, "re");
    if (!f)
        return NO_LIMIT;
    const int n = fscanf(f, "%31s %31s", words[0], words[1]);
    (void)fclose(f);
    return index < n && dc_parse_u64(words[index], &number) ? number : NO_LIMIT;
}

static uint64_t read_memory_limit(const char *directory)
{
    return DC_MIN(read_number(directory, "memory.max", 0),
                  read_number(directory, "memory.limit_in_bytes", 0));
}

static uint64_t read_processor_limit(const char *directory)
{
    const uint64_t quota = DC_MIN(read_number(directory, "cpu.max", 0),
                                  read_number(directory, "cpu.cfs_quota_us", 0));
    const uint64_t period = DC_MIN(read_number(directory, "cpu.max", 1),
                                   read_number(directory, "cpu.cfs_period_us", 0));

    return quota < NO_LIMIT && period > 0 ? (quota + period - 1) / period : NO_LIMIT;
}

/*
 * Returns the lowest limit from `group` up to and including the mount point, which in a
 * container may be the group itself. Modifies `group`.
 */
static uint64_t find_lowest_limit(const char *root, const char *hierarchy, char *group,
                                  limit_reader *read_limit)
{
    uint64_t lowest = NO_LIMIT;
    char path[PATH_MAX];

    for (char *end = group + strcspn(group, "\n"); end; end = strrchr(group, '/')) {
        *end = '\0';
        (void)snprintf(path, sizeof path, "%s/sys/fs/cgroup/%s%s", root, hierarchy, group);
        lowest = DC_MIN(lowest, read_limit(path));
    }
    return lowest;
}

static uint64_t find_limit(const char *root, const char *controller, limit_reader *read_limit)
{
    uint64_t lowest = NO_LIMIT;
    dc_autofree char *line = NULL;
    char path[PATH_MAX];
    size_t size = 0;

    (void)snprintf(path, sizeof path, "%s/proc/self/cgroup", root);
    FILE *groups = fopen(path, "re");
    if (!groups)
        return 0;
    /* Each line is ID:CONTROLLERS:GROUP, and the ID of cgroup v2 is 0. */
    while (getline(&line, &size, groups) > 0) {
        char *group = line;
        const bool is_v2 = strcmp(strsep(&group, ":"), "0") == 0;
        const char *controllers = strsep(&group, ":");

        if (!group || (!is_v2 && !dc_comma_list_contains(controllers, controller)))
            continue;
        const uint64_t limit =
            find_lowest_limit(root, is_v2 ? "" : controller, group, read_limit);
        lowest = DC_MIN(lowest, limit);
    }
    (void)fclose(groups);
    return lowest < NO_LIMIT ? lowest : 0;
}

uint64_t dc_cgroup_find_memory_bytes(const char *root)
{
    return find_limit(root, "memory", read_memory_limit);
}

uint64_t dc_cgroup_find_processors(const char *root)
{
    return find_limit(root, "cpu", read_processor_limit);
}

static unsigned processors = DC_THREADS_MAX;

static void find_processors(void)
{
    const uint64_t quota = dc_cgroup_find_processors("");
    cpu_set_t mask;

    /* This fails only if there are more processors than the mask has bits. */
    if (sched_getaffinity(0, sizeof mask, &mask) == 0)
        processors = DC_MIN(processors, (unsigned)CPU_COUNT(&mask));
    if (quota > 0 && quota < processors)
        processors = (unsigned)quota;
}

unsigned dc_count_processors(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    (void)pthread_once(&once, find_processors);
    return processors;
}

static uint64_t memory_limit;

static void find_memory_limit(void)
{
    memory_limit = dc_cgroup_find_memory_bytes("");
}

uint64_t dc_get_memory_limit(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    (void)pthread_once(&once, find_memory_limit);
    return memory_limit;
}

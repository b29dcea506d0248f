// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/memory.c - reads cgroup memory limits (see cgroups(7)) and accounts for memory
 * use.
 */
#include "base/system/memory.h"

#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"

/* cgroup v1 reports "no limit" as a number just below 2^63. */
#define NO_LIMIT (UINT64_C(1) << 62)

static uint64_t read_limit(const char *path)
{
    FILE *f = fopen(path, "re");
    char text[32] = "";
    uint64_t bytes = 0;

    if (!f)
        return NO_LIMIT;
    if (fgets(text, sizeof text, f))
        text[strcspn(text, "\n")] = '\0';
    (void)fclose(f);
    return dc_parse_u64(text, &bytes) ? bytes : NO_LIMIT;
}

/*
 * Returns the lowest limit from `group` up to and including the mount point, which in a
 * container may be the group itself. Modifies `group`.
 */
static uint64_t find_lowest_limit(const char *root, const char *hierarchy, char *group,
                                  const char *file)
{
    uint64_t lowest = NO_LIMIT;
    char path[PATH_MAX];

    for (char *end = group + strcspn(group, "\n"); end; end = strrchr(group, '/')) {
        *end = '\0';
        (void)snprintf(path, sizeof path, "%s/sys/fs/cgroup%s%s/%s", root, hierarchy, group,
                       file);
        lowest = DC_MIN(lowest, read_limit(path));
    }
    return lowest;
}

uint64_t dc_memory_find_limit(const char *root)
{
    static const char first[] = ":memory:", second[] = "0::";
    uint64_t lowest = NO_LIMIT;
    dc_autofree char *line = NULL;
    char path[PATH_MAX];
    size_t room = 0;

    (void)snprintf(path, sizeof path, "%s/proc/self/cgroup", root);
    FILE *groups = fopen(path, "re");
    if (!groups)
        return 0;
    while (getline(&line, &room, groups) > 0) {
        char *of_first = strstr(line, first);
        uint64_t limit = NO_LIMIT;

        if (strncmp(line, second, strlen(second)) == 0)
            limit = find_lowest_limit(root, "", line + strlen(second), "memory.max");
        else if (of_first)
            limit = find_lowest_limit(root, "/memory", of_first + strlen(first),
                                      "memory.limit_in_bytes");
        lowest = DC_MIN(lowest, limit);
    }
    (void)fclose(groups);
    return lowest < NO_LIMIT ? lowest : 0;
}

int dc_memory_grow(struct dc_memory_charge *part, uint64_t bytes, struct dc_err *err)
{
    struct dc_memory_account *account = part->account;
    char text[DC_SIZE_TEXT];

    if (!account || bytes <= part->bytes)
        return 0;
    const uint64_t more = bytes - part->bytes;
    const uint64_t all = atomic_fetch_add(&account->used, more) + more;
    if (account->may_use(account, all)) {
        part->bytes = bytes;
        return 0;
    }
    account->used -= more;
    return dc_fail(err, DC_NO_MEMORY, 0,
                   "the image needs %s of memory, which the agent does not have free; try "
                   "again later, or raise its memory limit",
                   dc_size_text(all, text));
}

void dc_memory_release(struct dc_memory_charge *part)
{
    if (part->account)
        part->account->used -= part->bytes;
    part->bytes = 0;
}

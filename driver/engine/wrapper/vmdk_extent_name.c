// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/vmdk_extent_name.c - the names of the extents of a VMDK image. Source: libvmdk's
 * description, "Disk types".
 */
#include "wrapper/vmdk_extent_name.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { FLAT_SUFFIX_LEN = sizeof "-flat" - 1, DIGITS_MIN = 3, DIGITS_MAX = 4 };

/* Returns the length of `path` without ".vmdk", or 0 if it has another suffix. */
static size_t find_ending(const char *path)
{
    const size_t len = strlen(path), ending = strlen(DC_VMDK_ENDING);

    return len > ending && strcasecmp(path + len - ending, DC_VMDK_ENDING) == 0 ? len - ending
                                                                                : 0;
}

bool dc_extent_name_parse(const char *path, struct dc_extent_name *ret)
{
    const size_t end = find_ending(path);
    const char *mark = memrchr(path, '-', end);

    if (!mark || mark == path)
        return false;
    const size_t stem = (size_t)(mark - path), digits = strspn(mark + 2, "0123456789");
    if (end - stem == FLAT_SUFFIX_LEN && strncmp(mark, "-flat", FLAT_SUFFIX_LEN) == 0) {
        *ret = (struct dc_extent_name){.stem = stem};
        return true;
    }
    /* Numbers from 2000 on, as in "-s2019", are assumed to be years. */
    const unsigned number = digits <= DIGITS_MAX ? (unsigned)strtoul(mark + 2, NULL, 10) : 0;
    if ((mark[1] != 'f' && mark[1] != 's') || digits < DIGITS_MIN || stem + 2 + digits != end ||
        number == 0 || number >= 2000)
        return false;
    *ret = (struct dc_extent_name){.stem = stem, .number = number, .sparse = mark[1] == 's'};
    return true;
}

static size_t find_stem(const char *path)
{
    struct dc_extent_name name;

    return dc_extent_name_parse(path, &name) ? name.stem : find_ending(path);
}

bool dc_extent_name_is_related(const char *path, const char *other)
{
    const size_t stem = find_stem(path);

    return stem > 0 && stem == find_stem(other) && strncmp(path, other, stem) == 0;
}

bool dc_name_may_be_vmdk_descriptor(const char *path)
{
    return find_ending(path) > 0 && find_stem(path) == find_ending(path);
}

bool dc_chunk_name_parse(const char *path, size_t *ret_stem, unsigned *ret_number)
{
    enum { CHUNK_DIGITS = 9 };
    const char *dot = strrchr(path, '.');
    const size_t stem = dot ? (size_t)(dot - path) : 0, ending = strlen(DC_VMDK_ENDING);

    if (stem <= ending || strncasecmp(dot - ending, DC_VMDK_ENDING, ending) != 0 ||
        strspn(dot + 1, "0123456789") != CHUNK_DIGITS || dot[1 + CHUNK_DIGITS])
        return false;
    *ret_stem = stem;
    *ret_number = (unsigned)strtoul(dot + 1, NULL, 10);
    return true;
}

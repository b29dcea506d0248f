// SPDX-License-Identifier: Apache-2.0
/* archive/member_list.c - stores and looks up the members of a virtual tar file. */
#include "archive/member_list.h"

#include <assert.h>
#include <string.h>

void member_list_init(struct member_list *l, const char *spill_dir)
{
    *l = (struct member_list){.members = spool_in_spill_dir(spill_dir),
                              .names = spool_in_spill_dir(spill_dir)};
}

void member_list_done(struct member_list *l)
{
    spool_done(&l->members);
    spool_done(&l->names);
}

int member_list_add(struct member_list *l, struct member m, uint64_t size, struct dc_err *err)
{
    if (l->count == UINT32_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the volume has too many files: more than four billion");
    m.at = l->end;
    if (spool_append(&l->members, &m, sizeof m, err) != 0)
        return -1;
    l->count++;
    l->end += size;
    return 0;
}

int member_list_finish(struct member_list *l, struct dc_err *err)
{
    return spool_finish(&l->members, err) == 0 ? spool_finish(&l->names, err) : -1;
}

int member_list_find(const struct member_list *l, uint64_t off, uint32_t *ret,
                     struct dc_err *err)
{
    uint32_t first = 0, end = l->count;
    struct member m;

    while (end - first > 1) {
        const uint32_t middle = first + (end - first) / 2;

        if (spool_read(&l->members, (uint64_t)middle * sizeof m, &m, sizeof m, err) != 0)
            return -1;
        if (m.at <= off)
            first = middle;
        else
            end = middle;
    }
    *ret = first;
    return 0;
}

int member_reader_get(struct member_reader *r, uint32_t i, struct member *ret,
                      uint64_t *ret_end, struct dc_err *err)
{
    struct member next = {.at = r->list->end};
    const char *bytes =
        spool_load(&r->list->members, &r->member_window, r->members, sizeof r->members,
                   (uint64_t)i * sizeof *ret, 2 * sizeof *ret, err);

    if (!bytes)
        return -1;
    memcpy(ret, bytes, sizeof *ret);
    if (i + 1 < r->list->count)
        memcpy(&next, bytes + sizeof *ret, sizeof next);
    *ret_end = next.at;
    return 0;
}

const char *member_reader_get_name(struct member_reader *r, uint64_t at, struct dc_err *err)
{
    return spool_load(&r->list->names, &r->name_window, r->names, sizeof r->names, at,
                      MEMBER_NAME_SIZE, err);
}

int member_reader_get_path(struct member_reader *r, uint32_t i, char ret[PATH_MAX],
                           struct dc_err *err)
{
    char *at = ret + PATH_MAX - 1;
    struct member m;
    uint64_t end;

    *at = '\0';
    for (; i > 0; i = m.parent) {
        const char *name = member_reader_get(r, i, &m, &end, err) == 0
                               ? member_reader_get_name(r, m.name, err)
                               : NULL;

        if (!name)
            return -1;
        const size_t len = strlen(name);
        assert(len + 2 <= (size_t)(at - ret)); /* The scan has checked each path's length. */
        at -= len;
        memcpy(at, name, len);
        *--at = '/';
    }
    *--at = '.';
    memmove(ret, at, strlen(at) + 1);
    return 0;
}

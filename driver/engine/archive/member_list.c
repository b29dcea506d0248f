// SPDX-License-Identifier: Apache-2.0
/* archive/member_list.c - stores and looks up the members of a virtual tar file. */
#include "archive/member_list.h"

#include <assert.h>
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "decant/cleanup.h"

/*
 * Precedes a map's extents in `maps`. Positions count in its size, which divides an extent's.
 */
struct map_head {
    uint32_t count, allocation;
};

void member_list_init(struct member_list *l, const char *spill_dir)
{
    *l = (struct member_list){.members = spool_in_spill_dir(spill_dir),
                              .names = spool_in_spill_dir(spill_dir),
                              .maps = spool_in_spill_dir(spill_dir)};
}

void member_list_done(struct member_list *l)
{
    spool_done(&l->members);
    spool_done(&l->names);
    spool_done(&l->maps);
}

uint32_t member_hash_version(const struct stat *st)
{
    const int64_t fields[] = {st->st_size, st->st_mtim.tv_sec, st->st_mtim.tv_nsec,
                              st->st_ctim.tv_sec, st->st_ctim.tv_nsec};
    uint64_t hash = 1;

    for (size_t i = 0; i < DC_LEN(fields); i++) {
        hash = (hash ^ (uint64_t)fields[i]) * UINT64_C(0x9e3779b97f4a7c15);
        hash ^= hash >> 32;
    }
    return (uint32_t)hash;
}

uint64_t member_hash_fingerprint(const struct stat *st, const struct dc_buf *header)
{
    const uint64_t fields[] = {htole64(st->st_ino), htole64((uint64_t)st->st_ctim.tv_sec),
                               htole64((uint64_t)st->st_ctim.tv_nsec)};

    return XXH3_64bits_withSeed(header->data, header->len, XXH3_64bits(fields, sizeof fields)) |
           1;
}

static int store_map(struct member_list *l, const struct sparse_map *map, uint32_t *ret,
                     struct dc_err *err)
{
    const struct map_head head = {(uint32_t)map->count, map->allocation};
    const uint64_t position = spool_length(&l->maps) / sizeof head + 1;

    if (position > UINT32_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the volume's files have more than a billion holes");
    if (spool_append(&l->maps, &head, sizeof head, err) != 0 ||
        (map->count > 0 &&
         spool_append(&l->maps, map->extents, map->count * sizeof *map->extents, err) != 0))
        return -1;
    *ret = (uint32_t)position;
    return 0;
}

int member_list_get_map(const struct member_list *l, const struct member *m,
                        struct sparse_map *ret, struct dc_err *err)
{
    struct map_head head = {0, DC_FILE_DENSE};
    const uint64_t extents_at = (uint64_t)m->map * sizeof head;

    if (m->map > 0 &&
        spool_read(&l->maps, extents_at - sizeof head, &head, sizeof head, err) != 0)
        return -1;
    const size_t len = head.count * sizeof *ret->extents;
    dc_autofree struct sparse_extent *extents = len > 0 ? malloc(len) : NULL;
    if (len > 0 && !extents)
        return dc_fail(err, DC_NO_MEMORY, 0, "a sparse map");
    if (len > 0 && spool_read(&l->maps, extents_at, extents, len, err) != 0)
        return -1;
    *ret = (struct sparse_map){dc_steal(extents), head.count, head.allocation};
    return 0;
}

int member_list_add(struct member_list *l, struct member m, const struct sparse_map *map,
                    uint64_t size, struct dc_err *err)
{
    if (l->count == UINT32_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the volume has too many files: more than four billion");
    m.at = l->end;
    if ((map->allocation != DC_FILE_DENSE && store_map(l, map, &m.map, err) != 0) ||
        spool_append(&l->members, &m, sizeof m, err) != 0)
        return -1;
    l->count++;
    l->end += size;
    return 0;
}

int member_list_finish(struct member_list *l, struct dc_err *err)
{
    if (spool_finish(&l->members, err) != 0 || spool_finish(&l->names, err) != 0)
        return -1;
    return spool_finish(&l->maps, err);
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
                      WALK_NAME_SIZE, err);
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

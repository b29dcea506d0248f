// SPDX-License-Identifier: Apache-2.0
/*
 * archive/member_list.h - the list of a virtual tar file's members, in archive order.
 *
 * It takes 49 bytes and the base name for each member, and the sparse maps, in three spools.
 * Once it is finished, any number of threads may read it.
 */
#pragma once
#include <limits.h>

#include "archive/sparse_map.h"
#include "archive/spool.h"
#include "archive/tree_walk.h"

#define MEMBER_NAME_MASK ((UINT64_C(1) << 44) - 1)

struct member {
    uint64_t at; /* Offset in the archive. */
    uint64_t path_hash;
    /*
     * From member_hash_fingerprint(). It is 0 if the file system could hide a change, or if the
     * archive omits some of the member's attributes, which each backup has to report.
     */
    uint64_t fingerprint;
    uint64_t name : 44; /* Offset of the base name in `names`. */
    uint64_t head : 16; /* Header size in 512-byte blocks. */
    uint64_t is_regular : 1;
    uint64_t attributes : 2; /* The enum file_attributes of this version. */
    /* It was not opened. Its sizes and fingerprint come from a hint, and its map is unknown. */
    uint64_t is_hinted : 1;
    /* Index of the parent directory, which comes earlier. The root is its own parent. */
    uint32_t parent;
    uint32_t link;    /* Index of the hard link's target, or 0. */
    uint32_t version; /* From member_hash_version(). */
    /* Position of the sparse map in `maps`, counted from 1, or 0 for a dense file. */
    uint32_t map;
};

struct member_list {
    struct spool members;
    struct spool names; /* NUL-terminated. */
    struct spool maps;
    uint32_t count;
    uint64_t end; /* The offset in the archive at which the last member ends. */
};

/* `spill_dir` is as for spool_in_spill_dir(). */
void member_list_init(struct member_list *l, const char *spill_dir);
void member_list_done(struct member_list *l);

/* Hashes the size and the times of a file, to detect a change while the list is in use. */
uint32_t member_hash_version(const struct stat *st);
/*
 * Hashes a file's tar header, inode number and ctime. If the result is the same in two backups,
 * so are the member's bytes. Never returns 0.
 */
uint64_t member_hash_fingerprint(const struct stat *st, const struct dc_buf *header);

/* Appends a member that takes `size` bytes of the archive, and sets its `at` and `map`. */
int member_list_add(struct member_list *l, struct member m, const struct sparse_map *map,
                    uint64_t size, struct dc_err *err);
int member_list_finish(struct member_list *l, struct dc_err *err);

/* Reads the sparse map that a member had when it was listed. The caller frees it. */
int member_list_get_map(const struct member_list *l, const struct member *m,
                        struct sparse_map *ret, struct dc_err *err);
/* Finds the member that contains archive offset `off`, or the last one. */
int member_list_find(const struct member_list *l, uint64_t off, uint32_t *ret,
                     struct dc_err *err);

/* One thread's buffers for reading a list. Set `list`, and zero the rest. */
struct member_reader {
    const struct member_list *list;
    struct spool_window member_window, name_window;
    char members[128 * sizeof(struct member)], names[8 * WALK_NAME_SIZE];
};

/* Reads member i, and the offset at which it ends. */
int member_reader_get(struct member_reader *r, uint32_t i, struct member *ret,
                      uint64_t *ret_end, struct dc_err *err);
/* Returns the name at this offset in `names`, valid until the next call, or NULL on failure. */
const char *member_reader_get_name(struct member_reader *r, uint64_t at, struct dc_err *err);
/* Builds the archive path of member i, such as "./sub/file". */
int member_reader_get_path(struct member_reader *r, uint32_t i, char ret[PATH_MAX],
                           struct dc_err *err);

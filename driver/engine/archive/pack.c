// SPDX-License-Identifier: Apache-2.0
/* archive/pack.c - streams a directory tree as a tar archive. */
#include "archive/pack.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "archive/hard_links.h"
#include "archive/tar_header.h"
#include "archive/tree_walk.h"
#include "archive/virtual_entry.h"
#include "base/num.h"
#include "base/system/file_system.h"
#include "decant/cleanup.h"

#define BUFFER (256 * DC_KIB)

struct pack {
    const struct dc_pack_out *out;
    unsigned fs_traits;
    struct pax_writer writer;
    struct hard_links links; /* Positions are offsets in `link_paths`. */
    struct spool link_paths; /* NUL-terminated. */
    struct dc_left_out left;
    char *buffer;
    size_t buffered;
};

static int put_bytes(const struct pack *p, const void *data, size_t len, struct dc_err *err)
{
    if (len == 0 || p->out->put(p->out->arg, data, len))
        return 0;
    return dc_fail(err, DC_CANCELLED, 0, "packing was stopped");
}

static int flush_buffer(struct pack *p, struct dc_err *err)
{
    const size_t len = p->buffered;

    p->buffered = 0;
    return put_bytes(p, p->buffer, len, err);
}

static int write_entry(struct pack *p, const struct tar_entry *e, struct dc_err *err)
{
    for (uint64_t at = 0, n; at < e->size; at += n) {
        if (p->buffered == BUFFER && flush_buffer(p, err) != 0)
            return -1;
        n = DC_MIN(e->size - at, BUFFER - p->buffered);
        if (tar_entry_read(e, at, p->buffer + p->buffered, (size_t)n, err) != 0)
            return -1;
        p->buffered += (size_t)n;
    }
    return tar_entry_check_unchanged(e, err);
}

/* Sets `ret` to the path under which the inode has already been archived, if it has. */
static int find_link_target(struct pack *p, const struct walk_entry *e, char ret[PATH_MAX],
                            struct dc_err *err)
{
    const uint64_t end = spool_length(&p->link_paths);
    uint64_t at;

    if (hard_links_track(&p->links, &e->stat, end, &at, err) != 0)
        return -1;
    if (at == end)
        return spool_append(&p->link_paths, e->path, strlen(e->path) + 1, err);
    return spool_read(&p->link_paths, at, ret, DC_MIN(PATH_MAX, end - at), err);
}

static int pack_entry(void *arg, struct walk_entry *file, struct dc_err *err)
{
    DC_AUTO(tar_entry_close) struct tar_entry e = {.fd = -1};
    struct pack *p = arg;
    char link[PATH_MAX];

    link[0] = '\0';
    if (is_hard_linked(&file->stat) && find_link_target(p, file, link, err) != 0)
        return -1;
    const struct tar_entry_spec spec = {.dir = file->dir,
                                        .name = file->name,
                                        .path = file->path,
                                        .link = link[0] ? link : NULL,
                                        .stat = &file->stat,
                                        .left = &p->left,
                                        .ahead = file->ahead};
    if (tar_entry_open(&spec, &e, err) != 0 ||
        tar_entry_map_and_write_header(&e, &p->writer, p->fs_traits, err) != 0)
        return -1;
    return write_entry(p, &e, err);
}

static int write_tree(struct pack *p, const struct tree *root, const char *spill_dir,
                      struct dc_err *err)
{
    static const char end_marker[DC_TAR_END_BYTES];
    const struct walk_spec walk = {.root = root,
                                   .visit = pack_entry,
                                   .arg = p,
                                   .spill_dir = spill_dir,
                                   .left = &p->left,
                                   .reads_ahead = READ_AHEAD_CONTENTS};

    if (tree_walk(&walk, err) != 0 || flush_buffer(p, err) != 0)
        return -1;
    return put_bytes(p, end_marker, sizeof end_marker, err);
}

int dc_pack_write(const char *directory, const char *spill_dir, const struct dc_pack_out *out,
                  char ret_left_out[DC_LEFT_OUT_SIZE], struct dc_err *err)
{
    dc_autofree char *buffer = malloc(BUFFER);
    struct tree root;

    if (!buffer)
        return dc_fail(err, DC_NO_MEMORY, 0, "set up the tar writer");
    if (tree_open(directory, &root, err) != 0)
        return tree_convert_to_source_error(err);
    struct pack p = {.out = out,
                     .fs_traits = dc_fs_get_traits(root.root),
                     .links.inodes = spool_in_spill_dir(spill_dir),
                     .link_paths = spool_in_spill_dir(spill_dir),
                     .buffer = buffer};
    const int rc = write_tree(&p, &root, spill_dir, err);
    pax_writer_done(&p.writer);
    hard_links_done(&p.links);
    spool_done(&p.link_paths);
    tree_close(&root);
    dc_left_out_text(&p.left, ret_left_out);
    return rc;
}

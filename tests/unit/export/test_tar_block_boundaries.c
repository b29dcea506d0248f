// SPDX-License-Identifier: Apache-2.0
/* unit/export/test_tar_block_boundaries.c - the blocks of a tree where there may be few of them; tests/cli/push-files has the usual case. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/num.h"
#include "export/compression.h"
#include "export/disk.h"
#include "export/tar_block_boundaries.h"
#include "lib/test.h"

enum { FILES = 12 };

static bool never(void *arg, struct dc_err *err)
{
    (void)arg, (void)err;
    return false;
}

static void check_pieces(const struct dc_tree_cuts *c, uint64_t size)
{
    const uint64_t pieces = c->blocks * c->block_pieces;

    assert_int_equal(dc_tree_cuts_start(c, 0), 0);
    assert_int_equal(dc_tree_cuts_start(c, pieces), size);
    for (uint64_t i = 0; i < pieces; i++)
        assert_in_range(dc_tree_cuts_start(c, i + 1) - dc_tree_cuts_start(c, i), 1,
                        DC_PACKING_PIECE);
}

TEST(blocks_grow_to_fit)
{
    static char content[700000];
    const struct dc_export_cancel_hook watch = {.stopped = never};
    char dir[] = "/tmp/decant-cuts.XXXXXX", path[64];
    struct dc_export_disk tree;
    struct dc_err err = {0};

    assert_non_null(mkdtemp(dir));
    for (int i = 0; i < FILES; i++) {
        const size_t len = i % 3 == 0 ? 1 : sizeof content;

        (void)snprintf(path, sizeof path, "%s/%d", dir, i);
        const int fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
        assert_int_equal(write(fd, content, len), len);
        (void)close(fd);
    }
    assert_int_equal(dc_export_disk_open(dir, NULL, &watch, &tree, &err), 0);
    for (size_t max = 64; max >= 4; max /= 2) {
        struct dc_tree_cuts c;

        assert_int_equal(tree.tree->ops->cut(tree.tree, max, &c, &err), 0);
        assert_in_range(c.blocks, 1, max);
        assert_true(max > 16 ? c.block_pieces == 1 : c.block_pieces > 1);
        check_pieces(&c, tree.size);
        assert_true(dc_tree_cuts_are_valid(&c, tree.size));
        dc_tree_cuts_done(&c);
    }
    dc_export_disk_close(&tree);
    for (int i = 0; i < FILES; i++) {
        (void)snprintf(path, sizeof path, "%s/%d", dir, i);
        assert_int_equal(unlink(path), 0);
    }
    assert_int_equal(rmdir(dir), 0);
}

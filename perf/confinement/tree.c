// SPDX-License-Identifier: Apache-2.0
/*
 * perf/confinement/tree.c - read a directory as a tar file and throw it away: tree_bench
 * auto|off pack|read DIRECTORY. pack is what a clone does, and read what an export does. Prints
 * the seconds.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "sandbox/sandbox.h"

static bool is_stopped(void *arg, struct dc_err *err)
{
    (void)arg, (void)err;
    return false;
}

static bool drop_bytes(void *arg, const void *data, size_t len)
{
    (void)arg, (void)data, (void)len;
    return true;
}

static int read_all(struct dc_tree_reader *r, bool packs, struct dc_err *err)
{
    static char piece[DC_MIB];
    const struct dc_export_cancel_hook watch = {.stopped = is_stopped};
    char left_out[DC_LEFT_OUT_SIZE];
    uint64_t size;

    if (packs)
        return r->ops->pack(r, &watch, &(struct dc_pack_out){drop_bytes, NULL}, left_out, err);
    if (r->ops->list(r, &watch, &size, left_out, err) != 0)
        return -1;
    for (uint64_t off = 0; off < size; off += sizeof piece) {
        if (r->ops->read(r, off, piece, DC_MIN(size - off, sizeof piece), err) != 0)
            return -1;
    }
    return 0;
}

int main(int argc, char **argv)
{
    dc_sandboxed_main(argc, argv, NULL);
    if (argc != 4) {
        (void)fputs("usage: tree_bench auto|off pack|read DIRECTORY\n", stderr);
        return 2;
    }
    const struct dc_sandbox_options options = {
        .mode = strcmp(argv[1], "off") == 0 ? DC_SANDBOXING_OFF : DC_SANDBOXING_AUTO};
    const struct dc_tree_opener opener = dc_sandbox_get_tree_opener(&options);
    const uint64_t begun = dc_clock_ns();
    DC_AUTO(dc_tree_reader_close_at) struct dc_tree_reader *reader = NULL;
    struct dc_err err = {0};

    if (dc_tree_reader_open(&opener, argv[3], &reader, &err) != 0 ||
        read_all(reader, strcmp(argv[2], "pack") == 0, &err) != 0) {
        (void)fprintf(stderr, "%s\n", err.msg);
        return EXIT_FAILURE;
    }
    (void)printf("%.3f\n", (double)(dc_clock_ns() - begun) / DC_NS_PER_S);
    return 0;
}

// SPDX-License-Identifier: Apache-2.0
/*
 * unit/archive/test_archive_sparse.c - sparse files with many extents, whose maps must fit into
 * memory. The formats are the old GNU one and pax 1.0, from "Storing Sparse Files" in the GNU
 * tar 1.34 manual. The extents are empty and not adjacent, so there is a map but no data.
 */
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive_fixture.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/test.h"

enum { PIECES_MOST = 400000 };

/* Writes the offset and length of an extent. */
static void put_piece(char *to, unsigned n)
{
    (void)snprintf(to, 12, "%011o", 2 * n);
    (void)snprintf(to + 12, 12, "%011o", 0);
}

/* The header has four extents. A flag announces each further block of 21. */
static void add_old_gnu(struct t_tar *t, unsigned pieces)
{
    unsigned sum = 0, n = 0;

    t_tar_add(t, &(struct t_tar_entry){.name = "s", .type = 'S'});
    char *head = t->data + t->len - T_TAR_BLOCK;
    memcpy(head + 257, "ustar  ", 8);
    memset(head + 386, 0, 97);
    while (n < 4) {
        put_piece(head + 386 + (size_t)24 * n, n);
        n++;
    }
    head[482] = 1;
    (void)snprintf(head + 483, 12, "%011o", 2 * pieces);
    memset(head + 148, ' ', 8);
    for (unsigned i = 0; i < T_TAR_BLOCK; i++)
        sum += (unsigned char)head[i];
    (void)snprintf(head + 148, 8, "%06o", sum);
    while (n < pieces) {
        char block[T_TAR_BLOCK] = {0};

        for (unsigned i = 0; i < 21 && n < pieces; i++)
            put_piece(block + (size_t)24 * i, n++);
        block[504] = n < pieces;
        t_tar_bytes(t, block, sizeof block);
    }
}

/* The map precedes the data, with two lines per extent. */
static void add_pax(struct t_tar *t, unsigned pieces)
{
    const size_t room = (size_t)16 * pieces + T_TAR_BLOCK + 16;
    dc_autofree char *list = malloc(room), *header = NULL;

    assert_non_null(list);
    size_t at = (size_t)snprintf(list, room, "%u\n", pieces);
    for (unsigned n = 0; n < pieces; n++)
        at += (size_t)snprintf(list + at, room - at, "%u\n0\n", 2 * n);
    while (at % T_TAR_BLOCK != 0)
        list[at++] = ' ';
    list[at] = '\0';
    assert_true(asprintf(&header,
                         "22 GNU.sparse.major=1\n22 GNU.sparse.minor=0\n"
                         "31 GNU.sparse.realsize=%07u\n",
                         2 * pieces) > 0);
    t_tar_add(t, &(struct t_tar_entry){.name = "x", .type = 'x', .text = header});
    t_tar_add(t, &(struct t_tar_entry){.name = "s", .text = list});
}

/* Returns this process's peak memory use since its last reset. See proc(5). */
static size_t peak_kib(void)
{
    char line[128];
    size_t kib = 0;
    FILE *f = fopen("/proc/self/status", "re");

    assert_non_null(f);
    while (kib == 0 && fgets(line, sizeof line, f)) {
        if (strncmp(line, "VmHWM:", 6) == 0)
            kib = strtoul(line + 6, NULL, 10);
    }
    assert_int_equal(fclose(f), 0);
    return kib;
}

static void forget_peak(void)
{
    FILE *f = fopen("/proc/self/clear_refs", "we");

    assert_non_null(f);
    assert_true(fputs("5", f) >= 0);
    assert_int_equal(fclose(f), 0);
}

TEST(sparse_maps_are_limited_in_size_and_memory)
{
    enum { MOST_KIB = 44 * 1024 };
    static const struct {
        void (*add)(struct t_tar *t, unsigned pieces);
        unsigned pieces;
        enum dc_err_kind want;
    } rows[] = {
        /* These are measured first, because later rows reuse the memory that they free. */
        {add_old_gnu, 1400000, DC_UNSUPPORTED},
        {add_pax, 1400000, DC_UNSUPPORTED},
        {add_old_gnu, PIECES_MOST + 1, DC_UNSUPPORTED},
        {add_pax, PIECES_MOST + 1, DC_UNSUPPORTED},
        {add_old_gnu, PIECES_MOST, DC_OK},
        {add_pax, PIECES_MOST, DC_OK},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct archive_run r;
        struct t_tar t = {0};

        archive_run_init(&r);
        rows[i].add(&t, rows[i].pieces);
        t_tar_end(&t);
        forget_peak();
        size_t before = peak_kib();
        archive_run(&r, t.data, t.len);
        size_t more = peak_kib() - before;
        print_message("%u pieces: %zu KiB%s%s\n", rows[i].pieces, more,
                      r.err.msg[0] ? ", " : "", r.err.msg);
        assert_int_equal(r.err.kind, rows[i].want);
        assert_true(rows[i].want == DC_OK || strstr(r.err.msg, "400000 data ranges"));
        if (mallinfo2().uordblks > 0) /* not under a sanitizer */
            assert_in_range(more, 0, MOST_KIB);
        free(t.data);
        archive_run_done(&r);
    }
}

// SPDX-License-Identifier: Apache-2.0
/* Chains of backups of a disk that changes at random, with one thread and with many. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <zstd.h>

#include "base/num.h"
#include "lib/test.h"
#include "push/incremental/changed_blocks.h"

#define PIECE DC_PACKING_PIECE
enum { PIECES = 21, DAYS = 4, PART_BYTES = 3000, PARTS_MAX = 100 };
#define DISK_BYTES ((PIECES - 1) * PIECE + 1000)

struct chain {
    char path[40];
    int fd;
    char *disk;
    unsigned seed, threads;
    const struct dc_age_identity *id;
    struct dc_chain_index index;
    char objects[DAYS][PARTS_MAX * PART_BYTES];
};

static _Atomic unsigned compressions;

static int count_and_pack(const void *from, size_t len, void *to, size_t *ret,
                          struct dc_err *err)
{
    compressions++;
    return dc_packing_zstd.pack(from, len, to, ret, err);
}

static bool never_stops(void *arg, struct dc_err *err)
{
    (void)arg, (void)err;
    return false;
}

static const struct dc_export_cancel_hook watch = {.stopped = never_stops};

/* Gives a piece new data, written zeros or a hole. */
static void change_piece(struct chain *c, size_t piece)
{
    const size_t at = piece * PIECE, len = DC_MIN(PIECE, DISK_BYTES - at);
    const int kind = rand_r(&c->seed) % 4;

    memset(c->disk + at, 0, len);
    for (size_t i = 0; kind >= 2 && i < 1000; i++)
        c->disk[at + len - 1 - i] = (char)rand_r(&c->seed);
    assert_int_equal(pwrite(c->fd, c->disk + at, len, (off_t)at), len);
    if (kind == 0) /* Without support for holes, the zeros remain. */
        (void)fallocate(c->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)at,
                        (off_t)len);
}

/* Checks that a part, which was read from `position` on, can be read again. */
static void check_rereading(struct dc_part_rereader *r, struct dc_file_position position,
                            const char *part, size_t len)
{
    struct dc_err err = {0};
    char again[PART_BYTES];
    size_t got;

    assert_int_equal(dc_part_rereader_begin(r, &(struct dc_part){.position = position}, &err),
                     0);
    for (size_t at = 0; at < len; at += got)
        assert_int_equal(dc_part_rereader_next(r, again + at, len - at, &got, &err), 0);
    assert_memory_equal(again, part, len);
}

/* Returns how many pieces were compressed, unless the parts are also read again. */
static unsigned back_up(struct chain *c, bool rereads)
{
    const struct dc_packing counting = {.pack = count_and_pack};
    char *object = c->objects[c->index.n_objects];
    DC_AUTO(dc_table_recorder_done) struct dc_table_recorder table = {0};
    struct dc_changed_blocks changes;
    struct dc_disk_file file;
    struct dc_err err = {0};
    size_t got = 1, len = 0;

    assert_int_equal(
        dc_disk_file_open(c->path, NULL, DC_EXPORT_ZSTD, DC_PUSH_DISK, &watch, &file, &err), 0);
    file.disk.packed[DC_EXPORT_ZSTD].packing = &counting;
    assert_int_equal(dc_disk_file_start_compressors(&file, c->threads, &err), 0);
    assert_int_equal(dc_chain_add_object(&c->index, "disk.zst", 0, &err), 0);
    assert_int_equal(
        dc_table_recorder_init(&table, &file.disk.disk, DC_BACKUP_RAW_DISK, false, NULL, &err),
        0);
    assert_int_equal(
        dc_changed_blocks_init(&changes, &file, &c->index, &table, c->id, &watch, &err), 0);
    const struct dc_part_file stream = dc_changed_blocks_get_stream(&changes);
    struct dc_part_rereader rereader = {.file = &file,
                                        .only = changes.stored.words ? &changes.stored : NULL};
    compressions = 0;
    while (got > 0) {
        const struct dc_file_position position = stream.get_position(stream.arg);
        const size_t start = len, end = len + PART_BYTES;

        assert_true(end <= sizeof c->objects[0]);
        for (; len < end && got > 0; len += got)
            assert_int_equal(
                stream.read(stream.arg, &watch, object + len, end - len, &got, &err), 0);
        if (rereads)
            check_rereading(&rereader, position, object + start, len - start);
    }
    assert_int_equal(c->index.objects[c->index.n_objects - 1].size, len);
    assert_int_equal(dc_changed_blocks_progress(&changes), DISK_BYTES);
    dc_part_rereader_done(&rereader);
    dc_changed_blocks_done(&changes);
    dc_disk_file_close(&file);
    return compressions;
}

static void check_restore(const struct chain *c)
{
    char *restored = malloc(DISK_BYTES), sum[DC_SHA256_HEX], recorded[DC_SHA256_HEX];
    struct dc_err err = {0};
    size_t at = 0;

    for (size_t i = 0; i < c->index.n_blocks; i++) {
        const struct dc_chain_block *b = &c->index.blocks[i];
        const char *stored = c->objects[b->object] + b->off;
        const size_t len = ZSTD_decompress(restored + at, DISK_BYTES - at, stored, b->len);

        assert_false(ZSTD_isError(len));
        at += len;
        assert_int_equal(dc_sha256_hex(stored, b->len, sum, &err), 0);
        dc_sha256_to_hex(b->sha256, recorded);
        assert_int_equal(strcmp(sum, recorded) == 0, c->id == NULL);
    }
    assert_int_equal(at, DISK_BYTES);
    assert_int_equal(memcmp(restored, c->disk, DISK_BYTES), 0);
    free(restored);
}

/* From the second backup on, blocks have `block_pieces`. 0 selects version 2. */
static void run_chain(unsigned seed, unsigned threads, const struct dc_age_identity *id,
                      unsigned block_pieces)
{
    struct chain *c = calloc(1, sizeof *c);

    (void)snprintf(c->path, sizeof c->path, "/tmp/decant-blocks-XXXXXX");
    c->fd = mkstemp(c->path);
    c->disk = malloc(DISK_BYTES);
    c->seed = seed;
    c->threads = threads;
    c->id = id;
    for (size_t piece = 0; piece < PIECES; piece++)
        change_piece(c, piece);
    for (unsigned day = 0; day + 1 < DAYS; day++) {
        for (unsigned i = 0; i < 4; i++)
            change_piece(c, (size_t)rand_r(&c->seed) % PIECES);
        (void)back_up(c, true);
        check_restore(c);
        c->index.block_bytes = block_pieces * PIECE;
        c->index.has_content_key &= block_pieces > 0;
    }
    /* Nothing has changed, so only the first block needs to be compressed. */
    const unsigned compressed = back_up(c, false);
    assert_true(compressed <= DC_MAX(block_pieces, 1u) || (block_pieces == 0 && !id));
    assert_int_equal(c->index.objects[DAYS - 1].size, c->index.blocks[0].len);
    check_restore(c);
    dc_chain_index_done(&c->index);
    (void)close(c->fd);
    (void)unlink(c->path);
    free(c->disk);
    free(c);
}

TEST(each_backup_restores_the_disk_and_compresses_only_changes)
{
    static const struct dc_age_identity id = {.secret = {9}};
    static const unsigned block_pieces[] = {1, 4, 0};
    unsigned seed = 0;

    for (size_t i = 0; i < DC_LEN(block_pieces); i++) {
        for (unsigned threads = 1; threads <= 16; threads += 15) {
            run_chain(++seed, threads, NULL, block_pieces[i]);
            run_chain(++seed, threads, &id, block_pieces[i]);
        }
    }
}

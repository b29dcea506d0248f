// SPDX-License-Identifier: Apache-2.0
/* With changed block tracking, a backup of a device reads the changes and a thirtieth. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "age/age.h"
#include "export/volume_call.h"
#include "lib/dir_fixture.h"
#include "lib/stored_chain.h"
#include "lib/test.h"
#include "lib/tool.h"

#define PIECE DC_PACKING_PIECE
/* The disk has data, then zeros, and data again in its short last piece. */
enum { PIECES = 120, DATA_PIECES = 60, SIZE = (PIECES - 1) * PIECE + 4096 };

static char directory[FIXTURE_DIR], disk[SIZE];
static uint8_t bitmap[PIECES / 8];
static _Atomic uint64_t bytes_read;

/* A device in a reader pod, which needs no privileges. */
static int serve_device(struct dc_volume_channel *c, const struct dc_volume_call *call, void *to,
                        struct dc_volume_reply *ret, struct dc_err *err)
{
    (void)c, (void)err;
    *ret = (struct dc_volume_reply){0};
    if (call->operation == DC_VOLUME_DESCRIBE) {
        *(struct dc_volume_info *)to = (struct dc_volume_info){.size = SIZE, .content.known = true};
    } else if (call->operation != DC_VOLUME_CHECK) {
        ret->len = DC_MIN(call->cap, SIZE - call->off);
        memcpy(to, disk + call->off, ret->len);
        bytes_read += ret->len;
    }
    return 0;
}

static struct dc_volume_channel device = {serve_device};

/* Snapshot n + 1 is stored as backup n. */
static struct dc_push_spec make_spec(unsigned number)
{
    return (struct dc_push_spec){.path = "the volume",
                                 .remote = &device,
                                 .format = DC_EXPORT_ZSTD,
                                 .capture = {.time = 1, .source = 1, .snapshot = number + 1},
                                 .changes = {.base_snapshot = number,
                                             .capacity = SIZE,
                                             .unit_bytes = PIECE,
                                             .bitmap = bitmap,
                                             .len = sizeof bitmap}};
}

static struct dc_read_summary back_up(unsigned number, struct dc_push_spec spec)
{
    bytes_read = 0;
    const struct dc_read_summary s = t_push_chain(number, number > 0, spec).read;

    t_check_chain(number, disk, SIZE);
    memset(bitmap, 0, sizeof bitmap);
    return s;
}

static void write_piece(size_t piece, bool is_reported)
{
    assert_int_equal(dc_age_random(disk + piece * PIECE + 100, 1000, &(struct dc_err){0}), 0);
    bitmap[piece / 8] |= (uint8_t)(is_reported << piece % 8);
}

static void start_chain(void)
{
    assert_int_equal(t_run("rm -rf backups"), 0);
    memset(disk, 0, sizeof disk);
    for (size_t piece = 0; piece < DATA_PIECES; piece++)
        write_piece(piece, true);
    write_piece(PIECES - 1, true);
    assert_string_equal(back_up(0, make_spec(0)).full_read_reason, "");
}

TEST(only_the_changes_and_a_sample_are_read)
{
    /* In the data, at its ends, in the zeros, and next to an earlier write there. */
    static const size_t pieces[] = {17, 0, DATA_PIECES - 1, 90, 91, DATA_PIECES, PIECES - 1};

    start_chain();
    for (unsigned i = 0; i < DC_LEN(pieces); i++) {
        write_piece(pieces[i], true);
        const struct dc_read_summary s = back_up(i + 1, make_spec(i + 1));

        assert_string_equal(s.full_read_reason, "");
        assert_in_range(bytes_read, PIECE, SIZE / 6);
        /* The first block is read twice. */
        assert_in_range(s.bytes_skipped + bytes_read, SIZE, SIZE + 2 * PIECE);
    }
    memset(disk + 17 * PIECE, 0, PIECE);
    bitmap[17 / 8] = 1 << 17 % 8;
    assert_true(back_up(DC_LEN(pieces) + 1, make_spec(DC_LEN(pieces) + 1)).bytes_skipped > 0);
}

TEST(a_unit_may_span_several_pieces)
{
    struct dc_push_spec spec = make_spec(1);

    start_chain();
    write_piece(23, false);
    bitmap[0] = 1 << 5;
    spec.changes.unit_bytes = 4 * PIECE;
    assert_false(back_up(1, spec).found_hidden_change);
    assert_in_range(bytes_read, 4 * PIECE, SIZE / 5);
}

TEST(a_change_that_the_driver_omits_is_found_within_thirty_backups)
{
    static const size_t pieces[] = {17, 90};

    for (size_t i = 0; i < DC_LEN(pieces); i++) {
        unsigned number = 1;

        start_chain();
        write_piece(pieces[i], false);
        for (; !t_push_chain(number, true, make_spec(number)).read.found_hidden_change; number++)
            assert_true(number < DC_CAPTURE_TURNS);
        t_check_chain(number, disk, SIZE);
    }
}

static void check_full_read(struct dc_push_spec spec, const char *reason)
{
    const struct dc_read_summary s = back_up(1, spec);

    assert_true(bytes_read >= SIZE);
    assert_false(s.found_hidden_change);
    if (!strstr(s.full_read_reason, reason))
        fail_msg("\"%s\" lacks \"%s\"", s.full_read_reason, reason);
    assert_int_equal(t_run("rm -r backups/1"), 0);
}

TEST(everything_is_read_on_any_doubt)
{
    const struct dc_push_spec good = make_spec(1);
    struct dc_push_spec spec;

    start_chain();
    write_piece(17, false);
    spec = good, spec.changes.base_snapshot = 7, check_full_read(spec, "another snapshot");
    spec = good, spec.capture.source = 2, check_full_read(spec, "another source");
    spec = good, spec.changes.capacity += 512, check_full_read(spec, "device's size");
    spec = good, spec.changes.len--, check_full_read(spec, "device's size");
    spec = good, spec.changes.unit_bytes = 4096, check_full_read(spec, "device's size");
    spec = good, spec.changes.unit_bytes = 0, check_full_read(spec, "device's size");
    spec = good, spec.changes = (struct dc_changed_units){0}, check_full_read(spec, "");
}

static int make_directory(void **state)
{
    (void)state;
    fixture_dir(directory);
    return chdir(directory);
}

static int remove_directory(void **state)
{
    (void)state;
    fixture_remove(directory);
    return 0;
}

int main(void)
{
    return t_run_tests(make_directory, remove_directory);
}

// SPDX-License-Identifier: Apache-2.0
/*
 * Parts of an encrypted file are first only measured, and then encrypted again for each
 * attempt.
 */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "lib/test.h"
#include "lib/tool.h"
#include "push/encrypted_stream.h"

#define DISK_BYTES (2 * DC_PACKING_PIECE + 1000)
#define PARTS_MAX  32

struct fixture {
    char path[32];
    struct dc_disk_file disk;
    struct dc_encrypted_stream sealed;
    struct dc_part *parts[PARTS_MAX];
    unsigned n_parts;
    size_t part_bytes;
    char file[2 * DISK_BYTES]; /* as it was measured */
};

static bool never_stops(void *arg, struct dc_err *err)
{
    (void)arg;
    (void)err;
    return false;
}

/*
 * Measures the parts as the part reader does. If part_bytes is 0, the first part ends with a
 * chunk.
 */
static struct fixture *measure(size_t part_bytes)
{
    const struct dc_export_cancel_hook watch = {.stopped = never_stops};
    struct fixture *f = calloc(1, sizeof *f);
    struct dc_age_identity id = {.secret = {9}, .name = "age1aaaaaaaa"};
    struct dc_err err = {0};
    size_t got = 1, len = 0;

    (void)snprintf(f->path, sizeof f->path, "/tmp/decant-sealed-XXXXXX");
    assert_int_equal(close(mkstemp(f->path)), 0);
    for (size_t i = 0; i < DISK_BYTES; i += 1000)
        assert_int_equal(dc_age_random(f->file + i, 1000, &err), 0);
    t_write_file(f->path, f->file, DISK_BYTES);
    assert_int_equal(dc_age_x25519(id.secret, NULL, id.recipient, &err), 0);
    assert_int_equal(
        dc_disk_file_open(f->path, NULL, DC_EXPORT_ZSTD, DC_PUSH_DISK, &watch, &f->disk, &err),
        0);
    assert_int_equal(dc_disk_file_start_compressors(&f->disk, 3, &err), 0);
    assert_int_equal(dc_encrypted_stream_init(&f->sealed, &id, &err), 0);
    f->part_bytes = part_bytes ? part_bytes : f->sealed.payload.start + DC_AGE_ENCRYPTED_CHUNK;
    const struct dc_part_file plain = {
        .read = dc_disk_file_read, .arg = &f->disk, .get_position = dc_disk_file_position};
    const struct dc_part_file file =
        dc_encrypted_stream_wrap(&f->sealed, &plain, f->part_bytes);
    while (got > 0) {
        struct dc_part *p = f->parts[f->n_parts++] = calloc(1, sizeof *p + file.metadata_bytes);

        p->position = file.get_position(file.arg);
        file.begin_metadata(file.arg, p->data);
        for (; p->len < f->part_bytes && got > 0; p->len += got, len += got)
            assert_int_equal(
                file.read(file.arg, &watch, f->file + len, f->part_bytes - p->len, &got, &err),
                0);
    }
    return f;
}

static void finish(struct fixture *f)
{
    for (unsigned i = 0; i < f->n_parts; i++)
        free(f->parts[i]);
    dc_encrypted_stream_done(&f->sealed);
    dc_disk_file_close(&f->disk);
    (void)unlink(f->path);
    free(f);
}

/*
 * Reads the parts again in reverse, and checks that any output equals the measured data.
 * Returns the number of failed parts.
 */
static unsigned read_again(struct fixture *f)
{
    DC_AUTO(dc_part_rereader_done) struct dc_part_rereader plain = {.file = &f->disk};
    DC_AUTO(dc_part_reencryptor_done)
    struct dc_part_reencryptor r = {.file = &f->sealed, .plain = &plain};
    unsigned failed = 0;
    char bytes[5000];

    for (unsigned i = f->n_parts; i-- > 0;) {
        const struct dc_part *p = f->parts[i];
        struct dc_err err = {0};
        size_t got;

        for (size_t at = 0;
             at < p->len &&
             dc_part_reencryptor_read(&r, p, at, bytes, DC_MIN(sizeof bytes, p->len - at), &got,
                                      &err) == 0;
             at += got)
            assert_true(got > 0 && memcmp(bytes, f->file + i * f->part_bytes + at, got) == 0);
        assert_true(err.kind == DC_OK || err.kind == DC_CHANGED);
        failed += err.kind == DC_CHANGED;
    }
    return failed;
}

TEST(no_other_bytes_leave_under_the_same_nonce)
{
    static const size_t sizes[] = {0, 100000, 4 * DC_AGE_ENCRYPTED_CHUNK, 2 * DISK_BYTES};

    for (size_t i = 0; i < DC_LEN(sizes); i++) {
        struct fixture *f = measure(sizes[i]);
        dc_autoclose int fd = open(f->path, O_WRONLY | O_CLOEXEC);

        assert_int_equal(read_again(f), 0);
        assert_int_equal(pwrite(fd, "written meanwhile", 17, DC_PACKING_PIECE + 70000), 17);
        assert_true(read_again(f) > 0);
        finish(f);
    }
}

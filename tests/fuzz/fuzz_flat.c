// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_flat.c - VDI and VHD images. The input is a list of changes to a valid image. Two
 * ways of reading must give the same bytes, or both refuse the image. An image that can be read
 * by range must also be readable as a stream, unless the stream reader reports it as
 * unsupported. The first byte selects the way of reading, and the second the image. Each change
 * has three bytes: a 16-bit little-endian offset and the new value.
 */
#include "base/num.h"
#include "fuzz/fuzz_images.h"
#include "lib/flat_make.h"

enum { CHANGE = 3, CHANGES_MAX = 64 };

/* Bit 0: a VHD, 1: blocks in another order, 2: an odd size, 3: by geometry, 4: checksums stay wrong. */
static void image_make(unsigned choice, const uint8_t *changes, size_t n, struct t_flat *f)
{
    const struct t_flat_ways layout = {.format = choice & 1 ? T_VHD : T_VDI,
                                       .blocks = choice & 1 ? "a.bc" : "a.0bc",
                                       .backwards = choice & 2,
                                       .less = choice & 4 ? 1536 : 0,
                                       .by_geometry = choice & 8};

    t_flat_new(f, &layout);
    for (size_t i = 0; i < n; i++)
        f->file[dc_le16(changes + CHANGE * i) % f->len] = changes[CHANGE * i + 2];
    if (!(choice & 16))
        t_flat_sign(f);
}

static void all_read(const struct t_flat *f, const struct t_image_ways *choice)
{
    const struct t_image_ways plain = {.threads = 1, .block = choice->block};
    struct t_image_result one = {0}, two = {0}, three = {0};
    struct dc_err err = {0}, err2 = {0}, err3 = {0};
    struct t_image_ways options = *choice;

    int rc = t_image_read(f->file, f->len, &plain, &one, &err);
    int rc2 = t_image_read(f->file, f->len, &options, &two, &err2);
    assert(rc == rc2 || (rc == 0 && options.whole && err2.kind == DC_UNSUPPORTED));
    if (rc == 0 && rc2 == 0)
        assert(one.len == two.len && memcmp(one.bytes, two.bytes, one.len) == 0);
    options.stream = true;
    int rc3 = t_image_read(f->file, f->len, &options, &three, &err3);
    assert(rc != 0 || rc3 == 0 || err3.kind == DC_UNSUPPORTED);
    if (rc == 0 && rc3 == 0)
        assert(one.len == three.len && memcmp(one.bytes, three.bytes, one.len) == 0);
    free(one.bytes);
    free(two.bytes);
    free(three.bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    unsigned how = fuzz_choice(&data, &size), image = fuzz_choice(&data, &size);
    struct t_image_ways options;
    struct dc_image_head h;
    struct dc_err err = {0};
    struct t_flat f;

    ways_choose(how, &options);
    image_make(image, data, DC_MIN(size / CHANGE, (size_t)CHANGES_MAX), &f);
    if (t_image_head(f.file, f.len, UINT64_MAX, &h, &err) == 0 && h.virtual_bytes <= VOLUME_MAX)
        all_read(&f, &options);
    t_flat_free(&f);
    return 0;
}

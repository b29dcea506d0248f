// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_vhdx.c - VHDX images. These have at least 5 MiB, so the input is a list of changes
 * to the tables of a valid image, whose checksums are then corrected. Two ways of reading must
 * give the same bytes, or both refuse the image. The first byte selects the way of reading.
 * Each change has four bytes: the table, a 16-bit little-endian offset and the new value.
 */
#include "base/num.h"
#include "fuzz/fuzz.h"
#include "lib/image_read.h"
#include "lib/vhdx_make.h"

#define VOLUME_MAX (8 * DC_MIB)
enum { CHANGE = 4, CHANGES_MAX = 64, LESS = (1 << 20) - 4096 };

static void ways_choose(unsigned choice, struct t_image_ways *ret)
{
    *ret = (struct t_image_ways){
        .fragment = choice & 1 ? 99999 : 0,
        .wait_every = choice & 2 ? 3 : 0,
        .keep = choice & 4,
        .keeps = choice & 4 ? 2 : 0,
        .block = choice & 8 ? 4096 : 512,
        .whole = (choice & 32) && !(choice & 16),
        .cap = 1 << 20,
    };
}

/* Returns the offset of a table. */
static uint64_t place_of(const struct t_vhdx *v, uint8_t table, uint16_t at)
{
    const uint64_t places[] = {
        T_VHDX_HEADER_1, T_VHDX_HEADER_2,       T_VHDX_REGIONS, T_VHDX_REGIONS + 0x10000,
        v->metadata,     v->metadata + 0x10000, v->bat};

    return places[table % DC_LEN(places)] + at % 4096;
}

static void both_read(const struct t_vhdx *v, unsigned choice)
{
    struct t_image_result one = {0}, two = {0};
    struct dc_err err = {0}, err2 = {0};
    const struct t_image_ways plain = {.cap = 1 << 20};
    struct dc_image_head h;
    struct t_image_ways options;

    if (t_image_head(v->file, v->len, v->len, &h, &err) != 0 || h.virtual_bytes > VOLUME_MAX)
        return;
    ways_choose(choice, &options);
    int rc = t_image_read(v->file, v->len, &plain, &one, &err);
    int rc2 = t_image_read(v->file, v->len, &options, &two, &err2);
    assert(rc == rc2 || (rc == 0 && options.whole && err2.kind == DC_UNSUPPORTED));
    if (rc == 0 && rc2 == 0)
        assert(one.len == two.len && memcmp(one.bytes, two.bytes, one.len) == 0);
    free(one.bytes);
    free(two.bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct t_vhdx v; /* built once; only the changed bytes are restored */
    unsigned choice = fuzz_choice(&data, &size);
    size_t n = DC_MIN(size / CHANGE, (size_t)CHANGES_MAX);
    uint8_t before[CHANGES_MAX];

    if (!v.file)
        t_vhdx_new(&v, &(struct t_vhdx_ways){.blocks = "ab", .less = LESS});
    for (size_t i = 0; i < n; i++) {
        const uint8_t *c = data + CHANGE * i;
        uint64_t at = place_of(&v, c[0], dc_le16(c + 1));

        before[i] = v.file[at];
        v.file[at] = c[3];
    }
    t_vhdx_sign(&v);
    both_read(&v, choice);
    while (n-- > 0) {
        const uint8_t *c = data + CHANGE * n;

        v.file[place_of(&v, c[0], dc_le16(c + 1))] = before[n];
    }
    return 0;
}

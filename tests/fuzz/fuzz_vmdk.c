// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_vmdk.c - VMDK images. The default way of reading and the one that the first byte
 * selects must give the same bytes, or both refuse the image. A stream ignores the tables, so
 * it may differ if the data contradicts them.
 */
#include "base/num.h"
#include "fuzz/fuzz_images.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    unsigned choice = fuzz_choice(&data, &size);
    struct t_image_result one = {0}, two = {0};
    struct dc_err err = {0}, err2 = {0};
    struct dc_image_head h;
    struct t_image_ways options;

    if (t_image_head(data, size, UINT64_MAX, &h, &err) != 0 || h.virtual_bytes > VOLUME_MAX)
        return 0;
    ways_choose(choice, &options);
    const struct t_image_ways plain = {.threads = 1, .block = options.block};
    int rc = t_image_read(data, size, &plain, &one, &err);
    int rc2 = t_image_read(data, size, &options, &two, &err2);
    assert(rc == rc2 || (rc == 0 && options.whole && err2.kind == DC_UNSUPPORTED));
    if (rc == 0 && rc2 == 0)
        assert(one.len == two.len && memcmp(one.bytes, two.bytes, one.len) == 0);
    free(one.bytes);
    free(two.bytes);
    options.stream = true;
    err2 = (struct dc_err){0};
    if (t_image_read(data, size, &options, &two, &err2) == 0)
        free(two.bytes);
    return 0;
}

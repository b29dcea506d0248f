// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_qcow2.c - qcow2 images. The default way of reading and the one that the first byte
 * selects must give the same bytes, or both refuse the image. A stream must agree too, but may
 * refuse more images.
 */
#include "base/num.h"
#include "format/qcow2.h"
#include "fuzz/fuzz_images.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct t_image_ways plain = {.threads = 1};
    unsigned choice = fuzz_choice(&data, &size);
    struct t_image_result one = {0}, two = {0};
    struct dc_err err = {0}, err2 = {0};
    struct dc_qcow2_header h;
    struct t_image_ways options;

    if (dc_qcow2_parse(data, DC_MIN(size, (size_t)DC_IMAGE_HEAD_BYTES), &h, &err) != 0 ||
        h.virtual_bytes > VOLUME_MAX)
        return 0;
    ways_choose(choice, &options);
    int rc = t_image_read(data, size, &plain, &one, &err);
    int rc2 = t_image_read(data, size, &options, &two, &err2);
    assert(rc == rc2 || (rc == 0 && options.whole && err2.kind == DC_UNSUPPORTED));
    if (rc == 0 && rc2 == 0)
        assert(one.len == two.len && memcmp(one.bytes, two.bytes, one.len) == 0);
    free(two.bytes);
    options.stream = true;
    err2 = (struct dc_err){0};
    rc2 = t_image_read(data, size, &options, &two, &err2);
    assert(rc == rc2 || (rc == 0 && err2.kind == DC_UNSUPPORTED));
    if (rc == 0 && rc2 == 0)
        assert(one.len == two.len && memcmp(one.bytes, two.bytes, one.len) == 0);
    free(one.bytes);
    free(two.bytes);
    return 0;
}

// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_extents.c - bodies of extents, in uploads and downloads, and their lists in gRPC
 * messages. The first byte is the size of the parts in which the body arrives.
 */
#include "base/num.h"
#include "base/volume/extents.h"
#include "fuzz/fuzz.h"

#define END (UINT64_C(1) << 40)

/* Returns the offset at which the body ends or is refused. */
static uint64_t parse_body(const uint8_t *data, size_t size, size_t part)
{
    struct dc_extent_parser p = {.end = END};
    struct dc_err err = {0};
    uint64_t total = 0;

    for (size_t at = 0, used; at < size; at += used) {
        const size_t len = DC_MIN(part, size - at);
        struct dc_extent e;

        if (dc_extent_parser_feed(&p, data + at, len, &used, &e, &err) != 0)
            break;
        assert(used > 0 && used <= len && (e.len == 0 || (e.len == used && e.zeros == 0)));
        assert(e.zeros <= END - total && e.len <= END - total);
        total += e.zeros + e.len;
        assert(p.at == total && p.data_left <= END - total);
    }
    return total;
}

static void measure_list(const uint8_t *data, size_t size)
{
    uint64_t list[8], total, data_len = 0;
    const size_t n = DC_MIN(size / sizeof *list, DC_LEN(list));

    for (size_t i = 0; i < n; i++) {
        list[i] = dc_be64(data + i * sizeof *list);
        data_len += i % 2 == 1 ? list[i] : 0;
    }
    if (!dc_extents_measure(list, n, data_len, END, &total))
        return;
    assert(n % 2 == 0 && data_len <= total && total <= END);
    for (size_t i = 0; i < n; i++)
        assert(list[i] <= total);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const size_t part = 1 + fuzz_choice(&data, &size);
    const uint64_t in_parts = parse_body(data, size, part),
                   whole = parse_body(data, size, size);

    assert(in_parts == whole);
    measure_list(data, size);
    return 0;
}

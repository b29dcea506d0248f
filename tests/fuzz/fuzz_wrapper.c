// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_wrapper.c - a tar, OVA, XVA or zip with a disk; the first byte chooses which, how it is read, and the pieces.
 */
#include "base/num.h"
#include "fuzz/fuzz.h"
#include "lib/stages.h"
#include "source/source.h"
#include "wrapper/disk_in_archive.h"

/* Holes may be large, and cost nothing. */
#define OUTPUT_MAX (1 * DC_MIB)

/* The result, which must not depend on the fragment size. */
struct result {
    enum dc_err_kind kind;
    uint64_t bytes, sum;
};

static void pull_disk(struct dc_stage *top, struct result *r, struct dc_err *err)
{
    enum dc_pull got = DC_PULL_SPAN;

    while (got == DC_PULL_SPAN && r->bytes < OUTPUT_MAX) {
        struct dc_span span = {.buf = malloc(4096), .cap = 4096};
        void *borrowed = span.buf;

        assert(borrowed);
        got = dc_stage_pull(top, &span, err);
        assert(got != DC_PULL_WAIT);
        if (got == DC_PULL_SPAN) {
            assert(span.off == r->bytes && span.len > 0 && span.len <= span.cap);
            for (uint64_t i = 0; i < span.len; i++)
                r->sum =
                    r->sum * 31 + (span.kind == DC_SPAN_DATA ? ((uint8_t *)borrowed)[i] : 0);
            r->bytes += span.len;
        }
        free(borrowed);
    }
}

static struct result read_archive(const uint8_t *data, size_t size, unsigned choice,
                                  size_t fragment)
{
    const struct dc_source_memory memory = {.data = data, .len = size, .fragment = fragment};
    const bool xva = choice % 4 == 0 && dc_wrapper_is_xva(data, size);
    const struct dc_wrapper_options options = {.format = choice & 1 ? "zip" : "tar",
                                               .by_range = choice & 2 ? size : 0,
                                               .xva = xva,
                                               .extents = choice & 0x80,
                                               .whole = choice & 4,
                                               .memory_bytes = DC_MIB};
    struct dc_source *src = NULL;
    struct dc_archive_member *disk = NULL;
    struct dc_stage *top = NULL;
    struct dc_err err = {0};
    struct result r = {0};

    assert(dc_source_memory_open(NULL, &memory, (struct dc_waker){0}, &src, &err) == 0);
    assert(dc_wrapper_open(&src->st, &options, &top, &err) == 0);
    enum dc_pull got = dc_wrapper_find_disk(top, &disk, &err);
    assert(got != DC_PULL_WAIT && got != DC_PULL_END);
    if (got == DC_PULL_SPAN) {
        assert(memchr(disk->name, '\0', sizeof disk->name));
        pull_disk(top, &r, &err);
    }
    r.kind = err.kind;
    assert(r.kind == DC_OK || r.kind == DC_CORRUPT || r.kind == DC_UNSUPPORTED ||
           r.kind == DC_BAD_INPUT);
    dc_stage_close(top);
    return r;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    unsigned choice = fuzz_choice(&data, &size);
    struct result whole = read_archive(data, size, choice, 0);
    struct result pieces = read_archive(data, size, choice, choice / 8 + 1);

    assert(whole.kind == pieces.kind);
    assert(whole.kind != DC_OK || (whole.bytes == pieces.bytes && whole.sum == pieces.sum));
    return 0;
}

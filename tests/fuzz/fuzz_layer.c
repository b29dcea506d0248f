// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_layer.c - a layer of an image: its entries, in pieces of a size that the first byte says. */
#include "files/single_file_tar.h"
#include "fuzz/fuzz.h"
#include "source/disk_search.h"

/* The result, which must not depend on the fragment size. */
struct result {
    char found[256];
    size_t entries;
    enum dc_err_kind kind;
};

static struct result read_layer(const uint8_t *data, size_t size, size_t step)
{
    struct dc_disk_search search = {0};
    struct dc_tar tar = {0};
    struct dc_err err = {0};
    struct result r = {0};
    enum dc_tar_event is = DC_TAR_MORE;

    for (size_t at = 0, used; at < size && is != DC_TAR_FAIL; at += used) {
        size_t len = size - at < step ? size - at : step;
        bool disk = false;

        is = dc_tar_read(&tar, data + at, len, &used, &err);
        assert(is == DC_TAR_FAIL || used <= len);
        assert(is == DC_TAR_FAIL || used > 0);
        if (is != DC_TAR_ENTRY)
            continue;
        r.entries++;
        assert(memchr(tar.path, '\0', sizeof tar.path));
        if (dc_disk_search_entry(&search, tar.path, tar.type, &disk, &err) != 0)
            is = DC_TAR_FAIL;
        assert(!disk || strncmp(search.found, "disk/", 5) == 0);
    }
    r.kind = err.kind;
    memcpy(r.found, search.found, sizeof r.found);
    dc_tar_done(&tar);
    dc_disk_search_done(&search);
    return r;
}

/* The file is later read as a range of the layer. */
static void find_single_file(const uint8_t *data, size_t size)
{
    struct single_file f;

    if (single_file_find((const char *)data, size, size, &f))
        assert(f.path[0] && f.frame.head_len <= SINGLE_HEAD_MAX &&
               f.frame.tail_len <= SINGLE_TAIL_MAX &&
               f.frame.head_len + f.size + f.frame.tail_len == size);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    struct result whole = read_layer(data + 1, size - 1, size);
    struct result pieces = read_layer(data + 1, size - 1, data[0] + 1u);

    assert(whole.kind == pieces.kind && whole.entries == pieces.entries);
    assert(strcmp(whole.found, pieces.found) == 0);
    find_single_file(data + 1, size - 1);
    return 0;
}

// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_descriptor.c - a VMDK descriptor. Its extents must form a disk without gaps, and be
 * files in its directory.
 */
#include <string.h>

#include "decant/cleanup.h"
#include "format/vmdk_descriptor.h"
#include "fuzz/fuzz.h"
#include "source/sibling_file.h"
#include "wrapper/vmdk_extent_name.h"

#define FOLDER "https://server/folder/"

static void check_name(const char *name)
{
    const struct dc_source_spec spec = {.kind = DC_SOURCE_HTTP, .url = FOLDER "vm.vmdk"};
    struct dc_extent_name parsed;
    struct dc_err err = {0};
    dc_autofree char *url = source_sibling_locate(&spec, name, &err);

    assert(url && strncmp(url, FOLDER, strlen(FOLDER)) == 0);
    assert(url[strlen(FOLDER)] != '.' && !strpbrk(url + strlen(FOLDER), "/\\?#"));
    assert(!dc_extent_name_parse(name, &parsed) ||
           (parsed.stem < strlen(name) && !dc_name_may_be_vmdk_descriptor(name)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dc_vmdk_layout *layout = NULL;
    struct dc_vmdk_header header = {.kind = DC_VMDK_DESCRIPTOR};
    struct dc_err err = {0};
    uint64_t at = 0;

    (void)dc_vmdk_is_descriptor(data, size);
    dc_vmdk_descriptor_parse(data, size, &header);
    if (dc_vmdk_layout_parse(data, size, &layout, &err) != 0) {
        assert(err.kind == DC_CORRUPT || err.kind == DC_UNSUPPORTED);
        return 0;
    }
    for (size_t i = 0; i < layout->n; i++) {
        const struct dc_vmdk_extent *x = &layout->extents[i];

        assert(x->start == at && x->bytes > 0 && dc_vmdk_layout_find(layout, at) == x);
        assert(!x->name == (x->kind == DC_EXTENT_ZERO));
        if (x->name)
            check_name(x->name);
        at += x->bytes;
    }
    assert(at == layout->bytes && at <= INT64_MAX);
    dc_vmdk_layout_unref(layout);
    return 0;
}

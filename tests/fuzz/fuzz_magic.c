// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_magic.c - format detection from a file's first bytes, last bytes and name. */
#include "base/num.h"
#include "decant/cleanup.h"
#include "format/format.h"
#include "format/image_format.h"
#include "fuzz/fuzz.h"
#include "registry/disk_name.h"
#include "wrapper/vmdk_extent_name.h"

static void read_head(const uint8_t *data, size_t size)
{
    struct dc_source_info info = {.served_bytes = size};
    struct dc_err err = {0};

    dc_format_recognise(data, size, &info);
    assert(info.format[0]);
    if (dc_format_check(&info, data, size, &err) != 0)
        assert(err.kind == DC_UNSUPPORTED || err.kind == DC_BAD_INPUT);
}

static void read_tail(const uint8_t *data, size_t size)
{
    struct dc_err err = {0};

    if (size >= DC_IMAGE_TAIL_BYTES &&
        dc_trailer_check(data + size - DC_IMAGE_TAIL_BYTES, size, &err) != 0)
        assert(err.kind == DC_UNSUPPORTED || err.kind == DC_CORRUPT);
}

static void read_name(const char *path)
{
    struct dc_disk_piece piece;
    size_t stem = 0;
    unsigned number = 0;

    assert(!dc_name_is_disk(path) || !dc_name_is_companion_file(path));
    if (dc_name_is_split_piece(path, &piece))
        assert(piece.stem <= strlen(path) && piece.advice &&
               dc_names_share_split_file(path, path));
    if (dc_chunk_name_parse(path, &stem, &number))
        assert(path[stem] == '.');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    read_head(data, size);
    read_tail(data, size);
    dc_autofree char *path = fuzz_text(&data, &size, '\0');
    read_name(path);
    return 0;
}

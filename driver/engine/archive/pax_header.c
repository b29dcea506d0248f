// SPDX-License-Identifier: Apache-2.0
/*
 * archive/pax_header.c - generates a header with libarchive, and corrects the records of a
 * sparse file.
 */
#include "archive/pax_header.h"

#include <archive.h>
#include <errno.h>
#include <string.h>

#include "archive/ustar_block.h"
#include "base/num.h"
#include "decant/cleanup.h"

/* Names, attributes, ACLs and the longest sparse map together stay below 3 MiB. */
#define HEADER_MAX (8 * DC_MIB)
/*
 * libarchive cannot write arbitrary records. It writes this one for an entry's file flags,
 * which are otherwise unused, and the marker then takes its place.
 */
#define PLACEHOLDER_KEY "SCHILY.fflags"

/* --- libarchive's header --- */

struct output {
    struct dc_buf *header;
    bool is_complete;
};

static la_ssize_t append_output(struct archive *a, void *arg, const void *data, size_t len)
{
    struct output *out = arg;

    if (out->is_complete)
        return -1;
    if (dc_buf_add(out->header, data, len))
        return (la_ssize_t)len;
    archive_set_error(a, ENOMEM, "out of memory");
    return -1;
}

static void free_writer(struct archive **a)
{
    if (*a)
        (void)archive_write_free(*a);
}

static bool is_ascii(const char *text)
{
    while (text && *text && (unsigned char)*text < 0x80)
        text++;
    return !text || !*text;
}

/*
 * Returns whether all names are ASCII. Only other entries get hdrcharset=BINARY, because GNU
 * tar warns about it. Either way, the locale has no effect.
 */
static bool has_plain_names(struct archive_entry *e)
{
    return is_ascii(archive_entry_pathname(e)) && is_ascii(archive_entry_symlink(e)) &&
           is_ascii(archive_entry_hardlink(e));
}

/* libarchive emits the sparse map on the first data write, so this does an empty one. */
static int generate_header(struct archive_entry *e, struct dc_buf *header, struct dc_err *err)
{
    struct output out = {.header = header};
    DC_AUTO(free_writer) struct archive *a = archive_write_new();

    if (!a)
        return dc_fail(err, DC_NO_MEMORY, 0, "a tar header");
    const bool made = archive_write_set_format_pax(a) == ARCHIVE_OK &&
                      (has_plain_names(e) ||
                       archive_write_set_options(a, "hdrcharset=BINARY") == ARCHIVE_OK) &&
                      archive_write_set_bytes_per_block(a, 0) == ARCHIVE_OK &&
                      archive_write_open(a, &out, NULL, append_output, NULL) == ARCHIVE_OK &&
                      archive_write_header(a, e) >= ARCHIVE_WARN &&
                      archive_write_data(a, "", 0) >= 0;
    const char *text = archive_error_string(a);
    /* Freeing the writer would emit zeros for the file's contents. */
    out.is_complete = true;
    if (made)
        return 0;
    return dc_fail(err, archive_errno(a) == ENOMEM ? DC_NO_MEMORY : DC_UNSUPPORTED, 0,
                   "it cannot be packed: %s", text ? text : "no reason given");
}

/* --- Corrections --- */

/*
 * Copies `header` to `out` with the marker, and with the whole name in GNU.sparse.name (see
 * dc_pax_describe_file()).
 */
static bool correct_records(const struct dc_buf *header, const char *name,
                            enum dc_file_allocation allocation, struct dc_buf *out)
{
    static const char zeros[USTAR_BLOCK];
    const size_t size = ustar_get_records_size(header->data);
    const size_t rest = USTAR_BLOCK + dc_align_up(size, USTAR_BLOCK);
    const char *at = header->data + USTAR_BLOCK, *end = at + size;
    struct dc_pax_record r;

    (void)dc_buf_add(out, header->data, USTAR_BLOCK);
    while (dc_pax_read_record(&at, end, &r)) {
        if (dc_pax_has_key(&r, PLACEHOLDER_KEY))
            r = dc_pax_get_marker(allocation);
        if (dc_pax_has_key(&r, "GNU.sparse.name")) {
            r.value = name;
            r.value_len = strlen(name);
        }
        (void)dc_pax_add_record(out, &r);
    }
    if (out->failed)
        return false;
    struct ustar_block *block = (struct ustar_block *)out->data;
    ustar_put_number(block->size, sizeof block->size, (int64_t)(out->len - USTAR_BLOCK));
    ustar_set_checksum(block);
    return dc_buf_add(out, zeros, -out->len % USTAR_BLOCK) &&
           dc_buf_add(out, header->data + rest, header->len - rest);
}

/* libarchive drops an extent silently if it runs out of memory. */
static int set_sparse_map(struct archive_entry *e, const struct sparse_map *map,
                          struct dc_err *err)
{
    for (size_t i = 0; i < map->count; i++)
        archive_entry_sparse_add_entry(e, (la_int64_t)map->extents[i].file_offset,
                                       (la_int64_t)map->extents[i].len);
    if ((size_t)archive_entry_sparse_count(e) != map->count)
        return dc_fail(err, DC_NO_MEMORY, 0, "a sparse map");
    return 0;
}

int pax_header_write(struct archive_entry *e, const struct sparse_map *map, struct dc_buf *ret,
                     struct dc_err *err)
{
    dc_autobuf struct dc_buf header = DC_BUF(HEADER_MAX), corrected = DC_BUF(HEADER_MAX);
    struct dc_buf *result = map->allocation == DC_FILE_DENSE ? &header : &corrected;

    /* Without a marker, a reader takes exactly the files with a map for sparse. */
    if (map->allocation != (map->count > 0 ? DC_FILE_SPARSE : DC_FILE_DENSE))
        archive_entry_copy_fflags_text(e, "marker");
    const int rc = set_sparse_map(e, map, err) == 0 ? generate_header(e, &header, err) : -1;
    archive_entry_sparse_clear(e);
    if (rc != 0)
        return -1;
    if (result == &corrected &&
        !correct_records(&header, archive_entry_pathname(e), map->allocation, &corrected))
        return dc_fail(err, DC_NO_MEMORY, 0, "a tar header");
    *ret = *result;
    *result = DC_BUF(0);
    return 0;
}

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
 * To finish an entry, libarchive emits zeros for its data. Beyond this, a new writer is faster.
 */
#define REUSE_MAX 65536
/*
 * libarchive cannot write arbitrary records. It writes this one for an entry's file flags,
 * which are otherwise unused, and the marker then takes its place.
 */
#define PLACEHOLDER_KEY "SCHILY.fflags"

/* --- libarchive's header --- */

static la_ssize_t append_output(struct archive *a, void *arg, const void *data, size_t len)
{
    const struct pax_writer *w = arg;

    if (w->is_closing)
        return -1;
    if (!w->output || dc_buf_add(w->output, data, len))
        return (la_ssize_t)len;
    archive_set_error(a, ENOMEM, "out of memory");
    return -1;
}

static void close_archive(struct pax_writer *w, struct archive **a)
{
    /* Otherwise libarchive would emit zeros for all of the last file's contents. */
    w->is_closing = true;
    (void)archive_write_free(dc_steal(*a));
    w->is_closing = false;
}

void pax_writer_done(struct pax_writer *w)
{
    close_archive(w, &w->ascii);
    close_archive(w, &w->binary);
}

static bool open_archive(struct pax_writer *w, struct archive **a)
{
    *a = archive_write_new();
    return *a && archive_write_set_format_pax(*a) == ARCHIVE_OK &&
           (a == &w->ascii ||
            archive_write_set_options(*a, "hdrcharset=BINARY") == ARCHIVE_OK) &&
           archive_write_set_bytes_per_block(*a, 0) == ARCHIVE_OK &&
           archive_write_open(*a, w, NULL, append_output, NULL) == ARCHIVE_OK;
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
static int generate_header(struct pax_writer *w, struct archive_entry *e, struct dc_buf *header,
                           struct dc_err *err)
{
    struct archive **a = has_plain_names(e) ? &w->ascii : &w->binary;

    w->output = header;
    const bool made = (*a || open_archive(w, a)) &&
                      archive_write_header(*a, e) >= ARCHIVE_WARN &&
                      archive_write_data(*a, "", 0) >= 0;
    w->output = NULL;
    if (!made && (!*a || archive_errno(*a) == ENOMEM))
        (void)dc_fail(err, DC_NO_MEMORY, 0, "a tar header");
    else if (!made)
        (void)dc_fail(err, DC_UNSUPPORTED, 0, "it cannot be packed: %s",
                      archive_error_string(*a) ? archive_error_string(*a) : "no reason given");
    if (!made || archive_entry_size(e) > REUSE_MAX ||
        archive_write_finish_entry(*a) != ARCHIVE_OK)
        close_archive(w, a);
    return made ? 0 : -1;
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

int pax_header_write(struct pax_writer *w, struct archive_entry *e,
                     const struct sparse_map *map, struct dc_buf *ret, struct dc_err *err)
{
    dc_autobuf struct dc_buf header = DC_BUF(HEADER_MAX), corrected = DC_BUF(HEADER_MAX);
    struct dc_buf *result = map->allocation == DC_FILE_DENSE ? &header : &corrected;

    /* Without a marker, a reader takes exactly the files with a map for sparse. */
    if (map->allocation != (map->count > 0 ? DC_FILE_SPARSE : DC_FILE_DENSE))
        archive_entry_copy_fflags_text(e, "marker");
    const int rc = set_sparse_map(e, map, err) == 0 ? generate_header(w, e, &header, err) : -1;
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

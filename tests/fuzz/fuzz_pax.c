// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_pax.c - the pax headers that Decant parses and writes.
 *
 * The first byte selects an archive to parse (0), or the type of an entry to write and read
 * back. The second is the size of the readers' input buffers. An entry has a byte for its
 * allocation, and then its NUL-terminated path, link target and attribute name, and a byte for
 * the length of each hole and extent.
 */
#include <archive_entry.h>
#include <limits.h>

#include "archive/entry_reader.h"
#include "archive/pax_header.h"
#include "archive/ustar_block.h"
#include "base/num.h"
#include "decode/tar_reader.h"
#include "fuzz/fuzz.h"

/* --- Reading --- */

struct input {
    const char *data;
    size_t left, step;
    char *buffer; /* Overwritten by each read, as a real source's is. */
    struct archive *archive;
    struct entry_reader reader;
};

static la_ssize_t read_piece(struct archive *a, void *arg, const void **ret)
{
    struct input *in = arg;
    const size_t n = DC_MIN(in->left, in->step);

    (void)a;
    *ret = memcpy(in->buffer, in->data, n);
    in->data += n;
    in->left -= n;
    return (la_ssize_t)n;
}

static bool open_input(struct input *in, const char *data, size_t len, size_t step)
{
    *in = (struct input){data, len, step, malloc(step), archive_read_new(), {0}};
    assert(in->buffer && archive_read_support_format_tar(in->archive) == ARCHIVE_OK);
    return entry_reader_open(&in->reader, in->archive, read_piece, in) == ARCHIVE_OK;
}

static struct archive_entry *read_entry(struct input *in)
{
    struct archive_entry *e = NULL;
    const int rc = entry_reader_next(&in->reader, &e);

    return rc == ARCHIVE_OK || rc == ARCHIVE_WARN ? e : NULL;
}

static void close_input(struct input *in)
{
    (void)archive_read_free(in->archive);
    entry_reader_done(&in->reader);
    free(in->buffer);
}

/* --- Any bytes --- */

static void rewrite_records(const char *data, size_t len)
{
    const struct dc_pax_file file = dc_pax_describe_file(data, len);
    struct dc_pax_record r, again;

    assert(!file.name || (file.name > data && file.name + file.name_len < data + len));
    for (const char *at = data; dc_pax_read_record(&at, data + len, &r);) {
        dc_autobuf struct dc_buf out = DC_BUF(len);

        assert(dc_pax_add_record(&out, &r));
        const char *next = out.data;
        assert(dc_pax_read_record(&next, out.data + out.len, &again) &&
               next == out.data + out.len);
        assert(again.key_len == r.key_len && again.value_len == r.value_len &&
               memcmp(again.key, r.key, r.key_len + 1 + r.value_len) == 0);
    }
}

static void parse_archive(const char *data, size_t len, size_t step)
{
    DC_AUTO(close_input) struct input in = {0};
    const size_t skipped = DC_MIN(len, USTAR_BLOCK);

    rewrite_records(data + skipped, len - skipped);
    if (!open_input(&in, data, len, step))
        return;
    for (struct archive_entry *e; (e = read_entry(&in));)
        assert(in.reader.allocation == DC_FILE_DENSE || archive_entry_filetype(e) == AE_IFREG);
}

/* --- The round trip --- */

enum entry_type { TYPE_FILE = 1, TYPE_DIRECTORY, TYPE_SYMLINK, TYPE_HARD_LINK, TYPES };

struct sample {
    enum entry_type type;
    char *path, *link, *attribute;
    struct sparse_map map;
    struct sparse_extent extents[64];
    uint64_t size;
};

/* Returns a path as a walk produces it. */
static char *take_path(const uint8_t **data, size_t *size)
{
    dc_autofree char *text = fuzz_text(data, size, '\0');
    dc_autobuf struct dc_buf path = DC_BUF(PATH_MAX);
    char *rest = text;

    assert(dc_buf_adds(&path, "."));
    for (char *name; (name = strsep(&rest, "/")) && path.len + NAME_MAX + 3 < PATH_MAX;) {
        if (name[0] && strcmp(name, ".") != 0 && strcmp(name, "..") != 0)
            assert(dc_buf_addf(&path, "/%.*s", NAME_MAX, name));
    }
    assert(path.len > 1 || dc_buf_adds(&path, "/x"));
    return dc_buf_steal(&path);
}

static void take_sample(struct sample *s, const uint8_t *data, size_t size)
{
    const enum dc_file_allocation allocation = fuzz_choice(&data, &size) % 3;

    s->path = take_path(&data, &size);
    s->link = take_path(&data, &size);
    dc_autofree char *name = fuzz_text(&data, &size, '\0');
    s->attribute = name[0] ? dc_asprintf("user.%.250s", name) : NULL;
    if (s->type != TYPE_FILE)
        return;
    s->map = (struct sparse_map){s->extents, 0, allocation};
    while (allocation != DC_FILE_DENSE && size > 0 && s->map.count < DC_LEN(s->extents)) {
        const uint64_t at = s->size + (DC_KIB << fuzz_choice(&data, &size) % 40);
        const uint64_t len = USTAR_BLOCK * (1 + fuzz_choice(&data, &size) % 2);

        s->extents[s->map.count] =
            (struct sparse_extent){at, sparse_map_get_data_bytes(&s->map, 0), len};
        s->map.count++;
        s->size = at + len;
    }
    s->size += strlen(s->link);
}

static struct archive_entry *make_entry(const struct sample *s)
{
    struct archive_entry *e = archive_entry_new();

    archive_entry_set_pathname(e, s->path);
    archive_entry_set_mode(e, 0640 | (s->type == TYPE_DIRECTORY ? AE_IFDIR
                                      : s->type == TYPE_SYMLINK ? AE_IFLNK
                                                                : AE_IFREG));
    archive_entry_set_size(e, (la_int64_t)s->size);
    archive_entry_set_symlink(e, s->type == TYPE_SYMLINK ? s->link : NULL);
    if (s->type == TYPE_HARD_LINK)
        archive_entry_set_hardlink(e, s->link);
    if (s->attribute)
        archive_entry_xattr_add_entry(e, s->attribute, "\n=\0", 3);
    return e;
}

static la_ssize_t append_output(struct archive *a, void *out, const void *data, size_t len)
{
    (void)a;
    return dc_buf_add(out, data, len) ? (la_ssize_t)len : -1;
}

/* Writes the header as Decant 0.6.0 did for a name that is not ASCII. */
static struct dc_buf write_released_header(const struct sample *s)
{
    struct dc_buf out = DC_BUF(DC_MIB);
    struct archive_entry *e = make_entry(s);
    struct archive *a = archive_write_new();

    for (size_t i = 0; i < s->map.count; i++)
        archive_entry_sparse_add_entry(e, (la_int64_t)s->extents[i].file_offset,
                                       (la_int64_t)s->extents[i].len);
    assert(archive_write_set_format_pax(a) == ARCHIVE_OK &&
           archive_write_set_options(a, "hdrcharset=BINARY") == ARCHIVE_OK &&
           archive_write_set_bytes_per_block(a, 0) == ARCHIVE_OK &&
           archive_write_open(a, &out, NULL, append_output, NULL) == ARCHIVE_OK &&
           archive_write_header(a, e) == ARCHIVE_OK && archive_write_data(a, "", 0) == 0);
    const size_t len = out.len;
    (void)archive_write_free(a);
    archive_entry_free(e);
    out.len = len;
    return out;
}

static void assert_path(const struct sample *s, const char *path)
{
    const size_t len = strlen(s->path);

    assert(strncmp(path, s->path, len) == 0);
    assert(strcmp(path + len, s->type == TYPE_DIRECTORY ? "/" : "") == 0);
}

static void assert_entry(const struct sample *s, struct archive_entry *e)
{
    const char *name = "";
    const void *value = NULL;
    la_int64_t at, len;
    size_t size = 0;

    assert(e);
    assert_path(s, archive_entry_pathname(e));
    assert((uint64_t)archive_entry_size(e) == s->size);
    assert(s->type != TYPE_SYMLINK || strcmp(archive_entry_symlink(e), s->link) == 0);
    assert(s->type != TYPE_HARD_LINK || strcmp(archive_entry_hardlink(e), s->link) == 0);
    (void)archive_entry_sparse_reset(e);
    for (size_t i = 0; i < s->map.count; i++) {
        assert(archive_entry_sparse_next(e, &at, &len) == ARCHIVE_OK);
        assert((uint64_t)at == s->extents[i].file_offset && (uint64_t)len == s->extents[i].len);
    }
    (void)archive_entry_xattr_reset(e);
    while (s->attribute && strcmp(name, s->attribute) != 0)
        assert(archive_entry_xattr_next(e, &name, &value, &size) == ARCHIVE_OK);
    assert(!s->attribute || (size == 3 && memcmp(value, "\n=\0", size) == 0));
}

/* Returns an archive that has the entry twice, so that one header follows data. */
static struct dc_buf make_archive(const struct sample *s, const struct dc_buf *header)
{
    static const char zeros[USTAR_BLOCK];
    const uint64_t data = sparse_map_get_data_bytes(&s->map, s->size);
    struct dc_buf tar = DC_BUF(DC_MIB);

    for (int i = 0; i < 2; i++) {
        assert(dc_buf_add(&tar, header->data, header->len));
        for (uint64_t at = 0; at < data; at += sizeof zeros)
            assert(dc_buf_add(&tar, zeros, sizeof zeros));
    }
    assert(dc_buf_add(&tar, zeros, sizeof zeros) && dc_buf_add(&tar, zeros, sizeof zeros));
    return tar;
}

static void read_back(const struct sample *s, const struct dc_buf *header,
                      enum dc_file_allocation allocation, size_t step)
{
    dc_autobuf struct dc_buf tar = make_archive(s, header);
    DC_AUTO(dc_tar_done) struct dc_tar parser = {.accepts_sparse = true};
    DC_AUTO(close_input) struct input in = {0};

    assert(open_input(&in, tar.data, tar.len, step));
    for (size_t i = 0, at = 0, used; i < 2; i++, at += used) {
        assert_entry(s, read_entry(&in));
        assert(in.reader.allocation == allocation);
        assert(dc_tar_read(&parser, tar.data + at, tar.len - at, &used, &(struct dc_err){0}) ==
               DC_TAR_ENTRY);
        assert(parser.sparse.n == s->map.count);
        assert_path(s, parser.path);
    }
    assert(!read_entry(&in));
}

/* Earlier releases and other programs read without our corrections. */
static void read_back_with_libarchive(const struct sample *s, const struct dc_buf *header)
{
    struct archive *a = archive_read_new();
    struct archive_entry *e = NULL;

    assert(archive_read_support_format_tar(a) == ARCHIVE_OK &&
           archive_read_open_memory(a, header->data, header->len) == ARCHIVE_OK &&
           archive_read_next_header(a, &e) == ARCHIVE_OK);
    assert_entry(s, e);
    (void)archive_read_free(a);
}

static void check_round_trip(const struct sample *s, size_t step)
{
    const enum dc_file_allocation unmarked = s->map.count > 0 ? DC_FILE_SPARSE : DC_FILE_DENSE;
    dc_autobuf struct dc_buf header = {0}, again = {0}, released = write_released_header(s);
    DC_AUTO(pax_writer_done) struct pax_writer writer = {0};
    struct archive_entry *e = make_entry(s);

    assert(pax_header_write(&writer, e, &s->map, &header, &(struct dc_err){0}) == 0);
    /* A writer that is used again keeps nothing of the previous entry. */
    assert(pax_header_write(&writer, e, &s->map, &again, &(struct dc_err){0}) == 0);
    assert(again.len == header.len && memcmp(again.data, header.data, header.len) == 0);
    archive_entry_free(e);
    read_back(s, &header, s->map.allocation, step);
    read_back_with_libarchive(s, &header);
    read_back(s, &released, unmarked, step);

    /* A header that was right keeps its bytes. */
    const struct dc_pax_file old = dc_pax_describe_file(released.data + USTAR_BLOCK,
                                                        ustar_get_records_size(released.data));
    if (!old.has_shortened_name && s->map.allocation == unmarked &&
        memmem(header.data, header.len, " hdrcharset=BINARY\n", 19))
        assert(header.len == released.len &&
               memcmp(header.data, released.data, header.len) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sample s = {.type = fuzz_choice(&data, &size) % TYPES};
    const size_t choice = fuzz_choice(&data, &size), step = 1 + choice * choice;

    if (s.type < TYPE_FILE) {
        parse_archive((const char *)data, size, step);
        return 0;
    }
    take_sample(&s, data, size);
    check_round_trip(&s, step);
    free(s.path);
    free(s.link);
    free(s.attribute);
    return 0;
}

// SPDX-License-Identifier: Apache-2.0
/*
 * files/unzip.c - converts a zip archive to a tar stream for unpack_run().
 *
 * Permissions and file types are recorded only in the central directory at the end of a zip, so
 * the zip is first stored in an unnamed file. Memory use does not depend on the number of
 * entries.
 */
#include "files/unzip.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "archive/entry_path.h"
#include "archive/tar_header.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/text/json.h"
#include "decode/codec.h"
#include "wrapper/zip.h"

/* Offsets in a central directory header, and the values of its host field. */
enum { AT_HOST = 5, AT_TIME = 12, AT_DATE = 14, AT_NAME_LENGTH = 28, AT_UNIX_MODE = 40 };
enum { HOST_DOS = 0, HOST_UNIX = 3, HOST_MACOS = 19 };

enum unzip_step { STEP_HEADER, STEP_CONTENT, STEP_END };

struct unzip {
    const struct unpack_input *input;
    int fd;
    uint64_t size;
    struct zip_directory directory; /* The unread part of the central directory. */
    uint64_t claimed;               /* Total compressed size of the entries so far. */
    enum unzip_step step;
    struct dc_buf header;
    struct dc_codec_limits limits;

    /* The current entry. */
    struct zip_file file;
    uint64_t at, end, produced;
    uint32_t crc;
    bool is_complete;
    const struct dc_codec *codec; /* NULL if the entry is not compressed. */
    void *decoder;
    struct dc_codec_io io;
    struct dc_memory_charge window;

    uint8_t in[ZIP_HEADER_MAX], out[64 * DC_KIB];
};

static int fail_damaged(const char *cause, struct dc_err *err)
{
    return dc_fail(err, DC_CORRUPT, 0, "the zip is damaged: %s", cause);
}

static int read_at(const struct unzip *z, void *to, size_t len, uint64_t off,
                   struct dc_err *err)
{
    if (off > z->size || len > z->size - off)
        return fail_damaged("it refers to data past its end", err);
    return dc_file_read_at(z->fd, to, len, off) == len
               ? 0
               : dc_fail(err, DC_DEVICE, errno, "read the temporary copy of the zip");
}

static int store_zip(struct unzip *z, const struct dc_archive_options *options,
                     struct dc_err *err)
{
    const char *data;
    size_t len;

    while (z->input->next(z->input->arg, &data, &len, err) == 0) {
        if (len == 0)
            return 0;
        if (options->room_bytes > 0 && len >= options->room_bytes - z->size)
            return dc_fail(err, DC_NO_SPACE, 0,
                           "the volume needs room for both the zip and its contents");
        if (dc_file_write_at(z->fd, data, len, z->size) != len)
            return dc_fail(err, tree_target_error_kind(errno), errno,
                           "write a temporary copy of the zip");
        z->size += len;
    }
    return -1;
}

static int find_directory(struct unzip *z, struct dc_err *err)
{
    const size_t len = (size_t)DC_MIN(z->size, (uint64_t)ZIP_TAIL_BYTES);

    if (read_at(z, z->in, len, z->size - len, err) != 0 ||
        zip_tail_parse(z->in, len, &z->directory, err) != 0)
        return -1;
    if (z->directory.end64 == 0)
        return 0;
    return read_at(z, z->in, ZIP_END64_BYTES, z->directory.end64, err) == 0
               ? zip_end64_parse(z->in, &z->directory, err)
               : -1;
}

/* --- Content --- */

static const struct dc_codec *find_codec(unsigned method)
{
    const char *name = method == ZIP_DEFLATED ? "gzip" : zip_find_codec(method);

    return name ? dc_decode_find(name) : NULL;
}

static void close_decoder(struct unzip *z)
{
    if (z->codec)
        z->codec->close(dc_steal(z->decoder));
    dc_memory_release(&z->window);
}

/*
 * Deflate data gets a minimal header (RFC 1952, section 2.3), so that the gzip codec reads it.
 */
static int open_decoder(struct unzip *z, struct dc_err *err)
{
    static const uint8_t gzip_header[10] = {0x1f, 0x8b, 8};

    close_decoder(z);
    z->codec = z->file.stored > 0 ? find_codec(z->file.method) : NULL;
    z->io = (struct dc_codec_io){
        .in = gzip_header, .in_left = z->file.method == ZIP_DEFLATED ? sizeof gzip_header : 0};
    return z->codec ? z->codec->open(&z->limits, &z->decoder, err) : 0;
}

static int read_compressed_data(struct unzip *z, struct dc_err *err)
{
    z->io.in = z->in;
    z->io.in_left = (size_t)DC_MIN(z->end - z->at, sizeof z->in);
    z->at += z->io.in_left;
    z->io.last = z->at == z->end;
    return read_at(z, z->in, z->io.in_left, z->at - z->io.in_left, err);
}

/* Decodes up to the entry's stated size. The CRC reveals a size that is too small. */
static int decode_content(struct unzip *z, size_t *ret_len, struct dc_err *err)
{
    struct dc_codec_io *io = &z->io;

    io->out = z->out;
    io->out_left = *ret_len = (size_t)DC_MIN(z->file.bytes - z->produced, sizeof z->out);
    z->is_complete = z->produced + *ret_len == z->file.bytes;
    while (io->out_left > 0) {
        if (io->in_left == 0 && read_compressed_data(z, err) != 0)
            return -1;
        const size_t left = io->in_left + io->out_left;
        const enum dc_codec_status status = z->codec->step(z->decoder, io, err);

        if (status == DC_CODEC_FAIL)
            return dc_wrap(err, "decompress the zip");
        if (io->in_left + io->out_left == left ||
            (status == DC_CODEC_TRAILING && io->out_left > 0))
            return fail_damaged("a file is shorter than its declared size", err);
    }
    return 0;
}

static int copy_content(struct unzip *z, size_t *ret_len, struct dc_err *err)
{
    *ret_len = (size_t)DC_MIN(z->end - z->at, sizeof z->out);
    z->at += *ret_len;
    z->is_complete = z->at == z->end;
    return read_at(z, z->out, *ret_len, z->at - *ret_len, err);
}

/* Fills z->out completely, except at the end of the entry. */
static int read_content(struct unzip *z, size_t *ret_len, struct dc_err *err)
{
    if ((z->codec ? decode_content : copy_content)(z, ret_len, err) != 0)
        return -1;
    z->crc = dc_crc32_add(z->crc, z->out, *ret_len);
    z->produced += *ret_len;
    if (z->produced > z->file.bytes ||
        (z->is_complete && (z->produced != z->file.bytes || z->crc != z->file.crc)))
        return fail_damaged("a file does not match its size or checksum", err);
    return 0;
}

static int open_content(struct unzip *z, struct dc_err *err)
{
    uint8_t local[ZIP_LOCAL_BYTES];

    if (z->file.encrypted)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "it is encrypted; create the zip without a password");
    if (z->file.method != ZIP_STORED && !find_codec(z->file.method))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "compression method %u is not supported; create the zip with Deflate",
                       z->file.method);
    if (z->file.stored > z->size - z->claimed || z->file.bytes > INT64_MAX)
        return fail_damaged("its entries overlap, or their sizes are wrong", err);
    if (read_at(z, local, sizeof local, z->file.header, err) != 0)
        return -1;
    if (zip_record_of(local) != ZIP_LOCAL)
        return fail_damaged("a file header is missing", err);
    z->claimed += z->file.stored;
    z->at = z->file.header + zip_record_bytes(local);
    z->end = z->at + z->file.stored;
    z->produced = z->crc = 0;
    z->is_complete = false;
    return open_decoder(z, err);
}

/* --- Headers --- */

/* DOS timestamps have no time zone, and are taken as UTC. Valid from 1980 to 2099. */
static int64_t convert_time(unsigned date, unsigned time)
{
    static const unsigned days_before[16] = {0,   0,   31,  59,  90,  120, 151,
                                             181, 212, 243, 273, 304, 334};
    const unsigned years = 10 + (date >> 9), month = date >> 5 & 15;
    const int64_t days =
        years * 365 + (years + 1 + (month > 2)) / 4 + days_before[month] + (date & 31) - 1;

    return days * 86400 +
           (int64_t)((time >> 11) * 3600 + (time >> 5 & 63) * 60 + (time & 31) * 2);
}

/* Set-ID bits are dropped, because a zip does not record the owner that they were meant for. */
static uint32_t convert_mode(const uint8_t *record, const char *name)
{
    const bool is_unix = record[AT_HOST] == HOST_UNIX || record[AT_HOST] == HOST_MACOS;
    const uint32_t mode = is_unix ? dc_le16(record + AT_UNIX_MODE) : 0;

    if (name[strlen(name) - 1] == '/' || S_ISDIR(mode))
        return S_IFDIR | (mode & 0777 ? mode & 0777 : 0755);
    return (S_ISLNK(mode) ? S_IFLNK : S_IFREG) | (mode & 0777 ? mode & 0777 : 0644);
}

/* Reads the next central directory header into `z->in` and `z->file`. */
static int read_record(struct unzip *z, struct dc_err *err)
{
    if (read_at(z, z->in, ZIP_CENTRAL_BYTES, z->directory.off, err) != 0)
        return -1;
    if (zip_record_of(z->in) != ZIP_CENTRAL || zip_record_bytes(z->in) > z->directory.len)
        return fail_damaged("its central directory is invalid", err);
    const size_t len = zip_record_bytes(z->in);
    if (read_at(z, z->in, len, z->directory.off, err) != 0 ||
        zip_record_parse(z->in, &z->file, err) != 0)
        return -1;
    z->directory.off += len;
    z->directory.len -= len;
    return 0;
}

/* Converts a name that is not UTF-8 from code page 437 (APPNOTE.TXT, appendix D). */
static int decode_dos_name(char path[PATH_MAX], struct dc_err *err)
{
    static const char upper_half[128][4] = {
        "Ç", "ü", "é", "â", "ä", "à", "å", "ç", "ê", "ë", "è", "ï", "î", "ì", "Ä", "Å",
        "É", "æ", "Æ", "ô", "ö", "ò", "û", "ù", "ÿ", "Ö", "Ü", "¢", "£", "¥", "₧", "ƒ",
        "á", "í", "ó", "ú", "ñ", "Ñ", "ª", "º", "¿", "⌐", "¬", "½", "¼", "¡", "«", "»",
        "░", "▒", "▓", "│", "┤", "╡", "╢", "╖", "╕", "╣", "║", "╗", "╝", "╜", "╛", "┐",
        "└", "┴", "┬", "├", "─", "┼", "╞", "╟", "╚", "╔", "╩", "╦", "╠", "═", "╬", "╧",
        "╨", "╤", "╥", "╙", "╘", "╒", "╓", "╫", "╪", "┘", "┌", "█", "▄", "▌", "▐", "▀",
        "α", "ß", "Γ", "π", "Σ", "σ", "µ", "τ", "Φ", "Θ", "Ω", "δ", "∞", "φ", "ε", "∩",
        "≡", "±", "≥", "≤", "⌠", "⌡", "÷", "≈", "°", "∙", "·", "√", "ⁿ", "²", "■", "\xc2\xa0"};
    dc_autojson json_t *as_utf8 = json_string(path);
    dc_autobuf struct dc_buf name = DC_BUF(PATH_MAX - 1);

    if (as_utf8)
        return 0;
    for (const uint8_t *c = (const uint8_t *)path; *c; c++)
        (void)(*c < 128 ? dc_buf_add(&name, c, 1) : dc_buf_adds(&name, upper_half[*c - 128]));
    if (name.failed || !name.data)
        return dc_fail(err, DC_BAD_INPUT, 0, "its name is too long");
    *(char *)mempcpy(path, name.data, name.len) = '\0';
    return 0;
}

static int convert_entry(struct unzip *z, struct dc_err *err)
{
    const size_t name_len = dc_le16(z->in + AT_NAME_LENGTH);
    char path[PATH_MAX];
    size_t len;

    if (name_len == 0 || name_len >= sizeof path ||
        memchr(z->in + ZIP_CENTRAL_BYTES, 0, name_len))
        return dc_fail(err, DC_BAD_INPUT, 0, "its name is not a valid path");
    *(char *)mempcpy(path, z->in + ZIP_CENTRAL_BYTES, name_len) = '\0';
    for (char *c = path; z->in[AT_HOST] == HOST_DOS && (c = strchr(c, '\\'));)
        *c = '/';
    if (z->in[AT_HOST] == HOST_DOS && decode_dos_name(path, err) != 0)
        return -1;
    struct dc_tar_entry e = {
        .path = path,
        .mode = convert_mode(z->in, path),
        .modified_s = convert_time(dc_le16(z->in + AT_DATE), dc_le16(z->in + AT_TIME))};
    if (open_content(z, err) != 0)
        return -1;
    if (S_ISLNK(e.mode)) {
        if (read_content(z, &len, err) != 0)
            return -1;
        if (len >= PATH_MAX || memchr(z->out, 0, len))
            return dc_fail(err, DC_BAD_INPUT, 0, "its link target is not a valid path");
        z->out[len] = '\0';
        e.symlink = (const char *)z->out;
    } else if (S_ISREG(e.mode)) {
        e.size = (int64_t)z->file.bytes;
        z->step = STEP_CONTENT;
    }
    dc_buf_reset(&z->header);
    return dc_tar_add_header(&z->header, &e) ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "zip entry");
}

static int produce_tar(void *arg, const char **ret, size_t *ret_len, struct dc_err *err)
{
    static const char end_marker[DC_TAR_END_BYTES];
    struct unzip *z = arg;
    char show[ENTRY_PATH_SHOW];
    size_t len;

    /* The input has ended, but polling it detects cancellation. */
    if (z->input->next(z->input->arg, ret, ret_len, err) != 0)
        return -1;
    if (z->step == STEP_CONTENT) {
        if (read_content(z, &len, err) != 0)
            return -1;
        z->step = z->is_complete ? STEP_HEADER : STEP_CONTENT;
        *ret = (const char *)z->out;
        *ret_len = (size_t)dc_align_up(len, DC_TAR_BLOCK_BYTES);
        memset(z->out + len, 0, *ret_len - len);
    }
    if (*ret_len > 0 || z->step == STEP_END)
        return 0;
    if (z->directory.len == 0) {
        z->step = STEP_END;
        *ret = end_marker;
        *ret_len = sizeof end_marker;
        return 0;
    }
    if (read_record(z, err) != 0)
        return -1;
    if (convert_entry(z, err) != 0)
        return dc_wrap(err, "entry %s", entry_path_show(z->file.name, show));
    *ret = z->header.data;
    *ret_len = z->header.len;
    return 0;
}

int dc_unzip_run(const struct unpack_input *input, struct tree *t,
                 const struct dc_archive_options *options, struct unpack_counts *counts,
                 struct dc_err *err)
{
    dc_autofree struct unzip *z = calloc(1, sizeof *z);
    dc_autoclose int fd = dc_file_create_anonymous(t->root, ".decant-zip");
    struct dc_archive_options rest = *options;
    int rc = -1;

    if (fd < 0)
        return dc_fail(err, tree_target_error_kind(errno), errno,
                       "create a temporary copy of the zip");
    if (!z)
        return dc_fail(err, DC_NO_MEMORY, 0, "zip reader");
    z->input = input;
    z->fd = fd;
    z->window.account = options->memory;
    z->limits = (struct dc_codec_limits){.memory = options->decoder_bytes,
                                         .max_memory = options->decoder_bytes,
                                         .parallel = options->decoder_bytes,
                                         .threads = 1,
                                         .window = &z->window};
    z->header = DC_BUF(DC_TAR_HEADER_MAX);
    if (store_zip(z, options, err) == 0 && find_directory(z, err) == 0) {
        rest.room_bytes -= rest.room_bytes > 0 ? z->size : 0;
        rc = unpack_run(&(struct unpack_input){.next = produce_tar, .arg = z}, t, &rest, counts,
                        err);
    }
    close_decoder(z);
    dc_buf_free(&z->header);
    return rc;
}

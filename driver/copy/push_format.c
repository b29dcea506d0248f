// SPDX-License-Identifier: Apache-2.0
/*
 * copy/push_format.c - see push_format.h.
 *
 * A push reads bytes and converts no image. An image can be stored as it is, or compressed, because a reader finds it
 * in there again. In a qcow2 image it would be taken for the disk.
 */
#include "copy/push_format.h"

#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "base/num.h"
#include "chain/names.h"
#include "decant/fill.h"
#include "registry/reference.h"

#define CONVERT "make a raw disk of it with \"decant copy DISK disk.img\", and push that"
#define AS_DISK "If it is a raw disk that only looks so, add --raw-disk"

/* --- What DISK holds --- */

struct content {
    struct dc_loop *loop;
    struct dc_source_info info; /* format "raw" also for a directory */
    struct dc_err err;          /* why decant copy would not read it */
    bool device;
};

static void on_probed(void *arg, const struct dc_source_info *info, const struct dc_err *err)
{
    struct content *c = arg;

    c->info = *info;
    c->err = *err;
    dc_loop_stop(c->loop);
}

/* What is missing, empty or no file is left to the push, which says so. */
static int probe_disk(const char *path, struct content *c, struct dc_err *err)
{
    const struct dc_source_spec spec = {.kind = DC_SOURCE_FILE, .url = path};
    const struct dc_probe_events events = {.done = on_probed, .arg = c};
    struct dc_probe *probe = NULL;
    struct stat st;

    *c = (struct content){.info.format = "raw"};
    if (stat(path, &st) != 0 ||
        !(S_ISBLK(st.st_mode) || (S_ISREG(st.st_mode) && st.st_size > 0)))
        return 0;
    c->device = S_ISBLK(st.st_mode);
    if (dc_loop_new(&c->loop, err) == 0 &&
        dc_probe_start(c->loop, &spec, &events, &probe, err) == 0)
        (void)dc_loop_run(c->loop, err);
    dc_loop_free(c->loop);
    if (err->kind == DC_OK && !c->info.format[0]) /* not a byte could be read */
        return dc_fail(err, DC_DEVICE, 0, "DISK %s: %s", path, c->err.msg);
    return err->kind == DC_OK ? 0 : -1;
}

static bool is_format(const struct content *c, const char *format)
{
    return strcmp(c->info.format, format) == 0;
}

static bool is_raw(const struct content *c)
{
    return is_format(c, "raw") && c->err.kind == DC_OK;
}

/* --- What the name says --- */

static const char *const export_names[] = {
    [CLI_FILE_RAW] = "raw",         [CLI_FILE_QCOW2] = "qcow2", [CLI_FILE_GZIP] = "gzip",
    [CLI_FILE_ZSTD] = "zstd",       [CLI_FILE_TAR] = "tar",     [CLI_FILE_TAR_GZ] = "tar.gz",
    [CLI_FILE_TAR_ZST] = "tar.zst",
};

/* The first that fits counts. AUTO: push does not write it. */
static const struct ending {
    const char *text, *magic; /* as a probe calls what has such a name */
    enum cli_file_format format;
} endings[] = {
    {".tar.gz", "", CLI_FILE_TAR_GZ},  {".tar.zst", "", CLI_FILE_TAR_ZST},
    {".tar", "", CLI_FILE_TAR},        {".qcow2", "qcow2", CLI_FILE_QCOW2},
    {".gz", "gzip", CLI_FILE_GZIP},    {".zst", "zstd", CLI_FILE_ZSTD},
    {".qcow", "qcow2", CLI_FILE_AUTO}, {".tgz", "gzip", CLI_FILE_AUTO},
    {".gzip", "gzip", CLI_FILE_AUTO},  {".zstd", "zstd", CLI_FILE_AUTO},
    {".xz", "xz", CLI_FILE_AUTO},      {".txz", "xz", CLI_FILE_AUTO},
    {".bz2", "bzip2", CLI_FILE_AUTO},  {".vmdk", "vmdk", CLI_FILE_AUTO},
    {".vdi", "vdi", CLI_FILE_AUTO},    {".vhd", "vhd", CLI_FILE_AUTO},
    {".vhdx", "vhdx", CLI_FILE_AUTO},  {".ova", "tar", CLI_FILE_AUTO},
    {".zip", "zip", CLI_FILE_AUTO},    {".7z", "7z", CLI_FILE_AUTO},
    {".rar", "rar", CLI_FILE_AUTO},    {".lz4", "lz4", CLI_FILE_AUTO},
    {".lzma", "lzma", CLI_FILE_AUTO},  {".lzo", "lzop", CLI_FILE_AUTO},
    {".qed", "qed", CLI_FILE_AUTO},    {".vma", "vma", CLI_FILE_AUTO},
    {".xva", "tar", CLI_FILE_AUTO},
};

static const struct ending *find_ending(const char *url)
{
    size_t len = strlen(url);

    for (size_t i = 0; i < DC_LEN(endings); i++) {
        size_t n = strlen(endings[i].text);

        if (len >= n && strcasecmp(url + len - n, endings[i].text) == 0)
            return &endings[i];
    }
    return NULL;
}

bool cli_push_is_to_registry(const struct cli_settings *s)
{
    return strncmp(s->target, DC_REGISTRY_SCHEME, strlen(DC_REGISTRY_SCHEME)) == 0;
}

bool cli_push_is_to_chain(const struct cli_settings *s)
{
    return !cli_push_is_to_registry(s) && dc_chain_is_index(s->target);
}

/* --- Both --- */

static int choose_by_url(const struct cli_settings *s, const struct content *c, unsigned *ret,
                         struct dc_err *err)
{
    const struct ending *e = find_ending(s->target);

    if (cli_push_is_to_registry(s))
        *ret = is_format(c, "qcow2") ? CLI_FILE_RAW : CLI_FILE_QCOW2;
    else if (cli_push_is_to_chain(s))
        *ret = CLI_FILE_ZSTD;
    else if (!e || is_format(c, e->magic))
        *ret = CLI_FILE_RAW;
    else if (e->format != CLI_FILE_AUTO)
        *ret = e->format;
    else
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "URL ends in %s, a format that push does not write; end it in .img, "
                       ".qcow2, .gz or .zst, "
                       "or give --format to store it under this name all the same",
                       e->text);
    return 0;
}

/* Of what is no raw disk: would a reader get the disk that it holds? */
static int check_content(const struct cli_settings *s, const struct content *c, unsigned format,
                         struct dc_err *err)
{
    const bool packs = format == CLI_FILE_GZIP || format == CLI_FILE_ZSTD;

    if (s->file_format == CLI_FILE_RAW || format >= CLI_FILE_TAR)
        return 0;
    if (c->err.kind != DC_OK)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%.80s could not be read back as a disk: %.320s. " AS_DISK, s->source,
                       c->err.msg);
    if (format == CLI_FILE_QCOW2 && is_format(c, "qcow2"))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "%s is a qcow2 image already; use --format raw, which stores it as it is. " AS_DISK,
            s->source);
    if (c->device) /* its user decides what it begins with */
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the device %s begins like %s data; to store the disk in that, " CONVERT
                       ". " AS_DISK,
                       s->source, c->info.format);
    if (format == CLI_FILE_QCOW2 || (packs && c->info.inner[0]))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s is in the format %s, which push does not convert to %s; " CONVERT
                       ". " AS_DISK,
                       s->source, c->info.format, export_names[format]);
    return 0;
}

int cli_push_choose_format(const struct cli_settings *s, struct dc_push_spec *spec,
                           bool *ret_lookalike, struct dc_err *err)
{
    unsigned format = s->file_format;
    struct content c;
    bool tree = false;

    if (probe_disk(s->source, &c, err) != 0)
        return -1;
    bool lookalike = (s->raw_disk && !is_raw(&c)) || c.err.kind != DC_OK;
    if (s->raw_disk)
        c = (struct content){.info.format = "raw"};
    if ((format == CLI_FILE_AUTO && choose_by_url(s, &c, &format, err) != 0) ||
        (!is_raw(&c) && check_content(s, &c, format, err) != 0))
        return -1;
    if (cli_push_is_to_registry(s) && format != CLI_FILE_RAW && format != CLI_FILE_QCOW2)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--format %s is for s3://; a container image has a raw or qcow2 disk",
                       export_names[format]);
    spec->format = dc_export_format_of(export_names[format], &tree);
    spec->content = tree ? DC_PUSH_TREE : DC_PUSH_DISK;
    if (cli_push_is_to_chain(s) && s->file_format == CLI_FILE_AUTO)
        spec->content = DC_PUSH_ANY;
    spec->disk_name =
        format == CLI_FILE_QCOW2 || is_format(&c, "qcow2") ? "disk.qcow2" : "disk.img";
    *ret_lookalike = lookalike && format != CLI_FILE_QCOW2;
    return 0;
}

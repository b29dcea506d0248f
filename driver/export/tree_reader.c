// SPDX-License-Identifier: Apache-2.0
/* export/tree_reader.c - the in-process tree reader. */
#include "export/tree_reader.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "archive/virtual_tar.h"
#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"

struct local_reader {
    struct dc_tree_reader base;
    const char *spill_dir;
    const struct dc_member_hints *hints;
    char directory[];
};

static struct local_reader *get_local_reader(struct dc_tree_reader *r)
{
    return dc_container_of(r, struct local_reader, base);
}

/* --- Finding what exists besides disk.img --- */

/* Records every entry other than disk.img as omitted. */
static int record_other_files(int dir, struct dc_left_out *left, struct dc_err *err)
{
    dc_autoclose int own = openat(dir, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DC_AUTO(dc_dir_close_at) DIR *d = own < 0 ? NULL : fdopendir(own);
    const struct dirent *e;

    if (!d)
        return dc_fail(err, DC_DEVICE, errno, "open the directory of the volume");
    (void)dc_steal_fd(&own);
    while (errno = 0, (e = readdir(d)) != NULL)
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 &&
            strcmp(e->d_name, DC_IMAGE_NAME) != 0 &&
            !dc_is_unused_lost_found(dir, e->d_name, left))
            dc_left_out_add(left, DC_LEFT_FILE, NULL, e->d_name);
    return errno == 0 ? 0 : dc_fail(err, DC_DEVICE, errno, "read the directory of the volume");
}

/* Sets *ret_any if the entry has extended attributes, which only a tar file would preserve. */
static int record_attributes(int dir, const char *name, struct dc_left_out *left, bool *ret_any,
                             struct dc_err *err)
{
    bool has;

    if (dc_tar_has_attributes(dir, name, left, &has, err) != 0)
        return dc_wrap(err, "%s", name);
    if (has)
        dc_left_out_add(left, DC_LEFT_ATTRIBUTE, "all", name);
    *ret_any |= has;
    return 0;
}

static int find_omitted_content(struct dc_tree_reader *r, char ret_left_out[DC_LEFT_OUT_SIZE],
                                bool *ret_is_all, struct dc_err *err)
{
    dc_autoclose int dir =
        open(get_local_reader(r)->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct dc_left_out left = {0};
    bool has_attributes = false;

    if (dir < 0)
        return dc_fail(err, DC_DEVICE, errno, "open the directory of the volume");
    if (record_other_files(dir, &left, err) != 0 ||
        record_attributes(dir, DC_IMAGE_NAME, &left, &has_attributes, err) != 0 ||
        record_attributes(dir, ".", &left, &has_attributes, err) != 0)
        return -1;
    *ret_is_all = left.of[DC_LEFT_FILE].count == 0 && !has_attributes;
    dc_left_out_text(&left, ret_left_out);
    return 0;
}

/* --- All files --- */

static int list_files(struct dc_tree_reader *r, const struct dc_export_cancel_hook *watch,
                      uint64_t *ret_size, char ret_left_out[DC_LEFT_OUT_SIZE],
                      struct dc_err *err)
{
    struct local_reader *own = get_local_reader(r);

    if (dc_tar_file_open_with_hints(own->directory, own->spill_dir, own->hints, watch, &r->tar,
                                    err) != 0)
        return -1;
    *ret_size = dc_tar_file_size(r->tar);
    dc_left_out_text(dc_tar_file_left_out(r->tar), ret_left_out);
    return 0;
}

static int read_tar(struct dc_tree_reader *r, uint64_t off, void *to, size_t len,
                    struct dc_err *err)
{
    return dc_tar_file_read(r->tar, off, to, len, err);
}

static int cut_tar(struct dc_tree_reader *r, size_t max_blocks, struct dc_tree_cuts *ret,
                   struct dc_err *err)
{
    return dc_tree_cuts_make(r->tar, max_blocks, ret, err);
}

static int read_file(struct dc_tree_reader *r, const char *path, uint64_t off, void *to,
                     size_t cap, struct dc_tree_file *ret, struct dc_err *err)
{
    return dc_tree_file_read(r->tar, path, off, to, cap, ret, err);
}

static int pack_files(struct dc_tree_reader *r, const struct dc_export_cancel_hook *watch,
                      const struct dc_pack_out *out, char ret_left_out[DC_LEFT_OUT_SIZE],
                      struct dc_err *err)
{
    (void)watch; /* Every file produces output, and the output callback can cancel. */
    return dc_pack_write(get_local_reader(r)->directory, get_local_reader(r)->spill_dir, out,
                         ret_left_out, err);
}

static int check_reader(struct dc_tree_reader *r, struct dc_err *err)
{
    (void)r, (void)err;
    return 0;
}

static void close_reader(struct dc_tree_reader *r)
{
    dc_tar_file_close(r->tar);
    free(get_local_reader(r));
}

int dc_tree_reader_open(const struct dc_tree_opener *opener, const char *directory,
                        struct dc_tree_reader **ret, struct dc_err *err)
{
    static const struct dc_tree_reader_ops ops = {.find_omitted_content = find_omitted_content,
                                                  .list = list_files,
                                                  .read = read_tar,
                                                  .cut = cut_tar,
                                                  .read_file = read_file,
                                                  .pack = pack_files,
                                                  .check = check_reader,
                                                  .close = close_reader};
    const size_t size = strlen(directory) + 1;

    if (opener && opener->open)
        return opener->open(opener->arg, directory, ret, err);
    struct local_reader *own = calloc(1, sizeof *own + size);
    if (!own)
        return dc_fail(err, DC_NO_MEMORY, 0, "read %s", directory);
    own->base.ops = &ops;
    own->spill_dir = opener ? opener->spill_dir : NULL;
    own->hints = opener ? opener->hints : NULL;
    memcpy(own->directory, directory, size);
    *ret = &own->base;
    return 0;
}

void dc_tree_reader_close_at(struct dc_tree_reader **r)
{
    if (*r)
        (*r)->ops->close(*r);
    *r = NULL;
}

// SPDX-License-Identifier: Apache-2.0
/*
 * source/mounted_image.c - the disk in a container image that the container runtime has
 * unpacked, for an image volume or a container.
 *
 * The image is not trusted. Links in it are not followed, because they could lead out of it.
 */
#include <assert.h>
#include <errno.h>
#include <fts.h>
#include <stdio.h>
#include <string.h>

#include "base/system/sandbox_broker.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "registry/reference.h"
#include "source/disk_search.h"
#include "source/source.h"

#define DIRECTORY "disk"

static enum dc_tar_type get_entry_type(const FTSENT *entry)
{
    switch (entry->fts_info) {
    case FTS_F:
        return DC_TAR_FILE;
    case FTS_D:
        return DC_TAR_DIRECTORY;
    case FTS_SL:
    case FTS_SLNONE:
        return DC_TAR_LINK;
    default:
        return DC_TAR_OTHER;
    }
}

/*
 * Checks whether `entry` is the disk, and if so stores its allocated path in `*ret`. `root` is
 * the length of the path of the image's root directory.
 */
static int check_entry(struct dc_disk_search *search, const FTSENT *entry, size_t root,
                       char **ret, struct dc_err *err)
{
    const char *path = entry->fts_path + root;
    bool disk = false;

    if (entry->fts_info == FTS_DP || (entry->fts_info == FTS_NS && entry->fts_errno == ENOENT))
        return 0;
    if (entry->fts_info == FTS_DNR || entry->fts_info == FTS_NS || entry->fts_info == FTS_ERR)
        return dc_fail(err, entry->fts_errno == EACCES ? DC_DENIED : DC_REMOTE,
                       entry->fts_errno, "read %.200s in the image", path);
    if (strlen(path) >= DC_TAR_PATH)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the image has a path that is too long");
    if (dc_disk_search_entry(search, path, get_entry_type(entry), &disk, err) != 0)
        return -1;
    if (!disk)
        return 0;
    *ret = strdup(entry->fts_path);
    return *ret ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "path of the disk");
}

static void fts_close_at(FTS **tree)
{
    if (*tree)
        (void)fts_close(*tree);
}

static int find_disk(const struct dc_source_spec *spec, const struct dc_reference *image,
                     char **ret, struct dc_err *err)
{
    struct dc_disk_search search = {.wanted = image->disk};
    dc_autofree char *directory = dc_asprintf("/proc/self/fd/%d/" DIRECTORY, spec->fd);
    char *const roots[] = {directory, NULL};
    char name[DC_REFERENCE_TEXT];
    int rc = 0;

    DC_AUTO(fts_close_at)
    FTS *tree = directory ? fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL) : NULL;
    if (!tree)
        return dc_fail(err, DC_NO_MEMORY, errno, "files of the image");
    for (const FTSENT *entry; rc == 0 && (entry = fts_read(tree));)
        rc = check_entry(&search, entry, strlen(directory) - strlen(DIRECTORY), ret, err);
    if (rc == 0)
        rc = dc_disk_search_end(&search, dc_reference_text(image, name), err);
    dc_disk_search_done(&search);
    return rc;
}

int dc_source_mounted_image_find(const struct dc_source_spec *spec, char **ret,
                                 struct dc_err *err)
{
    dc_autofree char *path = NULL;
    struct dc_reference image;

    if (dc_broker())
        return dc_broker()->find_disk(ret, err);
    if (dc_reference_parse_source(spec->url, &image, err) != 0 ||
        find_disk(spec, &image, &path, err) != 0)
        return -1;
    *ret = dc_steal(path);
    return 0;
}

/*
 * Rewrites a permission error to explain that QEMU's user (107) must be able to read the disk.
 */
static int explain_permission_error(const char *path, const struct dc_reference *image,
                                    struct dc_err *err)
{
    char name[DC_REFERENCE_TEXT];

    if (err->kind != DC_DENIED)
        return -1;
    dc_err_clear(err);
    return dc_fail(err, DC_DENIED, 0,
                   "%.100s in the image %s is readable only by its owner; rebuild the image "
                   "with a disk that belongs to user 107 or is world-readable",
                   strstr(path, "/" DIRECTORY "/"), dc_reference_text(image, name));
}

int dc_source_mounted_image_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                                 const struct dc_source_options *options, struct dc_waker waker,
                                 struct dc_source **ret, struct dc_err *err)
{
    dc_autofree char *path = NULL;
    struct dc_source_spec file = *spec;
    struct dc_reference image;
    struct dc_source *disk;

    if (dc_reference_parse_source(spec->url, &image, err) != 0 ||
        dc_source_mounted_image_find(spec, &path, err) != 0)
        return -1;
    assert(path);
    file.url = path;
    if (dc_source_file_open(loop, &file, options, waker, &disk, err) != 0)
        return explain_permission_error(path, &image, err);
    if (disk->info.served_bytes == 0) {
        dc_stage_close(&disk->st);
        return dc_fail(err, DC_UNSUPPORTED, 0, "%.100s in the image is empty; expected a disk",
                       strstr(path, "/" DIRECTORY "/"));
    }
    *ret = disk;
    return 0;
}

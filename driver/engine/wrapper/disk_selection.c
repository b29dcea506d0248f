// SPDX-License-Identifier: Apache-2.0
/* wrapper/disk_selection.c - finds the disk among the files of an archive. */
#include "wrapper/disk_selection.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/err.h"
#include "base/text/text.h"
#include "registry/disk_name.h"
#include "wrapper/vmdk_extent_name.h"

/*
 * Give up after this many files without a disk. A disk archive has only a few, whereas a root
 * file system has thousands.
 */
enum { MAX_FILES = 256 };

static void add_name(struct disk_selection *c, const char *path)
{
    size_t room = sizeof c->names - c->n_names, len = strlen(path) + 2;
    /*
     * The error message lists as many names as fit if the user has to choose one. To show that
     * an archive has no disk, two file names are enough.
     */
    const bool has_examples =
        c->disks == 0 && !c->any_file && !(c->wanted && c->wanted[0]) && strstr(c->names, ", ");

    if ((len >= room || has_examples) && c->n_names > 0) {
        c->omitted++;
        return;
    }
    if (len >= room) { /* Keep the end of a long path, which is more informative. */
        path += len - room + strlen("...");
        while ((*path & 0xc0) == 0x80) /* Do not split a UTF-8 character. */
            path++;
        c->n_names = (size_t)snprintf(c->names, room, "...%s", path);
        return;
    }
    c->n_names +=
        (size_t)snprintf(c->names + c->n_names, room, "%s%s", c->n_names ? ", " : "", path);
}

const char *skip_dot_slash(const char *path)
{
    while (strncmp(path, "./", 2) == 0)
        path += 2;
    return path;
}

/*
 * Rejects a piece of a split disk. A first piece that could be a whole disk is accepted, and
 * the second one then fails.
 */
static int reject_split_disk(const struct disk_selection *c, const char *path, bool named,
                             struct dc_err *err)
{
    struct dc_disk_piece piece;

    if (c->any_file || !dc_name_is_split_piece(path, &piece) || piece.may_be_whole ||
        !(named ? dc_names_share_split_file(path, skip_dot_slash(c->wanted)) : piece.of_disk))
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the archive contains a disk that is split into pieces, such as %.150s; %s",
                   path, piece.advice);
}

/*
 * Adds a disk to the names for error messages. Numbered extents appear once, under their
 * descriptor's name.
 */
static void add_disk_name(struct disk_selection *c, const char *path)
{
    char shown[DC_TAR_PATH + sizeof DC_VMDK_ENDING];
    struct dc_extent_name name;

    if (c->extent_mode != CHOICE_NO_EXTENTS && dc_extent_name_parse(path, &name) &&
        name.number > 0) {
        (void)snprintf(shown, sizeof shown, "%.*s" DC_VMDK_ENDING, (int)name.stem, path);
        path = shown;
    }
    const char *at = strstr(c->names, path);
    if (!at || (at > c->names && at[-1] != ' ') || !strchr(",", at[strlen(path)]))
        add_name(c, path);
}

/*
 * With CHOICE_LISTED, returns true if the file belongs to the VMDK image already found. Sets
 * `*ret` if it is the descriptor.
 */
static bool add_to_selected_vmdk(struct disk_selection *c, const char *path, uint64_t bytes,
                                 bool *ret)
{
    const bool describes = dc_name_may_be_vmdk_descriptor(path);

    if (c->extent_mode != CHOICE_LISTED || c->disks == 0 ||
        !dc_extent_name_is_related(path, c->first))
        return false;
    if (describes ? bytes > CHOICE_DESCRIPTOR_MAX || dc_name_may_be_vmdk_descriptor(c->first)
                  : c->first_is_large && dc_name_may_be_vmdk_descriptor(c->first))
        return false;
    c->extents += !describes;
    if (describes)
        (void)snprintf(c->first, sizeof c->first, "%s", path);
    c->first_is_large = false;
    *ret = describes;
    add_disk_name(c, path);
    return true;
}

static bool is_wanted(struct disk_selection *c, const char *path, bool extent)
{
    const char *wanted = skip_dot_slash(c->wanted);
    const bool its_extent = extent && dc_name_may_be_vmdk_descriptor(wanted) &&
                            dc_extent_name_is_related(path, wanted);

    c->extents += its_extent && c->extent_mode == CHOICE_LISTED;
    return strcmp(path, wanted) == 0 ||
           (dc_name_is_ova(path) && dc_path_is_under(wanted, path, strlen(path))) ||
           (its_extent && c->extent_mode == CHOICE_STREAMED && c->disks == 0);
}

/* VMware's changed block tracking files (-ctk.vmdk) are not disks. */
static bool is_disk(const struct disk_selection *c, const char *path)
{
    return (dc_name_is_disk(path) && !dc_ends_with(path, "-ctk" DC_VMDK_ENDING)) ||
           (c->ova && ova_has_disk(c->ova, path));
}

static int add_file(struct disk_selection *c, const char *path, uint64_t bytes, bool *ret,
                    struct dc_err *err)
{
    const bool named = c->wanted && c->wanted[0];
    struct dc_extent_name name;

    const bool extent =
        c->extent_mode != CHOICE_NO_EXTENTS && dc_extent_name_parse(path, &name);
    if ((named || !extent) && reject_split_disk(c, path, named, err) != 0)
        return -1;
    *ret = named ? is_wanted(c, path, extent) : is_disk(c, path);
    c->image |= strcmp(path, "oci-layout") == 0;
    c->manifest |= ova_is_manifest(path);
    c->files++;
    if (*ret && !named && add_to_selected_vmdk(c, path, bytes, ret))
        return 0;
    if (*ret && c->disks++ == 0) {
        c->n_names = c->omitted = 0;
        c->names[0] = '\0';
        (void)snprintf(c->first, sizeof c->first, "%s", path);
        c->first_is_large = bytes > CHOICE_DESCRIPTOR_MAX;
        c->extents += extent && !named && c->extent_mode == CHOICE_LISTED;
    }
    if (*ret)
        add_disk_name(c, path);
    else if (c->disks == 0)
        add_name(c, path);
    *ret = *ret && c->disks == 1;
    if (c->may_take_ova && c->disks == 0 && dc_name_is_ova(path))
        *ret = c->ovas++ == 0;
    c->is_one_iso = c->may_take_iso && !named && c->files == 1 && dc_name_is_iso(path);
    *ret |= c->is_one_iso;
    if (named || c->disks > 0 || c->files < MAX_FILES)
        return 0;
    return dc_with_problem(
        err, ARCHIVE,
        dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the archive has %zu files or more, and no disk image among them: %s and others",
            c->files, c->names));
}

/*
 * The first chunk of a chunked file represents the whole file, unless the user requested a
 * specific chunk.
 */
int disk_selection_add_file(struct disk_selection *c, const char *path, uint64_t bytes,
                            bool *ret, struct dc_err *err)
{
    char whole[DC_TAR_PATH];
    size_t stem = 0;
    unsigned number = 0;

    path = skip_dot_slash(path);
    if (c->extent_mode == CHOICE_NO_EXTENTS ||
        (c->wanted && dc_chunk_name_parse(c->wanted, &stem, &number)) ||
        !dc_chunk_name_parse(path, &stem, &number) || (number > 0 && c->disks == 0))
        return add_file(c, path, bytes, ret, err);
    *ret = false;
    (void)snprintf(whole, sizeof whole, "%.*s", (int)stem, path);
    return number == 0 ? add_file(c, whole, UINT64_MAX, ret, err) : 0;
}

int disk_selection_check(const struct disk_selection *c, const char *what, struct dc_err *err)
{
    char more[48] = "", descriptor[DC_TAR_PATH + sizeof DC_VMDK_ENDING];
    struct dc_extent_name name;

    if (c->disks == 1 && c->extents > 0 && dc_extent_name_parse(c->first, &name) &&
        (c->extents > 1 || name.number > 1 || name.sparse)) {
        (void)snprintf(descriptor, sizeof descriptor, "%.*s" DC_VMDK_ENDING, (int)name.stem,
                       c->first);
        return dc_fail(err, DC_UNSUPPORTED, 0, DC_NO_DESCRIPTOR, descriptor);
    }
    if (c->disks == 1 || (c->disks == 0 && c->ovas == 1) || c->is_one_iso)
        return 0;
    if (c->omitted > 0)
        (void)snprintf(more, sizeof more, " and %zu more", c->omitted);
    if (c->disks > 1 && c->wanted && c->wanted[0])
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the %s contains %.200s more than once; unpack it, and use the version "
                       "that you want",
                       what, c->wanted);
    if (c->disks > 1)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the %s contains several disks: %s%s; " DC_SELECT_DISK_ADVICE, what,
                       c->names, more);
    if (c->files == 0)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the %s contains no file; expected a disk image",
                       what);
    if (c->wanted && c->wanted[0])
        return dc_fail(err, DC_NOT_FOUND, 0, "the %s has no file %.100s; it contains: %s%s",
                       what, c->wanted, c->names, more);
    if (c->image)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the %s is a container image; to read the disk in it, use "
                       "oci-archive:PATH (decant copy), or push it to a registry (Import)",
                       what);
    return dc_with_problem(
        err, ARCHIVE,
        dc_fail(err, DC_UNSUPPORTED, 0,
                "the %s has no disk image (such as .img or .qcow2), only: %s%s", what, c->names,
                more));
}

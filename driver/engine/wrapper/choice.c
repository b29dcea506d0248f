// SPDX-License-Identifier: Apache-2.0
/* wrapper/choice.c - finds the disk among the files of an archive. */
#include "wrapper/choice.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/advice.h"
#include "registry/disk_name.h"

/* Archives with a disk hold a few files beside it; a root file system holds thousands. */
enum { FILES_MOST = 256 };

#define NAME_ONE "name the one to take with --disk (decant copy) or disk (Import)"
#define UNPACK   DC_OPTION_OR_FIELD("--content archive", "contentType: archive")

bool choice_is_manifest(const char *path)
{
    const char *dot = strrchr(path, '.');

    return dot && strcasecmp(dot, ".mf") == 0;
}

static void add_name(struct wrapper_choice *c, const char *path)
{
    size_t room = sizeof c->names - c->n_names, len = strlen(path) + 2;

    if (len >= room && c->n_names > 0) {
        c->omitted++;
        return;
    }
    if (len >= room) { /* how it ends says more */
        path += len - room + strlen("...");
        while ((*path & 0xc0) == 0x80) /* not within a character */
            path++;
        c->n_names = (size_t)snprintf(c->names, room, "...%s", path);
        return;
    }
    c->n_names +=
        (size_t)snprintf(c->names + c->n_names, room, "%s%s", c->n_names ? ", " : "", path);
}

static const char *without_dots(const char *path)
{
    while (strncmp(path, "./", 2) == 0)
        path += 2;
    return path;
}

/* A first piece that may be all there is passes; the second one then fails. */
static int check_piece(const struct wrapper_choice *c, const char *path, bool named,
                       struct dc_err *err)
{
    struct dc_piece piece;

    if (c->any_file || !dc_name_is_piece(path, &piece) || piece.may_be_whole ||
        !(named ? dc_name_is_sibling(path, without_dots(c->wanted)) : piece.of_disk))
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the archive holds a disk in pieces, such as %.150s; %s", path,
                   piece.advice);
}

int choice_add(struct wrapper_choice *c, const char *path, bool *ret, struct dc_err *err)
{
    bool named = c->wanted && c->wanted[0];

    path = without_dots(path);
    if (check_piece(c, path, named, err) != 0)
        return -1;
    *ret = named ? strcmp(path, without_dots(c->wanted)) == 0 : dc_name_is_disk(path);
    c->image |= strcmp(path, "oci-layout") == 0;
    c->manifest |= choice_is_manifest(path);
    c->files++;
    if (*ret && c->disks++ == 0) {
        c->n_names = c->omitted = 0;
        c->names[0] = '\0';
    }
    if (*ret || c->disks == 0)
        add_name(c, path);
    if (named || c->disks > 0 || c->files < FILES_MOST)
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the archive has %zu files or more, and no disk image among them: %s, ...; "
                   "to unpack it, use " UNPACK,
                   c->files, c->names);
}

int choice_check(const struct wrapper_choice *c, const char *what, struct dc_err *err)
{
    char more[48] = "";

    if (c->disks == 1)
        return 0;
    if (c->omitted > 0)
        (void)snprintf(more, sizeof more, " and %zu more", c->omitted);
    if (c->disks > 1 && c->wanted && c->wanted[0])
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the %s holds %.200s more than once; unpack it, and give the version that you want",
            what, c->wanted);
    if (c->disks > 1)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the %s holds several disks: %s%s; " NAME_ONE,
                       what, c->names, more);
    if (c->files == 0)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the %s holds no file; expected a disk image",
                       what);
    if (c->wanted && c->wanted[0])
        return dc_fail(err, DC_NOT_FOUND, 0, "the %s has no file %.100s; it holds: %s%s", what,
                       c->wanted, c->names, more);
    if (c->image)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the %s is a container image; to read the disk in it, give "
                       "oci-archive:PATH (decant copy), or push it to a registry (Import)",
                       what);
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the %s has no disk image, by names such as .img, .qcow2 or .vmdk, only: "
                   "%s%s; " NAME_ONE "%s",
                   what, c->names, more,
                   strcmp(what, "tar") == 0 ? ", or unpack all with " UNPACK : "");
}

// SPDX-License-Identifier: Apache-2.0
/*
 * archive/omitted_items.c - counts the items that an export omits, and names the first few of
 * each kind.
 */
#include "archive/omitted_items.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/system/files.h"
#include "decant/cleanup.h"

#define NAME_SHOWN 100

/*
 * Unlike dc_escape_unprintable(), this produces only ASCII. The agent replaces all other bytes
 * in this report, which may come from a reader pod, before it is stored in a status.
 */
static const char *escape_name(const char *name, char ret[NAME_SHOWN])
{
    size_t n = 0;

    if (strncmp(name, "./", 2) == 0)
        name += 2;
    for (; *name && n + sizeof "\\xff..." <= NAME_SHOWN; name++) {
        unsigned char c = (unsigned char)*name;
        bool plain = c >= ' ' && c < 0x7f && c != '\\';

        n += (size_t)snprintf(ret + n, NAME_SHOWN - n, plain ? "%c" : "\\x%02x", c);
    }
    (void)snprintf(ret + n, NAME_SHOWN - n, "%s", *name ? "..." : "");
    return ret;
}

void dc_left_out_add(struct dc_left_out *l, enum dc_left_kind kind, const char *attribute,
                     const char *path)
{
    char shown[2][NAME_SHOWN];

    if (!l)
        return;
    struct dc_left_names *names = &l->of[kind];
    size_t len = strlen(names->text), room = sizeof names->text - len;

    names->count++;
    if ((size_t)snprintf(names->text + len, room, "%s%s%s%s", len > 0 ? ", " : "",
                         attribute ? escape_name(attribute, shown[0]) : "",
                         attribute ? " of " : "", escape_name(path, shown[1])) < room)
        names->named++;
    else
        names->text[len] = '\0';
}

void dc_left_out_text(const struct dc_left_out *l, char ret[DC_LEFT_OUT_SIZE])
{
    static const char *const kinds[DC_LEFT_KINDS] = {[DC_LEFT_CHANGING] = DC_LEFT_OUT_CHANGING,
                                                     [DC_LEFT_FILE] = DC_LEFT_OUT_FILES,
                                                     [DC_LEFT_DIRECTORY] =
                                                         DC_LEFT_OUT_DIRECTORIES,
                                                     [DC_LEFT_ATTRIBUTE] = "attributes",
                                                     [DC_LEFT_SOCKET] = "sockets"};

    ret[0] = '\0';
    for (unsigned i = 0; i < DC_LEFT_KINDS; i++) {
        const struct dc_left_names *names = &l->of[i];
        size_t len = strlen(ret);

        if (names->count > 0)
            (void)snprintf(ret + len, DC_LEFT_OUT_SIZE - len, "%s%s (%" PRIu64 "): %s%s",
                           len > 0 ? "; " : "", kinds[i], names->count, names->text,
                           names->named < names->count ? ", ..." : "");
    }
}

void dc_left_out_copy_text(const void *text, size_t len, char ret[DC_LEFT_OUT_SIZE])
{
    size_t i = 0;

    for (; i < len && i < DC_LEFT_OUT_SIZE - 1; i++) {
        const uint8_t c = ((const uint8_t *)text)[i];

        ret[i] = (char)(c >= ' ' && c < 0x7f ? c : '?');
    }
    ret[i] = '\0';
}

bool dc_is_unused_lost_found(int top, const char *name, struct dc_left_out *l)
{
    const struct dirent *e;

    if (strcmp(name, "lost+found") != 0)
        return false;
    dc_autoclose int fd = openat(top, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 && errno == EACCES) {
        dc_left_out_add(l, DC_LEFT_DIRECTORY, NULL, name);
        return true;
    }
    DC_AUTO(dc_dir_close_at) DIR *d = fd < 0 ? NULL : fdopendir(fd);
    /* If it cannot be opened, it is a user's file, or the caller will report the same error. */
    if (!d)
        return false;
    (void)dc_steal_fd(&fd);
    while (errno = 0, (e = readdir(d)) != NULL)
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0)
            return false;
    return errno == 0;
}

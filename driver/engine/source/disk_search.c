// SPDX-License-Identifier: Apache-2.0
/* source/disk_search.c - applies the overlay rules of image layers to /disk/. */
#include "source/disk_search.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/text/text.h"

#define DIRECTORY       "disk"
#define WHITEOUT_PREFIX ".wh."
#define OPAQUE          ".wh..wh..opq"
/* Limit on entries under /disk/, which normally contains one file. */
#define MASKED_MAX 4096

/* Normalizes a path: "./disk//a/./b/" becomes "disk/a/b". Rejects "..". */
static int clean_path(const char *path, char ret[DC_TAR_PATH], struct dc_err *err)
{
    size_t len = 0;

    for (const char *at = path; *at;) {
        size_t n = strcspn(at, "/");

        if (n == 2 && strncmp(at, "..", 2) == 0)
            return dc_fail(err, DC_UNSUPPORTED, 0,
                           "a layer has an entry that leads out of the image: %.200s", path);
        if (n > 0 && !(n == 1 && *at == '.')) {
            if (len > 0)
                ret[len++] = '/';
            memcpy(ret + len, at, n);
            len += n;
        }
        at += n + (at[n] == '/');
    }
    ret[len] = '\0';
    return 0;
}

static bool is_masked(const struct dc_disk_search *s, const char *path)
{
    for (size_t i = 0; i < s->n; i++) {
        const struct dc_masked_path *h = &s->masked[i];

        if (strcmp(h->path, path) == 0
                ? h->itself
                : h->below && dc_path_is_under(path, h->path, strlen(h->path)))
            return true;
    }
    return false;
}

static int mask_path(struct dc_disk_search *s, const char *path, bool itself, bool below,
                     struct dc_err *err)
{
    if (s->n_all == MASKED_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the image has more than %d entries below /" DIRECTORY
                       "/; expected one file, the disk",
                       MASKED_MAX);
    if (s->n_all == s->cap) {
        size_t cap = DC_MAX(2 * s->cap, (size_t)16);
        struct dc_masked_path *more = realloc(s->masked, cap * sizeof *more);

        if (!more)
            return dc_fail(err, DC_NO_MEMORY, 0, "entries of the image");
        s->masked = more;
        s->cap = cap;
    }
    char *copy = strdup(path);
    if (!copy)
        return dc_fail(err, DC_NO_MEMORY, 0, "entries of the image");
    s->masked[s->n_all++] = (struct dc_masked_path){copy, itself, below};
    return 0;
}

/* If `path` is a whiteout, records what it hides in lower layers and sets `*ret`. */
static int handle_whiteout(struct dc_disk_search *s, char *path, bool *ret, struct dc_err *err)
{
    char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;

    *ret = strncmp(name, WHITEOUT_PREFIX, strlen(WHITEOUT_PREFIX)) == 0;
    if (!*ret)
        return 0;
    if (strcmp(name, OPAQUE) == 0) {
        *(slash ? slash : path) = '\0';
        return mask_path(s, path, false, true, err);
    }
    memmove(name, name + strlen(WHITEOUT_PREFIX), strlen(name + strlen(WHITEOUT_PREFIX)) + 1);
    return mask_path(s, path, true, true, err);
}

/* Matches `path` against the requested name, which is either absolute or relative to /disk/. */
static bool is_wanted(const struct dc_disk_search *s, const char *path)
{
    const char *wanted = s->wanted ? s->wanted : "";

    return !wanted[0] || strcmp(path + strlen(DIRECTORY "/"), wanted) == 0 ||
           (wanted[0] == '/' && strcmp(path, wanted + 1) == 0);
}

int dc_disk_search_entry(struct dc_disk_search *s, const char *path, enum dc_tar_type type,
                         bool *ret, struct dc_err *err)
{
    char clean[DC_TAR_PATH];
    bool mark = false;

    *ret = false;
    if (clean_path(path, clean, err) != 0)
        return -1;
    bool root = !strchr(clean, '/');
    bool concerns =
        dc_path_is_under(clean, DIRECTORY, strlen(DIRECTORY)) ||
        (root && (strcmp(clean, WHITEOUT_PREFIX DIRECTORY) == 0 || !strcmp(clean, OPAQUE)));
    if (!concerns)
        return 0;
    if (handle_whiteout(s, clean, &mark, err) != 0)
        return -1;
    if (mark)
        return 0;
    bool seen = !is_masked(s, clean);
    if (mask_path(s, clean, true, type != DC_TAR_DIRECTORY, err) != 0)
        return -1;
    if (!seen || type == DC_TAR_DIRECTORY || strcmp(clean, DIRECTORY) == 0 ||
        !is_wanted(s, clean))
        return 0;
    if (s->found[0])
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the image has more than one file below /" DIRECTORY
            "/: %.100s and %.100s; select one with the disk option, without /" DIRECTORY "/",
            s->found, clean);
    if (type != DC_TAR_FILE)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "%.200s in the image is a link or a device; expected the disk itself, a "
                       "regular file",
                       clean);
    (void)snprintf(s->found, sizeof s->found, "%.255s", clean);
    *ret = true;
    return 0;
}

void dc_disk_search_next_layer(struct dc_disk_search *s)
{
    s->n = s->n_all;
}

bool dc_disk_search_is_over(const struct dc_disk_search *s)
{
    for (size_t i = 0; i < s->n; i++) {
        const struct dc_masked_path *h = &s->masked[i];

        if (h->below && (h->path[0] == '\0' || strcmp(h->path, DIRECTORY) == 0))
            return true;
    }
    return false;
}

int dc_disk_search_end(const struct dc_disk_search *s, const char *image, struct dc_err *err)
{
    if (s->found[0])
        return 0;
    if (s->wanted && s->wanted[0] == '/' &&
        !dc_path_is_under(s->wanted + 1, DIRECTORY, strlen(DIRECTORY)))
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "%s cannot be imported from the image %s: only files below /" DIRECTORY
                       "/ are read, as in a containerDisk; build the image with the disk there",
                       s->wanted, image);
    if (s->wanted && s->wanted[0])
        return dc_fail(err, DC_NOT_FOUND, 0, "the image %s has no file %s%s", image,
                       s->wanted[0] == '/' ? "" : "/" DIRECTORY "/", s->wanted);
    return dc_with_problem(
        err, ORDINARY_IMAGE,
        dc_fail(err, DC_UNSUPPORTED, 0,
                "the image %s has no disk: expected one file below /" DIRECTORY
                "/, as in a containerDisk; use another image",
                image));
}

void dc_disk_search_done(struct dc_disk_search *s)
{
    for (size_t i = 0; i < s->n_all; i++)
        free(s->masked[i].path);
    free(s->masked);
    *s = (struct dc_disk_search){0};
}

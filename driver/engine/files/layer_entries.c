// SPDX-License-Identifier: Apache-2.0
/* files/layer_entries.c - sorts a layer's entries into those to extract and those to delete. */
#include "files/layer_entries.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "archive/entry_path.h"

#define MODE_TEXT 12

int layer_entries_init(struct layer_entries *l, const struct file_list *source,
                       const struct file_meta *meta, int dir, struct dc_err *err)
{
    const struct dc_source_spec patterns = {.include = source->include,
                                            .exclude = source->exclude},
                                none = {0};

    *l = (struct layer_entries){.meta = meta, .is_image = source->is_image};
    return file_list_init(&l->taken, &patterns, dir, err) == 0
               ? file_list_init(&l->deleted, &none, dir, err)
               : -1;
}

void layer_entries_done(struct layer_entries *l)
{
    file_list_done(&l->taken);
    file_list_done(&l->deleted);
}

int layer_entries_end(struct layer_entries *l, struct dc_err *err)
{
    char unused[DC_DIGEST_TEXT];

    return file_list_end(&l->taken, unused, err) == 0 ? file_list_end(&l->deleted, unused, err)
                                                      : -1;
}

static bool is_too_deep(const char *path)
{
    unsigned depth = 0;

    for (; *path; path++)
        depth += *path == '/';
    return depth >= LAYER_DEPTH_MAX;
}

bool layer_entry_get_mode(const struct file_entry *e, mode_t *ret)
{
    if (e->kind != FILE_DIRECTORY || !e->version[0])
        return false;
    *ret = (mode_t)strtoul(e->version, NULL, 8);
    return true;
}

static int add_whiteout(struct layer_entries *l, const char *path, const char *name,
                        struct dc_err *err)
{
    const struct file_entry e = {.path = path, .version = "", .digest = ""};

    if (!name[0] || strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a whiteout entry has no file name; rebuild the image");
    return file_list_add(&l->deleted, &e, err);
}

static int accept_file(struct layer_entries *l, struct dc_layer_entry *e, struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];

    if (e->link && !file_list_selects(&l->taken, e->link))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "it is a hard link to %s, which the patterns exclude; include both "
                       "files or neither",
                       entry_path_show(e->link, show));
    if (!e->link && !S_ISREG(e->mode) && !S_ISLNK(e->mode))
        return dc_fail(err, DC_UNSUPPORTED, 0, "a device node, FIFO or socket; exclude it");
    e->mode = file_meta_choose_file_mode(l->meta, e->mode, e->gid == 0);
    e->uid = l->meta->uid;
    e->gid = l->meta->gid;
    e->is_selected = true;
    l->files++;
    return 0;
}

/* Leaves `ret` unchanged if the layer does not decide the directory's mode. */
static void record_directory_mode(const struct layer_entries *l, const struct dc_layer_entry *e,
                                  char ret[MODE_TEXT])
{
    const mode_t mode = file_meta_choose_directory_mode(l->meta, e->mode, e->gid == 0);
    /* The layers of an artifact are equals, so none opens what another has made private. */
    const bool decides = l->is_image || mode != l->meta->directory_mode;

    /* No selected file can be below a directory that is too deep. */
    if (decides && l->meta->keeps_private_directories && !is_too_deep(e->path))
        (void)snprintf(ret, MODE_TEXT, "%o", (unsigned)mode);
}

int layer_entries_choose(void *arg, struct dc_layer_entry *e, struct dc_err *err)
{
    struct layer_entries *l = arg;
    const bool is_directory = !e->link && S_ISDIR(e->mode);
    const uint64_t before = l->taken.entries;
    char path[PATH_MAX + 1], mode[MODE_TEXT] = "";
    const struct file_entry entry = {.kind = is_directory ? FILE_DIRECTORY : FILE_REGULAR,
                                     .path = path,
                                     .version = mode,
                                     .digest = ""};
    size_t parent = 0;
    const char *name = entry_path_basename(e->path, &parent);

    if (is_directory && !e->path[0])
        return 0;
    if (l->is_image && strncmp(name, WHITEOUT, strlen(WHITEOUT)) == 0)
        return add_whiteout(l, e->path, name + strlen(WHITEOUT), err);
    if (is_directory)
        record_directory_mode(l, e, mode);
    (void)snprintf(path, sizeof path, "%s%s", e->path, is_directory ? "/" : "");
    if (file_list_add(&l->taken, &entry, err) != 0)
        return -1;
    if (l->taken.entries == before)
        return l->is_image || mode[0] ? file_list_add(&l->deleted, &entry, err) : 0;
    if (is_too_deep(e->path))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "its path is too deep; limit: %d path components", LAYER_DEPTH_MAX);
    return is_directory ? 0 : accept_file(l, e, err);
}

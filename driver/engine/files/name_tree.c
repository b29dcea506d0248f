// SPDX-License-Identifier: Apache-2.0
/*
 * files/name_tree.c - stores each directory as a search tree. LAYER_DEPTH_MAX bounds the
 * recursion.
 */
#include "files/name_tree.h"

#include <search.h>
#include <stdio.h>
#include <string.h>

#include "archive/entry_path.h"
#include "base/num.h"
#include "files/layer_entries.h"
#include "files/name_conflicts.h"

#define MEMORY_MAX    (16 * DC_MIB)       /* About 150,000 names. */
#define NODE_OVERHEAD 56                  /* Overhead of malloc() and tsearch() per node. */
#define FILE_SIZE_MAX (UINT64_C(1) << 44) /* File size limit that keeps the total below 2^62. */

struct name_node {
    void *below;
    uint64_t size;
    bool is_directory;
    bool is_linked; /* Has hard links, so removing this name may not free the data. */
    char name[];    /* The key in the parent's search tree. */
};

/* Compares two path components, each ended by a slash or NUL. */
static int compare_names(const void *a, const void *b)
{
    const size_t m = strcspn(a, "/"), n = strcspn(b, "/");

    return m != n ? (m < n ? -1 : 1) : memcmp(a, b, m);
}

/* Returns the `name_node` for a tsearch() node, whose first member points to the key. */
static struct name_node *node_of(void *found)
{
    return found ? (void *)(*(char **)found - offsetof(struct name_node, name)) : NULL;
}

static struct name_node *find_name(void **dir, const char *name)
{
    return node_of(tfind(name, dir, compare_names));
}

/*
 * Descends through the existing parent directories of `*path`. Returns the deepest one, and
 * leaves the remainder in `*path`.
 */
static void **find_directory(void **dir, const char **path)
{
    for (const char *slash; (slash = strchr(*path, '/')) != NULL; *path = slash + 1) {
        struct name_node *n = find_name(dir, *path);

        if (!n || !n->is_directory)
            break;
        dir = &n->below;
    }
    return dir;
}

/* --- Adding --- */

static struct name_node *add_node(struct name_tree *t, void **dir, const char *name,
                                  struct dc_err *err)
{
    const size_t len = strcspn(name, "/");
    dc_autofree struct name_node *n = calloc(1, sizeof *n + len + 1);

    if (!n || !tsearch(memcpy(n->name, name, len), dir, compare_names)) {
        (void)dc_fail(err, DC_NO_MEMORY, 0, "names of the files");
        return NULL;
    }
    t->memory += sizeof *n + len + NODE_OVERHEAD;
    t->names++;
    return dc_steal(n);
}

static int find_target(struct name_tree *t, const char *link, struct name_node **ret,
                       struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];
    const char *name = link;
    void **dir = find_directory(&t->layer, &name);

    *ret = strchr(name, '/') ? NULL : find_name(dir, name);
    if (!*ret || (*ret)->is_directory)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "it is a hard link to %s, which is not an earlier file in its layer; "
                       "create the archive again",
                       entry_path_show(link, show));
    (*ret)->is_linked = true;
    return 0;
}

int name_tree_add(struct name_tree *t, const struct file_entry *e, const char *link,
                  struct dc_err *err)
{
    struct name_node *n = NULL, *target = NULL;
    char path[PATH_MAX];
    unsigned depth = 0;

    if (link && find_target(t, link, &target, err) != 0)
        return -1;
    for (const char *name = e->path; *name; name += *name == '/') {
        const char *end = name + strcspn(name, "/");
        const bool is_directory = *end || e->kind == FILE_DIRECTORY;
        void **dir = n ? &n->below : &t->layer;

        if (t->memory > MEMORY_MAX || e->size > FILE_SIZE_MAX || depth++ > LAYER_DEPTH_MAX)
            return dc_fail(err, DC_EXHAUSTED, 0, "there are too many files to count");
        n = find_name(dir, name);
        if (n && !(n->is_directory && is_directory)) {
            (void)snprintf(path, sizeof path, "%.*s", (int)(end - e->path), e->path);
            return name_conflicts_fail(path, n->is_directory || is_directory, err);
        }
        n = n ? n : add_node(t, dir, name, err);
        if (!n)
            return -1;
        n->is_directory = is_directory;
        name = end;
    }
    if (!n || n->is_directory)
        return 0;
    n->size = target ? target->size : e->size;
    n->is_linked = target != NULL;
    t->files++;
    t->bytes += n->size;
    t->stored += target ? 0 : n->size;
    return 0;
}

/* --- Deleting --- */

static void empty_directory(struct name_tree *t, void **dir);

static void remove_node(struct name_tree *t, void **dir, struct name_node *n)
{
    empty_directory(t, &n->below);
    (void)tdelete(n->name, dir, compare_names);
    t->memory -= sizeof *n + strlen(n->name) + NODE_OVERHEAD;
    t->names--;
    t->files -= !n->is_directory;
    t->bytes -= n->size;
    t->stored -= n->is_linked ? 0 : n->size;
    free(n);
}

static void empty_directory(struct name_tree *t, void **dir)
{
    while (*dir)
        remove_node(t, dir, node_of(*dir));
}

void name_tree_delete(struct name_tree *t, const struct file_entry *e)
{
    const char *name = e->path;
    void **dir = find_directory(&t->lower, &name);

    if (strcmp(name, WHITEOUT_OPAQUE) == 0) {
        empty_directory(t, dir);
        return;
    }
    if (!strchr(name, '/') && strncmp(name, WHITEOUT, strlen(WHITEOUT)) == 0)
        name += strlen(WHITEOUT);
    struct name_node *n = find_name(dir, name);
    if (n && !(n->is_directory && e->kind == FILE_DIRECTORY))
        remove_node(t, dir, n);
}

void name_tree_done(struct name_tree *t)
{
    empty_directory(t, &t->layer);
    empty_directory(t, &t->lower);
}

/* --- Merging --- */

struct name_merge {
    struct name_tree *tree;
    bool replaces;
    char path[PATH_MAX];
};

static int merge_directory(struct name_merge *m, void **from, void **to, struct dc_err *err)
{
    const size_t len = strlen(m->path);

    while (*from) {
        struct name_node *n = node_of(*from), *old = find_name(to, n->name);

        (void)snprintf(m->path + len, sizeof m->path - len, "%s%s", len > 0 ? "/" : "",
                       n->name);
        if (old && old->is_directory && n->is_directory) {
            if (merge_directory(m, &n->below, &old->below, err) != 0)
                return -1;
            remove_node(m->tree, from, n);
            continue;
        }
        if (old && !m->replaces)
            return name_conflicts_fail(m->path, old->is_directory || n->is_directory, err);
        if (old)
            remove_node(m->tree, to, old);
        if (!tsearch(n->name, to, compare_names))
            return dc_fail(err, DC_NO_MEMORY, 0, "names of the files");
        (void)tdelete(n->name, from, compare_names);
    }
    return 0;
}

int name_tree_merge(struct name_tree *t, bool replaces, struct dc_err *err)
{
    struct name_merge m = {.tree = t, .replaces = replaces};

    return merge_directory(&m, &t->layer, &t->lower, err);
}

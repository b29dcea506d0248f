// SPDX-License-Identifier: Apache-2.0
/* archive/overrides.c - applies the user's patterns, owner and permissions to an archive. */
#include "archive/overrides.h"

#include <archive_entry.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/patterns.h"
#include "decant/cleanup.h"

/*
 * Directories need not match an include pattern, because an included file may follow and depend
 * on their permissions.
 */
static bool is_selected(struct overrides *o, const char *path, bool is_directory)
{
    const struct dc_archive_overrides *w = o->wanted;
    char name[PATH_MAX + 1];

    if (!path[0] || (!w->include && !w->exclude))
        return true;
    (void)snprintf(name, sizeof name, "%s%s", path, is_directory ? "/" : "");
    const uint64_t in = patterns_match_tree(w->include, name),
                   out = patterns_match_tree(w->exclude, name);
    o->included |= in;
    o->excluded |= out;
    return out == 0 && (in != 0 || is_directory || !w->include || !w->include[0]);
}

bool overrides_select_entry(struct overrides *o, const char *path, struct archive_entry *e)
{
    const struct dc_archive_overrides *w = o->wanted;
    const bool is_directory = archive_entry_filetype(e) == AE_IFDIR;
    const mode_t mode = is_directory ? w->directory_mode : w->file_mode,
                 old = archive_entry_perm(e);

    if (!is_selected(o, path, is_directory))
        return false;
    o->has_file |= !is_directory;
    if (w->has_owner) {
        archive_entry_set_uid(e, w->uid);
        archive_entry_set_gid(e, w->gid);
        /* Like chown(2), drop set-ID bits that were meant for another owner. */
        archive_entry_set_perm(e, is_directory ? old : old & 01777);
    }
    if (mode != 0) {
        archive_entry_acl_clear(e);
        /* An executable stays executable for everyone who can read it. */
        archive_entry_set_perm(e, !is_directory && (old & 0111) ? mode | (mode & 0444) >> 2
                                                                : mode);
    }
    return true;
}

static int adjust_directory(const struct dc_archive_overrides *w, struct tree *t,
                            const char *path, struct dc_err *err)
{
    dc_autoclose int fd = -1;

    if (tree_open_dir(t, path, &fd, err) != 0)
        return -1;
    if (w->has_owner && fchown(fd, w->uid, w->gid) != 0)
        return tree_fail_owner(errno, w->uid, w->gid, err);
    if (w->directory_mode != 0 && fchmod(fd, w->directory_mode) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno,
                       "set the permissions of its directory");
    return tree_flush_entry(t, fd, err);
}

int overrides_adjust_parents(struct overrides *o, struct tree *t, const char *path,
                             struct dc_err *err)
{
    char parent[PATH_MAX];
    const char *name;
    int dir;

    if (!o->wanted->has_owner && o->wanted->directory_mode == 0)
        return 0;
    if ((!o->has_root && adjust_directory(o->wanted, t, "", err) != 0) ||
        (path[0] && tree_make_parent(t, path, &dir, &name, err) != 0))
        return -1;
    o->has_root = true;
    for (const char *slash = strchr(path, '/'); slash; slash = strchr(slash + 1, '/')) {
        const size_t len = (size_t)(slash - path);

        (void)snprintf(parent, sizeof parent, "%.*s", (int)len, path);
        if (strncmp(o->previous, path, len + 1) != 0 &&
            adjust_directory(o->wanted, t, parent, err) != 0)
            return -1;
    }
    (void)snprintf(o->previous, sizeof o->previous, "%s", path);
    return 0;
}

int overrides_check_patterns(const struct overrides *o, struct dc_err *err)
{
    if (patterns_require_matches(o->wanted->include, o->included, "include", err) != 0)
        return -1;
    if (!o->has_file && (o->included | o->excluded) != 0)
        return dc_fail(
            err, DC_NOT_FOUND, 0,
            "the patterns exclude every file; change them so that at least one file matches");
    return 0;
}

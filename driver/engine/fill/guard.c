// SPDX-License-Identifier: Apache-2.0
/* fill/guard.c - keeps a fill from overwriting its source, or reading one that is in use. */
#include "fill/guard.h"

#include <stdio.h>
#include <unistd.h>

#include "base/system/sandbox_broker.h"
#include "fill/path_conflicts.h"
#include "location/source_kinds.h"
#include "sink/loop_devices.h"

static int check_paths(struct dc_fill_guard *g)
{
    return dc_refuse_path_conflict(g->spec, dc_find_path_conflict(g->spec, &g->source),
                                   &g->err);
}

/* An agent's volumes are not held, because it knows who else uses them. */
static int hold_source(struct dc_fill_guard *g)
{
    const struct dc_source_spec *source = &g->spec->source;
    char path[32] = "/dev/stdin";

    if (g->source.st_mode == 0)
        return 0;
    if (dc_source_has_trait(source, DC_TRAIT_PATH) &&
        !dc_source_has_trait(source, DC_TRAIT_LAYERS))
        return dc_source_hold_take(&g->hold, source->url, &g->err);
    if (!dc_source_has_trait(source, DC_TRAIT_PIPE))
        return 0;
    if (source->fd != STDIN_FILENO)
        (void)snprintf(path, sizeof path, "/proc/self/fd/%d", source->fd);
    return dc_source_hold_take(&g->hold, path, &g->err);
}

/* Opening a device exclusively detects partitions and mounts, but not loop devices. */
static int check_loop_devices(struct dc_fill_guard *g)
{
    struct stat target;

    if (g->source.st_mode == 0 || stat(g->spec->target_path, &target) != 0 ||
        !S_ISBLK(target.st_mode) ||
        !(dc_is_loop_device_of(&target, &g->source) ||
          dc_is_loop_device_of(&g->source, &target)))
        return 0;
    return dc_fail(&g->err, DC_BUSY, 0,
                   "the source and %s share their storage through a loop device; choose "
                   "another target",
                   g->spec->target_path);
}

int dc_fill_guard_take(struct dc_fill_guard *g, const struct dc_fill_spec *spec)
{
    if (dc_broker())
        return dc_source_has_trait(&spec->source, DC_TRAIT_PIPE)
                   ? dc_source_stat(&spec->source, &g->source, &g->err)
                   : 0;
    if (!spec->target_path || !spec->target_path[0])
        return dc_fail(&g->err, DC_BAD_INPUT, 0, "the fill has no target");
    g->spec = spec;
    if (dc_source_stat(&spec->source, &g->source, &g->err) != 0 || check_paths(g) != 0 ||
        hold_source(g) != 0)
        return -1;
    return check_loop_devices(g);
}

void dc_fill_guard_add_replaced(struct dc_fill_guard *g, const char *path)
{
    if (stat(path, &g->replaced) != 0)
        g->replaced = (struct stat){0};
}

void dc_fill_guard_check_input(struct dc_fill_guard *g, int fd, const char *path)
{
    struct stat st;

    if (g->err.kind != DC_OK || fstat(fd, &st) != 0)
        return;
    if (g->source.st_mode == 0)
        g->source = st;
    if (g->spec && (dc_path_is_file(g->spec->target_path, &st) ||
                    dc_journal_writes_file(g->spec->journal_path, &st) ||
                    dc_is_same_file_or_device(&g->replaced, &st)))
        (void)dc_fail(&g->err, DC_PRECONDITION, 0,
                      "%s is part of the source, so it cannot be the target or the journal; "
                      "choose another path",
                      path);
}

int dc_fill_guard_open_target(struct dc_fill_guard *g, bool keep, struct dc_target *ret,
                              struct dc_err *err)
{
    if (g->err.kind == DC_OK && check_paths(g) == 0) {
        if (dc_target_open(g->spec, keep, ret, err) != 0)
            return -1;
        /* If a file system ignores case, only an existing file shows which names are equal. */
        if (check_paths(g) == 0)
            return 0;
        dc_target_close(ret);
    }
    *err = g->err;
    return -1;
}

void dc_fill_guard_renew(struct dc_fill_guard *g)
{
    if (g->err.kind == DC_OK)
        (void)dc_source_hold_renew(&g->hold, &g->err);
}

void dc_fill_guard_release(struct dc_fill_guard *g)
{
    dc_source_hold_release(&g->hold);
    *g = (struct dc_fill_guard){0};
}

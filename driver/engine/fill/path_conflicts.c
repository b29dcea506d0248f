// SPDX-License-Identifier: Apache-2.0
/* fill/path_conflicts.c - compares the source, the target and the journal of a fill. */
#include "fill/path_conflicts.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/text.h"
#include "decant/cleanup.h"
#include "location/source_kinds.h"
#include "sink/loop_devices.h"

int dc_source_stat(const struct dc_source_spec *source, struct stat *ret, struct dc_err *err)
{
    DC_AUTO(dc_location_done) struct dc_location location = {0};
    struct dc_err why = {0}; /* The source reports its own errors when it is opened. */
    int rc = -1;

    if (dc_source_has_trait(source, DC_TRAIT_PIPE))
        rc = fstat(source->fd, ret);
    else if (dc_source_has_trait(source, DC_TRAIT_PATH))
        rc = dc_location_parse(source, &location, &why) == 0 ? stat(location.file, ret) : -1;
    else if (dc_source_has_trait(source, DC_TRAIT_VOLUME) &&
             !dc_source_has_trait(source, DC_TRAIT_PUSHED) && source->url)
        rc = stat(source->url, ret);
    if (rc != 0)
        *ret = (struct stat){0};
    return why.kind == DC_NO_MEMORY ? dc_fail(err, DC_NO_MEMORY, 0, "path of the source") : 0;
}

bool dc_path_is_file(const char *path, const struct stat *file)
{
    struct stat st;

    return file->st_mode != 0 && stat(path, &st) == 0 && dc_is_same_file_or_device(&st, file);
}

/* dc_file_write() replaces a journal by way of this file. */
static const char *name_temporary_file(const char *journal, char ret[PATH_MAX])
{
    if (snprintf(ret, PATH_MAX, "%s.tmp", journal) >= PATH_MAX)
        ret[0] = '\0';
    return ret;
}

bool dc_journal_writes_file(const char *journal, const struct stat *file)
{
    char temporary[PATH_MAX];

    return journal && (dc_path_is_file(journal, file) ||
                       dc_path_is_file(name_temporary_file(journal, temporary), file));
}

static const char *get_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash ? slash + 1 : path;
}

static const char *name_parent(const char *path, char ret[PATH_MAX])
{
    (void)snprintf(ret, PATH_MAX, "%.*s.", (int)(get_name(path) - path), path);
    return ret;
}

/* Returns whether both paths lead to the same file, or will once it has been created. */
static bool is_same_place(const char *one, const char *other)
{
    char parent[PATH_MAX];
    struct stat st;

    if (stat(one, &st) == 0)
        return dc_path_is_file(other, &st);
    return strcmp(one, other) == 0 || (strcmp(get_name(one), get_name(other)) == 0 &&
                                       stat(name_parent(one, parent), &st) == 0 &&
                                       dc_path_is_file(name_parent(other, parent), &st));
}

/* Mounts below /dev, such as /dev/shm, do not count. */
static bool is_in_dev(const char *path)
{
    char parent[PATH_MAX], real[PATH_MAX];
    struct stat dev, st;

    return realpath(name_parent(path, parent), real) &&
           (strcmp(real, "/dev") == 0 || dc_starts_with(real, "/dev/")) &&
           stat("/dev", &dev) == 0 && stat(real, &st) == 0 && st.st_dev == dev.st_dev;
}

enum dc_path_conflict dc_find_path_conflict(const struct dc_fill_spec *spec,
                                            const struct stat *source)
{
    const char *target = spec->target_path, *journal = spec->journal_path;
    char temporary[PATH_MAX];
    struct stat st;

    if (dc_path_is_file(target, source))
        return DC_CONFLICT_TARGET_IS_SOURCE;
    if (spec->target == DC_TARGET_FILE && (stat(target, &st) != 0 || S_ISREG(st.st_mode)) &&
        is_in_dev(target))
        return DC_CONFLICT_TARGET_IN_DEV;
    if (!journal)
        return DC_CONFLICT_NONE;
    if (dc_path_is_file(journal, source))
        return DC_CONFLICT_JOURNAL_IS_SOURCE;
    if (is_same_place(journal, target))
        return DC_CONFLICT_JOURNAL_IS_TARGET;
    if (is_in_dev(journal))
        return DC_CONFLICT_JOURNAL_IN_DEV;
    (void)name_temporary_file(journal, temporary);
    return dc_path_is_file(temporary, source) || is_same_place(temporary, target)
               ? DC_CONFLICT_JOURNAL_TEMPORARY
               : DC_CONFLICT_NONE;
}

int dc_refuse_path_conflict(const struct dc_fill_spec *spec, enum dc_path_conflict conflict,
                            struct dc_err *err)
{
    static const struct {
        bool is_about_target;
        const char *text;
    } problems[] = {
        [DC_CONFLICT_TARGET_IS_SOURCE] = {true, "is the source itself; choose another target"},
        [DC_CONFLICT_TARGET_IN_DEV] = {true, "is in /dev, where Decant does not write files; "
                                             "for a block device, use DC_TARGET_DEVICE"},
        [DC_CONFLICT_JOURNAL_IS_SOURCE] = {false, "is the source itself; choose another name"},
        [DC_CONFLICT_JOURNAL_IS_TARGET] = {false, "is the target itself; choose another name"},
        [DC_CONFLICT_JOURNAL_IN_DEV] = {false, "is in /dev; choose another directory"},
        [DC_CONFLICT_JOURNAL_TEMPORARY] = {false, "is written with the suffix .tmp, which is "
                                                  "the source or target; choose another name"},
    };

    if (conflict == DC_CONFLICT_NONE)
        return 0;
    const bool is_about_target = problems[conflict].is_about_target;
    return dc_fail(err, DC_BAD_INPUT, 0, "the %s %s %s", is_about_target ? "target" : "journal",
                   is_about_target ? spec->target_path : spec->journal_path,
                   problems[conflict].text);
}

// SPDX-License-Identifier: Apache-2.0
/* files/file_meta.c - the owner and permissions that a fill's spec requests. */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "archive/patterns.h"
#include "archive/untar_sink.h"
#include "base/num.h"
#include "files/file_writer.h"
#include "files/files_fill.h"

/* Parses "UID:GID", or a single number for both. */
static int parse_owner(const char *text, uid_t *ret_uid, gid_t *ret_gid, struct dc_err *err)
{
    const char *colon = strchr(text, ':');
    dc_autofree char *user = strndup(text, strcspn(text, ":"));
    uint64_t uid = 0, gid = 0;

    if (!user || !dc_parse_u64(user, &uid) || !dc_parse_u64(colon ? colon + 1 : user, &gid) ||
        uid >= UINT32_MAX || gid >= UINT32_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the owner is \"%.40s\"; expected numbers, such as 1000:1000", text);
    *ret_uid = (uint32_t)uid;
    *ret_gid = (uint32_t)gid;
    return 0;
}

/*
 * Validates the owner and modes. Directories need full owner permissions, since they get their
 * mode before they are filled and moved.
 */
int file_meta_parse(const struct dc_fill_spec *spec, struct file_meta *ret, struct dc_err *err)
{
    *ret = (struct file_meta){
        .uid = (uid_t)-1,
        .gid = (gid_t)-1,
        .file_mode = spec->file_mode ? spec->file_mode : 0644,
        .directory_mode = spec->directory_mode ? spec->directory_mode : 0755,
        .keeps_private_files = spec->file_mode == 0,
        .keeps_private_directories = spec->file_mode == 0 && spec->directory_mode == 0};
    if (ret->file_mode > 0777)
        return dc_fail(err, DC_BAD_INPUT, 0, "the file mode is %04o; expected 0777 at most",
                       spec->file_mode);
    if (ret->directory_mode > 03777 || (ret->directory_mode & 0700) != 0700)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the directory mode is %04o; expected one with all permissions for the "
                       "owner, such as 0750",
                       spec->directory_mode);
    return spec->owner ? parse_owner(spec->owner, &ret->uid, &ret->gid, err) : 0;
}

int dc_files_check_meta(const struct dc_fill_spec *spec, struct dc_err *err)
{
    struct file_meta meta;

    return file_meta_parse(spec, &meta, err);
}

int dc_files_set_overrides(const struct dc_fill_spec *spec, struct dc_archive_options *options,
                           struct dc_err *err)
{
    struct file_meta meta;

    if (file_meta_parse(spec, &meta, err) != 0 ||
        patterns_validate(spec->source.include, err) != 0 ||
        patterns_validate(spec->source.exclude, err) != 0)
        return -1;
    options->owners |= spec->owner != NULL;
    options->overrides = (struct dc_archive_overrides){.include = spec->source.include,
                                                       .exclude = spec->source.exclude,
                                                       .has_owner = spec->owner != NULL,
                                                       .uid = meta.uid,
                                                       .gid = meta.gid,
                                                       .file_mode = spec->file_mode,
                                                       .directory_mode = spec->directory_mode};
    return 0;
}

int dc_files_set_directory_meta(const struct dc_fill_spec *spec, int dir, struct dc_err *err)
{
    struct file_meta meta;
    struct stat st;

    if (!spec->owner && spec->directory_mode == 0)
        return 0;
    if (fstat(dir, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat it");
    if (file_meta_parse(spec, &meta, err) != 0)
        return -1;
    return file_meta_apply(
        &meta, dir, spec->directory_mode ? meta.directory_mode : st.st_mode & 07777, err);
}

// SPDX-License-Identifier: Apache-2.0
/* fill/inherit_access.c - gives a new file the access of the one it replaces or restores. */
#include "fill/inherit_access.h"

#include <endian.h>
#include <errno.h>
#include <libgen.h>
#include <linux/limits.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "base/num.h"
#include "base/system/part_file.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "sink/target.h"

#define POSIX_ACL  "system.posix_acl_access"
#define OWNER_ONLY ((mode_t)(S_IRUSR | S_IWUSR))

/* --- The access of a replaced file --- */

struct attribute_copy {
    int from, to;
    char names[XATTR_LIST_MAX], value[XATTR_SIZE_MAX], present[XATTR_SIZE_MAX];
};

static bool is_absent(ssize_t len)
{
    return len < 0 && (errno == ENODATA || errno == EOPNOTSUPP);
}

/* Returns true if the old file lacks the attribute, or the new one ends up with its value. */
static bool copy_attribute(struct attribute_copy *c, const char *name)
{
    const ssize_t len = fgetxattr(c->from, name, c->value, sizeof c->value);

    if (len < 0)
        return is_absent(len);
    return (fgetxattr(c->to, name, c->present, sizeof c->present) == len &&
            memcmp(c->value, c->present, (size_t)len) == 0) ||
           fsetxattr(c->to, name, c->value, (size_t)len, 0) == 0;
}

/* These attributes grant no access, so errors are ignored. */
static void copy_user_attributes(struct attribute_copy *c)
{
    const ssize_t len = flistxattr(c->from, c->names, sizeof c->names);

    for (const char *name = c->names; name - c->names < len; name += strlen(name) + 1) {
        if (dc_starts_with(name, "user.") && strcmp(name, DC_PART_MARKER) != 0)
            (void)copy_attribute(c, name);
    }
}

static bool copy_labels(struct attribute_copy *c)
{
    return copy_attribute(c, "security.selinux") && copy_attribute(c, "security.SMACK64");
}

/* An ACL has an entry for the file's group, so it would mean something else for another one. */
static bool copy_acls(struct attribute_copy *c, bool has_same_group)
{
    static const char *const names[] = {POSIX_ACL, "system.nfs4_acl"};

    /* The new file may have inherited the default ACL of its directory. */
    if (!is_absent(fgetxattr(c->to, POSIX_ACL, NULL, 0)) && fremovexattr(c->to, POSIX_ACL) != 0)
        return false;
    for (size_t i = 0; i < DC_LEN(names); i++) {
        if (!(has_same_group ? copy_attribute(c, names[i])
                             : is_absent(fgetxattr(c->from, names[i], NULL, 0))))
            return false;
    }
    return true;
}

static mode_t choose_mode(const struct stat *old, const struct stat *now)
{
    mode_t mode = old->st_mode & ACCESSPERMS;
    const mode_t common = mode & (mode >> 3) & S_IRWXO;

    /* With another group, users move between the classes "group" and "others". */
    if (now->st_gid != old->st_gid)
        mode = (mode & S_IRWXU) | common << 3 | common;
    /* The new owner is the caller, who could read and write the old file. */
    return now->st_uid != old->st_uid ? mode | OWNER_ONLY : mode;
}

int dc_inherit_access(int from, int to, bool *ret_is_exact, struct dc_err *err)
{
    dc_autofree struct attribute_copy *c = malloc(sizeof *c);
    struct stat old, now;

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "target");
    c->from = from;
    c->to = to;
    if (fstat(from, &old) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat the target");
    /* Some file systems have fixed owners and modes, so only the result is checked. */
    (void)fchmod(to, OWNER_ONLY);
    copy_user_attributes(c);
    const bool has_group = fchown(to, (uid_t)-1, old.st_gid) == 0 ||
                           (fstat(to, &now) == 0 && now.st_gid == old.st_gid);
    const bool has_rules = copy_labels(c) && copy_acls(c, has_group);
    const bool has_owner = fchown(to, old.st_uid, (gid_t)-1) == 0;
    if (fstat(to, &now) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat the new file");
    const mode_t mode = has_rules ? choose_mode(&old, &now) : OWNER_ONLY;
    /* A needless chmod() would rewrite an NFSv4 ACL. */
    if ((now.st_mode & ALLPERMS) != mode && fchmod(to, mode) != 0 &&
        (now.st_mode & ~old.st_mode & (S_IRWXG | S_IRWXO)) != 0)
        return dc_fail(err, DC_DEVICE, errno,
                       "give the new file the permissions of the target");
    *ret_is_exact = has_rules && has_group && (has_owner || now.st_uid == old.st_uid);
    return 0;
}

/* --- The access that a backup has recorded --- */

/* umask() can read the mask only by changing it for all threads. */
static mode_t read_umask(void)
{
    FILE *status = fopen("/proc/self/status", "re");
    mode_t mask = S_IRWXG | S_IRWXO;
    char line[128];

    if (!status)
        return mask;
    while (fgets(line, sizeof line, status)) {
        if (dc_starts_with(line, "Umask:"))
            mask = (mode_t)strtoul(line + strlen("Umask:"), NULL, 8);
    }
    (void)fclose(status);
    return mask;
}

/* Returns the permissions that open() allows a new file: a default ACL overrides the umask. */
static mode_t get_creation_limit(const char *path)
{
    dc_autofree char *copy = strdup(path), *acl = malloc(XATTR_SIZE_MAX);
    struct posix_acl_xattr_entry e;
    mode_t group = 0;

    if (!copy || !acl)
        return S_IRWXU;
    const ssize_t len =
        getxattr(dirname(copy), "system.posix_acl_default", acl, XATTR_SIZE_MAX);
    if (len <= 0)
        return ACCESSPERMS & ~read_umask();
    /* The mask, if there is one, follows the group and takes its place in the mode. */
    for (size_t at = sizeof(struct posix_acl_xattr_header); at + sizeof e <= (size_t)len;
         at += sizeof e) {
        memcpy(&e, acl + at, sizeof e);
        if (le16toh(e.e_tag) == ACL_GROUP_OBJ || le16toh(e.e_tag) == ACL_MASK)
            group = le16toh(e.e_perm);
    }
    return S_IRWXU | group << 3;
}

/* Returns the access to `s` that all users in the group class of the new file had. */
static mode_t get_group_access(const struct dc_file_stat *s, gid_t gid, bool has_acl)
{
    return s->mode & (s->gid == gid && !has_acl ? S_IRWXG : s->mode << 3 & S_IRWXG);
}

void dc_grant_recorded_access(int fd, const char *path,
                              const struct dc_disk_file_record *record)
{
    const bool has_acl = !is_absent(fgetxattr(fd, POSIX_ACL, NULL, 0));
    mode_t mode = DC_TARGET_FILE_MODE & get_creation_limit(path);
    struct stat st;

    if (fstat(fd, &st) != 0)
        return;
    if (record->is_recorded) {
        const bool could_enter =
            get_group_access(&record->directory, st.st_gid, has_acl) & S_IXGRP;

        mode &= (record->file.mode & S_IRWXU) |
                (could_enter ? get_group_access(&record->file, st.st_gid, has_acl) : 0);
    }
    if ((st.st_mode & ALLPERMS) != mode && fchmod(fd, mode) == 0)
        (void)fsync(fd);
}

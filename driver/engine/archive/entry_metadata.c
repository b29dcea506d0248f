// SPDX-License-Identifier: Apache-2.0
/*
 * archive/entry_metadata.c - sets the owner, permissions, attributes and times of unpacked
 * entries.
 */
#include "archive/entry_metadata.h"

#include <archive.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "archive/access.h"
#include "archive/entry_path.h"
#include "archive/safe_paths.h"
#include "archive/xattrs.h"
#include "decant/cleanup.h"

/* (uid_t)-1 is excluded because chown(2) treats it as "do not change". */
#define OWNER_MAX (UINT32_MAX - 1)

/* The validated metadata of an archive entry. */
struct meta {
    struct dc_buf acl; /* Holds the bytes of `access.acl`. */
    struct access access;
    uid_t uid;
    gid_t gid;
    bool has_owner;  /* Ownership is being restored, and the storage has not refused it. */
    bool is_reduced; /* The entry grants less than the archive does. */
    struct timespec times[2]; /* For utimensat(2). The access time is left unchanged. */
};

static void meta_done(struct meta *m)
{
    dc_buf_free(&m->acl);
}

static int read_meta(const struct meta_writer *w, struct archive_entry *e, struct meta *m,
                     struct dc_err *err)
{
    const struct dc_archive_options *o = w->options;
    const bool sets_owner = o->owners || o->is_volume_copy;
    const mode_t kept = sets_owner && !w->keeps_caller_as_owner ? 07777 : 01777;
    int64_t uid = archive_entry_uid(e), gid = archive_entry_gid(e);
    long nsec = archive_entry_mtime_is_set(e) ? archive_entry_mtime_nsec(e) : UTIME_OMIT;

    if (sets_owner && (uid < 0 || uid > OWNER_MAX || gid < 0 || gid > OWNER_MAX))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "its owner %lld:%lld is not a valid user and group ID; pack "
                       "the archive again, for example with tar --owner=0 --group=0",
                       (long long)uid, (long long)gid);
    *m = (struct meta){
        .acl = DC_BUF(ACL_BYTES),
        .uid = (uid_t)uid,
        .gid = (gid_t)gid,
        .has_owner = o->owners,
        .times = {{.tv_nsec = UTIME_OMIT}, {.tv_sec = archive_entry_mtime(e), .tv_nsec = nsec}},
    };
    if (o->xattrs && archive_entry_filetype(e) != AE_IFLNK &&
        acl_to_xattr(e, ARCHIVE_ENTRY_ACL_TYPE_ACCESS, o->owners, &m->acl, err) != 0)
        return -1;
    m->access = access_make(archive_entry_mode(e) & kept, m->acl.data, m->acl.len);
    return 0;
}

/* --- Owners --- */

/* Sets the user or the group of a backup's entry, and returns false if that is refused. */
static bool set_one_id(struct meta_writer *w, const struct meta_place *p, uid_t uid, gid_t gid)
{
    const bool is_user = gid == (gid_t)-1;
    uint64_t *refused = is_user ? &w->refused_uid : &w->refused_gid;
    const uint64_t id = (uint64_t)(is_user ? uid : gid) + 1;

    if (*refused == id)
        return false;
    const int sys = meta_place_set_owner(p, w->options, uid, gid);
    /* The root directory may belong to somebody else, which says nothing about new entries. */
    if (sys == EPERM && p->path[0])
        *refused = id;
    return sys == 0;
}

/*
 * Sets as much of a backup's ownership as is allowed, and makes up for the rest. Returns true
 * if both IDs were set.
 */
static bool set_ids_separately(struct meta_writer *w, const struct meta_place *p,
                               struct meta *m)
{
    const bool has_user =
        w->keeps_caller_as_owner ? m->uid == geteuid() : set_one_id(w, p, m->uid, (gid_t)-1);

    if (!has_user && access_replace_user(&m->access))
        m->is_reduced = true;
    const bool has_group = set_one_id(w, p, (uid_t)-1, m->gid);

    if (!has_group && access_replace_group(&m->access))
        m->is_reduced = true;
    return has_user && has_group;
}

/*
 * Whether an entry whose owner could not be set lacks something that the user expects. If the
 * source was on the same file server, the entry may have its recorded owner anyway.
 */
static bool is_owner_lost(const struct meta_writer *w, const struct meta_place *p,
                          const struct meta *m)
{
    const bool comes_with_volume = !p->path[0] || strcmp(p->path, "lost+found") == 0;
    struct stat st;

    if (!w->options->owners && (w->keeps_caller_as_owner || comes_with_volume))
        return false;
    return fstatat(p->fd, p->name, &st, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) != 0 ||
           st.st_uid != m->uid || st.st_gid != m->gid;
}

/*
 * Sets the owner, tolerating storage that refuses it. For an image layer the user chose the
 * owner explicitly, so a refusal is an error.
 */
static int set_owner(struct meta_writer *w, const struct meta_place *p, struct meta *m,
                     struct dc_err *err)
{
    const struct dc_archive_options *o = w->options;

    if (!o->owners && !o->is_volume_copy)
        return 0;
    if (!w->keeps_caller_as_owner) {
        if (fchownat(p->fd, p->name, m->uid, m->gid, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) == 0)
            return 0;
        if (o->choose || !tree_refuses_owner(errno))
            return tree_fail_owner(errno, m->uid, m->gid, err);
    }
    m->has_owner = false;
    if (o->is_volume_copy && set_ids_separately(w, p, m))
        return 0;
    if (!o->is_volume_copy) /* Set-ID bits would apply to the wrong owner. */
        m->access.mode &= ~(mode_t)(S_ISUID | S_ISGID);
    w->left->owners += is_owner_lost(w, p, m);
    return 0;
}

/* --- Extended attributes and ACLs --- */

static bool attribute_wanted(const struct meta_writer *w, const char *name,
                             const struct meta *m)
{
    const enum attribute_kind kind = attribute_kind_of(name);

    return kind == ATTRIBUTE_USER || (kind == ATTRIBUTE_CAPABILITY && m->has_owner) ||
           (kind == ATTRIBUTE_PRIVILEGED && w->options->is_volume_copy &&
            !w->keeps_caller_as_owner);
}

struct xattr {
    const char *name; /* NULL at the end of the list. */
    const void *value;
    size_t size;
};

static struct xattr read_xattr(struct archive_entry *e)
{
    struct xattr x = {0};

    return archive_entry_xattr_next(e, &x.name, &x.value, &x.size) == ARCHIVE_OK
               ? x
               : (struct xattr){0};
}

static bool is_copy_of(const struct xattr *copy, const struct xattr *x)
{
    return copy->name && x->name && attribute_is_encoded(x->name, copy->name) &&
           copy->size == x->size &&
           (x->size == 0 || memcmp(copy->value, x->value, x->size) == 0);
}

/*
 * Returns the next attribute, skipping duplicates. libarchive writes each as LIBARCHIVE.xattr
 * and then SCHILY.xattr, and reads both, but decodes only the first one's name. *ahead is a
 * one-item lookahead.
 */
static struct xattr next_unique_xattr(struct archive_entry *e, struct xattr *ahead)
{
    const struct xattr first = *ahead, second = read_xattr(e);
    const bool first_is_copy = is_copy_of(&first, &second);

    *ahead = first_is_copy || is_copy_of(&second, &first) ? read_xattr(e) : second;
    return first_is_copy ? second : first;
}

static int set_xattrs(const struct meta_writer *w, const struct meta_place *p,
                      struct archive_entry *e, const struct meta *m, struct dc_err *err)
{
    if (!w->options->xattrs)
        return 0;
    (void)archive_entry_xattr_reset(e);
    for (struct xattr ahead = read_xattr(e); ahead.name;) {
        const struct xattr x = next_unique_xattr(e, &ahead);
        /* Capabilities that a backup's file cannot get count as skipped. */
        bool is_set = attribute_kind_of(x.name) != ATTRIBUTE_CAPABILITY ||
                      !w->options->is_volume_copy || w->keeps_caller_as_owner;

        if (attribute_wanted(w, x.name, m) &&
            meta_place_set_attribute(p, w->options, x.name, x.value, x.size, &is_set, err) != 0)
            return -1;
        /* Like tar, skip what the file system rejects, since the file is still usable. */
        if (!is_set)
            meta_skipped_add(w->left, x.name, archive_entry_pathname(e));
    }
    return 0;
}

/* Sets the access ACL, or narrows the mode instead. */
static int set_access_acl(const struct meta_writer *w, const struct meta_place *p,
                          struct meta *m, struct dc_err *err)
{
    bool is_set = true;

    if (m->access.acl_len > 0 &&
        meta_place_set_attribute(p, w->options, ACL_ACCESS, m->access.acl, m->access.acl_len,
                                 &is_set, err) != 0)
        return -1;
    if (!is_set)
        access_drop_acl(&m->access);
    w->left->reduced += m->is_reduced || !is_set;
    return 0;
}

/* --- Whole entries --- */

int meta_apply_to_file(struct meta_writer *w, int fd, const char *path, struct archive_entry *e,
                       struct dc_err *err)
{
    const struct meta_place p = {.fd = fd, .name = "", .path = path};
    DC_AUTO(meta_done) struct meta m = {0};

    if (read_meta(w, e, &m, err) != 0 || set_owner(w, &p, &m, err) != 0 ||
        set_xattrs(w, &p, e, &m, err) != 0 || set_access_acl(w, &p, &m, err) != 0)
        return -1;
    if (fchmod(fd, m.access.mode) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "set its permissions");
    if (futimens(fd, m.times) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "set its modification time");
    return 0;
}

/* Removes what an existing directory would grant or pass on, and a backup does not contain. */
static void reset_directory(int fd)
{
    (void)fchmod(fd, S_IRWXU);
    acl_remove(fd, ACL_ACCESS);
    acl_remove(fd, ACL_DEFAULT);
}

int meta_apply_to_dir(struct meta_writer *w, int fd, const char *path, struct archive_entry *e,
                      struct deferred_dirs *later, struct dc_err *err)
{
    const struct meta_place p = {.fd = fd, .name = "", .path = path};
    const struct dc_archive_options *o = w->options;
    dc_autobuf struct dc_buf acl = DC_BUF(ACL_BYTES);
    DC_AUTO(meta_done) struct meta m = {0};
    struct stat st;

    if (o->is_volume_copy && (!path[0] || w->reuses_directories))
        reset_directory(fd);
    if (read_meta(w, e, &m, err) != 0 || set_owner(w, &p, &m, err) != 0 ||
        set_xattrs(w, &p, e, &m, err) != 0 || set_access_acl(w, &p, &m, err) != 0)
        return -1;
    /* Keep an existing setgid bit, which the volume's owner set up for group inheritance. */
    if (!m.has_owner && !o->is_volume_copy) {
        if (fstat(fd, &st) != 0)
            return dc_fail(err, tree_target_error_kind(errno), errno, "stat the directory");
        m.access.mode |= st.st_mode & S_ISGID;
    }
    /*
     * Keep the directory accessible during unpacking. A share's root may belong to another
     * user, and is then left unchanged.
     */
    if (fchmod(fd, m.access.mode | S_IRWXU) != 0)
        return !path[0] && errno == EPERM
                   ? 0
                   : dc_fail(err, tree_target_error_kind(errno), errno, "set its permissions");
    /* Defer the default ACL, which new files would inherit. */
    if (o->xattrs && acl_to_xattr(e, ARCHIVE_ENTRY_ACL_TYPE_DEFAULT, o->owners, &acl, err) != 0)
        return -1;
    return deferred_dirs_add(later, path, m.access.mode, &m.times[1], acl.data, acl.len, err);
}

int meta_apply_by_name(struct meta_writer *w, struct tree *t, const char *path,
                       struct archive_entry *e, struct dc_err *err)
{
    struct meta_place p = {.path = path};
    DC_AUTO(meta_done) struct meta m = {0};

    if (tree_make_parent(t, path, &p.fd, &p.name, err) != 0 || read_meta(w, e, &m, err) != 0 ||
        set_owner(w, &p, &m, err) != 0)
        return -1;
    if (archive_entry_filetype(e) != AE_IFLNK) {
        if (set_access_acl(w, &p, &m, err) != 0)
            return -1;
        if (tree_set_mode(p.fd, p.name, m.access.mode) != 0)
            return dc_fail(err, tree_target_error_kind(errno), errno, "set its permissions");
    }
    if (utimensat(p.fd, p.name, m.times, AT_SYMLINK_NOFOLLOW) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "set its modification time");
    return 0;
}

bool meta_admits_everyone(struct archive_entry *e)
{
    dc_autobuf struct dc_buf acl = DC_BUF(ACL_BYTES);

    if (acl_to_xattr(e, ARCHIVE_ENTRY_ACL_TYPE_ACCESS, false, &acl, &(struct dc_err){0}) != 0)
        return false;
    const struct access access = access_make(archive_entry_perm(e), acl.data, acl.len);
    return access_admits_everyone(&access);
}

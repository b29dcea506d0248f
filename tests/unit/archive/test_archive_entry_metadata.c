// SPDX-License-Identifier: Apache-2.0
/* unit/archive/test_archive_entry_metadata.c - owners, permissions, attributes and times of what was unpacked. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>

#include "archive_fixture.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/skip.h"
#include "lib/test.h"

/* If not 0, setting an attribute fails with this errno. */
static int no_xattr;
static bool disk_full;
static bool refuses_owners;

int __real_fsetxattr(int fd, const char *name, const void *value, size_t size, int flags);
int __wrap_fsetxattr(int fd, const char *name, const void *value, size_t size, int flags);
int __wrap_syncfs(int fd);
int __wrap_fstatvfs(int fd, struct statvfs *ret);
int __real_fchownat(int fd, const char *name, uid_t uid, gid_t gid, int flags);
int __wrap_fchownat(int fd, const char *name, uid_t uid, gid_t gid, int flags);

int __wrap_fchownat(int fd, const char *name, uid_t uid, gid_t gid, int flags)
{
    if (!refuses_owners)
        return __real_fchownat(fd, name, uid, gid, flags);
    errno = EPERM;
    return -1;
}

int __wrap_fsetxattr(int fd, const char *name, const void *value, size_t size, int flags)
{
    if (no_xattr == 0)
        return __real_fsetxattr(fd, name, value, size, flags);
    errno = no_xattr;
    return -1;
}

int __wrap_fstatvfs(int fd, struct statvfs *ret)
{
    (void)fd;
    *ret = (struct statvfs){.f_bavail = disk_full ? 0 : 1};
    return 0;
}

int __wrap_syncfs(int fd)
{
    (void)fd;
    return 0;
}

static struct stat look(const struct archive_run *r, const char *name)
{
    char path[256];
    struct stat st;

    (void)snprintf(path, sizeof path, "%s/%s", r->dir, name);
    assert_int_equal(lstat(path, &st), 0);
    return st;
}

/* Restores the permissions, so that the test can remove the directory. */
static void open_up(const struct archive_run *r, const char *name)
{
    char path[256];

    (void)snprintf(path, sizeof path, "%s/%s", r->dir, name);
    assert_int_equal(chmod(path, 0700), 0);
}

/* Reads an extended attribute of dir/name. Returns -1 if it does not exist. */
static ssize_t attribute(const struct archive_run *r, const char *name, const char *key,
                         char ret[256])
{
    char path[256];

    (void)snprintf(path, sizeof path, "%s/%s", r->dir, name);
    return lgetxattr(path, key, ret, 256);
}

static bool root(void)
{
    return geteuid() == 0;
}

TEST(modes_owners_and_times_are_applied)
{
    static const struct {
        const char *name;
        char type;
        unsigned mode, with_owners, without;
    } rows[] = {
        {"plain", '0', 0644, 0644, 0644},    {"none", '0', 010000, 0, 0},
        {"setuid", '0', 04755, 04755, 0755}, {"setgid", '0', 02755, 02755, 0755},
        {"all", '0', 07777, 07777, 01777},   {"dir", '5', 0750, 0750, 0750},
        {"drop", '5', 01777, 01777, 01777},  {"shut", '5', 0500, 0500, 0500},
        {"handed", '5', 02775, 02775, 0775},
    };
    mode_t before = umask(0077); /* the umask must have no effect */

    for (unsigned owners = 0; owners < (root() ? 2 : 1); owners++) {
        struct archive_run r;
        struct t_tar t = {0};

        archive_run_init(&r);
        r.options.owners = owners;
        for (size_t i = 0; i < DC_LEN(rows); i++)
            t_tar_add(&t, &(struct t_tar_entry){.name = rows[i].name,
                                                .type = rows[i].type,
                                                .mode = rows[i].mode,
                                                .uid = 1234,
                                                .gid = 5678,
                                                .mtime = 1000 + i});
        t_tar_end(&t);
        archive_run(&r, t.data, t.len);
        archive_went_well(&r);
        for (size_t i = 0; i < DC_LEN(rows); i++) {
            struct stat st = look(&r, rows[i].name);

            assert_int_equal(st.st_mode & 07777,
                             owners ? rows[i].with_owners : rows[i].without);
            assert_int_equal(st.st_uid, owners ? 1234 : geteuid());
            assert_int_equal(st.st_gid, owners ? 5678 : getegid());
            assert_int_equal(st.st_mtime, 1000 + i);
        }
        free(t.data);
        archive_run_done(&r);
    }
    (void)umask(before);
}

TEST(a_backup_counts_only_the_owners_that_differ)
{
    const unsigned uid = geteuid(), gid = getegid();
    struct t_tar t = {0};

    t_tar_add(&t, &(struct t_tar_entry){.name = "./", .type = '5', .mode = 0777, .uid = 9});
    t_tar_add(&t, &(struct t_tar_entry){.name = "lost+found", .type = '5', .uid = 9});
    t_tar_pax(&t, "SCHILY.xattr.security.capability", "x", 1);
    t_tar_add(&t, &(struct t_tar_entry){.name = "same", .uid = uid, .gid = gid});
    t_tar_add(&t, &(struct t_tar_entry){.name = "user", .uid = uid + 1, .gid = gid});
    t_tar_add(&t, &(struct t_tar_entry){.name = "group", .uid = uid, .gid = gid + 1});
    t_tar_end(&t);
    for (unsigned as_root = 0; as_root < 2; as_root++) {
        struct archive_run r;

        archive_run_init(&r);
        r.options.is_volume_copy = true;
        r.options.owners = as_root;
        refuses_owners = true;
        archive_run(&r, t.data, t.len);
        refuses_owners = false;
        archive_went_well(&r);
        assert_int_equal(r.counts.owners_skipped, as_root ? 4 : 2);
        assert_string_equal(r.counts.first_skipped, "security.capability of same");
        archive_run_done(&r);
    }
    free(t.data);
}

TEST(directory_metadata_is_applied_after_its_content)
{
    struct archive_run r;
    struct t_tar t = {0};

    archive_run_init(&r);
    t_tar_add(&t, &(struct t_tar_entry){.name = "./", .type = '5', .mode = 0711, .mtime = 5});
    t_tar_add(&t, &(struct t_tar_entry){.name = "d", .type = '5', .mode = 0777, .mtime = 6});
    t_tar_add(&t, &(struct t_tar_entry){.name = "d/e", .type = '5', .mode = 0500, .mtime = 7});
    t_tar_add(&t, &(struct t_tar_entry){.name = "d/e/x", .text = "x", .mtime = 8});
    t_tar_add(&t, &(struct t_tar_entry){.name = "d/f/x", .text = "x"});
    t_tar_add(&t, &(struct t_tar_entry){.name = "d/", .type = '5', .mode = 0500, .mtime = 9});
    t_tar_add(&t, &(struct t_tar_entry){.name = "d/e/y", .text = "y"});
    t_tar_add(&t, &(struct t_tar_entry){.name = "l", .type = '2', .link = "d", .mtime = 11});
    t_tar_end(&t);
    archive_run(&r, t.data, t.len);
    archive_went_well(&r);
    struct stat top = look(&r, "."), d = look(&r, "d"), e = look(&r, "d/e");
    assert_int_equal(top.st_mode & 07777, 0711);
    assert_int_equal(top.st_mtime, 5);
    assert_int_equal(d.st_mode & 07777, 0500);
    assert_int_equal(d.st_mtime, 9);
    assert_int_equal(e.st_mode & 07777, 0500);
    assert_int_equal(e.st_mtime, 7);
    assert_int_equal(look(&r, "d/e/x").st_mtime, 8);
    assert_int_equal(look(&r, "l").st_mtime, 11);
    archive_holds(r.dir, "d/e/y", "y");
    open_up(&r, "d");
    open_up(&r, "d/e");
    free(t.data);
    archive_run_done(&r);
}

/* A volume whose root hands its group down still does, when owners are not asked for. */
TEST(setgid_root_is_kept_without_owners)
{
    struct archive_run r;
    struct t_tar t = {0};

    archive_run_init(&r);
    r.options.owners = false;
    assert_int_equal(chmod(r.dir, 02770), 0);
    t_tar_add(&t, &(struct t_tar_entry){.name = "./", .type = '5', .mode = 0755});
    t_tar_end(&t);
    archive_run(&r, t.data, t.len);
    archive_went_well(&r);
    assert_int_equal(look(&r, ".").st_mode & 07777, 02755);
    free(t.data);
    archive_run_done(&r);
}

TEST(times_keep_nanoseconds_and_negative_values)
{
    struct archive_run r;
    struct t_tar t = {0};

    archive_run_init(&r);
    t_tar_pax(&t, "mtime", "1700000000.123456789", 20);
    t_tar_add(&t, &(struct t_tar_entry){.name = "exact", .text = ""});
    t_tar_pax(&t, "mtime", "-10.5", 5);
    t_tar_add(&t, &(struct t_tar_entry){.name = "early", .text = ""});
    t_tar_pax(&t, "mtime", "9223372036854775807.9999999999", 30);
    t_tar_add(&t, &(struct t_tar_entry){.name = "never", .text = ""});
    t_tar_end(&t);
    archive_run(&r, t.data, t.len);
    archive_went_well(&r);
    assert_int_equal(look(&r, "exact").st_mtim.tv_sec, 1700000000);
    assert_int_equal(look(&r, "exact").st_mtim.tv_nsec, 123456789);
    assert_true(look(&r, "early").st_mtim.tv_sec < 0);
    free(t.data);
    archive_run_done(&r);
}

TEST(invalid_owner_ids_are_refused)
{
    static const char *const ids[] = {"4294967295", "4294967296", "-1"};

    for (size_t i = 0; i < DC_LEN(ids); i++) {
        struct archive_run r;
        struct t_tar t = {0};

        archive_run_init(&r);
        t_tar_pax(&t, "uid", ids[i], strlen(ids[i]));
        t_tar_add(&t, &(struct t_tar_entry){.name = "x", .text = ""});
        t_tar_end(&t);
        r.options.owners = true;
        archive_run(&r, t.data, t.len);
        assert_int_equal(r.err.kind, DC_BAD_INPUT);
        assert_non_null(strstr(r.err.msg, "not a valid user"));
        r.options.owners = false;
        archive_run(&r, t.data, t.len);
        archive_went_well(&r);
        free(t.data);
        archive_run_done(&r);
    }
}

/* --- Attributes --- */

TEST(extended_attributes_are_restored)
{
    static const char cap[20] = {1, 0, 0, 2, 0, 4}; /* version 2, cap_net_bind_service */
    char got[256];

    for (unsigned owners = 0; owners < (root() ? 2 : 1); owners++) {
        struct archive_run r;
        struct t_tar t = {0};

        archive_run_init(&r);
        r.options.owners = owners;
        t_tar_pax(&t, "SCHILY.xattr.user.colour", "blue\0green", 10);
        t_tar_add(&t, &(struct t_tar_entry){.name = "f", .text = "x", .mode = 0444, .uid = 3});
        t_tar_pax(&t, "SCHILY.xattr.security.capability", cap, sizeof cap);
        t_tar_add(&t, &(struct t_tar_entry){.name = "c", .text = "x", .mode = 0755, .uid = 3});
        t_tar_pax(&t, "SCHILY.xattr.trusted.overlay.opaque", "y", 1);
        t_tar_add(&t, &(struct t_tar_entry){.name = "t", .text = "x"});
        t_tar_pax(&t, "SCHILY.xattr.user.of-dir", "d", 1);
        t_tar_add(&t, &(struct t_tar_entry){.name = "d", .type = '5', .mode = 0500});
        t_tar_pax(&t, "SCHILY.xattr.user.of-link", "l", 1);
        t_tar_add(&t, &(struct t_tar_entry){.name = "l", .type = '2', .link = "f"});
        t_tar_end(&t);
        archive_run(&r, t.data, t.len);
        archive_went_well(&r);
        assert_int_equal(attribute(&r, "f", "user.colour", got), 10);
        assert_memory_equal(got, "blue\0green", 10);
        assert_int_equal(attribute(&r, "d", "user.of-dir", got), 1);
        assert_int_equal(attribute(&r, "c", "security.capability", got),
                         owners ? (ssize_t)sizeof cap : -1);
        assert_int_equal(attribute(&r, "t", "trusted.overlay.opaque", got), -1);

        r.options.xattrs = false;
        archive_run(&r, t.data, t.len);
        archive_went_well(&r);
        assert_int_equal(attribute(&r, "f", "user.colour", got), -1);
        free(t.data);
        archive_run_done(&r);
    }
}

TEST(unsupported_attributes_are_skipped_unless_the_disk_is_full)
{
    static const struct {
        const char *name;
        int sys;
        bool full;
        enum dc_err_kind want;
    } rows[] = {
        {"attributes are not supported", EOPNOTSUPP, false, DC_OK},
        {"the value is too large", E2BIG, false, DC_OK},
        {"out of range", ERANGE, false, DC_OK},
        {"no space for the attribute only", ENOSPC, false, DC_OK},
        {"over quota for the attribute only", EDQUOT, false, DC_OK},
        {"the disk is full", ENOSPC, true, DC_NO_SPACE},
        {"an I/O error", EIO, false, DC_DEVICE},
        {"the quota is used up", EDQUOT, true, DC_NO_SPACE},
    };
    struct archive_run r;
    struct t_tar t = {0};

    archive_run_init(&r);
    t_tar_pax(&t, "SCHILY.xattr.user.colour", "blue", 4);
    t_tar_add(&t, &(struct t_tar_entry){.name = "f", .text = "x"});
    t_tar_pax(&t, "SCHILY.xattr.user.size", "9", 1);
    t_tar_add(&t, &(struct t_tar_entry){.name = "d", .type = '5', .mode = 0700});
    t_tar_end(&t);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        print_message("%s\n", rows[i].name);
        no_xattr = rows[i].sys;
        disk_full = rows[i].full;
        archive_run(&r, t.data, t.len);
        assert_int_equal(r.err.kind, rows[i].want);
        if (rows[i].want == DC_OK) {
            archive_holds(r.dir, "f", "x");
            assert_int_equal(r.counts.attributes_skipped, 2);
            assert_string_equal(r.counts.first_skipped, "user.colour of f");
        } else {
            assert_non_null(strstr(r.err.msg, "entry f: set its attribute user.colour"));
        }
    }
    no_xattr = 0;
    disk_full = false;
    free(t.data);
    archive_run_done(&r);
}

/* --- ACLs --- */

#define OBJ "\xff\xff\xff\xff"

TEST(acls_are_restored)
{
    static const char access[] =
        "user::rw-,user:70000:r--,user:7:rwx,group::r--,mask::rwx,other::---";
    static const char defaults[] = "user::rwx,group::r-x,group:9:rwx,mask::rwx,other::---";
    static const char want[] = "\2\0\0\0"
                               "\1\0\6\0" OBJ "\2\0\7\0\7\0\0\0"
                               "\2\0\4\0\x70\x11\1\0"
                               "\4\0\4\0" OBJ "\x10\0\7\0" OBJ "\x20\0\0\0" OBJ;
    struct archive_run r;
    struct t_tar t = {0};
    char got[256];

    if (!root())
        skip_without("root");
    archive_run_init(&r);
    t_tar_pax(&t, "SCHILY.acl.access", access, sizeof access - 1);
    t_tar_add(&t, &(struct t_tar_entry){.name = "f", .text = "x", .mode = 0670});
    t_tar_pax(&t, "SCHILY.acl.default", defaults, sizeof defaults - 1);
    t_tar_add(&t, &(struct t_tar_entry){.name = "d", .type = '5', .mode = 0755});
    t_tar_add(&t, &(struct t_tar_entry){.name = "d/x", .text = "x", .mode = 0640});
    t_tar_end(&t);
    archive_run(&r, t.data, t.len);
    archive_went_well(&r);
    assert_int_equal(attribute(&r, "f", "system.posix_acl_access", got), sizeof want - 1);
    assert_memory_equal(got, want, sizeof want - 1);
    assert_int_equal(look(&r, "f").st_mode & 07777, 0670);
    assert_int_equal(attribute(&r, "d", "system.posix_acl_default", got), 4 + 5 * 8);
    /* Files in the directory have not inherited its default ACL. */
    assert_int_equal(attribute(&r, "d/x", "system.posix_acl_access", got), -1);
    assert_int_equal(look(&r, "d/x").st_mode & 07777, 0640);
    free(t.data);
    archive_run_done(&r);
}

TEST(acl_entry_without_a_numeric_id_is_refused)
{
    static const char access[] =
        "user::rw-,user:somebody-unknown:rwx,group::r--,mask::rwx,other::---";
    struct archive_run r;
    struct t_tar t = {0};

    archive_run_init(&r);
    r.options.owners = true;
    t_tar_pax(&t, "SCHILY.acl.access", access, sizeof access - 1);
    t_tar_add(&t, &(struct t_tar_entry){
                      .name = "f", .text = "x", .uid = geteuid(), .gid = getegid()});
    t_tar_end(&t);
    archive_run(&r, t.data, t.len);
    assert_int_equal(r.err.kind, DC_UNSUPPORTED);
    assert_non_null(strstr(r.err.msg, "refers to somebody-unknown without a numeric ID"));
    r.options.xattrs = false;
    archive_run(&r, t.data, t.len);
    archive_went_well(&r);
    free(t.data);
    archive_run_done(&r);
}

TEST(unknown_sparse_header_is_refused)
{
    static const struct {
        const char *key, *value;
    } rows[] = {{"GNU.sparse.map", "1,b"}, {"GNU.sparse.major", "7"}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct archive_run r;
        struct t_tar t = {0};

        archive_run_init(&r);
        t_tar_pax(&t, rows[i].key, rows[i].value, strlen(rows[i].value));
        t_tar_add(&t, &(struct t_tar_entry){.name = "f", .text = "x"});
        t_tar_end(&t);
        archive_run(&r, t.data, t.len);
        assert_int_equal(r.err.kind, DC_UNSUPPORTED);
        assert_non_null(strstr(r.err.msg, "entry f: part of its header was not understood"));
        assert_false(archive_there(r.dir, "f"));
        free(t.data);
        archive_run_done(&r);
    }
}

// SPDX-License-Identifier: Apache-2.0
/* unit/archive/test_archive_access.c - narrowed permissions admit nobody new, for every ACL. */
#include <endian.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <sys/stat.h>

#include "archive/access.h"
#include "lib/test.h"

struct acl {
    struct posix_acl_xattr_header header;
    struct posix_acl_xattr_entry entries[6];
};
enum { OWNER, USER, GROUP, LISTED_GROUP, MASK, OTHER };
/* What a user can be. */
enum { WAS_OWNER = 1, IS_LISTED = 2, IN_OLD_GROUP = 4, IN_NEW_GROUP = 8, IN_LISTED = 16 };
/* What a restore can lose. */
enum { LOSES_USER = 1, LOSES_GROUP = 2, LOSES_ACL = 4 };

/* `digits` has an octal digit for each entry. */
static struct acl make_acl(unsigned digits)
{
    static const uint16_t tags[] = {ACL_USER_OBJ, ACL_USER, ACL_GROUP_OBJ,
                                    ACL_GROUP,    ACL_MASK, ACL_OTHER};
    struct acl acl = {0};

    for (unsigned i = 0; i < 6; i++)
        acl.entries[i] = (struct posix_acl_xattr_entry){
            .e_tag = htole16(tags[i]), .e_perm = htole16(digits >> 3 * (5 - i) & 7)};
    return acl;
}

/* The access check of acl(5), for single permissions. Linux skips an ACL with an empty mask. */
static unsigned get_granted(const struct access *a, const struct acl *acl, unsigned who,
                            unsigned lost)
{
    const bool in_group = who & (lost & LOSES_GROUP ? IN_NEW_GROUP : IN_OLD_GROUP);
    const unsigned mask = a->mode >> 3 & 7;

    if ((who & WAS_OWNER) && !(lost & LOSES_USER))
        return a->mode >> 6 & 7;
    if (a->acl_len == 0 || mask == 0)
        return in_group ? mask : a->mode & 7;
    if (who & IS_LISTED)
        return le16toh(acl->entries[USER].e_perm) & mask;
    if (!in_group && !(who & IN_LISTED))
        return a->mode & 7;
    return ((in_group ? le16toh(acl->entries[GROUP].e_perm) : 0u) |
            (who & IN_LISTED ? le16toh(acl->entries[LISTED_GROUP].e_perm) : 0u)) &
           mask;
}

static void check_losses(mode_t mode, unsigned digits, size_t acl_len)
{
    struct acl original = make_acl(digits);
    const struct access before = access_make(mode, (char *)&original, acl_len);

    for (unsigned lost = 1; lost < 8; lost++) {
        struct acl acl = original;
        struct access after = access_make(mode, (char *)&acl, acl_len);

        if (lost & LOSES_USER)
            (void)access_replace_user(&after);
        if (lost & LOSES_GROUP)
            (void)access_replace_group(&after);
        if (lost & LOSES_ACL)
            access_drop_acl(&after);
        for (unsigned who = 0; who < 32; who++)
            if (get_granted(&after, &acl, who, lost) & ~get_granted(&before, &original, who, 0))
                fail_msg("mode %o, ACL %06o, losses %u: user %u gains", mode, digits, lost,
                         who);
    }
}

TEST(nobody_gains_access)
{
    for (mode_t mode = 0; mode <= 0777; mode++)
        check_losses(mode, 0, 0);
    /* Two permissions show all that three would. */
    for (unsigned digits = 0; digits <= 0333333; digits++)
        if (!(digits & 0444444))
            check_losses(0, digits, sizeof(struct acl));
}

TEST(no_more_is_removed_than_necessary)
{
    struct acl acl = make_acl(0676464);
    struct access a = access_make(06755, NULL, 0);

    assert_true(access_replace_user(&a));
    assert_int_equal(a.mode, 02755);
    assert_true(access_replace_group(&a));
    assert_int_equal(a.mode, 0755);
    assert_false(access_replace_user(&a) || access_replace_group(&a));
    a = access_make(01000, (char *)&acl, sizeof acl);
    access_drop_acl(&a);
    assert_int_equal(a.mode, 01664);
}

TEST(one_excluded_user_closes_a_directory)
{
    struct acl open = make_acl(0711111), closed = make_acl(0765555);
    const struct access with_open = access_make(0, (char *)&open, sizeof open);
    const struct access with_closed = access_make(0, (char *)&closed, sizeof closed);

    assert_true(access_admits_everyone(&with_open));
    assert_false(access_admits_everyone(&with_closed));
    assert_true(access_admits_everyone(&(struct access){.mode = 0711}));
    assert_false(access_admits_everyone(&(struct access){.mode = 0705}));
}

// SPDX-License-Identifier: Apache-2.0
/* test_disk_image_size.c - the arithmetic of file systems and claims. */
#include "base/num.h"
#include "lib/test.h"
#include "node/volume.h"

TEST(image_size_follows_the_available_space)
{
    static const struct {
        const char *name;
        uint64_t available, capacity, file, max;
    } cases[] = {
        {"no space", 0, DC_GIB, 0, 0},
        {"less than a MiB is usable", DC_MIB, DC_GIB, 0, DC_MIB - 17 * 1024},
        /* An ext4 of 22 MiB holds an image of 18 MiB. */
        {"a small ext4", 19200 * 1024, 22 * DC_MIB, 18 * DC_MIB, 18900 * 1024 - 19200},
        /* An ext4 of 1 GiB offers a bit less than 0.94: what it offers decides. */
        {"the free space is the limit", 900 * DC_MIB, DC_GIB, 898 * DC_MIB,
         900 * DC_MIB - DC_MIB - 900 * 1024},
        /* An xfs of 10 GiB offers more: the claim decides what the VM sees. */
        {"the PVC's size is the limit", 10100 * DC_MIB, 10 * DC_GIB, 9625 * DC_MIB,
         10100 * DC_MIB - DC_MIB - 10100 * 1024},
        {"an unknown capacity", 1000 * DC_MIB, 0, 940 * DC_MIB,
         1000 * DC_MIB - DC_MIB - 1000 * 1024},
        {"the largest sizes", UINT64_MAX, UINT64_MAX, 17339939429286936576ull,
         18428729675199021056ull},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct dc_image_size s = dc_image_size_of(cases[i].available, cases[i].capacity);

        print_message("%s\n", cases[i].name);
        assert_true(s.file == cases[i].file);
        assert_true(s.max == cases[i].max);
        assert_true(s.file % DC_MIB == 0 && s.file <= s.max);
    }
}

TEST(required_pvc_size_follows_the_image_size)
{
    static const struct {
        const char *name;
        uint64_t image;
        bool block;
        uint64_t capacity, max, needed;
    } cases[] = {
        {"one byte on a Block volume", 1, true, 0, 0, DC_MIB},
        {"a whole GiB on a Block volume", DC_GIB, true, DC_MIB, DC_MIB, DC_GIB},
        {"a Block volume is rounded up to a MiB", DC_GIB + 1, true, 0, 0, DC_GIB + DC_MIB},
        {"a file system adds its overhead", 94 * DC_MIB, false, 0, 0, 112 * DC_MIB},
        {"a file system is rounded up to a MiB", 94 * DC_MIB + 1, false, 0, 0, 113 * DC_MIB},
        {"a small ext4 has more overhead", 94 * DC_MIB, false, 50 * DC_MIB, 40 * DC_MIB,
         118 * DC_MIB},
        {"a file system with little overhead", 94 * DC_MIB, false, 50 * DC_MIB, 49 * DC_MIB,
         112 * DC_MIB},
        {"the size saturates on a file system", UINT64_MAX, false, 0, 0, UINT64_MAX},
        {"the size saturates on a Block volume", UINT64_MAX, true, 0, 0, UINT64_MAX},
        {"an empty image", 0, false, 0, 0, 0},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        print_message("%s\n", cases[i].name);
        assert_true(dc_image_get_required_pvc_size(cases[i].image, cases[i].block,
                                                   cases[i].capacity,
                                                   cases[i].max) == cases[i].needed);
    }
}

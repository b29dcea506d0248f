// SPDX-License-Identifier: Apache-2.0
/*
 * archive/attribute.c - see attribute.h.
 *
 * Anybody can write an archive. Of trusted.*, GlusterFS, Lustre and XFS keep their own state there, so only that of
 * overlayfs is kept, without which the layers of a container runtime in the volume show deleted files again.
 */
#include "archive/attribute.h"

#include <stdio.h>
#include <string.h>

#include "archive/acl.h"
#include "base/num.h"

enum attribute_kind attribute_kind_of(const char *name)
{
    /* A name that ends in a dot stands for all that begin with it. */
    static const struct {
        const char *name;
        enum attribute_kind kind;
    } known[] = {
        {"user.", ATTRIBUTE_USER},
        {"security.capability", ATTRIBUTE_CAPABILITY},
        {ACL_ACCESS, ATTRIBUTE_ACL},
        {ACL_DEFAULT, ATTRIBUTE_ACL},
        {"security.NTACL", ATTRIBUTE_PRIVILEGED}, /* Samba's access lists */
        {"trusted.overlay.", ATTRIBUTE_PRIVILEGED},
        {"security.selinux", ATTRIBUTE_IMPLIED},
        {"trusted.SGI_ACL_FILE", ATTRIBUTE_IMPLIED},
        {"trusted.SGI_ACL_DEFAULT", ATTRIBUTE_IMPLIED},
    };

    for (size_t i = 0; i < DC_LEN(known); i++) {
        size_t len = strlen(known[i].name);

        if (strncmp(name, known[i].name, len) == 0 &&
            (known[i].name[len - 1] == '.') == (name[len] != '\0'))
            return known[i].kind;
    }
    return ATTRIBUTE_OTHER;
}

bool attribute_is_encoded(const char *name, const char *encoded)
{
    for (; *name; name++) {
        unsigned char c = (unsigned char)*name;
        bool plain = c > ' ' && c < 0x7f && c != '%' && c != '=';
        char written[4];
        size_t len = (size_t)snprintf(written, sizeof written, plain ? "%c" : "%%%02X", c);

        if (strncmp(encoded, written, len) != 0)
            return false;
        encoded += len;
    }
    return !*encoded;
}

const char *attribute_path(int dir, const char *name, char ret[ATTRIBUTE_PATH])
{
    (void)snprintf(ret, ATTRIBUTE_PATH, "/proc/self/fd/%d/%s", dir, name);
    return ret;
}

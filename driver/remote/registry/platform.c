// SPDX-License-Identifier: Apache-2.0
/* registry/platform.c - names of architectures: the kernel's, and Go's (go tool dist list). */
#include "registry/platform.h"

#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>

#include "base/num.h"

/* "linux/x86_64" as "linux/amd64": some write the kernel's names into images, and people type them. */
static void name_as_go(const char *platform, char ret[DC_PLATFORM])
{
    static const char *const names[][2] = {{"x86_64", "amd64"}, {"aarch64", "arm64"},
                                           {"armv7l", "arm"},   {"armv6l", "arm"},
                                           {"i686", "386"},     {"loongarch64", "loong64"}};
    const char *slash = strchr(platform, '/'), *name = slash ? slash + 1 : platform;
    size_t len = strcspn(name, "/");

    (void)snprintf(ret, DC_PLATFORM, "%s", platform);
    for (size_t i = 0; i < DC_LEN(names); i++) {
        if (strlen(names[i][0]) == len && strncmp(name, names[i][0], len) == 0)
            (void)snprintf(ret, DC_PLATFORM, "%.*s%s%s", (int)(name - platform), platform,
                           names[i][1], name + len);
    }
}

void dc_platform_own(char ret[DC_PLATFORM])
{
    struct utsname machine = {0};
    char platform[DC_PLATFORM];

    (void)uname(&machine);
    (void)snprintf(platform, sizeof platform, "linux/%.50s", machine.machine);
    name_as_go(platform, ret);
}

bool dc_platform_matches(const char *have, const char *want)
{
    char has[DC_PLATFORM], wants[DC_PLATFORM];

    name_as_go(have, has);
    name_as_go(want, wants);
    size_t len = strlen(wants);
    return strncmp(has, wants, len) == 0 && (has[len] == '\0' || has[len] == '/');
}

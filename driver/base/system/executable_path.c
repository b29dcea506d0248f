// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/executable_path.c - finds the path with which the program can re-execute itself.
 */
#include "base/system/executable_path.h"

#include <errno.h>
#include <sys/auxv.h>

/*
 * /proc/self/exe works even after an upgrade has replaced the binary. However, it points to the
 * dynamic linker if that was run as a command, as in the packaged kubectl plugin. In that case
 * AT_BASE is 0, and argv[0] is the path of the launcher.
 */
const char *dc_get_executable_path(void)
{
    if (getauxval(AT_BASE) == 0 && program_invocation_name[0] == '/')
        return program_invocation_name;
    return "/proc/self/exe";
}

// SPDX-License-Identifier: Apache-2.0
/* embed/embed.c - initialises and shuts down libdecant in a vendor's program. */
#include "decant/decant.h"
#include "embed/version.h"
#include "rpc/host_program.h"
#include "rpc/rpc.h"

int dc_init_for(unsigned built_for, struct dc_err *err)
{
    dc_err_clear(err);
    if (!dc_version_is_compatible(built_for, DC_VERSION_NUMBER))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "built for libdecant %u.%u.%u, but %s is installed: rebuild the "
                       "program, or install the version that it requires",
                       built_for / 1000000, built_for / 1000 % 1000, built_for % 1000,
                       DC_VERSION_TEXT);
    dc_rpc_init_in_host();
    return 0;
}

void dc_exit(void)
{
    dc_rpc_exit();
}

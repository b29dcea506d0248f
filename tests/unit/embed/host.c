// SPDX-License-Identifier: Apache-2.0
/* A host of the shared library keeps gRPC's logger if, and only if, it links gRPC itself. */
#include <stdio.h>
#include <string.h>

#include "decant/decant.h"
#include "lib/grpc_log.h"

int main(int argc, char **argv)
{
    struct dc_err err = {0};

    if (argc != 2 || dc_init(&err) != 0)
        return 1;
    const bool has_kept_logger = t_grpc_logs_to_stderr();
    dc_exit();
    printf("the host has %s gRPC's logger\n", has_kept_logger ? "kept" : "lost");
    return has_kept_logger == (strcmp(argv[1], "with") == 0) ? 0 : 1;
}

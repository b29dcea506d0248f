// SPDX-License-Identifier: Apache-2.0
/* confine/main.c - decant-confined: the child of decant-node. Without gRPC it starts sooner, and takes less memory. */
#include <stdio.h>

#include "confine/confine.h"

int main(int argc, char **argv)
{
    dc_confined_main(argc, argv);
    (void)fputs("decant-confined is started by decant-node, and is not a command\n", stderr);
    return 2;
}

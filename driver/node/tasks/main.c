// SPDX-License-Identifier: Apache-2.0
/*
 * node/tasks/main.c - decant-confined, the sandboxed child of decant-node. It does not link
 * gRPC, so it starts faster and uses less memory.
 */
#include <stdio.h>

#include "base/program/startup.h"
#include "node/tasks/tasks.h"
#include "sandbox/sandbox.h"

int main(int argc, char **argv)
{
    (void)dc_disable_core_dumps();
    dc_sandboxed_main(argc, argv, dc_agent_tasks);
    (void)fputs("decant-confined is started by decant-node, and is not a command\n", stderr);
    return 2;
}

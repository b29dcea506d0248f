// SPDX-License-Identifier: Apache-2.0
/* rpc/host_program.h - shares gRPC with the program that has loaded libdecant. */
#pragma once
#include <stdbool.h>

/* Returns true if gRPC is already initialised, or code other than Decant's links it. */
bool dc_rpc_host_uses_grpc(void);
/*
 * Like dc_rpc_init(), but leaves gRPC's logging and deadlock detection to a host that uses gRPC
 * itself.
 */
void dc_rpc_init_in_host(void);

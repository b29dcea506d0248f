// SPDX-License-Identifier: Apache-2.0
/* The installed gRPC library has the switch for its lock checks. */
#include "lib/test.h"
#include "rpc/rpc_priv.h"

TEST(lock_checks_of_grpc_can_be_disabled)
{
    dc_rpc_init();
    assert_true(dc_rpc_stop_lock_checks());
    dc_rpc_exit();
}

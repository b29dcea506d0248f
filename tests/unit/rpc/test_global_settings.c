// SPDX-License-Identifier: Apache-2.0
/* Decant's programs silence gRPC, and libdecant leaves a host's gRPC alone. */
#include "lib/grpc_log.h"
#include "lib/test.h"
#include "rpc/host_program.h"
#include "rpc/rpc_priv.h"

/* This test comes first, because the settings cannot be undone. */
TEST(a_host_that_has_initialised_grpc_keeps_its_logger)
{
    assert_false(dc_rpc_host_uses_grpc());
    grpc_init();
    dc_rpc_init_in_host();
    assert_true(t_grpc_logs_to_stderr());
    dc_rpc_exit();
    grpc_shutdown_blocking();
}

TEST(programs_keep_grpc_off_standard_error)
{
    dc_rpc_init();
    assert_false(t_grpc_logs_to_stderr());
    dc_rpc_exit();
}

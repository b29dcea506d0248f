// SPDX-License-Identifier: Apache-2.0
/* The installed gRPC library has the switch for its lock checks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rpc/rpc_priv.h"

static void lock_checks_of_grpc_can_be_disabled(void **state)
{
    (void)state;
    dc_rpc_init();
    assert_true(dc_rpc_stop_lock_checks());
    dc_rpc_exit();
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(lock_checks_of_grpc_can_be_disabled)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}

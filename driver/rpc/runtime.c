// SPDX-License-Identifier: Apache-2.0
/* rpc/runtime.c - gRPC initialisation, shutdown and completion queues. */
#include <assert.h>
#include <grpc/compression.h>
#include <string.h>

#include "base/program/startup.h"
#include "rpc/host_program.h"
#include "rpc/rpc_priv.h"

static void init_library(bool changes_global_settings)
{
    dc_disable_openssl_atexit();
    if (changes_global_settings) {
        dc_rpc_quieten_library();
        (void)dc_rpc_stop_lock_checks();
    }
    grpc_init();
    dc_rpc_release_startup_memory();
}

void dc_rpc_init(void)
{
    init_library(true);
}

void dc_rpc_init_in_host(void)
{
    init_library(!dc_rpc_host_uses_grpc());
}

void dc_rpc_exit(void)
{
    grpc_shutdown_blocking(); /* Block, so that no gRPC thread outlives main(). */
}

__attribute__((noinline)) void dc_rpc_wipe_stack(void)
{
    uint8_t left[16 << 10];

    explicit_bzero(left, sizeof left);
}

void dc_rpc_loop(grpc_completion_queue *cq)
{
    for (;;) {
        grpc_event ev =
            grpc_completion_queue_next(cq, gpr_inf_future(GPR_CLOCK_REALTIME), NULL);

        if (ev.type == GRPC_QUEUE_SHUTDOWN)
            return;
        struct dc_rpc_tag *tag = ev.tag;
        (void)atomic_load_explicit(&tag->handed, memory_order_acquire);
        tag->fn(tag, ev.success != 0);
        dc_rpc_wipe_stack();
    }
}

void dc_rpc_start_batch(grpc_call *call, const grpc_op *ops, size_t n, struct dc_rpc_tag *tag)
{
    dc_rpc_tag_publish(tag);

    grpc_call_error rc = grpc_call_start_batch(call, ops, n, tag, NULL);

    assert(rc == GRPC_CALL_OK);
    (void)rc;
}

grpc_arg dc_rpc_int_arg(const char *key, int value)
{
    return (grpc_arg){
        .type = GRPC_ARG_INTEGER, .key = (char *)(uintptr_t)key, .value.integer = value};
}

size_t dc_rpc_common_args(grpc_arg *args, bool remote)
{
    size_t n = 0;

    args[n++] = dc_rpc_int_arg(GRPC_ARG_MAX_RECEIVE_MESSAGE_LENGTH, DC_RPC_MAX_MESSAGE);
    /*
     * Disable compression, because gRPC decompresses a whole message before checking its size.
     */
    args[n++] = dc_rpc_int_arg(GRPC_COMPRESSION_CHANNEL_ENABLED_ALGORITHMS_BITSET,
                               1 << GRPC_COMPRESS_NONE);
    /*
     * A peer on a dead node sends no RST, so keepalives end the call after 30 s of silence.
     * Unix sockets need none, and CSI drivers would object: grpc-go closes a connection after
     * three pings less than five minutes apart.
     */
    if (remote) {
        args[n++] = dc_rpc_int_arg(GRPC_ARG_KEEPALIVE_TIME_MS, 20000);
        args[n++] = dc_rpc_int_arg(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 10000);
        args[n++] = dc_rpc_int_arg(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
    }
    assert(n <= DC_RPC_COMMON_ARGS);
    return n;
}

gpr_timespec dc_rpc_deadline(uint32_t timeout_ms)
{
    if (timeout_ms == 0)
        return gpr_inf_future(GPR_CLOCK_MONOTONIC);
    return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                        gpr_time_from_millis(timeout_ms, GPR_TIMESPAN));
}

grpc_slice dc_rpc_slice(const char *text)
{
    return grpc_slice_from_copied_string(text);
}

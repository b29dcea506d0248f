# SPDX-License-Identifier: Apache-2.0
decant_sim(vm_states LINK decant_restores decant_claims SOURCES neighbours/agent.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)

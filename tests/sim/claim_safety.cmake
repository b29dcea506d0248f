# SPDX-License-Identifier: Apache-2.0
foreach(name claim_healing claim_safety claim_waits classes)
    decant_sim(${name} LINK decant_claims SOURCES claims_world.c neighbours/agent.c
        WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
endforeach()

# SPDX-License-Identifier: Apache-2.0
foreach(name restores moves stops sizes)
    decant_sim(${name} LINK decant_restores decant_claims SOURCES neighbours/agent.c
        WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
endforeach()

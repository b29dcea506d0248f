# SPDX-License-Identifier: Apache-2.0
set(stops_sources stop_workloads.c)
foreach(name restores moves stops sizes)
    decant_sim(${name} LINK decant_restores decant_claims SOURCES ${${name}_sources} stops.c neighbours/agent.c
        WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
endforeach()

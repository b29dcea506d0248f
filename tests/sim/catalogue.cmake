# SPDX-License-Identifier: Apache-2.0
decant_sim(catalogue LINK decant_claims decant_cache decant_datasources decant_snapshots
    SOURCES cache_world.c claims_world.c neighbours/agent.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)

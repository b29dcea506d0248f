# SPDX-License-Identifier: Apache-2.0
decant_sim(full_storage LINK simulated_bucket decant_claims decant_exports decant_restores
    SOURCES claims_world.c exports_fixture.c neighbours/agent.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
